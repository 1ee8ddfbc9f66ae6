#include "simulator/faults/restores.h"

#include "simulator/world/world.h"

#define LOOK_EVERY (500 * MILLISECOND)
#define CALM (5 * SECOND)
#define VOTER_KNOWS_WITHIN (2 * SECOND)
#define FOUNDER_KNOWS_WITHIN (15 * SECOND) /* Its peers first have to find it unreachable. */
#define TWIN_KNOWS_WITHIN (2 * SECOND)

#define BIT(kind) FAULT_BIT(kind)
#define OWN_KINDS (BIT(SNAPSHOT) | BIT(TWIN) | BIT(BACKUP) | BIT(FLIP) | BIT(MASS_RESTORE))
/* A copy keeps the key, the address and the generation that it was made with. */
#define NOT_WITH_COPIES                                                                            \
	(BIT(CLONE) | BIT(ROLLBACK) | BIT(SEIZE) | BIT(REKEY) | BIT(UPGRADE) | BIT(ADDRESS_SWAP) | \
	 BIT(CLUSTER_SWAP))
/* After a restore from a backup every host is a new member, and the ledger must fit each of them.
 */
#define NOT_WITH_BACKUPS                                                                           \
	(BIT(HA) | BIT(DEATH) | BIT(COMMAND) | BIT(OPERATE) | BIT(CLOG_MASTER) | BIT(JOIN) |       \
	 BIT(LEAVE) | BIT(REMOVE) | BIT(WITNESS) | BIT(TINY_LIMITS))

/* Bits of a fault's group. */
enum { NOT_FOUNDER = 3, OTHER_HOST = 3, TWINS_APART = 4 };

/* ---- drawing ---- */

fault_set restores_swarm(const struct world_settings *settings, fault_set swarm)
{
	static const uint64_t choices[16] = {BIT(SNAPSHOT), BIT(SNAPSHOT), BIT(TWIN),
	                                     BIT(BACKUP),   BIT(FLIP),     BIT(MASS_RESTORE)};
	struct prng dice;
	dice_seed(&dice, settings->seed, DICE_RESTORES);
	uint64_t allowed = settings->kinds != 0 ? settings->kinds & OWN_KINDS : OWN_KINDS;
	uint64_t kind =
	    __builtin_popcountll(allowed) == 1 ? allowed : allowed & choices[prng_below(&dice, 16)];
	uint32_t least = kind & (BIT(TWIN) | BIT(BACKUP)) ? LEAST_MEMBERS : 2;
	if (kind == 0 || !(swarm & BIT(FAST)) || settings->beyond || settings->nodes < least ||
	    settings->nodes > RESTORES_NODES_MAX)
		return swarm;
	return (swarm | kind) & ~NOT_WITH_COPIES & ~(kind == BIT(BACKUP) ? NOT_WITH_BACKUPS : 0);
}

/* One fault for each node, so that the shrinker can remove each. Half of the runs restore all. */
static void add_mass_restore(struct world *w, struct prng *dice, struct fault f)
{
	instant first = f.begin;
	duration spread = dice_magnitude(dice, 100 * MILLISECOND, f.end - first + SECOND);
	uint64_t nodes = prng_below(dice, 2) ? UINT64_MAX : f.group | prng_next(dice);
	f.end += SECOND;
	for (f.node = 0; f.node < w->count; f.node++) {
		f.begin = first + dice_between(dice, 0, spread);
		if (nodes >> f.node & 1)
			faults_add(w, &f);
	}
}

void restores_draw(struct world *w, instant from, instant until)
{
	struct prng dice;
	uint64_t kind = w->faults.swarm & OWN_KINDS;
	if (kind == 0 || until <= from)
		return;
	dice_seed(&dice, w->settings.seed ^ FAULT_SNAPSHOT, DICE_RESTORES);
	struct fault f = {.kind = (enum fault_kind)__builtin_ctzll(kind)};
	f.begin = dice_between(&dice, from, until);
	f.end = f.begin + dice_magnitude(&dice, 200 * MILLISECOND, 200 * SECOND);
	f.node = (uint32_t)prng_below(&dice, w->count);
	f.group = prng_next(&dice);
	f.strength = dice_between(&dice, 0, (f.end - f.begin) / MILLISECOND / 2);
	if (f.kind == FAULT_MASS_RESTORE)
		add_mass_restore(w, &dice, f);
	else
		faults_add(w, &f);
}

void restores_founding(struct world *w, uint32_t members)
{
	if (faults_on(&w->faults, FAULT_SNAPSHOT) && members == (w->settings.seed % 3 == 0 ? 2 : 1))
		disk_copy(&w->machines[0].disk, &w->restores.founder);
}

/* ---- the faults ---- */

void restores_look_later(struct world *w)
{
	struct event *event = queue_event(&w->queue, EVENT_PERSON, 0, 0);
	event->number = RESTORES_DUE;
	queue_push(&w->queue, w->now + LOOK_EVERY, event);
}

static bool is_calm(const struct world *w)
{
	return w->faults.active == 0 && w->now - w->faults.changed_at > CALM &&
	       w->network.choices.followed.count == 0;
}

static void take_image(struct world *w, const struct fault *f, bool of_founding)
{
	struct restores *r = &w->restores;
	struct machine *m = &w->machines[of_founding ? 0 : f->node];
	const struct disk *disk = of_founding ? &r->founder : &m->disk;
	if (r->fault != NULL || disk->durable == NULL || w->count > RESTORES_NODES_MAX)
		return;
	disk_copy(disk, &r->image);
	r->fault = f;
	r->copied = m;
	/* The log of the running node ends no earlier than that of its disk. */
	r->copied_index = m->core != NULL ? gossip_last(m->core) : UINT64_MAX;
	restores_look_later(w);
}

static void start_copy(struct world *w, struct machine *m, duration knows_within)
{
	struct restores *r = &w->restores;
	disk_finish(&m->disk);
	m->disk = r->image;
	m->disk_altered = true;
	r->image = (struct disk){0};
	r->copy = m;
	r->must_know_at = knows_within != 0 ? w->now + knows_within : 0;
	r->began_at = w->faults.changed_at = w->now;
	observe_disturbed(w);
	administrator_call(w);
	machine_start(w, m);
}

/* A restored founder that admits members becomes a second cluster: docs/promises.md. */
static bool restores_the_founding(const struct world *w, const struct fault *f)
{
	return (f->group & NOT_FOUNDER) == 0 && w->people.held_back == 0;
}

void restores_snapshot(struct world *w, struct fault *f, bool begins)
{
	struct restores *r = &w->restores;
	struct machine *m = r->copied;
	if (begins)
		take_image(w, f, restores_the_founding(w, f));
	if (begins || r->fault != f || !operators_may_return(m))
		return;
	/* Nobody looks for a removed founder, which cannot know by itself: docs/promises.md. */
	if (m->index == 0 && w->people.founder_gone)
		return;
	bool noticeable = is_calm(w) && r->ahead_at != 0 && w->now - r->ahead_at > CALM;
	duration within = restores_the_founding(w, f) ? FOUNDER_KNOWS_WITHIN : VOTER_KNOWS_WITHIN;
	w->copies.rollbacks++;
	m->guest.dead = false;
	machine_crash(w, m);
	observe_rolled_back(w, m);
	start_copy(w, m, noticeable ? within : 0);
}

void restores_roll_back(struct world *w, struct machine *m)
{
	machine_crash(w, m);
	disk_finish(&m->disk);
	disk_copy(&m->copy, &m->disk);
	m->disk_altered = true;
	observe_rolled_back(w, m);
	observe_disturbed(w);
	machine_start(w, m);
}

void restores_mass(struct world *w, struct fault *f, bool begins)
{
	struct machine *m = &w->machines[f->node];
	if (!operators_may_return(m))
		return;
	if (begins) {
		disk_finish(&m->copy);
		disk_copy(&m->disk, &m->copy);
	} else if (m->copy.durable != NULL) {
		w->copies.rollbacks++;
		w->faults.changed_at = w->now;
		m->guest.dead = false;
		administrator_call(w);
		restores_roll_back(w, m);
	}
}

static void start_twin(struct world *w)
{
	struct restores *r = &w->restores;
	struct machine *twin = &w->machines[w->count];
	struct status_view status;
	bool other_host = (r->fault->group & OTHER_HOST) == 0;
	bool apart = r->fault->group & TWINS_APART;
	bool answers = !apart && is_calm(w) && operators_status(w, r->copied, &status);
	machine_copy(w, twin, r->copied);
	twin->hardware = other_host ? twin->index + 1 : r->copied->hardware;
	twin->guest.defined = r->copied->guest.defined;
	guest_crashed(twin);
	network_cut(&w->network, twin->index, r->copied->index, apart);
	network_cut(&w->network, r->copied->index, twin->index, apart);
	w->copies.clones++;
	start_copy(w, twin, other_host || answers ? TWIN_KNOWS_WITHIN : 0);
}

void restores_twin(struct world *w, struct fault *f, bool begins)
{
	struct restores *r = &w->restores;
	if (begins) {
		if (operators_may_return(
			&w->machines[f->node])) /* The disk of a leaver is no member's. */
			take_image(w, f, false);
	} else if (r->fault == f && r->copy != NULL) {
		machine_crash(w, r->copy);
		guest_crashed(r->copy);
		r->copy->scrapped = true;
		w->faults.changed_at = w->now;
	}
}

/* False if the disk has no row. */
static bool flip_bit(struct disk *disk, uint64_t choice)
{
	for (uint32_t i = 0; i < DISK_BUCKETS; i++) {
		struct disk_row *row = disk->rows[(choice + i) % DISK_BUCKETS];
		if (row == NULL || row->value_size == 0)
			continue;
		row->value[(choice >> 16) % row->value_size] ^= (uint8_t)(1U << (choice >> 8 & 7));
		return true;
	}
	return false;
}

void restores_flip(struct world *w, struct fault *f, bool begins)
{
	struct restores *r = &w->restores;
	struct machine *m = &w->machines[f->node];
	struct status_view status;
	if (!begins || r->fault != NULL || w->count > RESTORES_NODES_MAX ||
	    !operators_status(w, m, &status) || !operators_may_return(m))
		return;
	machine_crash(w, m);
	m->disk_altered = flip_bit(&m->disk, f->group);
	w->copies.rollbacks++;
	r->fault = f;
	r->copied = r->copy = m;
	r->knows_for_good = true;
	r->began_at = w->faults.changed_at = w->now;
	restores_look_later(w);
	observe_disturbed(w);
	administrator_call(w);
	machine_start(w, m);
	struct now now = machine_now(w, m);
	gossip_status(m->core, &now, &status);
	if (m->disk_altered && !status.damaged)
		world_violation(w, "store", "'%s' has loaded a damaged row without noticing",
		                m->name);
}

/* ---- checks ---- */

void restores_traced(struct world *w, const struct machine *m, const struct trace *trace)
{
	struct restores *r = &w->restores;
	bool votes = trace->rule == RULE_PROMISED || trace->rule == RULE_GRANTED;
	if (votes && m->disk_altered && faults_on(&w->faults, FAULT_MASS_RESTORE) &&
	    !administrator_has_repaired(w, m))
		w->observe.violations.may_fork = true;
	if (m != r->copy)
		return;
	if (trace->rule == RULE_DISK_IS_OLD || trace->rule == RULE_OLD_SELF ||
	    trace->rule == RULE_ORIGINAL_RUNS || trace->rule == RULE_OTHER_HOST)
		r->must_know_at = 0;
	if (trace->rule == RULE_STARTED && m != r->copied) {
		if (r->must_know_at != 0 && w->faults.changed_at == r->began_at)
			world_violation(w, "copies", "'%s' takes part beside its original",
			                m->name);
		/* The master takes the twin's reports for those of the original. */
		r->copied->guest.has_lied = true;
	}
	if (votes && !r->knows_for_good)
		w->observe.violations.may_fork = true;
}

static void check_copy(struct world *w)
{
	struct restores *r = &w->restores;
	struct status_view status;
	if (r->copy == NULL) {
		bool ahead = operators_status(w, r->copied, &status) && status.votes &&
		             status.commit > r->copied_index && is_calm(w);
		r->ahead_at = !ahead ? 0 : r->ahead_at != 0 ? r->ahead_at : w->now;
		return;
	}
	/* A node that starts with this knowledge has it on its disk. */
	r->knows_for_good |= operators_status(w, r->copy, &status) && status.rolled_back;
	if (w->faults.changed_at != r->began_at)
		r->must_know_at = 0;
	if (r->must_know_at != 0 && w->now > r->must_know_at)
		world_violation(w, "copies", "'%s' has not learned in %d s that its disk is a copy",
		                r->copy->name, (int)((w->now - r->began_at) / SECOND));
	for (struct machine *m = w->machines; m < w->machines + w->count; m++) {
		if (m != r->copy && !m->asleep && m->guest.runs & w->machines[w->count].guest.runs)
			world_violation(w, "guests", "a guest runs on '%s' and on '%s'", m->name,
			                r->copy->name);
	}
}

void restores_due(struct world *w)
{
	restores_look_later(w);
	if (w->restores.fault == NULL) {
		backups_due(w);
		return;
	}
	const struct fault *f = w->restores.fault;
	check_copy(w);
	if (f->kind == FAULT_TWIN && f->begun && w->restores.copy == NULL &&
	    w->now >= f->begin + f->strength * MILLISECOND &&
	    copies_expendable(w, w->restores.copied))
		start_twin(w);
}

void restores_finish(struct restores *r)
{
	disk_finish(&r->founder);
	disk_finish(&r->image);
}
