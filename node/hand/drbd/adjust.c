/*
 * adjust.c: makes a resource that is up follow a changed row: its disk, its peer and its size.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/hand/drbd/bad_sector.h"
#include "node/hand/drbd/copies.h"
#include "node/hand/drbd/fence.h"

#define ENDPOINT_SIZE (ADDRESS_TEXT_SIZE + 16)

/* What the kernel uses. The addresses are "" while DRBD 8.4 is StandAlone. */
struct live_configuration {
	char backing[DEVICE_PATH_MAX + 1];
	char local[ADDRESS_TEXT_SIZE], remote[ADDRESS_TEXT_SIZE];
	bool has_secret; /* that of the row */
};

static struct live_configuration read_live(const struct resource *resource)
{
	static struct drbd_seen seen = {.resource_count = 1};
	struct drbd_resource *shown = &seen.resources[0];
	struct live_configuration live;
	*shown = (struct drbd_resource){
	    .peer_count = 1, .volume_count = 1, .volumes = {{.minor = resource->row.minor}}};
	memcpy(shown->name, resource->row.name, sizeof shown->name);
	/* run() would conceal the secret. */
	bool succeeded;
	char *text = tool_run(WORDS(tool_path(PROGRAM_DRBD_SHOW), "show", shown->name), &succeeded);
	if (!succeeded)
		fail("'drbdsetup show %s' failed", shown->name);
	drbd_show_parse(text, &seen);
	live.has_secret = strstr(text, resource->row.secret) != NULL;
	free(text);
	memcpy(live.backing, shown->volumes[0].backing, sizeof live.backing);
	memcpy(live.local, shown->peers[0].local, sizeof live.local);
	memcpy(live.remote, shown->peers[0].address, sizeof live.remote);
	return live;
}

/* ---- the peer ---- */

bool peer_is_recorded_copy(const struct resource *resource)
{
	return resource->row.retired.node == 0 || read_live(resource).has_secret;
}

static bool is_endpoint(const char *live, const struct resource *resource, const char *address)
{
	char text[ENDPOINT_SIZE];
	bool six = strchr(address, ':') != NULL;
	say(text, sizeof text, "%s%s%s:%u", six ? "[" : "", address, six ? "]" : "",
	    resource->row.port);
	return strcmp(live, text) == 0;
}

/* DRBD 8.4 names a connection by its addresses, and the file has the new ones by now. */
void leave_former_peer(const struct resource *resource)
{
	char local[ENDPOINT_SIZE], remote[ENDPOINT_SIZE];
	struct live_configuration live = read_live(resource);
	if (live.local[0] == '\0' ||
	    (live.has_secret && is_endpoint(live.local, resource, resource->own->address) &&
	     is_endpoint(live.remote, resource, resource->peer->address)))
		return;
	struct resource_state state = resource_state(resource->row.name);
	if (state.primary && state.peer_primary)
		refuse(
		    "'%s' is Primary on both hosts, so it cannot be disconnected: essaim op list",
		    resource->row.name);
	/* The ledger knows only of the differences that `drbd verify` has found. */
	if (state_is_current(&state) && state.out_of_sync > 0)
		refuse("reconnecting would overwrite blocks that differ: essaim drbd verify %s "
		       "--repair --keep NODE",
		       resource->row.name);
	if (module_version() == 9) {
		run(WORDS("drbdadm", "adjust", resource->row.name));
		return;
	}
	const char *family = live.local[0] == '[' ? "ipv6" : "ipv4";
	say(local, sizeof local, "%s:%s", family, live.local);
	say(remote, sizeof remote, "%s:%s", family, live.remote);
	run(WORDS("drbdsetup", "disconnect", local, remote));
}

/* A new connection takes this from the resource file. */
static void apply_timeouts(const struct resource *resource)
{
	char option[24];
	say(option, sizeof option, "--ping-int=%d",
	    has_fast_guest(resource) ? FAST_PING_S : PING_S);
	if (read_live(resource).local[0] != '\0')
		run(WORDS("drbdadm", "net-options", option, resource->row.name));
}

static int change_peer(const struct resource *resource, char **arguments)
{
	resource_lock(resource);
	resource_up(resource);
	leave_former_peer(resource);
	if (arguments[0] == NULL)
		connect_if_alone(resource);
	return DRBD_EXIT_DONE;
}

static int await_peer(const struct resource *resource, char **arguments)
{
	if (arguments[0] == NULL)
		wait_connected(resource);
	return DRBD_EXIT_DONE;
}

/* ---- the size ---- */

void resize_alone(const struct resource *resource, uint64_t size)
{
	char option[32];
	say(option, sizeof option, "--size=%llus", (unsigned long long)size / 512);
	require_moving_requests(resource);
	run(WORDS("drbdsetup", "resize", resource->minor, option, "--assume-peer-has-space"));
	if (device_bytes(resource->row.minor) != size)
		fail("%s has not taken its size of %llu bytes: dmesg | grep drbd", resource->device,
		     (unsigned long long)size);
}

static void grow(const struct resource *resource)
{
	const char *name = resource->row.name;
	uint64_t size = resource->row.least_size;
	if (size == 0 || backing_recorded_size(resource) >= size)
		return;
	struct drbd_local local = drbd_local_of(resource_report(name));
	if (local.diskless || local.suspended)
		refuse("its disk is detached or frozen: essaim drbd show %s", name);
	backing_require_room(resource, size);
	if (!local.standalone)
		run(WORDS("drbdadm", "disconnect", name));
	/* DRBD copies the new part only from a copy that has a newer generation. */
	local = drbd_local_of(resource_report_with_generation(name));
	if (resource->own->outdated == 0 && resource->peer->outdated != 0 && !local.primary &&
	    !local.went_alone)
		run(WORDS("drbdsetup", "new-current-uuid", resource->minor));
	backing_extend(resource, size);
	resource_file_write(resource);
	resize_alone(resource, size);
	backing_note_size(resource);
}

static int may_extend_alone(const struct resource *resource, char **arguments)
{
	const char *name = resource->row.name;
	struct drbd_local local = resource_lock(resource);
	local.has_failed = resource_has_failed(resource);
	if (local.connected)
		refuse("the other host was declared dead, but its DRBD is still connected: switch "
		       "it off, or start its essaimd");
	if (local.suspended ||
	    drbd_judge_promotion(&resource->row, side_of(resource), &local) != DRBD_CLAIM_FIRST)
		refuse("the remaining copy is frozen or not current: essaim drbd show %s", name);
	backing_require_room(resource, number_argument(arguments[0]));
	printf("role=%s\n", local.primary ? "Primary" : "Secondary");
	return DRBD_EXIT_DONE;
}

/* ---- everything ---- */

/* The reconciler connects it again. */
static int adjust(const struct resource *resource, char **arguments)
{
	const struct drbd_copy *retired = &resource->row.retired;
	struct drbd_local local = resource_lock(resource);
	bad_sector_finish(resource);
	/* Both copies of a new volume have the same path. */
	if (local.up && retired->node != 0 &&
	    strcmp(retired->backing, resource->own->backing) != 0 &&
	    strcmp(read_live(resource).backing, retired->backing) == 0)
		resource_down(resource);
	resource_up(resource);
	if (resource->row.kind == DRBD_PER_DISK) {
		leave_former_peer(resource);
		apply_timeouts(resource);
	}
	grow(resource);
	return DRBD_EXIT_DONE;
}

const struct helper_word adjust_words[] = {
    {.name = "adjust", .run = adjust},
    /* With the argument "alone", these two do not connect and do not wait. */
    {.name = "change-peer", .run = change_peer, .arguments_max = 1},
    {.name = "await-peer", .run = await_peer, .arguments_max = 1},
    /* BYTES */
    {.name = "may-extend-alone", .run = may_extend_alone, .arguments_min = 1, .arguments_max = 1},
    {0},
};
