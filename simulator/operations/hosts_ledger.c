/*
 * hosts_ledger.c: one log that commits or refuses, and each node's rows as far as it has applied
 * it.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "simulator/operations/model.h"
#include "proto/records/inventory.h"
#include "proto/records/facts.h"
#include "proto/text/text.h"

node_id host_id(uint32_t index)
{
	return HOST_ID(index);
}

/* ---- rows ---- */

static struct kept_row *find(const struct row_store *store, enum registry_kind kind,
                             struct bytes name)
{
	for (uint32_t i = store->count; i > 0; i--) { /* what is asked for is mostly new */
		struct kept_row *row = &store->list[i - 1];
		if (row->kind == kind && row->name_size == name.size &&
		    !memcmp(row->name, name.data, name.size))
			return row;
	}
	return NULL;
}

const struct kept_row *hosts_find(const struct row_store *store, enum registry_kind kind,
                                  struct bytes name)
{
	return find(store, kind, name);
}

static void store_put(struct row_store *store, const struct registry_change *change,
                      uint64_t version)
{
	struct kept_row *row = find(store, change->row.kind, change->row.name);
	if (change->deleted) {
		if (row)
			*row = store->list[--store->count];
		return;
	}
	if (!row) {
		if (store->count == store->capacity) {
			store->capacity = store->capacity ? 2 * store->capacity : 16;
			store->list = realloc(store->list, store->capacity * sizeof(*store->list));
		}
		row = &store->list[store->count++];
		row->kind = change->row.kind;
		row->name_size = (uint32_t)change->row.name.size;
		memcpy(row->name, change->row.name.data, change->row.name.size);
	}
	row->version = version;
	row->value = &change->row;
}

/* ---- the log ---- */

static void *copy(const void *data, size_t size)
{
	if (!data)
		return NULL;
	void *out = malloc(size + 1);
	memcpy(out, data, size);
	return out;
}

static struct log_entry *entry_copy(const struct registry_transaction *t)
{
	struct log_entry *entry = calloc(1, sizeof(*entry));
	entry->epoch = t->epoch;
	entry->count = t->count;
	for (uint32_t i = 0; i < t->count; i++) {
		struct registry_change *change = &entry->changes[i];
		*change = t->changes[i];
		struct registry_row *row = &change->row;
		row->name.data = copy(row->name.data, row->name.size);
		row->bytes.data = copy(row->bytes.data, row->bytes.size);
		row->operation = copy(row->operation, sizeof(*row->operation));
		if (row->operation)
			hosts_wire_operation((struct operation_row *)row->operation);
		row->audit = copy(row->audit, sizeof(*row->audit));
		row->job = copy(row->job, sizeof(*row->job));
	}
	return entry;
}

static void entry_free(struct log_entry *entry)
{
	for (uint32_t i = 0; i < entry->count; i++) {
		struct registry_row *row = &entry->changes[i].row;
		free((void *)row->name.data);
		free((void *)row->bytes.data);
		free((void *)row->operation);
		free((void *)row->audit);
		free((void *)row->job);
	}
	free(entry);
}

void hosts_propose(struct host *h, uint64_t number, const struct registry_transaction *t)
{
	hosts_schedule(h->world, LATENCY,
	               (struct event){.kind = EVENT_COMMIT,
	                              .node = h->index,
	                              .life = h->life,
	                              .number = number,
	                              .memory = entry_copy(t)});
}

static bool as_expected(const struct hosts *w, const struct log_entry *entry)
{
	for (uint32_t i = 0; i < entry->count; i++) {
		const struct registry_change *change = &entry->changes[i];
		const struct kept_row *row =
		    find(&w->committed, change->row.kind, change->row.name);
		if (change->expected != REGISTRY_ANY &&
		    (row ? row->version : REGISTRY_ABSENT) != change->expected)
			return false;
	}
	return true;
}

static void append(struct hosts *w, struct log_entry *entry)
{
	if (w->log_count == w->log_capacity) {
		w->log_capacity = w->log_capacity ? 2 * w->log_capacity : 64;
		w->log = realloc(w->log, w->log_capacity * sizeof(struct log_entry *));
	}
	w->log[w->log_count++] = entry;
	struct registry_transaction t = {.epoch = entry->epoch, .count = entry->count};
	memcpy(t.changes, entry->changes, sizeof(t.changes));
	for (uint32_t i = 0; i < entry->count; i++)
		store_put(&w->committed, &entry->changes[i], w->log_count);
	hosts_check_commit(w, &t);
}

void hosts_seed(struct hosts *w, const struct registry_transaction *t)
{
	append(w, entry_copy(t));
}

/* Takes over the entry. False: rows had other versions, nothing was applied. */
static bool commit(struct hosts *w, uint32_t by, struct log_entry *entry)
{
	if (!as_expected(w, entry)) {
		entry_free(entry);
		return false;
	}
	append(w, entry);
	for (uint32_t i = 0; i < HOSTS_MAX; i++) {
		duration lag =
		    i == by ? 0 : LATENCY + (duration)prng_below(&w->dice, 20) * MILLISECOND;
		hosts_schedule(w, lag,
		               (struct event){.kind = EVENT_APPLY,
		                              .node = i,
		                              .life = w->hosts[i].life,
		                              .number = w->log_count});
	}
	return true;
}

/* The transactions that are still on their way to the voters come behind those that arrived. */
static void gather_rest(struct hosts *w)
{
	for (;;) {
		struct event *first = NULL;
		for (uint32_t i = 0; i < w->event_count; i++) {
			struct event *event = &w->events[i];
			const struct log_entry *entry = event->memory;
			if (event->kind == EVENT_COMMIT && entry && entry->epoch == w->epoch &&
			    (!first || event->number < first->number))
				first = event;
		}
		if (!first || w->rest_count == REST_MAX)
			return;
		w->rest[w->rest_count++] = first->memory;
		first->memory = NULL;
	}
}

/*
 * What the master before had under way, some voter may have accepted: then the next one finds it, up to some entry,
 * and commits it before it claims its own epoch (lease.md, P3). Who proposed it hears that nobody knows (P6).
 */
void hosts_find_rest(struct hosts *w)
{
	gather_rest(w);
	uint32_t found = 0;
	while (found < w->rest_count && hosts_chance(w, 70))
		w->result->found += commit(w, HOSTS_MAX, w->rest[found++]);
	while (found < w->rest_count)
		entry_free(w->rest[found++]);
	w->rest_count = 0;
}

/* Nobody but the master of that epoch commits; whether its process still lives does not matter. */
void hosts_commit(struct hosts *w, struct event *event)
{
	struct log_entry *entry = event->memory;
	enum proposal_result result = PROPOSAL_UNKNOWN;
	if (entry && w->master == event->node && entry->epoch == w->epoch)
		result = commit(w, event->node, entry) ? PROPOSAL_APPLIED : PROPOSAL_CONFLICT;
	else if (entry && w->master == HOSTS_MAX && entry->epoch == w->epoch && w->rest_count < REST_MAX)
		w->rest[w->rest_count++] = entry;
	else if (entry)
		entry_free(entry);
	event->memory = NULL;
	hosts_schedule(w, 0,
	               (struct event){.kind = EVENT_PROPOSED,
	                              .node = event->node,
	                              .life = event->life,
	                              .number = event->number,
	                              .code = result});
}

void hosts_apply(struct host *h, uint64_t index)
{
	uint32_t life = h->life;
	while (h->up && h->life == life && h->applied < index) {
		const struct log_entry *entry = h->world->log[h->applied++];
		for (uint32_t i = 0; i < entry->count; i++)
			store_put(&h->rows, &entry->changes[i], h->applied);
		for (uint32_t i = 0; i < entry->count && h->up && h->life == life; i++) {
			struct engine_input input = {.kind = ENGINE_ROW};
			input.row.deleted = entry->changes[i].deleted;
			input.row.row = entry->changes[i].row;
			input.row.row.version = h->applied;
			host_deliver(h, &input);
		}
	}
}

void hosts_seed_row(struct hosts *w, enum registry_kind kind, struct bytes name, struct bytes value)
{
	struct registry_transaction t = {.count = 1};
	t.changes[0].row = (struct registry_row){.kind = kind, .name = name, .bytes = value};
	hosts_seed(w, &t);
}

void hosts_forget(struct hosts *w)
{
	for (uint32_t i = 0; i < w->log_count; i++)
		entry_free(w->log[i]);
	for (uint32_t i = 0; i < w->rest_count; i++)
		entry_free(w->rest[i]);
	free(w->log);
	free(w->committed.list);
	for (uint32_t i = 0; i < w->event_count; i++) {
		if (w->events[i].kind == EVENT_COMMIT && w->events[i].memory)
			entry_free(w->events[i].memory);
		else
			free(w->events[i].memory);
	}
	for (uint32_t i = 0; i < HOSTS_MAX; i++)
		free(w->hosts[i].rows.list);
}

/* ---- the view ---- */

static uint64_t view_applied(void *context)
{
	return ((struct host *)context)->applied;
}

static void show(const struct kept_row *row, struct registry_row *out)
{
	*out = *row->value;
	out->version = row->version;
}

static bool view_row(void *context, enum registry_kind kind, struct bytes name,
                     struct registry_row *out)
{
	const struct kept_row *row = find(&((struct host *)context)->rows, kind, name);
	if (row)
		show(row, out);
	return row != NULL;
}

static bool view_next(void *context, enum registry_kind kind, uint32_t *cursor,
                      struct registry_row *out)
{
	const struct row_store *store = &((struct host *)context)->rows;
	while (*cursor < store->count) {
		const struct kept_row *row = &store->list[(*cursor)++];
		if (row->kind != kind)
			continue;
		show(row, out);
		return true;
	}
	return false;
}

static bool view_member(void *context, uint32_t position, struct engine_member *out)
{
	if (position >= HOSTS_MAX)
		return false;
	memset(out, 0, sizeof(*out));
	out->id = host_id(position);
	out->name[0] = 'n';
	out->name[1] = (char)('0' + position);
	const struct hosts *w = ((struct host *)context)->world;
	bool dead = !w->hosts[position].up && (hosts_die(w) || w->plan->unreachable);
	out->state = dead ? UNREACHABLE : REACHABLE; /* a daemon that only starts anew is back before anybody notices */
	out->since = dead ? w->now - w->hosts[position].died : 0;
	out->incarnation = w->hosts[position].life + w->hosts[position].up;
	return true;
}

/* No host has DRBD, and each says so: LVM is not run before that is known. */
static bool view_fact(void *context, node_id owner, struct bytes key, struct fact_view *out)
{
	struct hosts *w = ((struct host *)context)->world;
	static uint8_t value[64], memory[1024];
	const struct drbd_head none = {.state = INVENTORY_NONE};
	struct arena arena = {memory, sizeof(memory), 0};
	for (uint32_t i = 0; w->plan->vms && i < HOSTS_MAX; i++) {
		if (host_id(i) == owner && hosts_vms_fact(w, i, key, out))
			return true;
	}
	const struct hosts_model *model = w->plan->model;
	if (model && model->fact && owner - host_id(0) < HOSTS_MAX && model->fact(w, (uint32_t)(owner - host_id(0)), key, out))
		return true;
	if (bytes_are(key, FACT_KEY_HOST)) {
		*out = (struct fact_view){.owner = owner, .value = {value, host_fact_encode(&(struct host_fact){.cpus = 1}, value, sizeof(value))}};
		return true;
	}
	if (!bytes_are(key, FACT_KEY_DRBD))
		return false;
	*out = (struct fact_view){.owner = owner, .value = {value, drbd_head_encode(&none, &arena, value, sizeof(value))}};
	return true;
}

void host_view(struct host *h, struct engine_view *out)
{
	*out = (struct engine_view){.context = h, .applied = view_applied, .row = view_row, .next_row = view_next,
	                            .member = view_member, .fact = view_fact, .fence = hosts_fence,
	                            .weakened = h->world->plan->weakened};
}
