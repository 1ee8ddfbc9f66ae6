/*
 * model_deletion.c: `vm delete` and `volume confirm` at every crash point, with reports that never
 * change. The disk is on a shared folder. In the cases "...-used" a guest that no report shows
 * needs it, and in "confirm-late" one begins to when the first master is replaced.
 *
 * Invariants
 *   1. A disk that another guest needs is neither renamed nor deleted.
 *   2. A renamed disk is recorded, and an operation that was undone leaves the guest whole.
 */
#include <string.h>

#include "actions/programs.h"
#include "actions/storage/disk_kept.h"
#include "actions/storage/storage_rows.h"
#include "actions/vm/driver.h"
#include "actions/vm/vm_rows.h"
#include "proto/text/text.h"
#include "simulator/operations/model.h"

#define UUID "11111111-1111-4111-8111-111111111111"
#define DISK "/srv/web.img"
#define DEFINITION                                                                                 \
	"<domain><name>web</name><uuid>" UUID "</uuid><devices><disk><source file='" DISK          \
	"'/></disk></devices></domain>"

enum { OWNER = 1, STRANGER = 2 };

struct deletion {
	enum { NAMED, KEPT, DELETED } disk;
	bool defined;
	uint64_t begun_in; /* the epoch in which the operation left the queue */
};

static const struct storage_row storage = {
    .name = "net", .type = STORAGE_DIR, .shared = true, .path = "/srv"};

static bool is(const struct hosts *w, const char *word)
{
	return strstr(w->plan->verb, word) != NULL;
}

static bool is_needed(const struct hosts *w, uint64_t epoch)
{
	return is(w, "used") || (is(w, "late") && epoch > 1);
}

static void seed(struct hosts *w)
{
	static const struct disk_list kept = {
	    .source = HOST_ID(OWNER),
	    .target = HOST_ID(OWNER),
	    .owner = UUID,
	    .deleted = "web",
	    .tag = "essaim-1-0",
	    .count = 1,
	    .disks = {{.from = {.path = DISK, .storage = "net", .shared = true}, .to.path = DISK}}};
	struct vm_row guest = {.name = "web",
	                       .node = HOST_ID(OWNER),
	                       .operation = 1,
	                       .definition = text_bytes(DEFINITION)};
	struct verb_changes rows = {0};
	*(struct deletion *)w->state =
	    (struct deletion){.disk = is(w, "delete") ? NAMED : KEPT, .defined = is(w, "delete")};
	vm_uuid_parse(UUID, &guest.uuid);
	storage_change(&rows, storage.name, &storage, REGISTRY_ABSENT);
	if (is(w, "delete"))
		vm_change(&rows, &guest, false, REGISTRY_ABSENT);
	else
		kept_change(&rows, &kept, false);
	for (uint32_t i = 0; i < rows.count; i++)
		hosts_seed_row(w, rows.list[i].row.kind, rows.list[i].row.name,
		               rows.list[i].row.bytes);
}

static void describe(struct vm_seen *out)
{
	*out = (struct vm_seen){.name = "web",
	                        .persistent = true,
	                        .digest = vm_digest(text_bytes(DEFINITION)),
	                        .needs.state = NEEDS_RESOLVED};
	vm_uuid_parse(UUID, &out->uuid);
	vm_needs_add(&out->needs, &(struct vm_need){NEED_DISK, 0, "vda", DISK});
}

static bool fact(struct hosts *w, uint32_t node, struct bytes key, struct fact_view *out)
{
	static struct dirs_seen dirs = {1,
	                                {{.storage = "net",
	                                  .path = "/srv",
	                                  .state = INVENTORY_SEEN,
	                                  .mounted = true,
	                                  .writable = true}}};
	static alignas(16) uint8_t scratch[INVENTORY_SCRATCH];
	static uint8_t value[1024];
	static struct vm_page page;
	struct arena arena = {scratch, sizeof scratch, 0};
	size_t size = 0;
	page.count = node == OWNER && is(w, "delete");
	describe(&page.list[0]);
	storage_id_text(&storage.id, dirs.list[0].marker);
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
	if (h->index != STRANGER || strstr(question->words[0], "users") == NULL ||
	    !is_needed(h->world, h->world->epoch))
		return false;
	say(out, size, "it is in use");
	return true;
}

static duration ask(struct hosts *w, uint32_t index, struct engine_request *out)
{
	bool deletes = is(w, "delete");
	say(out->noun, sizeof out->noun, "%s", deletes ? "vm" : "volume");
	say(out->verb, sizeof out->verb, "%s", deletes ? "delete" : "confirm");
	arguments_add(&out->arguments, deletes ? "name" : "volume", "web");
	if (deletes)
		arguments_add(&out->arguments, "confirm", "web");
	return 0;
}

static void perform(struct host *h, struct process *p)
{
	struct deletion *d = h->world->state;
	const char *word = p->command->words[0];
	struct vm_seen vm;
	if (p->command->program == PROGRAM_VIRT) {
		if (h->index == OWNER && strstr(word, "define") != NULL)
			d->defined = strcmp(word, "define") == 0;
		describe(&vm);
		say(p->out, sizeof p->out, "{}");
		if (h->index == OWNER && d->defined)
			driver_write(&vm, p->out, sizeof p->out);
	} else if (strcmp(word, "restore") == 0) {
		d->disk = NAMED;
	} else if (is_needed(h->world, d->begun_in)) {
		hosts_wrong(h->world, "'%s' takes a disk that another guest needs", word);
	} else {
		d->disk = strcmp(word, "keep") == 0 ? KEPT : DELETED;
	}
}

static const struct registry_row *find_row(const struct hosts *w, enum registry_kind kind)
{
	for (uint32_t i = 0; i < w->committed.count; i++) {
		if (w->committed.list[i].kind == kind)
			return w->committed.list[i].value;
	}
	return NULL;
}

static void check(struct hosts *w)
{
	struct deletion *d = w->state;
	const struct registry_row *open = find_row(w, REGISTRY_OPERATION);
	if (d->begun_in == 0 && open != NULL && open->operation->state != OPERATION_QUEUED)
		d->begun_in = w->log[w->log_count - 1]->epoch;
}

static void check_end(struct hosts *w, enum operation_state state)
{
	const struct deletion *d = w->state;
	bool listed = find_row(w, REGISTRY_KEPT) != NULL,
	     managed = find_row(w, REGISTRY_MACHINE) != NULL;
	if (state == OPERATION_DONE &&
	    (d->defined || managed || d->disk != (is(w, "delete") ? KEPT : DELETED) ||
	     listed != (d->disk == KEPT)))
		hosts_wrong(w, "it is done, and the ledger and the host disagree");
	if (state == OPERATION_UNDONE &&
	    (is(w, "delete") ? !d->defined || !managed || d->disk != NAMED : !listed))
		hosts_wrong(w, "it is undone, and the guest or the record is damaged");
}

static void enumerate(const struct hosts_plan *base, struct hosts_tally *tally)
{
	static const char *const names[] = {"delete", "delete-used", "confirm", "confirm-used",
	                                    "confirm-late"};
	for (size_t i = 0; i < 2 * (sizeof names / sizeof names[0]); i++) {
		struct hosts_plan plan = *base;
		uint32_t done = tally->ended[OPERATION_DONE];
		plan.verb = names[i / 2];
		plan.unreachable = i % 2 == 1;
		if (base->verb != NULL && strcmp(base->verb, plan.verb) != 0)
			continue;
		if (!hosts_try_mishaps(&plan, tally) || !hosts_try_tools(&plan, false, tally))
			return;
		if (tally->ended[OPERATION_DONE] == done && strstr(plan.verb, "used") == NULL &&
		    tally->violations++ == 0)
			say(tally->first, sizeof tally->first, "'%s' never succeeds", plan.verb);
	}
}

const struct hosts_model deletion_model = {
    .name = "deletion",
    .state_size = sizeof(struct deletion),
    .enumerate = enumerate,
    .seed = seed,
    .ask = ask,
    .perform = perform,
    .check_end = check_end,
    .check = check,
    .fact = fact,
    .answer = answer,
};
