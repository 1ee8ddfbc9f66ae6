/*
 * requests_placement.c: asks the chooser (actions/vm/ha/placement.h) for procedures, which run in
 * threads and have no view of their own.
 */
#include <string.h>

#include "actions/vm/ha/placement_new.h"
#include "node/body_clock.h"
#include "node/commands/json.h"
#include "node/control/control_verbs.h"
#include "node/procedures/procedure.h"
#include "node/requests/requests_vms.h"
#include "node/runner/engine_body.h"
#include "proto/text/text.h"

#define RESERVED_FOR (30 * SECOND) /* from the choice to the operation, on a busy host */

/* The latest choices for new machines, so that simultaneous creations see each other. */
static struct reservation {
	char name[VM_NAME_MAX + 1], group[VM_GROUP_MAX + 1];
	node_id node;
	uint32_t memory_mib;
	instant until;
} reservations[PROCEDURES_MAX];

static struct vm_kept kept; /* too large for the stack */

/* {"name", "planned": {MACHINE: HOST}, "ignore_apart"} gives {"hosts": [NAME...], "grouped"}. */
void verb_vm_targets(struct client *client, const json_t *args)
{
	struct engine_member member;
	struct now now;
	const char *name = NULL;
	json_t *value = NULL;
	json_t *names = json_array();
	bool grouped = false;
	body_clock_read(&now);
	const struct engine_view *view = engine_body_view(client->body->engine, &now);
	struct placement_hosts *hosts = placement_survey(view, PLACEMENT_MOVE);
	json_object_foreach(json_member(args, "planned"), name, value)
	{
		if (json_is_string(value) && vm_find(view, name, &kept, NULL) &&
		    view_member_by_name(view, json_string_value(value), &member))
			placement_plan(&kept.row.uuid, placement_memory(view, &kept.row),
			               member.id);
	}
	if (vm_find(view, json_text(args, "name"), &kept, NULL)) {
		uint64_t memory = placement_memory(view, &kept.row);
		grouped = kept.row.placement.apart[0] != '\0';
		if (json_truth(args, "ignore_apart"))
			kept.row.placement.apart[0] = '\0';
		placement_offer(view, &kept.row);
		for (const struct placement_host *h; (h = placement_next(hosts, memory)) != NULL;)
			json_array_append_new(names, json_string(h->node.name));
	}
	client_done(client, json_pack("{s:o, s:b}", "hosts", names, "grouped", grouped));
}

/* Returns the place for the reservation of `name`. */
static struct reservation *count_reservations(const struct engine_view *view,
                                              struct placement_hosts *hosts, const char *name,
                                              const char *group, instant now)
{
	struct reservation *oldest = reservations;
	for (struct reservation *r = reservations; r < reservations + PROCEDURES_MAX; r++) {
		struct placement_host *host = placement_host_of(hosts, r->node);
		if (r->until <= now || strcmp(r->name, name) == 0 || placement_knows(view, r->name))
			r->until = 0;
		else if (host != NULL)
			host->off_bytes += (int64_t)r->memory_mib << 20;
		if (r->until != 0 && host != NULL && group[0] != '\0')
			host->peers += strcmp(r->group, group) == 0;
		oldest = r->until < oldest->until ? r : oldest;
	}
	return oldest;
}

/* Makes candidates of the hosts that suit, and lists the reasons of the others. */
static void judge_hosts(const struct engine_view *view, struct placement_hosts *hosts,
                        const json_t *args, uint64_t memory, struct step_why *reasons)
{
	for (struct placement_host *h = hosts->list; h < hosts->list + hosts->count; h++) {
		struct step_why why = {""};
		const json_t *refusal = json_member(json_member(args, "refused"), h->node.name);
		if (json_is_string(refusal))
			say(why.text, sizeof why.text, "%s", json_string_value(refusal));
		else
			h->candidate = placement_suits(view, h, args, memory, &why);
		if (!h->candidate)
			step_why_more(reasons, "", "%s: %s", h->node.name, why.text);
	}
}

/* The options of `vm create` and "refused": {HOST: REASON} give {"node"}. */
void verb_vm_choose(struct client *client, const json_t *args)
{
	struct engine_member member;
	struct step_why reasons = {""};
	struct now now;
	uint64_t memory = 0;
	uint32_t cpus = 0;
	const char *name = json_text(args, "name");
	body_clock_read(&now);
	const struct engine_view *view = engine_body_view(client->body->engine, &now);
	if (view_member_by_name(view, json_text(args, "node"), &member)) {
		client_done(client, json_pack("{s:s, s:b}", "node", member.name, "named", true));
		return;
	}
	if (!vm_take_sizes(client, args, "essaim help vm create", &memory, &cpus))
		return;
	struct placement_hosts *hosts = placement_survey(view, PLACEMENT_CREATE);
	char group[VM_GROUP_MAX + 1];
	if (!vm_group_parse(json_text(args, "apart"), group))
		group[0] = '\0'; /* The creation refuses it. */
	placement_count_peers(view, &(struct vm_uuid){0}, group);
	struct reservation *reservation = count_reservations(view, hosts, name, group, now.boot);
	judge_hosts(view, hosts, args, memory, &reasons);
	const struct placement_host *host = placement_best(hosts, memory, 0);
	if (host == NULL) {
		client_refuse(client, 1, "essaim node list", "no host can take the machine", "%s",
		              hosts->count > 0 ? reasons.text : "no member's libvirt answers");
		return;
	}
	if (!json_truth(args, "dry_run")) {
		*reservation = (struct reservation){.node = host->node.id,
		                                    .memory_mib = (uint32_t)(memory >> 20),
		                                    .until = now.boot + RESERVED_FOR};
		say(reservation->name, sizeof reservation->name, "%s", name);
		say(reservation->group, sizeof reservation->group, "%s", group);
	}
	client_done(client, json_pack("{s:s}", "node", host->node.name));
}
