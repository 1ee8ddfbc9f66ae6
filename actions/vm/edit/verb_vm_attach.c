#include "actions/vm/edit/verb_vm_attach.h"

#include <errno.h>
#include <string.h>

#include "actions/drbd/drbd_disks.h"
#include "actions/engine/workflow.h"
#include "actions/storage/ceph.h"
#include "actions/storage/disk_kept.h"
#include "actions/storage/disk_release.h"
#include "actions/storage/volume_disks.h"
#include "actions/storage/volume_names.h"
#include "actions/storage/volume_plan.h"
#include "actions/storage/volume_steps.h"
#include "actions/verbs.h"
#include "actions/vm/attachments/attachment_change.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/ha/vm_wanted.h"
#include "actions/vm/migration/migration_steps.h"
#include "actions/vm/migration/vm_portable.h"
#include "actions/vm/network/networks.h"
#include "actions/vm/replicas/fast_failover.h"
#include "actions/vm/replicas/vm_survivor.h"
#include "actions/vm/verb_vm_sync.h"
#include "actions/vm/vm_activation.h"
#include "actions/vm/vm_preflight.h"
#include "proto/text/shell.h"
#include "proto/text/value.h"

#define REFUSE(code, ...) (verdict_why(why, STEP_FAILED, __VA_ARGS__), (code))
#define TITLE_SIZE (NAME_MAX_SIZE + VOLUME_TITLE_MAX + 2)
#define RECORDED (45 * SECOND) /* A host looks at its machines at least every 30 s. */

static const char *given(const struct plan_context *context, const char *name)
{
	return arguments_get(context->arguments, name);
}

/* ---- the plan ---- */

/* The volume that the machine's host would use. */
static int find_volume(const struct plan_context *context, const struct vm_place *place,
                       const char *title, bool exists, struct volume_place *out,
                       struct step_why *why)
{
	struct arguments arguments = {0};
	struct plan_context there = *context;
	there.arguments = &arguments;
	if (!arguments_add(&arguments, "volume", title) ||
	    !arguments_add(&arguments, "node", place->node.name))
		return REFUSE(-ENAMETOOLONG, "the name of the volume is too long");
	return (exists ? volume_place_of : volume_place_new)(&there, out, why);
}

/* "20G@fast" becomes fast/NAME-diskN, with the first number that is free. */
static int name_new_disk(const struct plan_context *context, const struct vm_place *place,
                         struct volume_place *out, struct step_why *why)
{
	char title[2 * TITLE_SIZE];
	const char *disk = given(context, "disk"), *at = strchr(disk, '@');
	if (at == NULL || at == disk || at[1] == '\0' || strchr(disk, '/') != NULL)
		return REFUSE(-EINVAL, "a disk is SIZE@STORAGE, such as 20G@fast, not '%.60s'",
		              disk);
	int r = REFUSE(-EEXIST, "no name is free for its disk: essaim volume list");
	for (unsigned number = 2; r == -EEXIST && number < 1000; number++) {
		char name[VOLUME_TITLE_MAX + 1];
		say(name, sizeof name - 8, "%s", place->row->name);
		volume_name_make_legal(name);
		say(title, sizeof title, "%.*s/%s-disk%u", NAME_MAX_SIZE + 1, at + 1, name, number);
		if (!volume_name_is_taken(context->view, at + 1, strchr(title, '/') + 1))
			r = find_volume(context, place, title, false, out, why);
	}
	return r;
}

static int check_disk(const struct plan_context *context, const struct vm_place *place,
                      const struct volume_place *volume, struct step_why *why)
{
	struct vm_definition read;
	const char *name = place->row->name;
	vm_definition_read(place->row->definition, &read);
	if (read.disk_count >= VM_DISKS_MAX)
		return REFUSE(-E2BIG, "a machine can have at most %d drives: essaim vm show %s",
		              VM_DISKS_MAX, SHELL_WORD(name));
	if (fast_admit_storage(context->view, place->row, volume->storage.name, why) < 0)
		return -EINVAL;
	if (place->row->restart && !volume->storage.shared)
		return REFUSE(
		    -EINVAL,
		    "with a disk on a local storage it could not fail over: choose a shared "
		    "storage, or essaim vm set %s --ha no",
		    SHELL_WORD(name));
	if (given(context, "disk") != NULL)
		return 0;
	int r = kept_volume_refuse(context->view, &volume->volume, why);
	return r < 0 ? r : volume_unused(context, volume, why);
}

static int plan_disk(const struct plan_context *context, const struct vm_place *place,
                     json_t *device, struct operation_plan *out, struct step_why *why)
{
	char path[VM_PATH_MAX + 1], title[TITLE_SIZE];
	struct volume_place volume;
	const char *bus = given(context, "bus");
	if (given(context, "vlan") != NULL || given(context, "model") != NULL)
		return REFUSE(-EINVAL, "--vlan and --model apply only to a network card");
	if (bus != NULL && !disk_labels_have(VM_DISK_BUSES, bus))
		return REFUSE(-EINVAL, "--bus must be virtio, scsi, sata or ide");
	int r = given(context, "disk") != NULL
	            ? name_new_disk(context, place, &volume, why)
	            : find_volume(context, place, given(context, "volume"), true, &volume, why);
	if (r == 0)
		r = check_disk(context, place, &volume, why);
	if (r != 0)
		return r;
	say(title, sizeof title, "%s/%s", volume.storage.name, volume.volume.name);
	if (!storage_volume_path(&volume.storage, volume.volume.name, path, sizeof path) ||
	    !volume_lock(&volume, volume.volume.name, out) ||
	    !memo_set(out->memo, "volume", title) ||
	    (volume.storage.shared && !volume_lock_disk(&volume, volume.volume.name, &out->locks)))
		return REFUSE(-ENAMETOOLONG, "the path of '%s' is too long", title);
	bool replicated = storage_is_replicated(&volume.storage);
	json_object_update_new(device, json_pack("{s:s, s:s*, s:b}", "disk", path, "bus", bus,
	                                         "replicated", replicated));
	if (source_is_ceph(path) && given(context, "volume") != NULL)
		json_object_set_new(device, "tag", json_string(volume.volume.tag));
	say(out->told, sizeof out->told, "attach '%s' to '%s' on %s", title, place->row->name,
	    place->node.name);
	const struct drbd_use use = {DRBD_TO_WRITE, .node = place->node.id};
	struct drbd_access access =
	    drbd_disk_access(context->view, volume.storage.name, path, &use);
	return drbd_require_access(&access, why);
}

static int plan_card(const struct plan_context *context, const struct vm_place *place,
                     json_t *device, struct operation_plan *out, struct step_why *why)
{
	char text[8] = "";
	uint64_t number = 0;
	const char *kind = given(context, "bridge") != NULL ? "bridge" : "network";
	const char *vlan = given(context, "vlan"), *model = given(context, "model");
	if (given(context, kind)[0] == '\0')
		return REFUSE(-EINVAL, "--%s needs a name", kind);
	if (given(context, "bus") != NULL)
		return REFUSE(-EINVAL, "--bus applies only to a disk");
	if (model != NULL && !disk_labels_have(VM_CARD_MODELS, model))
		return REFUSE(-EINVAL, "--model must be virtio, e1000, e1000e, rtl8139 or vmxnet3");
	if (vlan != NULL && (!decimal_parse(vlan, VLAN_ID_MAX, &number) || number == 0))
		return REFUSE(-EINVAL, "--vlan must be 1 to %d, not '%.20s'", VLAN_ID_MAX, vlan);
	if (vlan != NULL && given(context, "bridge") == NULL)
		return REFUSE(-EINVAL, "--vlan applies only to a card on a --bridge");
	if (vlan != NULL)
		say(text, sizeof text, "%u", (unsigned)number);
	json_object_update_new(device, json_pack("{s:s, s:s, s:s*}", kind, given(context, kind),
	                                         "vlan", text, "model", model));
	say(out->told, sizeof out->told, "attach a card on the %s '%s' to '%s' on %s", kind,
	    given(context, kind), place->row->name, place->node.name);
	return network_resolve_card(context->view, device, why);
}

static int plan_addition(const struct plan_context *context, const struct vm_place *place,
                         json_t *change, struct operation_plan *out, struct step_why *why)
{
	int disks = (given(context, "disk") != NULL) + (given(context, "volume") != NULL);
	int cards = (given(context, "bridge") != NULL) + (given(context, "network") != NULL);
	if (disks + cards != 1)
		return REFUSE(-EINVAL, "give exactly one of --disk, --volume, --bridge, --network, "
		                       "--mount, --device, --pci and --usb");
	json_t *device = json_object();
	json_object_set_new(change, "add", device);
	return (disks > 0 ? plan_disk : plan_card)(context, place, device, out, why);
}

static int plan_removal(const struct plan_context *context, const struct vm_place *place,
                        json_t *change, struct operation_plan *out, struct step_why *why)
{
	char path[VM_PATH_MAX + 1];
	struct volume_place volume;
	const char *id = given(context, "device");
	if (id[0] == '\0' || id[0] == '-')
		return REFUSE(-EINVAL,
		              "a device is a target such as vdb, a volume or a MAC address");
	say(out->told, sizeof out->told, "detach %s from '%s' on %s; no data is deleted", id,
	    place->row->name, place->node.name);
	if (id[0] != '/' && strchr(id, '/') != NULL) {
		int r = find_volume(context, place, id, true, &volume, why);
		if (r != 0)
			return r;
		if (storage_volume_path(&volume.storage, volume.volume.name, path, sizeof path))
			id = path;
	}
	json_object_set_new(change, "remove", json_string(id));
	return 0;
}

int vm_device_plan(const struct plan_context *context, struct operation_plan *out,
                   struct step_why *why)
{
	char text[OPERATION_ARGUMENTS_MAX] = "";
	struct vm_place place;
	int r = vm_place_alive(context, &place, why);
	if (r == 0)
		r = vm_plan(&place, place.row->name, &place.row->uuid, out, why);
	if (r == 0)
		r = attachment_change_plan(context, &place, out, why);
	if (r <= 0)
		return r;
	json_t *change = json_object();
	r = (strcmp(context->verb, "attach") == 0 ? plan_addition : plan_removal)(context, &place,
	                                                                          change, out, why);
	size_t size = json_dumpb(change, text, sizeof text - 1, JSON_COMPACT);
	json_decref(change);
	if (r == 0 && (size >= sizeof text || !memo_set(out->memo, "change", text) ||
	               !memo_set(out->memo, VM_SYNC_MEMO, "yes")))
		return REFUSE(-ENAMETOOLONG, "the name of the device is too long");
	return r;
}

/* ---- the steps ---- */

/* The change, with the MAC address that follows from the operation. The caller owns it. */
static json_t *change_of(CONTEXT)
{
	char text[OPERATION_ARGUMENTS_MAX] = "";
	struct vm_uuid unique;
	memo_get(context->memo, "change", text, sizeof text);
	json_t *change = json_loads(text, 0, NULL), *device = json_object_get(change, "add");
	vm_uuid_make(context->operation, &unique);
	if (device != NULL && json_object_get(device, "disk") == NULL)
		json_object_set_new(
		    device, "mac",
		    json_sprintf(VM_MAC_FORMAT, unique.bytes[0], unique.bytes[1], unique.bytes[2]));
	return change;
}

static void device_id(CONTEXT, char out[OPERATION_ARGUMENTS_MAX])
{
	json_t *change = change_of(context), *device = json_object_get(change, "add");
	const json_t *id = device == NULL ? json_object_get(change, "remove")
	                   : json_object_get(device, "disk") != NULL
	                       ? json_object_get(device, "disk")
	                       : json_object_get(device, "mac");
	say(out, OPERATION_ARGUMENTS_MAX, "%s", id == NULL ? "" : json_string_value(id));
	json_decref(change);
}

static bool ask_with_json(CONTEXT, const char *word, const char *part, struct command_line *out)
{
	char text[2 * OPERATION_ARGUMENTS_MAX] = "";
	if (attachment_is_changed(context->memo))
		return attachment_change_call(context, word, out);
	json_t *change = change_of(context);
	json_dumpb(part == NULL ? change : json_object_get(change, part), text, sizeof text - 1,
	           JSON_COMPACT);
	json_decref(change);
	bool built = vm_ask_driver(context, word, out);
	command_word(out, "%s", text);
	return built;
}

static bool ask_with_id(CONTEXT, const char *word, struct command_line *out)
{
	char id[OPERATION_ARGUMENTS_MAX];
	if (attachment_is_changed(context->memo))
		return attachment_change_call(context, word, out);
	bool built = vm_ask_driver(context, word, out);
	device_id(context, id);
	command_word(out, "%s", id);
	return built;
}

/* The plan has examined a folder or device of the host. */
static CHECK(is_untried)
{
	return attachment_is_changed(context->memo) ? STEP_SKIP : STEP_OK;
}

static BUILD(try_change)
{
	return ask_with_json(context, "try", NULL, out);
}

static BUILD(attach)
{
	return ask_with_json(context, "attach", "add", out);
}

static BUILD(detach)
{
	return ask_with_id(context, "detach", out);
}

static BUILD(plug)
{
	return ask_with_id(context, "plug", out);
}

static BUILD(unplug)
{
	return ask_with_id(context, "unplug", out);
}

static JUDGE(tried)
{
	if (vm_did(context, result, why) != STEP_OK)
		return STEP_FAILED;
	if (result->out.size == 0)
		return STEP_OK;
	return verdict_why(why, STEP_FAILED, "\n%.*s", (int)result->out.size - 1,
	                   (const char *)result->out.data);
}

static JUDGE(edited)
{
	char path[OPERATION_ARGUMENTS_MAX];
	struct vm_seen vm;
	struct vm_need need;
	enum step_verdict verdict = migration_retry(context, result, why);
	if (verdict != STEP_OK || driver_read(result->out, &vm) != DRIVER_VM)
		return verdict;
	device_id(context, path);
	for (uint32_t cursor = 0; vm_needs_next(&vm.needs, &cursor, &need);) {
		if (need.kind == NEED_DISK && strcmp(need.source, path) == 0)
			memo_set(context->memo, "target", need.label);
	}
	memo_set_hex(context->memo, "digest", vm.digest);
	return STEP_OK;
}

static JUDGE(plugged)
{
	if (result->out.size > 0 && strstr((const char *)result->out.data, "qcow2") != NULL)
		memo_set(context->memo, "qcow2", "yes");
	else if (result->out.size > 0)
		memo_set(context->memo, "pending", (const char *)result->out.data);
	return migration_insist(context, result, why);
}

static JUDGE(unplugged)
{
	char reason[256];
	enum step_verdict verdict = migration_retry(context, result, why);
	const char *said = result->out.size > 0 ? (const char *)result->out.data : "";
	say(reason, sizeof reason, "%.*s", (int)strcspn(said, "\n"), said);
	if (verdict == STEP_OK && reason[0] != '\0')
		memo_set(context->memo, "pending", reason);
	return verdict;
}

static CHECK(is_recorded)
{
	const struct vm_row *row = vm_row_now(context, NULL, why);
	if (row == NULL)
		return STEP_FAILED;
	return vm_is_recorded(row, memo_get_hex(context->memo, "digest"), why) ? STEP_OK
	                                                                       : STEP_WAIT;
}

static bool plugs_disk(CONTEXT, struct step_why *why)
{
	return step_argument(context, "volume") != NULL && vm_alive(context, why) == STEP_OK;
}

static CHECK(must_promote)
{
	return plugs_disk(context, why) ? vm_may_promote(context, why) : STEP_SKIP;
}

static CHECK(must_activate)
{
	return plugs_disk(context, why) ? vm_may_activate(context, why) : STEP_SKIP;
}

/* clang-format off */
#define STEP(title, ...) {.name = (title), .timeout = CHANGING, __VA_ARGS__}
#define PREPARE \
	STEP("check that it is placed here", .check = migration_ledger_follows, .harmless = true, .cancellable = true), LOOK, \
	STEP("define it on its host", .check = vm_was_missing, .act = {vm_define_kept, vm_did}, .repeatable = true, .harmless = true), \
	STEP("check the device", .check = is_untried, .act = {try_change, tried}, .repeatable = true, .harmless = true, .cancellable = true)
#define AWAIT_RECORD \
	{.name = "wait until its definition is recorded", .check = is_recorded, .harmless = true, .cancellable = true, .timeout = RECORDED}

/* The host demotes a DRBD volume that no guest uses in the end. */
static const struct verb_step attach_steps[] = {
	PREPARE,
	STEP("add it to the definition", .act = {attach, edited}, .undo = {detach, migration_retry}, .resumable = true),
	AWAIT_RECORD,
	STEP("promote its DRBD disks", .check = must_promote, .act = {vm_promote, drbd_call_done}, .repeatable = true, .harmless = true),
	STEP("activate its shared volumes", .check = must_activate, .act = {vm_activate_volumes, NULL}, .repeatable = true, .harmless = true),
	STEP("plug it into the guest", .act = {plug, plugged}, .resumable = true, .harmless = true, .pivot = true),
};

static const struct verb_step detach_steps[] = {
	PREPARE,
	STEP("ask the guest to release it", .act = {unplug, unplugged}, .resumable = true, .harmless = true, .pivot = true),
	STEP("remove it from the definition", .act = {detach, edited}, .resumable = true),
	AWAIT_RECORD,
};
/* clang-format on */

static bool describe_attached(CONTEXT, enum operation_state state, struct verb_changes *out,
                              struct step_why *why)
{
	char id[OPERATION_ARGUMENTS_MAX], target[VM_TARGET_MAX + 1];
	const char *volume = step_argument(context, "volume");
	device_id(context, id);
	if (state == OPERATION_DONE && attachment_is_changed(context->memo))
		attachment_change_outcome(context, why);
	else if (state == OPERATION_DONE && volume == NULL)
		verdict_why(why, STEP_OK, "the new card has the MAC address %s", id);
	else if (state == OPERATION_DONE &&
	         memo_get(context->memo, "target", target, sizeof target))
		verdict_why(why, STEP_OK, "%s is attached as %s", volume, target);
	if (state == OPERATION_DONE && volume_memo_is(context, "qcow2", "yes"))
		say_more(why->text, sizeof why->text, DISKS_QCOW2_ADVICE);
	return true;
}

static bool describe_detached(CONTEXT, enum operation_state state, struct verb_changes *out,
                              struct step_why *why)
{
	char reason[256];
	if (state == OPERATION_DONE && attachment_is_changed(context->memo))
		attachment_change_outcome(context, why);
	else if (state == OPERATION_DONE &&
	         memo_get(context->memo, "pending", reason, sizeof reason))
		verdict_why(
		    why, STEP_OK,
		    "the detach is pending: %s. The guest keeps the device until it releases "
		    "it or is shut down: essaim vm show %s",
		    reason, SHELL_WORD(step_argument(context, "name")));
	return true;
}

/* ---- with a new disk ---- */

static bool has_new_disk(const struct plan_context *context)
{
	return given(context, "disk") != NULL;
}

static int plan_new_disk(const struct plan_context *context, struct operation_plan *out,
                         struct step_why *why)
{
	static struct operation_plan attaching; /* too large for the stack */
	char title[TITLE_SIZE];
	memset(&attaching, 0, offsetof(struct operation_plan, blob));
	int r = vm_device_plan(context, &attaching, why);
	struct engine_member node;
	if (r != 0 || !view_member_by_id(context->view, attaching.targets[0], &node))
		return r != 0 ? r : -EHOSTUNREACH;
	const char *disk = given(context, "disk");
	memo_get(attaching.memo, "volume", title, sizeof title);
	json_t *create = workflow_new_child(title, "volume", "create",
	                                    json_pack("{s:s, s:s, s:s%}", "volume", title, "node",
	                                              node.name, "size", disk, strcspn(disk, "@")));
	json_object_set_new(
	    create, "undo",
	    workflow_new_child(title, "volume", "remove",
	                       new_volume_removal(view_level(context->view), title, node.name)));
	json_t *children = json_pack(
	    "[o, o]", create,
	    workflow_new_child(given(context, "name"), "vm", "attach",
	                       json_pack("{s:s, s:s, s:s*}", "name", given(context, "name"),
	                                 "volume", title, "bus", given(context, "bus"))));
	r = workflow_try_child(&verbs, context, create, out->told, why);
	say_more(out->told, sizeof out->told, attaching.told);
	if (r == 0)
		r = workflow_plan_children(context, "a new disk", attaching.subject, children, out,
		                           why);
	json_decref(children);
	return r;
}

static const struct verb_argument attach_arguments[] = {
    {"name", ARGUMENT_GUEST, true, "the machine"},
    {"disk", ARGUMENT_TEXT, false, "a new volume: SIZE@STORAGE"},
    {"volume", ARGUMENT_TEXT, false, "an existing volume: STORAGE/NAME"},
    {"bus", ARGUMENT_TEXT, false, "of the disk"},
    {"bridge", ARGUMENT_TEXT, false, "a card on this bridge"},
    {"network", ARGUMENT_TEXT, false, "a card on this network"},
    {"vlan", ARGUMENT_TEXT, false, "the card's tag"},
    {"model", ARGUMENT_TEXT, false, "of the card"},
    {"mount", ARGUMENT_TEXT, false, "a folder of the host: HOST:GUEST[:ro]"},
    {"device", ARGUMENT_TEXT, false, "a device node of the host"},
    {"pci", ARGUMENT_TEXT, false, "the address of a PCI device"},
    {"usb", ARGUMENT_TEXT, false, "a USB device: VENDOR:PRODUCT"},
};
static const struct verb_argument detach_arguments[] = {
    {"name", ARGUMENT_GUEST, true, "the machine"},
    {"device", ARGUMENT_DEVICE, true, "a target, a volume or a MAC address"},
};

#define DEVICE_VERB(word, text, describe)                                                          \
	{.noun = "vm",                                                                             \
	 .verb = #word,                                                                            \
	 .help = (text),                                                                           \
	 .level = VM_EDIT_LEVEL,                                                                   \
	 .arguments = word##_arguments,                                                            \
	 .argument_count = sizeof word##_arguments / sizeof word##_arguments[0],                   \
	 .steps = word##_steps,                                                                    \
	 .step_count = sizeof word##_steps / sizeof word##_steps[0],                               \
	 .preflight = vm_preflight_device,                                                         \
	 .plan = vm_device_plan,                                                                   \
	 .rows = (describe),                                                                       \
	 .silence = vm_silence}

const struct verb verb_vm_attach =
    DEVICE_VERB(attach, "add a disk or a network card to a machine", describe_attached);
const struct verb verb_vm_detach =
    DEVICE_VERB(detach, "remove a disk or a network card from a machine", describe_detached);
const struct verb verb_vm_attach_new = {.noun = "vm",
                                        .verb = "attach",
                                        WORKFLOW_OF(has_new_disk),
                                        .plan = plan_new_disk,
                                        .workflow = workflow_check_removal};
