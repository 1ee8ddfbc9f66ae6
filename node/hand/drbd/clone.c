/*
 * clone.c: builds a copy of a new resource as a thin snapshot.
 *
 *     create-clone source|peer PATH TAG [RESOURCE]
 *
 * PATH is a guest's snapshot, or else the backing volume of RESOURCE. The clone gets new metadata,
 * because with its origin's DRBD would take different data for the same. The word answers equal=yes
 * if this host has proven its half of "both clones have the same data". A peer without the origin
 * gets a blank volume.
 */
#include <stdio.h>
#include <string.h>

#include "actions/drbd/drbd_access.h"
#include "node/hand/drbd/copies.h"
#include "node/hand/drbd/reading.h"

static struct drbd_local state_of(const char *name)
{
	return drbd_local_of(resource_report(name));
}

static void require_current_disk(const char *name)
{
	struct drbd_local local = state_of(name);
	if (local.disk < DRBD_DISK_CONSISTENT || drbd_read_obstacle(&local) != NULL)
		fail("this host has no current copy of '%s': essaim drbd show %s", name, name);
}

int create_clone(const struct resource *resource, char **arguments)
{
	const char *name = arguments[3];
	bool is_source = strcmp(arguments[0], "source") == 0;
	struct drbd_copy origin = {0};
	if (resource->row.phase != DRBD_BUILDING)
		refuse("'%s' is not a new resource", resource->row.name);
	say(origin.backing, sizeof origin.backing, "%s", arguments[1]);
	say(origin.tag, sizeof origin.tag, "%s", arguments[2]);
	backing_remove(resource, BACKING_CURRENT); /* Nothing is known of an earlier attempt. */
	if (!backing_exists(&(struct resource){.own = &origin})) {
		if (is_source)
			refuse("%s is missing", origin.backing);
		return create_empty_copy(resource, arguments);
	}
	bool equal = name == NULL || state_of(name).in_sync;
	backing_clone(resource, origin.backing);
	if (name != NULL && is_source)
		require_current_disk(name);
	notes_remove_all(resource->row.name);
	if (equal && (name == NULL ||
	              (state_of(name).in_sync && (!is_source || is_unwritten_since_permit(name)))))
		puts("equal=yes");
	return DRBD_EXIT_DONE;
}
