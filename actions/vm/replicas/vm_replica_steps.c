#include "actions/vm/replicas/vm_replica_steps.h"

#include <string.h>

#include "actions/drbd/drbd_fence.h"
#include "actions/storage/storage_reported.h"
#include "actions/storage/storage_rows.h"
#include "actions/vm/migration/vm_leave.h"

static const struct vm_replicas *replicas_of(CONTEXT)
{
	static const struct vm_replicas none;
	struct step_why ignored;
	const struct vm_row *row = vm_row_now(context, NULL, &ignored);
	return row == NULL ? &none : vm_replicas_of(context->view, row);
}

static bool fails_over(CONTEXT)
{
	return leave_is_sure(leave_read(context->memo).proof);
}

static bool is_live(CONTEXT)
{
	char text[8];
	return memo_get(context->memo, "live", text, sizeof text);
}

/* ---- checks ---- */

CHECK(vm_has_replicas)
{
	const struct vm_replicas *replicas = replicas_of(context);
	for (uint32_t i = 0; i < replicas->count; i++) {
		const struct drbd_row *disk = &replicas->disks[i];
		if (disk->kind == DRBD_PER_DISK &&
		    drbd_side_of(context->view, disk, context->self) >= 0)
			return STEP_OK;
	}
	return STEP_SKIP;
}

CHECK(vm_shares_replicas)
{
	return is_live(context) ? vm_has_replicas(context, why) : STEP_SKIP;
}

/* The host maps the partition after the promotion. An unknown LVM state does not delay a start. */
static enum step_verdict stack_is_mapped(CONTEXT, const struct drbd_row *stack,
                                         struct step_why *why)
{
	struct storage_row storage;
	if (!storage_find(context->view, stack->storage, &storage, NULL) ||
	    strcmp(storage.group, stack->group) != 0 ||
	    storage_reported(context->view, context->self, &storage).state != STORAGE_MISSING)
		return STEP_OK;
	return verdict_why(why, STEP_WAIT,
	                   "LVM does not find the volume group '%s' here yet: "
	                   "essaim storage show %s",
	                   storage.group, storage.name);
}

/* A classic stack does not freeze, so its mark may come seconds after the link broke. */
static enum step_verdict stack_is_ready(CONTEXT, const struct drbd_row *stack, struct step_why *why)
{
	enum leave_proof proof = leave_read(context->memo).proof;
	int side = drbd_side_of(context->view, stack, context->self);
	struct drbd_local local =
	    drbd_local_of(drbd_reported(context->view, context->self, stack->name));
	if (side < 0)
		return STEP_OK;
	if (!local.primary)
		return verdict_why(why, STEP_WAIT,
		                   "'%s' is not Primary here yet: essaim drbd show %s", stack->name,
		                   stack->name);
	if ((proof != LEAVE_NOT && stack->copies[side].outdated != 0) ||
	    (proof == LEAVE_ASKED && !local.connected))
		return verdict_why(why, STEP_FAILED,
		                   "this copy of '%s' may be outdated: essaim drbd show %s",
		                   stack->name, stack->name);
	return stack_is_mapped(context, stack, why);
}

CHECK(vm_may_promote)
{
	const struct vm_replicas *replicas = replicas_of(context);
	enum step_verdict verdict = STEP_OK;
	if (replicas->count > 0 && !vm_ledger_follows(context))
		return verdict_why(why, STEP_WAIT, "this node's ledger is behind");
	for (uint32_t i = 0; verdict == STEP_OK && i < replicas->count; i++) {
		if (replicas->disks[i].kind == DRBD_CLASSIC)
			verdict = stack_is_ready(context, &replicas->disks[i], why);
	}
	return verdict == STEP_OK ? vm_has_replicas(context, why) : verdict;
}

CHECK(vm_must_demote)
{
	return leave_read(context->memo).proof == LEAVE_ASKED ? vm_has_replicas(context, why)
	                                                      : STEP_SKIP;
}

CHECK(vm_must_detach_state)
{
	return replicas_of(context)->has_state ? vm_must_demote(context, why) : STEP_SKIP;
}

CHECK(vm_may_attach_state)
{
	const struct vm_replicas *replicas = replicas_of(context);
	if (!replicas->needs_state || is_live(context) ||
	    step_argument(context, "without_state") != NULL)
		return STEP_SKIP;
	if (replicas->has_state)
		return STEP_OK;
	const struct vm_row *row = vm_row_now(context, NULL, why);
	if (fails_over(context))
		return verdict_why(
		    why, STEP_FAILED,
		    "only its old host has its UEFI variables and TPM state; to start it "
		    "without them, add --without-state");
	/* The host creates the volume, and fills it while the machine runs. */
	if (row == NULL || !row->restart)
		return STEP_SKIP;
	return verdict_why(why, STEP_WAIT,
	                   "it is not ready yet. If 'essaim op list' does not show its creation: "
	                   "essaim volume create %s/%s " VM_STATE_VOLUME_SIZE,
	                   replicas->state.storage, replicas->state.volume);
}

static bool loads_from_pool(CONTEXT, char out[DISK_PATH_SIZE])
{
	struct step_why ignored;
	const struct vm_row *row = vm_row_now(context, NULL, &ignored);
	return row != NULL && fails_over(context) &&
	       step_argument(context, "without_state") == NULL &&
	       vm_state_pool(context->view, row, out);
}

CHECK(vm_may_load_state)
{
	char pool[DISK_PATH_SIZE];
	return loads_from_pool(context, pool) ? STEP_OK : vm_may_attach_state(context, why);
}

/* ---- commands ---- */

static void add_resource(const struct engine_view *view, const struct drbd_row *resource,
                         node_id node, struct command_line *out)
{
	int side = drbd_side_of(view, resource, node);
	if (resource->kind == DRBD_PER_DISK && side >= 0)
		drbd_call_add(out, resource, side);
}

void vm_replicas_add(const struct engine_view *view, const struct vm_replicas *replicas,
                     node_id node, bool with_state, struct command_line *out)
{
	for (uint32_t i = 0; i < replicas->count; i++)
		add_resource(view, &replicas->disks[i], node, out);
	if (with_state && replicas->has_state)
		add_resource(view, &replicas->state, node, out);
}

static bool call_for_disks(CONTEXT, const char *word, struct command_line *out)
{
	out->program = PROGRAM_DRBD;
	command_word(out, "%s", word);
	vm_replicas_add(context->view, replicas_of(context), context->self,
	                strcmp(word, "demote") == 0 || strcmp(word, "supersede") == 0, out);
	return true;
}

static bool supersedes(CONTEXT)
{
	struct step_why ignored;
	const struct vm_row *row = vm_row_now(context, NULL, &ignored);
	return fails_over(context) && row != NULL && row->fast_armed;
}

BUILD(vm_promote)
{
	if (supersedes(context))
		return call_for_disks(context, "supersede", out);
	if (is_live(context))
		return call_for_disks(context, "promote-second", out);
	return call_for_disks(context, fails_over(context) ? "take-over" : "promote", out);
}

BUILD(vm_demote)
{
	return call_for_disks(context, "demote", out);
}

BUILD(vm_share)
{
	return call_for_disks(context, "share", out);
}

BUILD(vm_unshare)
{
	return call_for_disks(context, "unshare", out);
}

static const struct drbd_row *state_volume(CONTEXT, struct step_why *why)
{
	const struct vm_replicas *replicas = replicas_of(context);
	if (replicas->has_state)
		return &replicas->state;
	verdict_why(why, STEP_FAILED, "its state volume was removed meanwhile: try again");
	return NULL;
}

BUILD(vm_promote_state)
{
	const struct drbd_row *volume = state_volume(context, why);
	const char *word = fails_over(context) && !supersedes(context) ? "take-over" : "promote";
	return volume != NULL && drbd_call(context, PROGRAM_DRBD, word, volume, out, why);
}

void vm_call_attach_state(const struct vm_row *row, const struct drbd_row *volume, const char *mode,
                          struct command_line *out)
{
	driver_ask(out, "attach-state", &row->uuid);
	command_word(out, "%u", volume->minor);
	command_word(out, "%s", mode);
	memcpy(out->input, row->definition.data, row->definition.size);
	out->input_size = (uint32_t)row->definition.size;
}

void vm_call_pool_state(const struct vm_row *row, const char *word, const char *pool,
                        struct command_line *out)
{
	driver_ask(out, word, &row->uuid);
	command_word(out, "%s", pool);
	memcpy(out->input, row->definition.data, row->definition.size);
	out->input_size = (uint32_t)row->definition.size;
}

BUILD(vm_attach_state)
{
	char pool[DISK_PATH_SIZE];
	bool in_pool = loads_from_pool(context, pool);
	const struct drbd_row *volume = in_pool ? NULL : state_volume(context, why);
	const struct vm_row *row =
	    volume == NULL && !in_pool ? NULL : vm_row_now(context, NULL, why);
	if (row != NULL && in_pool)
		vm_call_pool_state(row, "load-state", pool, out);
	else if (row != NULL)
		vm_call_attach_state(row, volume, fails_over(context) ? "failover" : "start", out);
	return row != NULL;
}

BUILD(vm_detach_state)
{
	return vm_ask_driver(context, "detach-state", out);
}

JUDGE(vm_replicas_released)
{
	drbd_call_done(context, result, why);
	return STEP_OK;
}
