/*
 * engine_locks.c: locks are the lists of open operations. Whoever finds one taken is refused ('!')
 * or waits in the queue ('~'); the queue is by number, so nobody is overtaken by who wants the
 * same.
 */
#include <string.h>

#include "actions/engine/engine_inside.h"
#include "proto/text/text.h"

static uint64_t hash_of(const char *text)
{
	uint64_t hash = text_hash(text, 0);
	return hash ? hash : 1;
}

void locks_hash(struct slot *slot)
{
	bool waits;
	const char *name;
	slot->lock_count = 0;
	for (uint32_t cursor = 0; locks_next(&slot->row.locks, &cursor, &waits, &name);) {
		if (slot->lock_count < LOCKS_PER_ROW_MAX)
			slot->locks[slot->lock_count++] = hash_of(name);
	}
}

static bool holds(const struct slot *slot, const char *wanted)
{
	bool waits;
	const char *name;
	for (uint32_t cursor = 0; locks_next(&slot->row.locks, &cursor, &waits, &name);) {
		if (!strcmp(name, wanted))
			return true;
	}
	return false;
}

/* It may have more locks than hashes, so its locks must be compared by name. */
static bool has_many_locks(const struct slot *slot)
{
	return slot->lock_count == LOCKS_PER_ROW_MAX;
}

static struct slot *holder_of(struct engine *e, const struct verb *verb, const char *name)
{
	uint64_t hash = hash_of(name);
	for (uint32_t i = 0; i < e->slot_count; i++) {
		struct slot *slot = &e->slots[i];
		if (!slot->used || (!slot->version && ENGINE_WEAKENED(e, ENGINE_WEAK_PENDING)))
			continue;
		if (slot->verb && slot->verb->brief && !verb->brief && verb->step_count)
			continue; /* it waits in the queue instead */
		if (has_many_locks(slot) && holds(slot, name))
			return slot;
		for (uint32_t l = 0; l < slot->lock_count; l++) {
			if (slot->locks[l] == hash && holds(slot, name))
				return slot;
		}
	}
	return NULL;
}

struct slot *locks_taken(struct engine *e, const struct verb *verb, const struct lock_list *list, const char **out_name)
{
	bool waits;
	const char *name;
	for (uint32_t cursor = 0; locks_next(list, &cursor, &waits, &name);) {
		struct slot *holder = waits ? NULL : holder_of(e, verb, name);
		if (holder) {
			*out_name = name;
			return holder;
		}
	}
	return NULL;
}

bool locks_exclude(const struct slot *slot, const struct lock_list *list)
{
	bool waits;
	const char *name;
	for (uint32_t cursor = 0; locks_next(list, &cursor, &waits, &name);) {
		if (!waits && holds(slot, name))
			return true;
	}
	return false;
}

/* "12 s", rounded: for sentences. */
static void say_length(duration length, char out[24])
{
	long long seconds = (long long)(length / SECOND);
	if (seconds < 120)
		say(out, 24, "%lld s", seconds);
	else if (seconds < 7200)
		say(out, 24, "%lld min", seconds / 60);
	else
		say(out, 24, "%lld h", seconds / 3600);
}

void locks_say(struct engine *e, const struct slot *holder, const char *name, struct step_why *why)
{
	const struct operation_row *row = &holder->row;
	struct engine_member member;
	bool known = view_member_by_id(e->settings.view, row->from, &member);
	char age[24], left[24];
	say_length(e->now.wall - row->asked_wall, age);
	say_length(row->deadline_wall - e->now.wall, left);
	verdict_why(
	    why, STEP_FAILED,
	    "'%s' is locked by operation %llu (%s %s), requested by %s from %s, %s ago; it ends in %s at the "
	    "latest: essaim op wait %llu",
	    name, (unsigned long long)row->number, row->noun, row->verb, row->who,
	    row->job[0] ? row->job
	    : known     ? member.name
			: "a node that left",
	    age, row->deadline_wall > e->now.wall ? left : "a moment (it is past its deadline)",
	    (unsigned long long)row->number);
}

/* Adds to the table; false: was there. */
static bool mark(struct engine *e, uint64_t hash)
{
	uint32_t at = (uint32_t)hash & e->table_mask;
	while (e->table[at] && e->table[at] != hash)
		at = (at + 1) & e->table_mask;
	if (e->table[at])
		return false;
	e->table[at] = hash;
	return true;
}

static bool marked(const struct engine *e, uint64_t hash)
{
	uint32_t at = (uint32_t)hash & e->table_mask;
	while (e->table[at] && e->table[at] != hash)
		at = (at + 1) & e->table_mask;
	return e->table[at] != 0;
}

static bool mark_all(struct engine *e, const struct slot *slot)
{
	bool free = true;
	for (uint32_t l = 0; l < slot->lock_count; l++)
		free = !marked(e, slot->locks[l]) && free;
	for (uint32_t l = 0; l < slot->lock_count; l++)
		mark(e, slot->locks[l]);
	return free;
}

static struct load *load_of(struct engine *e, node_id node)
{
	for (uint32_t i = 0; i < e->load_count; i++) {
		if (e->loads[i].node == node)
			return &e->loads[i];
	}
	e->loads[e->load_count] = (struct load){.node = node};
	return &e->loads[e->load_count++];
}

/* Copies and backups can take days. They are counted apart, so that a fail-over or a stop never waits for them. */
static uint32_t *count_for(struct engine *e, const struct operation_row *row, node_id node)
{
	struct load *load = load_of(e, node);
	return (uint64_t)row->deadline_wall - (uint64_t)row->asked_wall > OPERATION_DEADLINE ? &load->long_count : &load->count;
}

/* A node can have several positions among the targets. */
static void load_add(struct engine *e, const struct slot *slot)
{
	for (uint32_t t = 0; t < slot->row.target_count; t++) {
		uint32_t first = 0;
		while (slot->row.targets[first] != slot->row.targets[t])
			first++;
		*count_for(e, &slot->row, slot->row.targets[t]) += first == t;
	}
}

static bool node_has_room(struct engine *e, const struct slot *slot)
{
	for (uint32_t t = 0; t < slot->row.target_count; t++) {
		if (*count_for(e, &slot->row, slot->row.targets[t]) >= e->settings.running_per_node)
			return false;
	}
	return true;
}

/* One whose beginning is proposed counts as running. */
static bool waits_in_queue(const struct slot *slot)
{
	return slot->row.state == OPERATION_QUEUED && !slot->proposal;
}

static bool share_a_lock(const struct slot *a, const struct slot *b)
{
	bool waits;
	const char *name;
	for (uint32_t cursor = 0; locks_next(&a->row.locks, &cursor, &waits, &name);) {
		if (holds(b, name))
			return true;
	}
	return false;
}

bool locks_delay_other_nodes(const struct engine *e, const struct slot *slot, node_id node)
{
	for (uint32_t i = 0; i < e->ordered_count; i++) {
		const struct slot *other = &e->slots[e->ordered[i]];
		bool delayed = waits_in_queue(other) && share_a_lock(slot, other);
		for (uint32_t t = 0; t < other->row.target_count; t++)
			delayed = delayed && other->row.targets[t] != node;
		if (delayed)
			return true;
	}
	return false;
}

/* Finds the conflicts with earlier or running operations that the table of hashes cannot show. */
static bool blocked_by_name(const struct engine *e, const struct slot *slot)
{
	for (uint32_t i = 0; i < e->ordered_count; i++) {
		const struct slot *other = &e->slots[e->ordered[i]];
		bool ahead = other->row.number < slot->row.number || !waits_in_queue(other);
		if (ahead && (has_many_locks(slot) || has_many_locks(other)) && share_a_lock(slot, other))
			return true;
	}
	return false;
}

void locks_queue(struct engine *e, void (*begin)(struct engine *e, struct slot *slot))
{
	if (e->ordered_count == 0)
		return;
	memset(e->table, 0, sizeof(*e->table) * (e->table_mask + 1));
	e->load_count = 0;
	for (uint32_t i = 0; i < e->ordered_count; i++) {
		const struct slot *slot = &e->slots[e->ordered[i]];
		if (!waits_in_queue(slot)) {
			mark_all(e, slot);
			load_add(e, slot);
		}
	}
	for (uint32_t i = 0; i < e->ordered_count; i++) {
		struct slot *slot = &e->slots[e->ordered[i]];
		if (!waits_in_queue(slot) || !mark_all(e, slot) || slot->cancel)
			continue;
		if (node_has_room(e, slot) && output_room(e, TURN_EFFECTS, TURN_BYTES) && !blocked_by_name(e, slot)) {
			begin(e, slot);
			load_add(e, slot);
		}
	}
}
