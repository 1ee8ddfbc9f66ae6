/*
 * wait.c: waits for a resource to connect or to finish synchronizing.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/hand/drbd/copies.h"

#define PEER_PATIENCE (60 * SECOND)
#define STALL_PATIENCE (600 * SECOND)
#define REQUEST_PATIENCE (5 * SECOND)
#define GLANCE_MS 50
#define FAR_FROM_DONE (64U << 20) /* bytes; until then, frequent glances only take CPU time */

/* What /proc/drbd says about one minor. Reading it needs no process. DRBD 9 leaves it empty. */
struct glance {
	char connection[32], roles[32], disks[40];
	bool runs; /* Its I/O is not suspended. */
	unsigned long verified_percent, disk_requests, open_requests;
	uint64_t out_of_sync;
};

static unsigned long counter(const char *line, const char *key)
{
	const char *at = strstr(line, key);
	return at == NULL ? 0 : strtoul(at + strlen(key), NULL, 10);
}

static void glance_at(const struct resource *resource, struct glance *out)
{
	static const char key[] = "verified:";
	char line[256], minor[12];
	bool ours = false;
	memset(out, 0, sizeof *out);
	FILE *in = fopen("/proc/drbd", "re");
	if (in == NULL)
		return;
	while (fgets(line, sizeof line, in) != NULL) {
		const char *verified = strstr(line, key);
		if (sscanf(line, " %11[0-9]", minor) == 1) {
			ours = strcmp(minor, resource->minor) == 0;
			if (ours)
				sscanf(line, "%*s cs:%31s %31s %39s", out->connection, out->roles,
				       out->disks);
			out->runs |= ours && strrchr(line, ' ')[1] == 'r';
		} else if (ours && strstr(line, " oos:") != NULL) {
			out->disk_requests = counter(line, " lo:");
			out->open_requests = counter(line, " ap:");
			out->out_of_sync = strtoull(strrchr(line, ':') + 1, NULL, 10) * 1024;
		} else if (ours && verified != NULL) {
			out->verified_percent = strtoul(verified + strlen(key), NULL, 10);
		}
	}
	fclose(in);
}

struct resource_state state_next(const struct resource *resource)
{
	static struct glance last;
	static struct resource_state state;
	struct glance now;
	unsigned pause_ms = last.out_of_sync > FAR_FROM_DONE ? 10 * GLANCE_MS : GLANCE_MS;
	for (unsigned waited = 0;; waited += pause_ms) {
		glance_at(resource, &now);
		if (waited >= 1000 || strcmp(now.connection, last.connection) != 0 ||
		    strcmp(now.roles, last.roles) != 0 || strcmp(now.disks, last.disks) != 0)
			break;
		sleep_ms(pause_ms);
	}
	last = now;
	/* While a resync or a verification goes on, drbdsetup would only take CPU time from it. */
	if (now.connection[0] != '\0' && strcmp(now.connection, state.replication) == 0)
		state.out_of_sync = now.out_of_sync;
	else
		state = resource_state(resource->row.name);
	return state;
}

unsigned long glance_disk_requests(const struct resource *resource)
{
	struct glance glance;
	glance_at(resource, &glance);
	return glance.disk_requests;
}

bool glance_is_suspended(const struct resource *resource)
{
	struct glance glance;
	glance_at(resource, &glance);
	return !glance.runs;
}

bool glance_is_cut_off(const struct resource *resource)
{
	struct glance glance;
	glance_at(resource, &glance);
	return !glance.runs && strcmp(glance.roles, "ro:Primary/Unknown") == 0;
}

bool glance_has_lost_disk(const struct resource *resource)
{
	struct glance glance;
	glance_at(resource, &glance);
	return strstr(glance.disks, "ds:Failed/") != NULL ||
	       strstr(glance.disks, "ds:Diskless/") != NULL;
}

void require_moving_requests(const struct resource *resource)
{
	instant until = monotonic_now() + REQUEST_PATIENCE;
	struct glance glance;
	glance_at(resource, &glance);
	if (!glance.runs)
		return;
	for (unsigned long before = 1; glance.open_requests >= before;) {
		before = glance.open_requests;
		sleep_ms(1);
		glance_at(resource, &glance);
		if (!glance.runs || monotonic_now() > until)
			refuse("its requests do not complete; check the replication link and both "
			       "disks: essaim drbd show %s",
			       resource->row.name);
	}
}

uint64_t verified_bytes(const struct resource *resource, const struct resource_state *state)
{
	struct glance glance;
	glance_at(resource, &glance);
	if (glance.connection[0] == '\0' && state->done >= 0) /* DRBD 9 */
		return state->size / 10000 * (uint64_t)state->done;
	return state->size / 100 * glance.verified_percent;
}

static bool has_peer(const struct resource_state *state)
{
	return state->connected && strcmp(state->peer_disk, "DUnknown") != 0;
}

struct resource_state wait_connected(const struct resource *resource)
{
	const char *name = resource->row.name;
	instant until = monotonic_now() + PEER_PATIENCE;
	struct resource_state state = resource_state(name);
	for (; !has_peer(&state); state = state_next(resource)) {
		if (!state.exists || strcmp(state.connection, "StandAlone") == 0)
			fail("DRBD has stopped connecting '%s' to its peer: dmesg | grep drbd",
			     name);
		if (monotonic_now() > until)
			fail("DRBD had no connection to %s port %u for %d s: check that host, the "
			     "replication network and the firewall",
			     resource->peer->address, resource->row.port,
			     (int)(PEER_PATIENCE / SECOND));
	}
	return state;
}

struct resource_state wait_settled(const struct resource *resource)
{
	const char *name = resource->row.name;
	uint64_t total = 0, left = 0;
	instant moved = monotonic_now();
	struct resource_state state = wait_connected(resource);
	while (!state_is_current(&state)) {
		if (strcmp(state.disk, "Diskless") == 0 || strcmp(state.peer_disk, "Diskless") == 0)
			fail("%s disk of '%s' has failed: essaim drbd show %s",
			     strcmp(state.disk, "Diskless") == 0 ? "this host's"
			                                         : "the other host's",
			     name, name);
		if (state.out_of_sync != left)
			moved = monotonic_now();
		if (monotonic_now() - moved > STALL_PATIENCE)
			fail("the synchronization has stalled: essaim drbd show %s", name);
		left = state.out_of_sync;
		total = left > total ? left : total;
		report_progress(total - left, total);
		state = state_next(resource);
		if (!has_peer(&state))
			state = wait_connected(resource);
	}
	return state;
}

struct resource_state require_current(const struct resource *resource)
{
	const char *name = resource->row.name;
	struct resource_state state = resource_state(name);
	if (!state.connected)
		refuse("the copies are not connected: essaim drbd show %s", name);
	if (!state_is_current(&state))
		refuse("the copies are %s and %s: essaim drbd show %s", state.disk, state.peer_disk,
		       name);
	return state;
}
