/*
 * verb_vm_create.c: `vm create`: a machine and its disk, in one operation: both are there, or nothing of them.
 *
 *     definition (made by libvirt's own host: requests_vms.c), volume STORAGE/NAME, size
 *       --> the steps of `volume create` --> an image is written, if one is given --> the machine is defined --> both rows, in one transaction
 *
 * For a container the image is a template, and the request's blob has a line of JSON after the definition: the settings of
 * `unpack` (node/hand/lxc/lxc.h). They are stored as the part of the blob that disks_blob_rest leaves out.
 *
 * The memo's name= is the volume's, and machine= the machine's if that differs.
 */
#include <errno.h>
#include <string.h>

#include "actions/drbd/verb_drbd.h"
#include "actions/programs.h"
#include "actions/verbs.h"
#include "actions/vm/verb_vm_set.h"
#include "actions/vm/vm_steps.h"
#include "actions/storage/storage_reported.h"
#include "proto/text/text.h"
#include "actions/storage/volume_steps.h"
#include "actions/vm/given_volumes.h"

/* Is the disk that will be made the one that the definition names? */
static int fits(const struct vm_definition *definition, const struct volume_place *disk, struct step_why *why)
{
	char path[VM_PATH_MAX + 1];
	if (storage_volume_path(&disk->storage, disk->volume.name, path, sizeof path) && definition->disk_count > 0 &&
	    strcmp(definition->vm.disks[0].source, path) == 0)
		return 0;
	verdict_why(why, STEP_FAILED, "its definition does not use the disk '%s/%s': try again", disk->storage.name, disk->volume.name);
	return -EINVAL;
}

/* Stores the blob of a container, and returns its definition; that is empty if the blob is malformed. */
static struct bytes split_settings(struct bytes blob, struct operation_plan *out)
{
	bool fits = blob.size < sizeof out->blob;
	struct bytes settings = vm_definition_take_settings(&blob);
	if (!fits || settings.size == 0)
		return (struct bytes){NULL, 0};
	memcpy(out->blob, settings.data, settings.size);
	out->blob[settings.size] = '\0';
	memcpy(out->blob + settings.size + 1, blob.data, blob.size);
	out->blob_size = (uint32_t)(settings.size + 1 + blob.size);
	return blob;
}

/* The report may be old, so only the attempt can refuse. */
static void warn_if_too_large(const struct engine_view *view, const struct volume_place *disk, uint64_t size, struct operation_plan *out)
{
	char amount[SIZE_SAID], text[128];
	if (disk->volume.sparse || storage_has(&disk->storage, CAPABILITY_THIN) || storage_is_replicated(&disk->storage))
		return;
	struct storage_seen seen = storage_reported(view, disk->node.id, &disk->storage);
	say(text, sizeof text, "warning: this will probably fail, because the storage has only %s free", size_say(seen.free, false, amount));
	if (seen.state == STORAGE_FINE && seen.free < size)
		say_more(out->told, sizeof out->told, text);
}

static int plan_create(const struct plan_context *asked, struct operation_plan *out, struct step_why *why)
{
	const char *template = arguments_get(asked->arguments, "template");
	struct plan_context split = *asked;
	const struct plan_context *context = &split;
	if (template != NULL)
		split.blob = split_settings(asked->blob, out);
	static struct vm_definition definition; /* large, and used for the length of one call */
	struct volume_place disk;
	struct vm_place place;
	char lock[VM_NAME_MAX + 4], uuid[VM_UUID_TEXT];
	uint64_t size = 0;
	int r = volume_size(arguments_get(context->arguments, "size"), 0, &size, why);
	if (r == 0)
		r = vm_place_new(context, &definition, &place, why);
	if (r == 0)
		r = vm_settings_check_new(context, &definition, place.node.id, why);
	if (r == 0)
		r = volume_place_new(context, &disk, why);
	if (r == 0)
		r = volume_take_sparse(context, &disk, why);
	if (r == 0)
		r = fits(&definition, &disk, why);
	if (r == 0)
		r = volume_plan(&disk, NULL, size, out, why);
	if (r == 0)
		r = given_volumes_plan(context, &place.node, out, why);
	if (r < 0)
		return r;
	if (vm_is_container(&definition.vm.uuid) != (template != NULL)) {
		verdict_why(why, STEP_FAILED, "a container needs a template, and a virtual machine takes none");
		return -EINVAL;
	}
	const char *image = template != NULL ? template : arguments_get(context->arguments, "image");
	if (image != NULL && !plan_revised(context, out)) {
		verdict_why(why, STEP_FAILED, "--image needs every member to run this version of essaim");
		return -EOPNOTSUPP;
	}
	say(lock, sizeof lock, "vm %s", definition.vm.name);
	vm_uuid_text(&definition.vm.uuid, uuid);
	say(out->subject, sizeof out->subject, "%s on %s", definition.vm.name, place.node.name);
	say(out->told, sizeof out->told, "create the %s '%s' on %s, with a disk '%s/%s' of %llu bytes%s%s",
	    template != NULL ? "container" : "virtual machine", definition.vm.name,
	    place.node.name, disk.storage.name, disk.volume.name, (unsigned long long)size, image != NULL ? ", from " : "",
	    image != NULL ? image : "");
	warn_if_too_large(context->view, &disk, size, out);
	bool named = strcmp(definition.vm.name, disk.volume.name) == 0 || memo_set(out->memo, "machine", definition.vm.name);
	if (disk.node.id == place.node.id && named && locks_add(&out->locks, false, lock) && memo_set(out->memo, "uuid", uuid))
		return 0;
	verdict_why(why, STEP_FAILED, disk.node.id == place.node.id ? "the combined names of the machine and its storage are too long"
	                                                           : "its disk would be on a different node: choose the node with --node NAME");
	return -EINVAL;
}

static bool rows_create(CONTEXT, enum operation_state state, struct verb_changes *out, struct step_why *why)
{
	return volume_created_rows(context, state, out, why) && vm_defined_rows(context, state, out, why);
}

static bool ask_unpack(CONTEXT, struct command_line *out)
{
	uint8_t name[OPERATION_NAME_SIZE];
	struct registry_row row;
	operation_name(&context->operation->id, name);
	if (!vm_ask_driver(context, "unpack", out) ||
	    !context->view->row(context->view->context, REGISTRY_BLOB, (struct bytes){name, sizeof name}, &row))
		return false;
	size_t size = strnlen((const char *)row.bytes.data, row.bytes.size);
	if (size > sizeof out->input)
		return false;
	memcpy(out->input, row.bytes.data, size);
	out->input_size = (uint32_t)size;
	command_word(out, "%s", step_argument(context, "template"));
	return true;
}

static CHECK(has_image)
{
	if (step_argument(context, "template") != NULL) /* Its settings are in the ledger. */
		return vm_ledger_follows(context) ? STEP_OK : verdict_why(why, STEP_WAIT, "this node's ledger is behind");
	return step_argument(context, "image") != NULL ? STEP_OK : STEP_SKIP;
}

static BUILD(write_image)
{
	char place[NAME_MAX_SIZE + 1], name[VOLUME_TITLE_MAX + 1], source[VM_PATH_MAX + 1];
	struct storage_row storage;
	if (step_argument(context, "template") == NULL) {
		command_word(out, "image");
		command_word(out, "%s", step_argument(context, "image"));
	} else if (!ask_unpack(context, out)) {
		verdict_why(why, STEP_FAILED, "the settings sent with the request are no longer available");
		return false;
	}
	out->program = PROGRAM_VIRT_IMAGE;
	if (!memo_get(context->memo, "name", name, sizeof name) || !memo_get(context->memo, "storage", place, sizeof place) ||
	    !storage_find(context->view, place, &storage, NULL) || !storage_volume_path(&storage, name, source, sizeof source))
		return false;
	command_word(out, "%s", source);
	return true;
}

/* However much was written, it goes with the volume when the steps before are undone. */
static JUDGE(image_written)
{
	return result->end == COMMAND_EXITED && result->code == 0 ? STEP_OK : volume_failed(result, why, STEP_FAILED);
}

#define DEFINE_STEPS \
	{.name = "assign a UUID", .check = vm_gets_uuid, .harmless = true}, LOOK, \
	{.name = "define it on its host", .check = vm_undefined, .act = {vm_define_given, vm_did}, .probe = {vm_show, vm_is_made}, \
	 .undo = {vm_forget, vm_did}, .timeout = CHANGING}

static const struct verb_step create_steps[] = {VOLUME_CREATE_STEPS, DEFINE_STEPS};

static const struct verb_step image_steps[] = {
	VOLUME_CREATE_STEPS,
	{.name = "write the image", .check = has_image, .act = {write_image, image_written}, .repeatable = true, .harmless = true, .cancellable = true,
	 .timeout = WRITING},
	DEFINE_STEPS,
};

static const struct verb_argument create_arguments[] = {
	{"volume", ARGUMENT_TEXT, true, "its disk, STORAGE/NAME"},
	{"size", ARGUMENT_SIZE, true, "of the disk: 20G, 512M"},
	{"node", ARGUMENT_NODE, true, "where"},
	{"autostart", ARGUMENT_FLAG, false, "start it when its node has booted"},
	{"image", ARGUMENT_TEXT, false, "the path of a qcow2 or raw image to write into the disk"},
	{"template", ARGUMENT_TEXT, false, "for a container: the path of a tar archive to unpack into the disk"},
	{"sparse", ARGUMENT_FLAG, false, "files: allocate space only when it is written"},
	GIVEN_VOLUMES_ARGUMENT,
	VM_RECORD_ARGUMENTS,
};

#define CREATE(list) \
	.noun = "vm", .verb = "create", .help = "make a virtual machine and its disk", \
	.arguments = create_arguments, .argument_count = sizeof create_arguments / sizeof create_arguments[0], \
	.steps = list, .step_count = sizeof list / sizeof list[0], .plan = plan_create, .rows = rows_create, .deadline = 8 * 3600 * SECOND

static const struct verb create_from_image = {CREATE(image_steps)};
const struct verb verb_vm_create = {CREATE(create_steps), .revised = &create_from_image};

/* ---- on a storage of type drbd ---- */

static int plan_replicated(const struct plan_context *context, struct operation_plan *out, struct step_why *why)
{
	int r = plan_create(context, out, why);
	return r < 0 ? r : drbd_volume_plan_new(context, out, why);
}

static bool rows_replicated(CONTEXT, enum operation_state state, struct verb_changes *out, struct step_why *why)
{
	return drbd_build_rows(context, state, out, why) && vm_defined_rows(context, state, out, why);
}

static const struct verb_step replicated_steps[] = {
	DRBD_BUILD_STEPS(1, 0),
	DRBD_STEP("promote the new DRBD volume", 0, drbd_open_new, .check = has_image, .harmless = true, .timeout = WRITING),
	{.name = "write the image", .check = has_image, .act = {write_image, image_written}, .repeatable = true, .harmless = true,
	 .cancellable = true, .timeout = WRITING},
	DRBD_STEP("demote the new DRBD volume", 0, drbd_release, .check = has_image, .harmless = true),
	DEFINE_STEPS,
};

const struct verb verb_drbd_vm_create = {
	.noun = "vm", .verb = "create", DRBD_VARIANT(replicated_steps), .plan = plan_replicated,
	.leg_rows = drbd_volume_reserve, .rows = rows_replicated,
};
