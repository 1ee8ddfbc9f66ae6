/*
 * hosts_vms.c: the verbs of virtual machines (actions/vm/verb_vm.c) among hosts that fail: a driver that is a model, and
 * what must hold of the machines, in true time.
 *
 *     one verb:  'web' is ours, placed on n1 and in the state that the verb begins with
 *     resize:    `vm set` gives it more memory
 *     evacuate, restore: its host is given no machines any more, and gets them again
 *     on, away:  it is started on n2; away: it runs, and is shut down first
 *     contest:   at nearly one moment it is started, forgotten, defined on n2 and started there, by several people
 *     moves:     at nearly one moment it is started on each of the hosts, and switched off, by several people
 *     dead:      its host dies, is declared dead and comes back, while the machine is started elsewhere, and by the
 *                host itself after its boot
 *     fence:     nobody hears its host, where it runs on until a fence switches that off; then as "dead"
 *     boot:      its host has booted and asks for its start again and again, while people switch it off
 *
 *                (start, with an even seed: libvirt has lost it)
 *     With an even seed the hosts describe their machines, so a start has its revised steps, and a machine that moves has a TPM.
 *
 * What must hold
 *   1. No machine ever runs in two places, and none is started where the committed ledger does not place it.
 *   2. It is placed only where its disk is.
 *   3. One boot starts it once.
 *   4. One verb: DONE: the machine is as the verb says, and so is its row. UNDONE: both are as before.
 *   5. It starts only with the newest copy of its TPM state.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "actions/vm/driver.h"
#include "actions/vm/ha/host_rows.h"
#include "simulator/operations/hosts_inside.h"
#include "actions/programs.h"
#include "proto/records/storage.h"
#include "proto/text/text.h"
#include "actions/vm/vm_rows.h"
#include "actions/vm/ha/vm_since_boot.h"
#include "actions/vm/definition/vm_definition.h"

#define UUID "11111111-1111-4111-8111-111111111111"
#define AT 1 /* the host that it is placed on */

/* It lies on a shared folder, which n0 does not have. */
#define DISK "/srv/net/web.raw"
static const char definition[] = "<domain><name>web</name><uuid>" UUID "</uuid><memory>1024</memory><devices><disk device='disk'>"
				 "<source file='" DISK "'/></disk></devices></domain>";
#define CHANGED "<title>changed</title>" /* by virsh: `keep` */
static const char changed[] = "<domain><name>web</name><uuid>" UUID "</uuid>" CHANGED "<memory>1024</memory></domain>";
/* As above, with twice the memory. */
static const char resized[] = "<domain><name>web</name><uuid>" UUID "</uuid><memory>2048</memory><devices><disk device='disk'>"
			      "<source file='" DISK "'/></disk></devices></domain>";
static const struct storage_row shared = {
	.name = "net", .type = STORAGE_DIR, .shared = true, .path = "/srv/net", .node_count = 2, .nodes = {HOST_ID(1), HOST_ID(2)}};
/* Of `create`: its uuid is made by the operation, and its disk, with it. */
#define WITH_DISK(path) "<domain><name>new</name><devices><disk><source file='" path "'/></disk></devices></domain>"

/* ---- what the ledger says, in true time ---- */

static bool row_of(struct hosts *w, const char *name, struct vm_row *out)
{
	static _Alignas(16) uint8_t memory[VM_ROW_ARENA];
	struct arena arena = {memory, sizeof(memory), 0};
	const struct kept_row *row = hosts_find(&w->committed, REGISTRY_MACHINE, text_bytes(name));
	return row && vm_row_decode(row->value->bytes, &arena, out);
}

static bool is(const struct hosts *w, const char *verb)
{
	return !strcmp(w->plan->verb, verb);
}

/* The guest is asked, or its button pressed: nothing tells afterwards whether that was done. */
bool hosts_vms_nudges(const struct hosts *w)
{
	return w->plan->vms && (is(w, "reboot") || is(w, "reset"));
}

static bool is_emptied(const struct hosts *w)
{
	return is(w, "evacuate") || is(w, "restore");
}

static bool row_now(struct hosts *w, struct vm_row *out)
{
	return row_of(w, "web", out);
}

/* Do people start it elsewhere? */
static bool goes_elsewhere(const struct hosts *w)
{
	return is(w, "on") || is(w, "away") || is(w, "moves") || is_emptied(w) || hosts_die(w);
}

static bool describes(const struct hosts *w)
{
	return w->plan->seed % 2 == 0;
}

static bool has_tpm(const struct hosts *w)
{
	return describes(w) && (is(w, "on") || is(w, "away") || is(w, "moves"));
}

void hosts_vms_placed(struct hosts *w, const struct registry_row *row)
{
	static _Alignas(16) uint8_t memory[VM_ROW_ARENA];
	struct arena arena = {memory, sizeof(memory), 0};
	struct vm_row vm;
	if (goes_elsewhere(w) && vm_row_decode(row->bytes, &arena, &vm) && !storage_on(&shared, vm.node))
		hosts_wrong(w, "'%s' is placed on n%u, which does not have its disk", vm.name, (unsigned)(vm.node - host_id(0)));
}

void hosts_vms_started(struct host *h)
{
	struct hosts *w = h->world;
	struct vm_row row;
	if (h->vm.starts++ && is(w, "boot"))
		hosts_wrong(w, "one boot has started 'web' %u times", h->vm.starts);
	w->result->freed += hosts_die(w) && !w->hosts[AT].up;
	for (uint32_t i = 0; i < HOSTS_MAX; i++) {
		if (i != h->index && vm_state_alive(w->hosts[i].vm.state))
			hosts_wrong(w, "'web' is started on n%u, and runs on n%u", h->index, i);
		if (has_tpm(w) && w->hosts[i].vm.tpm > h->vm.tpm)
			hosts_wrong(w, "'web' is started on n%u, and n%u has a newer TPM state", h->index, i);
	}
	h->vm.tpm++;
	if (!row_now(w, &row) || row.node != host_id(h->index))
		hosts_wrong(w, "'web' is started on n%u, where it is not placed", h->index);
}

/* ---- the driver ---- */

static int define(struct host *h)
{
	h->vm.defined = true;
	return VIRT_DONE;
}

static int undefine(struct host *h)
{
	if (vm_state_alive(h->vm.state))
		return VIRT_REFUSED;
	h->vm.defined = h->vm.autostart = false;
	return VIRT_DONE;
}

static int start(struct host *h)
{
	if (!h->vm.defined)
		return VIRT_MISSING;
	if (vm_state_alive(h->vm.state))
		return h->vm.state == VM_RUNNING ? VIRT_DONE : VIRT_REFUSED;
	hosts_vms_started(h);
	h->vm.state = VM_RUNNING;
	hosts_fence_check(h->world);
	return VIRT_DONE;
}

static int switch_off(struct host *h)
{
	if (!vm_state_alive(h->vm.state))
		return VIRT_REFUSED;
	h->vm.state = VM_OFF;
	return VIRT_DONE;
}

static int pause_it(struct host *h)
{
	if (h->vm.state != VM_RUNNING)
		return VIRT_REFUSED;
	h->vm.state = VM_PAUSED;
	return VIRT_DONE;
}

static int resume(struct host *h)
{
	if (h->vm.state != VM_PAUSED)
		return VIRT_REFUSED;
	h->vm.state = VM_RUNNING;
	return VIRT_DONE;
}

static int make_manual(struct host *h)
{
	h->vm.autostart = false;
	return VIRT_DONE;
}

static int make_automatic(struct host *h)
{
	h->vm.autostart = true;
	return VIRT_DONE;
}

static int look(struct host *h)
{
	return VIRT_DONE;
}

static int import(struct host *h, const char *node)
{
	node_id id = 0;
	node_id_parse(node, &id);
	const struct host *from = &h->world->hosts[id - host_id(0)];
	if (!from->up || !from->vm.defined || vm_state_alive(from->vm.state) || vm_state_alive(h->vm.state))
		return VIRT_REFUSED;
	h->vm.tpm = from->vm.tpm;
	return VIRT_DONE;
}

static const struct {
	const char *word;
	int (*run)(struct host *h);
} words[] = {
	{"show", look}, {"accept", look}, {"define", define}, {"undefine", undefine}, {"start", start}, {"shutdown", switch_off},
	{"stop", switch_off}, {"pause", pause_it}, {"resume", resume}, {"manual", make_manual}, {"automatic", make_automatic},
	{"reboot", look}, {"reset", look}, {"describe", look}, {"release", undefine},
	{"rename", look}, /* its name: host_vm_effect */
};

static void see(const struct host *h, struct vm_seen *out)
{
	memset(out, 0, sizeof(*out));
	vm_uuid_parse(UUID, &out->uuid);
	say(out->name, sizeof(out->name), h->vm.renamed ? "shop" : "web");
	out->state = h->vm.state;
	out->persistent = true;
	out->autostart = h->vm.autostart;
	out->disk_count = 1;
	say(out->disks[0].source, sizeof(out->disks[0].source), "%s", DISK);
	if (!describes(h->world))
		return;
	out->digest = vm_digest(text_bytes(definition));
	out->needs.state = NEEDS_RESOLVED;
	vm_needs_add(&out->needs, &(struct vm_need){NEED_DISK, 0, "", DISK});
	if (has_tpm(h->world))
		vm_needs_add(&out->needs, &(struct vm_need){NEED_TPM, 0, "", "/var/lib/tpm"});
}

void host_vm_effect(struct host *h, struct process *p)
{
	struct vm_seen vm;
	if (!strcmp(p->words[0], "run")) {
		hosts_fenced(h->world);
		return;
	}
	if (!strcmp(p->words[0], "import")) {
		p->code = import(h, p->words[2]);
		return;
	}
	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
		if (strcmp(words[i].word, p->words[0]))
			continue;
		bool ran = vm_state_alive(h->vm.state);
		p->code = !strcmp(p->words[0], "define") && !strcmp(p->words[2], "anew") ? undefine(h) : VIRT_DONE;
		p->code = p->code == VIRT_DONE ? words[i].run(h) : p->code;
		if (!strcmp(p->words[0], "define"))
			h->vm.memory = p->memory;
		if (!ran && h->vm.state == VM_RUNNING && p->behaviour != TOOL_WORKS)
			h->vm.state = VM_PAUSED; /* libvirt went away before it let the machine run */
		if (!strcmp(p->words[0], "rename"))
			h->vm.renamed = !strcmp(p->words[2], "shop");
		see(h, &vm);
		if (!h->vm.defined && strcmp(p->words[0], "accept"))
			say(p->out, sizeof(p->out), "{}");
		else
			assert(driver_write(&vm, p->out, sizeof(p->out)));
		return;
	}
	hosts_wrong(h->world, "no driver knows the word '%s'", p->words[0]);
}

/* ---- what the nodes tell of their machines ---- */

/* The shared folder, with its marker. */
static size_t see_folder(const struct hosts *w, uint32_t node, struct arena *scratch, uint8_t *value, size_t room)
{
	static struct dirs_seen dirs;
	dirs.count = goes_elsewhere(w) && storage_on(&shared, host_id(node));
	dirs.list[0] = (struct dir_seen){.kind = DIR_FOLDER, .state = INVENTORY_SEEN, .mounted = true, .writable = true};
	say(dirs.list[0].storage, sizeof(dirs.list[0].storage), "%s", shared.name);
	say(dirs.list[0].path, sizeof(dirs.list[0].path), "%s", shared.path);
	storage_id_text(&shared.id, dirs.list[0].marker);
	return dirs_encode(&dirs, scratch, value, room);
}

bool hosts_vms_fact(struct hosts *w, uint32_t node, struct bytes key, struct fact_view *out)
{
	static uint8_t value[4096];
	static _Alignas(16) uint8_t memory[INVENTORY_SCRATCH];
	static struct vm_page page;
	struct arena scratch = {memory, sizeof(memory), 0};
	const struct host *h = &w->hosts[node];
	struct vm_head head = {.state = INVENTORY_SEEN, .page_count = 1, .vm_count = h->vm.defined, .describes = describes(w)};
	size_t size = 0;
	page.count = h->vm.defined;
	see(h, &page.list[0]);
	if (bytes_are(key, FACT_KEY_VM))
		size = vm_head_encode(&head, value, sizeof(value));
	else if (bytes_are(key, FACT_KEY_VM "/0"))
		size = vm_page_encode(&page, &scratch, value, sizeof(value));
	else if (bytes_are(key, FACT_KEY_DIRS))
		size = see_folder(w, node, &scratch, value, sizeof(value));
	*out = (struct fact_view){.owner = host_id(node), .key = key, .value = {value, size}};
	if (!h->up)
		out->age = w->now - h->died + SECOND;
	return size > 0;
}

/* ---- the world before ---- */

/* Several people at one machine. */
static bool many(const struct hosts *w)
{
	return is(w, "contest") || is(w, "boot") || is(w, "moves") || hosts_die(w);
}

static enum vm_state state_before(const struct hosts *w)
{
	if (is(w, "resume"))
		return VM_PAUSED;
	return hosts_die(w) || is_emptied(w) || hosts_vms_nudges(w) || is(w, "away") || is(w, "shutdown") || is(w, "stop") || is(w, "pause") ? VM_RUNNING : VM_OFF;
}

/* Is its host given no machines? */
bool hosts_is_evacuated(struct hosts *w, uint32_t node)
{
	static _Alignas(16) uint8_t memory[1024];
	struct arena arena = {memory, sizeof(memory), 0};
	uint8_t name[HOST_NAME_SIZE];
	struct host_row row;
	host_name(host_id(node), name);
	const struct kept_row *kept = hosts_find(&w->committed, REGISTRY_HOST, (struct bytes){name, sizeof(name)});
	return kept && host_row_decode(kept->value->bytes, &arena, &row) && row.evacuated;
}

void hosts_seed_evacuated(struct hosts *w, uint32_t node)
{
	static uint8_t value[256], name[HOST_NAME_SIZE];
	const struct host_row row = {.node = host_id(node), .evacuated = true, .evacuated_wall = 1};
	struct registry_transaction t = {.count = 1};
	host_name(row.node, name);
	t.changes[0].expected = REGISTRY_ABSENT;
	t.changes[0].row = (struct registry_row){.kind = REGISTRY_HOST, .name = {name, sizeof(name)},
	                                         .bytes = {value, host_row_encode(&row, value, sizeof(value))}};
	hosts_seed(w, &t);
}

void hosts_vms_seed(struct hosts *w)
{
	static uint8_t value[VM_ROW_MAX];
	struct vm_row row = {.name = "web", .node = host_id(AT), .operation = 1, .definition = text_bytes(definition)};
	struct registry_transaction t = {.count = 1};
	if (is(w, "define") || is(w, "create"))
		return;
	if (goes_elsewhere(w)) {
		t.changes[0].expected = REGISTRY_ABSENT;
		t.changes[0].row = (struct registry_row){.kind = REGISTRY_STORAGE, .name = text_bytes(shared.name),
		                                         .bytes = {value, storage_row_encode(&shared, value, sizeof(value))}};
		hosts_seed(w, &t);
	}
	vm_uuid_parse(UUID, &row.uuid);
	t.changes[0].expected = REGISTRY_ABSENT;
	t.changes[0].row = (struct registry_row){.kind = REGISTRY_MACHINE, .name = text_bytes("web"),
	                                         .bytes = {value, vm_row_encode(&row, value, sizeof(value))}};
	hosts_seed(w, &t);
	if (is(w, "restore"))
		hosts_seed_evacuated(w, AT);
	w->hosts[AT].vm = (struct model_vm){.defined = !is(w, "start") || w->plan->seed % 2, .state = state_before(w), .memory = 1024 * 1024, .tpm = 1};
}

static duration ask_create(struct hosts *w, struct engine_request *out)
{
	bool files = w->plan->files;
	say(out->noun, sizeof(out->noun), "vm");
	say(out->verb, sizeof(out->verb), "create");
	arguments_add(&out->arguments, "volume", files ? "vms/new" : "fast/new");
	arguments_add(&out->arguments, "size", "20M");
	arguments_add(&out->arguments, "node", "n1");
	out->blob = text_bytes(files ? WITH_DISK("/srv/vms/new.raw") : WITH_DISK("/dev/vg0/new"));
	return 0;
}

/* What is to change of 'web'. */
static void say_what(const struct hosts *w, struct engine_request *out)
{
	if (is(w, "rename"))
		arguments_add(&out->arguments, "new", "shop");
	if (is(w, "set"))
		arguments_add(&out->arguments, "tags", "prod");
	if (is(w, "resize"))
		arguments_add(&out->arguments, "memory", "2M"), out->blob = text_bytes(resized);
	if (is(w, "keep"))
		out->blob = text_bytes(changed);
}

/* The so manieth request; when it comes. */
duration hosts_vms_ask(struct hosts *w, uint32_t index, struct engine_request *out)
{
	static const char *const contest[] = {"start", "undefine", "define", "start", "stop"};
	const char *verb = is(w, "contest") ? contest[index % 5] : w->plan->verb;
	if (is(w, "boot"))
		verb = index % 2 ? "stop" : "start";
	if (is(w, "boot") && index % 2 == 0)
		vm_boot_asks("1", out->who), out->from = host_id(AT);
	if (is(w, "create"))
		return ask_create(w, out);
	if (hosts_die(w))
		return hosts_dead_ask(w, index, out);
	if (is_emptied(w)) {
		say(out->noun, sizeof(out->noun), "node");
		say(out->verb, sizeof(out->verb), "%s", verb);
		arguments_add(&out->arguments, "name", "n1");
		return 0;
	}
	if (is(w, "moves"))
		verb = index % 3 == 2 ? "stop" : "start";
	say(out->noun, sizeof(out->noun), "vm");
	say(out->verb, sizeof(out->verb), "%s", is(w, "on") || is(w, "away") ? "start" : is(w, "resize") ? "set" : verb);
	if (is(w, "on") || is(w, "away"))
		arguments_add(&out->arguments, "on", "n2");
	if (is(w, "away"))
		arguments_add(&out->arguments, "shutdown", "yes");
	if (is(w, "moves") && index % 2)
		arguments_add(&out->arguments, "shutdown", "yes");
	if (is(w, "moves") && index % 3 != 2)
		arguments_add(&out->arguments, "on", (const char *[]){"n0", "n1", "n2"}[prng_below(&w->dice, HOSTS_MAX)]);
	if (strcmp(verb, "define")) {
		arguments_add(&out->arguments, "name", "web");
		say_what(w, out);
	} else {
		arguments_add(&out->arguments, "node", is(w, "contest") ? "n2" : "n1");
		out->blob = text_bytes(definition);
	}
	return many(w) ? (duration)prng_below(&w->dice, 400) * MILLISECOND : 0;
}

/* ---- the world after ---- */

static void expect(struct hosts *w, enum operation_state state, bool defined, bool listed, enum vm_state wanted)
{
	const struct model_vm *vm = &w->hosts[AT].vm;
	struct vm_row row;
	bool is_listed = row_now(w, &row), either = is(w, "start") && state != OPERATION_DONE; /* being defined there does no harm */
	if ((vm->defined != defined && !either) || is_listed != listed || vm->state != wanted)
		hosts_wrong(w, "%s is %s: 'web' is %s, %s and %s", w->plan->verb, operation_state_name(state), vm_state_name(vm->state),
		            vm->defined ? "defined" : "not defined", is_listed ? "recorded" : "not recorded");
}

/* Both it and its disk, or neither. */
static void check_create(struct hosts *w, enum operation_state state)
{
	struct vm_row row;
	bool done = state == OPERATION_DONE, listed = row_of(w, "new", &row);
	if (!done && state != OPERATION_UNDONE)
		return;
	if (w->hosts[AT].vm.defined != done || listed != done)
		hosts_wrong(w, "create is %s: the machine is %s and %s", operation_state_name(state),
		            w->hosts[AT].vm.defined ? "defined" : "not defined", listed ? "recorded" : "not recorded");
	hosts_volumes_check(w, state);
}

/* The row, the machine and its definition have one name. */
static void check_rename(struct hosts *w, enum operation_state state)
{
	struct vm_row row;
	bool done = state == OPERATION_DONE;
	if (!done && state != OPERATION_UNDONE)
		return;
	if (row_of(w, "web", &row) == done || row_of(w, "shop", &row) != done || w->hosts[AT].vm.renamed != done ||
	    (done && !memmem(row.definition.data, row.definition.size, "<name>shop<", 11)))
		hosts_wrong(w, "rename is %s: in libvirt it is '%s'", operation_state_name(state), w->hosts[AT].vm.renamed ? "shop" : "web");
}

/* It runs at its new place and is known there alone, or all is as before. */
static void check_on(struct hosts *w, enum operation_state state)
{
	struct vm_row row = {.node = 0};
	bool done = state == OPERATION_DONE;
	const struct model_vm *now = &w->hosts[done ? 2 : AT].vm, *other = &w->hosts[done ? AT : 2].vm;
	if (!done && state != OPERATION_UNDONE)
		return;
	if (!row_now(w, &row) || row.node != host_id(done ? 2 : AT) || !now->defined || other->defined || vm_state_alive(other->state) ||
	    now->state != (done ? VM_RUNNING : state_before(w)))
		hosts_wrong(w, "start on n2 is %s: 'web' is placed on n%u; on n%u it is %s and %s, on n%u %s and %s", operation_state_name(state),
		            (unsigned)(row.node - host_id(0)), AT, w->hosts[AT].vm.defined ? "defined" : "not defined",
		            vm_state_name(w->hosts[AT].vm.state), 2, w->hosts[2].vm.defined ? "defined" : "not defined",
		            vm_state_name(w->hosts[2].vm.state));
}

/* Its libvirt and the ledger have the same. */
static void check_resized(struct hosts *w, bool done)
{
	static struct vm_definition kept;
	uint64_t wanted = done ? 2048 * 1024 : 1024 * 1024, there = w->hosts[AT].vm.memory;
	struct vm_row row;
	if (!row_now(w, &row) || vm_definition_read(row.definition, &kept) || kept.vm.memory != wanted || there != wanted)
		hosts_wrong(w, "resize is %s: its libvirt has %llu KiB and the ledger %llu", done ? "done" : "undone", (unsigned long long)there / 1024,
		            (unsigned long long)kept.vm.memory / 1024);
}

void hosts_vms_check(struct hosts *w, enum operation_state state)
{
	if (is(w, "on") || is(w, "away")) {
		check_on(w, state);
		return;
	}
	if (is_emptied(w) && (state == OPERATION_DONE || state == OPERATION_UNDONE) &&
	    hosts_is_evacuated(w, AT) != (is(w, "evacuate") == (state == OPERATION_DONE)))
		hosts_wrong(w, "%s is %s, and its host is %s", w->plan->verb, operation_state_name(state), hosts_is_evacuated(w, AT) ? "evacuated" : "not");
	if (is(w, "create") || is(w, "rename")) {
		(is(w, "create") ? check_create : check_rename)(w, state);
		return;
	}

	bool done = state == OPERATION_DONE, defines = is(w, "define"), there = done ? !is(w, "undefine") : !defines;
	enum vm_state after = state_before(w);
	struct vm_row row;
	if (many(w) || (!done && state != OPERATION_UNDONE))
		return; /* it is explained: hosts_check.c */
	if (done)
		after = is(w, "start") || is(w, "resume") ? VM_RUNNING : is(w, "pause") ? VM_PAUSED : VM_OFF;
	if (is(w, "set") && (!row_now(w, &row) || strcmp(row.tags, done ? "prod" : "")))
		hosts_wrong(w, "set is %s, and its tags are '%s'", operation_state_name(state), row.tags);
	if (is(w, "keep") && (!row_now(w, &row) || !memmem(row.definition.data, row.definition.size, CHANGED, strlen(CHANGED)) == done))
		hosts_wrong(w, "keep is %s, and its definition is not", operation_state_name(state));
	if (is(w, "resize"))
		check_resized(w, done);
	if (hosts_vms_nudges(w) || is_emptied(w))
		after = VM_RUNNING;
	if (!done && is(w, "shutdown"))
		after = w->hosts[AT].vm.state; /* a guest that was asked may do it, whoever has changed their mind */
	expect(w, state, there, there, after);
}
