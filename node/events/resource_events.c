#include "node/events/resource_events.h"

#include <stdlib.h>
#include <string.h>

#include "actions/engine/workflow.h"
#include "actions/vm/vm_rows.h"
#include "node/body_clock.h"
#include "node/commands/json.h"
#include "node/control/control_verbs.h"
#include "node/events/cluster_events.h"
#include "node/requests/views/views_engine.h"
#include "node/runner/engine_body.h"
#include "proto/records/volume.h"
#include "proto/text/text.h"

#define COALESCE (50 * MILLISECOND)
/* The core announces no facts. A cluster without reports of machines is looked at rarely. */
#define LOOK_EVERY (250 * MILLISECOND)
#define LOOK_EVERY_UNUSED (2 * SECOND)
#define EVENTS_PER_LOOK 64                /* Watchers need time to read a burst. */
#define REPORT_LAG (3 * SECOND)           /* A row and its host's report do not arrive together. */
#define FIRST_REPORTS_LIMIT (60 * SECOND) /* A later first report is news. */

struct resource_events {
	struct body *body;
	struct event *timer;
	struct now now;
	instant started_at; /* 0: not yet */
	bool stale, rescan;
	int budget;                                /* events that this look may still publish */
	uint64_t fingerprint;                      /* of the facts that `reports` was made from */
	uint64_t last_operation, newest_operation; /* announced, and in the ledger */
	json_t *open;                  /* the numbers of operations that have not ended */
	json_t *changed_keys;          /* of rows that must be read again */
	json_t *vm_rows, *volume_rows; /* by key; "node" is an ID */
	json_t *reports;               /* {host: {uuid: machine}} */
	json_t *awaited;       /* the members at `start` that have not sent a whole report yet */
	json_t *doubts;        /* {uuid: since when its row and the reports disagree} */
	json_t *vms, *volumes; /* as announced */
};

static void replace(json_t **place, json_t *value)
{
	json_decref(*place);
	*place = value;
}

static void look_in(struct resource_events *r, duration wait)
{
	struct timeval after;
	duration_timeval(wait, &after);
	event_add(r->timer, &after);
}

static void announce(struct resource_events *r, const char *type, json_t *fields)
{
	r->budget--;
	if (fields != NULL)
		cluster_events_resource(r->body->events, type, fields);
}

/* ---- rows ---- */

static uint64_t audit_number_of(struct bytes key)
{
	uint64_t number = 0;
	for (size_t i = 1; i < key.size; i++)
		number = number << 8 | key.data[i];
	return number;
}

static void note_row(struct resource_events *r, struct bytes key)
{
	uint8_t kind = key.size > 0 ? key.data[0] : 0;
	if (kind == REGISTRY_MACHINE || kind == REGISTRY_VOLUME)
		json_object_setn_new_nocheck(r->changed_keys, (const char *)key.data, key.size,
		                             json_true());
	else if (kind == REGISTRY_AUDIT && audit_number_of(key) > r->newest_operation)
		r->newest_operation = audit_number_of(key);
}

static void read_row(struct resource_events *r, const char *key)
{
	static struct vm_kept vm; /* large, and one thread */
	struct arena arena = {vm.memory, sizeof vm.memory, 0};
	struct volume_row volume;
	struct kv_view view;
	char uuid[VM_UUID_TEXT];
	json_object_del(key[0] == REGISTRY_MACHINE ? r->vm_rows : r->volume_rows, key);
	if (!gossip_registry(r->body->gossip, text_bytes(key), &view))
		return;
	if (key[0] == REGISTRY_MACHINE && vm_row_decode(view.value, &arena, &vm.row)) {
		vm_uuid_text(&vm.row.uuid, uuid);
		json_object_set_new(r->vm_rows, key,
		                    json_pack("{s:s, s:s, s:I}", "name", vm.row.name, "uuid", uuid,
		                              "node", (json_int_t)vm.row.node));
	} else if (key[0] == REGISTRY_VOLUME && volume_row_decode(view.value, &arena, &volume)) {
		json_object_set_new(r->volume_rows, key,
		                    json_pack("{s:s++, s:I, s:I}", "volume", volume.storage, "/",
		                              volume.name, "node", (json_int_t)volume.node, "size",
		                              (json_int_t)volume.size));
	}
}

static void read_rows(struct resource_events *r)
{
	struct kv_view view;
	const char *key;
	json_t *unused;
	if (r->rescan) {
		json_object_clear(r->vm_rows);
		json_object_clear(r->volume_rows);
		r->newest_operation = 0;
		for (uint32_t cursor = 0; gossip_registry_at(r->body->gossip, &cursor, &view);)
			note_row(r, view.key);
		if (r->last_operation > r->newest_operation) /* The ledger was restored. */
			r->last_operation = r->newest_operation;
	}
	r->rescan = false;
	json_object_foreach(r->changed_keys, key, unused)
	{
		read_row(r, key);
	}
	json_object_clear(r->changed_keys);
}

/* A copy of a cached row, with the present name of its node. */
static json_t *with_node_name(const struct gossip *g, json_t *row)
{
	node_id id = (node_id)json_number(row, "node");
	json_t *copy = json_copy(row);
	json_object_set_new(copy, "node",
	                    id != 0 ? views_name(g, gossip_known_as(g, id)) : json_null());
	return copy;
}

/* ---- operations ---- */

static void announce_operation(struct resource_events *r, const struct audit_row *a, bool end)
{
	json_t *operation = json_pack(
	    "{s:I, s:s, s:s, s:s, s:s, s:s, s:s}", "operation", (json_int_t)a->number, "noun",
	    a->noun, "verb", a->verb, "subject", a->subject, "who", a->who, "state",
	    end ? operation_state_name(a->state) : "open", "text", end ? a->text : "");
	if (workflow_parent(&a->id) != 0)
		json_object_set_new(operation, "parent",
		                    json_integer((json_int_t)workflow_parent(&a->id)));
	announce(r, end ? "operation-end" : "operation-start",
	         json_pack("{s:o}", "operation", operation));
}

static void compare_operations(struct resource_events *r)
{
	const struct gossip *g = r->body->gossip;
	struct registry_row row;
	for (size_t i = 0; i < json_array_size(r->open) && r->budget > 0;) {
		uint64_t number = (uint64_t)json_integer_value(json_array_get(r->open, i));
		bool known = views_audit_row(g, number, &row);
		if (known && row.audit->ended_wall == 0) {
			i++;
			continue;
		}
		if (known)
			announce_operation(r, row.audit, true);
		json_array_remove(r->open, i);
	}
	while (r->last_operation < r->newest_operation && r->budget > 0) {
		if (!views_audit_row(g, ++r->last_operation, &row))
			continue;
		/* An operation without steps is taken on and ended at the same instant. */
		if (row.audit->ended_wall != row.audit->asked_wall)
			announce_operation(r, row.audit, false);
		if (row.audit->ended_wall != 0)
			announce_operation(r, row.audit, true);
		else
			json_array_append_new(r->open, json_integer((json_int_t)row.audit->number));
	}
}

/* ---- machines and volumes ---- */

static bool add_reported(void *report, const struct engine_member *host, const struct vm_seen *vm)
{
	char uuid[VM_UUID_TEXT];
	vm_uuid_text(&vm->uuid, uuid);
	json_object_set_new(report, uuid,
	                    json_pack("{s:s, s:s, s:s, s:s, s:b}", "name", vm->name, "uuid", uuid,
	                              "node", host->name, "state", vm_state_name(vm->state),
	                              "managed", false));
	return false;
}

/* Returns the hosts whose report is whole. Any other report removes no machine. */
static json_t *read_reports(struct resource_events *r)
{
	const struct engine_view *view = engine_body_view(r->body->engine, &r->now);
	json_t *reports = json_object(), *whole = json_object();
	struct engine_member host;
	struct vm_head head;
	for (uint32_t i = 0; view->member(view->context, i, &host); i++) {
		json_t *report = json_object();
		if (r->started_at == 0)
			json_object_set_new(r->awaited, host.name, json_true());
		if (vm_head_of(view, host.id, &head)) {
			vm_walk_node(view, &host, add_reported, report);
			if (head.state == INVENTORY_SEEN &&
			    json_object_size(report) >= head.vm_count)
				json_object_set_new(whole, host.name, json_true());
		}
		if (json_object_get(whole, host.name) == NULL)
			json_object_update_missing(report, json_object_get(r->reports, host.name));
		json_object_set_new(reports, host.name, report);
	}
	replace(&r->reports, reports);
	return whole;
}

/* Of several copies of one machine, the one that is not off counts, or else the announced one. */
static int rank(const struct resource_events *r, const char *uuid, const json_t *vm)
{
	const char *announced = json_text(json_object_get(r->vms, uuid), "node");
	return 2 * (strcmp(json_text(vm, "state"), "off") != 0) +
	       (strcmp(json_text(vm, "node"), announced) == 0);
}

static json_t *present_vms(const struct resource_events *r, const json_t *whole)
{
	json_t *all = json_object(), *report, *vm, *row;
	const char *key, *uuid;
	json_object_foreach(r->reports, key, report)
	{
		json_object_foreach(report, uuid, vm)
		{
			const json_t *other = json_object_get(all, uuid);
			if (other == NULL || rank(r, uuid, vm) > rank(r, uuid, other))
				json_object_set(all, uuid, vm);
		}
	}
	json_object_foreach(r->vm_rows, key, row)
	{
		vm = with_node_name(r->body->gossip, row);
		uuid = json_text(row, "uuid");
		const char *host = json_text(vm, "node");
		const json_t *seen = json_object_get(json_object_get(r->reports, host), uuid);
		const json_t *before = json_object_get(r->vms, uuid);
		const char *state = seen != NULL ? json_text(seen, "state")
		                    : json_object_get(whole, host) != NULL ? "missing"
		                    : before != NULL ? json_text(before, "state")
		                                     : "unknown";
		json_object_update_new(vm,
		                       json_pack("{s:s, s:b}", "state", state, "managed", true));
		json_object_set_new(all, uuid, vm);
	}
	return all;
}

/* Takes first reports as announced, and holds back what may be only a late row or report. */
static void settle_vms(struct resource_events *r, json_t *all)
{
	json_t *doubts = json_object(), *vm;
	const char *uuid;
	void *next;
	json_object_foreach_safe(all, next, uuid, vm)
	{
		json_t *before = json_object_get(r->vms, uuid);
		bool managed = json_truth(vm, "managed");
		bool unreported =
		    before == NULL ? !managed : strcmp(json_text(before, "state"), "unknown") == 0;
		if (r->started_at == 0 ||
		    (unreported && json_object_get(r->awaited, json_text(vm, "node")) != NULL)) {
			json_object_set(r->vms, uuid, vm);
			continue;
		}
		bool doubtful = managed ? strcmp(json_text(vm, "state"), "missing") == 0
		                        : before == NULL || json_truth(before, "managed");
		if (!doubtful || json_equal(before, vm))
			continue;
		instant since = json_number(r->doubts, uuid);
		since = since != 0 ? since : r->now.boot;
		json_object_set_new(doubts, uuid, json_integer(since));
		if (r->now.boot - since < REPORT_LAG && before != NULL)
			json_object_set(all, uuid, before);
		else if (r->now.boot - since < REPORT_LAG)
			json_object_del(all, uuid);
	}
	replace(&r->doubts, doubts);
}

static json_t *present_volumes(const struct resource_events *r)
{
	json_t *all = json_object(), *row;
	char name[VOLUME_KEY_MAX + NAME_MAX_SIZE + 2];
	const char *key;
	json_object_foreach(r->volume_rows, key, row)
	{
		json_t *volume = with_node_name(r->body->gossip, row);
		snprintf(name, sizeof name, "%s@%s", json_text(volume, "volume"),
		         json_text(volume, "node"));
		json_object_set_new(all, name, volume);
	}
	return all;
}

/* Brings `announced` up to date, as far as the budget allows. Takes `present` over. */
static void compare(struct resource_events *r, const char *type, const char *field,
                    json_t *announced, json_t *present)
{
	const char *key;
	json_t *item;
	void *next;
	json_object_foreach(present, key, item)
	{
		const json_t *before = json_object_get(announced, key);
		if (r->budget <= 0 || json_equal(before, item))
			continue;
		announce(r, type,
		         json_pack("{s:s, s:O}", "change", before != NULL ? "changed" : "added",
		                   field, item));
		json_object_set(announced, key, item);
	}
	json_object_foreach_safe(announced, next, key, item)
	{
		if (r->budget <= 0 || present == NULL || json_object_get(present, key) != NULL)
			continue;
		announce(r, type, json_pack("{s:s, s:O}", "change", "removed", field, item));
		json_object_del(announced, key);
	}
	json_decref(present);
}

static void compare_vms(struct resource_events *r)
{
	json_t *whole = read_reports(r), *all = present_vms(r, whole), *unused;
	const char *host;
	if (r->started_at != 0 && r->now.boot - r->started_at > FIRST_REPORTS_LIMIT)
		json_object_clear(r->awaited);
	settle_vms(r, all);
	compare(r, "vm-change", "vm", r->vms, all);
	json_object_foreach(whole, host, unused)
	{
		json_object_del(r->awaited, host);
	}
	json_decref(whole);
}

/* ---- looking ---- */

static uint64_t reports_fingerprint(const struct resource_events *r)
{
	struct fact_view fact;
	uint64_t sum = 0;
	uint32_t page;
	for (uint32_t i = 0; gossip_fact_at(r->body->gossip, &r->now, i, &fact); i++) {
		if (!bytes_are(fact.key, FACT_KEY_VM) &&
		    !page_key_parse(fact.key, FACT_KEY_VM, &page))
			continue;
		const uint64_t words[] = {fact.incarnation, fact.version, fact.value.size};
		sum += bytes_hash((struct bytes){(const uint8_t *)words, sizeof words}, fact.owner);
	}
	return sum;
}

static void on_timer(evutil_socket_t none, short what, void *context)
{
	struct resource_events *r = context;
	body_clock_read(&r->now);
	uint64_t fingerprint = reports_fingerprint(r);
	r->budget = EVENTS_PER_LOOK;
	if (r->stale) {
		read_rows(r);
		compare(r, "volume-change", "volume", r->volumes, present_volumes(r));
	}
	if (r->stale || fingerprint != r->fingerprint || json_object_size(r->doubts) > 0)
		compare_vms(r);
	if (r->stale)
		compare_operations(r);
	r->fingerprint = fingerprint;
	r->stale = r->budget <= 0;
	look_in(r, r->stale ? COALESCE : fingerprint != 0 ? LOOK_EVERY : LOOK_EVERY_UNUSED);
}

static void look_soon(struct resource_events *r)
{
	if (r->started_at == 0 || r->stale)
		return;
	r->stale = true;
	look_in(r, COALESCE);
}

void resource_events_start(struct resource_events *r)
{
	body_clock_read(&r->now);
	const struct engine_view *view = engine_body_view(r->body->engine, &r->now);
	struct registry_row row;
	for (uint32_t cursor = 0; view->next_row(view->context, REGISTRY_OPERATION, &cursor, &row);)
		json_array_append_new(r->open, json_integer((json_int_t)row.operation->number));
	r->rescan = true;
	read_rows(r);
	r->last_operation = r->newest_operation;
	replace(&r->volumes, present_volumes(r));
	compare_vms(r);
	r->started_at = r->now.boot;
	look_soon(r);
}

void resource_events_rows(struct resource_events *r, const struct effect *effect)
{
	if (effect->kind == EFFECT_ROWS)
		r->rescan = true;
	else if (r->started_at != 0)
		note_row(r, effect->row.key);
	look_soon(r);
}

void resource_events_members(struct resource_events *r)
{
	look_soon(r);
}

struct resource_events *resource_events_create(struct body *body)
{
	struct resource_events *r = malloc(sizeof *r);
	if (r == NULL)
		return NULL;
	*r = (struct resource_events){.body = body,
	                              .timer = evtimer_new(body->base, on_timer, r),
	                              .open = json_array(),
	                              .changed_keys = json_object(),
	                              .vm_rows = json_object(),
	                              .volume_rows = json_object(),
	                              .awaited = json_object(),
	                              .vms = json_object()};
	if (r->timer != NULL)
		return r;
	resource_events_destroy(r);
	return NULL;
}

void resource_events_destroy(struct resource_events *r)
{
	if (r == NULL)
		return;
	if (r->timer != NULL)
		event_free(r->timer);
	json_t *owned[] = {r->open,    r->changed_keys, r->vm_rows, r->volume_rows, r->reports,
	                   r->awaited, r->doubts,       r->vms,     r->volumes};
	for (size_t i = 0; i < sizeof owned / sizeof owned[0]; i++)
		json_decref(owned[i]);
	free(r);
}
