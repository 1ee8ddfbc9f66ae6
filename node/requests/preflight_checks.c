#include "node/requests/preflight_checks.h"

#include <string.h>

#include "actions/storage/disk_kept.h"
#include "actions/storage/storage_rows.h"
#include "actions/storage/volume_disks.h"
#include "actions/storage/volume_plan.h"
#include "actions/verbs.h"
#include "actions/vm/edit/verb_vm_attach.h"
#include "actions/vm/edit/verb_vm_delete.h"
#include "actions/vm/migration/migration_checks.h"
#include "actions/vm/migration/migration_plan.h"
#include "actions/vm/migration/vm_choose.h"
#include "actions/vm/migration/vm_move_steps.h"
#include "actions/vm/migration/vm_portable.h"
#include "actions/vm/verb_vm_many.h"
#include "actions/vm/vm_ready.h"
#include "proto/text/shell.h"

/* `more` may be NULL. */
static void ask(struct preflight *p, node_id node, const char *word, const char *subject,
                const char *more, take_answer *take)
{
	preflight_ask(p, node, (const char *const[]){word, subject, more}, more == NULL ? 2 : 3,
	              take);
}

static void ask_about(struct preflight *p, node_id node, const char *word,
                      const struct vm_uuid *uuid, take_answer *take)
{
	char text[VM_UUID_TEXT];
	vm_uuid_text(uuid, text);
	ask(p, node, word, text, NULL, take);
}

/* `reason` becomes the refusal if the time runs out. */
static void start_over(struct preflight *p, const char *reason)
{
	verdict_why(&p->waits_for, STEP_WAIT, "%s", reason);
	p->due = true;
}

/* The master's plan deals with hosts that are away or run an older release. */
static bool can_be_asked(const struct engine_view *view, const struct engine_member *node)
{
	struct vm_head head;
	return node->state != UNREACHABLE && vm_head_of(view, node->id, &head) && head.describes &&
	       head.state != INVENTORY_NONE && head.state != INVENTORY_BLIND;
}

/* ---- volume remove, rename ---- */

static void take_user(struct preflight *p, const struct plan_context *context, struct bytes answer)
{
	if (answer.size > 0)
		verdict_why(&p->why, STEP_FAILED, "%.*s", (int)answer.size,
		            (const char *)answer.data);
}

static void begin_volume(struct preflight *p, const struct plan_context *context)
{
	const struct engine_view *view = context->view;
	char path[1024];
	struct volume_place place;
	struct engine_member node;
	struct step_why ignored;
	if (volume_place_of(context, &place, &ignored) < 0 ||
	    !storage_volume_path(&place.storage, place.volume.name, path, sizeof path))
		return;
	for (; view->member(view->context, p->next_member, &node); p->next_member++) {
		if (preflight_question(p, 0) == NULL) {
			p->due = true;
			return;
		}
		if ((place.storage.shared ? storage_on(&place.storage, node.id)
		                          : node.id == place.node.id) &&
		    can_be_asked(view, &node))
			ask(p, node.id, "users", path, node.name, take_user);
	}
}

/* The real copy refuses a file that is open. */
static void begin_snapshot(struct preflight *p, const struct plan_context *context)
{
	struct volume_place place;
	struct step_why ignored;
	if (volume_place_of(context, &place, &ignored) == 0 && !storage_is_thick(&place.storage))
		volume_closed(context->view, &place, &p->why);
}

/* ---- node evacuate ---- */

struct comparison {
	struct bytes running; /* a uuid on each line */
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

static void take_running(struct preflight *p, const struct plan_context *context,
                         struct bytes answer)
{
	struct comparison c = {answer, 0};
	if (vm_walk_node(context->view, &(struct engine_member){.id = p->host}, has_stopped, &c) ||
	    c.matched != answer.size / VM_UUID_TEXT)
		start_over(p,
		           "its report does not yet list the machines that run there: try again");
}

static void begin_evacuate(struct preflight *p, const struct plan_context *context)
{
	const struct engine_view *view = context->view;
	struct engine_member node;
	struct registry_row row;
	if (!view_member_by_name(view, arguments_get(context->arguments, "name"), &node) ||
	    !can_be_asked(view, &node))
		return;
	for (uint32_t cursor = 0;
	     view->next_row(view->context, REGISTRY_OPERATION, &cursor, &row);) {
		const struct operation_row *open = row.operation;
		if (strcmp(open->noun, "vm") == 0 &&
		    (strcmp(open->verb, "start") == 0 || strcmp(open->verb, "migrate") == 0) &&
		    open->target_count > 0 && open->targets[open->target_count - 1] == node.id) {
			start_over(p, "a virtual machine is being started there: essaim op list");
			return;
		}
	}
	p->host = node.id;
	ask(p, node.id, "running", "all", NULL, take_running);
}

/* ---- vm start ---- */

/* The answer is a description, or a list of what this host lacks. */
static void take_arrival(struct preflight *p, const struct plan_context *context,
                         struct bytes answer)
{
	struct vm_seen vm;
	if (driver_read(answer, &vm) != DRIVER_VM)
		verdict_why(&p->why, STEP_FAILED, "\n%.*s", (int)answer.size - (answer.size > 0),
		            (const char *)answer.data);
	else if (vm.digest != p->digest)
		start_over(p, "its new host does not have its latest definition yet: try again");
	else
		vm_can_arrive(context->view, &vm, p->fingerprint, 0, &p->why);
}

static void take_departure(struct preflight *p, const struct plan_context *context,
                           struct bytes answer)
{
	struct vm_place place;
	struct vm_seen vm;
	struct step_why why;
	char uuid[VM_UUID_TEXT], media[OPERATION_MEMO_MAX + 1];
	p->memo[0] = '\0';
	if (vm_place_kept(context, &place, &why) < 0 || !vm_note_media(&answer, p->memo, &p->why))
		return;
	if (driver_read(answer, &vm) == DRIVER_VM && vm.persistent) {
		if (!vm_can_leave(context->view, place.row, &vm, &p->why))
			return;
		if (!vm_is_recorded(place.row, vm.digest, &why)) {
			start_over(p, why.text);
			return;
		}
		p->fingerprint = vm_fingerprint(&vm, false);
	}
	p->digest = vm_digest(place.row->definition);
	vm_uuid_text(&place.row->uuid, uuid);
	ask(p, p->host, "admits", uuid,
	    memo_get(p->memo, "media", media, sizeof media) ? media : NULL, take_arrival);
}

static void begin_start(struct preflight *p, const struct plan_context *context)
{
	struct vm_place place;
	struct vm_seen vm;
	struct step_why ignored;
	bool anywhere = arguments_get(context->arguments, "anywhere") != NULL;
	if ((anywhere ? vm_place_best : vm_place_on)(context, &place, &ignored) < 0 ||
	    place.leaves == LEAVE_NOT || !vm_moves_whole(context->view, place.node.id) ||
	    vm_startable(context, &place, &p->why) < 0)
		return;
	p->host = place.node.id;
	if (place.leaves == LEAVE_ASKED) {
		char uuid[VM_UUID_TEXT];
		vm_uuid_text(&place.row->uuid, uuid);
		ask(p, place.row->node, "describe", uuid,
		    view_level(context->view) >= MIGRATION_CHECKS_LEVEL ? "media" : NULL,
		    take_departure);
		return;
	}
	vm_described(context->view, place.row, &vm);
	p->fingerprint = vm.needs.state == NEEDS_RESOLVED ? vm_fingerprint(&vm, false) : 0;
	p->digest = vm_digest(place.row->definition);
	ask_about(p, p->host, "admits", &place.row->uuid, take_arrival);
}

/* ---- vm undefine, delete, clone, and volume confirm ---- */

static bool is_off(struct preflight *p, const struct vm_seen *vm)
{
	if (vm_state_alive(vm->state))
		verdict_why(&p->why, STEP_FAILED, "it is %s: essaim vm shutdown %s",
		            vm_state_name(vm->state), SHELL_WORD(vm->name));
	return !vm_state_alive(vm->state);
}

static void take_history(struct preflight *p, const struct plan_context *context,
                         struct bytes answer)
{
	struct vm_seen vm;
	if (driver_read(answer, &vm) == DRIVER_VM && is_off(p, &vm))
		vm_object_to_history(&vm, &p->why);
}

/* A plan takes the disks from the host's report. False: that is old, and the preflight waits. */
static bool report_is_current(struct preflight *p, const struct plan_context *context,
                              const struct vm_seen *vm)
{
	struct vm_place place;
	struct vm_seen reported;
	struct step_why why = {"its host has not reported it yet: try again"};
	if (vm_place_kept(context, &place, &p->why) < 0)
		return false;
	if (vm_seen_at_home(context->view, place.row, &reported) && reported.digest == vm->digest &&
	    vm_is_recorded(place.row, vm->digest, &why))
		return true;
	start_over(p, why.text);
	return false;
}

static void ask_description(struct preflight *p, const struct plan_context *context,
                            take_answer *take)
{
	struct vm_place place;
	struct step_why ignored;
	if (vm_place_of(context, &place, &ignored) == 0 && can_be_asked(context->view, &place.node))
		ask_about(p, place.node.id, "describe", &place.row->uuid, take);
}

static void begin_undefine(struct preflight *p, const struct plan_context *context)
{
	ask_description(p, context, take_history);
}

/* Asks that host about the disks of p->disks that it can reach. A slot must be free. */
static void ask_other_users(struct preflight *p, const struct engine_view *view,
                            const struct engine_member *node, bool kept)
{
	static char paths[DISKS_MAX][DISK_KEPT_PATH_SIZE]; /* too large for the stack */
	const char *words[3 + DISKS_MAX] = {"other-users", node->name,
	                                    kept ? "none" : p->disks.owner};
	struct storage_row storage;
	uint32_t count = 3;
	for (uint32_t i = 0; i < p->disks.count; i++) {
		const struct disk_end *disk = &p->disks.disks[i].from;
		bool shares = disk->shared && storage_find(view, disk->storage, &storage, NULL) &&
		              storage_on(&storage, node->id);
		if ((shares || node->id == p->disks.source) &&
		    (!kept || kept_present_path(view, &p->disks, i, paths[i])))
			words[count++] = kept ? paths[i] : disk->path;
	}
	if (count > 3 && can_be_asked(view, node))
		preflight_ask(p, node->id, words, count, take_user);
}

/*
 * `position` counts the hosts of this call of `begin`, so that the next call goes on where the
 * slots ran out.
 */
static void ask_hosts_of_disks(struct preflight *p, const struct engine_view *view, bool kept,
                               uint32_t *position)
{
	struct engine_member node;
	for (uint32_t i = 0; !p->due && view->member(view->context, i, &node); i++) {
		if ((*position)++ < p->next_member)
			continue;
		p->due = preflight_question(p, 0) == NULL;
		if (!p->due) {
			p->next_member++;
			ask_other_users(p, view, &node, kept);
		}
	}
}

static void begin_deleted_disks(struct preflight *p, const struct plan_context *context)
{
	uint32_t position = 0;
	if (vm_delete_takes(context, &p->disks))
		ask_hosts_of_disks(p, context->view, false, &position);
}

static void take_deleted(struct preflight *p, const struct plan_context *context,
                         struct bytes answer)
{
	struct vm_seen vm;
	take_history(p, context, answer);
	if (p->why.text[0] != '\0' ||
	    (driver_read(answer, &vm) == DRIVER_VM && !report_is_current(p, context, &vm)))
		return;
	p->waits_for.text[0] = '\0';
	p->begin = begin_deleted_disks;
	p->begin(p, context);
}

static void begin_delete(struct preflight *p, const struct plan_context *context)
{
	if (view_level(context->view) >= VM_EDIT_LEVEL)
		ask_description(p, context, take_deleted);
}

static void begin_confirm(struct preflight *p, const struct plan_context *context)
{
	const char *title = arguments_get(context->arguments, "volume");
	uint32_t position = 0;
	for (uint32_t cursor = 0; kept_next(context->view, &cursor, &p->disks);) {
		if (p->disks.deleted[0] != '\0' && kept_is_meant(&p->disks, title))
			ask_hosts_of_disks(p, context->view, true, &position);
	}
}

static void take_cloned(struct preflight *p, const struct plan_context *context,
                        struct bytes answer)
{
	struct vm_seen vm;
	if (driver_read(answer, &vm) != DRIVER_VM || !is_off(p, &vm))
		return;
	if (vm_needs_find(&vm.needs, NEED_SAVED_MEMORY, NULL))
		verdict_why(
		    &p->why, STEP_FAILED,
		    "its memory is saved, so its disks may lack some writes: start it, and then "
		    "essaim vm shutdown %s",
		    SHELL_WORD(vm.name));
	else
		report_is_current(p, context, &vm);
}

static void begin_clone(struct preflight *p, const struct plan_context *context)
{
	ask_description(p, context, take_cloned);
}

/* ---- vm attach, detach ---- */

static void take_objections(struct preflight *p, const struct plan_context *context,
                            struct bytes answer)
{
	if (answer.size > 0)
		verdict_why(&p->why, STEP_FAILED, "\n%.*s", (int)answer.size - 1,
		            (const char *)answer.data);
}

static void begin_device(struct preflight *p, const struct plan_context *context)
{
	static struct operation_plan plan; /* too large for the stack */
	char uuid[VM_UUID_TEXT], change[OPERATION_ARGUMENTS_MAX];
	struct vm_place place;
	struct vm_seen vm;
	struct step_why ignored;
	memset(&plan, 0, sizeof plan);
	if (view_level(context->view) >= VM_EDIT_LEVEL &&
	    vm_device_plan(context, &plan, &ignored) == 0 &&
	    vm_place_kept(context, &place, &ignored) == 0 &&
	    vm_seen_at_home(context->view, place.row, &vm) &&
	    memo_get(plan.memo, "uuid", uuid, sizeof uuid) &&
	    memo_get(plan.memo, "change", change, sizeof change))
		ask(p, plan.targets[0], "try", uuid, change, take_objections);
}

/* ---- vm migrate ---- */

static void take_target(struct preflight *p, const struct plan_context *context,
                        struct bytes answer)
{
	struct step_why why;
	enum step_verdict verdict =
	    migration_can_arrive(context->view, p->host, answer, p->memo, &why);
	if (verdict == STEP_WAIT)
		start_over(p, why.text);
	else if (verdict != STEP_OK)
		p->why = why;
}

static void take_source(struct preflight *p, const struct plan_context *context,
                        struct bytes answer)
{
	char uuid[VM_UUID_TEXT];
	const char *words[2 + MIGRATION_ARRIVAL_WORDS] = {"receives", uuid};
	struct vm_place place;
	struct client *client = control_client(p->body->control, p->client);
	const json_t *promised = client == NULL ? NULL : json_object_get(client->kept, "promised");
	if (client == NULL || vm_place_kept(context, &place, &p->why) < 0 ||
	    !migration_can_depart(context->view, place.row, answer, p->memo, &p->why) ||
	    !migration_has_room(context->view, &p->disks, p->memo, promised, &p->why))
		return;
	if (migration_has(p->memo, MIGRATION_LOCAL))
		return;
	json_object_set_new(client->kept, "demand",
	                    migration_demand(context->view, place.row, &p->disks, p->memo));
	vm_uuid_text(&place.row->uuid, uuid);
	uint32_t count =
	    2 + migration_arrival_words(context->view, p->memo, &p->disks, promised, words + 2);
	preflight_ask(p, p->host, words, count, take_target);
}

static void rehearse_migration(struct preflight *p, const struct plan_context *context)
{
	static struct operation_plan plan; /* too large for the stack */
	char uuid[VM_UUID_TEXT] = "";
	const char *words[2 + MIGRATION_DEPARTURE_WORDS] = {"departs", uuid};
	memset(&plan, 0, sizeof plan);
	if (!plan_revised(context, &plan) || migration_plan(context, &plan, &p->why) < 0 ||
	    !disk_list_decode((struct bytes){plan.blob, plan.blob_size}, &p->disks))
		return;
	p->host = plan.targets[MIGRATION_TARGET];
	memcpy(p->memo, plan.memo, sizeof p->memo);
	memo_get(p->memo, "uuid", uuid, sizeof uuid);
	uint32_t count = 2 + migration_departure_words(context->view, p->memo, words + 2);
	preflight_ask(p, plan.targets[MIGRATION_SOURCE], words, count, take_source);
}

static void take_state(struct preflight *p, const struct plan_context *context, struct bytes answer)
{
	struct vm_seen vm;
	if (driver_read(answer, &vm) != DRIVER_VM || !report_is_current(p, context, &vm))
		return;
	if (arguments_get(context->arguments, "state") == NULL)
		arguments_add(&p->request.arguments, "state",
		              vm_state_name(vm_state_alive(vm.state) ? vm.state : VM_OFF));
	if (view_level(context->view) >= VM_EDIT_LEVEL &&
	    vm_needs_find(&vm.needs, NEED_SNAPSHOT, NULL) &&
	    arguments_get(context->arguments, "snapshots") == NULL)
		arguments_add(&p->request.arguments, "snapshots", "yes");
	struct client *client = control_client(p->body->control, p->client);
	if (p->request.dry_run)
		rehearse_migration(p, context);
	else if (client != NULL && vm_is_container(&vm.uuid) && vm.state == VM_RUNNING &&
	         arguments_get(context->arguments, "shutdown") == NULL)
		client_notice(
		    client,
		    "a container cannot migrate live: it will be shut down and started again");
}

static void begin_migrate(struct preflight *p, const struct plan_context *context)
{
	if (view_level(context->view) >= MIGRATION_LEVEL)
		ask_description(p, context, take_state);
}

/* ---- all ---- */

begin_check *preflight_check_of(const struct engine_request *request)
{
	const struct verb *verb = verb_find(&verbs, request->noun, request->verb);
	if (verb == &verb_volume_remove || verb == &verb_volume_rename)
		return begin_volume;
	if ((verb == &verb_vm_migrate || verb == &verb_vm_start) &&
	    vm_many_named(&request->arguments))
		return NULL;
	if (verb == &verb_vm_migrate)
		return begin_migrate;
	if ((verb == &verb_vm_attach || verb == &verb_vm_detach) &&
	    (request->dry_run || arguments_get(&request->arguments, "disk") != NULL))
		return begin_device;
	if (verb == &verb_node_evacuate && request->blob.size == 0) /* and not its workflow */
		return begin_evacuate;
	if (request->dry_run && verb == &verb_volume_snapshot)
		return begin_snapshot;
	if (request->dry_run && verb == &verb_vm_start)
		return begin_start;
	if (verb == &verb_vm_delete)
		return begin_delete;
	if (verb == &verb_vm_clone)
		return begin_clone;
	if (verb == &verb_volume_confirm && arguments_get(&request->arguments, "forget") == NULL)
		return begin_confirm;
	return request->dry_run && verb == &verb_vm_undefine ? begin_undefine : NULL;
}
