#include "actions/vm/ha/placement.h"

#include <string.h>

#include "actions/storage/disk_steps.h"
#include "actions/vm/definition/vm_definition.h"
#include "actions/vm/ha/ability.h"
#include "actions/vm/ha/host_rows.h"
#include "actions/vm/ha/placement_rule.h"
#include "actions/vm/migration/migration.h"
#include "proto/records/facts.h"
#include "proto/text/arguments.h"
#include "proto/text/text.h"

/* Reports are not trusted to be small, and the sums must not overflow. */
#define MEMORY_MAX (UINT64_C(1) << 46)

struct counted {
	struct vm_uuid uuid;
	node_id node;
	uint64_t value;
};

struct census {
	uint32_t count;
	struct counted list[PLACEMENT_MACHINES_MAX];
};

/* All are too large for the stack. */
static struct placement_hosts survey;
static struct census running; /* as reported */
static struct census planned; /* the value is the memory that was charged */
static struct census grouped; /* the value is the digest of the group */
static bool grouped_known;
static struct vm_kept kept;

static struct counted *census_add(struct census *all, struct counted entry)
{
	if (all->count == PLACEMENT_MACHINES_MAX)
		return NULL;
	all->list[all->count] = entry;
	return &all->list[all->count++];
}

/* `node` 0: on any node. */
static struct counted *census_find(struct census *all, const struct vm_uuid *uuid, node_id node)
{
	for (struct counted *e = all->list; e < all->list + all->count; e++) {
		if ((node == 0 || e->node == node) && vm_uuid_equal(&e->uuid, uuid))
			return e;
	}
	return NULL;
}

/* ---- memory ---- */

static int64_t bounded(uint64_t memory)
{
	return (int64_t)(memory < MEMORY_MAX ? memory : MEMORY_MAX);
}

static uint64_t defined_memory(struct bytes xml)
{
	static struct vm_definition definition; /* too large for the stack */
	return vm_definition_read(xml, &definition) == NULL ? definition.vm.memory : 0;
}

uint64_t placement_memory(const struct engine_view *view, const struct vm_row *row)
{
	struct vm_seen vm;
	return vm_seen_at_home(view, row, &vm) ? vm.memory : defined_memory(row->definition);
}

struct placement_host *placement_host_of(struct placement_hosts *hosts, node_id node)
{
	for (uint32_t i = 0; i < hosts->count; i++) {
		if (hosts->list[i].node.id == node)
			return &hosts->list[i];
	}
	return NULL;
}

static void charge(struct placement_host *host, int64_t bytes)
{
	if (host != NULL && host->memory_known)
		host->free_bytes -= bytes;
}

void placement_plan(const struct vm_uuid *uuid, uint64_t memory, node_id node)
{
	struct counted plan = {*uuid, node, census_find(&running, uuid, node) != NULL ? 0 : memory};
	struct counted *earlier = census_find(&planned, uuid, 0);
	if (earlier != NULL) {
		charge(placement_host_of(&survey, earlier->node), -bounded(earlier->value));
		*earlier = plan;
	} else {
		census_add(&planned, plan);
	}
	charge(placement_host_of(&survey, node), bounded(plan.value));
}

/* ---- the survey ---- */

static bool count_running(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	if (vm_state_alive(vm->state)) {
		charge(context, bounded(vm->memory));
		census_add(&running, (struct counted){vm->uuid, node->id, 0});
	}
	return false;
}

static void read_memory(const struct engine_view *view, struct placement_host *host)
{
	alignas(16) uint8_t memory[2 * FACT_VALUE_ROOM];
	struct arena arena = {memory, sizeof memory, 0};
	struct fact_view fact;
	struct host_fact told;
	host->memory_known =
	    view->fact(view->context, host->node.id, text_bytes(FACT_KEY_HOST), &fact) &&
	    fact.value.size > 0 && host_fact_decode(fact.value, &arena, &told) &&
	    told.memory_mib > 0;
	if (host->memory_known)
		host->free_bytes = (int64_t)(told.memory_mib & UINT32_MAX) << 20;
}

static bool is_vm_verb(const struct operation_row *open, const char *verb)
{
	return strcmp(open->noun, "vm") == 0 && strcmp(open->verb, verb) == 0;
}

/* A machine that is off takes no memory where it is migrated to. */
static void count_arrival(const struct engine_view *view, const struct operation_row *open)
{
	char name[VM_NAME_MAX + 1];
	bool starts = is_vm_verb(open, "start");
	if ((!starts && !is_vm_verb(open, "migrate")) || open->undoing || open->target_count == 0 ||
	    !memo_get(open->memo, "name", name, sizeof name))
		return;
	bool runs = starts || migration_has(open->memo, MIGRATION_ACTIVE);
	node_id to = view_known_as(view, open->targets[open->target_count - 1]);
	if (vm_find(view, name, &kept, NULL))
		placement_plan(&kept.row.uuid, runs ? placement_memory(view, &kept.row) : 0, to);
}

/* A machine on existing volumes is only defined. */
static bool is_creation(const struct operation_row *open)
{
	return is_vm_verb(open, "create") || is_vm_verb(open, "define");
}

static void count_creation(const struct engine_view *view, const struct operation_row *open)
{
	if (!is_creation(open) || open->target_count == 0)
		return;
	struct placement_host *host = placement_host_of(&survey, open->targets[0]);
	if (host != NULL)
		host->off_bytes += bounded(defined_memory(
		    disks_blob_rest(&(struct step_context){.view = view, .operation = open})));
}

/* By the ledger, because a host reports a new machine late, and keeps those that failed over. */
static void count_off(const struct engine_view *view)
{
	for (uint32_t cursor = 0; vm_next(view, &cursor, &kept);) {
		const struct counted *plan = census_find(&planned, &kept.row.uuid, 0);
		node_id node = plan != NULL ? plan->node : view_known_as(view, kept.row.node);
		struct placement_host *host = placement_host_of(&survey, node);
		if (host != NULL && (plan == NULL || plan->value == 0) &&
		    census_find(&running, &kept.row.uuid, node) == NULL)
			host->off_bytes += bounded(defined_memory(kept.row.definition));
	}
}

struct placement_hosts *placement_survey(const struct engine_view *view,
                                         enum placement_purpose purpose)
{
	struct engine_member node;
	struct registry_row row;
	struct step_why ignored;
	survey.count = running.count = planned.count = grouped.count = 0;
	grouped_known = false;
	for (uint32_t i = 0; survey.count < MEMBERS_MAX && view->member(view->context, i, &node);
	     i++) {
		if (node.role == ROLE_WITNESS || vm_libvirt_of(view, node.id) != INVENTORY_SEEN)
			continue;
		/* Only a fail-over does not ask the host first, which settles a suspicion. */
		bool answers = node.state == REACHABLE ||
		               (node.state == SUSPECT && purpose != PLACEMENT_FAILOVER);
		enum ability needed =
		    purpose == PLACEMENT_FAILOVER ? ABILITY_TAKE_OVER : ABILITY_OPERATE;
		bool closed = !answers || member_lacks(view, node.id, needed) ||
		              host_takes(view, &node, &ignored) < 0;
		if (closed && purpose == PLACEMENT_FAILOVER)
			continue;
		struct placement_host *host = &survey.list[survey.count++];
		*host = (struct placement_host){.node = node, .closed = closed};
		read_memory(view, host);
		vm_walk_node(view, &node, count_running, host);
	}
	for (uint32_t cursor = 0;
	     view->next_row(view->context, REGISTRY_OPERATION, &cursor, &row);) {
		static struct operation_row open; /* The next look at a row invalidates `row`. */
		open = *row.operation;
		count_arrival(view, &open);
		if (purpose == PLACEMENT_CREATE)
			count_creation(view, &open);
	}
	if (purpose == PLACEMENT_CREATE)
		count_off(view);
	return &survey;
}

bool placement_knows(const struct engine_view *view, const char *name)
{
	char created[VM_NAME_MAX + 1];
	struct registry_row row;
	for (uint32_t cursor = 0;
	     view->next_row(view->context, REGISTRY_OPERATION, &cursor, &row);) {
		if (is_creation(row.operation) &&
		    (memo_get(row.operation->memo, "machine", created, sizeof created) ||
		     memo_get(row.operation->memo, "name", created, sizeof created)) &&
		    strcmp(created, name) == 0)
			return true;
	}
	return view->row(view->context, REGISTRY_MACHINE, text_bytes(name), &row);
}

/* ---- groups ---- */

/* Only once for a survey, and only if a machine has a group: it decodes every row. */
static void read_groups(const struct engine_view *view)
{
	const struct vm_row *row = &kept.row;
	for (uint32_t cursor = 0; !grouped_known && vm_next(view, &cursor, &kept);) {
		if (row->placement.apart[0] != '\0')
			census_add(&grouped,
			           (struct counted){row->uuid, view_known_as(view, row->node),
			                            vm_digest(text_bytes(row->placement.apart))});
	}
	grouped_known = true;
}

void placement_count_peers(const struct engine_view *view, const struct vm_uuid *uuid,
                           const char *group)
{
	for (uint32_t i = 0; i < survey.count; i++)
		survey.list[i].peers = 0;
	if (group[0] == '\0')
		return;
	uint64_t digest = vm_digest(text_bytes(group));
	read_groups(view);
	for (const struct counted *e = grouped.list; e < grouped.list + grouped.count; e++) {
		if (e->value != digest || vm_uuid_equal(&e->uuid, uuid))
			continue;
		const struct counted *plan = census_find(&planned, &e->uuid, 0);
		struct placement_host *host =
		    placement_host_of(&survey, plan != NULL ? plan->node : e->node);
		if (host != NULL)
			host->peers++;
	}
}

void placement_offer(const struct engine_view *view, const struct vm_row *row)
{
	for (struct placement_host *h = survey.list; h < survey.list + survey.count; h++)
		h->candidate = h->node.id != view_known_as(view, row->node) &&
		               placement_allows(view, row, h->node.id);
	placement_count_peers(view, &row->uuid, row->placement.apart);
}

/* ---- the choice ---- */

static bool is_better(const struct placement_host *a, const struct placement_host *b,
                      int64_t memory)
{
	bool a_fits = a->free_bytes >= memory;
	int64_t a_left = a->free_bytes - a->off_bytes;
	int64_t b_left = b->free_bytes - b->off_bytes;
	if (a->closed != b->closed)
		return b->closed;
	if (a_fits != (b->free_bytes >= memory))
		return a_fits;
	if (a->peers != b->peers)
		return a->peers < b->peers;
	return a_left != b_left ? a_left > b_left : a < b;
}

/* The best of the candidates that are worse than `after`, which may be NULL. */
static struct placement_host *best_after(struct placement_hosts *hosts,
                                         const struct placement_host *after, int64_t memory)
{
	struct placement_host *best = NULL;
	for (struct placement_host *h = hosts->list; h < hosts->list + hosts->count; h++) {
		if (h->candidate && (after == NULL || is_better(after, h, memory)) &&
		    (best == NULL || is_better(h, best, memory)))
			best = h;
	}
	return best;
}

struct placement_host *placement_best(struct placement_hosts *hosts, uint64_t memory, uint32_t skip)
{
	struct placement_host *best = NULL;
	uint32_t candidates = 0;
	for (uint32_t i = 0; i < hosts->count; i++)
		candidates += hosts->list[i].candidate;
	for (uint32_t i = 0; candidates > 0 && i <= skip % candidates; i++)
		best = best_after(hosts, best, bounded(memory));
	return best;
}

struct placement_host *placement_next(struct placement_hosts *hosts, uint64_t memory)
{
	struct placement_host *best = placement_best(hosts, memory, 0);
	if (best != NULL)
		best->candidate = false;
	return best;
}
