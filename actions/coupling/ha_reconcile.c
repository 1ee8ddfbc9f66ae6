/*
 * ha_reconcile.c: gathers the situation of each machine that this node is responsible for, and
 * requests the step that vm_reconcile() decides on. Only the pace of the attempts is kept here, so
 * the next daemon or master finds the same work.
 *
 * A machine waits while one of a lower order is in its first attempt, for at most ORDER_WAIT.
 */
#include "actions/coupling/ha_internal.h"

#include <stdlib.h>
#include <string.h>

#include "actions/vm/ha/ability.h"
#include "actions/vm/ha/vm_since_boot.h"
#include "actions/vm/replicas/fast_failover.h"
#include "actions/vm/replicas/vm_replicas.h"
#include "actions/vm/vm_ready.h"

#define BY_MASTER "master, its host being silent"
#define ALERT (100 * MILLISECOND) /* between steps while a machine is down */
#define FAST_ALERT (10 * SECOND)  /* for that long after a fast guest's host has gone silent */
#define RETRY (5 * SECOND)
#define RETRY_SLOWLY (20 * SECOND) /* Endless failures must not flood the audit log. */
#define QUICK_ATTEMPTS 8
#define ORDER_WAIT (60 * SECOND)
#define FORGET_AFTER (60 * SECOND)
#define FIRST_REPORT (10 * SECOND) /* until libvirt's report shows a start just before `vm set` */
#define FENCE_RETRY (30 * SECOND)
#define KNOCK_EVERY (500 * MILLISECOND)
#define KNOCKS_BEFORE_FENCE 3 /* so that a lost packet is not taken for a dead kernel */

/* ---- attempts ---- */

static struct ha_attempt *attempt_find(struct ha_reconciler *r, const struct vm_uuid *uuid)
{
	for (uint32_t i = 0; i < r->attempt_count; i++) {
		if (vm_uuid_equal(&r->attempts[i].uuid, uuid))
			return &r->attempts[i];
	}
	return NULL;
}

/* NULL if there is no room. */
static struct ha_attempt *attempt_of(struct ha_reconciler *r, const struct vm_uuid *uuid,
                                     instant now)
{
	struct ha_attempt *attempt = attempt_find(r, uuid);
	if (attempt != NULL || r->attempt_count == HA_MACHINES_MAX)
		return attempt;
	r->attempts[r->attempt_count] = (struct ha_attempt){.uuid = *uuid, .again_at = now};
	return &r->attempts[r->attempt_count++];
}

static void forget_attempts(struct ha_reconciler *r, instant now)
{
	for (uint32_t i = r->attempt_count; i-- > 0;) {
		if (r->attempts[i].again_at + FORGET_AFTER < now)
			r->attempts[i] = r->attempts[--r->attempt_count];
	}
}

/* ---- the fence ---- */

static struct ha_suspect *suspect_of(struct ha_reconciler *r, node_id host, instant now)
{
	struct ha_suspect *oldest = r->suspects;
	for (struct ha_suspect *s = r->suspects; s < r->suspects + HA_SUSPECTS_MAX; s++) {
		if (s->host == host && s->knock_at + FENCE_RETRY > now)
			return s;
		oldest = s->knock_at < oldest->knock_at ? s : oldest;
	}
	*oldest = (struct ha_suspect){.host = host, .knock_at = now, .fence_at = now};
	return oldest;
}

static bool kernel_is_silent(const struct ha_suspect *suspect, const struct member_view *host)
{
	for (uint32_t i = 0; i < host->accuser_count; i++) {
		if (host->accusers[i].outcome != OUTCOME_SILENT)
			return false;
	}
	return suspect->knocks >= KNOCKS_BEFORE_FENCE && host->silent_knocks >= KNOCKS_BEFORE_FENCE;
}

/* A daemon that announced its stop is being restarted, or its host is shutting down. */
static void judge_fence(struct ha *ha, node_id id, const struct now *now, struct vm_situation *s)
{
	struct member_view host;
	if (!ha->reconciler.has_fence || !gossip_member(ha->gossip, now, id, &host))
		return;
	s->may_fence = !host.stopped || (host.exited && s->proof == LEAVE_WAITED);
	s->kernel_silent = kernel_is_silent(suspect_of(&ha->reconciler, id, now->boot), &host);
}

static void pursue_fence(struct ha *ha, node_id host, enum vm_step step, instant now)
{
	struct ha_suspect *suspect = suspect_of(&ha->reconciler, host, now);
	if (now >= suspect->knock_at && ha->knock_due == 0) {
		suspect->knock_at = now + KNOCK_EVERY;
		suspect->knocks++;
		ha->knock_due = host;
	}
	if (step != VM_STEP_FENCE || now < suspect->fence_at)
		return;
	suspect->fence_at = now + FENCE_RETRY;
	ha_request(ha,
	           (struct ha_request){
		       .who = BY_MASTER, .noun = "node", .verb = "declare-dead", .option = "fence"},
	           gossip_name(ha->gossip, host), "yes");
}

/* ---- situations ---- */

static void see_own(struct ha *ha, const struct vm_row *row, const struct now *now,
                    struct vm_situation *s)
{
	const struct ha_machine *m = ha_machine_of(ha, &row->uuid);
	struct permit_view permit;
	gossip_permit(ha->gossip, now, &permit);
	s->own = true;
	s->due_at_boot = ha_due_at_boot(ha, row);
	s->cannot_write = ha->ability.lacking & ABILITY_OPERATE &&
	                  (!ha->ability.restarts_in_place || s->due_at_boot);
	s->host_stops = ha->guard.shuts_down;
	s->permitted = s->due_at_boot ? gossip_may_start_machines(ha->gossip, now)
	                              : permit.live && permit.known && !permit.starts_wait;
	s->presumed = m != NULL && m->interrupted;
	s->observed_is_current = m == NULL || m->report_is_current;
	if (!ha_sees(ha, &row->uuid))
		s->observed = VM_OBSERVED_NOTHING;
	else if (ha_listed(ha->alive, ha->alive_count, &row->uuid))
		s->observed = VM_OBSERVED_RUNNING;
	else
		s->observed =
		    m != NULL && m->powered_off ? VM_OBSERVED_POWERED_OFF : VM_OBSERVED_OFF;
	if (row->wanted == VM_WANTED_UNKNOWN && s->observed == VM_OBSERVED_OFF && m != NULL &&
	    now->boot < m->first_seen_at + FIRST_REPORT)
		s->records = false;
}

static void see_foreign(struct ha *ha, const struct engine_view *view, const struct vm_row *row,
                        const struct now *now, struct vm_situation *s)
{
	struct engine_member host;
	s->proof = leave_proof_to_start(view, row);
	if (s->fast && view_member_by_id(view, row->node, &host) && host.state != REACHABLE &&
	    host.since < FAST_ALERT)
		ha->reconciler.fast_host_fails = true;
	if (s->proof == LEAVE_ASKED)
		return;
	/* After a power failure there is no report. The machine counts as running, but that
	 * justifies no fence. */
	bool known = row->wanted != VM_WANTED_UNKNOWN;
	bool member = view_member_by_id(view, row->node, &host);
	if (!member)
		s->proof = LEAVE_NOT; /* An administrator decides where the machines of a former
		                         member belong. */
	s->armed = s->armed && member;
	s->presumed = !known && s->armed && vm_reported_wanted(view, row, s->proof != LEAVE_NOT);
	if (leave_surely_off(view, row->node))
		s->locked = false; /* The request for the start gives such an operation up. */
	s->needs_fence = s->proof == LEAVE_WAITED && vm_replicas_of(view, row)->on_classic_stack;
	if (member && (host.state != REACHABILITY_UNKNOWN || (known && s->needs_fence)))
		judge_fence(ha, row->node, now, s);
}

/* False if this node has nothing to decide about the machine. */
static bool decide(struct ha *ha, const struct engine_view *view, const struct vm_row *row,
                   const struct now *now, const struct status_view *status, struct ha_task *out)
{
	const struct ha_attempt *attempt = attempt_find(&ha->reconciler, &row->uuid);
	struct vm_situation s = {.ha = row->restart,
	                         .armed = vm_fails_over(row),
	                         .fast = row->fast_armed,
	                         .wanted = row->wanted,
	                         .locked = ha_operation_on(ha, &row->uuid) != NULL,
	                         .maintenance = maintenance_id(view) != 0,
	                         .records = view_level(view) >= VM_WANTED_LEVEL,
	                         .attempts = attempt != NULL ? attempt->count : 0};
	if (ha_is_self(ha, row->node) && (row->restart || ha_due_at_boot(ha, row)))
		see_own(ha, row, now, &s);
	else if (status->self_master && row->restart && !leave_failover_is_disabled(view))
		see_foreign(ha, view, row, now, &s);
	else
		return false;
	s.copy_in_doubt = s.own && s.observed == VM_OBSERVED_OFF &&
	                  vm_copy_in_doubt(view, row, status->generation.number);
	*out = (struct ha_task){.uuid = row->uuid,
	                        .host = row->node,
	                        .order = row->order == 0 ? UINT32_MAX : row->order,
	                        .own = s.own,
	                        .ha = s.ha,
	                        .armed = s.armed,
	                        .fast = s.fast,
	                        .at_boot = s.due_at_boot,
	                        .decision = vm_reconcile(&s)};
	memcpy(out->name, row->name, sizeof out->name);
	if (!s.own && s.proof == LEAVE_ASKED && s.locked && s.attempts == 1)
		out->decision.status =
		    VM_STATUS_STARTING; /* on its new host, and later orders wait for it */
	return s.own || vm_status_is_down(out->decision.status);
}

static int by_order(const void *a, const void *b)
{
	const struct ha_task *one = a;
	const struct ha_task *other = b;
	if (one->order != other->order)
		return one->order < other->order ? -1 : 1;
	return memcmp(one->name, other->name, sizeof one->name);
}

/* ---- steps ---- */

/* A start that was just requested has no operation yet, or its host has not reported it yet. */
static struct placement_hosts *survey(struct ha_reconciler *r, const struct engine_view *view,
                                      instant now)
{
	if (r->hosts != NULL)
		return r->hosts;
	r->hosts = placement_survey(view, PLACEMENT_FAILOVER);
	for (const struct ha_attempt *a = r->attempts; a < r->attempts + r->attempt_count; a++) {
		if (a->fails_over && now < a->last_at + RETRY)
			placement_plan(&a->uuid, a->memory, a->target);
	}
	return r->hosts;
}

static bool add_memory(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	uint64_t *sum = context;
	*sum += vm_state_alive(vm->state) ? vm->memory : 0;
	return false;
}

/*
 * The dead host's plan does not know of other hosts that died with it. A machine leaves the plan
 * for the sake of its group only if that cannot take the memory that the plan gave to another.
 */
static bool improves_plan(const struct engine_view *view, node_id dead,
                          const struct placement_host *planned, const struct placement_host *best)
{
	uint64_t all = 0;
	if (best->peers >= planned->peers)
		return false;
	vm_walk_node(view, &(struct engine_member){.id = dead}, add_memory, &all);
	return best->free_bytes >= 0 && (uint64_t)best->free_bytes >= all;
}

/* Returns NULL if no host can take it. From wire version 6 on, a host without a permit is cut off.
 */
static const char *choose_host(struct ha *ha, const struct engine_view *view,
                               const struct ha_task *task, struct ha_attempt *attempt,
                               const struct now *now)
{
	struct placement_hosts *hosts = survey(&ha->reconciler, view, now->boot);
	const struct placement_host *planned = NULL;
	struct vm_answer plan = {0};
	if (!vm_find(view, task->name, &ha->kept, NULL))
		return NULL;
	struct failover_options options = failover_options_of(view, hosts, &ha->kept.row, true);
	vm_answer_find(vm_fact_of(view, task->host, FACT_KEY_VM_STATUS), &task->uuid, &plan);
	for (uint32_t i = 0; i < hosts->count && i < FAILOVER_HOSTS_MAX; i++) {
		node_id id = hosts->list[i].node.id;
		if (view_level(view) >= VM_WANTED_LEVEL &&
		    !gossip_permit_renewed(ha->gossip, now, id))
			options.able &= ~(UINT64_C(1) << i);
		else if (plan.status == VM_STATUS_PROTECTED && plan.value == id)
			planned = &hosts->list[i];
	}
	uint64_t accepted = attempt->count == 0 ? options.accepted & options.able : 0;
	if ((options.able & ~attempt->tried) == 0)
		attempt->tried = 0;
	failover_offer(hosts, accepted != 0 ? accepted : options.able & ~attempt->tried);
	placement_count_peers(view, &task->uuid, options.apart);
	const struct placement_host *host = placement_best(hosts, options.memory, 0);
	if (host == NULL)
		return NULL;
	if (attempt->count == 0 && planned != NULL &&
	    (options.able >> (planned - hosts->list) & 1) &&
	    !improves_plan(view, task->host, planned, host))
		host = planned;
	attempt->tried |= UINT64_C(1) << (host - hosts->list);
	attempt->target = host->node.id;
	attempt->memory = options.memory;
	placement_plan(&task->uuid, options.memory, host->node.id);
	return host->node.name;
}

static void start(struct ha *ha, const struct engine_view *view, struct ha_task *task,
                  struct ha_attempt *attempt, const struct now *now)
{
	struct ha_request request = {
	    .who = task->own ? VM_BY_HOST : BY_MASTER, .noun = "vm", .verb = "start"};
	const char *value = "yes";
	request.if_wanted = !task->at_boot && view_level(view) >= VM_WANTED_LEVEL;
	if (!task->own) {
		request.option = "on";
		value = choose_host(ha, view, task, attempt, now);
	} else if (task->decision.step == VM_STEP_START_ELSEWHERE) {
		request.option = "anywhere";
	} else if (task->at_boot) {
		request.who = ha->boot.who;
	}
	if (value == NULL) {
		task->decision.status = VM_STATUS_NO_TARGET;
		return;
	}
	ha_request(ha, request, task->name, value);
	attempt->fails_over = !task->own;
	if (attempt->count++ == 0)
		attempt->first_at = now->boot;
	attempt->last_at = now->boot;
	attempt->again_at = now->boot + RETRY;
}

/* A refused request leaves no audit record, so only a start that was begun slows the next one. */
static void pace(struct ha *ha, const struct ha_task *task)
{
	struct ha_attempt *attempt = attempt_find(&ha->reconciler, &task->uuid);
	const struct ha_operation *open = ha_operation_on(ha, &task->uuid);
	if (attempt != NULL && attempt->count >= QUICK_ATTEMPTS && open != NULL && open->starts)
		attempt->again_at = attempt->last_at + RETRY_SLOWLY;
}

static void record(struct ha *ha, const struct engine_view *view, const struct ha_task *task,
                   instant now)
{
	struct ha_machine *m = ha_machine_of(ha, &task->uuid);
	struct ha_request request = {
	    .who = VM_BY_HOST, .noun = "vm", .verb = "record", .option = "state"};
	if (m == NULL || now < m->record_at ||
	    !vm_find(view, task->name, &ha->kept, &request.version))
		return;
	m->record_at = now + SECOND;
	ha_request(
	    ha, request, task->name,
	    vm_state_name(task->decision.step == VM_STEP_RECORD_RUNNING ? VM_RUNNING : VM_OFF));
}

static void carry_out(struct ha *ha, const struct engine_view *view, struct ha_task *task,
                      uint32_t turn, const struct now *now)
{
	enum vm_step step = task->decision.step;
	struct ha_attempt *attempt = NULL;
	if (step == VM_STEP_RECORD_RUNNING || step == VM_STEP_RECORD_OFF)
		record(ha, view, task, now->boot);
	else if (step == VM_STEP_KNOCK || step == VM_STEP_FENCE)
		pursue_fence(ha, task->host, step, now->boot);
	else if (step != VM_STEP_NONE && task->order > turn)
		task->decision.status = VM_STATUS_ORDER_WAIT;
	else if (step != VM_STEP_NONE)
		attempt = attempt_of(&ha->reconciler, &task->uuid, now->boot);
	if (attempt != NULL && now->boot >= attempt->again_at)
		start(ha, view, task, attempt, now);
}

static bool holds_back_later_orders(struct ha *ha, const struct ha_task *task, instant now)
{
	enum vm_status status = task->decision.status;
	bool closing = status == VM_STATUS_LOCKED && !task->own;
	struct ha_attempt *attempt = closing ? attempt_of(&ha->reconciler, &task->uuid, now)
	                                     : attempt_find(&ha->reconciler, &task->uuid);
	if (!vm_status_is_down(status) || status == VM_STATUS_NO_TARGET || attempt == NULL)
		return false;
	if (status == VM_STATUS_PERMIT_WAIT || status == VM_STATUS_NEEDS_PROOF ||
	    status == VM_STATUS_SUSPENDED || status == VM_STATUS_HOST_SILENT)
		return false; /* Its new host is silent too, so the first attempt has failed. */
	if (attempt->fails_over && task->own && status != VM_STATUS_LOCKED)
		return false; /* It has moved to the master, and only libvirt's report is missing.
		               */
	if (attempt->count == 0) /* The master closes an operation on a dead host within seconds. */
		return closing && now < attempt->again_at + RETRY;
	return now < attempt->first_at + ORDER_WAIT && (task->at_boot || attempt->count == 1);
}

static bool is_about_to_leave(const struct engine_view *view, const struct ha_task *task)
{
	if (task->own || !task->armed || task->decision.status == VM_STATUS_NO_TARGET ||
	    task->decision.status == VM_STATUS_SUSPENDED ||
	    task->decision.status == VM_STATUS_HOST_SILENT)
		return false;
	return task->decision.status != VM_STATUS_PERMIT_WAIT ||
	       view->permit_wait(view->context, task->host) <= SECOND;
}

duration ha_reconcile_step(struct ha *ha, const struct engine_view *view, const struct now *now)
{
	struct ha_reconciler *r = &ha->reconciler;
	struct status_view status;
	uint32_t turn = UINT32_MAX;
	bool alert = false;
	gossip_status(ha->gossip, now, &status);
	ha_ability_update(ha, view, &status, now);
	bool own = ha->guard.count > 0 || ha->boot.state == HA_BOOT_STARTING;
	bool any = own || ha->guard.foreign_count > 0;
	bool decides = own || (any && status.self_master);
	r->task_count = 0;
	r->hosts = NULL;
	r->fast_host_fails = false;
	forget_attempts(r, now->boot);
	for (uint32_t cursor = 0;
	     decides && r->task_count < HA_MACHINES_MAX && vm_next(view, &cursor, &ha->kept);)
		r->task_count +=
		    decide(ha, view, &ha->kept.row, now, &status, &r->tasks[r->task_count]);
	qsort(r->tasks, r->task_count, sizeof *r->tasks, by_order);
	for (struct ha_task *task = r->tasks; task < r->tasks + r->task_count; task++) {
		pace(ha, task);
		if (status.master_known && ha->request_count < HA_REQUESTS_PER_STEP)
			carry_out(ha, view, task, turn, now);
		if (task->order < turn && holds_back_later_orders(ha, task, now->boot))
			turn = task->order;
		alert = alert || is_about_to_leave(view, task);
	}
	ha_status_update(ha, view, now);
	ha_maintenance_confirm(ha, view);
	bool may_fence_soon =
	    any && r->has_fence && status.members_reachable < status.members_total;
	return alert || may_fence_soon || r->fast_host_fails ? ALERT : SECOND;
}
