#include "node/upkeep/ceph_upkeep.h"

#include <string.h>
#include <unistd.h>

#include "actions/coupling/coupling.h"
#include "actions/programs.h"
#include "actions/storage/drivers/driver.h"
#include "actions/storage/storage_rows.h"
#include "actions/vm/ha/vm_failover.h"
#include "actions/vm/replicas/vm_replica_steps.h"
#include "actions/vm/vm_rows.h"
#include "node/body_clock.h"
#include "node/journal.h"
#include "node/observe/observe_storage.h"
#include "node/observe/observe_tool.h"
#include "node/rounds.h"
#include "node/runner/engine_body.h"
#include "node/upkeep/state_volumes.h"
#include "proto/text/text.h"

#define ROUND_MS 500
#define MACHINES_PER_ROUND 16
#define LIMIT (180 * SECOND)
#define RETRY_MIN (2 * SECOND)
#define RETRY_MAX (60 * SECOND)

/* One job of the hand at a time. */
struct lane {
	struct tool tool;
	const char *purpose;
	duration pause; /* after the last failure, or 0 */
	instant next;
};

struct copied {
	struct vm_uuid uuid;
	uint64_t version; /* of the row when its copy was attached; 0: that has not succeeded */
};

/* One daemon, one thread. */
static struct {
	struct lane keys, states;
	uint64_t stored_keys, wanted_keys; /* hashes */
	bool had_pools;
	struct copied machines[VMS_MAX], asked;
	bool asked_to_leave;
	uint32_t count, cursor, checked;
	struct vm_kept kept;
	struct command_line command;
} upkeep;

static bool is_free(struct lane *lane)
{
	return !tool_busy(&lane->tool) && body_clock_monotonic() >= lane->next;
}

static bool has_succeeded(struct lane *lane, const struct hand_result *result)
{
	const char *why =
	    result->error.size > 0 ? (const char *)result->error.data : result->sentence;
	bool well = tool_well(result);
	if (!well && lane->pause == 0)
		journal_say(LEVEL_warning, "cannot %s: %.*s", lane->purpose,
		            (int)strcspn(why, "\t\n"), why);
	duration longer = 2 * lane->pause + RETRY_MIN;
	lane->pause = well ? 0 : longer < RETRY_MAX ? longer : RETRY_MAX;
	lane->next = body_clock_monotonic() + lane->pause;
	return well;
}

static struct copied *find(const struct vm_uuid *uuid)
{
	for (uint32_t i = 0; i < upkeep.count; i++) {
		if (vm_uuid_equal(&upkeep.machines[i].uuid, uuid))
			return &upkeep.machines[i];
	}
	return NULL;
}

/* An earlier daemon has attached these. */
static void take_over(const char *lines)
{
	char text[VM_UUID_TEXT];
	struct vm_uuid uuid;
	for (size_t size = 0; *lines != '\0'; lines += size + (lines[size] == '\n')) {
		size = strcspn(lines, "\n");
		say(text, sizeof text, "%.*s", (int)size, lines);
		if (vm_uuid_parse(text, &uuid) && find(&uuid) == NULL && upkeep.count < VMS_MAX)
			upkeep.machines[upkeep.count++] = (struct copied){.uuid = uuid};
	}
}

/* ---- keys ---- */

static void on_keys(void *context, const struct hand_result *result)
{
	if (result->out.size > 0)
		take_over((const char *)result->out.data);
	upkeep.stored_keys = has_succeeded(&upkeep.keys, result) ? upkeep.wanted_keys : 0;
}

/* Returns whether this host has a pool. One that never had any runs nothing. */
static bool tend_keys(const struct engine_view *view, node_id self)
{
	struct command_line *command = &upkeep.command;
	struct storage_row row;
	json_t *pools = json_object();
	for (uint32_t cursor = 0; storage_next(view, &cursor, &row);) {
		if (storage_has(&row, CAPABILITY_NETWORK) && storage_on(&row, self))
			json_object_set_new(pools, row.pool, ceph_access_json(&row.ceph));
	}
	bool any = json_object_size(pools) > 0;
	upkeep.had_pools |= any;
	*command = (struct command_line){.program = PROGRAM_POOL};
	command->input_size =
	    (uint32_t)json_dumpb(pools, command->input, sizeof command->input - 1, JSON_SORT_KEYS);
	json_decref(pools);
	uint64_t hash = text_hash(command->input, 0) | 1;
	if (!upkeep.had_pools || hash == upkeep.stored_keys || !is_free(&upkeep.keys) ||
	    command->input_size >= sizeof command->input)
		return any;
	upkeep.wanted_keys = hash;
	command_word(command, "pool");
	command_word(command, "configure");
	tool_ask(&upkeep.keys.tool, command, LIMIT, on_keys, NULL);
	return any;
}

/* ---- UEFI variables and TPM state ---- */

static void on_state(void *context, const struct hand_result *result)
{
	struct copied *machine = find(&upkeep.asked.uuid);
	bool succeeded = has_succeeded(&upkeep.states, result);
	if (machine != NULL && succeeded)
		*machine = upkeep.asked_to_leave ? upkeep.machines[--upkeep.count] : upkeep.asked;
	else if (machine != NULL)
		machine->version = 0;
}

void ceph_upkeep_unsaved(const struct vm_uuid *uuid)
{
	struct copied *machine = find(uuid);
	if (machine != NULL)
		machine->version = 0;
}

/* It may invalidate the view. */
static void publish_copied(struct body *body, const struct engine_view *view, node_id self)
{
	static uint8_t list[VMS_MAX * VM_UUID_SIZE];
	struct bytes published = vm_fact_of(view, self, FACT_KEY_VM_COPIED);
	size_t size = 0;
	for (uint32_t i = 0; i < upkeep.count; i++) {
		memcpy(list + size, upkeep.machines[i].uuid.bytes, VM_UUID_SIZE);
		size += upkeep.machines[i].version != 0 ? VM_UUID_SIZE : 0;
	}
	if (size != published.size || (size > 0 && memcmp(list, published.data, size) != 0))
		inventory_publish(body, FACT_KEY_VM_COPIED, list, size);
}

static bool is_in_operation(const struct engine_view *view, const char *name)
{
	char other[VM_NAME_MAX + 1];
	struct registry_row row;
	for (uint32_t cursor = 0;
	     view->next_row(view->context, REGISTRY_OPERATION, &cursor, &row);) {
		if (strcmp(row.operation->noun, "vm") == 0 &&
		    row.operation->state != OPERATION_QUEUED &&
		    memo_get(row.operation->memo, "name", other, sizeof other) &&
		    strcmp(other, name) == 0)
			return true;
	}
	return false;
}

static bool attach(const struct engine_view *view)
{
	char name[VM_NAME_MAX + 1], pool[DISK_PATH_SIZE];
	struct vm_seen vm;
	uint64_t version = 0;
	const struct vm_row *row = &upkeep.kept.row;
	say(name, sizeof name, "%s", row->name);
	const struct copied *known = find(&row->uuid);
	if (!vm_find(view, name, &upkeep.kept, &version) ||
	    (known != NULL && known->version == version) || !vm_state_pool(view, row, pool) ||
	    is_in_operation(view, name) || (known == NULL && upkeep.count == VMS_MAX))
		return false;
	if (known == NULL)
		upkeep.machines[upkeep.count++] = (struct copied){.uuid = row->uuid};
	upkeep.asked = (struct copied){row->uuid, version};
	upkeep.asked_to_leave = false;
	vm_call_pool_state(row, "copy-state", pool, &upkeep.command);
	command_word(&upkeep.command, "%llu", (unsigned long long)version);
	command_word(&upkeep.command, "%s",
	             vm_seen_at_home(view, row, &vm) && vm_state_alive(vm.state) ? "running"
	                                                                         : "stopped");
	return true;
}

static bool attach_next(const struct engine_view *view, node_id self)
{
	for (uint32_t seen = 0; seen < MACHINES_PER_ROUND; seen += upkeep.kept.row.node == self) {
		if (!vm_next(view, &upkeep.cursor, &upkeep.kept)) {
			upkeep.cursor = 0;
			return false;
		}
		if (upkeep.kept.row.node == self && attach(view))
			return true;
	}
	return false;
}

static bool detach_next(const struct engine_view *view, node_id self)
{
	char pool[DISK_PATH_SIZE];
	if (upkeep.count == 0)
		return false;
	upkeep.checked = (upkeep.checked + 1) % upkeep.count;
	const struct copied *machine = &upkeep.machines[upkeep.checked];
	bool needed = vm_find_by_uuid(view, &machine->uuid, &upkeep.kept) &&
	              vm_state_pool(view, &upkeep.kept.row, pool);
	if (needed && upkeep.kept.row.node == self)
		return false;
	upkeep.asked = *machine;
	upkeep.asked_to_leave = true;
	driver_ask(&upkeep.command, needed ? "leave-state" : "erase-state", &machine->uuid);
	return true;
}

static uint32_t look(void *context)
{
	struct body *body = context;
	struct hand_view hand;
	struct now now;
	body_clock_read(&now);
	hand_look(body->hand, &hand);
	if (upkeep.count > 0)
		state_volumes_watch();
	node_id self = node_key_id(&body->keys.public_key);
	if (upkeep.had_pools)
		publish_copied(body, engine_body_view(body->engine, &now), self);
	if (hand.standing == HAND_STANDING_NONE || !coupling_ledger_current(body->gossip, &now))
		return ROUND_MS;
	const struct engine_view *view = engine_body_view(body->engine, &now);
	bool has_pools = tend_keys(view, self);
	upkeep.command = (struct command_line){0};
	if (is_free(&upkeep.states) &&
	    ((has_pools && attach_next(view, self)) || detach_next(view, self)))
		tool_ask(&upkeep.states.tool, &upkeep.command, LIMIT, on_state, NULL);
	return ROUND_MS;
}

bool ceph_upkeep_start(struct body *body)
{
	upkeep.keys.purpose = "store the keys of the Ceph storages";
	upkeep.states.purpose = "copy UEFI variables and TPM state to Ceph";
	upkeep.had_pools = access(CEPH_FOLDER, F_OK) == 0;
	tool_open(&upkeep.keys.tool, body);
	tool_open(&upkeep.states.tool, body);
	return rounds_join(body->rounds, ROUND_MS, look, body);
}
