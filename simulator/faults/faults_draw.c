#include <stdlib.h>

#include "simulator/faults/host_changes.h"
#include "simulator/world/world.h"

/*
 * How long each kind may last. Pauses reach well beyond the lease (1.5 s); rho (1 %) bounds the
 * clocks' rates, of which rho/4 to either side never offends the rate guard between two clocks.
 */
#define FAULT_SHORTEST (20 * MILLISECOND)
#define FAULT_LONGEST (40 * SECOND)
#define RATE_BOUND_PPM 10000
#define RATE_BEYOND_PPM 200000
#define SLEW_PPM 80000 /* chrony's maxslewrate is 83333 ppm */
#define FIRST_DEATH_ALONE (120 * SECOND)
#define SWIZZLE_STEP_MAX (2 * SECOND)

/* Kinds of which the swarm's coin alone would give too many: they cost a member or a disk each. */
#define ONCE_PER_RUN                                                                               \
	((uint64_t)1 << FAULT_CLONE | (uint64_t)1 << FAULT_ROLLBACK |                              \
	 (uint64_t)1 << FAULT_ADDRESS_SWAP | (uint64_t)1 << FAULT_CLUSTER_SWAP |                   \
	 (uint64_t)1 << FAULT_SEIZE)

/*
 * A member that moves is found by those that did not, who also write its new address down, after half
 * a minute. If the others move before that, none of them knows where any other is, and no rule can.
 */
#define MOVES ((uint64_t)1 << FAULT_ADDRESS_SWAP | (uint64_t)1 << FAULT_CLUSTER_SWAP)

static int64_t either_sign(struct prng *dice, int64_t x)
{
	return prng_below(dice, 2) ? x : -x;
}

static int64_t draw_drift(struct prng *dice)
{
	int64_t bound = RATE_BOUND_PPM / (prng_below(dice, 2) ? 1 : 4);
	return dice_between(dice, -bound, bound);
}

/* By kind: ppm, ns, bytes; for all others a die that their carrier reads. */
static int64_t draw_strength(struct prng *dice, enum fault_kind kind)
{
	if (kind == FAULT_LOSS || kind == FAULT_DUPLICATE || kind == FAULT_REORDER)
		return dice_between(dice, 10000, 500000);
	if (kind == FAULT_DELAY)
		return dice_magnitude(dice, MILLISECOND, 800 * MILLISECOND);
	if (kind == FAULT_DRIFT)
		return draw_drift(dice);
	if (kind == FAULT_BEYOND)
		return either_sign(dice, dice_between(dice, 2 * RATE_BOUND_PPM, RATE_BEYOND_PPM));
	if (kind == FAULT_SLEW)
		return either_sign(dice, dice_between(dice, SLEW_PPM / 8, SLEW_PPM));
	if (kind == FAULT_WALL_STEP)
		return either_sign(dice, dice_magnitude(dice, MILLISECOND, 4 * 3600 * SECOND));
	if (kind == FAULT_BLACK_HOLE)
		return dice_between(dice, 120, PACKET_MAX);
	if (kind == FAULT_DISK_FULL)
		return dice_magnitude(dice, 64, 64 * 1024);
	return dice_between(dice, 0, 1000000);
}

void faults_add(struct world *w, const struct fault *fault)
{
	struct faults *f = &w->faults;
	if (f->count % 64 == 0) {
		f->list = realloc(f->list, (f->count + 64) * sizeof(*f->list));
		assert(f->list);
	}
	f->list[f->count++] = *fault;
}

/*
 * FoundationDB's swizzle: the nodes of a random group are clogged one after the other, and let go
 * in another order. Drawn as one fault per node, so that each can be taken away alone.
 */
static void add_swizzle(struct world *w, struct prng *dice, struct fault f)
{
	duration step = dice_magnitude(dice, 5 * MILLISECOND, SWIZZLE_STEP_MAX);
	instant begin = f.begin, end = f.end + step * w->count;
	for (uint32_t node = 0; node < w->count; node++) {
		if (!(f.group >> (node % 64) & 1))
			continue;
		f.node = node;
		f.begin = begin;
		f.end = end - step * (int64_t)prng_below(dice, w->count);
		begin += step;
		if (f.end <= f.begin)
			f.end = f.begin + step;
		faults_add(w, &f);
	}
}

static enum fault_kind draw_kind(struct prng *dice, uint64_t swarm)
{
	enum fault_kind kind;
	do
		kind = (enum fault_kind)prng_below(dice, FAULTS_FIRST);
	while (!(swarm >> kind & 1));
	return kind;
}

static void draw_one(struct world *w, struct prng *dice, instant at, uint64_t *left)
{
	struct fault f = {.begin = at, .kind = draw_kind(dice, *left)};
	f.end = at + dice_magnitude(dice, FAULT_SHORTEST, FAULT_LONGEST);
	f.node = (uint32_t)prng_below(dice, w->count);
	f.group = prng_next(dice);
	f.strength = draw_strength(dice, f.kind);
	if (ONCE_PER_RUN >> f.kind & 1)
		*left &= ~(MOVES >> f.kind & 1 ? MOVES : (uint64_t)1 << f.kind);
	if (f.kind == FAULT_SWIZZLE)
		add_swizzle(w, dice, f);
	else
		faults_add(w, &f);
}

static void schedule(struct world *w, uint32_t index, instant until)
{
	struct fault *f = &w->faults.list[index];
	struct event *begin = queue_event(&w->queue, EVENT_FAULT, f->node, 0);
	struct event *end = queue_event(&w->queue, EVENT_FAULT, f->node, 0);
	begin->number = (uint64_t)index * 2;
	end->number = (uint64_t)index * 2 + 1;
	if (f->end > until)
		f->end = until;
	if (f->begin > until)
		f->begin = until;
	queue_push(&w->queue, f->begin, begin);
	queue_push(&w->queue, f->end, end);
}

void faults_schedule(struct world *w, instant until)
{
	for (uint32_t i = 0; i < w->faults.count; i++)
		schedule(w, i, until);
}

/* They shape or cost the whole run, so fewer runs have them. */
#define RARE                                                                                       \
	((uint64_t)1 << FAULT_NETWORK | (uint64_t)1 << FAULT_UPGRADE | (uint64_t)1 << FAULT_SEIZE)

/* A third of all runs has operations: they cost more than all other things that people do. */
static uint64_t operations_drawn(const struct world_settings *settings)
{
	struct prng dice;
	dice_seed(&dice, settings->seed, DICE_OPERATIONS);
	return prng_below(&dice, 3) == 0 ? (uint64_t)1 << FAULT_OPERATE | (uint64_t)1 << FAULT_CLOG_MASTER : 0;
}

/* Three runs of four. */
static uint64_t ha_drawn(const struct world_settings *settings)
{
	return settings->seed % 4 != 3 ? (uint64_t)1 << FAULT_HA | (uint64_t)1 << FAULT_DEATH | (uint64_t)1 << FAULT_COMMAND : 0;
}

static uint64_t fast_drawn(const struct world_settings *settings)
{
	struct prng dice;
	dice_seed(&dice, settings->seed, DICE_FAST);
	return prng_below(&dice, 8) != 0 ? (uint64_t)1 << FAULT_FAST : 0;
}

static uint64_t locks_drawn(const struct world_settings *settings)
{
	struct prng dice;
	dice_seed(&dice, settings->seed, DICE_LOCKS);
	return prng_below(&dice, 3) == 0 ? (uint64_t)1 << FAULT_LOCKS : 0;
}

static uint64_t torn_drawn(const struct world_settings *settings)
{
	struct prng dice;
	dice_seed(&dice, settings->seed, DICE_TORN);
	return prng_below(&dice, 2) << FAULT_TORN;
}

/* Relays hide partial partitions from the lease, which must survive those too: half of the runs have none. */
static uint64_t relay_drawn(const struct world_settings *settings)
{
	struct prng dice;
	dice_seed(&dice, settings->seed, DICE_RELAY);
	return prng_below(&dice, 2) << FAULT_RELAY;
}

static uint64_t large_drawn(const struct world_settings *settings)
{
	struct prng dice;
	dice_seed(&dice, settings->seed, DICE_LARGE);
	return prng_below(&dice, 4) == 0 ? (uint64_t)1 << FAULT_LARGE : 0;
}

/* Not with older releases, which need a ledger of at least 1 MiB for their own rows. */
static uint64_t tiny_limits_drawn(const struct world_settings *settings, uint64_t swarm)
{
	struct prng dice;
	dice_seed(&dice, settings->seed, DICE_LIMITS);
	return prng_below(&dice, 4) == 0 && !(swarm >> FAULT_UPGRADE & 1) ? (uint64_t)1 << FAULT_TINY_LIMITS : 0;
}

fault_set faults_swarm_of(const struct world_settings *settings, struct prng *dice)
{
	const uint64_t all = FAULTS_OF_OLD, beyond = (uint64_t)1 << FAULT_BEYOND;
	uint64_t swarm = 0;
	dice_seed(dice, settings->seed, DICE_FAULTS);
	while (!(swarm & ~beyond))
		swarm = prng_next(dice) & all;
	swarm &= ~beyond & (~RARE | prng_next(dice));
	swarm |= fast_drawn(settings);
	if (settings->beyond)
		swarm |= beyond;
	swarm |= locks_drawn(settings);
	swarm |= operations_drawn(settings) | torn_drawn(settings) | ha_drawn(settings);
	swarm |= relay_drawn(settings) | large_drawn(settings) | tiny_limits_drawn(settings, swarm);
	return host_changes_swarm(settings, restores_swarm(settings, settings->kinds ? swarm & settings->kinds : swarm));
}

void faults_swarm(struct world *w)
{
	w->faults.swarm = faults_swarm_of(&w->settings, &w->faults.dice);
}

static void draw_operations(struct world *w, instant from, instant until)
{
	struct prng *dice = &w->operations.dice;
	dice_seed(dice, w->settings.seed ^ FAULT_OPERATE, DICE_OPERATIONS);
	duration pace = dice_magnitude(dice, 20 * SECOND, 200 * SECOND);
	for (instant at = from; (at += SECOND + dice_tail(dice, pace)) < until;) {
		struct fault f = {.begin = at, .kind = FAULT_OPERATE};
		f.end = at + dice_magnitude(dice, FAULT_SHORTEST, FAULT_LONGEST);
		f.node = (uint32_t)prng_below(dice, w->count);
		f.group = prng_next(dice);
		f.strength = draw_strength(dice, f.kind);
		faults_add(w, &f);
		f.kind = FAULT_CLOG_MASTER;
		f.begin += dice_magnitude(dice, 100 * MILLISECOND, 4 * SECOND);
		f.end = f.begin + dice_between(dice, SECOND, 4 * SECOND);
		if (faults_on(&w->faults, FAULT_CLOG_MASTER) && prng_below(dice, 5) == 0)
			faults_add(w, &f);
	}
}

/* Long enough for permits to run out, and for virtual machines to be started elsewhere. */
static void draw_silences(struct world *w, instant from, instant until)
{
	static const enum fault_kind kinds[] = {FAULT_ISOLATE, FAULT_CRASH, FAULT_PAUSE, FAULT_ONE_WAY};
	struct prng *dice = &w->operations.dice;
	for (instant at = from; (at += 50 * SECOND + dice_tail(dice, 100 * SECOND)) < until;) {
		struct fault f = {.begin = at, .kind = kinds[prng_below(dice, 4)]};
		f.end = at + dice_between(dice, 25 * SECOND, 100 * SECOND);
		f.node = (uint32_t)prng_below(dice, w->count);
		f.group = prng_next(dice);
		f.strength = draw_strength(dice, f.kind);
		if (faults_on(&w->faults, f.kind))
			faults_add(w, &f);
	}
}

static void draw_torn(struct world *w, instant from, instant until)
{
	struct prng dice;
	dice_seed(&dice, w->settings.seed ^ FAULT_TORN, DICE_TORN);
	for (instant at = from; (at += SECOND + dice_tail(&dice, 100 * SECOND)) < until;) {
		struct fault f = {.begin = at, .kind = FAULT_TORN};
		f.end = at + dice_magnitude(&dice, SECOND, FAULT_LONGEST);
		f.node = (uint32_t)prng_below(&dice, w->count);
		faults_add(w, &f);
	}
}

static void add_command(struct world *w, struct prng *dice, instant at, uint64_t group)
{
	struct fault f = {.begin = at, .end = at, .kind = FAULT_COMMAND, .group = group};
	f.node = (uint32_t)prng_below(dice, w->count);
	f.strength = draw_strength(dice, f.kind);
	if (faults_on(&w->faults, FAULT_COMMAND))
		faults_add(w, &f);
}

/* A minority dies, and half of the deaths come within seconds of a command for a guest of that host. */
static void draw_deaths(struct world *w, instant from, instant calm_until, instant until)
{
	struct prng dice;
	dice_seed(&dice, w->settings.seed, DICE_HA);
	instant at = from + dice_between(&dice, 30 * SECOND, 45 * SECOND);
	for (uint32_t dead = 0; faults_on(&w->faults, FAULT_DEATH) && dead < (w->count - 1) / 2 && at < until; dead++) {
		struct fault f = {.begin = at, .kind = FAULT_DEATH, .group = prng_next(&dice)};
		f.end = prng_below(&dice, 3) == 0 ? at + dice_between(&dice, 100 * SECOND, 300 * SECOND) : until;
		f.node = (uint32_t)prng_below(&dice, w->count);
		faults_add(w, &f);
		if (prng_below(&dice, 2) && at > calm_until)
			add_command(w, &dice, at + dice_between(&dice, -6 * SECOND, 3 * SECOND), f.group);
		at = (at > calm_until ? at : calm_until - 40 * SECOND) + dice_between(&dice, 40 * SECOND, 120 * SECOND);
	}
	for (at = calm_until; (at += SECOND + dice_tail(&dice, 30 * SECOND)) < until;)
		add_command(w, &dice, at, prng_next(&dice));
}

void faults_draw(struct world *w, instant from, instant until)
{
	struct faults *f = &w->faults;
	uint64_t left = f->swarm & FAULTS_OF_OLD;
	duration pace = dice_magnitude(&f->dice, SECOND, 60 * SECOND);
	if (faults_on(f, FAULT_HA)) {
		/* In half of the long runs the first host dies alone, so that its fail-over can be judged. */
		duration calm = w->settings.seed % 2 == 0 && until - from > 3 * FIRST_DEATH_ALONE ? FIRST_DEATH_ALONE : 0;
		draw_deaths(w, from, from + calm, until);
		from += calm;
	}
	for (instant at = from; left && (at += MILLISECOND + dice_tail(&f->dice, pace)) < until;)
		draw_one(w, &f->dice, at, &left);
	if (faults_on(f, FAULT_OPERATE))
		draw_operations(w, from, until);
	if (w->settings.guest && faults_on(f, FAULT_OPERATE))
		draw_silences(w, from, until);
	if (faults_on(f, FAULT_TORN))
		draw_torn(w, from, until);
	restores_draw(w, from, until);
	host_changes_draw(w, from, until);
	faults_schedule(w, until);
}

void faults_finish(struct faults *f)
{
	free(f->list);
}
