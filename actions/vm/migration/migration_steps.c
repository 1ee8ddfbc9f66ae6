#include "actions/vm/migration/migration_steps.h"
#include "actions/vm/ceph_volumes.h"

#include <string.h>

#include "actions/drbd/drbd_call.h"
#include "actions/programs.h"
#include "actions/storage/disk_steps.h"
#include "actions/vm/history/snapshot.h"
#include "actions/vm/migration/migration_checks.h"
#include "actions/vm/network/vlan.h"
#include "proto/text/shell.h"

#define ENDED_EARLY "ended"
#define RETRY_FOR (60 * SECOND)
#define TRACKER_SPARE_SECONDS 600 /* for the steps before and after the first copy */

enum source_state migration_source(const char *memo)
{
	char word[16] = "";
	memo_get(memo, "source", word, sizeof word);
	return source_state_parse(word);
}

static struct disk_list list; /* too large for the stack */

bool migration_disk_changes(CONTEXT, bool old, struct disk_changes *out)
{
	char labels[DISK_LABELS_SIZE];
	if (!memo_get(context->memo, "labels", labels, sizeof labels) ||
	    !disk_labels_parse(labels, out) || !disks_of(context, &list) ||
	    list.count != out->count)
		return false;
	for (uint32_t i = 0; i < list.count; i++) {
		const struct disk_end *end = old ? &list.disks[i].from : &list.disks[i].to;
		disk_change_to(context->view, &out->list[i], end);
	}
	return true;
}

const struct disk_list *migration_disks(CONTEXT, struct disk_changes *out)
{
	return migration_disk_changes(context, false, out) ? &list : NULL;
}

bool migration_disk_words(CONTEXT, bool old, struct command_line *out)
{
	struct disk_changes disks;
	if (!migration_disk_changes(context, old, &disks))
		return false;
	for (const struct disk_change *disk = disks.list; disk < disks.list + disks.count; disk++) {
		command_word(out, "%s", disk->label);
		command_word(out, "%s", disk_change_kind(disk));
		command_word(out, disk->qcow2 ? "qcow2" : "raw");
		command_word(out, "%s", disk->path);
	}
	return true;
}

size_t migration_definition(CONTEXT, const struct vm_row *row, char *out, size_t room)
{
	struct disk_changes changes;
	return migration_disks(context, &changes) == NULL
	           ? 0
	           : disk_rewrite(row->definition, &changes, out, room);
}

/* A device is not renamed, so `vm confirm` does not know it. */
void migration_say_kept(CONTEXT, struct step_why *why)
{
	char title[DISK_OWNER_SIZE];
	struct step_why line, devices = {""};
	bool listed = disks_of(context, &list), renamed = false;
	for (uint32_t i = 0; listed && i < list.count; i++) {
		const struct disk_end *from = &list.disks[i].from;
		say(title, sizeof title, "%s/%s", from->storage, from->volume);
		renamed = renamed || from->kind != DISK_DEVICE;
		if (from->kind != DISK_DEVICE)
			continue;
		if (from->volume[0] != '\0')
			verdict_why(&line, STEP_OK,
			            "the old volume stays; to remove it: essaim volume remove %s",
			            SHELL_WORD(title));
		else
			verdict_why(&line, STEP_OK, "the old device %s is unchanged", from->path);
		say_more(devices.text, sizeof devices.text, line.text);
	}
	why->text[0] = '\0';
	if (renamed)
		verdict_why(why, STEP_OK,
		            "the old disks are kept%s; to remove them: essaim volume confirm %llu",
		            list.source != list.target ? " on the source" : "",
		            (unsigned long long)context->operation->number);
	say_more(why->text, sizeof why->text, devices.text);
	snapshots_say_left(context->view, list.owner, list.source, list.target, why->text);
}

CHECK(migration_ledger_follows)
{
	return vm_ledger_follows(context)
	           ? STEP_OK
	           : verdict_why(why, STEP_WAIT, "this node's ledger is behind");
}

/* ---- retries ---- */

static enum step_verdict limit_wait(CONTEXT, enum step_verdict verdict)
{
	instant since = (instant)memo_get_hex(context->memo, "waiting");
	if (since == 0)
		since = context->now_wall;
	if (verdict == STEP_WAIT && context->now_wall - since >= RETRY_FOR)
		verdict = STEP_FAILED;
	memo_set_hex(context->memo, "waiting", verdict == STEP_WAIT ? (uint64_t)since : 0);
	return verdict;
}

JUDGE(migration_insist)
{
	enum step_verdict verdict = vm_did(context, result, why);
	if (verdict != STEP_UNCERTAIN && result->code != VIRT_AWAY)
		return verdict;
	struct step_why reasons = *why; /* progress shows a single line */
	const char *first = reasons.text + (reasons.text[0] == '\n');
	return verdict_why(why, STEP_WAIT, "%.*s", (int)strcspn(first, "\t\n"), first);
}

JUDGE(migration_retry)
{
	return limit_wait(context, migration_insist(context, result, why));
}

JUDGE(migration_retry_drbd)
{
	return limit_wait(context,
	                  drbd_call_done(context, result, why) == STEP_OK ? STEP_OK : STEP_WAIT);
}

/* ---- the checks ---- */

BUILD(migration_ask_source)
{
	const char *words[MIGRATION_DEPARTURE_WORDS];
	uint32_t count = migration_departure_words(context->view, context->memo, words);
	bool built = vm_ask_driver(context, "departs", out);
	for (uint32_t i = 0; i < count; i++)
		command_word(out, "%s", words[i]);
	return built;
}

JUDGE(migration_judge_source)
{
	const struct vm_row *row = vm_row_now(context, NULL, why);
	return row != NULL && vm_did(context, result, why) == STEP_OK &&
	               migration_can_depart(context->view, row, result->out, context->memo, why)
	           ? STEP_OK
	           : STEP_FAILED;
}

BUILD(migration_ask_target)
{
	const char *words[MIGRATION_ARRIVAL_WORDS];
	struct disk_changes changes;
	const struct disk_list *disks = migration_disks(context, &changes);
	const struct vm_row *row = vm_row_now(context, NULL, why);
	if (row == NULL || disks == NULL || !vm_ask_driver(context, "receives", out))
		return false;
	uint32_t count = migration_arrival_words(context->view, context->memo, disks, NULL, words);
	for (uint32_t i = 0; i < count; i++)
		command_word(out, "%s", words[i]);
	if (migration_has(context->memo, MIGRATION_LIVE) &&
	    view_level(context->view) >= NETWORK_LEVEL)
		command_word(out, "vlans");
	ceph_volumes_give_tags(context->view, context->self, row, out);
	memcpy(out->input, row->definition.data, row->definition.size);
	out->input_size = (uint32_t)row->definition.size;
	return true;
}

JUDGE(migration_judge_target)
{
	struct disk_changes changes;
	const struct disk_list *disks = migration_disks(context, &changes);
	if (vm_did(context, result, why) != STEP_OK || disks == NULL ||
	    !migration_has_room(context->view, disks, context->memo, NULL, why))
		return STEP_FAILED;
	return limit_wait(context, migration_can_arrive(context->view, context->self, result->out,
	                                                context->memo, why));
}

CHECK(migration_target_guards)
{
	const struct engine_view *view = context->view;
	const struct vm_row *row = vm_row_now(context, NULL, why);
	struct step_why reason = {"it has no watchdog"};
	if (row == NULL)
		return STEP_FAILED;
	if (!vm_armed(row))
		return STEP_SKIP;
	if (view->guarded == NULL || !view->guarded(view->context, row->uuid.bytes, &reason))
		return verdict_why(
		    why, STEP_WAIT,
		    "it has ha = restart, and the target cannot protect it: %s: essaim doctor",
		    reason.text);
	migration_note(context, MIGRATION_GUARDED);
	return STEP_OK;
}

/* ---- a container's copy while it runs ---- */

CHECK(migration_tracks)
{
	return migration_has(context->memo, MIGRATION_ACTIVE) ? disks_any(context, why) : STEP_SKIP;
}

CHECK(migration_copies_early)
{
	return migration_has(context->memo, MIGRATION_ACTIVE) ? disks_offline(context, why)
	                                                      : STEP_SKIP;
}

BUILD(migration_inspect_early)
{
	bool runs = migration_has(context->memo, MIGRATION_ACTIVE);
	return (runs ? disks_inspect_early : disks_inspect)(context, out, why);
}

/* The step has no undo, so that a dead source cannot delay one. The tracker ends by itself. */
BUILD(migration_track)
{
	if (!disks_of(context, &list) || !vm_ask_driver(context, "track", out))
		return false;
	command_word(out, "%s", list.tag);
	command_word(out, "%llu", (unsigned long long)list.retry_seconds + TRACKER_SPARE_SECONDS);
	return true;
}

JUDGE(migration_rest_copied)
{
	const char *said = result->out.size > 0 ? (const char *)result->out.data : "";
	const char *reason = strstr(said, COPY_UNTRACKED);
	if (result->code != COPY_DONE || reason == NULL)
		return disks_pulled(context, result, why);
	reason += strlen(COPY_UNTRACKED);
	return verdict_why(why, STEP_OK,
	                   "the whole volume was compared after the shutdown, because %.*s",
	                   (int)strcspn(reason, "\n"), reason);
}

JUDGE(migration_still_runs)
{
	enum step_verdict verdict = vm_looked(context, result, why);
	if (verdict != STEP_OK || vm_alive(context, why) == STEP_OK)
		return verdict;
	memo_set(context->memo, MIGRATION_ACTIVE, "no");
	migration_note(context, ENDED_EARLY);
	return verdict_why(why, STEP_OK, "it went off during the first copy, and is not started");
}

BUILD(migration_copy_rest)
{
	bool ran = migration_has(context->memo, MIGRATION_ACTIVE) ||
	           migration_has(context->memo, ENDED_EARLY);
	return (ran ? disks_pull_changes : disks_pull)(context, out, why);
}

/* ---- the target's copy ---- */

BUILD(migration_define)
{
	const struct vm_row *row = vm_row_now(context, NULL, why);
	if (row == NULL || !vm_ask_driver(context, "define", out))
		return false;
	if (vm_digest(row->definition) != memo_get_hex(context->memo, "digest")) {
		verdict_why(why, STEP_FAILED, "it was edited during the migration: try again");
		return false;
	}
	out->input_size =
	    (uint32_t)migration_definition(context, row, out->input, sizeof out->input);
	if (out->input_size == 0)
		verdict_why(why, STEP_FAILED,
		            "with the new paths its definition is longer than %d bytes",
		            VM_DEFINITION_MAX);
	return out->input_size > 0;
}

/* A source that was only cut off may still resume the target, just before a failover. */
BUILD(migration_discard)
{
	bool built = vm_ask_driver(context, "discard", out);
	command_word(out, migration_source(context->memo) == SOURCE_DEAD ? "any" : "paused");
	return built;
}

JUDGE(migration_discarded)
{
	struct disk_changes disks;
	enum step_verdict verdict = migration_insist(context, result, why);
	if (verdict != STEP_OK)
		return verdict == STEP_WAIT ? STEP_WAIT
		                            : STEP_HALT; /* it may be using the new disks */
	if (migration_source(context->memo) != SOURCE_DEAD ||
	    migration_disks(context, &disks) == NULL || disks.count == 0)
		return STEP_OK;
	verdict_why(why, STEP_HALT,
	            "the new disks may be incomplete, but are kept on the target because the "
	            "source is dead");
	for (uint32_t i = 0; i < disks.count; i++)
		say_more(why->text, sizeof why->text, disks.list[i].path);
	return STEP_HALT;
}

CHECK(migration_release)
{
	migration_note(context, MIGRATION_RELEASED);
	return STEP_OK;
}

CHECK(migration_may_start)
{
	return migration_has(context->memo, MIGRATION_ACTIVE) ? vm_may_start(context, why)
	                                                      : STEP_SKIP;
}
