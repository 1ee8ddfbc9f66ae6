#include "actions/vm/vm_preflight.h"

#include <errno.h>
#include <string.h>

#include "actions/storage/volume_disks.h"
#include "actions/vm/attachments/attachment_change.h"
#include "actions/vm/ceph_volumes.h"
#include "actions/vm/edit/verb_vm_attach.h"
#include "actions/vm/migration/migration_checks.h"
#include "actions/vm/migration/migration_plan.h"
#include "actions/vm/migration/vm_choose.h"
#include "actions/vm/migration/vm_move_steps.h"
#include "actions/vm/migration/vm_portable.h"
#include "actions/vm/verb_vm_many.h"
#include "actions/vm/vm_ready.h"
#include "proto/text/shell.h"

#define REFUSED (-EIO) /* These refusals were released with the error code `failed`. */
#define REFUSE(...) (verdict_why(why, STEP_FAILED, __VA_ARGS__), REFUSED)
#define UNDESCRIBED 1

static struct operation_plan plan; /* large, and used for the length of one call */

bool vm_host_can_be_asked(const struct engine_view *view, const struct engine_member *node)
{
	struct vm_head head;
	return node->state != UNREACHABLE && vm_head_of(view, node->id, &head) && head.describes &&
	       head.state != INVENTORY_NONE && head.state != INVENTORY_BLIND;
}

static bool is_dry_run(const struct plan_context *context)
{
	return context->preflight->request.dry_run;
}

int vm_ask_in_dry_run(const struct plan_context *context, struct host_question question,
                      struct bytes *answer, struct step_why *why)
{
	struct engine_member node;
	if (context->preflight == NULL || !is_dry_run(context) ||
	    view_level(context->view) < PREFLIGHT_LEVEL ||
	    !view_member_by_id(context->view, question.node, &node) ||
	    !vm_host_can_be_asked(context->view, &node))
		return -ENOTSUP;
	return preflight_ask(context, question, answer, why);
}

int vm_check_confirmed(const struct plan_context *context, const struct vm_row *row,
                       struct step_why *why)
{
	const char *typed = arguments_get(context->arguments, "confirm");
	struct vm_uuid shown;
	if (context->preflight != NULL)
		vm_uuid_text(&row->uuid, context->preflight->confirm);
	if (typed == NULL)
		return -EINVAL;
	if (strcmp(typed, row->name) != 0 &&
	    strcmp(typed, arguments_get(context->arguments, "name")) != 0) {
		if (!vm_uuid_parse(typed, &shown))
			return -EINVAL;
		verdict_why(
		    why, STEP_FAILED,
		    "'%s' is now another machine than the one that was confirmed: essaim vm list",
		    row->name);
		if (!vm_uuid_equal(&shown, &row->uuid))
			return -EINVAL;
	}
	why->text[0] = '\0';
	return 0;
}

bool volume_found_in_dry_run(const struct plan_context *context, const struct volume_place *place)
{
	char path[1024];
	const char *const words[] = {"identify", path};
	const struct host_question question = {place->node.id, words, 2};
	struct bytes answer;
	struct step_why ignored;
	return storage_volume_path(&place->storage, place->volume.name, path, sizeof path) &&
	       vm_ask_in_dry_run(context, question, &answer, &ignored) == 0 && answer.size > 0;
}

/* `more` may be NULL. */
static int ask_about(const struct plan_context *context, node_id node, const char *word,
                     const struct vm_row *row, const char *more, struct bytes *answer,
                     struct step_why *why)
{
	char uuid[VM_UUID_TEXT];
	const char *const words[] = {word, uuid, more};
	vm_uuid_text(&row->uuid, uuid);
	return preflight_ask(context, (struct host_question){node, words, more == NULL ? 2 : 3},
	                     answer, why);
}

static int refuse_with(struct bytes reasons, struct step_why *why)
{
	return REFUSE("\n%.*s", (int)reasons.size - (reasons.size > 0), (const char *)reasons.data);
}

/* ---- node evacuate ---- */

struct comparison {
	struct bytes running; /* a UUID on each line */
	size_t matched;
};

static bool has_stopped(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	struct comparison *c = context;
	char uuid[VM_UUID_TEXT];
	if (!vm_state_alive(vm->state))
		return false;
	vm_uuid_text(&vm->uuid, uuid);
	c->matched++;
	return memmem(c->running.data, c->running.size, uuid, strlen(uuid)) == NULL;
}

int vm_preflight_evacuate(const struct plan_context *context, struct step_why *why)
{
	static const char *const words[] = {"running", "all"};
	const struct engine_view *view = context->view;
	struct engine_member node;
	struct registry_row row;
	struct comparison c = {0};
	if (context->blob.size > 0 || /* the workflow, whose first child asks */
	    !view_member_by_name(view, arguments_get(context->arguments, "name"), &node) ||
	    !vm_host_can_be_asked(view, &node))
		return 0;
	for (uint32_t cursor = 0;
	     view->next_row(view->context, REGISTRY_OPERATION, &cursor, &row);) {
		const struct operation_row *open = row.operation;
		if (strcmp(open->noun, "vm") == 0 &&
		    (strcmp(open->verb, "start") == 0 || strcmp(open->verb, "migrate") == 0) &&
		    open->target_count > 0 && open->targets[open->target_count - 1] == node.id)
			return preflight_retry(
			    context, "a virtual machine is being started there: essaim op list");
	}
	int status =
	    preflight_ask(context, (struct host_question){node.id, words, 2}, &c.running, why);
	if (status == 0 && (vm_walk_node(view, &node, has_stopped, &c) ||
	                    c.matched != c.running.size / VM_UUID_TEXT))
		return preflight_retry(
		    context, "its report does not yet list the machines that run there: try again");
	return status;
}

/* ---- vm start ---- */

/* Notes the guest's CD images in the memo. */
static int check_departure(const struct plan_context *context, const struct vm_row *row, char *memo,
                           uint64_t *fingerprint, struct step_why *why)
{
	struct bytes answer;
	struct vm_seen vm;
	int status = ask_about(context, row->node, "describe", row,
	                       view_level(context->view) >= MIGRATION_CHECKS_LEVEL ? "media" : NULL,
	                       &answer, why);
	if (status != 0)
		return status;
	if (!vm_note_media(&answer, memo, why))
		return REFUSED;
	if (driver_read(answer, &vm) != DRIVER_VM || !vm.persistent)
		return 0;
	if (!vm_can_leave(context->view, row, &vm, why) ||
	    (vm_state_alive(vm.state) && attachments_rehearse_restart(context, row, why) != 0))
		return REFUSED;
	*fingerprint = vm_fingerprint(&vm, false);
	return vm_is_recorded(row, vm.digest, why) ? 0 : preflight_retry(context, why->text);
}

static int check_arrival(const struct plan_context *context, const struct vm_place *place,
                         const char *memo, uint64_t fingerprint, struct step_why *why)
{
	char media[OPERATION_MEMO_MAX + 1];
	struct bytes answer;
	struct vm_seen vm;
	int status =
	    ask_about(context, place->node.id, "admits", place->row,
	              memo_get(memo, "media", media, sizeof media) ? media : NULL, &answer, why);
	if (status != 0)
		return status;
	if (driver_read(answer, &vm) != DRIVER_VM)
		return refuse_with(answer, why);
	if (vm.digest != vm_digest(place->row->definition))
		return preflight_retry(
		    context, "its new host does not have its latest definition yet: try again");
	vm_can_arrive(context->view, &vm, fingerprint, 0, why);
	return why->text[0] == '\0' ? 0 : REFUSED;
}

int vm_preflight_start(const struct plan_context *context, struct step_why *why)
{
	char memo[OPERATION_MEMO_MAX + 1] = "";
	uint64_t fingerprint = 0;
	struct vm_place place;
	struct vm_seen vm;
	struct step_why ignored;
	bool anywhere = arguments_get(context->arguments, "anywhere") != NULL;
	if (!is_dry_run(context) || vm_many_named(context->arguments) ||
	    (anywhere ? vm_place_best : vm_place_on)(context, &place, &ignored) < 0)
		return 0;
	vm_described(context->view, place.row, &vm);
	bool keeps_running = place.leaves == LEAVE_NOT && vm_state_alive(vm.state);
	int status = keeps_running
	                 ? 0
	                 : ceph_volumes_check_in_dry_run(context, place.node.id, place.row, why);
	if (status != 0 || place.leaves == LEAVE_NOT ||
	    !vm_moves_whole(context->view, place.node.id))
		return status;
	if (vm_startable(context, &place, why) < 0)
		return REFUSED;
	if (place.leaves == LEAVE_ASKED)
		status = check_departure(context, place.row, memo, &fingerprint, why);
	else if (vm.needs.state == NEEDS_RESOLVED)
		fingerprint = vm_fingerprint(&vm, false);
	return status != 0 ? status : check_arrival(context, &place, memo, fingerprint, why);
}

/* ---- vm undefine, delete, clone ---- */

/* UNDESCRIBED: the guest or its host is missing, which the plan deals with. */
static int describe(const struct plan_context *context, struct vm_seen *out, struct step_why *why)
{
	struct vm_place place;
	struct bytes answer;
	struct step_why ignored;
	if (vm_place_of(context, &place, &ignored) != 0 ||
	    !vm_host_can_be_asked(context->view, &place.node))
		return UNDESCRIBED;
	int status = ask_about(context, place.node.id, "describe", place.row, NULL, &answer, why);
	return status == 0 && driver_read(answer, out) != DRIVER_VM ? UNDESCRIBED : status;
}

bool vm_described_by_host(const struct plan_context *context, const struct vm_row *row,
                          struct vm_seen *out)
{
	struct engine_member host;
	struct bytes answer;
	struct step_why ignored;
	return context->preflight != NULL && view_member_by_id(context->view, row->node, &host) &&
	       vm_host_can_be_asked(context->view, &host) &&
	       ask_about(context, host.id, "describe", row, NULL, &answer, &ignored) == 0 &&
	       driver_read(answer, out) == DRIVER_VM;
}

static int describe_stopped(const struct plan_context *context, struct vm_seen *out,
                            struct step_why *why)
{
	int status = describe(context, out, why);
	if (status == 0 && vm_state_alive(out->state)) {
		verdict_cause(why, STEP_FAILED, CAUSE_RUNNING, "it is %s: essaim vm shutdown %s",
		              vm_state_name(out->state), SHELL_WORD(out->name));
		return REFUSED;
	}
	return status;
}

static int describe_removable(const struct plan_context *context, struct vm_seen *out,
                              struct step_why *why)
{
	int status = describe_stopped(context, out, why);
	if (status != 0)
		return status;
	vm_object_to_history(out, why);
	return why->text[0] == '\0' ? 0 : REFUSED;
}

static int await_report(const struct plan_context *context, const struct vm_seen *vm)
{
	struct vm_place place;
	struct vm_seen reported;
	struct step_why why = {"its host has not reported it yet: try again"};
	if (vm_place_kept(context, &place, &why) == 0 &&
	    vm_seen_at_home(context->view, place.row, &reported) && reported.digest == vm->digest &&
	    vm_is_recorded(place.row, vm->digest, &why))
		return 0;
	return preflight_retry(context, why.text);
}

static int result_of(int status)
{
	return status == UNDESCRIBED ? 0 : status;
}

int vm_preflight_undefine(const struct plan_context *context, struct step_why *why)
{
	struct vm_seen vm;
	return is_dry_run(context) ? result_of(describe_removable(context, &vm, why)) : 0;
}

int vm_preflight_delete(const struct plan_context *context, struct step_why *why)
{
	struct vm_seen vm;
	int status = describe_removable(context, &vm, why);
	return status != 0 ? result_of(status) : await_report(context, &vm);
}

int vm_preflight_revert(const struct plan_context *context, struct step_why *why)
{
	struct vm_seen vm;
	int status = describe(context, &vm, why);
	return status != 0 ? result_of(status) : await_report(context, &vm);
}

int vm_preflight_clone(const struct plan_context *context, struct step_why *why)
{
	struct vm_seen vm;
	if (arguments_get(context->arguments, "snapshot") != NULL)
		return 0;
	int status = describe_stopped(context, &vm, why);
	if (status != 0)
		return result_of(status);
	if (vm_needs_find(&vm.needs, NEED_SAVED_MEMORY, NULL))
		return REFUSE("its memory is saved, so its disks may lack some writes: start it, "
		              "and then essaim vm shutdown %s",
		              SHELL_WORD(vm.name));
	return await_report(context, &vm);
}

/* ---- vm shutdown, reboot, reset, pause, resume ---- */

int vm_preflight_state(const struct plan_context *context, const struct verb_step *check,
                       struct step_why *why)
{
	char memo[OPERATION_MEMO_MAX + 1] = "";
	const struct step_context step = {.view = context->view, .memo = memo};
	struct vm_seen vm;
	if (!is_dry_run(context) || vm_many_named(context->arguments))
		return 0;
	int status = describe(context, &vm, why);
	if (status != 0)
		return result_of(status);
	memo_set(memo, "name", vm.name);
	memo_set(memo, "state", vm_state_name(vm.state));
	return check->check(&step, why) == STEP_FAILED ? REFUSED : 0;
}

/* ---- vm attach, detach ---- */

int vm_preflight_device(const struct plan_context *context, struct step_why *why)
{
	char change[OPERATION_ARGUMENTS_MAX];
	struct vm_place place;
	struct vm_seen vm;
	struct bytes answer;
	struct step_why ignored;
	if (!is_dry_run(context) && arguments_get(context->arguments, "disk") == NULL)
		return 0;
	memset(&plan, 0, offsetof(struct operation_plan, blob));
	if (vm_device_plan(context, &plan, &ignored) != 0 ||
	    vm_place_kept(context, &place, &ignored) != 0 ||
	    !vm_seen_at_home(context->view, place.row, &vm) ||
	    !memo_get(plan.memo, "change", change, sizeof change))
		return 0;
	int status = ask_about(context, plan.targets[0], "try", place.row, change, &answer, why);
	return status == 0 && answer.size > 0 ? refuse_with(answer, why) : status;
}

/* ---- vm migrate ---- */

static int note_demand(const struct plan_context *context, const struct vm_row *row,
                       const struct disk_list *disks, struct step_why *why)
{
	char *text = context->preflight->demand;
	json_t *demand = migration_demand(context->view, row, disks, plan.memo);
	size_t size = json_dumpb(demand, text, ENGINE_DEMAND_MAX, JSON_COMPACT);
	json_decref(demand);
	text[size <= ENGINE_DEMAND_MAX ? size : 0] = '\0';
	return size <= ENGINE_DEMAND_MAX
	           ? 0
	           : REFUSE("the names of its disks' folders are too long together");
}

/* The ledger does not know a file that is no volume, such as a detached qcow2 image. */
static int check_new_files(const struct plan_context *context, const struct disk_list *disks,
                           struct step_why *why)
{
	struct bytes found;
	for (const struct disk_copy *disk = disks->disks; disk < disks->disks + disks->count;
	     disk++) {
		int status = disk->to.kind == DISK_FILE
		                 ? preflight_identify(context, disks->target, disk->to.path, &found)
		                 : -ENOENT;
		if (status == -EINPROGRESS)
			return status;
		if (status == 0 && found.size > 0)
			return REFUSE("'%s' exists already: rename it, or choose another storage",
			              disk->to.path);
	}
	return 0;
}

static int rehearse_migration(const struct plan_context *context, const json_t *promised,
                              struct step_why *why)
{
	static struct disk_list disks; /* too large for the stack */
	const struct engine_view *view = context->view;
	char uuid[VM_UUID_TEXT] = "";
	const char *words[2 + MIGRATION_ARRIVAL_WORDS] = {"departs", uuid};
	struct vm_place place;
	struct bytes answer;
	memset(&plan, 0, offsetof(struct operation_plan, blob));
	if (!plan_revised(context, &plan) || migration_plan(context, &plan, why) < 0 ||
	    !disk_list_decode((struct bytes){plan.blob, plan.blob_size}, &disks) ||
	    vm_place_kept(context, &place, why) < 0)
		return REFUSED;
	vm_uuid_text(&place.row->uuid, uuid);
	uint32_t count = 2 + migration_departure_words(view, plan.memo, words + 2);
	int status = preflight_ask(
	    context, (struct host_question){plan.targets[MIGRATION_SOURCE], words, count}, &answer,
	    why);
	if (status != 0)
		return status;
	if (!migration_can_depart(view, place.row, answer, plan.memo, why) ||
	    !migration_has_room(view, &disks, plan.memo, promised, why))
		return REFUSED;
	if (migration_has(plan.memo, MIGRATION_ACTIVE) &&
	    !migration_has(plan.memo, MIGRATION_LIVE) &&
	    attachments_rehearse_restart(context, place.row, why) != 0)
		return REFUSED;
	if (migration_has(plan.memo, MIGRATION_LOCAL))
		return check_new_files(context, &disks, why);
	status =
	    ceph_volumes_check_in_dry_run(context, plan.targets[MIGRATION_TARGET], place.row, why);
	if (status != 0)
		return status;
	words[0] = "receives";
	count = 2 + migration_arrival_words(view, plan.memo, &disks, promised, words + 2);
	status = preflight_ask(context,
	                       (struct host_question){plan.targets[MIGRATION_TARGET], words, count},
	                       &answer, why);
	if (status != 0)
		return status;
	enum step_verdict verdict =
	    migration_can_arrive(view, plan.targets[MIGRATION_TARGET], answer, plan.memo, why);
	if (verdict == STEP_WAIT)
		return preflight_retry(context, why->text);
	return verdict == STEP_OK ? note_demand(context, place.row, &disks, why) : REFUSED;
}

int vm_preflight_migrate(const struct plan_context *context, struct step_why *why)
{
	struct engine_request *request = &context->preflight->request;
	struct vm_seen vm;
	int status = describe(context, &vm, why);
	if (status == 0)
		status = await_report(context, &vm);
	if (status != 0)
		return result_of(status);
	if (arguments_get(&request->arguments, "state") == NULL)
		arguments_add(&request->arguments, "state",
		              vm_state_name(vm_state_alive(vm.state) ? vm.state : VM_OFF));
	if (view_level(context->view) >= VM_EDIT_LEVEL &&
	    vm_needs_find(&vm.needs, NEED_SNAPSHOT, NULL) &&
	    arguments_get(&request->arguments, "snapshots") == NULL)
		arguments_add(&request->arguments, "snapshots", "yes");
	if (!request->dry_run)
		return 0;
	json_t *promised = json_loads(request->promised, 0, NULL);
	status = rehearse_migration(context, promised, why);
	json_decref(promised);
	return status;
}
