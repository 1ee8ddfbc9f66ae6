/*
 * drbd.c: one DRBD resource for each volume. Its state is that of the storage beneath it, and
 * actions/drbd/ has its steps.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "actions/storage/drivers/shared.h"
#include "actions/storage/storage_rows.h"
#include "actions/view_names.h"
#include "proto/records/drbd_row.h"
#include "proto/text/value.h"

#define PORT_MIN 1024
#define NEEDS_BACKING "DRBD needs a local storage of type lvm, lvm-thin or zfs"
#define PORT_MAX (UINT16_MAX + 1 - DRBD_SLOTS)

int storage_holds_copies(const struct engine_view *view, const char *name, node_id node,
                         struct step_why *why)
{
	struct storage_row below;
	struct engine_member member;
	if (!storage_find(view, name, &below, NULL))
		return refuse_unknown_storage(view, name, why);
	if (storage_lacks(&below, CAPABILITY_DRBD_BACKING, NEEDS_BACKING ": essaim storage list",
	                  why))
		return -EINVAL;
	if (storage_awaits_upgrade(view, &below, why))
		return -ENOTSUP;
	if (below.shared)
		verdict_why(why, STEP_FAILED,
		            NEEDS_BACKING ", but '%s' is shared: essaim storage list", name);
	else if (!view_member_by_id(view, view_known_as(view, node), &member))
		verdict_why(why, STEP_FAILED,
		            "one of the two nodes has left the cluster: essaim help drbd replace");
	else if (member.role == ROLE_WITNESS)
		verdict_why(why, STEP_FAILED, "'%s' is a witness and stores no data", member.name);
	else if (!storage_on(&below, member.id))
		verdict_why(why, STEP_FAILED,
		            "the storage '%s' is not on '%s': essaim storage set %s --nodes NODES",
		            name, member.name, name);
	else
		return 0;
	return -EINVAL;
}

int storage_mirror_check(const struct engine_view *view, const struct storage_row *row,
                         struct step_why *why)
{
	if (view_level(view) < DRBD_LEVEL) {
		verdict_why(
		    why, STEP_FAILED,
		    "managing DRBD needs every member upgraded first: essaim node list --wide");
		return -ENOTSUP;
	}
	if (row->node_count != 2) {
		verdict_why(
		    why, STEP_FAILED,
		    "DRBD replicates between exactly two nodes: name them, as in --nodes a,b");
		return -EINVAL;
	}
	int r = storage_holds_copies(view, row->source, row->nodes[0], why);
	return r < 0 ? r : storage_holds_copies(view, row->source, row->nodes[1], why);
}

int storage_take_network(const char *network, struct storage_row *out, struct step_why *why)
{
	struct ip_network parsed;
	bool follows_cluster = network == NULL || strcmp(network, "cluster") == 0;
	if (!follows_cluster && !ip_network_parse(network, &parsed)) {
		verdict_why(why, STEP_FAILED,
		            "--network must look like 10.0.1.0/24 or fd00:1::/64, or be 'cluster', "
		            "not '%.80s'",
		            network);
		return -EINVAL;
	}
	say(out->network, sizeof out->network, "%s", follows_cluster ? "" : network);
	return 0;
}

static int take_link(const struct arguments *arguments, struct storage_row *out,
                     struct step_why *why)
{
	const char *port = arguments_get(arguments, "port");
	uint64_t number = DRBD_FIRST_PORT;
	if ((port != NULL && !decimal_parse(port, PORT_MAX, &number)) || number < PORT_MIN) {
		verdict_why(
		    why, STEP_FAILED,
		    "--port is the first of %d ports and must be from %d to %d, not '%.40s'",
		    DRBD_SLOTS, PORT_MIN, PORT_MAX, port);
		return -EINVAL;
	}
	out->port = (uint32_t)number;
	return storage_take_network(arguments_get(arguments, "network"), out, why);
}

int storage_take_mirror(const struct engine_view *view, const struct arguments *arguments,
                        struct storage_row *out, struct step_why *why)
{
	const char *nodes = arguments_get(arguments, "nodes"), *on = arguments_get(arguments, "on");
	if (on == NULL) {
		verdict_why(
		    why, STEP_FAILED,
		    "name the LVM or ZFS storage that will hold the copies, as in --on fast");
		return -EINVAL;
	}
	out->type = STORAGE_DRBD;
	out->shared = true;
	say(out->source, sizeof out->source, "%s", on);
	int r = storage_take_nodes(view, nodes == NULL ? "all" : nodes, out, why);
	if (r == 0)
		r = take_link(arguments, out, why);
	return r < 0 ? r : storage_mirror_check(view, out, why);
}

/* Also counts volumes that are still being created. */
static bool has_resources(const struct engine_view *view, const char *storage)
{
	struct registry_row row;
	struct drbd_row resource;
	for (uint32_t cursor = 0; view->next_row(view->context, REGISTRY_DRBD, &cursor, &row);) {
		if (drbd_row_decode(row.bytes, &resource) && resource.kind == DRBD_PER_DISK &&
		    strcmp(resource.storage, storage) == 0)
			return true;
	}
	return false;
}

int storage_mirrors_allow(const struct engine_view *view, const char *name,
                          const struct storage_row *changed, struct step_why *why)
{
	struct storage_row mirror;
	struct engine_member member;
	if (has_resources(view, name)) {
		verdict_why(
		    why, STEP_FAILED,
		    "it has replicated volumes; to change a node: essaim drbd replace %s "
		    "--node OLD --with NEW; after a restore: essaim drbd reclaim %s --node NODE",
		    name, name);
		return -EBUSY;
	}
	for (uint32_t cursor = 0; storage_next(view, &cursor, &mirror);) {
		if (mirror.type != STORAGE_DRBD || strcmp(mirror.source, name) != 0)
			continue;
		bool kept = changed != NULL && !changed->shared;
		for (uint32_t i = 0; kept && i < mirror.node_count; i++)
			kept = storage_on(changed, mirror.nodes[i]) ||
			       !view_member_by_id(view, mirror.nodes[i], &member);
		if (kept)
			continue;
		verdict_why(why, STEP_FAILED,
		            "the storage '%s' keeps its copies on it: essaim storage show %s",
		            mirror.name, mirror.name);
		return -EBUSY;
	}
	return 0;
}

static int source_of(const struct storage_row *row, const char *volume, char *out, size_t size)
{
	return snprintf(out, size, STORAGE_DRBD_LINKS "/%s/%s", row->name, volume);
}

static bool holds(const struct storage_row *row, const char *source)
{
	char prefix[sizeof STORAGE_DRBD_LINKS + NAME_MAX_SIZE + 2];
	return strncmp(source, prefix, (size_t)source_of(row, "", prefix, sizeof prefix)) == 0;
}

const struct storage_driver drbd_driver = {
    .capabilities = CAPABILITY_VOLUMES | CAPABILITY_SHARED_BLOCKS | CAPABILITY_SHARED |
                    CAPABILITY_REPLICATED_VOLUMES,
    .options = "network,port",
    .source_option = "on",
    .steps = "drbd",
    .disk_kind = DISK_DEVICE,
    .configure = storage_take_mirror,
    .check = storage_mirror_check,
    .source_of = source_of,
    .holds = holds,
};
