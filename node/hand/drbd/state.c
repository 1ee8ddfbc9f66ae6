/*
 * state.c: reads the state of a resource from the kernel.
 */
#include <stdio.h>
#include <string.h>

#include "node/hand/drbd/drbd_helper.h"

int module_version(void)
{
	char line[128] = "", version[DRBD_WORD_MAX + 1];
	if (tool_path(PROGRAM_DRBD_STATUS) == NULL || tool_path(PROGRAM_DRBD_SHOW) == NULL)
		refuse("the DRBD tools are not installed: apt install drbd-utils");
	FILE *in = fopen("/proc/drbd", "re");
	if (in == NULL)
		refuse("the DRBD kernel module is not loaded: modprobe drbd");
	bool known = fgets(line, sizeof line, in) != NULL && drbd_version_parse(line, version);
	fclose(in);
	if (!known || (strncmp(version, "8.4", 3) != 0 && version[0] != '9'))
		refuse("DRBD 8.4 or 9 is needed, but /proc/drbd says: %s", line);
	return version[0] - '0';
}

static struct resource_state summarize(const struct drbd_resource *resource)
{
	const struct drbd_peer *peer = &resource->peers[0];
	struct resource_state state = {
	    .exists = true,
	    .primary = strcmp(resource->role, "Primary") == 0,
	    .peer_primary = strcmp(peer->role, "Primary") == 0,
	    .connected = strcmp(peer->connection, "Connected") == 0,
	    .suspended = resource->suspended,
	    .size = resource->volumes[0].size,
	    .out_of_sync = peer->volumes[0].out_of_sync,
	    .done = peer->volume_count > 0 ? peer->volumes[0].done : -1,
	};
	memcpy(state.connection, peer->connection, sizeof state.connection);
	memcpy(state.replication, peer->volumes[0].replication, sizeof state.replication);
	memcpy(state.disk, resource->volumes[0].disk, sizeof state.disk);
	memcpy(state.peer_disk, peer->volumes[0].disk, sizeof state.peer_disk);
	return state;
}

static struct drbd_resource *read_report(const char *name)
{
	static struct drbd_seen seen;
	bool complete = false;
	module_version();
	const char *text = run(WORDS("drbdsetup", "events2", "--now", "--statistics", name));
	memset(seen.resources, 0, seen.resource_count * sizeof seen.resources[0]);
	seen.resource_count = 0;
	for (const char *end; (end = strchr(text, '\n')) != NULL; text = end + 1)
		complete |= drbd_events_line(&seen, text) == DRBD_LINE_COMPLETE;
	if (!complete)
		fail("'drbdsetup events2' did not report the whole state of '%s'", name);
	return drbd_resource_named(&seen, name);
}

const struct drbd_resource *resource_report(const char *name)
{
	return read_report(name);
}

const struct drbd_resource *resource_report_with_generation(const char *name)
{
	char minor[12], peer[12];
	bool succeeded;
	struct drbd_resource *resource = read_report(name);
	if (resource == NULL || resource->volume_count == 0 ||
	    strcmp(resource->peers[0].volumes[0].disk, "UpToDate") == 0)
		return resource;
	say(minor, sizeof minor, "%u", resource->volumes[0].minor);
	say(peer, sizeof peer, "%u", resource->peers[0].node_id);
	const char *text =
	    run_try(module_version() == 8 ? WORDS("drbdsetup", "get-gi", minor)
	                                  : WORDS("drbdsetup", "get-gi", name, peer, "0"),
	            &succeeded);
	if (succeeded)
		drbd_generation_parse(text, &resource->volumes[0].generation);
	return resource;
}

struct resource_state resource_state(const char *name)
{
	const struct drbd_resource *resource = resource_report(name);
	return resource == NULL ? (struct resource_state){.done = -1} : summarize(resource);
}

bool state_is_settled(const struct resource_state *state)
{
	return state->connected && strcmp(state->replication, "Established") == 0 &&
	       strcmp(state->disk, "UpToDate") == 0 && strcmp(state->peer_disk, "UpToDate") == 0;
}

bool state_is_verifying(const struct resource_state *state)
{
	return strncmp(state->replication, "Verify", 6) == 0;
}

bool state_is_current(const struct resource_state *state)
{
	return state_is_settled(state) || state_is_verifying(state);
}

uint64_t device_bytes(uint32_t minor)
{
	char path[64];
	say(path, sizeof path, "/sys/block/drbd%u/size", minor);
	return file_number(path) * 512;
}
