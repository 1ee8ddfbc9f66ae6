#include "node/requests/views/views_drbd.h"

#include <string.h>

#include "actions/drbd/drbd.h"
#include "actions/drbd/drbd_rows.h"
#include "node/body_clock.h"
#include "node/observe/drbd_checkup.h"

static bool next_managed(const struct gossip *g, uint32_t *cursor, struct drbd_row *out)
{
	struct kv_view view;
	while (gossip_registry_of(g, REGISTRY_DRBD, cursor, &view)) {
		if (drbd_row_decode(view.value, out))
			return true;
	}
	return false;
}

const char *drbd_view_resolve(const struct gossip *g, const char *name, char out[DRBD_NAME_MAX + 1])
{
	char title[DRBD_TITLE_SIZE];
	struct drbd_row row;
	for (uint32_t cursor = 0; name != NULL && next_managed(g, &cursor, &row);) {
		if (strcmp(name, drbd_title(&row, title)) == 0)
			return memcpy(out, row.name, sizeof row.name);
	}
	return name;
}

static const char *host_of(const struct gossip *g, const struct drbd_row *row, int side)
{
	return gossip_name(g, gossip_known_as(g, row->copies[side].node));
}

static void add_fields(const struct gossip *g, const struct drbd_row *row, json_t *out)
{
	static const char *const phases[] = {
	    [DRBD_BUILDING] = "building", [DRBD_READY] = "ready", [DRBD_REMOVING] = "removing"};
	char title[DRBD_TITLE_SIZE];
	char verified[WALL_TEXT_SIZE];
	wall_format(row->verified_wall, verified);
	json_t *nodes = json_array(), *outdated = json_array(), *missing = json_array();
	for (int side = 0; side < 2; side++) {
		const char *name = host_of(g, row, side);
		json_array_append_new(nodes, json_string(name));
		if (row->copies[side].outdated != 0)
			json_array_append_new(outdated, json_string(name));
		if (row->copies[side].missing)
			json_array_append_new(missing, json_string(name));
	}
	json_object_update_new(
	    out,
	    json_pack("{s:s, s:s, s:s, s:s, s:o, s:o, s:i, s:o, s:I, s:b, s:o, s:b}", "managed",
	              row->adopted ? "adopted" : "created", "phase", phases[row->phase], "storage",
	              row->storage, "volume",
	              row->kind == DRBD_PER_DISK ? drbd_title(row, title) : "", "nodes", nodes,
	              "outdated", outdated, "port", (int)row->port, "verified",
	              row->verified_wall == 0 ? json_null() : json_string(verified), "differing",
	              (json_int_t)row->differing, "disconnected", row->disconnected, "missing",
	              missing, "ends_compared", row->ends_compared));
}

/* The last report of a host that died and was replaced still names the resource. */
static bool is_of_replaced_host(const struct gossip *g, const struct drbd_row *row,
                                const json_t *entry)
{
	const json_t *sides = json_object_get(entry, "sides");
	if (row->adopted ||
	    strcmp(json_string_value(json_object_get(entry, "name")), row->name) != 0)
		return false;
	for (size_t i = 0; i < json_array_size(sides); i++) {
		const json_t *side = json_array_get(sides, i);
		const char *node = json_string_value(json_object_get(side, "node"));
		if (json_is_false(json_object_get(side, "known")) &&
		    strcmp(node, host_of(g, row, 0)) != 0 && strcmp(node, host_of(g, row, 1)) != 0)
			return true;
	}
	return false;
}

static json_t *entry_for(json_t *list, const char *name)
{
	for (size_t i = 0; i < json_array_size(list); i++) {
		json_t *entry = json_array_get(list, i);
		if (strcmp(json_string_value(json_object_get(entry, "name")), name) == 0)
			return entry;
	}
	json_t *entry =
	    json_pack("{s:s, s:s, s:s, s:b, s:s, s:i, s:b, s:s, s:[], s:n}", "name", name,
	              "verdict", drbd_verdict_name(DRBD_UNKNOWN), "sentence",
	              "neither of its nodes reports it", "well", false, "about", "", "out_of_sync",
	              0, "options_differ", false, "peer", "", "sides", "done_percent");
	return json_array_append_new(list, entry) == 0 ? entry : NULL;
}

static json_t *problem_json(const struct gossip *g, const struct finding *finding)
{
	char sentence[512], command[512];
	const struct code_info *info = code_info(finding->code);
	const char *host = gossip_name(g, finding->about);
	finding_sentence(finding, host, host, sentence, sizeof sentence);
	finding_command(finding, host, host, command, sizeof command);
	return json_pack("{s:s, s:s, s:s, s:s}", "code", info->name, "sentence", sentence, "why",
	                 info->why, "command", command);
}

/* The kernels can be connected and in sync although no machine may use the copies. */
static void add_problems(const struct gossip *g, const struct patient_drbd *drbd,
                         const struct drbd_row *row, json_t *entry)
{
	struct finding found[DRBD_PROBLEMS_MAX];
	json_t *problems = json_array();
	bool well = json_is_true(json_object_get(entry, "well"));
	bool unusable = drbd_orphans(drbd->view, row) > 0 || drbd_is_uncompared(row);
	uint32_t count = well && !unusable && !drbd_row_needs_attention(row)
	                     ? 0
	                     : drbd_problems(drbd, row, found);
	for (uint32_t i = 0; i < count; i++)
		json_array_append_new(problems, problem_json(g, &found[i]));
	json_object_set_new(entry, "problems", problems);
	if (well && unusable)
		json_object_update_new(
		    entry, json_pack("{s:s, s:s, s:b}", "verdict", drbd_verdict_name(DRBD_UNKNOWN),
		                     "sentence", "the cluster does not know which copy is current",
		                     "well", false));
}

void drbd_view_managed(struct body *body, const char *only, json_t *list)
{
	const struct gossip *g = body->gossip;
	struct drbd_row row;
	struct now now;
	body_clock_read(&now);
	const struct patient_drbd *drbd = drbd_checkup(body, &now);
	for (uint32_t cursor = 0; next_managed(g, &cursor, &row);) {
		for (size_t i = json_array_size(list); i-- > 0;) {
			if (is_of_replaced_host(g, &row, json_array_get(list, i)))
				json_array_remove(list, i);
		}
		if (only != NULL && strcmp(only, row.name) != 0)
			continue;
		json_t *entry = entry_for(list, row.name);
		add_fields(g, &row, entry);
		add_problems(g, drbd, &row, entry);
	}
}
