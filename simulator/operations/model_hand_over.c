/*
 * model_hand_over.c: the live migration of a guest on DRBD. The source's `vm hand-over` races with
 * the following steps, with crashes and cancels, and with DRBD's marks. It adds to the invariants
 * of migration_model.c:
 *
 *   1. The guest runs on the target only while it is placed there, and is never placed back.
 *   2. Of the move and the source's claim, at most one is committed.
 *   3. Without a fault, the guest is resumed before another command has run.
 *
 * `--verb all` combines every variant with every kind of mishap.
 */
#include <string.h>

#include "actions/programs.h"
#include "actions/vm/migration/migration.h"
#include "proto/text/text.h"
#include "simulator/operations/drbd_copies.h"
#include "simulator/operations/migration_hosts.h"

#define RESOURCE "essaim-1000"
#define DEATH (20 * SECOND)          /* as in migration_model.c */
#define LATEST_MS 200                /* The migration has ended by then. */
#define MARK_AFTER (3 * MILLISECOND) /* the transfer; a prompt hand-over comes first */
#define DELAY_STEP (MILLISECOND / 2) /* half a commit */

extern const struct hosts_model migration_model;

enum trouble { NO_TROUBLE, LINK_BREAKS, TARGET_DISK_FAILS, TROUBLES };

static struct {
	enum trouble trouble;
	duration delay; /* of the request */
	bool answer_lost;
} variant;

struct state {
	struct migration_world migration; /* first: migration_model takes the state for its own */
	const struct client *hand_over, *claim;
	bool replicated, awaits_answer, moved;
};

static struct vm_row machine_of(const struct hosts *w)
{
	static alignas(16) uint8_t memory[VM_ROW_ARENA];
	struct vm_row row = {0};
	vm_row_decode(hosts_find(&w->committed, REGISTRY_MACHINE, text_bytes("web"))->value->bytes,
	              &(struct arena){memory, sizeof memory, 0}, &row);
	return row;
}

/* The hosts do not report DRBD, so the disk becomes a resource only after the checks. */
static void replicate_disk(struct hosts *w)
{
	static uint8_t value[VM_ROW_MAX];
	const struct drbd_row disk = {
	    .name = RESOURCE,
	    .kind = DRBD_PER_DISK,
	    .phase = DRBD_READY,
	    .minor = DRBD_FIRST_MINOR,
	    .port = DRBD_FIRST_PORT,
	    .size = 1 << 20,
	    .secret = "5eed",
	    .storage = "mirror",
	    .volume = "web",
	    .copies = {{HOST_ID(MODEL_SOURCE), "10.0.1.2", "/dev/vg/web", "pool", "tag"},
	               {HOST_ID(MODEL_TARGET), "10.0.1.3", "/dev/vg/web", "pool", "tag"}}};
	copies_seed_storages(w, MODEL_SOURCE, MODEL_TARGET);
	hosts_seed_row(w, REGISTRY_DRBD, text_bytes(RESOURCE),
	               (struct bytes){value, drbd_row_encode(&disk, value, sizeof value)});
	struct vm_row row = machine_of(w);
	row.definition = text_bytes("<domain><name>web</name><uuid>" MODEL_UUID "</uuid><devices>"
	                            "<disk type='block'><source dev='" STORAGE_DRBD_LINKS
	                            "/mirror/web'/><target dev='vda'/></disk></devices></domain>");
	hosts_seed_row(w, REGISTRY_MACHINE, text_bytes("web"),
	               (struct bytes){value, vm_row_encode(&row, value, sizeof value)});
}

static bool is_prepared(const struct hosts *w)
{
	for (uint32_t i = 0; i < w->committed.count; i++) {
		const struct operation_row *open = w->committed.list[i].value->operation;
		if (open != NULL && migration_has(open->memo, MIGRATION_PREPARED))
			return true;
	}
	return false;
}

static bool is_granted(const struct hosts *w, const struct client *client)
{
	for (uint32_t i = 0; client != NULL && i < w->committed.count; i++) {
		const struct audit_row *audit = w->committed.list[i].value->audit;
		if (audit != NULL && request_id_equal(&audit->id, &client->request.id))
			return true;
	}
	return false;
}

static void transferred(struct host *h, const struct command_line *command)
{
	struct state *s = h->world->state;
	const char *tag = command->words[2], *mode = command->words[5];
	if (strcmp(mode, "resume") != 0)
		s->migration.hosts[MODEL_TARGET].qemu = QEMU_COMPLETE;
	if (strcmp(mode, "place") == 0) {
		struct client *request = host_request(h, "vm", "hand-over", variant.delay);
		arguments_add(&request->request.arguments, "tag", tag);
		s->hand_over = request;
		s->awaits_answer = !variant.answer_lost;
	}
	if (variant.trouble == NO_TROUBLE)
		return;
	struct client *mark = host_request(h, "drbd", "outdate", MARK_AFTER);
	arguments_add(&mark->request.arguments, "name", RESOURCE);
	if (variant.trouble == LINK_BREAKS)
		s->claim = mark;
	else
		arguments_add(&mark->request.arguments, "report", "yes");
}

static void perform(struct host *h, struct process *p)
{
	struct hosts *w = h->world;
	const struct state *s = w->state;
	bool prompt = variant.delay == 0 && !variant.answer_lost &&
	              w->plan->mishap_count + w->plan->tool_fault_count == 0;
	if (prompt && s->migration.hosts[MODEL_TARGET].qemu == QEMU_COMPLETE)
		hosts_wrong(w, "a command runs while the guest is paused");
	if (p->command->program != PROGRAM_DRBD)
		migration_model.perform(h, p);
	if (p->command->program == PROGRAM_VIRT_MIGRATE && p->code == VIRT_DONE)
		transferred(h, p->command);
}

static void check(struct hosts *w)
{
	struct state *s = w->state;
	struct migration_host *target = &s->migration.hosts[MODEL_TARGET];
	if (!s->replicated && is_prepared(w)) {
		s->replicated = true;
		replicate_disk(w);
	}
	bool granted = is_granted(w, s->hand_over);
	bool placed = machine_of(w).node == HOST_ID(MODEL_TARGET);
	if (granted && s->awaits_answer && target->qemu == QEMU_COMPLETE)
		target->qemu = QEMU_RUNNING;
	if (!placed && (s->moved || target->qemu == QEMU_RUNNING))
		hosts_wrong(w, "the guest may have run on the target, and is placed on the source");
	if (placed && is_granted(w, s->claim))
		hosts_wrong(w, "the guest has moved, and the source has won DRBD's claim");
	s->moved = placed;
	migration_model.check(w);
}

/* With an outdated target, the machine stays on the source although its QEMU has ended. */
static void check_end(struct hosts *w, enum operation_state state)
{
	const struct state *s = w->state;
	if (s->moved || variant.trouble == NO_TROUBLE || s->hand_over == NULL)
		migration_model.check_end(w, state);
	else if (state == OPERATION_DONE ||
	         (state == OPERATION_UNDONE && s->migration.hosts[MODEL_TARGET].qemu != QEMU_OFF))
		hosts_wrong(w, "the outdated target was not given up");
}

static bool try_variant(struct hosts_plan plan, struct hosts_tally *tally)
{
	bool thorough = plan.verb != NULL;
	plan.verb = "armed";
	for (variant.delay = 0; variant.delay <= LATEST_MS * MILLISECOND;
	     variant.delay += DELAY_STEP) {
		if (!hosts_try_once(&plan, tally))
			return false;
	}
	variant.delay = 0;
	if (!thorough && !(variant.trouble == TARGET_DISK_FAILS && variant.answer_lost))
		return true;
	if (!hosts_try_tools(&plan, false, tally) ||
	    !(thorough ? hosts_try_mishaps(&plan, tally)
	               : hosts_try_mishap(&plan, MISHAP_CANCEL, 0, tally)))
		return false;
	plan.unreachable = true;
	return hosts_try_mishap(&plan, MISHAP_CRASH, DEATH, tally);
}

static void enumerate(const struct hosts_plan *base, struct hosts_tally *tally)
{
	for (unsigned i = 0; i < 2 * TROUBLES; i++) {
		variant.trouble = (enum trouble)(i / 2);
		variant.answer_lost = i % 2 != 0;
		if (!try_variant(*base, tally))
			return;
	}
}

static void seed(struct hosts *w)
{
	migration_model.seed(w);
}

static duration ask(struct hosts *w, uint32_t index, struct engine_request *out)
{
	return migration_model.ask(w, index, out);
}

static void crashed(struct host *h)
{
	migration_model.crashed(h);
}

const struct hosts_model hand_over_model = {
    .name = "hand-over",
    .state_size = sizeof(struct state),
    .enumerate = enumerate,
    .seed = seed,
    .ask = ask,
    .perform = perform,
    .check_end = check_end,
    .check = check,
    .fact = migration_hosts_fact,
    .crashed = crashed,
};
