/*
 * ha_status.c: what a host publishes about protection (proto/records/vm_status.h): the plan for its
 * own machines, and its libvirt's verdicts on the definitions of the others.
 */
#include "actions/coupling/ha_internal.h"

#include <string.h>

#define PLAN_EVERY (2 * SECOND)
#define CHECKS_PER_STEP                                                                            \
	16 /* Each decodes the reports of all hosts, and must not delay the lease. */
#define RECHECK_ACCEPTED (60 * SECOND)
#define RECHECK_REFUSED (10 * SECOND)
#define RECHECK_GAP (2 * SECOND) /* Each question starts a process. */

/* ---- this host's machines ---- */

static uint64_t mark_of(const struct placement_hosts *hosts)
{
	uint64_t mark = 1;
	for (uint32_t i = 0; i < hosts->count; i++)
		mark = mark * 31 + hosts->list[i].node.id;
	return mark;
}

/* The sets of hosts in a machine's options hold only while the list of hosts is the same. */
static void refresh_options(struct ha *ha, const struct engine_view *view,
                            const struct placement_hosts *hosts, instant now)
{
	uint64_t mark = mark_of(hosts);
	struct ha_guard *g = &ha->guard;
	uint32_t *next = &ha->status.next_machine;
	for (uint32_t i = 0, checks = 0; i < g->count && checks < CHECKS_PER_STEP; i++) {
		struct ha_machine *m = &g->list[(*next)++ % g->count];
		if ((m->hosts_mark == mark && now < m->options_at) ||
		    !vm_find(view, m->name, &ha->kept, NULL))
			continue;
		checks++;
		m->options = failover_options_of(view, hosts, &ha->kept.row, false);
		m->hosts_mark = mark;
		m->options_at = now + PLAN_EVERY;
	}
}

struct planner {
	const struct engine_view *view;
	struct placement_hosts *hosts;
	bool ignores_groups, met_group;
};

static struct vm_answer plan_machine(struct ha *ha, struct planner *p, const struct ha_task *task,
                                     const struct now *now)
{
	struct vm_answer answer = {.uuid = task->uuid, .status = task->decision.status};
	const struct ha_machine *m = ha_machine_of(ha, &task->uuid);
	const char *ignored = NULL;
	if (answer.status != VM_STATUS_UNKNOWN || m == NULL || p->hosts == NULL)
		return answer;
	p->met_group = p->met_group || m->options.apart[0] != '\0';
	failover_offer(p->hosts, m->options.accepted);
	placement_count_peers(p->view, &task->uuid, p->ignores_groups ? "" : m->options.apart);
	const struct placement_host *host = placement_best(p->hosts, m->options.memory, 0);
	if (ha->guard.maintenance.on) {
		answer.status = VM_STATUS_MAINTENANCE;
	} else if (!task->armed ||
	           (task->fast ? m->immovable : !ha_guards(ha, now, &task->uuid, &ignored))) {
		answer.status = task->armed && !task->fast && m->hosts_mark != 0 && ha->guard.good
		                    ? VM_STATUS_UNKNOWN
		                    : VM_STATUS_NOT_ARMED;
	} else if (!ha->status.has_majority) {
		answer.status = VM_STATUS_NO_MAJORITY;
	} else if (m->hosts_mark != mark_of(p->hosts)) {
		answer.status = VM_STATUS_UNKNOWN;
	} else if (host == NULL) {
		answer.status = m->options.obstacle;
	} else if (host->free_bytes < (int64_t)m->options.memory) {
		answer.status = VM_STATUS_NO_MEMORY;
	} else {
		placement_plan(&task->uuid, m->options.memory, host->node.id);
		answer = (struct vm_answer){task->uuid, VM_STATUS_PROTECTED, host->node.id};
	}
	return answer;
}

static bool differs(const struct engine_view *view, node_id self, const char *key,
                    const struct ha_fact *fact)
{
	struct bytes published = vm_fact_of(view, self, key);
	return published.size != fact->size ||
	       (fact->size > 0 && memcmp(published.data, fact->value, fact->size) != 0);
}

static void append(struct ha_fact *fact, const struct vm_answer *answer)
{
	vm_answer_encode(answer, fact->value + fact->size);
	fact->size += VM_ANSWER_SIZE;
}

/* Returns the number of machines that lack memory. */
static uint32_t plan_all(struct ha *ha, struct planner *p, const struct now *now)
{
	struct ha_reconciler *r = &ha->reconciler;
	struct ha_status *s = &ha->status;
	uint32_t lacking = 0;
	s->plan.size = s->answer_count = 0;
	for (const struct ha_task *task = r->tasks; task < r->tasks + r->task_count; task++) {
		if (!task->ha)
			continue;
		struct vm_answer answer = plan_machine(ha, p, task, now);
		struct ha_answer *kept = &s->answers[s->answer_count++];
		kept->status = answer.status;
		memcpy(kept->name, task->name, sizeof kept->name);
		append(&s->plan, &answer);
		lacking += answer.status == VM_STATUS_NO_MEMORY;
	}
	return lacking;
}

static uint32_t plan_again(struct ha *ha, struct planner *p, bool ignores_groups,
                           const struct now *now)
{
	p->hosts = placement_survey(p->view, PLACEMENT_FAILOVER);
	p->ignores_groups = ignores_groups;
	return plan_all(ha, p, now);
}

/* Keeping a group apart can leave gaps that are too small for a later machine. */
static void update_plan(struct ha *ha, const struct engine_view *view, const struct now *now)
{
	struct ha_status *s = &ha->status;
	struct planner p = {.view = view};
	if (ha->guard.count > 0) {
		p.hosts = placement_survey(view, PLACEMENT_FAILOVER);
		s->has_majority = failover_has_majority(view, ha->self);
		refresh_options(ha, view, p.hosts, now->boot);
	}
	uint32_t lacking = plan_all(ha, &p, now);
	if (lacking > 0 && p.met_group && plan_again(ha, &p, true, now) >= lacking)
		plan_again(ha, &p, false, now);
	s->plan.due = differs(view, ha->self, FACT_KEY_VM_STATUS, &s->plan);
}

const struct ha_answer *ha_answers(const struct ha *ha, uint32_t *out_count)
{
	*out_count = ha->status.answer_count;
	return ha->status.answers;
}

/* ---- the machines of other hosts ---- */

static struct ha_verdict *verdict_of(struct ha_status *s, const struct vm_uuid *uuid)
{
	for (uint32_t i = 0; i < s->verdict_count; i++) {
		if (vm_uuid_equal(&s->verdicts[i].answer.uuid, uuid))
			return &s->verdicts[i];
	}
	return NULL;
}

static void read_definitions(struct ha *ha, const struct engine_view *view)
{
	struct ha_status *s = &ha->status;
	const struct vm_row *row = &ha->kept.row;
	s->rows_changed = false;
	for (uint32_t i = 0; i < s->verdict_count; i++)
		s->verdicts[i].needed = false;
	for (uint32_t cursor = 0; vm_next(view, &cursor, &ha->kept);) {
		if (!row->restart || ha_is_self(ha, row->node))
			continue;
		struct ha_verdict *verdict = verdict_of(s, &row->uuid);
		if (verdict == NULL && s->verdict_count == HA_MACHINES_MAX)
			continue;
		uint64_t digest = vm_digest(row->definition);
		if (verdict == NULL || verdict->answer.value != digest) {
			verdict = verdict != NULL ? verdict : &s->verdicts[s->verdict_count++];
			*verdict =
			    (struct ha_verdict){.answer = {row->uuid, VM_STATUS_UNCHECKED, digest}};
		}
		verdict->needed = true;
	}
	for (uint32_t i = s->verdict_count; i-- > 0;) {
		if (!s->verdicts[i].needed)
			s->verdicts[i] = s->verdicts[--s->verdict_count];
	}
}

const struct vm_answer *ha_next_question(struct ha *ha, instant now)
{
	struct ha_status *s = &ha->status;
	struct ha_verdict *next = NULL;
	for (struct ha_verdict *v = s->verdicts; v < s->verdicts + s->verdict_count; v++)
		next = next == NULL || v->again_at < next->again_at ? v : next;
	if (!ha->guard.stands_by || next == NULL || now < next->again_at ||
	    (next->again_at != 0 && now < s->recheck_at))
		return NULL;
	s->recheck_at = now + RECHECK_GAP;
	next->again_at = now + RECHECK_GAP; /* if there is no answer */
	return &next->answer;
}

void ha_question_answered(struct ha *ha, const struct vm_answer *question, bool accepted,
                          instant now)
{
	struct ha_verdict *verdict = verdict_of(&ha->status, &question->uuid);
	if (verdict == NULL || verdict->answer.value != question->value)
		return;
	verdict->answer.status = accepted ? VM_STATUS_PROTECTED : VM_STATUS_NOT_ACCEPTED;
	verdict->again_at = now + (accepted ? RECHECK_ACCEPTED : RECHECK_REFUSED);
}

static void update_verdicts(struct ha *ha, const struct engine_view *view)
{
	struct ha_status *s = &ha->status;
	if (s->rows_changed)
		read_definitions(ha, view);
	s->accepts.size = 0;
	for (uint32_t i = 0; i < s->verdict_count; i++) {
		if (s->verdicts[i].answer.status != VM_STATUS_UNCHECKED)
			append(&s->accepts, &s->verdicts[i].answer);
	}
	s->accepts.due = differs(view, ha->self, FACT_KEY_VM_ACCEPTS, &s->accepts);
}

void ha_status_update(struct ha *ha, const struct engine_view *view, const struct now *now)
{
	struct ha_status *s = &ha->status;
	bool idle =
	    !s->rows_changed &&
	    ha->reconciler.task_count + s->verdict_count + s->plan.size + s->accepts.size == 0;
	if (idle || now->boot < s->update_at)
		return;
	s->update_at = now->boot + SECOND / 2;
	update_plan(ha, view, now);
	update_verdicts(ha, view);
}
