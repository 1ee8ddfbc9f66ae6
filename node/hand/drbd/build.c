/*
 * build.c: the words that create, replace and remove a copy of a resource.
 */
#include <stdio.h>
#include <string.h>

#include "node/hand/drbd/copies.h"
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

static int create(const struct resource *resource, char **arguments)
{
	module_version();
	/* The name, minor and port of a new volume have just come from a survey. */
	if (resource->row.kind != DRBD_PER_DISK || resource->row.phase != DRBD_BUILDING)
		refuse_conflicts(resource);
	backing_create(resource);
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

static int first_sync(const struct resource *resource, char **arguments)
{
	require_new(resource);
	resource_up(resource);
	struct resource_state state = wait_connected(resource);
	bool blank =
	    strcmp(state.disk, "Inconsistent") == 0 && strcmp(state.peer_disk, "Inconsistent") == 0;
	if (blank && strcmp(arguments[0], "skip") == 0) {
		run(WORDS("drbdadm", "new-current-uuid", "--clear-bitmap", first_volume(resource)));
	} else if (blank) {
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
	if (!wait_settled(resource).primary)
		run(WORDS("drbdadm", "primary", resource->row.name));
	return DRBD_EXIT_DONE;
}

/* ---- renaming and removing ---- */

static int make_secondary(const struct resource *resource, char **arguments)
{
	if (resource_state(resource->row.name).primary && !try_demote(resource))
		refuse(
		    "it is in use: %s is open or mounted; stop or move what uses it: fuser -v %s",
		    resource->device, resource->device);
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
	make_secondary(resource, NULL);
	resource_down(resource);
	resource_file_remove(resource);
}

static int destroy(const struct resource *resource, char **arguments)
{
	if (resource->row.phase == DRBD_READY)
		refuse("'%s' is not being removed", resource->row.name);
	unconfigure(resource);
	backing_remove(resource, BACKING_ALL);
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
		refuse("the other copy is still in use as Primary: essaim drbd show %s", name);
	return DRBD_EXIT_DONE;
}

static int retire(const struct resource *resource, char **arguments)
{
	unconfigure(resource);
	return DRBD_EXIT_DONE;
}

static int change_peer(const struct resource *resource, char **arguments)
{
	const char *name = resource->row.name;
	bool ignored; /* It may be StandAlone already. */
	resource_up(resource);
	if (module_version() == 9) {
		run(WORDS("drbdadm", "adjust", name));
		return DRBD_EXIT_DONE;
	}
	/* DRBD 8.4 names a connection by its addresses, and the file has the new ones by now. */
	static struct drbd_seen seen = {.resource_count = 1};
	const struct drbd_peer *link = &seen.resources[0].peers[0];
	char local[ADDRESS_TEXT_SIZE + 8], remote[ADDRESS_TEXT_SIZE + 8];
	seen.resources[0] = (struct drbd_resource){.peer_count = 1};
	say(seen.resources[0].name, sizeof seen.resources[0].name, "%s", name);
	drbd_show_parse(run(WORDS("drbdsetup", "show", name)), &seen);
	const char *family = link->local[0] == '[' ? "ipv6" : "ipv4";
	say(local, sizeof local, "%s:%s", family, link->local);
	say(remote, sizeof remote, "%s:%s", family, link->address);
	run_try(WORDS("drbdsetup", "disconnect", local, remote), &ignored);
	run(WORDS("drbdadm", "connect", name));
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
	bool first = host_has_address(copies[0].address);
	char id[17];
	if (first == host_has_address(copies[1].address))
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
    /* NETWORK FIRST_PORT [GROUP/POOL]: answers address=, slots=, zeroed= and a new secret=. */
    {.name = "survey",
     .run = survey,
     .arguments_min = 2,
     .arguments_max = 3,
     .without_resource = true},
    {.name = "create", .run = create},
    {.name = "start", .run = start},
    /* full|skip: "skip" if both new volumes read as zeros. */
    {.name = "first-sync", .run = first_sync, .arguments_min = 1, .arguments_max = 1},
    {.name = "make-primary", .run = make_primary},
    {.name = "make-secondary", .run = make_secondary},
    {.name = "link", .run = relink},
    {.name = "destroy", .run = destroy},
    {.name = "may-serve", .run = may_serve},
    {.name = "retire", .run = retire},
    {.name = "change-peer", .run = change_peer},
    {.name = "fill", .run = fill},
    {.name = "drop-new", .run = drop_new},
    {.name = "drop-old", .run = drop_old},
    /* Answers owner= and size=, the node and the bytes of this host's copy. */
    {.name = "identify", .run = identify},
    {0},
};
