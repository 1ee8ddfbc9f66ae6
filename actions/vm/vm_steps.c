#include "actions/vm/vm_steps.h"

#include <string.h>

#include "actions/storage/disk_plan.h"
#include "actions/vm/ceph_volumes.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "proto/text/arguments.h"
#include "actions/engine/engine_weaken.h"
#include "actions/programs.h"
#include "actions/storage/disk_steps.h"
#include "proto/text/shell.h"

/* ---- the memo ---- */

bool vm_memo_uuid(CONTEXT, struct vm_uuid *out)
{
	char text[VM_UUID_TEXT];
	return memo_get(context->memo, "uuid", text, sizeof text) && vm_uuid_parse(text, out);
}

/* VM_STATES: libvirt has none. */
static enum vm_state state_of(CONTEXT)
{
	char text[16] = "";
	enum vm_state state = VM_OFF;
	memo_get(context->memo, "state", text, sizeof text);
	while (state < VM_STATES && strcmp(text, vm_state_name(state)) != 0)
		state++;
	return state;
}

/* ---- the ledger ---- */

struct vm_row *vm_row_now(CONTEXT, uint64_t *version, struct step_why *why)
{
	static struct vm_kept kept;
	char name[VM_NAME_MAX + 1] = "";
	memo_get(context->memo, "name", name, sizeof name);
	if (vm_find(context->view, name, &kept, version))
		return &kept.row;
	verdict_why(why, STEP_FAILED, "essaim no longer manages this machine: essaim vm list");
	return NULL;
}

/* ---- placed ---- */

bool vm_ledger_follows(CONTEXT)
{
	const struct operation_row *sent = context->operation;
	uint8_t name[OPERATION_NAME_SIZE];
	struct registry_row row;
	operation_name(&sent->id, name);
	return context->view->row(context->view->context, REGISTRY_OPERATION, (struct bytes){name, sizeof name}, &row) &&
	       row.operation->state != OPERATION_QUEUED && (row.operation->step >= sent->step || row.operation->undoing);
}

/* A node that has just started may be asked before it has learned what was committed before that. */
static enum step_verdict behind(struct step_why *why)
{
	return verdict_why(why, STEP_WAIT, "this node's ledger is behind");
}

static enum step_verdict placed_by_ledger(CONTEXT, struct step_why *why)
{
	static struct vm_kept kept; /* large, and used for the length of one call */
	char name[VM_NAME_MAX + 1] = "";
	struct vm_uuid uuid;
	memo_get(context->memo, "name", name, sizeof name);
	if (!vm_find(context->view, name, &kept, NULL) || !vm_memo_uuid(context, &uuid) || !vm_uuid_equal(&uuid, &kept.row.uuid))
		return verdict_why(why, STEP_FAILED, "essaim no longer manages this machine: essaim vm list");
	if (kept.row.node != context->self)
		return verdict_why(why, STEP_FAILED, "it is placed on another node: essaim vm show %s", SHELL_WORD(name));
	return STEP_OK;
}

CHECK(vm_placed_here)
{
	enum step_verdict verdict = placed_by_ledger(context, why);
	return verdict == STEP_OK || vm_ledger_follows(context) ? verdict : behind(why);
}

/* ---- a start elsewhere ---- */

/* It is not placed here yet, so only its definition can be looked at. */
CHECK(vm_will_arrive)
{
	if (leave_read(context->memo).proof != LEAVE_ASKED)
		return STEP_SKIP;
	return vm_ledger_follows(context) ? STEP_OK : behind(why);
}

CHECK(vm_leaves)
{
	struct leave_note note = leave_read(context->memo);
	if (note.proof != LEAVE_ASKED || note.from != context->self)
		return STEP_SKIP;
	return vm_ledger_follows(context) ? STEP_OK : behind(why);
}

/* A start elsewhere that shuts it down first. A container's migration always does. */
CHECK(vm_is_asked)
{
	struct vm_uuid uuid;
	bool restarts = strcmp(context->operation->verb, "migrate") == 0 && vm_memo_uuid(context, &uuid) && vm_is_container(&uuid);
	return step_argument(context, "shutdown") == NULL && !restarts ? STEP_SKIP : vm_leaves(context, why);
}

CHECK(vm_was_alive)
{
	return vm_is_asked(context, why) == STEP_SKIP ? STEP_SKIP : vm_hears(context, why);
}

CHECK(vm_obeyed)
{
	if (vm_was_alive(context, why) == STEP_SKIP)
		return STEP_SKIP;
	enum step_verdict verdict = vm_went_off(context, why);
	memo_set(context->memo, VM_MEMO_WENT_OFF, verdict == STEP_WAIT ? "no" : "yes");
	return verdict;
}

/* A container's driver boots it again once it is off. */
JUDGE(vm_runs_again)
{
	char name[VM_NAME_MAX + 1] = "", off[4] = "";
	struct vm_uuid uuid;
	enum step_verdict verdict = vm_did(context, result, why);
	memo_get(context->memo, VM_MEMO_WENT_OFF, off, sizeof off);
	if (verdict != STEP_OK || strcmp(off, "no") != 0 || !vm_memo_uuid(context, &uuid) || vm_is_container(&uuid))
		return verdict;
	memo_get(context->memo, "name", name, sizeof name);
	return verdict_why(why, STEP_OK, "the guest was asked to shut down, and may still do so; in that case: essaim vm start %s",
	                   SHELL_WORD(name));
}

CHECK(vm_arrives)
{
	return leave_read(context->memo).proof == LEAVE_NOT ? STEP_SKIP : STEP_OK;
}

CHECK(vm_stays)
{
	return vm_arrives(context, why) == STEP_SKIP ? STEP_OK : STEP_SKIP;
}

CHECK(vm_is_new)
{
	return vm_arrives(context, why) == STEP_OK ? STEP_OK : vm_was_missing(context, why);
}

CHECK(vm_guarded)
{
	struct vm_uuid uuid;
	enum step_verdict verdict = vm_placed_here(context, why);
	if (verdict != STEP_OK)
		return verdict;
	verdict_why(why, STEP_FAILED, "its host cannot guard it");
	return vm_memo_uuid(context, &uuid) && context->view->guarded != NULL &&
	                       context->view->guarded(context->view->context, uuid.bytes, why)
	               ? STEP_OK
	               : STEP_FAILED;
}

/* ---- asking ---- */

bool vm_ask_driver(CONTEXT, const char *word, struct command_line *out)
{
	struct vm_uuid uuid;
	if (!vm_memo_uuid(context, &uuid))
		return false;
	driver_ask(out, word, &uuid);
	return true;
}

#define ASK(name, word)                        \
	BUILD(name)                            \
	{                                      \
		return vm_ask_driver(context, word, out); \
	}
ASK(vm_show, "show")
ASK(vm_make_manual, "manual")
ASK(vm_make_automatic, "automatic")
ASK(vm_shutdown, "shutdown")
ASK(vm_stop, "stop")
ASK(vm_reboot, "reboot")
ASK(vm_reset, "reset")
ASK(vm_pause, "pause")
ASK(vm_resume, "resume")

/* A migration starts the container before it records the new volume. NULL: it starts on the recorded one. */
static const struct disk_copy *copied_root(CONTEXT)
{
	static struct disk_list list; /* too large for the stack */
	bool arrives = strcmp(context->operation->verb, "migrate") == 0 && !context->operation->undoing;
	return arrives && disks_of(context, &list) && list.count == 1 ? list.disks : NULL;
}

/* "thin", "reserved" or NULL. Only the ledger knows this of a file: any can have holes, and a sparse one can be full. */
static const char *root_allocation(CONTEXT, const struct vm_row *container)
{
	struct vm_needs needs;
	struct vm_need root;
	struct storage_row storage, below;
	struct disk_copy disk = {0};
	vm_needs_written(container->definition, &needs);
	const struct disk_copy *copy = copied_root(context);
	if (!vm_needs_find(&needs, NEED_DISK, &root) ||
	    !disk_storage_of(context->view, context->self, copy != NULL ? copy->to.path : root.source, &storage))
		return NULL;
	if (storage_has(&storage, CAPABILITY_REPLICATED_VOLUMES))
		return storage_find(context->view, storage.source, &below, NULL) && storage_has(&below, CAPABILITY_THIN) ? "thin" : NULL;
	if (storage_has(&storage, CAPABILITY_LOGICAL))
		return storage_has(&storage, CAPABILITY_THIN) ? "thin" : NULL;
	if (copy != NULL)
		return disk_is_reserved(copy) ? "reserved" : "thin";
	disks_describe_source(context->view, context->self, root.source, &disk);
	return disk.from.volume[0] == '\0' ? NULL : disk.allocate ? "reserved" : "thin";
}

BUILD(vm_start)
{
	struct vm_uuid uuid;
	struct step_why ignored;
	if (!vm_memo_uuid(context, &uuid))
		return false;
	driver_ask(out, "start", &uuid);
	const struct vm_row *row = vm_row_now(context, NULL, &ignored);
	const char *allocation = row != NULL && vm_is_container(&uuid) ? root_allocation(context, row) : NULL;
	if (allocation != NULL)
		command_word(out, "%s", allocation);
	if (row != NULL)
		ceph_volumes_give_tags(context->view, context->self, row, out);
	return true;
}

BUILD(vm_shutdown_or_stop)
{
	return vm_ask_driver(context, state_of(context) == VM_CRASHED ? "stop" : "shutdown", out);
}

/* The weakened one leaves it in its old host's libvirt, where anybody may start it. */
static bool leaves_it_there(CONTEXT)
{
	return VIEW_WEAKENED(context->view, ENGINE_WEAK_PERMIT_RESTARTS) && leave_read(context->memo).from == context->self;
}

BUILD(vm_forget)
{
	return vm_ask_driver(context, leaves_it_there(context) ? "show" : "undefine", out);
}

static bool ask_name(CONTEXT, const char *key, struct command_line *out)
{
	char name[VM_NAME_MAX + 1];
	if (!memo_get(context->memo, key, name, sizeof name) || !vm_ask_driver(context, "rename", out))
		return false;
	command_word(out, "%s", name);
	return true;
}

BUILD(vm_rename)
{
	return ask_name(context, "new", out);
}

BUILD(vm_rename_back)
{
	return ask_name(context, "name", out);
}

/* All that it said. Several reasons, or one with its command, are a list: step_why_more. */
static enum step_verdict said(const struct command_result *result, enum step_verdict verdict, struct step_why *why)
{
	size_t size = result->err.size;
	while (size > 0 && result->err.data[size - 1] == '\n')
		size--;
	if (size == 0)
		return verdict_why(why, verdict, "essaim-virt exited with code %d and no message", result->code);
	bool list = memchr(result->err.data, '\n', size) != NULL || memchr(result->err.data, '\t', size) != NULL;
	return verdict_cause(why, verdict, cause_of_exit(result->code), "%s%.*s", list ? "\n" : "", (int)size, (const char *)result->err.data);
}

JUDGE(vm_did)
{
	if (result->end != COMMAND_EXITED)
		return said(result, STEP_UNCERTAIN, why);
	if (cause_of_exit(result->code) != CAUSE_OTHER)
		return said(result, STEP_FAILED, why);
	switch ((enum virt_exit)result->code) {
	case VIRT_DONE:
		return STEP_OK;
	case VIRT_USAGE:
	case VIRT_MISSING:
	case VIRT_REFUSED:
	case VIRT_AWAY:
		return said(result, STEP_FAILED, why);
	case VIRT_FAILED:
		break;
	}
	return said(result, STEP_UNCERTAIN, why);
}

JUDGE(vm_started)
{
	if (result->end != COMMAND_EXITED || result->code != VIRT_MISSING)
		return vm_did(context, result, why);
	memo_set(context->memo, "state", "none");
	return STEP_SKIP;
}

CHECK(vm_was_missing)
{
	char text[16];
	return memo_get(context->memo, "state", text, sizeof text) && strcmp(text, "none") == 0 ? STEP_OK : STEP_SKIP;
}

/* What `show` or any change answered; DRIVER_GARBLED: it did not. */
static enum driver_answer answer(const struct command_result *result, struct vm_seen *out)
{
	bool whole = result->end == COMMAND_EXITED && result->code == VIRT_DONE && !result->truncated;
	return whole ? driver_read(result->out, out) : DRIVER_GARBLED;
}

JUDGE(vm_looked)
{
	struct vm_seen vm;
	enum driver_answer found = answer(result, &vm);
	if (found == DRIVER_GARBLED)
		return said(result, STEP_FAILED, why);
	memo_set(context->memo, "state", found == DRIVER_NONE ? "none" : vm_state_name(vm.state));
	if (found == DRIVER_VM && vm.autostart)
		memo_set(context->memo, "auto", "yes");
	if (found == DRIVER_VM && vm.saved)
		memo_set(context->memo, "saved_memory", "yes");
	return STEP_OK;
}

/* A probe: is it so? */
static enum step_verdict probed(const struct command_result *result, bool (*is)(enum driver_answer found, const struct vm_seen *vm),
                                struct step_why *why)
{
	struct vm_seen vm;
	enum driver_answer found = answer(result, &vm);
	if (found == DRIVER_GARBLED)
		return said(result, STEP_UNCERTAIN, why);
	return is(found, &vm) ? STEP_THERE : STEP_ABSENT;
}

/* One that began to run in that very moment is there still, until it is switched off. */
JUDGE(vm_forgotten)
{
	struct vm_seen vm;
	enum step_verdict verdict = vm_did(context, result, why);
	if (verdict != STEP_OK || answer(result, &vm) == DRIVER_NONE || (leaves_it_there(context) && !vm_state_alive(vm.state)))
		return verdict;
	return verdict_why(why, STEP_UNCERTAIN, "the machine is still in libvirt, and is running");
}

#define PROBE(name, condition)                                                  \
	static bool name##_so(enum driver_answer found, const struct vm_seen *vm) \
	{                                                                       \
		return condition;                                               \
	}                                                                       \
	JUDGE(name)                                                             \
	{                                                                       \
		return probed(result, name##_so, why);                          \
	}
PROBE(vm_is_made, found == DRIVER_VM)
PROBE(vm_is_gone, found == DRIVER_NONE)
PROBE(vm_is_manual, found == DRIVER_NONE || !vm->autostart)
PROBE(vm_is_off, found == DRIVER_NONE || !vm_state_alive(vm->state))
PROBE(vm_has_paused, found == DRIVER_VM && vm->state == VM_PAUSED)
PROBE(vm_has_resumed, found == DRIVER_VM && vm->state == VM_RUNNING)

/* libvirt starts QEMU with a machine that stands still, and lets it run at the end. */
JUDGE(vm_has_started)
{
	struct vm_seen vm;
	enum driver_answer found = answer(result, &vm);
	if (found == DRIVER_GARBLED)
		return said(result, STEP_UNCERTAIN, why);
	if (found == DRIVER_VM && vm.state == VM_PAUSED)
		memo_set(context->memo, "held", "yes");
	return found == DRIVER_VM && vm_state_alive(vm.state) ? STEP_THERE : STEP_ABSENT;
}

CHECK(vm_was_held)
{
	char text[8];
	return memo_get(context->memo, "held", text, sizeof text) ? STEP_OK : STEP_SKIP;
}

JUDGE(vm_is_renamed)
{
	struct vm_seen vm;
	char name[VM_NAME_MAX + 1] = "";
	enum driver_answer found = answer(result, &vm);
	memo_get(context->memo, "new", name, sizeof name);
	if (found == DRIVER_GARBLED)
		return said(result, STEP_UNCERTAIN, why);
	return found == DRIVER_VM && strcmp(vm.name, name) == 0 ? STEP_THERE : STEP_ABSENT;
}

/* ---- definitions ---- */

static bool give(struct bytes definition, struct command_line *out)
{
	if (definition.size == 0 || definition.size > sizeof out->input)
		return false;
	memcpy(out->input, definition.data, definition.size);
	out->input_size = (uint32_t)definition.size;
	return true;
}

static bool give_kept(CONTEXT, const char *word, struct command_line *out)
{
	static struct vm_kept kept;
	char name[VM_NAME_MAX + 1] = "";
	memo_get(context->memo, "name", name, sizeof name);
	return vm_find(context->view, name, &kept, NULL) && vm_ask_driver(context, word, out) && give(kept.row.definition, out);
}

BUILD(vm_define_kept)
{
	return give_kept(context, "define", out);
}

BUILD(vm_accepted)
{
	char media[OPERATION_MEMO_MAX + 1];
	struct step_why ignored;
	const struct vm_row *row = vm_row_now(context, NULL, &ignored);
	if (row == NULL || !give_kept(context, "accept", out))
		return false;
	if (memo_get(context->memo, "media", media, sizeof media))
		command_word(out, "%s", media);
	ceph_volumes_give_tags(context->view, context->self, row, out);
	return true;
}

size_t vm_given_definition(CONTEXT, struct vm_definition *read, char *out, size_t room)
{
	struct vm_uuid uuid;
	struct bytes xml = disks_blob_rest(context);
	vm_definition_take_settings(&xml);
	if (xml.size == 0 || vm_definition_read(xml, read) != NULL)
		return 0;
	vm_uuid_make(context->operation, &uuid);
	return vm_definition_whole(xml, read, &uuid, out, room);
}

BUILD(vm_define_given)
{
	static struct vm_definition read;
	size_t size = vm_given_definition(context, &read, out->input, sizeof out->input);
	struct vm_uuid uuid = read.vm.uuid;
	char text[VM_UUID_TEXT];
	if (size == 0) {
		verdict_why(why, STEP_FAILED, "the definition sent with the request is no longer available");
		return false;
	}
	if (!read.has_uuid)
		vm_uuid_make(context->operation, &uuid);
	vm_uuid_text(&uuid, text);
	driver_ask(out, "define", &uuid);
	out->input_size = (uint32_t)size;
	return true;
}

/* The plan cannot know the uuid of one that has none: it is made of the operation's own number. */
CHECK(vm_gets_uuid)
{
	struct vm_uuid uuid, none = {{0}};
	char text[VM_UUID_TEXT];
	if (!vm_ledger_follows(context)) /* the next steps look for the definition there */
		return behind(why);
	if (!vm_memo_uuid(context, &uuid) || !vm_uuid_equal(&uuid, &none))
		return STEP_SKIP;
	vm_uuid_make(context->operation, &uuid);
	vm_uuid_text(&uuid, text);
	return memo_set(context->memo, "uuid", text) ? STEP_SKIP : verdict_why(why, STEP_FAILED, "its name is too long");
}

CHECK(vm_undefined)
{
	return state_of(context) == VM_STATES ? STEP_OK : STEP_SKIP;
}

CHECK(vm_defined)
{
	return state_of(context) == VM_STATES ? STEP_SKIP : STEP_OK;
}

CHECK(vm_starts_itself)
{
	char text[8];
	return memo_get(context->memo, "auto", text, sizeof text) ? STEP_OK : STEP_SKIP;
}

/* ---- what state it is in ---- */

static enum step_verdict refuse(CONTEXT, struct step_why *why, enum refusal_cause cause, const char *verb)
{
	char name[VM_NAME_MAX + 1] = "";
	enum vm_state state = state_of(context);
	memo_get(context->memo, "name", name, sizeof name);
	return verdict_cause(why, STEP_FAILED, cause, "it is %s: essaim vm %s %s", state == VM_STATES ? "off" : vm_state_name(state), verb, SHELL_WORD(name));
}

static bool alive(CONTEXT)
{
	enum vm_state state = state_of(context);
	return state != VM_STATES && vm_state_alive(state);
}

CHECK(vm_alive)
{
	return alive(context) ? STEP_OK : STEP_SKIP;
}

CHECK(vm_hears)
{
	return state_of(context) == VM_PAUSED ? refuse(context, why, CAUSE_NOT_RUNNING, "resume") : vm_alive(context, why);
}

CHECK(vm_alive_or_crashed)
{
	return state_of(context) == VM_CRASHED ? STEP_OK : vm_alive(context, why);
}

CHECK(vm_hears_or_crashed)
{
	return state_of(context) == VM_CRASHED ? STEP_OK : vm_hears(context, why);
}

CHECK(vm_must_be_off)
{
	return alive(context) ? refuse(context, why, CAUSE_RUNNING, "shutdown") : STEP_OK;
}

CHECK(vm_must_run)
{
	return state_of(context) == VM_RUNNING ? STEP_OK : refuse(context, why, CAUSE_NOT_RUNNING, alive(context) ? "resume" : "start");
}

CHECK(vm_runs)
{
	return state_of(context) == VM_PAUSED ? STEP_SKIP : vm_must_run(context, why);
}

CHECK(vm_is_paused)
{
	if (state_of(context) == VM_RUNNING)
		return STEP_SKIP;
	return alive(context) ? STEP_OK : refuse(context, why, CAUSE_NOT_RUNNING, "start");
}

/* By what this node tells of its machines. */
struct own {
	CONTEXT;
	struct vm_uuid uuid;
};

static bool still_alive(void *in, const struct engine_member *node, const struct vm_seen *vm)
{
	const struct own *own = in;
	return node->id == own->context->self && vm_uuid_equal(&vm->uuid, &own->uuid) && vm_state_alive(vm->state);
}

static bool reported_alive(CONTEXT)
{
	struct own own = {.context = context};
	vm_memo_uuid(context, &own.uuid);
	return vm_walk(context->view, still_alive, &own);
}

/* Just after a start the report still says "off". That counts only once the report has shown this run. */
static bool report_lags(CONTEXT)
{
	char text[8];
	return memo_get(context->memo, "lags", text, sizeof text) && strcmp(text, "yes") == 0;
}

static void note_lag(CONTEXT, bool lags)
{
	if (lags != report_lags(context))
		memo_set(context->memo, "lags", lags ? "yes" : "no");
}

CHECK(vm_went_off)
{
	char name[VM_NAME_MAX + 1] = "", cancel[48] = "";
	if (!alive(context))
		return STEP_SKIP;
	memo_get(context->memo, "name", name, sizeof name);
	if (reported_alive(context))
		note_lag(context, false);
	else if (!report_lags(context))
		return STEP_OK;
	/* `vm stop` cancels the other operations itself. */
	if (strcmp(context->operation->verb, "migrate") == 0 || strcmp(context->operation->noun, "backup") == 0)
		say(cancel, sizeof cancel, "essaim op cancel %llu; ", (unsigned long long)context->operation->number);
	return verdict_why(why, STEP_WAIT, "the guest was asked to shut down but is still running; to power it off: %sessaim vm stop %s",
	                   cancel, SHELL_WORD(name));
}

/* ---- one that was still booting when it was asked ---- */

#define AGAIN (15 * SECOND)

/* Of one length, so that texts compare as their times do. */
static void time_text(instant wall, char out[24])
{
	say(out, 24, "%020lld", (long long)(wall / SECOND));
}

static void note_asked(CONTEXT, const struct command_result *result)
{
	char again[24];
	struct vm_seen vm;
	note_lag(context, answer(result, &vm) == DRIVER_VM && vm_state_alive(vm.state) && !reported_alive(context));
	time_text(context->now_wall + AGAIN, again);
	memo_set(context->memo, "again", again);
}

JUDGE(vm_was_asked)
{
	note_asked(context, result);
	return vm_did(context, result, why);
}

/* It may be off by now, and then libvirt refuses: whoever waits for it will see. */
JUDGE(vm_was_asked_again)
{
	note_asked(context, result);
	return STEP_OK;
}

static enum step_verdict for_a_while(CONTEXT, enum step_verdict verdict)
{
	char again[24] = "", now[24];
	memo_get(context->memo, "again", again, sizeof again);
	time_text(context->now_wall, now);
	return verdict == STEP_WAIT && strcmp(now, again) >= 0 ? STEP_SKIP : verdict;
}

CHECK(vm_went_off_soon)
{
	return for_a_while(context, vm_went_off(context, why));
}

CHECK(vm_obeyed_soon)
{
	return for_a_while(context, vm_obeyed(context, why));
}

CHECK(vm_went_off_not)
{
	return vm_went_off(context, why) == STEP_WAIT ? STEP_OK : STEP_SKIP;
}

CHECK(vm_obeyed_not)
{
	bool cancelled = context->operation->state == OPERATION_CANCELLING;
	return vm_obeyed(context, why) == STEP_WAIT && !cancelled ? STEP_OK : STEP_SKIP;
}
