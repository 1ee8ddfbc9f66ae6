/*
 * views_topology.c: `cluster topology`: what the simulator needs to know about this cluster.
 */
#include <string.h>

#include "actions/storage/storage_rows.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/ha/placement_rule.h"
#include "actions/vm/migration/vm_portable.h"
#include "actions/vm/vm_rows.h"
#include "gossip/tags.h"
#include "node/body_clock.h"
#include "node/control/control_client.h"
#include "node/control/control_verbs.h"
#include "node/runner/engine_body.h"

static json_t *nodes_json(const struct gossip *g, const struct now *now)
{
	json_t *nodes = json_array();
	struct member_view m;
	for (uint32_t i = 0; gossip_member_at(g, now, i, &m); i++) {
		struct bytes room = {0};
		if (m.state == GONE_LEFT || m.state == GONE_REMOVED)
			continue;
		bool has_room = gossip_tag(g, m.id, "room", &room) && room.size > 0;
		json_array_append_new(
		    nodes,
		    json_pack("{s:s, s:o?, s:b, s:b, s:b, s:b, s:b, s:o?}", "name", m.name, "room",
		              has_room ? json_stringn((const char *)room.data, room.size) : NULL,
		              "witness", m.role == ROLE_WITNESS, "voter", m.voter, "master",
		              m.master, "self", m.self, "reachable", m.self || m.state == REACHABLE,
		              "round_trip_us",
		              m.clock_known ? json_integer(m.round_trip / MICROSECOND) : NULL));
	}
	return nodes;
}

/* The profile has no fixed default, so it is always listed. */
static json_t *settings_json(const struct gossip *g)
{
	json_t *settings = json_object();
	struct setting_view setting;
	for (uint32_t i = 0; gossip_setting_at(g, i, &setting); i++) {
		if (setting.set || strcmp(setting.name, "profile") == 0)
			json_object_set_new(
			    settings, setting.name,
			    json_stringn((const char *)setting.value.data, setting.value.size));
	}
	return settings;
}

static json_t *pairs_json(const struct engine_view *view)
{
	json_t *pairs = json_array();
	struct storage_row storage;
	struct engine_member member;
	for (uint32_t cursor = 0; storage_next(view, &cursor, &storage);) {
		if (!storage_is_replicated(&storage))
			continue;
		json_t *hosts = json_array();
		for (uint32_t i = 0; view->member(view->context, i, &member); i++) {
			if (member.role != ROLE_WITNESS && storage_on(&storage, member.id))
				json_array_append_new(hosts, json_string(member.name));
		}
		json_array_append_new(pairs,
		                      json_pack("{s:s, s:s, s:o}", "name", storage.name, "type",
		                                storage_has(&storage, CAPABILITY_REPLICATED_VOLUMES)
		                                    ? "managed"
		                                    : "classic",
		                                "nodes", hosts));
	}
	return pairs;
}

/* The name of the first DRBD storage that holds one of its disks, or NULL. */
static json_t *pair_of(const struct engine_view *view, const struct vm_row *row)
{
	struct storage_row storage;
	struct vm_seen vm;
	struct vm_need need;
	vm_described(view, row, &vm);
	for (uint32_t cursor = 0; storage_next(view, &cursor, &storage);) {
		for (uint32_t at = 0;
		     storage_is_replicated(&storage) && vm_needs_next(&vm.needs, &at, &need);) {
			if (vm_need_is_disk(&need) && disk_lies_on(&storage, need.source))
				return json_string(storage.name);
		}
	}
	return NULL;
}

static json_t *machines_json(const struct engine_view *view)
{
	static struct vm_kept kept; /* too large for the stack */
	json_t *machines = json_array();
	struct engine_member host;
	for (uint32_t cursor = 0; vm_next(view, &cursor, &kept);) {
		json_t *pair = pair_of(view, &kept.row);
		bool placed = view_member_by_id(view, view_known_as(view, kept.row.node), &host);
		if (pair != NULL || kept.row.restart || kept.row.placement.apart[0] != '\0')
			json_array_append_new(
			    machines,
			    json_pack("{s:s, s:s?, s:b, s:b, s:b, s:o?, s:o, s:s}", "name",
			              kept.row.name, "host", placed ? host.name : NULL, "ha",
			              kept.row.restart, "armed", vm_fails_over(&kept.row), "fast",
			              kept.row.fast_armed, "drbd", pair, "nodes",
			              placement_nodes_json(view, &kept.row, false), "apart",
			              kept.row.placement.apart));
	}
	return machines;
}

void verb_cluster_topology(struct client *client, const json_t *args)
{
	const struct body *body = client->body;
	struct now now;
	body_clock_read(&now);
	const struct engine_view *view = engine_body_view(body->engine, &now);
	client_done(client,
	            json_pack("{s:o, s:b, s:o, s:o, s:o}", "nodes", nodes_json(body->gossip, &now),
	                      "fence", body->config.fence[0] != '\0', "settings",
	                      settings_json(body->gossip), "drbd", pairs_json(view), "machines",
	                      machines_json(view)));
}
