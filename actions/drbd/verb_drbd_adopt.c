/*
 * verb_drbd_adopt.c: `drbd adopt` records a classic stack that was built by hand, and `drbd forget`
 * drops that record. Neither changes anything on the hosts.
 */
#include <errno.h>
#include <string.h>

#include "actions/drbd/drbd_call.h"
#include "actions/drbd/split_report.h"
#include "actions/drbd/stack_storage.h"
#include "actions/storage/storage_rows.h"
#include "actions/verbs.h"
#include "proto/text/text.h"

#define REPORT_TEXT_MAX 1024 /* without parts and history */

static struct split_report reports[2]; /* large, and used for the length of one call */
static const char *const memo_keys[2] = {"first", "second"};

static const char *storage_name(const struct arguments *arguments)
{
	const char *given = arguments_get(arguments, "storage");
	return given != NULL ? given : arguments_get(arguments, "name");
}

static int plan_adopt(const struct plan_context *context, struct operation_plan *out,
                      struct step_why *why)
{
	const char *name = arguments_get(context->arguments, "name");
	struct engine_member hosts[2];
	int r = stack_plan(context, name, storage_name(context->arguments), out, why);
	if (r < 0 || (r = stack_hosts(context->view, name, hosts, why)) < 0)
		return r;
	for (int i = 0; i < 2; i++) {
		out->targets[out->target_count++] = hosts[i].id;
		if (hosts[i].state == UNREACHABLE || hosts[i].role == ROLE_WITNESS) {
			verdict_why(why, STEP_FAILED, "'%s' %s: essaim node show %s", hosts[i].name,
			            hosts[i].role == ROLE_WITNESS ? "is a witness"
			                                          : "does not answer",
			            hosts[i].name);
			return -EHOSTUNREACH;
		}
	}
	say(out->told, sizeof out->told,
	    "adopt '%s' on %s and %s, and declare its volume group as a storage", name,
	    hosts[0].name, hosts[1].name);
	return 0;
}

static bool examine(const struct step_context *context, struct command_line *out,
                    struct step_why *why)
{
	drbd_call(context, PROGRAM_DRBD, "stack-examine", NULL, out, why);
	command_word(out, "%s", step_argument(context, "name"));
	return true;
}

static enum step_verdict examined(const struct step_context *context,
                                  const struct command_result *result, struct step_why *why)
{
	char text[REPORT_TEXT_MAX];
	if (drbd_call_done(context, result, why) != STEP_OK)
		return STEP_FAILED;
	if (!split_report_read(result->out, &reports[0]))
		return verdict_why(why, STEP_FAILED, "the report of essaim-drbd cannot be read");
	reports[0].part_count = reports[0].history_count = 0;
	split_report_write_line(&reports[0], text, sizeof text);
	memo_set(context->memo, memo_keys[context->self != context->operation->targets[0]], text);
	return STEP_OK;
}

/* NULL: the two reports describe one stack. */
static const char *mismatch(void)
{
	enum drbd_lineage lineage = drbd_compare(&reports[0].generation, &reports[1].generation);
	if (strcmp(reports[0].disk, "Inconsistent") == 0 ||
	    strcmp(reports[1].disk, "Inconsistent") == 0)
		return "are not synchronized yet";
	if (lineage == LINEAGE_UNRELATED || lineage == LINEAGE_UNKNOWN)
		return "hold unrelated data";
	if (reports[0].minor != reports[1].minor)
		return "have different device numbers";
	if (strcmp(reports[0].group, reports[1].group) != 0 ||
	    reports[0].partition != reports[1].partition)
		return "hold different volume groups";
	return NULL;
}

static bool describe(const struct step_context *context, struct drbd_row *out, struct step_why *why)
{
	const struct operation_row *operation = context->operation;
	char text[REPORT_TEXT_MAX];
	*out = (struct drbd_row){.kind = DRBD_CLASSIC,
	                         .phase = DRBD_READY,
	                         .adopted = true,
	                         .operation = operation->number};
	say(out->name, sizeof out->name, "%s", step_argument(context, "name"));
	for (int i = 0; i < 2; i++) {
		if (!memo_get(context->memo, memo_keys[i], text, sizeof text) ||
		    !split_report_read(text_bytes(text), &reports[i]))
			return false;
		out->copies[i].node = operation->targets[i];
		memcpy(out->copies[i].backing, reports[i].backing, sizeof reports[i].backing);
	}
	out->minor = reports[0].minor;
	out->partition = reports[0].partition;
	memcpy(out->group, reports[0].group, sizeof out->group);
	enum drbd_lineage lineage = drbd_compare(&reports[0].generation, &reports[1].generation);
	if (lineage == LINEAGE_FIRST_NEWER || lineage == LINEAGE_SECOND_NEWER)
		out->copies[lineage == LINEAGE_FIRST_NEWER].outdated = 1;
	const char *problem =
	    drbd_row_legal(out) ? mismatch() : "have disks with unusual characters in their paths";
	if (problem != NULL)
		verdict_why(why, STEP_FAILED, "the two sides of '%s' %s: essaim drbd show %s",
		            out->name, problem, out->name);
	return problem == NULL;
}

/* A storage that was declared for monitoring keeps its name, and is limited to the two hosts. */
static bool declare_storage(const struct step_context *context, struct drbd_row *row,
                            struct verb_changes *out, struct step_why *why)
{
	struct storage_row storage;
	uint64_t version;
	for (uint32_t cursor = 0; storage_next(context->view, &cursor, &storage);) {
		if (!storage_has(&storage, CAPABILITY_REPLICATED_GROUP) ||
		    strcmp(storage.source, row->name) != 0 ||
		    strcmp(storage.group, row->group) != 0)
			continue;
		memcpy(row->storage, storage.name, sizeof row->storage);
		storage_find(context->view, row->storage, &storage, &version);
		storage.node_count = 2;
		storage.nodes[0] = row->copies[0].node;
		storage.nodes[1] = row->copies[1].node;
		return storage_change(out, storage.name, &storage, version);
	}
	say(row->storage, sizeof row->storage, "%s", storage_name(&context->operation->arguments));
	return stack_storage_add(context, row, out, why);
}

static bool rows_adopt(const struct step_context *context, enum operation_state state,
                       struct verb_changes *out, struct step_why *why)
{
	struct drbd_row row;
	if (state != OPERATION_DONE)
		return true;
	if (!describe(context, &row, why) ||
	    (row.group[0] != '\0' && !declare_storage(context, &row, out, why)))
		return false;
	if (row.group[0] != '\0')
		verdict_why(why, STEP_OK,
		            "adopted '%s', with the volume group '%s' as the storage '%s'",
		            row.name, row.group, row.storage);
	else
		verdict_why(why, STEP_OK, "adopted '%s', which holds no volume group", row.name);
	say_more(why->text, sizeof why->text,
	         "essaim now brings it up at boot: remove become-primary-on from its "
	         "configuration, and kpartx from /etc/rc.local");
	return drbd_change(out, &row, false, REGISTRY_ABSENT);
}

#define EXAMINE(host)                                                                              \
	{.name = "examine the stack",                                                              \
	 .where = (host),                                                                          \
	 .act = {examine, examined},                                                               \
	 .repeatable = true,                                                                       \
	 .harmless = true,                                                                         \
	 .cancellable = true}

static const struct verb_step steps[] = {EXAMINE(0), EXAMINE(1)};

static const struct verb_argument arguments[] = {
    {"name", ARGUMENT_TEXT, true, "the resource"},
    {"storage", ARGUMENT_TEXT, false, "the name of its storage"},
};

const struct verb verb_drbd_adopt = {
    .noun = "drbd",
    .verb = "adopt",
    .help = "manage a classic stack that was built by hand",
    .level = DRBD_LEVEL,
    .arguments = arguments,
    .argument_count = sizeof arguments / sizeof arguments[0],
    .steps = steps,
    .step_count = sizeof steps / sizeof steps[0],
    .plan = plan_adopt,
    .rows = rows_adopt,
};

/* ---- forget ---- */

static int plan_forget(const struct plan_context *context, struct operation_plan *out,
                       struct step_why *why)
{
	const char *name = arguments_get(context->arguments, "name");
	struct drbd_row row;
	int r = drbd_named(context->view, name, &row, why);
	if (r < 0)
		return r;
	say(out->subject, sizeof out->subject, "%s", name);
	out->target_count = 1;
	out->targets[0] = view_anybody(context->view, context->from);
	say(out->told, sizeof out->told, "stop managing '%s', and leave it as it is", name);
	if (row.kind != DRBD_CLASSIC)
		verdict_why(why, STEP_FAILED, "it belongs to a volume: essaim volume remove %s/%s",
		            row.storage, row.volume);
	else if (row.recovery != 0)
		verdict_why(why, STEP_FAILED,
		            "its recovery is not finished: essaim drbd recover %s", name);
	else if (drbd_lock(out, row.name))
		return 0;
	return -EPERM;
}

static bool rows_forget(const struct step_context *context, enum operation_state state,
                        struct verb_changes *out, struct step_why *why)
{
	struct drbd_row row;
	uint64_t version;
	if (state != OPERATION_DONE ||
	    !drbd_find(context->view, step_argument(context, "name"), &row, &version))
		return true;
	verdict_why(why, STEP_OK, "'%s' is only monitored now, and is no longer brought up at boot",
	            row.name);
	return drbd_change(out, &row, true, version);
}

/* Hooks run only around steps. */
static const struct verb_step forget_step = {
    .name = "forget the resource", .harmless = true, .cancellable = true};

const struct verb verb_drbd_forget = {
    .noun = "drbd",
    .verb = "forget",
    .help = "stop managing a classic stack",
    .level = DRBD_LEVEL,
    .arguments = arguments,
    .argument_count = 1,
    .steps = &forget_step,
    .step_count = 1,
    .plan = plan_forget,
    .rows = rows_forget,
};
