#include "simulator/faults/host_changes.h"

#include "proto/text/text.h"
#include "simulator/world/world.h"

#define BIT(kind) FAULT_BIT(kind)
#define OWN_KINDS                                                                                  \
	(BIT(HARDWARE) | BIT(STAYS_FULL) | BIT(FORGET) | BIT(REPLACE) | BIT(READDRESS) |           \
	 BIT(TAKEOVER))
#define RESTORES (BIT(SNAPSHOT) | BIT(TWIN) | BIT(BACKUP) | BIT(FLIP) | BIT(MASS_RESTORE))
/* These faults bring an administrator of their own. */
#define ATTENDED (BIT(CLONE) | BIT(ROLLBACK) | BIT(SEIZE))
/* `node declare-dead` is refused for up to a minute, and a seizure may have to come first. */
#define REPLACED_WITHIN (90 * SECOND)

enum { REBOOTS = 3, GUESTS_CRASH = 1 }; /* bits of a fault's group */

fault_set host_changes_swarm(const struct world_settings *settings, fault_set swarm)
{
	static const fault_set choices[8] = {BIT(HARDWARE), BIT(FORGET), BIT(REPLACE),
	                                     BIT(READDRESS), BIT(READDRESS)};
	struct prng dice;
	if (!(swarm & BIT(FAST)) || settings->beyond || settings->nodes > ADMINISTRATOR_NODES_MAX)
		return swarm;
	dice_seed(&dice, settings->seed, DICE_HOSTS);
	fault_set drawn = choices[prng_below(&dice, 8)];
	drawn |= prng_below(&dice, 4) == 0 ? BIT(STAYS_FULL) : 0;
	drawn |= prng_below(&dice, 4) == 0 ? BIT(TAKEOVER) : 0;
	fault_set kinds = settings->kinds != 0 ? settings->kinds & OWN_KINDS : OWN_KINDS;
	if ((kinds & (kinds - 1)) != 0) /* The only kind that is allowed is always drawn. */
		kinds &= drawn;
	if (swarm & RESTORES)
		kinds &= BIT(STAYS_FULL);
	/* `node replace` needs operations, a spare key and the present release. */
	if (!(swarm & BIT(HA)))
		kinds &= ~(BIT(REPLACE) | BIT(TAKEOVER));
	if (kinds & BIT(REPLACE))
		swarm &= ~(BIT(UPGRADE) | BIT(REKEY));
	/* Only one move is drawn in a run, and a copy of a disk keeps its address. */
	if (kinds & BIT(READDRESS))
		swarm &= ~(BIT(ADDRESS_SWAP) | BIT(CLUSTER_SWAP) | BIT(CLONE) | BIT(ROLLBACK));
	return kinds | (kinds & (BIT(HARDWARE) | BIT(REPLACE)) ? swarm & ~ATTENDED : swarm);
}

static void draw(struct world *w, struct prng *dice, enum fault_kind kind, instant at)
{
	bool all = (kind == FAULT_HARDWARE || kind == FAULT_FORGET) && prng_below(dice, 2) == 0;
	uint32_t node = (uint32_t)prng_below(dice, w->count);
	duration lasts = dice_between(dice, 30 * SECOND, 80 * SECOND);
	lasts *= kind == FAULT_STAYS_FULL ? 4 : kind != FAULT_HARDWARE && kind != FAULT_READDRESS;
	if (kind == FAULT_STAYS_FULL && prng_below(dice, 3) == 0)
		at = w->now + 1; /* The cluster then knows of it when the first host dies. */
	struct fault f = {.begin = at, .kind = kind, .group = prng_next(dice)};
	for (f.node = 0; f.node < w->count; f.node++) {
		f.end = at + lasts + dice_between(dice, 0, 10 * SECOND);
		if (all || f.node == node)
			faults_add(w, &f);
	}
}

void host_changes_draw(struct world *w, instant from, instant until)
{
	struct prng dice;
	from++; /* A replayed list has no fault at the instant at which the founding ends. */
	dice_seed(&dice, ~w->settings.seed, DICE_HOSTS);
	if (faults_on(&w->faults, FAULT_FORGET))
		faults_add(w, &(struct fault){
				  .begin = from, .end = from, .kind = FAULT_FORGET, .strength = 1});
	for (enum fault_kind kind = FAULT_HARDWARE; kind <= FAULT_TAKEOVER; kind++) {
		if (faults_on(&w->faults, kind) && from < until)
			draw(w, &dice, kind, dice_between(&dice, from, until));
	}
}

void host_changes_hardware(struct world *w, struct fault *f, bool begins)
{
	struct machine *m = &w->machines[f->node];
	struct status_view status;
	if (!begins) {
		machine_recover(w, m);
		return;
	}
	m->hardware += w->total;
	if (m->hardware_boot == 0)
		m->hardware_boot = m->boot;
	/* Only a running member has surely recorded the ID of this boot. */
	if (f->group & REBOOTS || !operators_status(w, m, &status)) {
		machine_crash(w, m);
		m->boot++;
	} else {
		machine_kill(w, m);
	}
	administrator_call(w);
}

void host_changes_readdress(struct world *w, struct fault *f, bool begins)
{
	for (uint32_t i = 0; begins && i < w->count && w->machines[f->node].guest.runs == 0; i++)
		f->node = (f->node + 1) % w->count;
	struct machine *m = &w->machines[f->node];
	if (!begins) {
		machine_recover(w, m);
		return;
	}
	machine_kill(w, m);
	struct machine *spare = &w->machines[w->count]; /* Such a run has no copy. */
	machine_copy(w, spare, m);
	network_swap(&w->network, m, spare);
	operators_moved(w, m);
}

void host_changes_full(struct world *w, struct fault *f, bool begins)
{
	struct machine *m = &w->machines[f->node];
	m->disk.room = 0;
	machine_disk(w, m, begins ? DISK_FULL : DISK_WELL);
	if (begins && f->group & GUESTS_CRASH) {
		m->guest.failed |= m->guest.runs;
		m->guest.runs = 0;
	}
}

void host_changes_set_forget_after(struct world *w)
{
	char value[16];
	say(value, sizeof value, "%ds", FORGET_AFTER_S);
	for (uint32_t i = 0; i < w->count; i++) {
		operators_set(w, &w->machines[i], "forget-after", value);
		operators_set(w, &w->machines[i], "voters", "3"); /* Voters are never forgotten. */
	}
}

/* A member whose disk has been full since it joined holds the ledger only in memory. */
static bool stores_only_ledger(const struct world *w, const struct machine *m)
{
	for (const struct machine *peer = w->machines; peer < w->machines + w->count; peer++) {
		if (peer != m && peer->disk.entry_count > 0)
			return false;
	}
	return true;
}

void host_changes_replace(struct world *w, struct fault *f, bool begins)
{
	struct machine *m = &w->machines[f->node];
	struct status_view status;
	if (!begins && m->scrapped)
		people_join(w, m, false);
	if (!begins || w->count < 2 || m->id_count > 0 || m->next_waits ||
	    !operators_status(w, m, &status) || stores_only_ledger(w, m))
		return;
	w->copies.rollbacks++; /* No other member may leave from now on. */
	machine_crash(w, m);
	m->scrapped = true;
	administrator_call(w);
}

void host_changes_heal(struct world *w)
{
	instant until = w->now + REPLACED_WITHIN;
	for (const struct errand *e = w->people.errands; e < w->people.errands + ERRANDS_MAX; e++) {
		while (e->replaces != 0 && e->phase != ERRAND_FREE && world_sound(w)) {
			world_run(w, w->now + SECOND);
			if (w->now > until)
				world_violation(w, "way-back", "'%s' cannot be replaced",
				                w->machines[e->node].name);
		}
	}
}
