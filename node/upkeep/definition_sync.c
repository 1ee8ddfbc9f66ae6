#include "node/upkeep/definition_sync.h"

#include <string.h>

#include "actions/vm/definition/vm_options.h"
#include "actions/vm/history/guest_state.h"
#include "actions/vm/history/interruption.h"
#include "actions/vm/migration/vm_portable.h"
#include "actions/vm/verb_vm_sync.h"
#include "actions/vm/vm_rows.h"
#include "node/body_clock.h"
#include "node/net/tunnel.h"
#include "node/runner/engine_body.h"
#include "proto/codec/codec_registry.h"
#include "proto/text/text.h"

#define AGAIN (5 * SECOND)
#define UNCONFIRMED_MAX 8             /* Other writes of this node need room too. */
#define NO_CLIENT (UINT64_C(3) << 62) /* nobody waits for the answers */

struct machine {
	struct vm_uuid uuid;
	char name[VM_NAME_MAX + 1];
	uint64_t digest;
	uint64_t settled; /* the version of its row for which nothing is left to do */
	uint64_t asked;   /* the version of its row when the definition was last read */
	instant not_before;
	bool io_error;
};

/* One daemon, one thread. */
static struct machine machines[VMS_MAX];
static uint32_t machine_count;
static bool reading;
static char reading_name[VM_NAME_MAX + 1];
static struct vm_kept kept;

static const struct engine_view *view_of(struct body *body)
{
	struct now now;
	body_clock_read(&now);
	return engine_body_view(body->engine, &now);
}

static struct machine *machine_of(struct body *body, const struct vm_row *row)
{
	for (uint32_t i = 0; i < machine_count; i++) {
		if (vm_uuid_equal(&machines[i].uuid, &row->uuid))
			return row->node == node_key_id(&body->keys.public_key) ? &machines[i]
			                                                        : NULL;
	}
	return NULL;
}

static void ask_master(struct body *body, uint64_t version, struct bytes definition)
{
	static struct engine_request request;
	static uint8_t bytes[ENGINE_BYTES_MAX];
	static uint64_t asked;
	char text[24];
	request = (struct engine_request){.ask = ASK_START,
	                                  .detach = true,
	                                  .noun = "vm",
	                                  .verb = "sync",
	                                  .who = "its own host",
	                                  .blob = definition};
	say(text, sizeof text, "%llu", (unsigned long long)version);
	arguments_add(&request.arguments, "machine", reading_name);
	arguments_add(&request.arguments, "version", text);
	struct command command = {
	    .kind = COMMAND_ENGINE,
	    .if_version = NO_VERSION,
	    .value = {bytes, engine_request_encode(&request, bytes, sizeof bytes)}};
	body_step(body, &(struct input){.kind = INPUT_REQUEST,
	                                .request = {.client = NO_CLIENT + asked++,
	                                            .command = &command,
	                                            .patience = AGAIN}});
}

static void record(struct body *body, uint64_t version, struct bytes definition)
{
	if (!vm_find(view_of(body), reading_name, &kept, NULL))
		return;
	struct machine *machine = machine_of(body, &kept.row);
	if (machine == NULL || vm_digest(definition) == vm_digest(kept.row.definition))
		return;
	if (vm_sync_fits(view_of(body), &kept.row, definition))
		ask_master(body, version, definition);
	else
		machine->settled = version; /* the doctor reports it */
}

/* Recent attempts that have failed, or are not committed yet. */
static uint32_t count_unconfirmed(const struct engine_view *view)
{
	struct registry_row row;
	instant now = body_clock_monotonic();
	uint32_t count = 0;
	for (const struct machine *m = machines; m < machines + machine_count; m++)
		count += now < m->not_before &&
		         view->row(view->context, REGISTRY_MACHINE, text_bytes(m->name), &row) &&
		         row.version == m->asked;
	return count;
}

/* A script or an upgrade of libvirt changes hundreds of definitions, so the next one follows at
 * once. */
static void on_definition(struct body *body, uint64_t version, struct tunnel *none,
                          struct bytes definition, const char *why)
{
	reading = false;
	if (why[0] != '\0')
		return;
	record(body, version, definition);
	if (count_unconfirmed(view_of(body)) < UNCONFIRMED_MAX)
		definition_sync_tick(body);
}

static void compare(struct body *body, const struct engine_view *view, struct machine *machine)
{
	char uuid[VM_UUID_TEXT];
	struct registry_row row;
	if (!view->row(view->context, REGISTRY_MACHINE, text_bytes(machine->name), &row) ||
	    row.version == machine->settled || body_clock_monotonic() < machine->not_before ||
	    !vm_find(view, machine->name, &kept, NULL))
		return;
	if (vm_digest(kept.row.definition) == machine->digest ||
	    machine_of(body, &kept.row) != machine) {
		machine->settled = row.version;
	} else if (vm_sync_allowed(view, &kept.row)) {
		vm_uuid_text(&machine->uuid, uuid);
		memcpy(reading_name, machine->name, sizeof reading_name);
		machine->asked = row.version;
		machine->not_before = body_clock_monotonic() + AGAIN;
		reading = tunnel_ask(body->tunnels, kept.row.node,
		                     (const char *const[]){"definition", uuid}, 2, on_definition,
		                     row.version);
	}
}

void definition_sync_tick(struct body *body)
{
	static uint32_t turn; /* Guests whose reads keep failing must not hold up the others. */
	if (machine_count == 0)
		return;
	const struct engine_view *view = view_of(body);
	for (uint32_t i = 0; i < machine_count && !reading; i++)
		compare(body, view, &machines[turn++ % machine_count]);
}

void definition_sync_report(struct body *body, const struct vm_seen *list, uint32_t count)
{
	machine_count = 0;
	for (uint32_t i = 0; i < count; i++) {
		if (!list[i].persistent || list[i].digest == 0)
			continue;
		struct machine *machine = &machines[machine_count++];
		if (machine->digest != list[i].digest) /* the digest covers its name and uuid */
			*machine = (struct machine){.uuid = list[i].uuid, .digest = list[i].digest};
		machine->io_error = list[i].io_error;
		memcpy(machine->name, list[i].name, sizeof machine->name);
	}
	definition_sync_tick(body);
}

static struct patient_vm warning_of(struct body *body, const struct engine_view *view,
                                    const struct vm_row *row)
{
	struct step_why why;
	struct patient_vm found = {0};
	const struct machine *machine = machine_of(body, row);
	memcpy(found.name, row->name, sizeof row->name);
	if (machine != NULL && machine->io_error)
		found.warning =
		    vm_is_container(&row->uuid) ? DOCTOR_CT_READ_ONLY : DOCTOR_VM_IO_ERROR;
	else if (machine != NULL && !vm_is_recorded(row, machine->digest, &why) &&
	         revert_interrupted_on_host(view, row) == 0)
		found.warning = DOCTOR_VM_EDITED;
	return found;
}

/* The master reports them, because their hosts may be dead. */
static uint32_t list_interruptions(struct body *body, struct patient_vm *out, uint32_t max)
{
	static struct disk_list record; /* too large for the stack */
	const struct engine_view *view = view_of(body);
	struct status_view status;
	struct now now;
	uint32_t count = 0;
	body_clock_read(&now);
	gossip_status(body->gossip, &now, &status);
	for (uint32_t cursor = 0; status.self_master && count < max &&
	                          kept_next_interrupted(view, "", &cursor, &record);) {
		out[count] = (struct patient_vm){.warning = DOCTOR_VM_INTERRUPTED,
		                                 .status = (int64_t)kept_operation(&record)};
		count += state_guest_name(view, &record, out[count].name);
	}
	return count;
}

uint32_t definition_sync_warnings(struct body *body, struct patient_vm *out, uint32_t max)
{
	const struct engine_view *view = view_of(body);
	node_id self = node_key_id(&body->keys.public_key);
	uint32_t count = 0;
	for (uint32_t cursor = 0; count < max && vm_next(view, &cursor, &kept);) {
		if (kept.row.node != self)
			continue;
		out[count] = warning_of(body, view, &kept.row);
		count += out[count].warning != 0;
	}
	return count + list_interruptions(body, out + count, max - count);
}

uint32_t definition_sync_emulated(struct body *body, char out_name[VM_NAME_MAX + 1])
{
	const struct engine_view *view = view_of(body);
	uint32_t count = 0;
	for (uint32_t cursor = 0; machine_count > 0 && vm_next(view, &cursor, &kept);) {
		if (machine_of(body, &kept.row) == NULL || !vm_is_emulated(kept.row.definition))
			continue;
		if (count++ == 0)
			memcpy(out_name, kept.row.name, sizeof kept.row.name);
	}
	return count;
}
