#include "actions/vm/ha/vm_failover.h"

#include "actions/vm/ha/ability.h"
#include "actions/vm/ha/maintenance.h"
#include "actions/vm/ha/placement_rule.h"
#include "actions/vm/history/interruption.h"
#include "actions/vm/migration/vm_portable.h"
#include "actions/vm/replicas/fast_failover.h"
#include "actions/vm/replicas/vm_replicas.h"
#include "actions/vm/vm_ready.h"
#include "proto/text/text.h"

#include <string.h>

struct bytes vm_fact_of(const struct engine_view *view, node_id node, const char *key)
{
	struct fact_view fact;
	bool found = view->fact != NULL && view->fact(view->context, node, text_bytes(key), &fact);
	return found && fact.value.data != NULL ? fact.value : (struct bytes){0};
}

static bool is_listed_by(const struct engine_view *view, node_id host, const struct vm_row *row,
                         const char *key)
{
	struct bytes list = vm_fact_of(view, host, key);
	for (size_t at = 0; at + VM_UUID_SIZE <= list.size; at += VM_UUID_SIZE) {
		if (memcmp(list.data + at, row->uuid.bytes, VM_UUID_SIZE) == 0)
			return true;
	}
	return false;
}

bool vm_reported_interrupted(const struct engine_view *view, const struct vm_row *row)
{
	return is_listed_by(view, row->node, row, FACT_KEY_VM_STOPPED);
}

bool vm_reported_wanted(const struct engine_view *view, const struct vm_row *row, bool unknown)
{
	struct vm_seen vm;
	if (vm_reported_interrupted(view, row))
		return true;
	if (vm_seen_at_home(view, row, &vm))
		return vm_state_alive(vm.state);
	return unknown && vm_libvirt_of(view, row->node) != INVENTORY_SEEN;
}

/* ---- the hosts ---- */

void failover_offer(struct placement_hosts *hosts, uint64_t set)
{
	for (uint32_t i = 0; i < hosts->count; i++)
		hosts->list[i].candidate = i < FAILOVER_HOSTS_MAX && (set >> i & 1);
}

bool failover_has_majority(const struct engine_view *view, node_id without)
{
	struct engine_member node;
	uint32_t voters = 0;
	uint32_t left = 0;
	for (uint32_t i = 0; view->member(view->context, i, &node); i++) {
		voters += node.voter;
		left += node.voter && node.id != without && node.state == REACHABLE &&
		        !member_lacks(view, node.id, ABILITY_VOTE);
	}
	return left > voters / 2;
}

/* ---- one machine ---- */

static bool is_namesake(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	const struct vm_row *const *row = context;
	return strcmp(vm->name, (*row)->name) == 0 && !vm_uuid_equal(&vm->uuid, &(*row)->uuid);
}

bool vm_pool_state_may_be_stale(const struct engine_view *view, const struct vm_row *row,
                                node_id host)
{
	char pool[DISK_PATH_SIZE];
	return vm_state_pool(view, row, pool) && !is_listed_by(view, host, row, FACT_KEY_VM_COPIED);
}

static bool has_single_copy(const struct engine_view *view, const struct vm_row *row)
{
	struct step_why why = {""};
	vm_object_to_single_copy(view, row, &why);
	return why.text[0] != '\0' || vm_pool_state_may_be_stale(view, row, row->node);
}

/* The obstacles are numbered in the order of these checks, so the highest one came closest. */
static enum vm_status obstacle_on(const struct engine_view *view, const struct engine_member *node,
                                  const struct vm_row *row, const struct vm_seen *vm,
                                  bool host_is_dead)
{
	struct step_why why = {""};
	struct vm_answer verdict;
	vm_object_to_replicas(view, row, node->id, !host_is_dead, &why);
	if (why.text[0] != '\0' || (!host_is_dead && has_single_copy(view, row)))
		return VM_STATUS_NO_COPY;
	if (!vm_has_surroundings(view, node, vm))
		return VM_STATUS_NO_STORAGE;
	if (!vm_answer_find(vm_fact_of(view, node->id, FACT_KEY_VM_ACCEPTS), &row->uuid,
	                    &verdict) ||
	    verdict.value != vm_digest(row->definition))
		return VM_STATUS_UNCHECKED;
	return verdict.status == VM_STATUS_PROTECTED ? VM_STATUS_PROTECTED : VM_STATUS_NOT_ACCEPTED;
}

/* The search of the ledger is costly, so it is made only for a host that the guest has left. */
static bool awaits_repair_on(const struct engine_view *view, const struct vm_row *row,
                             const struct vm_seen *vm, node_id host)
{
	struct step_why ignored;
	bool has_firmware = vm_needs_find(&vm->needs, NEED_NVRAM, NULL) ||
	                    vm_needs_find(&vm->needs, NEED_TPM, NULL);
	for (uint32_t i = 0; has_firmware && i < row->former_host_count; i++) {
		if (view_known_as(view, row->former_hosts[i]) == host)
			return revert_refuse_host(view, row, host, &ignored) != 0;
	}
	return false;
}

struct failover_options failover_options_of(const struct engine_view *view,
                                            const struct placement_hosts *hosts,
                                            const struct vm_row *row, bool host_is_dead)
{
	struct vm_seen vm;
	vm_described(view, row, &vm);
	struct failover_options options = {.memory = vm.memory & INT64_MAX,
	                                   .obstacle = VM_STATUS_NO_HOST};
	memcpy(options.apart, row->placement.apart, sizeof options.apart);
	for (uint32_t i = 0; i < hosts->count && i < FAILOVER_HOSTS_MAX; i++) {
		if (hosts->list[i].node.id == row->node ||
		    !placement_allows(view, row, hosts->list[i].node.id) ||
		    awaits_repair_on(view, row, &vm, hosts->list[i].node.id))
			continue;
		enum vm_status obstacle =
		    obstacle_on(view, &hosts->list[i].node, row, &vm, host_is_dead);
		bool able = obstacle != VM_STATUS_NO_COPY && obstacle != VM_STATUS_NO_STORAGE;
		if (able && vm_walk_node(view, &hosts->list[i].node, is_namesake, &row))
			obstacle = VM_STATUS_NOT_ACCEPTED; /* libvirt would refuse to define it */
		else if (able)
			options.able |= UINT64_C(1) << i;
		if (obstacle == VM_STATUS_PROTECTED)
			options.accepted |= UINT64_C(1) << i;
		else if (obstacle > options.obstacle)
			options.obstacle = obstacle;
	}
	if (options.obstacle == VM_STATUS_NO_HOST && row->placement.node_count > 0)
		options.obstacle = VM_STATUS_NO_ALLOWED_HOST;
	return options;
}

/* ---- the published answer ---- */

static bool answers(const struct engine_view *view, node_id id)
{
	struct engine_member node;
	return view_member_by_id(view, id, &node) &&
	       (node.state == REACHABLE || node.state == SUSPECT);
}

/* A host that is about to guard a fast guest no longer checks its disks for fast fail-over. */
static bool is_armed(const struct engine_view *view, const struct vm_row *row)
{
	struct step_why why = {""};
	if (row->fast_armed && !row->fast)
		fast_object(view, row, &why);
	return vm_fails_over(row) && why.text[0] == '\0';
}

struct vm_answer vm_status_of(const struct engine_view *view, const struct vm_row *row,
                              node_id master)
{
	struct vm_answer answer = {.uuid = row->uuid};
	struct vm_answer found;
	if (vm_answer_find(vm_fact_of(view, master, FACT_KEY_VM_STATUS), &row->uuid, &found) &&
	    vm_status_is_down(found.status))
		return found;
	if (!answers(view, row->node)) {
		answer.status = row->wanted == VM_WANTED_OFF ? VM_STATUS_STOPPED
		                : maintenance_id(view) != 0  ? VM_STATUS_SUSPENDED
		                : row->fast_armed            ? VM_STATUS_HOST_SILENT
		                : vm_armed(row)              ? VM_STATUS_PERMIT_WAIT
		                                             : VM_STATUS_NEEDS_PROOF;
		return answer;
	}
	vm_answer_find(vm_fact_of(view, row->node, FACT_KEY_VM_STATUS), &row->uuid, &answer);
	if (answer.status == VM_STATUS_PROTECTED && row->wanted == VM_WANTED_OFF)
		answer.status = VM_STATUS_UNKNOWN; /* A start or a stop is not recorded yet. */
	if (answer.status == VM_STATUS_MAINTENANCE)
		answer.status = VM_STATUS_UNKNOWN; /* The ledger is newer than the report. */
	if (row->wanted != VM_WANTED_OFF && fast_is_paused(view, row))
		answer.status = VM_STATUS_CUT_OFF;
	if (maintenance_id(view) != 0 && answer.status != VM_STATUS_STOPPED &&
	    !vm_status_is_down(answer.status))
		answer.status = VM_STATUS_MAINTENANCE;
	else if (!is_armed(view, row) &&
	         (answer.status == VM_STATUS_PROTECTED || answer.status == VM_STATUS_UNKNOWN))
		answer.status = VM_STATUS_NOT_ARMED;
	else if (answer.status == VM_STATUS_PROTECTED &&
	         (!answers(view, answer.value) ||
	          member_lacks(view, answer.value, ABILITY_TAKE_OVER) ||
	          !placement_allows(view, row, answer.value)))
		answer.status = VM_STATUS_UNKNOWN;
	else if (answer.status == VM_STATUS_PROTECTED && has_single_copy(view, row))
		answer.status = VM_STATUS_NO_COPY; /* The fault may have stalled its daemon too. */
	return answer;
}
