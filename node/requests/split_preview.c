/*
 * split_preview.c: `drbd recover NAME` without a decision. It asks both hosts for their reports at
 * once, through tunnels, so it needs no master and changes nothing.
 */
#include <stdlib.h>
#include <string.h>

#include "actions/drbd/split_plan.h"
#include "actions/drbd/split_state.h"
#include "actions/drbd/stack_storage.h"
#include "actions/vm/replicas/recover_machines.h"
#include "node/body_clock.h"
#include "node/control/control_client.h"
#include "node/control/control_verbs.h"
#include "node/net/tunnel.h"
#include "node/runner/engine_body.h"

struct preview {
	LIST_ENTRY(preview) link;
	uint64_t number; /* its tunnels are 2 * number + side */
	uint64_t client;
	int awaited;
	bool managed;
	struct drbd_row row; /* made up from the reports unless it is managed */
	struct engine_member hosts[2];
	struct split_report reports[2];
	struct resource_machines machines[2];
	struct split_pair pair;
	struct step_why failure;
	char keep[NAME_MAX_SIZE + 1], picks[OPERATION_ARGUMENTS_MAX];
};

static LIST_HEAD(, preview) previews = LIST_HEAD_INITIALIZER(previews);

static const struct engine_view *view_of(struct body *body)
{
	struct now now;
	body_clock_read(&now);
	return engine_body_view(body->engine, &now);
}

/* ---- the answer ---- */

/* `volume` NULL: the running ones. */
static json_t *machines_json(const struct resource_machines *machines, const char *volume)
{
	json_t *names = json_array();
	char item[VOLUME_NAME_MAX + 3];
	say(item, sizeof item, ",%s,", volume == NULL ? "" : volume);
	for (uint32_t i = 0; i < machines->count; i++) {
		const struct resource_machine *machine = &machines->list[i];
		if (volume == NULL ? machine->running
		                   : volume[0] == '\0' || strstr(machine->volumes, item) != NULL)
			json_array_append_new(names, json_string(machine->name));
	}
	return names;
}

static json_t *parts_json(const struct preview *p, int side)
{
	static const char *const words[] = {"no", "possibly", "yes"};
	const struct split_report *report = &p->reports[side];
	json_t *parts = json_array();
	for (uint32_t i = 0; i < report->part_count; i++) {
		const struct split_part *part = &report->parts[i];
		enum split_change change = split_change_of(&p->pair, part);
		bool is_metadata = strcmp(part->name, SPLIT_PART_METADATA) == 0;
		if (is_metadata && change != SPLIT_CHANGED)
			change = split_metadata_changed(&p->pair, side) ? SPLIT_CHANGED
			                                                : SPLIT_UNCHANGED;
		json_array_append_new(
		    parts, json_pack("{s:s, s:I, s:s, s:I, s:o}", "name", part->name, "size",
		                     (json_int_t)part->size, "changed", words[change],
		                     "changed_bytes", (json_int_t)part->changed_bytes, "machines",
		                     machines_json(&p->machines[side],
		                                   report->by_volume ? part->name : "")));
	}
	return parts;
}

static json_t *side_json(const struct preview *p, int side)
{
	const struct split_report *report = &p->reports[side];
	return json_pack("{s:s, s:s, s:s, s:I, s:b, s:o, s:o}", "node", p->hosts[side].name, "role",
	                 report->primary ? "Primary" : "Secondary", "disk", report->disk,
	                 "changed_bytes", (json_int_t)report->changed_bytes, "exact",
	                 report->exact && split_has_common_parent(&p->pair), "running",
	                 machines_json(&p->machines[side], NULL), "volumes", parts_json(p, side));
}

static json_t *merge_json(const struct preview *p, int suggested)
{
	enum split_fate fates[SPLIT_PARTS_MAX];
	struct step_why why = {""};
	int preferred =
	    p->keep[0] != '\0' ? strcmp(p->keep, p->hosts[1].name) == 0 : suggested == 1;
	int survivor = split_merge_survivor(&p->pair, preferred, &why);
	if (p->row.kind == DRBD_PER_DISK)
		verdict_why(&why, STEP_FAILED,
		            "two versions of one disk cannot be merged: use --keep NODE");
	bool possible = survivor >= 0 && split_picks_legal(p->picks, p->pair.nodes, &why) &&
	                split_picks_known(&p->pair, p->picks, &why) &&
	                split_merge(&p->pair, survivor, p->picks, SPLIT_CHANGED, fates, &why);
	return json_pack("{s:b, s:s?, s:s}", "possible", possible, "base",
	                 survivor < 0 ? NULL : p->hosts[survivor].name, "why", why.text);
}

static json_t *preview_json(struct body *body, struct preview *p)
{
	char generations[SPLIT_GENERATIONS_TEXT];
	struct split_evidence evidence[2];
	struct step_why reason;
	for (int side = 0; side < 2; side++) {
		p->row.minor = p->reports[side].minor;
		memcpy(p->row.group, p->reports[side].group, sizeof p->row.group);
		resource_machines(view_of(body), &p->row, p->hosts[side].id, &p->machines[side]);
		evidence[side] = (struct split_evidence){p->row.copies[side].outdated != 0,
		                                         p->machines[side].running_count};
	}
	int suggested = split_suggest(&p->pair, evidence, &reason);
	split_generations(&p->pair, generations);
	return json_pack("{s:s, s:b, s:s, s:[o, o], s:s?, s:s, s:o}", "resource", p->row.name,
	                 "managed", p->managed, "generations", generations, "sides",
	                 side_json(p, 0), side_json(p, 1), "suggested",
	                 suggested < 0 ? NULL : p->hosts[suggested].name, "reason", reason.text,
	                 "merge", merge_json(p, suggested));
}

static json_t *unfinished_json(const struct preview *p)
{
	return json_pack("{s:s, s:b, s:{s:I, s:s, s:b}}", "resource", p->row.name, "managed", true,
	                 "unfinished", "operation", (json_int_t)p->row.recovery, "keep",
	                 p->hosts[p->row.recovery_keeps].name, "merge", p->row.recovery_merges);
}

static void answer(struct client *client, struct preview *p)
{
	p->pair = (struct split_pair){
	    p->row.name, {p->hosts[0].name, p->hosts[1].name}, {&p->reports[0], &p->reports[1]}};
	if (p->failure.text[0] == '\0' && p->row.recovery != 0)
		client_done(client, unfinished_json(p));
	else if (p->failure.text[0] == '\0' && split_confirmed(&p->pair, &p->failure))
		client_done(client, preview_json(client->body, p));
	else
		client_refuse(client, 1, "essaim drbd list",
		              "'drbd recover' was refused; nothing was changed", "%s",
		              p->failure.text);
}

/* ---- asking ---- */

static void on_report(struct body *body, uint64_t number, struct tunnel *none, struct bytes text,
                      const char *why)
{
	struct preview *p = LIST_FIRST(&previews);
	while (p != NULL && p->number != number / 2)
		p = LIST_NEXT(p, link);
	if (p == NULL)
		return;
	if (tunnels_told_cause(body->tunnels) == CAUSE_TIMED_OUT) /* Its sentence blames libvirt. */
		why = "DRBD or its disk did not answer in time";
	if (why[0] != '\0' || !split_report_read(text, &p->reports[number % 2]))
		verdict_why(&p->failure, STEP_FAILED, "'%s' could not examine its copy: %s",
		            p->hosts[number % 2].name,
		            why[0] != '\0' ? why : "its report cannot be read");
	if (--p->awaited > 0)
		return;
	struct client *client = control_client(body->control, p->client);
	if (client != NULL)
		answer(client, p);
	LIST_REMOVE(p, link);
	free(p);
}

static bool find_resource(const struct engine_view *view, const char *name, struct preview *p)
{
	struct step_why unknown;
	p->managed = drbd_named(view, name, &p->row, &unknown) == 0;
	if (!p->managed) {
		if (stack_hosts(view, name, p->hosts, &p->failure) < 0)
			return false;
		p->row = (struct drbd_row){
		    .kind = DRBD_CLASSIC,
		    .copies = {{.node = p->hosts[0].id}, {.node = p->hosts[1].id}}};
		say(p->row.name, sizeof p->row.name, "%s", name);
	}
	return split_hosts(view, &p->row, p->hosts, &p->failure);
}

static void ask_hosts(struct body *body, struct preview *p)
{
	const char *const words[] = {"inspect", p->row.name, p->row.volume};
	for (unsigned side = 0; side < 2; side++) {
		if (tunnel_ask(body->tunnels, p->hosts[side].id, words,
		               p->row.kind == DRBD_PER_DISK ? 3 : 2, on_report,
		               2 * p->number + side))
			p->awaited++;
		else
			verdict_why(&p->failure, STEP_FAILED, "'%s' cannot be asked now: try again",
			            p->hosts[side].name);
	}
}

static const char *text_argument(const json_t *args, const char *key)
{
	const char *text = json_string_value(json_object_get(args, key));
	return text == NULL ? "" : text;
}

void verb_split_preview(struct client *client, const json_t *args)
{
	static uint64_t count;
	struct preview *p = calloc(1, sizeof *p);
	if (p == NULL) {
		client_refuse(client, 1, "essaim status", "out of memory",
		              "the hosts cannot be asked");
		return;
	}
	p->number = ++count;
	p->client = client->id;
	say(p->keep, sizeof p->keep, "%s", text_argument(args, "keep"));
	say(p->picks, sizeof p->picks, "%s", text_argument(args, "pick"));
	if (find_resource(view_of(client->body), text_argument(args, "name"), p) &&
	    p->row.recovery == 0)
		ask_hosts(client->body, p);
	if (p->awaited == 0) {
		answer(client, p);
		free(p);
		return;
	}
	LIST_INSERT_HEAD(&previews, p, link);
	client_limit_question(client, client->patience + ANSWER_GRACE);
}
