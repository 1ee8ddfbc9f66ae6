#include "node/upkeep/state_volumes.h"

#include <string.h>

#include "actions/vm/replicas/vm_replica_steps.h"
#include "actions/vm/vm_rows.h"
#include "node/body_clock.h"
#include "node/journal.h"
#include "node/observe/observe_tool.h"
#include "node/upkeep/ceph_upkeep.h"
#include "node/upkeep/vm_ask.h"

#define MACHINES_PER_CALL 8
#define WATCH_AGAIN (2 * SECOND)
/* A failed operation fills the audit log, so repeated requests slow down. */
#define CREATE_AGAIN_MIN (5 * SECOND)
#define CREATE_AGAIN_MAX (300 * SECOND)

/* One daemon, one thread. */
static struct tool watcher;
static struct vm_kept kept;
static struct {
	instant at;
	duration pause;
} requests[VMS_MAX]; /* by a hash of the UUID; a collision only delays a request */

void state_volumes_start(struct body *body)
{
	tool_open(&watcher, body);
}

static bool request_is_due(const struct vm_uuid *uuid)
{
	uint32_t i = page_hash((struct bytes){uuid->bytes, sizeof uuid->bytes}) % VMS_MAX;
	instant now = body_clock_monotonic();
	if (now < requests[i].at)
		return false;
	duration pause = 2 * requests[i].pause + CREATE_AGAIN_MIN;
	requests[i].pause = pause < CREATE_AGAIN_MAX ? pause : CREATE_AGAIN_MAX;
	requests[i].at = now + requests[i].pause;
	return true;
}

void state_volumes_create_missing(const struct engine_view *view, node_id self)
{
	static uint32_t cursor;
	char title[DRBD_TITLE_SIZE];
	for (uint32_t seen = 0; seen < MACHINES_PER_CALL; seen += kept.row.node == self) {
		if (!vm_next(view, &cursor, &kept)) {
			cursor = 0;
			return;
		}
		if (kept.row.node != self)
			continue;
		const struct vm_replicas *replicas = vm_replicas_of(view, &kept.row);
		if (replicas->needs_state && !replicas->has_state &&
		    request_is_due(&kept.row.uuid)) {
			struct arguments arguments = {0};
			say(title, sizeof title, "%s/%s", replicas->state.storage,
			    replicas->state.volume);
			arguments_add(&arguments, "volume", title);
			arguments_add(&arguments, "size", VM_STATE_VOLUME_SIZE);
			vm_ask_operation(watcher.body, "volume", "create", &arguments,
			                 CREATE_AGAIN_MIN);
			return;
		}
	}
}

static void on_line(void *context, const char *line)
{
	struct vm_uuid uuid;
	size_t prefix = strlen(VM_STATE_UNSAVED);
	if (strncmp(line, VM_STATE_UNSAVED, prefix) == 0 && vm_uuid_parse(line + prefix, &uuid))
		ceph_upkeep_unsaved(&uuid);
	else
		journal_say(LEVEL_warning, "UEFI variables or TPM state were not replicated: %s",
		            line);
}

static void on_end(void *context, const struct hand_result *result)
{
}

void state_volumes_watch(void)
{
	if (tool_busy(&watcher) || body_clock_monotonic() < watcher.asked + WATCH_AGAIN)
		return;
	struct command_line command = {.program = PROGRAM_VIRT_WATCH};
	command_word(&command, "watch-state");
	tool_follow(&watcher, &command, on_line, on_end, NULL);
}

bool state_volumes_call(const struct engine_view *view, const struct drbd_situation *situation,
                        bool attach, struct command_line *out)
{
	const struct drbd_row *volume = situation->row;
	bool writable = situation->local.primary && !situation->local.suspended &&
	                drbd_reaches_data(&situation->local);
	struct vm_uuid owner;
	if (!replica_state_owner(volume, &owner))
		return false;
	if (!attach) {
		driver_ask(out, writable ? "detach-state" : "drop-state", &owner);
		return true;
	}
	if (!vm_find_by_uuid(view, &owner, &kept))
		return false;
	vm_call_attach_state(&kept.row, volume, "running", out);
	return true;
}
