/*
 * The virtual machines of all nodes, from their facts, beside what the ledger says of those that are ours: for
 * `vm list` and `vm show`.
 *
 *     facts "vm/N" of each node --\
 *                                  by uuid --> a line for each place where a machine is, and one for each that is
 *     rows 'm' -------------------/            ours and not seen where it belongs
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "actions/backup/last_backup.h"
#include "actions/storage/disk_list.h"
#include "actions/storage/volume_rows.h"
#include "actions/vm/ha/placement_rule.h"
#include "actions/vm/history/interruption.h"
#include "actions/vm/replicas/fast_failover.h"
#include "node/body_clock.h"
#include "proto/codec/codec_registry.h"
#include "node/control/control_client.h"
#include "node/control/control_verbs.h"
#include "node/runner/engine_body.h"
#include "node/requests/storages.h"
#include "node/requests/usage.h"
#include "proto/text/text.h"
#include "node/requests/views/views_engine.h"
#include "actions/view_names.h"
#include "actions/vm/definition/vm_definition.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/ha/vm_failover.h"
#include "actions/vm/migration/vm_portable.h"
#include "actions/vm/ha/vm_wanted.h"
#include "actions/vm/vm_rows.h"
#include "actions/vm/ha/vm_since_boot.h"

#define JUST SECOND
#define LATELY (10 * SECOND) /* or somebody has only asked again how an old one ended; clocks differ */
#define UNSEEN_MAX 8 /* of which it is looked what was done last: each walks the audit */

/* What the ledger says of one, without its definition. */
struct ours {
	struct vm_row row;
	bool seen; /* on its own node */
};

/* A node that tells of its machines. */
struct teller {
	node_id id;
	char name[NAME_MAX_SIZE + 1];
	duration age, containers_age;
	uint32_t page_count;
};

/* One answer's. */
struct gathering {
	struct body *body;
	const struct gossip *g;
	struct now now;
	const char *node, *name, *tag; /* only of that node; only of that name or uuid; only with that tag; NULL: all */
	uint32_t count, capacity, more;
	struct ours *ours;
	uint32_t teller_count;
	struct teller *tellers;
	struct vm_page *page;
	struct arena arena;
	json_t *list, *nodes;
	uint32_t unseen;
	const char *just; /* the state in which the last operation left a machine, if somebody here was told so just now; else NULL */
	char just_subject[OPERATION_SUBJECT_MAX + 1];
};

/* ---- the ledger ---- */

static bool add_ours(struct gathering *a, const struct vm_row *row)
{
	if (a->count == a->capacity) {
		uint32_t capacity = a->capacity * 2 + 64;
		struct ours *more = realloc(a->ours, capacity * sizeof *more);
		if (more == NULL)
			return false;
		a->ours = more;
		a->capacity = capacity;
	}
	a->ours[a->count] = (struct ours){.row = *row};
	a->ours[a->count++].row.definition = (struct bytes){NULL, 0};
	return true;
}

static bool gather_rows(struct gathering *a)
{
	struct kv_view view;
	struct vm_row row;
	for (uint32_t cursor = 0; gossip_registry_of(a->g, REGISTRY_MACHINE, &cursor, &view);) {
		if (vm_row_decode(view.value, &a->arena, &row) &&
		    !add_ours(a, &row))
			return false;
	}
	return true;
}

static struct ours *ours_of(struct gathering *a, const struct vm_uuid *uuid)
{
	for (uint32_t i = 0; i < a->count; i++) {
		if (vm_uuid_equal(&a->ours[i].row.uuid, uuid))
			return &a->ours[i];
	}
	return NULL;
}

/* ---- what was just done ---- */

/*
 * Who was told here that a machine is stopped or started must not read otherwise with the next command: its node's word comes some
 * milliseconds later, and may be of the middle of a start.
 */
static void gather_just(struct gathering *a)
{
	static const struct {
		const char *verb;
		enum vm_state state;
	} ends[] = {{"start", VM_RUNNING}, {"resume", VM_RUNNING}, {"pause", VM_PAUSED}, {"stop", VM_OFF}, {"shutdown", VM_OFF}};
	struct registry_row row;
	instant at;
	uint64_t number = control_told(a->body->control, &at);
	if (number == 0 || a->now.boot - at > JUST || !views_audit_row(a->g, number, &row) || row.audit->state != OPERATION_DONE ||
	    row.audit->ended_wall + LATELY < a->now.wall || strcmp(row.audit->noun, "vm") != 0)
		return;
	memcpy(a->just_subject, row.audit->subject, sizeof a->just_subject);
	for (size_t i = 0; i < sizeof ends / sizeof ends[0]; i++)
		a->just = strcmp(ends[i].verb, row.audit->verb) == 0 ? vm_state_name(ends[i].state) : a->just;
}

static bool is_subject(const char *subject, const char *name, const char *node)
{
	char text[OPERATION_SUBJECT_MAX + 1]; /* as vm_plan.c has it */
	snprintf(text, sizeof text, "%s on %s", name, node);
	return strcmp(text, subject) == 0;
}

/* ---- one machine in one place ---- */

static const char *node_name(const struct gathering *a, node_id id, struct member_view *room)
{
	return gossip_member(a->g, &a->now, id, room) ? room->name : "a node that left";
}

static json_int_t age_json(duration age)
{
	return age < 0 ? -1 : (json_int_t)(age / MILLISECOND);
}

/* The declared storage that it lies on, if there is one: "fast/web". */
static void title_disk(const struct gathering *a, node_id node, const char *source, char out[DISK_TITLE_MAX + 1])
{
	struct storage_row storage;
	struct volume_row volume;
	char title[DISK_TITLE_MAX + 1];
	out[0] = '\0';
	for (uint32_t cursor = 0; disk_source_is_legal(source) && storages_next(a->g, &cursor, &storage);) {
		if (!storage_on(&storage, node) || !disk_title(&storage, source, title))
			continue;
		/* Several storages can use one volume group. The volume's record then decides. */
		const char *slash = strchr(title, '/');
		bool is_volume = slash != NULL && strlen(slash + 1) < sizeof volume.name;
		if (out[0] == '\0' || (is_volume && volume_find(engine_body_view(a->body->engine, &a->now), storage.name, slash + 1,
		                                                storage.shared ? 0 : node, &volume, NULL)))
			memcpy(out, title, sizeof title);
	}
}

static void add_disk(const struct gathering *a, node_id node, const char *target, const char *source, bool removable, json_t *list)
{
	char title[DISK_TITLE_MAX + 1];
	title_disk(a, node, source, title);
	json_array_append_new(list, json_pack("{s:s, s:s, s:s, s:b}", "target", target, "storage", title, "source", source, "removable", removable));
}

static bool is_top_image(const struct vm_need *need)
{
	return vm_need_is_disk(need) && !(need->flags & (NEED_BACKING | NEED_HISTORY));
}

/* The list of disks has only paths. Pool volumes, network disks and unknown types are in the description. */
static const char *source_of(const struct vm_seen *vm, const struct vm_disk *disk)
{
	struct vm_need need;
	for (uint32_t cursor = 0; disk->source[0] == '\0' && vm_needs_next(&vm->needs, &cursor, &need);) {
		if (strcmp(need.label, disk->target) != 0 || (need.flags & NEED_HISTORY) || need.kind == NEED_POOL_VOLUME)
			continue;
		if (!disk->removable || need.kind != NEED_DISK || !vm_state_alive(vm->state) || vm_needs_find(&vm->needs, NEED_POOL_VOLUME, NULL))
			return is_top_image(&need) ? need.source : "unknown"; /* else it was ejected from the running machine only */
	}
	return disk->source;
}

static bool is_listed(const struct vm_seen *vm, const char *target)
{
	for (uint32_t i = 0; i < vm->disk_count; i++) {
		if (strcmp(vm->disks[i].target, target) == 0)
			return true;
	}
	return false;
}

static json_t *disks_json(const struct gathering *a, node_id node, const struct vm_seen *vm)
{
	struct vm_need need;
	json_t *out = json_array();
	for (uint32_t i = 0; i < vm->disk_count; i++)
		add_disk(a, node, vm->disks[i].target, source_of(vm, &vm->disks[i]), vm->disks[i].removable, out);
	for (uint32_t cursor = 0; vm->disk_count == VM_LISTED_DISKS_MAX && vm_needs_next(&vm->needs, &cursor, &need);) {
		if (is_top_image(&need) && !is_listed(vm, need.label))
			add_disk(a, node, need.label, need.source, need.flags & NEED_REMOVABLE, out);
	}
	return out;
}

static json_t *needs_json(const struct vm_needs *needs)
{
	struct vm_need need;
	json_t *out = json_array();
	for (uint32_t cursor = 0; vm_needs_next(needs, &cursor, &need);) {
		const char *kind = vm_need_is_disk(&need) && (need.flags & NEED_BACKING) ? "backing file" : vm_need_kind_name(need.kind);
		const char *when = need.flags & NEED_LIVE ? "running" : need.flags & NEED_HISTORY ? "snapshot" : "start";
		json_array_append_new(out, json_pack("{s:s, s:s, s:s, s:s}", "kind", kind, "target", need.label, "source", need.source, "when", when));
	}
	if (needs->state == NEEDS_PARTIAL)
		json_array_append_new(out, json_pack("{s:s, s:s, s:s, s:s}", "kind", "unknown", "target", "", "source", VM_PARTIAL_REASON, "when", "start"));
	return out;
}

/* Only when one machine is asked for, because it is too costly for a list. */
static void add_details(struct gathering *a, const struct vm_seen *vm, const struct ours *ours, json_t *line)
{
	static struct vm_kept kept; /* large, and one thread */
	const struct engine_view *view = engine_body_view(a->body->engine, &a->now);
	struct step_why why;
	json_object_set_new(line, "needs", needs_json(&vm->needs));
	json_object_set_new(line, "io_error", json_boolean(vm->io_error));
	if (ours == NULL || !vm_find(view, ours->row.name, &kept, NULL))
		return;
	json_object_update_new(line, placement_json(view, &kept.row));
	json_object_set_new(line, "libvirt_name", json_string(vm->name));
	json_object_set_new(line, "edited", json_boolean(vm->digest != 0 && !vm_is_recorded(&kept.row, vm->digest, &why)));
	if (revert_refuse_interrupted(view, &kept.row, &why) != 0)
		json_object_set_new(line, "interrupted", json_string(why.text));
	if (!kept.row.restart)
		return;
	if (vm_can_fail_over(view, &kept.row, &why) && kept.row.fast_armed && !kept.row.fast)
		fast_object(view, &kept.row, &why);
	if (why.text[0] != '\0')
		json_object_set_new(line, "ha_obstacles", json_string(why.text));
}

static void add_protection(struct gathering *a, const struct vm_row *row, json_t *line)
{
	static const char *const wanted[] = {"unknown", "off", "running"};
	struct member_view host;
	struct status_view status;
	gossip_status(a->g, &a->now, &status);
	struct vm_answer answer = vm_status_of(engine_body_view(a->body->engine, &a->now), row, status.master);
	bool protected = answer.status == VM_STATUS_PROTECTED;
	json_object_update_new(line, json_pack("{s:s, s:b, s:s, s:s, s:s}", "wanted", wanted[row->wanted], "protected", protected,
	                                       "ha_status", vm_status_name(answer.status), "ha_reason", vm_status_sentence(answer.status),
	                                       "failover_to", protected ? node_name(a, answer.value, &host) : ""));
	json_object_update_new(line, json_pack("{s:s, s:s}", "failover", row->fast ? "fast" : "normal", "failover_in_effect",
	                                       row->fast_armed ? "fast" : vm_armed(row) ? "normal" : "none"));
}

/* The last report of a silent host that the machine has left since. */
static bool has_left(struct gathering *a, node_id id, const struct vm_row *row)
{
	const struct engine_view *view = engine_body_view(a->body->engine, &a->now);
	struct engine_member node;
	return id != row->node && view_member_by_id(view, id, &node) && vm_report_is_outdated(view, &node, row);
}

static json_t *bridges_json(const struct vm_seen *vm)
{
	json_t *out = json_array();
	for (uint32_t i = 0; i < vm->bridge_count; i++)
		json_array_append_new(out, json_string(vm->bridges[i]));
	return out;
}

static bool wanted(const struct gathering *a, const char *node, const char *name, const struct vm_uuid *uuid)
{
	char text[VM_UUID_TEXT];
	vm_uuid_text(uuid, text);
	return (a->node == NULL || strcmp(a->node, node) == 0) &&
	       (a->name == NULL || strcmp(a->name, name) == 0 || strcmp(a->name, text) == 0);
}

static bool tagged(const struct ours *ours, const char *tag)
{
	size_t size = strlen(tag);
	const char *at = ours == NULL ? NULL : ours->row.tags;
	while (at != NULL && (strncmp(at, tag, size) != 0 || (at[size] != ',' && at[size] != '\0'))) {
		at = strchr(at, ',');
		at += at != NULL;
	}
	return at != NULL && size > 0;
}

/* As the ledger keeps it; NULL: it cannot be read. Until the next call. */
static const struct vm_seen *defined(const struct gathering *a, const struct ours *ours)
{
	static struct vm_definition definition; /* large, and one thread */
	struct kv_view view;
	struct vm_row row;
	uint8_t room[REGISTRY_NAME_MAX + 1];
	struct arena arena = {a->arena.data, a->arena.size, 0};
	bool good = gossip_registry(a->g, registry_row_key(REGISTRY_MACHINE, text_bytes(ours->row.name), room), &view) &&
	            vm_row_decode(view.value, &arena, &row) && vm_definition_read(row.definition, &definition) == NULL;
	if (good && definition.current_cpus != 0)
		definition.vm.cpus = definition.current_cpus;
	return good ? &definition.vm : NULL;
}

/*
 * One of ours that its node does not see: as it was defined, and missing; or, if something was done with it a moment ago, as that
 * left it: its node's word is on its way.
 */
static const char *see_unseen(struct gathering *a, const char *node, const struct ours *ours, struct vm_seen *out, duration *age)
{
	char last[OPERATION_WORD_MAX + 1] = "";
	const struct vm_seen *kept = defined(a, ours);
	if (kept != NULL)
		*out = *kept;
	if (a->unseen++ < UNSEEN_MAX)
		vm_done_lately(engine_body_view(a->body->engine, &a->now), ours->row.name, &ours->row.uuid, node, a->now.wall, last);
	if (last[0] == '\0')
		return "missing";
	*age = 0;
	return vm_state_name(strcmp(last, "start") == 0 ? VM_RUNNING : strcmp(last, "pause") == 0 ? VM_PAUSED : VM_OFF);
}

/* `vm` NULL: it is ours, and `node` does not see it. */
static void add_line(struct gathering *a, node_id id, const char *node, duration age, const struct vm_seen *vm,
                     const struct ours *ours)
{
	struct member_view placed;
	struct vm_seen none = {.state = VM_OFF};
	const char *state = vm != NULL ? vm_state_name(vm->state) : "";
	const char *name = ours != NULL ? ours->row.name : vm->name;
	const struct vm_uuid *uuid = ours != NULL ? &ours->row.uuid : &vm->uuid;
	char text[VM_UUID_TEXT];
	bool by_new_name = vm != NULL && a->name != NULL && wanted(a, node, vm->name, uuid); /* after virsh domrename */
	if (!(by_new_name || wanted(a, node, name, uuid)) || (a->tag != NULL && !tagged(ours, a->tag)))
		return;
	vm_uuid_text(uuid, text);
	if (vm == NULL)
		state = see_unseen(a, node, ours, &none, &age);
	else if (ours != NULL && a->just != NULL && is_subject(a->just_subject, name, node))
		state = a->just;
	else if (ours != NULL && has_left(a, id, &ours->row))
		state = vm_state_name(VM_OFF);
	json_t *line = json_pack("{s:s, s:s, s:s, s:s, s:b, s:s, s:I}", "name", name, "node", node, "state",
	                         state, "uuid", text, "managed", ours != NULL,
	                         "placed", ours == NULL ? "" : node_name(a, ours->row.node, &placed), "age_ms",
	                         age_json(age));
	json_object_set_new(line, "kind", json_string(vm_is_container(uuid) ? "container" : "vm"));
	json_object_set_new(line, "home", json_string(ours != NULL && ours->row.home != 0 ? node_name(a, ours->row.home, &placed) : ""));
	vm = vm == NULL ? &none : vm;
	json_object_set_new(line, "memory", json_integer((json_int_t)vm->memory));
	json_object_set_new(line, "cpus", json_integer(vm->cpus));
	json_object_set_new(line, "persistent", json_boolean(vm->persistent));
	json_object_set_new(line, "template", json_boolean(ours != NULL && ours->row.is_template));
	json_object_set_new(line, "autostart", json_boolean(ours != NULL ? ours->row.autostart : vm->autostart));
	json_object_set_new(line, "order", json_integer(ours != NULL ? ours->row.order : 0));
	json_object_set_new(line, "ha", json_string(ours == NULL || !ours->row.restart ? "no" : vm_fails_over(&ours->row) ? "restart" : "not armed"));
	if (ours != NULL && ours->row.restart)
		add_protection(a, &ours->row, line);
	json_object_set_new(line, "tags", json_string(ours != NULL ? ours->row.tags : ""));
	int64_t saved = ours == NULL ? 0 : last_backup_of(engine_body_view(a->body->engine, &a->now), &ours->row.uuid).saved_seconds;
	if (saved != 0)
		json_object_set_new(line, "backup_age_seconds", json_integer(a->now.wall / SECOND - saved));
	json_object_set_new(line, "disks", disks_json(a, id, vm));
	json_object_set_new(line, "bridges", bridges_json(vm));
	const struct vm_seen *kept = a->name != NULL && ours != NULL ? defined(a, ours) : NULL;
	if (kept != NULL) /* which may have changed since it was started */
		json_object_set_new(line, "defined", json_pack("{s:I, s:i}", "memory", (json_int_t)kept->memory, "cpus", (int)kept->cpus));
	json_object_set_new(line, "saved", json_boolean(vm_needs_find(&vm->needs, NEED_SAVED_MEMORY, NULL)));
	if (a->name != NULL)
		add_details(a, vm, ours, line);
	json_array_append_new(a->list, line);
}

/* ---- one node ---- */

/* For how long what it told has been unproven: since it was heard last, or could not look any more. */
static duration age_of(const struct gathering *a, const struct member_view *owner, const struct vm_head *head)
{
	bool old = head->since_wall != 0;
	duration heard = owner->self ? 0 : owner->heard_ago, blind = old ? a->now.wall - head->since_wall : 0;
	return heard < 0 ? -1 : heard > blind ? heard : blind;
}

static void add_page(struct gathering *a, const struct teller *teller, struct bytes value)
{
	if (!vm_page_decode(value, &a->arena, a->page))
		return;
	a->more += a->page->more;
	for (uint32_t i = 0; i < a->page->count; i++) {
		struct ours *ours = ours_of(a, &a->page->list[i].uuid);
		struct member_view placed;
		if (ours != NULL && (ours->row.node == teller->id || !gossip_member(a->g, &a->now, ours->row.node, &placed)))
			ours->seen = true;
		add_line(a, teller->id, teller->name, vm_is_container(&a->page->list[i].uuid) ? teller->containers_age : teller->age,
		         &a->page->list[i], ours);
	}
}

static bool add_head(struct gathering *a, const struct fact_view *fact)
{
	struct member_view owner;
	struct vm_head head;
	if (!gossip_member(a->g, &a->now, fact->owner, &owner) || !vm_head_decode(fact->value, &a->arena, &head))
		return true;
	struct teller *more = realloc(a->tellers, (a->teller_count + 1) * sizeof *more);
	if (more == NULL)
		return false;
	a->tellers = more;
	struct teller *t = &a->tellers[a->teller_count++];
	*t = (struct teller){.id = owner.id, .age = age_of(a, &owner, &head), .page_count = head.page_count};
	t->containers_age = head.containers_seen ? age_of(a, &owner, &(struct vm_head){0}) : t->age;
	memcpy(t->name, owner.name, sizeof t->name);
	json_array_append_new(a->nodes, json_pack("{s:s, s:s, s:I, s:i}", "node", t->name, "libvirt",
	                                          inventory_state_name(head.state), "age_ms", age_json(t->age), "vms",
	                                          (int)head.vm_count));
	a->more += head.more;
	return true;
}

static const struct teller *teller_of(const struct gathering *a, node_id id)
{
	for (uint32_t i = 0; i < a->teller_count; i++) {
		if (a->tellers[i].id == id)
			return &a->tellers[i];
	}
	return NULL;
}

/* All heads, then all pages. */
static bool add_facts(struct gathering *a)
{
	struct fact_view fact;
	uint32_t number;
	for (uint32_t i = 0; gossip_fact_at(a->g, &a->now, i, &fact); i++) {
		if (!fact.tombstone && bytes_are(fact.key, FACT_KEY_VM) && !add_head(a, &fact))
			return false;
	}
	for (uint32_t i = 0; gossip_fact_at(a->g, &a->now, i, &fact); i++) {
		const struct teller *t = teller_of(a, fact.owner);
		if (t != NULL && !fact.tombstone && page_key_parse(fact.key, FACT_KEY_VM, &number) && number < t->page_count)
			add_page(a, t, fact.value);
	}
	return true;
}

/* ---- all of it ---- */

static int by_name(const void *a, const void *b)
{
	const json_t *one = *(json_t *const *)a, *other = *(json_t *const *)b;
	int order = strcmp(json_string_value(json_object_get(one, "name")), json_string_value(json_object_get(other, "name")));
	return order != 0 ? order : strcmp(json_string_value(json_object_get(one, "node")),
	                                   json_string_value(json_object_get(other, "node")));
}

static json_t *sorted(json_t *list)
{
	size_t count = json_array_size(list);
	json_t **rows = calloc(count + 1, sizeof *rows), *out = json_array();
	for (size_t i = 0; rows != NULL && i < count; i++)
		rows[i] = json_array_get(list, i);
	if (rows != NULL)
		qsort(rows, count, sizeof *rows, by_name);
	for (size_t i = 0; rows != NULL && i < count; i++)
		json_array_append(out, rows[i]);
	free(rows);
	json_decref(list);
	return out;
}

/* {"vms": […], "nodes": […], "more": N}; NULL: no memory. */
static json_t *gather(struct body *body, const char *node, const char *name, const char *tag)
{
	struct gathering a = {.body = body, .g = body->gossip, .node = node, .name = name, .tag = tag, .list = json_array(), .nodes = json_array()};
	struct member_view placed;
	a.arena = (struct arena){malloc(INVENTORY_SCRATCH), INVENTORY_SCRATCH, 0};
	a.page = malloc(sizeof *a.page);
	body_clock_read(&a.now);
	gather_just(&a);
	bool whole = a.arena.data != NULL && a.page != NULL && gather_rows(&a) && add_facts(&a);
	for (uint32_t i = 0; whole && i < a.count; i++) {
		if (!a.ours[i].seen)
			add_line(&a, a.ours[i].row.node, node_name(&a, a.ours[i].row.node, &placed), -1, NULL, &a.ours[i]);
	}
	free(a.ours);
	free(a.tellers);
	free(a.page);
	free(a.arena.data);
	json_t *out = json_pack("{s:o, s:o, s:i}", "vms", sorted(a.list), "nodes", a.nodes, "more", (int)a.more);
	if (whole)
		return out;
	json_decref(out);
	return NULL;
}

static void refuse_memory(struct client *client)
{
	client_refuse(client, 1, "essaim status", "out of memory", "the machines cannot be listed");
}

void verb_vm_list(struct client *client, const json_t *args)
{
	struct member_view member;
	const char *node = json_string_value(json_object_get(args, "node"));
	if (node != NULL && !client_find_member(client, node, &member))
		return;
	json_t *all = gather(client->body, node, NULL, json_string_value(json_object_get(args, "tag")));
	if (all == NULL)
		refuse_memory(client);
	else if (json_is_true(json_object_get(args, "wide")))
		usage_finish_machines(client, all, false);
	else
		client_done(client, all);
}

json_t *vms_called(struct body *body, const char *node, const char *name)
{
	json_t *all = gather(body, node, name, NULL), *vms = json_incref(json_object_get(all, "vms"));
	json_decref(all);
	return vms;
}

void vm_refuse_unknown(struct client *client, const char *name)
{
	struct names_near near = {.wanted = name};
	char meant[256];
	json_t *all = gather(client->body, NULL, NULL, NULL), *row;
	size_t i;
	json_array_foreach(json_object_get(all, "vms"), i, row)
		names_near_offer(&near, json_string_value(json_object_get(row, "name")));
	names_near_say(&near, meant, sizeof meant);
	json_decref(all);
	client_refuse(client, ERROR_VM_NOT_FOUND, "essaim vm list", "there is no such virtual machine", "no node has a machine called '%.100s'%s", name,
	              meant);
}

/* Every place where one of that name or uuid is. */
void verb_vm_show(struct client *client, const json_t *args)
{
	const char *name = json_string_value(json_object_get(args, "name"));
	json_t *found = gather(client->body, NULL, name == NULL ? "" : name, NULL);
	if (found == NULL)
		refuse_memory(client);
	else if (json_array_size(json_object_get(found, "vms")) == 0)
		vm_refuse_unknown(client, name == NULL ? "" : name);
	else
		usage_finish_machines(client, json_pack("{s:O}", "vms", json_object_get(found, "vms")), true);
	json_decref(found);
}
