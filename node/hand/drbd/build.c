/*
 * build.c: the words that create, replace and remove a copy of a resource.
 */
#include <stdio.h>
#include <string.h>

#include "node/hand/drbd/bad_sector.h"
#include "node/hand/drbd/copies.h"
#include "node/hand/drbd/fence.h"
#include "node/hand/drbd/metadata.h"
#include "proto/text/text.h"

#define CLOSE_ATTEMPTS 10 /* udev and LVM open a device for a moment after its promotion */
#define CLOSE_PAUSE_MS 200

const char *first_volume(const struct resource *resource)
{
	static char text[DRBD_NAME_MAX + 3];
	say(text, sizeof text, "%s/0", resource->row.name);
	return text;
}

void connect_if_alone(const struct resource *resource)
{
	struct resource_state state = resource_state(resource->row.name);
	if (state.connection[0] == '\0' || strcmp(state.connection, "StandAlone") == 0)
		resource_connect(resource, false);
}

/* False: the device is open. */
static bool try_demote(const struct resource *resource)
{
	bool demoted;
	for (int attempt = 0; attempt < CLOSE_ATTEMPTS; attempt++) {
		const char *reason =
		    run_try(WORDS("drbdadm", "secondary", resource->row.name), &demoted);
		if (demoted)
			return true;
		if (strstr(reason, "held open") == NULL)
			fail("'drbdadm secondary' failed: %s", reason);
		sleep_ms(CLOSE_PAUSE_MS);
	}
	return false;
}

void restore_role(const struct resource *resource, const char *role)
{
	if (strcmp(role, "Secondary") == 0)
		try_demote(resource);
}

/* ---- a new resource ---- */

void notes_remove_all(const char *name)
{
	for (enum note note = 0; note < NOTES; note++)
		note_remove(name, note);
}

int create_empty_copy(const struct resource *resource, char **arguments)
{
	module_version();
	/* The name, minor and port of a new volume have just come from a survey. */
	if (resource->row.kind != DRBD_PER_DISK || resource->row.phase != DRBD_BUILDING)
		refuse_conflicts(resource);
	backing_create(resource);
	if (resource->row.phase != DRBD_BUILDING)
		return DRBD_EXIT_DONE;
	notes_remove_all(resource->row.name);
	if (!resource->peer->missing && !backing_kind_of(resource)->starts_zeroed(resource))
		backing_kind_of(resource)->require_room(resource, resource->row.size, 0);
	return DRBD_EXIT_DONE;
}

static int start(const struct resource *resource, char **arguments)
{
	resource_up(resource);
	return DRBD_EXIT_DONE;
}

static void require_new(const struct resource *resource)
{
	if (resource->row.phase != DRBD_BUILDING)
		refuse("'%s' is not a new resource", resource->row.name);
}

/* The other copy gets a full synchronization when it is built. */
static void open_only_copy(const struct resource *resource)
{
	run(WORDS("drbdadm", "primary", "--force", resource->row.name));
}

static int first_sync(const struct resource *resource, char **arguments)
{
	require_new(resource);
	resource_up(resource);
	if (resource->peer->missing) {
		open_only_copy(resource);
		require_unused(resource);
		return DRBD_EXIT_DONE;
	}
	struct resource_state state = wait_connected(resource);
	bool blank =
	    strcmp(state.disk, "Inconsistent") == 0 && strcmp(state.peer_disk, "Inconsistent") == 0;
	if (blank && strcmp(arguments[0], "skip") == 0) {
		run(WORDS("drbdadm", "new-current-uuid", "--clear-bitmap", first_volume(resource)));
	} else if (blank) {
		/* The resync allocates only the other copy. */
		if (strcmp(arguments[0], "full") == 0 && thin_exposes_old_data(resource)) {
			thin_fill_with_zeros(resource);
			wait_connected(resource);
		}
		run(WORDS("drbdadm", "primary", "--force", resource->row.name));
		try_demote(resource); /* A Primary would fence its peer if the link broke. */
	}
	state = wait_settled(resource);
	if (state.primary && !try_demote(resource))
		fail("%s is in use: fuser -v %s", resource->device, resource->device);
	if (state.size / 1024 != resource->row.size / 1024)
		fail("%s has %llu bytes instead of %llu", resource->device,
		     (unsigned long long)state.size, (unsigned long long)resource->row.size);
	return DRBD_EXIT_DONE;
}

static int make_primary(const struct resource *resource, char **arguments)
{
	require_new(resource);
	resource_up(resource);
	if (resource->peer->missing)
		open_only_copy(resource);
	else if (!wait_settled(resource).primary)
		run(WORDS("drbdadm", "primary", resource->row.name));
	return DRBD_EXIT_DONE;
}

/* ---- renaming and removing ---- */

void require_unused(const struct resource *resource)
{
	if (resource_state(resource->row.name).primary && !try_demote(resource))
		fail_with(
		    CAUSE_EXIT(CAUSE_IN_USE),
		    "it is in use: %s is open or mounted; stop or move what uses it: fuser -v %s",
		    resource->device, resource->device);
}

static int make_secondary(const struct resource *resource, char **arguments)
{
	require_unused(resource);
	return DRBD_EXIT_DONE;
}

static int relink(const struct resource *resource, char **arguments)
{
	resource_link(resource);
	return DRBD_EXIT_DONE;
}

/* A resource of the same name that has another file, or none, is somebody else's. */
static void unconfigure(const struct resource *resource)
{
	if (!resource_file_is_ours(resource))
		return;
	require_unused(resource);
	end_restore_size(resource);
	resource_down(resource);
	bad_sector_forget(resource);
	resource_file_remove(resource);
}

static int destroy(const struct resource *resource, char **arguments)
{
	if (resource->row.phase == DRBD_READY)
		refuse("'%s' is not being removed", resource->row.name);
	unconfigure(resource);
	backing_remove(resource, BACKING_ALL);
	saved_remove(resource);
	return DRBD_EXIT_DONE;
}

/* ---- replacing a copy ---- */

static int may_serve(const struct resource *resource, char **arguments)
{
	const char *name = resource->row.name;
	uint64_t size = backing_recorded_size(resource);
	if (size > resource->row.size)
		refuse("the copy that would stay has %llu bytes, more than the cluster has "
		       "recorded: repeat its 'essaim volume extend' first",
		       (unsigned long long)size);
	resource_up(resource);
	struct resource_state state = resource_state(name);
	if (resource->own->outdated != 0 ||
	    (strcmp(state.disk, "UpToDate") != 0 && strcmp(state.disk, "Consistent") != 0))
		refuse("the copy that would stay is %s: essaim drbd show %s",
		       resource->own->outdated != 0 ? "outdated" : state.disk, name);
	if (state.peer_primary)
		fail_with(CAUSE_EXIT(CAUSE_IN_USE),
		          "the other copy is still in use as Primary: essaim drbd show %s", name);
	if (resource->peer->outdated == 0 && resource_has_failed(resource) && !state.primary &&
	    !(state.connected && strcmp(state.peer_disk, "UpToDate") == 0))
		refuse(
		    "the copy that would stay has failed or was outdated, so the other copy may be "
		    "newer: bring that online, or if it is lost, see 'essaim help drbd use-copy'");
	bad_sector_refuse_resync(resource);
	printf("allocated=%llu\n",
	       (unsigned long long)backing_kind_of(resource)->allocated(resource));
	return DRBD_EXIT_DONE;
}

static int create_replacement(const struct resource *resource, char **arguments)
{
	if (arguments[1] != NULL && backing_exists(resource)) {
		resource_activate(resource);
		if (backing_ends_with_metadata(resource))
			return DRBD_EXIT_DONE;
	}
	create_empty_copy(resource, arguments);
	backing_kind_of(resource)->require_room(resource, resource->row.size,
	                                        number_argument(arguments[0]));
	return DRBD_EXIT_DONE;
}

static int retire(const struct resource *resource, char **arguments)
{
	unconfigure(resource);
	return DRBD_EXIT_DONE;
}

static int fill(const struct resource *resource, char **arguments)
{
	const char *name = resource->row.name;
	resource_up(resource);
	connect_if_alone(resource);
	struct resource_state state = wait_connected(resource);
	if (strcmp(state.peer_disk, "Inconsistent") == 0) {
		run(WORDS("drbdadm", "disconnect", name));
		fail("the peer has no complete data to send: essaim drbd show %s", name);
	}
	backing_note_size(resource);
	wait_settled(resource);
	return DRBD_EXIT_DONE;
}

static int drop_new(const struct resource *resource, char **arguments)
{
	backing_remove(resource, BACKING_CURRENT);
	return DRBD_EXIT_DONE;
}

static int drop_old(const struct resource *resource, char **arguments)
{
	backing_remove(resource, BACKING_EARLIER);
	return DRBD_EXIT_DONE;
}

/* ---- a host with a new node ID ---- */

/* The two copies can have the same name and tag, so the address tells them apart. */
static int identify(const struct resource *resource, char **arguments)
{
	const struct drbd_copy *copies = resource->row.copies;
	bool first = !copies[0].missing && host_has_address(copies[0].address);
	char id[17];
	if (first == (!copies[1].missing && host_has_address(copies[1].address)))
		return DRBD_EXIT_DONE;
	struct resource candidate = *resource;
	candidate.own = &copies[first ? 0 : 1];
	node_id_format(candidate.own->node, id);
	if (backing_exists(&candidate))
		printf("owner=%s\nsize=%llu\n", id,
		       (unsigned long long)backing_recorded_size(&candidate));
	return DRBD_EXIT_DONE;
}

const struct helper_word build_words[] = {
    /* NETWORK FIRST_PORT [POOL]: answers address=, slots=, zeroed= and a new secret=. */
    {.name = "survey",
     .run = survey,
     .arguments_min = 2,
     .arguments_max = 3,
     .without_resource = true},
    {.name = "create", .run = create_empty_copy},
    {.name = "create-clone", .run = create_clone, .arguments_min = 3, .arguments_max = 4},
    {.name = "start", .run = start},
    /* full|send|skip: "send" if this volume has data, "skip" if both have the same. */
    {.name = "first-sync", .run = first_sync, .arguments_min = 1, .arguments_max = 1},
    {.name = "make-primary", .run = make_primary},
    {.name = "make-secondary", .run = make_secondary},
    {.name = "link", .run = relink},
    {.name = "destroy", .run = destroy},
    /* Answers allocated=, the bytes that a new thin copy needs. */
    {.name = "may-serve", .run = may_serve},
    /* ALLOCATED [keep]: with "keep", a volume that an earlier attempt has begun to fill stays. */
    {.name = "create-replacement",
     .run = create_replacement,
     .arguments_min = 1,
     .arguments_max = 2},
    {.name = "retire", .run = retire},
    {.name = "fill", .run = fill},
    {.name = "drop-new", .run = drop_new},
    {.name = "drop-old", .run = drop_old},
    /* Answers owner= and size=, the node and the bytes of this host's copy. */
    {.name = "identify", .run = identify},
    {0},
};
