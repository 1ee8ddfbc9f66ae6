/*
 * requests_vm_orphans.c: tells `vm adopt` what there is to take back (actions/vm/vm_orphan.h).
 */
#include <string.h>

#include "actions/vm/vm_orphan.h"
#include "node/body_clock.h"
#include "node/control/control_verbs.h"
#include "node/requests/requests_vms.h"
#include "node/runner/engine_body.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

static struct vm_kept kept; /* Large, and used for the length of one request. */

static json_t *list_orphans(const struct engine_view *view, node_id node)
{
	json_t *here = json_array(), *unseen = json_array();
	for (uint32_t cursor = 0; vm_next(view, &cursor, &kept);) {
		if (!vm_is_orphan(view, &kept.row))
			continue;
		struct vm_sightings seen = vm_sight(view, &kept.row.uuid, node);
		if (seen.here || seen.others == 0)
			json_array_append_new(seen.here ? here : unseen,
			                      json_string(kept.row.name));
	}
	return json_pack("{s:o, s:o}", "orphans", here, "unseen", unseen);
}

/* The former node's other volumes are offered too: a machine may reach them by links or snapshots.
 */
static json_t *describe(const struct engine_view *view, const struct vm_row *row, const char *node)
{
	json_t *volumes = json_array();
	struct volume_row volume;
	char former[17];
	node_id_format(row->node, former);
	for (uint32_t cursor = 0; volume_next(view, &cursor, &volume);) {
		if (volume.node == row->node)
			json_array_append_new(volumes,
			                      json_pack("{s:s++, s:b}", "volume", volume.storage,
			                                "/", volume.name, "required",
			                                vm_names_volume(view, row, &volume)));
	}
	return json_pack("{s:s, s:s, s:s, s:o}", "name", row->name, "node", node, "former", former,
	                 "volumes", volumes);
}

static void answer_one(struct client *c, const struct engine_view *view, const struct vm_row *row,
                       const char *node)
{
	char hint[SHELL_WORD_SIZE + 32];
	struct vm_sightings seen = vm_sight(view, &row->uuid, 0);
	if (node != NULL || seen.others == 1) {
		client_done(c, describe(view, row, node != NULL ? node : seen.other.name));
		return;
	}
	say(hint, sizeof hint, "essaim vm adopt %s --node NODE", SHELL_WORD(row->name));
	client_refuse(c, 1, hint, "'vm adopt' needs --node",
	              "its node has left the cluster, and %s it",
	              seen.others == 0 ? "no member has" : "several members have");
}

/* `name` may also be the uuid, or the name that libvirt has now. */
static bool find_orphan(struct body *body, const struct engine_view *view, const char *name)
{
	json_t *rows = vms_called(body, NULL, name);
	const char *recorded = json_string_value(json_object_get(json_array_get(rows, 0), "name"));
	bool found = recorded != NULL && vm_find(view, recorded, &kept, NULL) &&
	             vm_is_orphan(view, &kept.row);
	json_decref(rows);
	return found;
}

bool vm_answer_orphans(struct client *c, const json_t *args)
{
	const char *name = json_string_value(json_object_get(args, "name"));
	const char *node = json_string_value(json_object_get(args, "node"));
	struct member_view member = {0};
	struct now now;
	body_clock_read(&now);
	const struct engine_view *view = engine_body_view(c->body->engine, &now);
	if (name == NULL ? node == NULL : !find_orphan(c->body, view, name))
		return false;
	if (node != NULL && !client_find_member(c, node, &member))
		return true;
	if (name != NULL)
		answer_one(c, view, &kept.row, node == NULL ? NULL : member.name);
	else if (vm_libvirt_of(view, member.id) == INVENTORY_SEEN)
		client_done(c, list_orphans(view, member.id));
	else
		client_refuse(c, 1, "essaim vm list", "'vm adopt' failed",
		              "'%s' has not reported the machines of its libvirt", member.name);
	return true;
}
