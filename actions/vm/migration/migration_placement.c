#include "actions/vm/migration/migration_placement.h"

#include "actions/drbd/drbd_disks.h"
#include "actions/storage/disk_steps.h"
#include "actions/vm/definition/vm_options.h"
#include "actions/vm/ha/vm_wanted.h"
#include "actions/vm/migration/migration_live.h"
#include "actions/vm/migration/migration_plan.h"
#include "actions/vm/replicas/fast_failover.h"
#include "actions/vm/replicas/vm_replica_steps.h"

#define CONTAINER_PATIENCE                                                                         \
	(60 * SECOND) /* A restart of the target's daemon keeps the first copy. */

static node_id source_of(CONTEXT)
{
	return context->operation->targets[MIGRATION_SOURCE];
}

static node_id target_of(CONTEXT)
{
	return context->operation->targets[MIGRATION_TARGET];
}

/* ---- rows ---- */

/* Where `node restore` brings it back to. */
static node_id home_after(CONTEXT, node_id node)
{
	struct leave_note note = leave_read(context->memo);
	if (node == note.from)
		return note.home;
	if (step_argument(context, "evacuates") == NULL || note.home == node)
		return 0;
	return note.home != 0 ? note.home : note.from;
}

static bool place(CONTEXT, node_id node, struct verb_changes *out, struct step_why *why)
{
	uint64_t version = 0;
	struct vm_row *row = vm_row_now(context, &version, why);
	if (row == NULL || row->node == node)
		return row != NULL;
	row->armed = vm_armed(row) ? node : 0;
	vm_row_move(context->view, row, node);
	row->home = home_after(context, node);
	return (!vm_fails_over(row) || vm_note_new_host(context->view, row, out)) &&
	       vm_change(out, row, false, version);
}

/* The resources of a guest that waits, paused, for its placement on the target. NULL: it does not.
 */
static const struct vm_replicas *replicas_of_held_guest(CONTEXT, struct step_why *why)
{
	struct step_context on_source = *context;
	on_source.self = source_of(context);
	if (view_level(context->view) < HAND_OVER_LEVEL ||
	    migration_source(context->memo) != SOURCE_MIGRATED ||
	    vm_has_replicas(&on_source, why) == STEP_SKIP)
		return NULL;
	const struct vm_row *row = vm_row_now(context, NULL, why);
	return row != NULL && row->node == source_of(context) ? vm_replicas_of(context->view, row)
	                                                      : NULL;
}

/* The source may have released the guest before its ledger showed that the target is outdated. */
static bool place_on_target(CONTEXT, struct verb_changes *out, struct step_why *why)
{
	const struct vm_replicas *held = replicas_of_held_guest(context, why);
	if (held == NULL || !vm_replicas_outdated_on(context->view, held, target_of(context)))
		return place(context, target_of(context), out, why);
	verdict_why(why, STEP_FAILED, "the target's copy is outdated");
	return memo_set(context->memo, "source", source_state_name(SOURCE_ABSENT)) &&
	       memo_set(context->memo, MIGRATION_RELEASED, "no") &&
	       memo_set(context->memo, MEMO_COMMITTED, "0");
}

bool migration_leg_rows(CONTEXT, struct verb_changes *out, struct step_why *why)
{
	if (context->operation->undoing)
		return place(context, source_of(context), out, why);
	if (migration_has(context->memo, MIGRATION_RELEASED))
		return place_on_target(context, out, why);
	if (migration_source(context->memo) == SOURCE_DEAD)
		return migration_has(context->memo, MIGRATION_PREPARED);
	return drbd_disks_reserve(context, out, why);
}

/* It comes first, because the rest may end with a command. */
static void warn_if_emulated(CONTEXT, const struct vm_row *row, struct step_why *why)
{
	const struct step_why rest = *why;
	if (!migration_has(context->memo, MIGRATION_LIVE) || !vm_is_emulated(row->definition))
		return;
	say(why->text, sizeof why->text, MIGRATION_EMULATED_TEXT);
	say_more(why->text, sizeof why->text, rest.text);
}

bool migration_rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                    struct step_why *why)
{
	static char definition[VM_DEFINITION_MAX];
	struct disk_changes disks;
	uint64_t version = 0;
	struct vm_row *row = vm_row_now(context, &version, why);
	if (row == NULL || migration_disks(context, &disks) == NULL)
		return false;
	bool moved = row->node == target_of(context);
	if (!drbd_build_rows(context, moved ? OPERATION_DONE : state, out, why))
		return false;
	if (!moved)
		memo_get(context->memo, DISKS_SHORTAGE, why->text, sizeof why->text);
	if (moved && disks.count == 0)
		warn_if_emulated(context, row, why);
	if (!moved || disks.count == 0)
		return true;
	if (!disks_rows(context, out, why))
		return false;
	out->more = out->more || out->count == VERB_CHANGES_MAX;
	if (out->more)
		return true;
	size_t size = migration_definition(context, row, definition, sizeof definition);
	row->definition = (struct bytes){(const uint8_t *)definition, size};
	migration_say_kept(context, why);
	warn_if_emulated(context, row, why);
	/* Without a result the definition was edited meanwhile, and the target records its own. */
	return size == 0 || vm_change(out, row, false, version);
}

/* ---- hosts that do not answer ---- */

static bool is_unreachable(CONTEXT, node_id node)
{
	struct engine_member member;
	return view_member_by_id(context->view, node, &member) && member.state == UNREACHABLE;
}

/* Is it proven that the guest does not run on that host, and that waiting for it is useless? */
static bool is_lost(CONTEXT, node_id node)
{
	const struct engine_view *view = context->view;
	struct step_why ignored;
	if (leave_surely_off(view, node))
		return true;
	const struct vm_row *row = vm_row_now(context, NULL, &ignored);
	bool needs_permits =
	    node == source_of(context) || migration_has(context->memo, MIGRATION_GUARDED);
	bool silent = is_unreachable(context, node) || vm_node_is_mute(context);
	/* A fast guest executes only where it is placed, and `vm start` deals with that instance.
	 */
	if (row != NULL && row->fast_armed && row->node == node)
		return leave_proof_to_start(view, row) == LEAVE_REPLICA;
	return row != NULL && vm_fails_over(row) && (needs_permits || silent) &&
	       view->permit_wait != NULL && view->permit_wait(view->context, node) == 0;
}

static enum silence_action without_source(CONTEXT, struct step_why *why)
{
	verdict_why(why, STEP_FAILED, "the source is dead, and was not cleaned up");
	if (memo_is_committed(context->memo)) {
		migration_note(context, MIGRATION_RELEASED);
		return SILENCE_SKIP;
	}
	bool undecided = migration_source(context->memo) == SOURCE_SILENT;
	memo_set(context->memo, "source", source_state_name(SOURCE_DEAD));
	/* During a live transfer the target's state decides. Before it, leg_rows turns back. */
	return undecided && !context->operation->undoing ? SILENCE_SKIP : SILENCE_FAIL;
}

static enum silence_action without_target(CONTEXT, struct step_why *why)
{
	verdict_why(why, STEP_FAILED,
	            "the target is dead, and was not cleaned up: any new disk there has "
	            "essaim-%llu- in its name or tag",
	            (unsigned long long)context->operation->number);
	if (context->operation->undoing || !migration_has(context->memo, MIGRATION_RELEASED))
		return SILENCE_FAIL;
	verdict_why(why, STEP_FAILED,
	            "the target died after the machine was placed there: essaim vm list");
	step_commit(context); /* the guest may have run there */
	return SILENCE_SKIP;
}

/* It was shut down for a target that has not taken it yet, so its source may start it again. */
static bool container_gives_up(CONTEXT, node_id target)
{
	struct vm_uuid uuid;
	return vm_memo_uuid(context, &uuid) && vm_is_container(&uuid) &&
	       migration_has(context->memo, VM_MEMO_WENT_OFF) && is_unreachable(context, target) &&
	       (context->operation->state == OPERATION_CANCELLING ||
	        context->unanswered >= CONTAINER_PATIENCE);
}

enum silence_action migration_silence(CONTEXT, node_id node, struct step_why *why)
{
	const char *memo = context->memo;
	if (is_lost(context, node))
		return node == source_of(context) ? without_source(context, why)
		                                  : without_target(context, why);
	if (node == source_of(context) || context->operation->undoing ||
	    migration_has(memo, MIGRATION_RELEASED))
		return SILENCE_WAIT;
	if (container_gives_up(context, node)) {
		verdict_why(why, STEP_FAILED,
		            "the target stopped answering while the container was off");
		return SILENCE_FAIL;
	}
	if (!migration_has(memo, MIGRATION_PREPARED)) /* a copy would wait for the dead source */
		return is_lost(context, source_of(context)) ? without_source(context, why)
		                                            : SILENCE_WAIT;
	/* A frozen guest must not wait for a target that it does not need. */
	bool stays = migration_recover(migration_source(memo), TARGET_SILENT) == RECOVERY_STAY;
	return stays && is_unreachable(context, node) ? SILENCE_SKIP : SILENCE_WAIT;
}

bool migration_may_abandon(const struct operation_row *operation, struct step_why *why)
{
	if (operation->undoing || !migration_has(operation->memo, MIGRATION_PREPARED) ||
	    migration_has(operation->memo, MIGRATION_RELEASED))
		return true;
	verdict_why(why, STEP_FAILED,
	            "the guest may be running on either host. Use essaim op cancel %llu; if a host "
	            "does not answer, switch it off and use essaim node declare-dead",
	            (unsigned long long)operation->number);
	return false;
}
