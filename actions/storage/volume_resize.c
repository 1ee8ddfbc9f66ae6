#include "actions/storage/volume_resize.h"

#include <errno.h>
#include <string.h>

#include "actions/programs.h"
#include "actions/storage/volume_disks.h"
#include "actions/storage/volume_hosts.h"
#include "proto/records/vm.h"

int resize_plan(const struct plan_context *context, const struct volume_place *place,
                struct operation_plan *out, struct step_why *why)
{
	struct volume_hosts hosts;
	if (!plan_revised(context, out))
		return 0;
	volume_hosts_find(context->view, place, &hosts);
	for (uint32_t i = 0; i < hosts.count; i++) {
		if (hosts.list[i] == place->node.id)
			continue;
		if (out->target_count < OPERATION_TARGETS_MAX) {
			out->targets[out->target_count++] = hosts.list[i];
		} else if (i < hosts.user_count) {
			verdict_why(why, STEP_FAILED,
			            "it is in use on too many hosts: a volume can be extended on "
			            "at most %d at once",
			            OPERATION_TARGETS_MAX);
			return -E2BIG;
		}
	}
	return 0;
}

JUDGE(resize_extended)
{
	struct volume_place place;
	struct volume_hosts hosts;
	enum step_verdict verdict = files_only(context, why) == STEP_OK
	                                ? files_done(context, result, why)
	                                : lvm_made(context, result, why);
	if (verdict != STEP_OK || !volume_place_here(context, &place))
		return verdict;
	volume_hosts_find(context->view, &place, &hosts);
	if (hosts.unreachable[0] != '\0')
		return verdict_why(why, STEP_OK,
		                   "'%s' is unreachable: a machine that runs there gets the new "
		                   "size at its next start",
		                   hosts.unreachable);
	if (hosts.user_count > 0 && !operation_is_revised(context->operation))
		return verdict_why(why, STEP_OK,
		                   "until every member is upgraded, a running machine gets the new "
		                   "size only at its next start");
	return STEP_OK;
}

/* The engine runs the steps of absent targets on the last one; the memo keeps them from repeating.
 */
static const char *target_mark(CONTEXT)
{
	static const char *const marks[OPERATION_TARGETS_MAX] = {"0", "1", "2", "3"};
	uint32_t at = 0;
	while (at + 1 < context->operation->target_count &&
	       context->operation->targets[at] != context->self)
		at++;
	return marks[at];
}

/* lvextend has reloaded the first target's mapping, unless the volume was large enough already. */
CHECK(resize_needs_refresh)
{
	bool extended_here = context->self == context->operation->targets[0] &&
	                     lvm_too_small(context, why) == STEP_OK;
	struct volume_place place;
	if (extended_here || volume_memo_is(context, "reloaded", target_mark(context)))
		return STEP_SKIP;
	return volume_place_here(context, &place) && storage_is_shared_group(&place.storage)
	           ? STEP_OK
	           : STEP_SKIP;
}

BUILD(resize_refresh)
{
	char group[VOLUME_NAME_MAX + 1] = "", name[VOLUME_TITLE_MAX + 1] = "";
	memo_get(context->memo, "group", group, sizeof group);
	memo_get(context->memo, "name", name, sizeof name);
	lvm_refresh_call(group, name, out);
	return true;
}

static enum step_verdict advise_retry(const struct command_result *result, struct step_why *why)
{
	volume_failed(result, why, STEP_FAILED);
	why->text[strcspn(why->text, "\t")] = '\0';
	say_more(why->text, sizeof why->text,
	         "the volume has grown: fix this, then repeat the same command");
	return STEP_FAILED;
}

JUDGE(resize_refreshed)
{
	memo_set(context->memo, "reloaded", target_mark(context));
	return result->code == 0 ? STEP_OK : advise_retry(result, why);
}

/* A working libvirt is always asked, as a machine may be newer than its report. A silent one
 * matters only if a machine is known here. */
CHECK(resize_has_machines)
{
	alignas(16) uint8_t memory[4096];
	struct arena arena = {memory, sizeof memory, 0};
	struct volume_place place;
	struct vm_head libvirt;
	struct bytes fact;
	node_id hosts[VOLUME_HOSTS_MAX];
	if (volume_memo_is(context, "resized", target_mark(context)) ||
	    !volume_place_here(context, &place))
		return STEP_SKIP;
	if (lvm_own_fact(context, FACT_KEY_VM, &fact) && vm_head_decode(fact, &arena, &libvirt) &&
	    libvirt.state == INVENTORY_SEEN)
		return STEP_OK;
	uint32_t count = volume_machine_hosts(context->view, &place, hosts, VOLUME_HOSTS_MAX);
	for (uint32_t i = 0; i < count && i < VOLUME_HOSTS_MAX; i++) {
		if (hosts[i] == context->self)
			return STEP_OK;
	}
	return STEP_SKIP;
}

BUILD(resize_disks)
{
	struct volume_place place;
	char path[VM_PATH_MAX + 1];
	if (!volume_place_here(context, &place) ||
	    !storage_volume_path(&place.storage, place.volume.name, path, sizeof path)) {
		verdict_why(why, STEP_FAILED, "the volume is not recorded any more");
		return false;
	}
	out->program = PROGRAM_VIRT;
	command_word(out, "grow");
	command_word(out, "%s", path);
	command_word(out, "%llu", (unsigned long long)volume_memo_number(context, "size"));
	return true;
}

JUDGE(resize_disks_done)
{
	const char *advice = result->out.size > 0 ? (const char *)result->out.data : "";
	if (result->code != VIRT_DONE)
		return advise_retry(result, why);
	memo_set(context->memo, "resized", target_mark(context));
	return verdict_why(why, STEP_OK, "%.*s", (int)strcspn(advice, "\n"), advice);
}
