/*
 * ha_failover.c: the master has machines started elsewhere when their host gets no permits. A fence
 * proves at once what waiting proves later. Only the pace of the attempts is kept here, so the next
 * master finds the same work.
 */
#include "actions/coupling/ha_internal.h"

#include "actions/vm/vm_elsewhere.h"
#include "actions/vm/vm_leave.h"
#include "actions/vm/vm_replicas.h"
#include "proto/text.h"

#define WHO "master, its host being silent"
#define ALERT (100 * MILLISECOND) /* between steps, on the master and while a member is missing */
#define RETRY (5 * SECOND)        /* until the next host is tried */
#define FORGET_AFTER (60 * SECOND)
#define FENCE_RETRY (30 * SECOND)
#define STARTS_PER_STEP 16

/* NULL if there is no room. */
static struct ha_attempt *attempt_of(struct ha_failover *f, const struct vm_uuid *uuid, instant now)
{
	for (uint32_t i = 0; i < f->count;) {
		if (f->attempts[i].again_at + FORGET_AFTER < now)
			f->attempts[i] = f->attempts[--f->count];
		else if (vm_uuid_equal(&f->attempts[i].uuid, uuid))
			return &f->attempts[i];
		else
			i++;
	}
	if (f->count == VMS_MAX)
		return NULL;
	f->attempts[f->count] = (struct ha_attempt){.uuid = *uuid, .again_at = now};
	return &f->attempts[f->count++];
}

static bool any_in_doubt(const struct engine_view *view)
{
	struct engine_member member;
	for (uint32_t i = 0; view->member(view->context, i, &member); i++) {
		if (member.state == SUSPECT || member.state == REACHABILITY_UNKNOWN)
			return true;
	}
	return false;
}

/*
 * The first attempt lets the operation choose the best host, unless it might choose one that has
 * just died and wait for it. After that each reachable host gets its turn.
 */
static void start_elsewhere(struct ha *ha, const struct engine_view *view,
                            const struct vm_elsewhere *due, instant now)
{
	char host[NAME_MAX_SIZE + 1];
	struct ha_attempt *attempt = attempt_of(&ha->failover, &due->uuid, now);
	if (attempt == NULL || now < attempt->again_at ||
	    !vm_elsewhere_host(view, due->from, attempt->tried, host))
		return;
	/* A machine on DRBD has only one other host, which the operation finds. */
	bool replicated = vm_find(view, due->name, &ha->kept, NULL) &&
	                  vm_replicas_of(view, &ha->kept.row)->count > 0;
	ha_request_start(ha, WHO, due->name,
	                 replicated || (attempt->tried == 0 && !any_in_doubt(view)) ? "" : host);
	attempt->tried++;
	attempt->again_at = now + RETRY;
}

/* On a classic DRBD stack, waiting does not replace the fence. */
static bool still_needs_fence(struct ha *ha, const struct engine_view *view,
                              const struct vm_elsewhere *due)
{
	return due->reported && leave_proof_of(view, due->from) == LEAVE_NOT &&
	       vm_find(view, due->name, &ha->kept, NULL) &&
	       vm_replicas_of(view, &ha->kept.row)->on_classic_stack;
}

/* A daemon that announced its stop is being restarted, or its host is shutting down. Neither may
 * lose its power. One that crashed has until the end of its permit to restart. */
static void fence(struct ha *ha, node_id host, bool permit_over, const struct now *now)
{
	struct member_view member;
	if (!ha->failover.has_fence || now->boot < ha->failover.fence_at ||
	    !gossip_member(ha->gossip, now, host, &member) ||
	    (member.stopped && !(member.exited && permit_over)))
		return;
	ha->failover.fence_at = now->boot + FENCE_RETRY;
	ha_request(ha,
	           (struct ha_request){
		       .who = WHO, .noun = "node", .verb = "declare-dead", .option = "fence"},
	           member.name, "yes");
}

/* Finds a host that other members reach, but that has stopped machines because it does not reach
 * the master. */
static bool host_lacks_permit(const struct ha *ha, const struct now *now)
{
	struct fact_view fact;
	for (uint32_t i = 0; gossip_fact_at(ha->gossip, now, i, &fact); i++) {
		if (!fact.tombstone && bytes_are(fact.key, FACT_KEY_VM_STOPPED) &&
		    gossip_permit_wait(ha->gossip, now, fact.owner) == 0)
			return true;
	}
	return false;
}

duration ha_failover_step(struct ha *ha, const struct engine_view *view, const struct now *now)
{
	struct status_view status;
	struct vm_elsewhere due;
	gossip_status(ha->gossip, now, &status);
	bool missing = status.members_reachable < status.members_total;
	if (!status.self_master)
		return missing ? ALERT : SECOND;
	if (!missing && now->boot < ha->failover.scan_at)
		return ALERT;
	ha->failover.scan_at = now->boot + SECOND;
	if (!missing && !host_lacks_permit(ha, now))
		return ALERT;
	for (uint32_t cursor = 0;
	     ha->request_count < STARTS_PER_STEP && vm_elsewhere_next(view, &cursor, &due);) {
		if (due.free && !still_needs_fence(ha, view, &due))
			start_elsewhere(ha, view, &due, now->boot);
		else
			fence(ha, due.from, due.free, now);
	}
	return ALERT;
}
