/*
 * model_drbd_migration.c: `vm migrate --storage` onto a drbd storage, at every crash point. It adds
 * to the invariants of migration_model.c:
 *
 *   1. A disk is copied only onto a resource that is synchronized and Primary on the target.
 *   2. A machine that has moved has a ready resource, and a definition that names it.
 *   3. A migration that is undone leaves no resource.
 *
 * The second copy is on the source in the live case, and on a third host in the offline case.
 */
#include <string.h>

#include "proto/text/text.h"
#include "simulator/operations/drbd_copies.h"
#include "simulator/operations/migration_hosts.h"

extern const struct hosts_model migration_model;

struct state {
	struct migration_world migration; /* first: migration_model takes the state for its own */
	struct copies copies;
};

static struct copies *copies_of(const struct hosts *w)
{
	return &((struct state *)w->state)->copies;
}

static void seed(struct hosts *w)
{
	migration_model.seed(w);
	copies_seed_storages(w, strcmp(w->plan->verb, "live") == 0 ? MODEL_SOURCE : 0,
	                     MODEL_TARGET);
}

static duration ask(struct hosts *w, uint32_t index, struct engine_request *out)
{
	arguments_add(&out->arguments, "storage", "mirror");
	return migration_model.ask(w, index, out);
}

static void perform(struct host *h, struct process *p)
{
	const struct model_copy *target = &copies_of(h->world)->of[MODEL_TARGET][0];
	uint32_t program = p->command->program;
	if ((program == PROGRAM_COPY || program == PROGRAM_VIRT_MIGRATE) &&
	    (!target->primary || target->backings[0].data != DATA_BLANK))
		hosts_wrong(h->world,
		            "the disk is copied onto a resource that is not ready for it");
	if (program == PROGRAM_DRBD || program == PROGRAM_DRBD_LVM || program == PROGRAM_DRBD_WAIT)
		copies_perform(copies_of(h->world), h, p);
	else
		migration_model.perform(h, p);
}

static void check(struct hosts *w)
{
	migration_model.check(w);
}

static void check_end(struct hosts *w, enum operation_state state)
{
	const struct kept_row *kept =
	    hosts_find(&w->committed, REGISTRY_DRBD, text_bytes("essaim-1000"));
	struct bytes machine =
	    hosts_find(&w->committed, REGISTRY_MACHINE, text_bytes("web"))->value->bytes;
	struct drbd_row row;
	bool ready =
	    kept != NULL && drbd_row_decode(kept->value->bytes, &row) && row.phase == DRBD_READY;
	bool named = memmem(machine.data, machine.size, STORAGE_DRBD_LINKS,
	                    strlen(STORAGE_DRBD_LINKS)) != NULL;
	uint32_t parts = copies_parts(copies_of(w));
	migration_model.check_end(w, state);
	if (ready != named || (ready && parts != 4) || (state == OPERATION_DONE && !ready))
		hosts_wrong(w, "the machine and its resource do not match");
	if (state == OPERATION_UNDONE && (kept != NULL || parts != 0))
		hosts_wrong(w, "undone, but the resource is left");
}

static void enumerate(const struct hosts_plan *base, struct hosts_tally *tally)
{
	static const char *const cases[] = {"live", "offline"};
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		struct hosts_plan plan = *base;
		plan.verb = cases[i];
		if (!hosts_try_tools(&plan, false, tally) ||
		    !hosts_try_mishap(&plan, MISHAP_CRASH, SECOND, tally) ||
		    !hosts_try_mishap(&plan, MISHAP_CANCEL, 0, tally))
			return;
	}
}

const struct hosts_model drbd_migration_model = {
    .name = "drbd-migration",
    .state_size = sizeof(struct state),
    .enumerate = enumerate,
    .seed = seed,
    .ask = ask,
    .perform = perform,
    .check_end = check_end,
    .check = check,
    .fact = migration_hosts_fact,
};
