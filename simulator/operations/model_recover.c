/*
 * model_recover.c: `drbd recover` on a classic stack whose sides both write after a cut. The
 * command is given twice, as a user repeats one that failed.
 *
 * The modelled helper lacks the real one's last comparison of the undo copy, so the invariants
 * depend on the order of the operation's steps alone:
 *   1. The last version that either side wrote of each volume is on a disk or in a sealed copy.
 *   2. No machine runs on a partly resynchronized or partly merged disk.
 *   3. In the end the stack is repaired, or it is as before, or its row records the recovery.
 */
#include <string.h>

#include "actions/drbd/recover_steps.h"
#include "actions/drbd/split_report.h"
#include "proto/text/text.h"
#include "simulator/operations/model.h"

#define SECOND_REQUEST (100 * SECOND)

/* Each side has a machine on its own volume; SURVIVOR and VICTIM index those. */
enum { CONTESTED = 2, IDLE, VOLUMES };

struct recover_case {
	const char *name, *pick;
	bool merges, power_cuts, refused;
	uint32_t cut_at; /* the link fails for this and the next command; 0: never */
};

static const struct recover_case cases[] = {
    {.name = "keep"},
    {.name = "merge", .merges = true, .pick = "v2=n2"},
    {.name = "conflict", .merges = true, .refused = true},
    {.name = "power", .merges = true, .pick = "v2=n1", .power_cuts = true},
};

static struct recover_case current;

struct undo_copy {
	bool exists, sealed, write_back;
	uint32_t version;
};

struct side {
	uint32_t disk[VOLUMES];    /* the version of each volume; 0: the common one */
	uint32_t written[VOLUMES]; /* the last version that this side wrote while apart */
	struct undo_copy copies[VOLUMES];
	bool primary, running, listening;
};

struct split {
	struct side sides[2];
	uint32_t versions;
	bool discarded, synchronized, merged;
};

static bool link_works(const struct hosts *w)
{
	const struct split *s = w->state;
	return (current.cut_at == 0 || w->commands - current.cut_at > 1) &&
	       s->sides[SURVIVOR].listening && s->sides[VICTIM].listening;
}

static void guests_write(struct split *s)
{
	for (int i = 0; i < 2 && !s->discarded; i++) {
		struct side *side = &s->sides[i];
		if (!side->running)
			continue;
		side->disk[i] = side->written[i] = ++s->versions;
		side->disk[CONTESTED] = side->written[CONTESTED] = ++s->versions;
	}
}

static void seed(struct hosts *w)
{
	struct split *s = w->state;
	struct drbd_row row = {.name = "r0",
	                       .kind = DRBD_CLASSIC,
	                       .phase = DRBD_READY,
	                       .adopted = true,
	                       .group = "vg",
	                       .copies = {{.node = HOST_ID(1)}, {.node = HOST_ID(2)}}};
	uint8_t value[DRBD_ROW_MAX];
	hosts_seed_row(w, REGISTRY_DRBD, text_bytes(row.name),
	               (struct bytes){value, drbd_row_encode(&row, value, sizeof value)});
	s->sides[SURVIVOR] = s->sides[VICTIM] = (struct side){.primary = true, .running = true};
	guests_write(s);
}

static duration ask(struct hosts *w, uint32_t index, struct engine_request *out)
{
	say(out->noun, sizeof out->noun, "drbd");
	say(out->verb, sizeof out->verb, "recover");
	arguments_add(&out->arguments, "name", "r0");
	arguments_add(&out->arguments, "confirm", "r0");
	arguments_add(&out->arguments, "keep", "n1");
	if (current.merges)
		arguments_add(&out->arguments, "merge", "yes");
	if (current.pick != NULL)
		arguments_add(&out->arguments, "pick", current.pick);
	return index == 0 ? 0 : SECOND_REQUEST;
}

/* ---- the helper's words ---- */

static void inspect(const struct hosts *w, uint32_t position, struct process *p)
{
	static struct split_report report = {.backing = "/dev/vg0/r0",
	                                     .group = "vg",
	                                     .by_volume = true,
	                                     .history_count = 1,
	                                     .part_count = VOLUMES};
	const struct split *s = w->state;
	const struct side *side = &s->sides[position];
	bool target = position == VICTIM && s->discarded && !s->synchronized;
	say(report.disk, sizeof report.disk, target ? "Inconsistent" : "UpToDate");
	report.primary = side->primary;
	report.connected = s->discarded && link_works(w);
	report.generation.current = position == SURVIVOR || s->synchronized ? 0xa0 : 0xb0;
	report.generation.bitmap = s->synchronized ? 0 : 0x10;
	for (uint32_t v = 0; v < VOLUMES; v++) {
		report.parts[v] = (struct split_part){
		    .name = {'v', (char)('0' + v)}, .identity = v + 1, .size = 4096};
		if (side->written[v] != 0)
			report.parts[v].change = side->primary ? SPLIT_POSSIBLY : SPLIT_CHANGED;
	}
	split_report_write(&report, p->out, sizeof p->out);
}

static bool is(const struct command_line *command, const char *word)
{
	return strcmp(command->words[0] + strlen("recover-"), word) == 0;
}

static void change_copy(struct side *side, uint32_t volume, const struct command_line *command)
{
	struct undo_copy *copy = &side->copies[volume];
	char identity[17];
	if (is(command, "allocate")) {
		say(identity, sizeof identity, "%016x", volume + 1);
		bool listed = strstr(command->words[3], identity) != NULL;
		bool changed =
		    strcmp(command->words[2], "changed") == 0 && side->written[volume] != 0;
		*copy = (struct undo_copy){.exists = listed || changed, .write_back = listed};
	} else if (is(command, "drop")) {
		*copy = (struct undo_copy){0};
	} else if (is(command, "save") && copy->exists) {
		copy->version = side->disk[volume];
	} else if (is(command, "seal")) {
		copy->sealed = copy->exists;
	}
}

/* A merge that loses its link writes only its first volume. */
static bool merge(struct hosts *w)
{
	struct split *s = w->state;
	for (uint32_t v = 0; v < VOLUMES && !s->merged; v++) {
		const struct undo_copy *copy = &s->sides[VICTIM].copies[v];
		if (!copy->write_back)
			continue;
		s->sides[SURVIVOR].disk[v] = s->sides[VICTIM].disk[v] = copy->version;
		if (!link_works(w))
			return false;
	}
	s->merged = true;
	return true;
}

static bool discard(struct hosts *w)
{
	struct split *s = w->state;
	struct side *victim = &s->sides[VICTIM];
	victim->listening = true;
	if (!s->discarded && !victim->primary && link_works(w)) {
		s->discarded = true;
		memset(victim->disk, 0xff, sizeof victim->disk);
	}
	return s->discarded;
}

static bool synchronize(struct hosts *w)
{
	struct split *s = w->state;
	if (!s->discarded || !link_works(w))
		return false;
	memcpy(s->sides[VICTIM].disk, s->sides[SURVIVOR].disk, sizeof s->sides[VICTIM].disk);
	s->synchronized = true;
	return true;
}

static bool change_side(struct hosts *w, struct side *side, const struct command_line *command)
{
	const struct split *s = w->state;
	if (is(command, "discard"))
		return discard(w);
	if (is(command, "sync") || is(command, "verify"))
		return synchronize(w);
	if (is(command, "merge"))
		return merge(w);
	if ((is(command, "disarm") && s->discarded) || (is(command, "release") && side->running) ||
	    (is(command, "restore") && !link_works(w)))
		return false;
	if (is(command, "isolate") || is(command, "disarm"))
		side->listening = false;
	else if (is(command, "offer") || is(command, "connect"))
		side->listening = true;
	else if (is(command, "stop") || is(command, "start"))
		side->running = is(command, "start") && side->primary;
	else if (is(command, "release") || is(command, "reopen") || is(command, "restore"))
		side->primary = !is(command, "release");
	for (uint32_t v = 0; v < VOLUMES; v++)
		change_copy(side, v, command);
	return true;
}

static void perform(struct host *h, struct process *p)
{
	struct split *s = h->world->state;
	guests_write(s);
	if (strstr(p->command->words[0], "inspect") != NULL)
		inspect(h->world, h->index - 1, p);
	else
		p->code = !change_side(h->world, &s->sides[h->index - 1], p->command);
}

/* After the boot the resource comes up as a Secondary that tries to connect. */
static void crashed(struct host *h)
{
	struct split *s = h->world->state;
	if (!current.power_cuts || h->index == 0)
		return;
	struct side *side = &s->sides[h->index - 1];
	side->primary = side->running = false;
	side->listening = true;
}

/* ---- invariants ---- */

static bool holds(const struct side *side, uint32_t volume, uint32_t version)
{
	const struct undo_copy *copy = &side->copies[volume];
	return side->disk[volume] == version || (copy->sealed && copy->version == version);
}

static bool is_repaired(const struct split *s, const struct side *side)
{
	for (uint32_t v = 0; v < VOLUMES; v++) {
		bool picked =
		    v == CONTESTED && current.pick != NULL && strstr(current.pick, "n2") != NULL;
		int from = current.merges && (v == VICTIM || picked) ? VICTIM : SURVIVOR;
		if (side->disk[v] != s->sides[from].written[v])
			return false;
	}
	return true;
}

static void check(struct hosts *w)
{
	const struct split *s = w->state;
	for (int i = 0; i < 2; i++) {
		const struct side *side = &s->sides[i];
		for (uint32_t v = 0; v < VOLUMES; v++) {
			if (side->written[v] != 0 && !holds(&s->sides[0], v, side->written[v]) &&
			    !holds(&s->sides[1], v, side->written[v]))
				hosts_wrong(w, "n%d's change of v%u is gone without an undo copy",
				            i + 1, v);
		}
		if (side->running && s->discarded && !is_repaired(s, side))
			hosts_wrong(w, "a machine runs on n%d before its volumes are complete",
			            i + 1);
	}
}

static void check_end(struct hosts *w, enum operation_state state)
{
	const struct split *s = w->state;
	struct drbd_row row = {0};
	drbd_row_decode(hosts_find(&w->committed, REGISTRY_DRBD, text_bytes("r0"))->value->bytes,
	                &row);
	if (current.refused && s->discarded)
		hosts_wrong(w, "a conflict was resolved without the user");
	if (!current.refused && row.recovery != 0)
		hosts_wrong(w, "repeating the command did not finish the recovery");
	for (int i = 0; i < 2 && row.recovery == 0; i++) {
		if (!current.refused && !is_repaired(s, &s->sides[i]))
			hosts_wrong(w, "n%d does not have the chosen data", i + 1);
		if (!current.power_cuts && !s->sides[i].running)
			hosts_wrong(w, "the machine on n%d was not started again", i + 1);
	}
}

static bool try_cuts(const struct hosts_plan *plan, struct hosts_tally *tally)
{
	struct hosts_result undisturbed;
	hosts_run(plan, &undisturbed);
	for (current.cut_at = 1; current.cut_at <= undisturbed.commands; current.cut_at++) {
		if (!hosts_try_once(plan, tally))
			return false;
	}
	return true;
}

static void enumerate(const struct hosts_plan *base, struct hosts_tally *tally)
{
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		struct hosts_plan plan = *base;
		current = cases[i];
		plan.verb = current.name;
		plan.operations = current.refused ? 1 : 2;
		if (base->verb != NULL && strcmp(base->verb, plan.verb) != 0)
			continue;
		/* A merge runs every step, so it gets every kind of mishap. */
		bool holds_up = strcmp(current.name, "merge") == 0
		                    ? hosts_try_mishaps(&plan, tally)
		                    : hosts_try_mishap(&plan, MISHAP_CRASH, 5 * SECOND, tally);
		if (!holds_up || !hosts_try_tools(&plan, false, tally) || !try_cuts(&plan, tally))
			return;
	}
}

const struct hosts_model recover_model = {
    .name = "recover",
    .state_size = sizeof(struct split),
    .enumerate = enumerate,
    .seed = seed,
    .ask = ask,
    .perform = perform,
    .check = check,
    .check_end = check_end,
    .crashed = crashed,
};
