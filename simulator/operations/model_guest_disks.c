/*
 * model_guest_disks.c: `vm attach`, `vm detach`, `vm clone`, `backup restore` and `vm revert --to`
 * on the files and definitions of hosts whose reports never change. No report shows that the guest
 * runs in the cases "...-running", or that another one needs its disk in "...-used". In
 * "attach-replaced", another guest gets its name while the volume is created.
 *
 * A file holds one character: a capital for data that existed before, the small letter for a copy
 * of it, 'r' for a restored disk and '0' for an empty one.
 *
 * Invariants
 *   1. No data is lost or overwritten, and a disk in use is neither renamed nor copied.
 *   2. Unless the operation was abandoned, the ledger and the hosts agree in the end.
 *   3. An operation that was undone has changed nothing.
 */
#include <assert.h>
#include <ctype.h>
#include <string.h>

#include "actions/programs.h"
#include "actions/storage/disk_plan.h"
#include "actions/storage/storage_rows.h"
#include "actions/storage/volume_rows.h"
#include "actions/vm/definition/vm_definition.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/driver.h"
#include "actions/vm/history/guest_state.h"
#include "proto/text/text.h"
#include "simulator/operations/model.h"

#define UUID "11111111-1111-4111-8111-111111111111"
#define SYSTEM "/srv/web.raw" /* a volume */
#define DATA "/srv/data.img"  /* a plain file */
#define DRIVE(label, path)                                                                         \
	"<disk type='file'><source file='" path "'/><target dev='" label "'/></disk>"
#define DOMAIN(identity, more)                                                                     \
	"<domain type='kvm'>" identity "<devices>" DRIVE("vda", SYSTEM) more "</devices></domain>"
#define WEB(more) DOMAIN("<name>web</name><uuid>" UUID "</uuid>", more)
#define VDB DRIVE("vdb", DATA)
#define FILES_MAX 8
#define XML_SIZE 1024

enum { HOME = 1, FORMER = 2 };
enum { ORIGINAL, CLONE, GUESTS };

static const struct disk_case {
	const char *name, *noun, *verb, *arguments[6], *blob;
	const char *data; /* that exists before */
	const char *attached,
	    *kept; /* the data of all guests and of all kept states, once it is done */
} cases[] = {
/* clang-format off */
#define REVERT "vm", "revert", {"to", "1", "confirm", "web"}, ""
	{"attach", "vm", "attach", {"disk", "1M@local"}, "", "AB", "AB0", ""},
	{"detach", "vm", "detach", {"device", "vdb"}, "", "AB", "A", ""},
	{"clone", "vm", "clone", {"new", "twin"}, DOMAIN("<name>twin</name>", VDB), "AB", "ABab", ""},
	{"restore", "backup", "restore", {"repository", "safe", "backup", "0123abcd", "confirm", "web"},
	 "{\"definition\":\"" WEB("") "\",\"disks\":[{\"target\":\"vda\",\"size\":4096}]}", "AB", "r", "AB"},
	{"revert-away", REVERT, "ABXY", "XY", "AB"},
	{"revert-here", REVERT, "ABXY", "XY", "AB"},
	{"revert-deleted", REVERT, "XY", "XY", ""},
    /* clang-format on */
};

struct guest_disks {
	const struct disk_case *test; /* NULL while it is seeded */
	uint64_t fingerprint;         /* at the beginning */
	struct host_files {
		struct file {
			char path[DISK_KEPT_PATH_SIZE];
			char data; /* 0: a free entry */
		} files[FILES_MAX];
		char definitions[GUESTS][XML_SIZE];
	} hosts[HOSTS_MAX];
};

static struct disk_list list; /* These are large, and used for the length of one call. */
static struct verb_changes changes;
static struct vm_kept guest;

static bool is(const struct hosts *w, const char *word)
{
	return strstr(w->plan->verb, word) != NULL;
}

static bool equal(const char *a, const char *b)
{
	return strcmp(a, b) == 0;
}

/* ---- files and rows ---- */

static struct host_files *files_of(const struct hosts *w, node_id node)
{
	return &((struct guest_disks *)w->state)->hosts[node - host_id(0)];
}

static struct file *find(struct host_files *host, const char *path)
{
	for (struct file *file = host->files; file < host->files + FILES_MAX; file++) {
		if (equal(file->path, path))
			return file;
	}
	return NULL;
}

/* It overwrites a file, and the data 0 deletes it. */
static void put(struct host_files *host, const char *path, char data)
{
	struct file *file = find(host, find(host, path) != NULL ? path : "");
	assert(file != NULL);
	say(file->path, sizeof file->path, "%s", data != 0 ? path : "");
	file->data = data;
}

static enum file_exit move(struct host_files *host, const char *from, const char *to)
{
	struct file *file = find(host, from);
	if (file == NULL || find(host, to) != NULL)
		return file == NULL ? FILE_MISSING : FILE_EXISTS;
	say(file->path, sizeof file->path, "%s", to);
	return FILE_DONE;
}

/* Valid until the next commit. */
static const struct engine_view *ledger(struct hosts *w)
{
	static struct host reader;
	static struct engine_view view;
	reader.world = w;
	reader.rows = w->committed;
	host_view(&reader, &view);
	return &view;
}

static void commit(struct hosts *w)
{
	struct registry_transaction transaction = {.count = changes.count};
	memcpy(transaction.changes, changes.list, changes.count * sizeof changes.list[0]);
	hosts_seed(w, &transaction);
	changes.count = changes.used = 0;
}

/* A sum, since the order of files and rows does not matter. */
static uint64_t fingerprint(const struct hosts *w)
{
	uint64_t sum = 0;
	for (node_id node = host_id(0); node < host_id(HOSTS_MAX); node++) {
		const struct host_files *host = files_of(w, node);
		for (uint32_t i = 0; i < FILES_MAX; i++)
			sum += text_hash(host->files[i].path,
			                 node << 8 | (uint8_t)host->files[i].data);
		for (uint32_t i = 0; i < GUESTS; i++)
			sum += text_hash(host->definitions[i], node);
	}
	for (uint32_t i = 0; i < w->committed.count; i++) {
		const struct registry_row *row = w->committed.list[i].value;
		if (row->kind == REGISTRY_MACHINE || row->kind == REGISTRY_VOLUME ||
		    row->kind == REGISTRY_KEPT)
			sum += bytes_hash(row->bytes, 0);
	}
	return sum;
}

/* ---- the beginning ---- */

/* The operation 1 has kept the guest with the data X and Y. */
static void seed_state(struct hosts *w, struct vm_row row, struct volume_row volume)
{
	static struct operation_plan plan;
	char path[DISK_KEPT_PATH_SIZE];
	row.node = volume.node = host_id(is(w, "away") ? FORMER : HOME);
	say(volume.tag, sizeof volume.tag, "older");
	volume_change(&changes, &volume, false, REGISTRY_ANY);
	commit(w);
	list = (struct disk_list){.source = row.node,
	                          .target = host_id(HOME),
	                          .owner = UUID,
	                          .tag = "essaim-1-0",
	                          .count = 2};
	say(list.deleted, sizeof list.deleted, "%s", is(w, "deleted") ? "web" : "");
	for (uint32_t i = 0; i < list.count; i++) {
		disks_describe_source(ledger(w), row.node, i == 0 ? SYSTEM : DATA, &list.disks[i]);
		list.disks[i].to = list.disks[i].from;
	}
	size_t size = disk_list_encode(&list, (char *)plan.blob, sizeof plan.blob);
	plan.blob[size++] = '\0';
	plan.blob_size = (uint32_t)size;
	state_plan(&(struct plan_context){.view = ledger(w)}, &row, &plan);
	kept_store(&changes, &list, (struct bytes){plan.blob + size, plan.blob_size - size});
	volume_change(&changes, &volume, true, REGISTRY_ANY);
	if (kept_volume_name(&list, 0, volume.name))
		volume_change(&changes, &volume, false, REGISTRY_ANY);
	commit(w);
	for (uint32_t i = 0; i < list.count && kept_present_path(ledger(w), &list, i, path); i++)
		put(files_of(w, row.node), path, "XY"[i]);
}

static void seed(struct hosts *w)
{
	static const struct storage_row storage = {
	    .name = "local", .type = STORAGE_DIR, .path = "/srv"};
	const struct volume_row volume = {.storage = "local",
	                                  .name = "web",
	                                  .node = HOST_ID(HOME),
	                                  .size = 4096,
	                                  .tag = "present",
	                                  .disk_id = disk_id_from(SYSTEM)};
	struct vm_row row = {
	    .name = "web", .node = HOST_ID(HOME), .definition = text_bytes(WEB(VDB))};
	struct guest_disks *model = w->state;
	vm_uuid_parse(UUID, &row.uuid);
	hosts_seed_row(w, REGISTRY_REPOSITORY, text_bytes("safe"),
	               text_bytes("{\"name\":\"safe\",\"location\":\"/safe\",\"password\":\"p\"}"));
	storage_change(&changes, storage.name, &storage, REGISTRY_ANY);
	if (is(w, "revert"))
		seed_state(w, row, volume);
	if (!is(w, "deleted")) {
		volume_change(&changes, &volume, false, REGISTRY_ANY);
		vm_change(&changes, &row, false, REGISTRY_ANY);
		commit(w);
		put(&model->hosts[HOME], SYSTEM, 'A');
		put(&model->hosts[HOME], DATA, 'B');
		say(model->hosts[HOME].definitions[ORIGINAL], XML_SIZE, WEB(VDB));
	}
	model->fingerprint = fingerprint(w);
	for (model->test = cases; !is(w, model->test->name);)
		model->test++;
}

static duration ask(struct hosts *w, uint32_t index, struct engine_request *out)
{
	const struct disk_case *test = ((struct guest_disks *)w->state)->test;
	say(out->noun, sizeof out->noun, "%s", test->noun);
	say(out->verb, sizeof out->verb, "%s", test->verb);
	arguments_add(&out->arguments, "name", "web");
	for (size_t i = 0; i < 6 && test->arguments[i] != NULL; i += 2)
		arguments_add(&out->arguments, test->arguments[i], test->arguments[i + 1]);
	out->blob = text_bytes(test->blob);
	return 0;
}

/* ---- reports and answers ---- */

/* Valid until the next call. */
static struct vm_seen *parse(const char *xml)
{
	static struct vm_definition read;
	vm_definition_read(text_bytes(xml), &read);
	vm_needs_written(text_bytes(xml), &read.vm.needs);
	read.vm.needs.state = NEEDS_RESOLVED;
	read.vm.persistent = true;
	read.vm.digest = vm_digest(text_bytes(xml));
	return &read.vm;
}

static void describe(const struct hosts *w, const char *xml, char *out, size_t size)
{
	say(out, size, "{}");
	if (xml[0] == '\0')
		return;
	struct vm_seen *vm = parse(xml);
	vm->state = is(w, "running") ? VM_RUNNING : VM_OFF;
	driver_write(vm, out, size);
}

static bool fact(struct hosts *w, uint32_t node, struct bytes key, struct fact_view *out)
{
	static const struct dirs_seen dirs = {1,
	                                      {{.storage = "local",
	                                        .path = "/srv",
	                                        .state = INVENTORY_SEEN,
	                                        .writable = true,
	                                        .size = 1 << 30,
	                                        .free = 1 << 30}}};
	static alignas(16) uint8_t scratch[INVENTORY_SCRATCH];
	static uint8_t value[1024];
	static struct vm_page page;
	struct arena arena = {scratch, sizeof scratch, 0};
	size_t size = 0;
	if (!page.list[0].persistent)
		page.list[0] = *parse(WEB(VDB));
	page.count = node == HOME && !is(w, "deleted");
	const struct vm_head head = {
	    .state = INVENTORY_SEEN, .page_count = 1, .vm_count = page.count, .describes = true};
	if (bytes_are(key, FACT_KEY_DIRS))
		size = dirs_encode(&dirs, &arena, value, sizeof value);
	else if (bytes_are(key, FACT_KEY_VM))
		size = vm_head_encode(&head, value, sizeof value);
	else if (bytes_are(key, FACT_KEY_VM "/0"))
		size = vm_page_encode(&page, &arena, value, sizeof value);
	*out = (struct fact_view){.value = {value, size}};
	return size > 0;
}

static bool answer(struct host *h, const struct host_question *question, char *out, size_t size)
{
	struct host_files *host = files_of(h->world, question->node);
	const char *const *words = question->words;
	const struct file *file = find(host, words[1]);
	if (equal(words[0], "describe"))
		describe(h->world, host->definitions[ORIGINAL], out, size);
	else if (equal(words[0], "identify") && file != NULL)
		say(out, size, "%c %c", file->data, file->data);
	else if (equal(words[0], "missing-file"))
		say(out, size, "%s", file != NULL ? "no" : "is missing");
	else if (equal(words[0], "users") ? strstr(host->definitions[ORIGINAL], words[1]) != NULL
	                                  : equal(words[0], "other-users") &&
	                                        is(h->world, "used") && equal(words[3], SYSTEM))
		say(out, size, "it is in use");
	return true;
}

/* ---- the root programs ---- */

static void record_guest(struct hosts *w)
{
	vm_change(&changes, &guest.row, false, REGISTRY_ANY);
	commit(w);
	for (uint32_t i = 0; i < HOSTS_MAX; i++)
		hosts_schedule(w, LATENCY,
		               (struct event){.kind = EVENT_APPLY,
		                              .node = i,
		                              .life = w->hosts[i].life,
		                              .number = w->log_count});
}

/* The host's daemon does this by `vm sync`. */
static void record_definition(struct hosts *w, const char *xml)
{
	vm_find(ledger(w), "web", &guest, NULL);
	guest.row.definition = text_bytes(xml);
	record_guest(w);
}

static void replace_guest(struct hosts *w)
{
	uint64_t before = fingerprint(w);
	vm_find(ledger(w), "web", &guest, NULL);
	guest.row.uuid.bytes[0]++;
	record_guest(w);
	((struct guest_disks *)w->state)->fingerprint += fingerprint(w) - before;
}

static void run_virt(struct hosts *w, struct host_files *host, struct process *p)
{
	const char *const *words = p->command->words;
	char *xml = host->definitions[equal(words[1], UUID) ? ORIGINAL : CLONE];
	if (equal(words[0], "validate") || equal(words[0], "try") || equal(words[0], "plug") ||
	    equal(words[0], "unplug"))
		return;
	if (equal(words[0], "define")) {
		say(xml, XML_SIZE, "%.*s", (int)p->command->input_size, p->command->input);
	} else if (equal(words[0], "undefine") || equal(words[0], "release")) {
		xml[0] = '\0';
	} else if (equal(words[0], "attach")) {
		const char *path = strchr(words[2], '/');
		say(xml, XML_SIZE, WEB(VDB DRIVE("vdc", "%.*s")), (int)strcspn(path, "\""), path);
		record_definition(w, xml);
	} else if (equal(words[0], "detach")) {
		say(xml, XML_SIZE, "%s", equal(words[2], "vdb") ? WEB("") : WEB(VDB));
		record_definition(w, xml);
	} else if (!equal(words[0], "show") && !equal(words[0], "describe")) {
		hosts_wrong(w, "the driver does not know '%s'", words[0]);
	}
	describe(w, xml, p->out, sizeof p->out);
}

/* WORD FOLDER NAME ... OPERATION */
static enum file_exit run_files(struct hosts *w, struct host_files *host, struct process *p)
{
	char path[DISK_PATH_SIZE], other[DISK_PATH_SIZE];
	const char *const *words = p->command->words, *last = words[p->command->word_count - 1];
	say(path, sizeof path, "%s/%s.raw", words[1], words[2]);
	say(other, sizeof other, "%s/%s.%s", words[1], last,
	    equal(words[0], "rename") ? "raw" : "pending");
	const struct file *file = find(host, path);
	if (equal(words[0], "rename") || equal(words[0], "withdraw"))
		return move(host, path, other);
	if (equal(words[0], "place"))
		return move(host, other, path);
	if (equal(words[0], "create") || equal(words[0], "drop"))
		put(host, other, equal(words[0], "create") ? '0' : '\0');
	else if (!equal(words[0], "state"))
		hosts_wrong(w, "essaim-files does not know '%s'", words[0]);
	else if (file != NULL)
		say(p->out, sizeof p->out, "volume 4096 0 0 %d 1\n", file->data);
	else if (find(host, other) != NULL)
		say(p->out, sizeof p->out, "pending 4096\n");
	return FILE_DONE;
}

/* One disk of `list`. The renames follow node/hand/copy/sources.c. */
static bool run_copy(struct hosts *w, struct host_files *host, const char *word, uint32_t index)
{
	char kept[DISK_KEPT_PATH_SIZE];
	const char *from = list.disks[index].from.path, *to = list.disks[index].to.path;
	const struct file *source = find(host, from), *target = find(host, to);
	bool keeps = disk_kept_path(&list, index, kept);
	/* A revert detaches the disk that another guest needs; a restore is refused altogether. */
	bool forbidden =
	    is(w, "running") || (is(w, "used") && (!is(w, "revert") || equal(from, SYSTEM)));
	if (forbidden && (equal(word, "keep") || equal(word, "pull")))
		hosts_wrong(w, "'%s' must not take %s", word, from);
	if (equal(word, "observe") || equal(word, "inspect"))
		return source != NULL;
	if (equal(word, "keep"))
		return !keeps || find(host, kept) != NULL || move(host, from, kept) == FILE_DONE;
	if (equal(word, "restore"))
		return !keeps || move(host, kept, from) != FILE_EXISTS;
	if (equal(word, "recover"))
		return equal(from, to) || (source == NULL && target != NULL) ||
		       move(host, from, to) == FILE_DONE;
	if (equal(word, "unrecover"))
		move(host, to, from);
	else if (equal(word, "create") || equal(word, "remove"))
		put(host, to, equal(word, "create") ? '0' : '\0');
	else if (equal(word, "delete") && keeps)
		put(host, kept, '\0');
	else if (equal(word, "fill") && target != NULL)
		put(host, to, 'r');
	else if (equal(word, "pull") && source != NULL && target != NULL)
		put(host, to, (char)tolower(source->data));
	else if (!equal(word, "release") && !equal(word, "state") && !equal(word, "firmware"))
		hosts_wrong(w, "'%s' cannot run on %s", word, to);
	return true;
}

static void perform(struct host *h, struct process *p)
{
	struct host_files *host = files_of(h->world, host_id(h->index));
	const struct command_line *command = p->command;
	size_t start = command->program == PROGRAM_BACKUP ? strcspn(command->input, "\n") : 0;
	if (is(h->world, "replaced") && equal(command->words[0], "create"))
		replace_guest(h->world);
	if (command->program == PROGRAM_VIRT) {
		run_virt(h->world, host, p);
	} else if (command->program == PROGRAM_FILE) {
		p->code = (int)run_files(h->world, host, p);
	} else if (disk_list_decode((struct bytes){(const uint8_t *)command->input + start,
	                                           command->input_size - start},
	                            &list)) {
		for (uint32_t i = 0; i < list.count && p->code == COPY_DONE; i++)
			p->code = run_copy(h->world, host, command->words[0], i) ? COPY_DONE
			                                                         : COPY_FAILED;
		if (equal(command->words[0], "inspect"))
			say(p->out, sizeof p->out, "4096 4096 1 4096 4096 1 ");
	} else {
		hosts_wrong(h->world, "'%s' has no list", command->words[0]);
	}
}

/* ---- the invariants ---- */

static void check(struct hosts *w)
{
	const struct guest_disks *model = w->state;
	for (const char *data = model->test != NULL ? model->test->data : ""; *data != '\0';
	     data++) {
		bool found = false;
		for (uint32_t i = 0; i < HOSTS_MAX * FILES_MAX; i++)
			found |= model->hosts[i / FILES_MAX].files[i % FILES_MAX].data == *data;
		if (!found)
			hosts_wrong(w, "the data %c is lost", *data);
	}
	const struct file *used = find(files_of(w, host_id(HOME)), SYSTEM);
	if (model->test != NULL && is(w, "used") && (used == NULL || used->data != 'A'))
		hosts_wrong(w, "the disk that another guest needs was moved or changed");
}

/* The data that the ledger leads to. */
struct found_data {
	char attached[32], kept[32], owned[32];
};

static void follow(struct hosts *w, node_id node, const char *path, char *found)
{
	const struct file *file = find(files_of(w, node), path);
	if (file != NULL)
		found[strlen(found)] = file->data;
	else
		hosts_wrong(w, "the ledger names %s, which is missing", path);
}

static void survey_guest(struct hosts *w, uint32_t index, struct found_data *out)
{
	bool recorded = vm_find(ledger(w), index == CLONE ? "twin" : "web", &guest, NULL);
	struct vm_need need;
	for (node_id node = host_id(0); node < host_id(HOSTS_MAX); node++) {
		const char *xml = files_of(w, node)->definitions[index];
		bool here = recorded && guest.row.node == node;
		if (here ? !bytes_are(guest.row.definition, xml) : xml[0] != '\0')
			hosts_wrong(w, "a host and the ledger disagree about a definition");
		const struct vm_seen *vm = here ? parse(xml) : NULL;
		for (uint32_t cursor = 0; here && vm_needs_next(&vm->needs, &cursor, &need);) {
			if (need.kind == NEED_DISK)
				follow(w, node, need.source, out->attached);
		}
	}
}

static void survey_disks(struct hosts *w, struct found_data *out)
{
	static struct guest_state state;
	const struct engine_view *view = ledger(w);
	struct volume_row volume;
	struct disk_location at;
	for (uint32_t cursor = 0; volume_next(view, &cursor, &volume);) {
		say(at.path, sizeof at.path, "/srv/%s.raw", volume.name);
		follow(w, volume.node, at.path, out->owned);
	}
	for (uint32_t cursor = 0; kept_next(view, &cursor, &list);) {
		for (uint32_t i = 0; i < list.count; i++) {
			if (kept_present_path(view, &list, i, at.path))
				follow(w, list.source, at.path, out->owned);
		}
		uint32_t count = state_of_record(view, &list, &state) ? state.count : 0;
		for (uint32_t i = 0; i < count && state_locate(view, &state.disks[i], &at); i++)
			follow(w, list.source, at.path, out->kept);
	}
}

static void check_end(struct hosts *w, enum operation_state state)
{
	const struct guest_disks *model = w->state;
	struct found_data found = {0};
	if (w->clients[0].abandoned && state != OPERATION_DONE && state != OPERATION_UNDONE)
		return;
	survey_guest(w, ORIGINAL, &found);
	survey_guest(w, CLONE, &found);
	survey_disks(w, &found);
	for (uint32_t i = 0; i < HOSTS_MAX * FILES_MAX; i++) {
		const struct file *file = &model->hosts[i / FILES_MAX].files[i % FILES_MAX];
		if (file->data != 0 && !equal(file->path, DATA) &&
		    strchr(found.owned, file->data) == NULL)
			hosts_wrong(w, "%s is neither a volume nor kept", file->path);
	}
	if (state == OPERATION_UNDONE && fingerprint(w) != model->fingerprint)
		hosts_wrong(w, "it is undone, and something has changed");
	if (state == OPERATION_DONE && (!equal(found.attached, model->test->attached) ||
	                                !equal(found.kept, model->test->kept)))
		hosts_wrong(w, "it is done, with '%s' attached and '%s' kept", found.attached,
		            found.kept);
}

/* The plan of a revert is slow, so it meets every kind of mishap only with --verb. */
static bool try_mishaps(const struct hosts_plan *plan, bool chosen, struct hosts_tally *tally)
{
	if (chosen || strstr(plan->verb, "revert") == NULL)
		return hosts_try_mishaps(plan, tally);
	return hosts_try_mishap(plan, MISHAP_CRASH, 3 * SECOND, tally) &&
	       hosts_try_mishap(plan, MISHAP_CANCEL, 0, tally);
}

static void enumerate(const struct hosts_plan *base, struct hosts_tally *tally)
{
	static const char *const stale[] = {"attach-replaced",     "clone-running",
	                                    "restore-running",     "restore-used",
	                                    "revert-away-running", "revert-here-used"};
	const size_t count = sizeof cases / sizeof cases[0];
	for (size_t i = 0; i < count + sizeof stale / sizeof stale[0]; i++) {
		struct hosts_plan plan = *base;
		uint32_t done = tally->ended[OPERATION_DONE];
		plan.verb = i < count ? cases[i].name : stale[i - count];
		plan.unreachable = true;
		if (base->verb != NULL && !equal(base->verb, plan.verb))
			continue;
		if (!try_mishaps(&plan, base->verb != NULL, tally) ||
		    !hosts_try_tools(&plan, false, tally))
			return;
		if (i < count && tally->ended[OPERATION_DONE] == done && tally->violations++ == 0)
			say(tally->first, sizeof tally->first, "'%s' never succeeds", plan.verb);
	}
}

const struct hosts_model guest_disks_model = {
    .name = "guest-disks",
    .state_size = sizeof(struct guest_disks),
    .enumerate = enumerate,
    .seed = seed,
    .ask = ask,
    .perform = perform,
    .check_end = check_end,
    .check = check,
    .fact = fact,
    .answer = answer,
};
