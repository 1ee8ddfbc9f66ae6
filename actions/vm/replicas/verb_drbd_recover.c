/*
 * verb_drbd_recover.c: `drbd recover --keep` and `--merge`. split_plan.h defines the terms.
 *
 * Up to the discard, a failure is rolled back and the split brain stays. After it, a failure leaves
 * `recovery` set in the resource's row. That keeps machines off volumes that a merge has not yet
 * written back, and makes the same command continue the recovery.
 */
#include <errno.h>
#include <string.h>

#include "actions/drbd/split_plan.h"
#include "actions/drbd/split_state.h"
#include "actions/storage/storage_rows.h"
#include "actions/verbs.h"
#include "actions/vm/replicas/recover_machines.h"
#include "proto/text/text.h"

#define DAY (86400 * SECOND)

/* ---- the plan ---- */

struct recovery {
	const char *name; /* as typed */
	struct drbd_row row;
	struct engine_member hosts[2]; /* by enum recover_target */
	int kept;                      /* position in the row */
	bool merges;
};

static bool take_hosts(const struct plan_context *context, struct recovery *r, struct step_why *why)
{
	const char *keep = arguments_get(context->arguments, "keep");
	struct engine_member hosts[2];
	if (!split_hosts(context->view, &r->row, hosts, why))
		return false;
	r->kept = strcmp(hosts[1].name, keep) == 0;
	r->hosts[SURVIVOR] = hosts[r->kept];
	r->hosts[VICTIM] = hosts[!r->kept];
	if (strcmp(hosts[r->kept].name, keep) == 0)
		return true;
	verdict_why(why, STEP_FAILED, "'%.63s' has no copy of '%s': keep %s or %s", keep, r->name,
	            hosts[0].name, hosts[1].name);
	return false;
}

static bool check_options(const struct plan_context *context, const struct recovery *r,
                          struct step_why *why)
{
	const struct arguments *arguments = context->arguments;
	const char *picks = arguments_get(arguments, "pick");
	bool without_undo = arguments_get(arguments, "without_undo") != NULL;
	if (r->row.phase != DRBD_READY)
		verdict_why(why, STEP_FAILED, "'%s' is being built or removed: essaim op list",
		            r->name);
	else if (r->row.recovery != 0 &&
	         ((int)r->row.recovery_keeps != r->kept || r->row.recovery_merges != r->merges))
		verdict_why(why, STEP_FAILED,
		            "a recovery with other options is not finished: essaim drbd recover %s",
		            r->name);
	else if (r->merges && r->row.kind != DRBD_CLASSIC)
		verdict_why(why, STEP_FAILED,
		            "two versions of one disk cannot be merged: use --keep NODE alone");
	else if (without_undo && (r->merges || arguments_get(arguments, "undo_on") != NULL))
		verdict_why(why, STEP_FAILED,
		            "--merge and --undo-on need the undo copy: leave out --without-undo");
	else if (without_undo && !recover_may_stop(arguments))
		verdict_why(why, STEP_FAILED,
		            "the changes on '%s' would be lost permanently: add --confirm %s",
		            r->hosts[VICTIM].name, r->name);
	else if (picks != NULL && !r->merges)
		verdict_why(why, STEP_FAILED, "--pick needs --merge");
	else
		return split_picks_legal(
		    picks, (const char *const[]){r->hosts[0].name, r->hosts[1].name}, why);
	return false;
}

static bool check_machines(const struct plan_context *context, const struct recovery *r,
                           enum recover_target target, struct operation_plan *out,
                           struct step_why *why)
{
	static struct resource_machines machines;
	const char *host = r->hosts[target].name;
	char item[2 * VM_NAME_MAX];
	resource_machines(context->view, &r->row, r->hosts[target].id, &machines);
	if (machines.too_many) {
		verdict_why(why, STEP_FAILED,
		            "more than %d machines on '%s' use '%s': undefine some first",
		            RECOVER_MACHINES_MAX, host, r->name);
		return false;
	}
	for (uint32_t i = 0; i < machines.count; i++) {
		if (!machines.list[i].running)
			continue;
		say(item, sizeof item, "shut down '%s' on %s", machines.list[i].name, host);
		say_more(out->told, sizeof out->told, item);
		if (r->row.kind ==
		    DRBD_PER_DISK) /* Its other disks stay Primary while it is off. */
			memo_set(out->memo, "name", machines.list[i].name);
		if (!recover_may_stop(context->arguments) && r->row.recovery == 0) {
			verdict_why(why, STEP_FAILED, "the recovery must %s: add --confirm %s",
			            item, r->name);
			return false;
		}
	}
	return true;
}

static bool note_place(const struct plan_context *context, const struct recovery *r,
                       struct operation_plan *out, struct step_why *why)
{
	const char *name = arguments_get(context->arguments, "undo_on");
	char place[2 * VOLUME_NAME_MAX + 2];
	struct storage_row storage;
	if (name == NULL)
		return true;
	if (!storage_find(context->view, name, &storage, NULL) || storage.shared ||
	    !storage_has(&storage, CAPABILITY_LOGICAL) ||
	    !storage_on(&storage, r->hosts[VICTIM].id)) {
		verdict_why(
		    why, STEP_FAILED,
		    "--undo-on needs a local lvm or lvm-thin storage on '%s': essaim storage list",
		    r->hosts[VICTIM].name);
		return false;
	}
	say(place, sizeof place, "%s/%s", storage.group, storage.pool);
	return memo_set(out->memo, "place", place);
}

static int plan_recover(const struct plan_context *context, struct operation_plan *out,
                        struct step_why *why)
{
	struct recovery r = {.name = arguments_get(context->arguments, "name"),
	                     .merges = arguments_get(context->arguments, "merge") != NULL};
	char number[CANONICAL_SIZE];
	if (drbd_named(context->view, r.name, &r.row, why) < 0 || !take_hosts(context, &r, why) ||
	    !check_options(context, &r, why) || !note_place(context, &r, out, why))
		return -EINVAL;
	say(out->subject, sizeof out->subject, "%s", r.name);
	say(out->told, sizeof out->told, "overwrite '%s' on %s with the copy on %s, %s%s", r.name,
	    r.hosts[VICTIM].name, r.hosts[SURVIVOR].name,
	    arguments_get(context->arguments, "without_undo") != NULL ? "without an undo copy"
	                                                              : "after saving its changes",
	    r.merges ? ", and write the saved volumes back" : "");
	if (!check_machines(context, &r, VICTIM, out, why) ||
	    (r.merges && !check_machines(context, &r, SURVIVOR, out, why)))
		return -EBUSY;
	for (int i = 0; i < 2; i++)
		out->targets[out->target_count++] = r.hosts[i].id;
	memo_set(out->memo, "resource", r.row.name);
	if (r.merges)
		memo_set(out->memo, "merge", "yes");
	if (r.row.recovery != 0) { /* Its rollback could not know what the earlier operation did. */
		say(number, sizeof number, "%llu", (unsigned long long)r.row.recovery);
		memo_set(out->memo, "resumes", number);
		memo_set(out->memo, MEMO_COMMITTED, "1");
	}
	return drbd_lock(out, r.row.name) ? 0 : -ENAMETOOLONG;
}

/* ---- the row ---- */

static bool mark_row(const struct step_context *context, bool unfinished, struct verb_changes *out)
{
	struct drbd_row row;
	uint64_t version;
	if (!recover_row(context, &row, &version))
		return false;
	if ((row.recovery != 0) == unfinished)
		return true;
	row.recovery = unfinished ? recover_number(context) : 0;
	if (!unfinished && memo_is_committed(context->memo))
		row.disconnected = false; /* the recovery has connected it */
	row.recovery_keeps = unfinished && drbd_side_of(context->view, &row,
	                                                context->operation->targets[SURVIVOR]) == 1;
	row.recovery_merges = unfinished && recover_noted(context, "merge");
	return drbd_change(out, &row, false, version);
}

static bool leg_rows_recover(const struct step_context *context, struct verb_changes *out,
                             struct step_why *why)
{
	if (recover_noted(context, "restored"))
		return mark_row(context, false, out);
	return !recover_noted(context, "generations") || mark_row(context, true, out);
}

static bool tell_copies(const struct step_context *context, enum recover_target target,
                        struct step_why *why)
{
	const char *kind = target == VICTIM ? "undo" : "rescue";
	char paths[256], item[400];
	struct engine_member host = {0};
	if (!memo_get(context->memo, kind, paths, sizeof paths) || paths[0] == '\0')
		return false;
	view_member_by_id(context->view, context->operation->targets[target], &host);
	say(item, sizeof item, "%s copy on %s: %s", kind, host.name, paths);
	say_more(why->text, sizeof why->text, item);
	return true;
}

static void tell_repair(const struct step_context *context, struct step_why *why)
{
	const char *name = step_argument(context, "name");
	char advice[400];
	if (recover_noted(context, "merge"))
		verdict_why(why, STEP_OK, "merged the two sides of '%s'", name);
	else
		verdict_why(why, STEP_OK, "repaired '%s', keeping the data of %s", name,
		            step_argument(context, "keep"));
	bool saved = tell_copies(context, VICTIM, why) || recover_noted(context, "discarded");
	tell_copies(context, SURVIVOR, why);
	say(advice, sizeof advice, "to get the saved data back as volumes: essaim drbd undo %s",
	    name);
	if (step_argument(context, "without_undo") == NULL)
		say_more(why->text, sizeof why->text,
		         saved ? advice : "no change was discarded, so there is no undo copy");
}

static bool rows_recover(const struct step_context *context, enum operation_state state,
                         struct verb_changes *out, struct step_why *why)
{
	struct drbd_row row;
	bool restored = recover_noted(context, "restored");
	memo_get(context->memo, "remark", why->text, sizeof why->text);
	if (restored)
		tell_repair(context, why);
	if (restored || (state == OPERATION_UNDONE && !recover_noted(context, "resumes")))
		return mark_row(context, false, out);
	if (recover_row(context, &row, NULL) && row.recovery != 0)
		verdict_why(why, STEP_OK,
		            "the recovery is not finished: fix the cause and repeat the command");
	return true;
}

/* The verification must not hold the resource's lock while machines fail over. */
static enum silence_action on_silence(const struct step_context *context, node_id node,
                                      struct step_why *why)
{
	struct engine_member host;
	if (!recover_noted(context, "restored") ||
	    (view_member_by_id(context->view, node, &host) && host.state != UNREACHABLE))
		return SILENCE_WAIT;
	verdict_why(why, STEP_FAILED, "a host stopped answering before the copies were compared");
	return SILENCE_FAIL;
}

/* ---- the steps ---- */

/* clang-format off */
#define STEP(title, host, when, build, judge) \
	.name = (title), .where = (host), .check = (when), .act = {build, judge}, .resumable = true
#define SHORT .timeout = (300 * SECOND)
#define LONG .timeout = DAY
#define NO_UNDO .harmless = true
#define STOPPABLE .cancellable = true

#define QUIESCE(host) \
	{STEP("disconnect", host, recover_when_split, recover_isolate, recover_done), SHORT, NO_UNDO}, \
	{STEP("shut the machines down", host, recover_when_stopping, recover_stop, recover_done), \
	 LONG, .undo = {recover_start, recover_restarted}}, \
	{STEP("release the device", host, recover_when_quiescing, recover_release, recover_done), \
	 SHORT, .undo = {recover_reopen, recover_done}}
#define SAVE(host) \
	{STEP("create the undo copy", host, recover_when_saving, recover_allocate, recover_done), \
	 SHORT, .undo = {recover_drop, recover_done}}, \
	{STEP("save the undo copy", host, recover_when_saving, recover_save, recover_done), \
	 LONG, NO_UNDO, STOPPABLE}, \
	{STEP("protect the undo copy", host, recover_when_saving, recover_seal, recover_sealed), \
	 SHORT, NO_UNDO}
#define CONNECT(host) \
	{STEP("connect", host, recover_when_known, recover_connect, recover_done), SHORT, NO_UNDO}
#define SYNCHRONIZE(host) \
	{STEP("resynchronize", host, recover_when_known, recover_sync, recover_done), LONG, NO_UNDO}
#define RESTORE(host) \
	SYNCHRONIZE(host), \
	{STEP("restore the role and the volumes", host, recover_when_known, recover_restore, \
	      recover_done), SHORT, NO_UNDO}, \
	{STEP("start the machines", host, recover_when_known, recover_start, recover_done), \
	 LONG, NO_UNDO}

static const struct verb_step steps[] = {
	{STEP("examine the copies", VICTIM, recover_when_known, recover_inspect, recover_victim_seen),
	 SHORT, NO_UNDO, STOPPABLE},
	{STEP("examine the copies", SURVIVOR, recover_when_known, recover_inspect, recover_split_seen),
	 SHORT, NO_UNDO, STOPPABLE},
	{STEP("check the free space", VICTIM, recover_when_estimating, recover_room, recover_done),
	 SHORT, NO_UNDO, STOPPABLE},
	QUIESCE(VICTIM),
	{STEP("find the changes", VICTIM, recover_when_split, recover_inspect_again,
	      recover_victim_seen), SHORT, NO_UNDO, STOPPABLE},
	QUIESCE(SURVIVOR),
	{STEP("compare the changes", SURVIVOR, recover_when_split, recover_inspect_again,
	      recover_decide), SHORT, NO_UNDO, STOPPABLE},
	SAVE(SURVIVOR),
	SAVE(VICTIM),
	{STEP("wait for the peer", SURVIVOR, recover_when_split, recover_offer, recover_done),
	 SHORT, .undo = {recover_isolate, recover_done}},
	{STEP("check the undo copy and discard", VICTIM, recover_when_split, recover_discard,
	      recover_discarded), LONG, .undo = {recover_disarm, recover_disarmed}, .pivot = true},
	CONNECT(VICTIM),
	CONNECT(SURVIVOR),
	SYNCHRONIZE(VICTIM),
	{STEP("write the saved volumes back", VICTIM, recover_when_merging, recover_merge,
	      recover_done), LONG, NO_UNDO},
	RESTORE(SURVIVOR),
	RESTORE(VICTIM),
	{.name = "end the recovery", .where = VICTIM, .check = recover_note_restored, NO_UNDO},
	{STEP("verify", SURVIVOR, recover_when_known, recover_verify, recover_done), LONG, NO_UNDO},
};
/* clang-format on */

static const struct verb_argument arguments[] = {
    {"name", ARGUMENT_TEXT, true, "the resource, or STORAGE/VOLUME"},
    {"confirm", ARGUMENT_TEXT, false, "the name again, to stop machines or to lose data"},
    {"keep", ARGUMENT_TEXT, true, "the node whose copy stays"},
    {"merge", ARGUMENT_FLAG, false, "write the other node's changed volumes back"},
    {"pick", ARGUMENT_TEXT, false, "VOLUME=NODE for each volume that both changed"},
    {"undo_on", ARGUMENT_TEXT, false, "the storage for the undo copy"},
    {"without_undo", ARGUMENT_FLAG, false, "save no undo copy"},
    {"generations", ARGUMENT_TEXT, false, "of the preview; refuse if they have changed"},
};

const struct verb verb_drbd_recover = {
    .noun = "drbd",
    .verb = "recover",
    .help = "repair a split brain",
    .level = DRBD_LEVEL,
    .deadline = 7 * DAY,
    .arguments = arguments,
    .argument_count = sizeof arguments / sizeof arguments[0],
    .steps = steps,
    .step_count = sizeof steps / sizeof steps[0],
    .plan = plan_recover,
    .rows = rows_recover,
    .leg_rows = leg_rows_recover,
    .silence = on_silence,
};

/* ---- drbd recover --abandon ---- */

static int plan_abandon(const struct plan_context *context, struct operation_plan *out,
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
	say(out->told, sizeof out->told, "give up the recovery of '%s', and keep its undo copy",
	    name);
	if (row.recovery == 0)
		verdict_why(why, STEP_FAILED, "'%s' has no unfinished recovery", name);
	else if (!recover_may_stop(context->arguments))
		verdict_why(why, STEP_FAILED,
		            "machines could then start on incomplete volumes: add --confirm %s",
		            name);
	else if (drbd_lock(out, row.name) && memo_set(out->memo, "resource", row.name))
		return 0;
	return -EPERM;
}

static bool rows_abandon(const struct step_context *context, enum operation_state state,
                         struct verb_changes *out, struct step_why *why)
{
	return state != OPERATION_DONE || mark_row(context, false, out);
}

/* Hooks run only around steps. */
static const struct verb_step abandon_step = {
    .name = "give up the recovery", .harmless = true, .cancellable = true};

const struct verb verb_drbd_abandon = {
    .noun = "drbd",
    .verb = "abandon",
    .help = "give up an unfinished recovery",
    .level = DRBD_LEVEL,
    .arguments = arguments,
    .argument_count = 2,
    .steps = &abandon_step,
    .step_count = 1,
    .plan = plan_abandon,
    .rows = rows_abandon,
};
