/*
 * verb_vm_set.c: `vm set`, and `vm keep`: what the ledger keeps of a machine.
 *
 *     vm set --tags …                 row
 *     vm set --memory|--cpus|--iso    definition, as its libvirt has it, with that changed (node/requests/requests_vms.c)
 *                                       --> its host's libvirt takes it, or refuses --> row
 *
 * A machine that runs goes on with its memory and processors until its next start; its CDs change at once.
 */
#include <errno.h>
#include <string.h>

#include "actions/verbs.h"
#include "actions/vm/definition/vm_options.h"
#include "actions/vm/replicas/fast_failover.h"
#include "actions/vm/verb_vm_set.h"
#include "actions/vm/vm_preflight.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"
#include "actions/vm/migration/vm_portable.h"
#include "actions/vm/definition/vm_resize.h"
#include "actions/vm/ha/vm_wanted.h"

/* ---- what was given ---- */

/* "1" to VM_ORDER_MAX, or "none". */
static bool take_order(const char *text, uint32_t *out)
{
	uint32_t value = 0;
	size_t i = 0;
	if (strcmp(text, "none") == 0) {
		*out = 0;
		return true;
	}
	for (; text[i] >= '0' && text[i] <= '9' && value <= VM_ORDER_MAX; i++)
		value = value * 10 + (uint32_t)(text[i] - '0');
	*out = value;
	return i > 0 && text[i] == '\0' && value > 0 && value <= VM_ORDER_MAX;
}

static bool is_resized(const struct arguments *arguments)
{
	return arguments_get(arguments, "memory") != NULL || arguments_get(arguments, "cpus") != NULL;
}

static bool is_redefined(const struct arguments *arguments)
{
	return vm_options_changed(arguments, 0) || arguments_get(arguments, "hardware") != NULL;
}

static bool asks_for_fast(const struct arguments *arguments)
{
	const char *failover = arguments_get(arguments, "failover");
	return failover != NULL && strcmp(failover, "fast") == 0;
}

/* What was given, into the row. 0, or -EINVAL. `template` is passed apart, because in `ct create` that key is an archive. */
static int take_settings(const struct arguments *arguments, const char *template, struct vm_row *row, struct step_why *why)
{
	const char *autostart = arguments_get(arguments, "autostart"), *order = arguments_get(arguments, "order");
	const char *tags = arguments_get(arguments, "tags"), *ha = arguments_get(arguments, "ha");
	const char *failover = arguments_get(arguments, "failover");
	if (ha == NULL && asks_for_fast(arguments))
		ha = "restart";
	if (autostart == NULL && order == NULL && tags == NULL && ha == NULL && failover == NULL && template == NULL && !is_redefined(arguments) && !placement_is_given(arguments))
		verdict_why(why, STEP_FAILED, "no setting was given: use --memory, --cpus, --iso, --autostart, --order, --tags, --nodes, --apart, --ha or another option");
	else if (ha != NULL && strcmp(ha, "restart") != 0 && strcmp(ha, "no") != 0)
		verdict_why(why, STEP_FAILED, "--ha must be restart or no, not '%.40s'", ha);
	else if (failover != NULL && !asks_for_fast(arguments) && strcmp(failover, "normal") != 0)
		verdict_why(why, STEP_FAILED, "--failover must be fast or normal, not '%.40s'", failover);
	else if (ha != NULL && strcmp(ha, "no") == 0 && asks_for_fast(arguments))
		verdict_why(why, STEP_FAILED, "--failover fast includes --ha restart: leave out --ha no");
	else if (autostart != NULL && strcmp(autostart, "yes") != 0 && strcmp(autostart, "no") != 0)
		verdict_why(why, STEP_FAILED, "--autostart must be yes or no, not '%.40s'", autostart);
	else if (template != NULL && strcmp(template, "yes") != 0 && strcmp(template, "no") != 0)
		verdict_why(why, STEP_FAILED, "--template must be yes or no, not '%.40s'", template);
	else if (order != NULL && !take_order(order, &row->order))
		verdict_why(why, STEP_FAILED, "--order must be 1 to %d, or none, not '%.40s'", VM_ORDER_MAX, order);
	else if (tags != NULL && (strlen(tags) > VM_TAGS_MAX || !vm_tags_legal(tags)))
		verdict_why(why, STEP_FAILED, "--tags must be comma-separated words of letters, digits and + _ . -, at most %d characters in total",
		            VM_TAGS_MAX);
	else {
		row->autostart = autostart != NULL ? strcmp(autostart, "yes") == 0 : row->autostart;
		if (ha != NULL && row->restart != (strcmp(ha, "restart") == 0)) {
			row->restart = !row->restart;
			vm_disarm(row);
			row->wanted = VM_WANTED_UNKNOWN;
		}
		row->fast = row->restart && (failover != NULL ? asks_for_fast(arguments) : row->fast);
		if (tags != NULL)
			memcpy(row->tags, tags, strlen(tags) + 1);
		row->is_template = template != NULL ? strcmp(template, "yes") == 0 : row->is_template;
		if (!row->is_template || (!row->restart && !row->autostart))
			return 0;
		verdict_why(why, STEP_FAILED, "a template cannot start, so it cannot have HA or autostart: add %s",
		            template != NULL ? "--ha no --autostart no" : "--template no");
	}
	return -EINVAL;
}

static bool has_record_options(const struct arguments *arguments)
{
	static const struct verb_argument options[] = {VM_RECORD_ARGUMENTS};
	for (size_t i = 0; i < sizeof options / sizeof options[0]; i++) {
		if (arguments_get(arguments, options[i].name) != NULL)
			return true;
	}
	return false;
}

int vm_settings_check_new(const struct plan_context *context, const struct vm_definition *definition, node_id node, struct step_why *why)
{
	struct vm_row row = {.uuid = definition->vm.uuid, .definition = context->blob};
	if (!has_record_options(context->arguments))
		return 0;
	memcpy(row.name, definition->vm.name, sizeof row.name);
	if (take_settings(context->arguments, NULL, &row, why) < 0 || placement_take(context->view, context->arguments, &row, why) < 0)
		return -EINVAL;
	if (!placement_allows(context->view, &row, node)) {
		verdict_why(why, STEP_FAILED, "--nodes does not include its host: choose one of them with --node");
		return -EINVAL;
	}
	row.node = node;
	return !row.restart || vm_can_fail_over(context->view, &row, why) ? 0 : -EINVAL;
}

void vm_settings_take_new(const struct step_context *context, struct vm_row *row, struct step_why *why)
{
	const struct arguments *arguments = &context->operation->arguments;
	if (has_record_options(arguments) && take_settings(arguments, NULL, row, why) == 0 && placement_take(context->view, arguments, row, why) < 0)
		row->placement.node_count = 0;
}

/* The definition that the operation brought: is it of that machine, and can it be kept? */
static int take_definition(const struct plan_context *context, const struct vm_place *place, struct vm_definition *read, struct step_why *why)
{
	const char *wrong = vm_definition_read(context->blob, read);
	if (wrong != NULL || !vm_uuid_equal(&read->vm.uuid, &place->row->uuid)) {
		verdict_why(why, STEP_FAILED, "the XML is not a definition of '%s'%s%s", place->row->name, wrong != NULL ? ": " : "", wrong != NULL ? wrong : "");
		return -EINVAL;
	}
	if (vm_definition_kept(context->view, read, why) < 0)
		return -EINVAL;
	if (context->blob.size <= VM_DEFINITION_MAX)
		return 0;
	verdict_why(why, STEP_FAILED, "a definition can have at most %d bytes, but this one has %zu", VM_DEFINITION_MAX, context->blob.size);
	return -EFBIG;
}

static int plan_resized(const struct plan_context *context, const struct vm_place *place, struct operation_plan *out, struct step_why *why)
{
	static struct vm_definition read; /* large, and used for the length of one call */
	char memory[SIZE_SAID];
	if (context->blob.size == 0) {
		verdict_why(why, STEP_FAILED, "a request that changes memory, CPUs or CDs must include the new definition");
		return -EINVAL;
	}
	const char *recorded = arguments_get(context->arguments, "recorded"), *hardware = arguments_get(context->arguments, "hardware");
	uint64_t digest;
	if (recorded != NULL && (!node_id_parse(recorded, &digest) || digest != vm_digest(place->row->definition))) {
		verdict_why(why, STEP_FAILED, VM_CHANGED_MEANWHILE);
		return -EAGAIN;
	}
	int r = take_definition(context, place, &read, why);
	if (r == 0 && strcmp(read.vm.name, place->row->name) != 0) {
		verdict_why(why, STEP_FAILED, "the XML is not a definition of '%s'; after 'virsh domrename': essaim vm adopt %s", place->row->name,
		            SHELL_WORD(place->row->name));
		return -EINVAL;
	}
	if (r == 0 && is_resized(context->arguments))
		say(out->told, sizeof out->told, "set '%s' on %s to %s of memory and %u processor%s, effective at its next start", place->row->name,
		    place->node.name, size_say(read.vm.memory, true, memory), read.vm.cpus, read.vm.cpus == 1 ? "" : "s");
	if (r == 0 && arguments_get(context->arguments, "iso") != NULL)
		say_more(out->told, sizeof out->told, "change the media in its CD drives");
	char text[200];
	say(text, sizeof text, "change its %s", hardware == NULL ? "" : hardware);
	if (r == 0 && hardware != NULL)
		say_more(out->told, sizeof out->told, text);
	return r;
}

static int check_fast(const struct engine_view *view, const struct vm_row *row, struct step_why *why)
{
	why->text[0] = '\0';
	if (view_level(view) < VM_FAST_LEVEL) {
		verdict_why(why, STEP_FAILED, "--failover fast needs every member to run this version of essaim: essaim node list");
		return -EPROTO;
	}
	fast_object(view, row, why);
	return why->text[0] == '\0' && vm_can_fail_over(view, row, why) ? 0 : -EINVAL;
}

static int check_template(const struct plan_context *context, const struct vm_row *row, struct step_why *why)
{
	struct vm_seen vm;
	if (view_level(context->view) < VM_TEMPLATE_LEVEL) {
		verdict_why(why, STEP_FAILED, "--template needs every member to run this version of essaim: essaim node list");
		return -EPROTO;
	}
	if (!vm_described_by_host(context, row, &vm)) {
		if (context->preflight != NULL && context->preflight->waits)
			return 0;
		vm_described(context->view, row, &vm);
	}
	if (!vm_state_alive(vm.state))
		return 0;
	verdict_cause(why, STEP_FAILED, CAUSE_RUNNING, "it is %s: essaim vm shutdown %s", vm_state_name(vm.state), SHELL_WORD(row->name));
	return -EBUSY;
}

static void remark_on_failover(const struct arguments *arguments, const struct vm_row *row, char *text, size_t size)
{
	if (asks_for_fast(arguments))
		say_more(text, size, FAST_FAILOVER_WARNING);
	else if (arguments_get(arguments, "failover") != NULL && row->fast_armed)
		say_more(text, size, "fast fail-over ends once its host guards it with a watchdog");
}

static int plan_set(const struct plan_context *context, struct operation_plan *out, struct step_why *why)
{
	struct vm_place place;
	struct vm_row wanted;
	bool resized = is_redefined(context->arguments);
	int r = (resized ? vm_place_of : vm_place_kept)(context, &place, why);
	if (r < 0)
		return r;
	wanted = *place.row;
	r = take_settings(context->arguments, arguments_get(context->arguments, "template"), &wanted, why);
	if (r == 0)
		r = placement_take(context->view, context->arguments, &wanted, why);
	if (r == 0 && wanted.restart && !place.row->restart && view_level(context->view) < VM_HA_LEVEL) {
		verdict_why(why, STEP_FAILED, "not before every member runs a version of essaim that has --ha restart: essaim node list");
		r = -EPROTO;
	}
	if (r == 0 && wanted.is_template && !place.row->is_template)
		r = check_template(context, place.row, why);
	if (r == 0 && asks_for_fast(context->arguments))
		r = check_fast(context->view, &wanted, why);
	if (r == 0 && wanted.restart && arguments_get(context->arguments, "ha") != NULL && !vm_can_fail_over(context->view, &wanted, why))
		r = -EINVAL;
	if (r == 0)
		r = vm_plan(&place, place.row->name, &place.row->uuid, out, why);
	if (r == 0 && resized)
		return plan_resized(context, &place, out, why);
	say(out->told, sizeof out->told, "change the settings of '%s'", place.row->name);
	remark_on_failover(context->arguments, &wanted, out->told, sizeof out->told);
	out->target_count = 1;
	out->targets[0] = view_anybody(context->view, context->from);
	return r;
}

/* Asked behind the hooks, which may take a while. */
static CHECK(still_ours)
{
	uint64_t version;
	return vm_row_now(context, &version, why) != NULL ? STEP_OK : STEP_FAILED;
}

#define STILL_OURS {.name = "check that essaim manages it", .check = still_ours, .harmless = true, .cancellable = true}

static CHECK(gets_resized)
{
	return is_redefined(&context->operation->arguments) ? vm_placed_here(context, why) : STEP_SKIP;
}

static BUILD(redefine)
{
	static struct vm_definition read;
	if (step_argument(context, "iso") == NULL)
		return vm_define_given(context, out, why);
	out->input_size = (uint32_t)vm_given_definition(context, &read, out->input, sizeof out->input);
	driver_ask(out, "media", &read.vm.uuid); /* `define`, and the running guest gets the CDs too */
	if (out->input_size == 0)
		verdict_why(why, STEP_FAILED, "the definition sent with the request is no longer available");
	return out->input_size > 0;
}

/* Memo: state=, for who runs on as it is. */
static JUDGE(was_resized)
{
	enum step_verdict verdict = vm_did(context, result, why);
	return verdict == STEP_OK ? vm_looked(context, result, why) : verdict;
}

/* The definition that it was given, with the numbers that the ledger has: what else libvirt had of its own stays. */
static BUILD(size_back)
{
	static struct vm_definition given_to, kept;
	static char whole[VM_DEFINITION_MAX];
	uint64_t version;
	size_t given_size = vm_given_definition(context, &given_to, whole, sizeof whole), size;
	const struct vm_row *row = vm_row_now(context, &version, why);
	if (step_argument(context, "iso") != NULL) {
		verdict_why(why, STEP_FAILED, "some CDs may have been changed: repeat the command");
		return false;
	}
	if (step_argument(context, "hardware") != NULL)
		return vm_define_kept(context, out, why);
	if (given_size == 0 || row == NULL || vm_definition_read(row->definition, &kept) != NULL)
		return false;
	const char *wrong = vm_resize((struct bytes){(const uint8_t *)whole, given_size}, kept.vm.memory, kept.vm.cpus, out->input, sizeof out->input, &size);
	if (wrong != NULL) {
		verdict_why(why, STEP_FAILED, "%s", wrong);
		return false;
	}
	driver_ask(out, "define", &row->uuid);
	out->input_size = (uint32_t)size;
	return true;
}

static const struct verb_step set_steps[] = {
	STILL_OURS,
	{.name = "update its definition on its host", .check = gets_resized, .act = {redefine, was_resized}, .undo = {size_back, vm_did},
	 .repeatable = true, .timeout = CHANGING},
};

/* The definition that the operation brought, into the row. False: it is gone. */
static bool keep_given(CONTEXT, struct vm_row *row)
{
	static struct vm_definition read;
	static char whole[VM_DEFINITION_MAX];
	size_t size = vm_given_definition(context, &read, whole, sizeof whole);
	row->definition = (struct bytes){(const uint8_t *)whole, size};
	return size > 0;
}

/* Such a machine resumes with its old hardware. */
static bool is_saved(CONTEXT)
{
	char answer[4];
	return memo_get(context->memo, "saved_memory", answer, sizeof answer);
}

static bool rows_set(CONTEXT, enum operation_state state, struct verb_changes *out, struct step_why *why)
{
	uint64_t version;
	if (state != OPERATION_DONE)
		return true;
	struct vm_row *row = vm_row_now(context, &version, why);
	if (row == NULL || take_settings(&context->operation->arguments, step_argument(context, "template"), row, why) < 0 ||
	    placement_take(context->view, &context->operation->arguments, row, why) < 0 ||
	    (is_redefined(&context->operation->arguments) && !keep_given(context, row)) || !vm_change(out, row, false, version))
		return false;
	if (vm_options_changed(&context->operation->arguments, VM_OPTION_LIVE) && (vm_alive(context, why) == STEP_OK || is_saved(context)))
		verdict_why(why, STEP_OK, "the change takes effect when the machine is shut down and started again; a reboot is not enough");
	remark_on_failover(&context->operation->arguments, row, why->text, sizeof why->text);
	return true;
}

/* ---- keep ---- */

/* After `virsh domrename` the record follows. Memo: new=. */
static int plan_new_name(const struct plan_context *context, const struct vm_place *place, const char *name, struct operation_plan *out,
                         struct step_why *why)
{
	char lock[VM_NAME_MAX + 4];
	if (view_level(context->view) < 5) {
		verdict_why(why, STEP_FAILED, "its new name in libvirt, '%s', cannot be recorded before every member runs this version of essaim", name);
		return -EOPNOTSUPP;
	}
	int r = vm_name_unused(context, place, name, why);
	say(lock, sizeof lock, "vm %s", name);
	return r < 0 || (locks_add(&out->locks, false, lock) && memo_set(out->memo, "new", name)) ? r : -ENAMETOOLONG;
}

static int plan_keep(const struct plan_context *context, struct operation_plan *out, struct step_why *why)
{
	static struct vm_definition read; /* large, and used for the length of one call */
	struct vm_place place;
	int r = vm_place_kept(context, &place, why);
	if (r == 0)
		r = take_definition(context, &place, &read, why);
	if (r < 0)
		return r;
	say(out->told, sizeof out->told, "record libvirt's current definition of '%s'", place.row->name);
	r = vm_plan(&place, place.row->name, &place.row->uuid, out, why);
	if (r == 0 && strcmp(read.vm.name, place.row->name) != 0)
		r = plan_new_name(context, &place, read.vm.name, out, why);
	out->target_count = 1;
	out->targets[0] = view_anybody(context->view, context->from);
	return r;
}

static const struct verb_step keep_steps[] = {STILL_OURS};

static bool rows_keep(CONTEXT, enum operation_state state, struct verb_changes *out, struct step_why *why)
{
	uint64_t version;
	if (state != OPERATION_DONE)
		return true;
	struct vm_row *row = vm_row_now(context, &version, why);
	char name[VM_NAME_MAX + 1];
	if (row == NULL || !keep_given(context, row))
		return false;
	if (!memo_get(context->memo, "new", name, sizeof name))
		return vm_change(out, row, false, version);
	if (!vm_change(out, row, true, version))
		return false;
	say(row->name, sizeof row->name, "%s", name);
	return vm_change(out, row, false, REGISTRY_ABSENT);
}

/* ---- the verbs ---- */

static const struct verb_argument set_arguments[] = {
	{"name", ARGUMENT_GUEST, true, "the machine"},
	{"memory", ARGUMENT_SIZE, false, "what it has from its next start on: 2G"},
	{"cpus", ARGUMENT_TEXT, false, "how many processors, from then on"},
	{"iso", ARGUMENT_TEXT, false, "what is in its CD drives, or none"},
	{"hardware", ARGUMENT_TEXT, false, "names the other settings that the definition changes"},
	{"recorded", ARGUMENT_TEXT, false, "the digest of the recorded definition when the new one was made"},
	{"autostart", ARGUMENT_TEXT, false, "yes or no: start it when its node has booted"},
	{"template", ARGUMENT_TEXT, false, "yes or no: it can be cloned, but not started"},
	{"failover", ARGUMENT_TEXT, false, "fast or normal"},
	VM_RECORD_ARGUMENTS,
};

#define LIST(field, list) .field##s = list, .field##_count = sizeof list / sizeof list[0]

const struct verb verb_vm_set = {
	.noun = "vm", .verb = "set", .help = "change a machine's memory, processors and tags, and whether and when it starts by itself",
	LIST(argument, set_arguments), LIST(step, set_steps), .plan = plan_set, .rows = rows_set, .silence = vm_silence,
};

static const struct verb_argument keep_arguments[] = {{"name", ARGUMENT_GUEST, true, "the machine"}};
const struct verb verb_vm_keep = {
	.noun = "vm", .verb = "keep", .help = "keep a machine's definition as its libvirt has it now",
	LIST(argument, keep_arguments), LIST(step, keep_steps), .plan = plan_keep, .rows = rows_keep, .silence = vm_silence,
};
