/*
 * verb_drbd_undo.c: `drbd undo` turns the undo copies of a resource into ordinary local volumes, or
 * deletes them. It moves no data and leaves the resource alone.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "actions/drbd/recover_steps.h"
#include "actions/storage/drivers/driver.h"
#include "actions/storage/storage_rows.h"
#include "actions/storage/volume_rows.h"
#include "actions/verbs.h"
#include "proto/text/text.h"

static const char *const memo_keys[2] = {"copies0", "copies1"};

static int plan_undo(const struct plan_context *context, struct operation_plan *out,
                     struct step_why *why)
{
	const char *name = arguments_get(context->arguments, "name");
	const char *confirm = arguments_get(context->arguments, "confirm");
	bool discards = arguments_get(context->arguments, "discard") != NULL;
	struct engine_member host;
	struct drbd_row row;
	int r = drbd_named(context->view, name, &row, why);
	if (r < 0)
		return r;
	for (int side = 0; side < 2; side++) {
		if (drbd_member(context->view, &row, side, &host) && host.state != UNREACHABLE)
			out->targets[out->target_count++] = host.id;
	}
	say(out->subject, sizeof out->subject, "%s", name);
	say(out->told, sizeof out->told,
	    discards ? "delete the undo copies of '%s'"
	             : "turn the undo copies of '%s' into volumes",
	    name);
	if (row.recovery != 0)
		verdict_why(why, STEP_FAILED,
		            "its recovery is not finished: essaim drbd recover %s", name);
	else if (out->target_count == 0)
		verdict_why(why, STEP_FAILED, "neither of its hosts answers: essaim node list");
	else if (discards && (confirm == NULL || strcmp(confirm, name) != 0))
		verdict_why(why, STEP_FAILED,
		            "the discarded data would be gone for good: add --confirm %s", name);
	else if (drbd_lock(out, row.name) && memo_set(out->memo, "resource", row.name))
		return 0;
	return -EPERM;
}

static bool build_undo(const struct step_context *context, struct command_line *out,
                       struct step_why *why)
{
	struct drbd_row row;
	bool discards = step_argument(context, "discard") != NULL;
	if (!recover_row(context, &row, NULL) ||
	    !drbd_call(context, PROGRAM_DRBD_LVM, discards ? "undo-remove" : "undo-publish", &row,
	               out, why))
		return false;
	if (!discards)
		command_word(out, "%llu", (unsigned long long)context->operation->number);
	return true;
}

static enum step_verdict judge_undo(const struct step_context *context,
                                    const struct command_result *result, struct step_why *why)
{
	char list[OPERATION_MEMO_MAX + 1];
	say(list, sizeof list, "%.*s", (int)result->out.size, (const char *)result->out.data);
	for (char *at = list; (at = strchr(at, '\n')) != NULL;)
		*at = ' ';
	step_commit(context);
	if (!memo_set(context->memo, memo_keys[context->self != context->operation->targets[0]],
	              list))
		return verdict_why(why, STEP_FAILED,
		                   "the volumes exist, but their names are too long to record: "
		                   "essaim volume list");
	return recover_done(context, result, why);
}

struct restored {
	struct volume_row volume; /* its storage is "" if none is declared for the group */
	char group[sizeof "zvol/" + VOLUME_NAME_MAX]; /* its folder in /dev */
};

static bool lies_on(const struct restored *restored, const char *pool,
                    const struct storage_row *storage)
{
	char path[DISK_PATH_SIZE];
	say(path, sizeof path, "/dev/%s/%s", restored->group, restored->volume.name);
	if (storage_is_pooled(storage))
		return storage_driver(storage)->holds(storage, path);
	return strcmp(storage->group, restored->group) == 0 &&
	       strcmp(storage->pool, strcmp(pool, "-") == 0 ? "" : pool) == 0;
}

static bool next_restored(const struct step_context *context, node_id node, const char **list,
                          struct restored *out)
{
	char size[CANONICAL_SIZE], pool[VOLUME_NAME_MAX + 1];
	struct volume_row *volume = &out->volume;
	struct storage_row storage;
	int used = 0;
	*volume = (struct volume_row){.node = node, .operation = context->operation->number};
	if (sscanf(*list, "%132s %100s %23s %47s %127s%n", out->group, volume->name, size,
	           volume->tag, pool, &used) != 5 ||
	    !decimal_parse(size, INT64_MAX, &volume->size))
		return false;
	*list += used;
	for (uint32_t cursor = 0; storage_next(context->view, &cursor, &storage);) {
		if (!storage.shared && storage_on(&storage, node) && lies_on(out, pool, &storage))
			memcpy(volume->storage, storage.name, sizeof volume->storage);
	}
	return true;
}

static void record_host(const struct step_context *context, uint32_t position,
                        struct verb_changes *out, struct step_why *why)
{
	char text[OPERATION_MEMO_MAX + 1] = "", item[400];
	node_id node = context->operation->targets[position];
	struct engine_member host = {0};
	struct restored restored;
	struct volume_row known, *volume = &restored.volume;
	view_member_by_id(context->view, node, &host);
	memo_get(context->memo, memo_keys[position], text, sizeof text);
	for (const char *list = text; next_restored(context, node, &list, &restored);) {
		bool declared = volume_row_legal(volume);
		say(item, sizeof item, "restored %s%s/%s on %s", declared ? "" : "/dev/",
		    declared ? volume->storage : restored.group, volume->name, host.name);
		say_more(why->text, sizeof why->text, item);
		if (!declared ||
		    volume_find(context->view, volume->storage, volume->name, node, &known, NULL))
			continue;
		if (out->count == VERB_CHANGES_MAX)
			out->more = true;
		else
			volume_change(out, volume, false, REGISTRY_ABSENT);
	}
}

static bool rows_undo(const struct step_context *context, enum operation_state state,
                      struct verb_changes *out, struct step_why *why)
{
	const struct operation_row *operation = context->operation;
	for (uint32_t i = 0; i < operation->target_count && i < 2; i++)
		record_host(context, i, out, why);
	if (state == OPERATION_DONE && step_argument(context, "discard") != NULL)
		verdict_why(why, STEP_OK, "no undo copy of '%s' is left%s", operation->subject,
		            operation->target_count == 1 ? " on the reachable host" : "");
	if (operation->target_count == 1)
		say_more(why->text, sizeof why->text,
		         "one host does not answer: repeat the command when it is back");
	struct drbd_row row;
	uint64_t version;
	if (state != OPERATION_DONE || step_argument(context, "discard") == NULL ||
	    !recover_row(context, &row, &version) || row.saved_blocks == 0)
		return true;
	row.saved_blocks = 0;
	return drbd_change(out, &row, false, version);
}

static enum step_verdict found_any(const struct step_context *context, struct step_why *why)
{
	if (step_argument(context, "discard") != NULL || recover_noted(context, memo_keys[0]) ||
	    recover_noted(context, memo_keys[1]))
		return STEP_OK;
	struct drbd_row row;
	if (recover_row(context, &row, NULL) && row.saved_blocks != 0)
		return verdict_why(why, STEP_FAILED,
		                   "a verification has saved each host's version of the differing "
		                   "blocks; choose one: essaim drbd undo %s --keep NODE",
		                   context->operation->subject);
	return verdict_why(why, STEP_FAILED,
	                   "'%s' has no undo copy; restored ones are in: essaim volume list",
	                   context->operation->subject);
}

#define ON_HOST(host)                                                                              \
	{.name = "collect the undo copies",                                                        \
	 .where = (host),                                                                          \
	 .check = recover_when_known,                                                              \
	 .act = {build_undo, judge_undo},                                                          \
	 .resumable = true,                                                                        \
	 .harmless = true,                                                                         \
	 .timeout = 300 * SECOND}

static const struct verb_step steps[] = {
    ON_HOST(0),
    ON_HOST(1),
    {.name = "list the volumes", .where = 1, .check = found_any, .harmless = true},
};

static const struct verb_argument arguments[] = {
    {"name", ARGUMENT_TEXT, true, "the resource, or STORAGE/VOLUME"},
    {"discard", ARGUMENT_FLAG, false, "delete the copies instead"},
    {"confirm", ARGUMENT_TEXT, false, "the name again, to delete them"},
    {"keep", ARGUMENT_NODE, false, "write back the blocks that a verification saved on this node"},
};

const struct verb verb_drbd_undo = {
    .noun = "drbd",
    .verb = "undo",
    .help = "bring back what a recovery discarded, as separate volumes",
    .level = DRBD_LEVEL,
    .arguments = arguments,
    .argument_count = sizeof arguments / sizeof arguments[0],
    .steps = steps,
    .step_count = sizeof steps / sizeof steps[0],
    .plan = plan_undo,
    .rows = rows_undo,
};
