#include "actions/coupling/ha_internal.h"

#include <string.h>

#include "actions/vm/ha/ability.h"
#include "actions/vm/ha/vm_since_boot.h"
#include "proto/codec/codec_registry.h"
#include "proto/text/arguments.h"
#include "proto/text/text.h"

#define PATIENCE (5 * SECOND) /* a request that found no master by then is made again */

size_t ha_size(void)
{
	return sizeof(struct ha);
}

struct ha *ha_init(void *memory, const struct ha_settings *settings)
{
	struct ha *ha = memory;
	ha->gossip = settings->gossip;
	ha->self = settings->self;
	ha->reconciler.has_fence = settings->has_fence;
	ha->guard.ran = *settings->ran;
	ha->guard.accepted = (struct deadline){settings->ran->until, NEVER};
	ha->guard.told = settings->ran->count == 0;
	ha->guard.rows_changed = ha->status.rows_changed = ha->operations_changed = true;
	ha->guard.seen_since = NEVER;
	if (settings->boot != NULL) {
		ha->boot.state = HA_BOOT_STARTING;
		vm_boot_asks(settings->boot, ha->boot.who);
	}
	return ha;
}

/* A false alarm only costs a reading of the rows, so the operation is not decoded. */
static bool may_be_migration(const struct ha *ha, struct bytes key)
{
	static const char verb[] = "migrate";
	struct kv_view row;
	if (key.data[0] != REGISTRY_OPERATION)
		return false;
	if (!gossip_registry(ha->gossip, key, &row))
		return ha->guard.any_migrating;
	return memmem(row.value.data, row.value.size, verb, sizeof verb - 1) != NULL;
}

bool ha_effect(struct ha *ha, const struct effect *effect)
{
	bool rows = effect->kind == EFFECT_ROWS ||
	            (effect->kind == EFFECT_ROW && effect->row.key.size > 0 &&
	             (effect->row.key.data[0] == REGISTRY_MACHINE ||
	              may_be_migration(ha, effect->row.key)));
	ha->guard.rows_changed = ha->guard.rows_changed || rows;
	ha->status.rows_changed = ha->status.rows_changed || rows;
	bool operation = effect->kind == EFFECT_ROW && effect->row.key.size > 0 &&
	                 effect->row.key.data[0] == REGISTRY_OPERATION;
	ha->operations_changed = ha->operations_changed || rows || operation;
	bool concerned = ha->guard.count > 0 || ha->reconciler.task_count > 0;
	return rows || effect->kind == EFFECT_PERMIT || (operation && concerned);
}

/* ---- open operations ---- */

void ha_read_operations(struct ha *ha, const struct engine_view *view)
{
	struct registry_row row;
	char text[VM_UUID_TEXT];
	if (!ha->operations_changed)
		return;
	ha->operations_changed = false;
	ha->operation_count = 0;
	for (uint32_t cursor = 0;
	     ha->operation_count < OPERATIONS_MAX &&
	     view->next_row(view->context, REGISTRY_OPERATION, &cursor, &row);) {
		struct ha_operation *open = &ha->operations[ha->operation_count];
		struct bytes verb = text_bytes(row.operation->verb);
		open->starts = bytes_are(verb, "start") || bytes_are(verb, "migrate");
		ha->operation_count += memo_get(row.operation->memo, "uuid", text, sizeof text) &&
		                       vm_uuid_parse(text, &open->uuid);
	}
}

const struct ha_operation *ha_operation_on(const struct ha *ha, const struct vm_uuid *uuid)
{
	const struct ha_operation *found = NULL;
	for (const struct ha_operation *open = ha->operations;
	     open < ha->operations + ha->operation_count; open++) {
		if (vm_uuid_equal(&open->uuid, uuid) && (found == NULL || open->starts))
			found = open;
	}
	return found;
}

/* ---- this host's machines ---- */

bool ha_listed(const struct vm_uuid *list, uint32_t count, const struct vm_uuid *uuid)
{
	for (uint32_t i = 0; i < count; i++) {
		if (vm_uuid_equal(&list[i], uuid))
			return true;
	}
	return false;
}

bool ha_sees(const struct ha *ha, const struct vm_uuid *uuid)
{
	return vm_is_container(uuid) ? ha->containers_seen : ha->libvirt_answers;
}

static bool note_alive(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	struct ha *ha = context;
	if (!ha_sees(ha, &vm->uuid))
		return false;
	if (vm_state_alive(vm->state))
		ha->alive[ha->alive_count++] = vm->uuid;
	else if (vm->failed)
		ha->failed[ha->failed_count++] = vm->uuid;
	return ha->alive_count + ha->failed_count == VMS_MAX;
}

bool ha_read_alive(struct ha *ha, const struct engine_view *view)
{
	ha->alive_count = ha->failed_count = 0;
	ha->libvirt_answers = vm_libvirt_of(view, ha->self) == INVENTORY_SEEN;
	ha->containers_seen = vm_driver_of(view, ha->self, true) == INVENTORY_SEEN;
	if (ha->containers_seen)
		vm_walk_node(view, &(struct engine_member){.id = ha->self}, note_alive, ha);
	return ha->libvirt_answers;
}

bool ha_is_self(const struct ha *ha, node_id id)
{
	return id != 0 && gossip_known_as(ha->gossip, id) == gossip_known_as(ha->gossip, ha->self);
}

enum ha_start ha_judge_start(const struct ha *ha, const struct now *now, const struct vm_row *row,
                             bool ordered, const char **out_why)
{
	struct status_view status;
	if (row->node == ha->self && vm_armed(row) && !ha_guards(ha, now, &row->uuid, out_why))
		return HA_START_UNGUARDED;
	if (ordered)
		return HA_START_ALLOWED;
	if (gossip_known_as(ha->gossip, row->node) != ha->self)
		return HA_START_PLACED_ELSEWHERE;
	gossip_status(ha->gossip, now, &status);
	return status.master_known ? HA_START_ASK_MASTER : HA_START_NO_MASTER;
}

enum ha_start ha_judge_arrival(const struct ha *ha, const struct now *now, const struct vm_row *row,
                               const char **out_why)
{
	return vm_armed(row) && !ha_guards(ha, now, &row->uuid, out_why) ? HA_START_UNGUARDED
	                                                                 : HA_START_ALLOWED;
}

/* ---- inputs for the protocol core ---- */

void ha_request(struct ha *ha, struct ha_request request, const char *name, const char *value)
{
	say(request.name, sizeof request.name, "%s", name);
	say(request.value, sizeof request.value, "%s", value);
	if (ha->request_count < VMS_MAX)
		ha->requests[ha->request_count++] = request;
}

static const struct command *encode(const struct ha_request *queued)
{
	static struct engine_request request; /* too large for the stack */
	static uint8_t bytes[ENGINE_BYTES_MAX];
	static struct command command;
	char version[24];
	request = (struct engine_request){.ask = ASK_START, .detach = true};
	say(request.who, sizeof request.who, "%s", queued->who);
	say(request.noun, sizeof request.noun, "%s", queued->noun);
	say(request.verb, sizeof request.verb, "%s", queued->verb);
	if (queued->name[0] != '\0')
		arguments_add(&request.arguments, "name", queued->name);
	if (queued->option != NULL)
		arguments_add(&request.arguments, queued->option, queued->value);
	if (queued->if_wanted)
		arguments_add(&request.arguments, "if_wanted", "yes");
	say(version, sizeof version, "%llu", (unsigned long long)queued->version);
	if (queued->version != 0)
		arguments_add(&request.arguments, "version", version);
	command = (struct command){.kind = COMMAND_ENGINE, .if_version = NO_VERSION};
	command.value = (struct bytes){bytes, engine_request_encode(&request, bytes, sizeof bytes)};
	return &command;
}

static struct input publish(const char *key, struct ha_fact *fact)
{
	struct input input = {.kind = INPUT_PUBLISH};
	fact->due = false;
	input.publish.key = text_bytes(key);
	input.publish.value = (struct bytes){fact->size > 0 ? fact->value : NULL, fact->size};
	return input;
}

bool ha_next_input(struct ha *ha, struct input *out)
{
	const struct ha_guard *guard = &ha->guard;
	if (ha->permits_due || ha->knock_due != 0) {
		*out = (struct input){.kind = INPUT_PERMITS,
		                      .permits = {(guard->wants_permits || guard->stands_by) &&
		                                      !ha->ability.gives_up_permit,
		                                  ha->knock_due}};
		ha->permits_due = false;
		ha->knock_due = 0;
	} else if (ha->ability.fact_due) {
		ha->ability.fact_due = false;
		*out = (struct input){.kind = INPUT_PUBLISH,
		                      .publish.key = text_bytes(FACT_KEY_UNABLE)};
		if (ha->ability.lacking != 0)
			out->publish.value = (struct bytes){&ha->ability.lacking, 1};
	} else if (guard->maintenance.fact_due) {
		ha->guard.maintenance.fact_due = false;
		*out = (struct input){.kind = INPUT_PUBLISH,
		                      .publish.key = text_bytes(FACT_KEY_RELEASED)};
		if (guard->maintenance.confirmed[0] != '\0')
			out->publish.value = text_bytes(guard->maintenance.confirmed);
	} else if (ha->status.plan.due) {
		*out = publish(FACT_KEY_VM_STATUS, &ha->status.plan);
	} else if (ha->status.accepts.due) {
		*out = publish(FACT_KEY_VM_ACCEPTS, &ha->status.accepts);
	} else if (ha->fact_due) {
		size_t size = guard->interrupted_count * sizeof *guard->interrupted;
		ha->fact_due = false;
		*out = (struct input){.kind = INPUT_PUBLISH};
		out->publish.key = text_bytes(FACT_KEY_VM_STOPPED);
		out->publish.value =
		    (struct bytes){size > 0 ? (const uint8_t *)guard->interrupted : NULL, size};
	} else if (ha->requests_sent < ha->request_count) {
		*out = (struct input){.kind = INPUT_REQUEST};
		out->request.command = encode(&ha->requests[ha->requests_sent++]);
		out->request.patience = PATIENCE;
	} else {
		ha->request_count = ha->requests_sent = 0;
		return false;
	}
	return true;
}
