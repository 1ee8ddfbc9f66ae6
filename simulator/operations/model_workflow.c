/*
 * model_workflow.c: the workflows `node evacuate`, `node restore`, `vm create` and `vm adopt`, with
 * their real children. The machines are those of migration_hosts.c, and the volumes those of
 * hosts_volumes.c. The lists of children have the form that node/procedures/ gives them.
 *
 * It adds to the invariants of workflow_children.h:
 *   1. DONE means that every effect is there, and UNDONE that none is.
 *   2. No disk of a machine is missing while the machine is defined or recorded.
 *   3. A machine that fails does not stop the others.
 *   4. A change of master does not change the outcome.
 *   5. After a cancel, `vm create` is DONE or UNDONE, unless a tool has failed too.
 */
#include <string.h>

#include "actions/engine/workflow.h"
#include "actions/programs.h"
#include "actions/storage/volume_rows.h"
#include "actions/vm/ha/host_rows.h"
#include "actions/vm/vm_rows.h"
#include "proto/text/text.h"
#include "simulator/operations/migration_hosts.h"
#include "simulator/operations/workflow_children.h"

#define FORMER HOST_ID(9) /* a node that has left */
#define VOLUME_SIZE (4u << 20)
#define DRAWN_RUNS 150

enum workflow_kind { EVACUATE, RESTORE, CREATE, ADOPT };

enum machine_role {
	ABSENT,
	PLAIN,
	OFFLINE,    /* it is shut down for its move */
	FAILS,      /* its transfer breaks off, libvirt refuses it, or its volume is lost */
	UNANSWERED, /* libvirt defines it, and answers no more */
	STOPPED,    /* it was switched off after the list was made */
	REDIRECTED, /* the listed target refuses it */
	UNLISTED,   /* it was started after the list was made */
};

struct workflow_case {
	const char *name;
	enum workflow_kind kind;
	enum machine_role roles[MODEL_MACHINES_MAX];
	enum operation_state outcome; /* without a further fault */
	bool thorough;                /* every mishap is tried, even without --verb */
};

static const struct workflow_case cases[] = {
    {"create", CREATE, {PLAIN}, OPERATION_DONE, true},
    {"create-fails", CREATE, {FAILS}, OPERATION_UNDONE, true},
    {"create-unknown", CREATE, {UNANSWERED}, OPERATION_UNKNOWN, false},
    {"adopt", ADOPT, {PLAIN, PLAIN}, OPERATION_DONE, true},
    {"adopt-fails", ADOPT, {FAILS, PLAIN}, OPERATION_FAILED, false},
    {"evacuate", EVACUATE, {PLAIN, OFFLINE}, OPERATION_DONE, true},
    {"evacuate-fails", EVACUATE, {FAILS, STOPPED, REDIRECTED}, OPERATION_FAILED, false},
    {"evacuate-unlisted", EVACUATE, {PLAIN, UNLISTED}, OPERATION_FAILED, false},
    {"restore", RESTORE, {STOPPED, PLAIN}, OPERATION_DONE, true},
    {"restore-fails", RESTORE, {FAILS, PLAIN}, OPERATION_FAILED, false},
};
#define CASES (sizeof cases / sizeof cases[0])

/* Of `vm create`. The first is made with the machine. */
static const struct disk {
	const char *storage, *name;
} disks[] = {{"vms", "web"}, {"vms", "web-disk2"}, {"fast", "web-disk3"}};
#define DISKS (sizeof disks / sizeof disks[0])

struct state {
	const struct workflow_case *scenario;
	struct migration_world machines[MODEL_MACHINES_MAX];
	uint32_t count;
	struct workflow_children children;
	char list[4096];
};

static bool moves(const struct state *s)
{
	return s->scenario->kind == EVACUATE || s->scenario->kind == RESTORE;
}

/* ---- the world before ---- */

static void seed_volume(struct hosts *w, const char *name, bool lost)
{
	uint8_t value[VOLUME_ROW_MAX];
	char key[VOLUME_KEY_MAX + 1];
	struct volume_row row = {.storage = "vms",
	                         .tag = "essaim-1-ff",
	                         .node = FORMER,
	                         .size = VOLUME_SIZE,
	                         .operation = 1};
	say(row.name, sizeof row.name, "%s", name);
	volume_key(row.storage, row.name, row.node, key);
	hosts_seed_row(w, REGISTRY_VOLUME, text_bytes(key),
	               (struct bytes){value, volume_row_encode(&row, value, sizeof value)});
	if (!lost)
		host_volume_add(&w->hosts[MODEL_SOURCE], true, name, VOLUME_SIZE);
}

static void seed_machine(struct hosts *w, struct migration_world *m, enum machine_role role)
{
	static uint8_t value[VM_ROW_MAX];
	const struct state *s = w->state;
	enum workflow_kind kind = s->scenario->kind;
	struct vm_row row = {.node = kind == ADOPT ? FORMER : host_id(MODEL_SOURCE),
	                     .home = kind == RESTORE ? host_id(MODEL_TARGET) : 0,
	                     .operation = 1,
	                     .definition = text_bytes(migration_hosts_definition(m))};
	m->hosts[MODEL_SOURCE] = (struct migration_host){
	    .qemu = role == STOPPED ? QEMU_OFF : QEMU_RUNNING, .defined = true};
	say(row.name, sizeof row.name, "%s", migration_hosts_name(m));
	vm_uuid_parse(migration_hosts_uuid(m), &row.uuid);
	hosts_seed_row(w, REGISTRY_MACHINE, text_bytes(row.name),
	               (struct bytes){value, vm_row_encode(&row, value, sizeof value)});
	if (kind == ADOPT)
		seed_volume(w, row.name, role == FAILS);
}

static void seed(struct hosts *w)
{
	/* Here `armed` only gives a machine a shared disk. */
	static const struct migration_case works = {.armed = true,
	                                            .ending = {QEMU_MIGRATED, QEMU_RUNNING, true}};
	static const struct migration_case fails = {.armed = true,
	                                            .ending = {QEMU_RUNNING, QEMU_OFF, false}};
	struct state *s = w->state;
	for (s->scenario = cases; strcmp(s->scenario->name, w->plan->verb) != 0;)
		s->scenario++;
	if (!moves(s))
		hosts_volumes_seed(w);
	if (s->scenario->kind == ADOPT)
		seed_volume(w, "spare", true);
	if (s->scenario->kind == RESTORE)
		hosts_seed_evacuated(w, MODEL_TARGET);
	for (uint32_t i = 0; i < MODEL_MACHINES_MAX && s->scenario->roles[i] != ABSENT; i++) {
		enum machine_role role = s->scenario->roles[i];
		s->machines[s->count++] = (struct migration_world){
		    .scenario = role == FAILS ? &fails : &works, .number = i};
		if (s->scenario->kind != CREATE)
			seed_machine(w, &s->machines[i], role);
	}
}

/* ---- the lists of children ---- */

static json_t *add_child(json_t *children, const char *noun, const char *verb, uint32_t group,
                         json_t *arguments)
{
	json_t *child = json_pack("{s:s, s:s, s:s, s:i, s:o}", "title", verb, "noun", noun, "verb",
	                          verb, "group", (int)group, "arguments", arguments);
	json_array_append_new(children, child);
	return child;
}

static void list_moves(const struct state *s, const struct engine_request *parent, json_t *children)
{
	bool back = s->scenario->kind == RESTORE;
	add_child(children, "node", parent->verb, 0,
	          json_pack("{s:s}", "name", arguments_get(&parent->arguments, "name")));
	for (uint32_t i = 0; i < s->count; i++) {
		enum machine_role role = s->scenario->roles[i];
		if (role == UNLISTED)
			continue;
		json_t *arguments = json_pack(
		    "{s:s, s:s, s:s, s:s*}", "name", migration_hosts_name(&s->machines[i]), "to",
		    role == REDIRECTED ? "n0" : "n2", back ? "restores" : "evacuates", "yes",
		    "shutdown", role == OFFLINE ? "yes" : NULL);
		json_t *child = add_child(children, "vm", "migrate", i + 1, arguments);
		if (!back)
			json_object_set_new(child, "any_node", json_string("to"));
	}
}

static json_t *volume_arguments(const char *storage, const char *name, const char *size)
{
	return json_pack("{s:s++, s:s, s:s*}", "volume", storage, "/", name, "node", "n1", "size",
	                 size);
}

static void list_creation(json_t *children)
{
	for (const struct disk *d = disks + 1; d < disks + DISKS; d++) {
		json_t *child = add_child(children, "volume", "create", 0,
		                          volume_arguments(d->storage, d->name, "4M"));
		json_object_set_new(child, "undo",
		                    json_pack("{s:s, s:s, s:o}", "noun", "volume", "verb", "remove",
		                              "arguments",
		                              volume_arguments(d->storage, d->name, NULL)));
	}
	json_object_set_new(
	    add_child(children, "vm", "create", 0, volume_arguments("vms", "web", "4M")), "blob",
	    json_string("<domain><name>web</name><uuid>" MODEL_UUID "</uuid><devices><disk>"
	                "<source file='/srv/vms/web.raw'/></disk></devices></domain>"));
}

static void list_adoption(const struct state *s, json_t *children)
{
	for (uint32_t i = 0; i < s->count; i++) {
		const char *name = migration_hosts_name(&s->machines[i]);
		add_child(children, "volume", "adopt", i + 1, volume_arguments("vms", name, NULL));
		if (i == 0)
			json_object_set_new(add_child(children, "volume", "adopt", i + 1,
			                              volume_arguments("vms", "spare", NULL)),
			                    "optional", json_true());
		add_child(children, "vm", "reclaim", i + 1,
		          json_pack("{s:s, s:s}", "name", name, "node", "n1"));
	}
}

static duration ask(struct hosts *w, uint32_t index, struct engine_request *out)
{
	static const char *const verbs[] = {"evacuate", "restore", "create", "adopt"};
	struct state *s = w->state;
	enum workflow_kind kind = s->scenario->kind;
	json_t *children = json_array();
	json_t *list = json_pack("{s:s, s:o}", "subject", "n1", "children", children);
	say(out->noun, sizeof out->noun, moves(s) ? "node" : "vm");
	say(out->verb, sizeof out->verb, "%s", verbs[kind]);
	arguments_add(&out->arguments, moves(s) ? "name" : "node", kind == RESTORE ? "n2" : "n1");
	if (moves(s)) {
		list_moves(s, out, children);
	} else if (kind == ADOPT) {
		list_adoption(s, children);
	} else {
		arguments_add(&out->arguments, "volume", "vms/web");
		arguments_add(&out->arguments, "size", "4M");
		list_creation(children);
	}
	out->blob = (struct bytes){(const uint8_t *)s->list,
	                           json_dumpb(list, s->list, sizeof s->list, JSON_COMPACT)};
	json_decref(list);
	return 0;
}

/* ---- the hosts ---- */

/* A command that names no machine has the definition of one as its input. */
static struct migration_world *machine_of(struct state *s, const struct command_line *command)
{
	for (struct migration_world *m = s->machines; m < s->machines + s->count; m++) {
		const char *uuid = migration_hosts_uuid(m);
		for (uint32_t i = 0; i < command->word_count; i++) {
			if (strstr(command->words[i], uuid) != NULL)
				return m;
		}
		if (command->input_size > 0 &&
		    memmem(command->input, command->input_size, uuid, strlen(uuid)) != NULL)
			return m;
	}
	return NULL;
}

static void perform(struct host *h, struct process *p)
{
	struct state *s = h->world->state;
	struct migration_world *m = machine_of(s, p->command);
	if (m == NULL) {
		host_volume_tool(p, p->command);
		host_volume_effect(h, p);
		return;
	}
	const char *word = p->command->words[0];
	enum machine_role role = s->scenario->kind == CREATE ? s->scenario->roles[0] : PLAIN;
	bool defines = strcmp(word, "define") == 0;
	if (role == FAILS && defines)
		p->code = VIRT_REFUSED;
	else
		migration_hosts_perform_on(m, h, p);
	if (role == UNANSWERED && m->hosts[h->index].defined) {
		p->code = VIRT_FAILED;
		p->out[0] = '\0';
	}
}

/* n0 runs no machines. */
static bool fact(struct hosts *w, uint32_t node, struct bytes key, struct fact_view *out)
{
	const struct state *s = w->state;
	return node != 0 && migration_hosts_report(s->machines, s->count, node, key, out);
}

static void crashed(struct host *h)
{
	struct state *s = h->world->state;
	for (uint32_t i = 0; h->world->plan->unreachable && i < s->count; i++)
		s->machines[i].hosts[h->index].qemu = QEMU_OFF;
}

/* ---- the invariants ---- */

static node_id placement(const struct hosts *w, const struct migration_world *m)
{
	static alignas(16) uint8_t memory[VM_ROW_ARENA];
	struct vm_row row;
	const struct kept_row *kept =
	    hosts_find(&w->committed, REGISTRY_MACHINE, text_bytes(migration_hosts_name(m)));
	return kept != NULL && vm_row_decode(kept->value->bytes,
	                                     &(struct arena){memory, sizeof memory, 0}, &row)
	           ? row.node
	           : 0;
}

static bool is_recorded(const struct hosts *w, const char *storage, const char *name)
{
	char key[VOLUME_KEY_MAX + 1];
	volume_key(storage, name, host_id(MODEL_SOURCE), key);
	return hosts_find(&w->committed, REGISTRY_VOLUME, text_bytes(key)) != NULL;
}

/* A file that still has an operation's number counts only with `pending`. */
static bool is_on_disk(const struct hosts *w, const char *name, bool pending)
{
	const struct model_volume *list = w->hosts[MODEL_SOURCE].disk;
	for (const struct model_volume *v = list; v < list + MODEL_VOLUMES_MAX; v++) {
		if (v->used && (pending || v->pending == 0) && strcmp(v->name, name) == 0)
			return true;
	}
	return false;
}

static void check_disks(struct hosts *w, const struct migration_world *m)
{
	if (!m->hosts[MODEL_SOURCE].defined && placement(w, m) == 0)
		return;
	/* The first disk is up to the child `vm create`, which hosts_vms.c checks. */
	for (const struct disk *d = disks + 1; d < disks + DISKS; d++) {
		if (!is_on_disk(w, d->name, false) || !is_recorded(w, d->storage, d->name))
			hosts_wrong(w, "the machine exists without its disk %s", d->name);
	}
}

static void check(struct hosts *w)
{
	struct state *s = w->state;
	workflow_children_check(w, &s->children);
	for (struct migration_world *m = s->machines; m < s->machines + s->count; m++) {
		if (m->hosts[MODEL_SOURCE].qemu == QEMU_RUNNING &&
		    m->hosts[MODEL_TARGET].qemu == QEMU_RUNNING)
			hosts_wrong(w, "'%s' runs on both hosts", migration_hosts_name(m));
		if (s->scenario->kind == CREATE)
			check_disks(w, m);
		migration_hosts_write(m);
	}
}

static void check_creation(struct hosts *w, enum operation_state state)
{
	const struct migration_world *m = ((const struct state *)w->state)->machines;
	bool done = state == OPERATION_DONE;
	uint32_t parts = m->hosts[MODEL_SOURCE].defined;
	parts += placement(w, m) != 0;
	for (const struct disk *d = disks; d < disks + DISKS; d++)
		parts +=
		    (uint32_t)is_on_disk(w, d->name, !done) + is_recorded(w, d->storage, d->name);
	if ((done && parts != 2 + 2 * DISKS) || (state == OPERATION_UNDONE && parts != 0))
		hosts_wrong(w, "the creation is %s, and %u of its parts exist",
		            operation_state_name(state), parts);
}

static void check_host(struct hosts *w, enum operation_state state)
{
	const struct state *s = w->state;
	bool back = s->scenario->kind == RESTORE, done = state == OPERATION_DONE;
	bool changed = hosts_is_evacuated(w, back ? MODEL_TARGET : MODEL_SOURCE) != back;
	if ((done || state == OPERATION_UNDONE) && changed != done)
		hosts_wrong(w, "it is %s, and the host's row disagrees",
		            operation_state_name(state));
	for (uint32_t i = 0; done && !back && i < s->count; i++) {
		if (s->machines[i].hosts[MODEL_SOURCE].qemu >= QEMU_RUNNING)
			hosts_wrong(w, "the evacuation is done, and the host is not empty");
	}
}

/* Returns how many machines should have arrived, and have not. */
static uint32_t check_machines(struct hosts *w, enum operation_state state)
{
	const struct state *s = w->state;
	uint32_t missing = 0;
	for (uint32_t i = 0; i < s->count; i++) {
		const char *name = migration_hosts_name(&s->machines[i]);
		enum machine_role role = s->scenario->roles[i];
		bool arrived = placement(w, &s->machines[i]) ==
		               host_id(moves(s) ? MODEL_TARGET : MODEL_SOURCE);
		bool stays = role == STOPPED || role == UNLISTED;
		bool has_volume = is_recorded(w, "vms", name);
		if ((arrived && stays) || (state == OPERATION_UNDONE && (arrived || has_volume)))
			hosts_wrong(w, "it is %s, and '%s' was touched",
			            operation_state_name(state), name);
		if (arrived && !moves(s) && !has_volume)
			hosts_wrong(w, "'%s' was taken back without its volume", name);
		/* A machine that lost its power is off, and is passed over. */
		if (state == OPERATION_DONE && !arrived && !stays && !w->plan->unreachable)
			hosts_wrong(w, "it is done, and '%s' has not arrived", name);
		missing += !arrived && !stays && role != FAILS;
	}
	return missing;
}

static void check_end(struct hosts *w, enum operation_state state)
{
	const struct state *s = w->state;
	const struct hosts_plan *plan = w->plan;
	bool creates = s->scenario->kind == CREATE;
	uint32_t missing = creates ? 0 : check_machines(w, state);
	if (creates)
		check_creation(w, state);
	if (moves(s))
		check_host(w, state);
	if (w->clients[0].abandoned || plan->unreachable || plan->tool_percent > 0)
		return;
	bool cancelled = plan->mishap_count > 0 && plan->mishaps[0].kind == MISHAP_CANCEL;
	/* A tool that is cut off by a crash may fail its child, as a misbehaving tool does. */
	uint32_t faults = plan->tool_fault_count + w->result->crashes;
	if (!cancelled && missing > faults)
		hosts_wrong(w, "%u machines have not arrived after %u faults", missing, faults);
	if (!cancelled && faults == 0 && state != s->scenario->outcome)
		hosts_wrong(w, "it is %s without a reason", operation_state_name(state));
	if (creates && faults == 0 && state != s->scenario->outcome && state != OPERATION_DONE &&
	    state != OPERATION_UNDONE)
		hosts_wrong(w, "the creation is neither done nor undone");
}

/* ---- the plans ---- */

/* Several faults at once. Half of the runs are cancelled too. */
static bool try_drawn(struct hosts_plan plan, struct hosts_tally *tally)
{
	plan.spread = SECOND / 2;
	for (uint32_t seed = 1; seed <= DRAWN_RUNS; seed++) {
		plan.seed = seed;
		plan.crashes = 1 + seed % 3;
		plan.transfers = seed % 5;
		plan.tool_percent = seed % 7 < 2 ? 10 : 0;
		plan.loss_percent = plan.late_percent = seed % 11 < 3 ? 10 : 0;
		plan.mishap_count = seed % 2;
		plan.mishaps[0] = (struct mishap){MISHAP_CANCEL, 0, 20 + 2 * seed, 0};
		if (!hosts_try_once(&plan, tally))
			return false;
	}
	return true;
}

static bool try_case(struct hosts_plan plan, const struct workflow_case *c,
                     struct hosts_tally *tally)
{
	bool named = plan.verb != NULL;
	plan.verb = c->name;
	plan.may_be_unknown = c->outcome == OPERATION_UNKNOWN;
	if (!hosts_try_tools(&plan, false, tally) || !try_drawn(plan, tally) ||
	    ((named || c->thorough) && !hosts_try_mishaps(&plan, tally)))
		return false;
	plan.unreachable =
	    true; /* The host loses its power, for longer than a refusal is retried. */
	return !named || hosts_try_mishap(&plan, MISHAP_CRASH, 15 * SECOND, tally);
}

static void enumerate(const struct hosts_plan *base, struct hosts_tally *tally)
{
	for (const struct workflow_case *c = cases; c < cases + CASES; c++) {
		bool wanted = base->verb == NULL || strcmp(base->verb, "all") == 0 ||
		              strcmp(base->verb, c->name) == 0;
		if (wanted && !try_case(*base, c, tally))
			return;
	}
}

const struct hosts_model workflow_model = {
    .name = "workflow",
    .state_size = sizeof(struct state),
    .enumerate = enumerate,
    .seed = seed,
    .ask = ask,
    .perform = perform,
    .check_end = check_end,
    .check = check,
    .fact = fact,
    .crashed = crashed,
};
