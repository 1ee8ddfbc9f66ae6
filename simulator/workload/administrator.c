#include "simulator/workload/administrator.h"

#include "actions/vm/ha/ability.h"
#include "simulator/workload/stranded.h"
#include "simulator/world/world.h"

#define LOOK_EVERY (500 * MILLISECOND)
#define ADVISE_AGAIN (10 * SECOND)

static void look_later(struct world *w)
{
	struct event *event = queue_event(&w->queue, EVENT_PERSON, 0, 0);
	event->number = ADMINISTRATOR_DUE;
	queue_push(&w->queue, w->now + LOOK_EVERY, event);
}

void administrator_call(struct world *w)
{
	if (w->administrator.called || w->count > ADMINISTRATOR_NODES_MAX)
		return;
	w->administrator.called = true;
	look_later(w);
}

/* In a run without guests no node publishes its abilities, so the voters are asked instead. */
static uint32_t count_rolled_back(const struct world *w, const struct machine *m,
                                  const struct config *config)
{
	struct now now = machine_now(w, m);
	struct status_view voter;
	uint32_t count = 0;
	if (w->settings.guest != 0)
		return voters_rolled_back(coupling_view(m->engine.coupling, &now));
	for (uint32_t i = 0; i < config->voter_count; i++)
		count += operators_status(w, world_find(w, config->voters[i]), &voter) &&
		         voter.rolled_back;
	return count;
}

enum remedy administrator_advice(const struct world *w, const struct machine *m)
{
	struct status_view status;
	if (m->state != MACHINE_UP)
		return REMEDY_NONE;
	bool voteless = operators_status(w, m, &status) && status.rolled_back;
	return remedy_of(&status, voteless ? count_rolled_back(w, m, &status.config) : 0);
}

bool administrator_gives_up(const struct world *w, const struct machine *m)
{
	return !operators_may_return(m) || administrator_advice(w, m) == REMEDY_RESET;
}

bool administrator_has_repaired(const struct world *w, const struct machine *m)
{
	return m->index < ADMINISTRATOR_NODES_MAX && w->administrator.advise_at[m->index] != 0;
}

void administrator_remove(struct world *w, const struct machine *gone)
{
	struct command command = {
	    .kind = COMMAND_MEMBER_REMOVE, .if_version = NO_VERSION, .subject = gone->id};
	struct input input = {
	    .kind = INPUT_REQUEST,
	    .request = {OPERATORS_CLIENT + CLIENT_SETTING, &command, ADVISE_AGAIN}};
	struct status_view status;
	for (struct machine *m = w->machines; m < w->machines + w->count; m++) {
		if (operators_status(w, m, &status) && status.self_master &&
		    gossip_key(m->core, gone->id) != NULL)
			machine_input(w, m, &input);
	}
}

/* Without one, `node rejoin` cannot help, and docs/changes.md has the node reset. */
static bool knows_a_running_member(const struct world *w, const struct machine *m)
{
	struct now now = machine_now(w, m);
	struct member_view view;
	for (const struct machine *peer = w->machines; peer < w->machines + w->count; peer++) {
		if (peer != m && machine_runs(peer) &&
		    gossip_member(m->core, &now, peer->id, &view))
			return true;
	}
	return false;
}

/* Such a member cannot answer a seizure, whose refusal advises naming it dead. */
static bool has_not_joined(const struct world *w, const struct machine *m)
{
	struct status_view status;
	return m->state == MACHINE_UP && !operators_status(w, m, &status) &&
	       (status.standing == STANDING_BLANK || status.standing == STANDING_JOINING);
}

/* The hosts take turns, because a refusal can advise seizing on another one. */
static void seize(struct world *w)
{
	struct administrator *a = &w->administrator;
	struct status_view status;
	node_id dead[ADMINISTRATOR_NODES_MAX];
	struct input input = {.kind = INPUT_SEIZE,
	                      .seize = {.client = OPERATORS_CLIENT + CLIENT_SETTING, .dead = dead}};
	if (w->now < a->seize_at)
		return;
	if (a->seizer != NULL && machine_runs(a->seizer)) {
		struct now now = machine_now(w, a->seizer);
		gossip_status(a->seizer->core, &now, &status);
		if (status.seizing != SEIZE_IDLE)
			return;
	}
	struct machine *m = &w->machines[a->seizer != NULL ? (a->seizer->index + 1) % w->count : 0];
	a->seizer = m;
	a->seize_at = w->now + SECOND;
	if (!operators_status(w, m, &status) || stranded_is_overtaken(w, m))
		return;
	for (const struct machine *gone = w->machines; gone < w->machines + w->count; gone++) {
		if ((administrator_gives_up(w, gone) || has_not_joined(w, gone)) &&
		    gossip_key(m->core, gone->id) != NULL)
			dead[input.seize.dead_count++] = gone->id;
	}
	machine_input(w, m, &input);
}

/* NO_QUORUM and NO_MASTER lead to a seizure if the missing voters will not return. */
static bool has_lost_quorum(const struct world *w, const struct machine *m)
{
	struct status_view status;
	uint32_t left = 0;
	uint32_t voteless = 0;
	if (!operators_status(w, m, &status) || status.master_known || w->observe.overlap.count > 0)
		return false;
	for (uint32_t i = 0; i < status.config.voter_count; i++) {
		const struct machine *voter = world_find(w, status.config.voters[i]);
		struct status_view own;
		if (voter->id != status.config.voters[i] || administrator_gives_up(w, voter))
			continue;
		left++;
		voteless += operators_status(w, voter, &own) && own.rolled_back;
	}
	return left < status.config.voter_count && left - voteless < status.voters_needed;
}

static bool another_has_ledger(const struct world *w, const struct machine *m)
{
	for (const struct machine *peer = w->machines; peer < w->machines + w->count; peer++) {
		if (peer != m && peer->life != 0 && operators_may_return(peer) &&
		    (!machine_runs(peer) || gossip_applied(peer->core) > 0))
			return true;
	}
	return false;
}

static void give_up_if_others_run(struct world *w, struct machine *m)
{
	if (way_back_all_answer(w) && w->now - w->faults.changed_at > ADVISE_AGAIN &&
	    w->now > w->administrator.advise_at[m->index]) {
		machine_crash(w, m);
		m->ended = STANDING_REMOVED;
	}
}

static void rejoin(struct world *w, struct machine *m)
{
	struct status_view status;
	bool member = operators_status(w, m, &status);
	if (w->now < w->administrator.advise_at[m->index] ||
	    status.standing == STANDING_RESTARTING || (member && !knows_a_running_member(w, m)))
		return;
	struct now now = machine_now(w, m);
	bool refused = status.damaged && gossip_has_only_ledger(m->core, &now);
	if (refused && another_has_ledger(w, m)) {
		give_up_if_others_run(w, m);
		return;
	}
	w->administrator.advise_at[m->index] = w->now + ADVISE_AGAIN;
	w->administrator.accepted_damage |= refused;
	observe_rolled_back(w, m);
	if (!member)
		w->observe.shown[m->index] = 0; /* It discards its ledger. */
	machine_input(w, m, &(struct input){.kind = INPUT_REJOIN, .rejoin = {refused}});
}

static void follow_advice(struct world *w, struct machine *m)
{
	switch (administrator_advice(w, m)) {
	case REMEDY_MOVED:
		sometimes_met(&w->observe.sometimes, SOMETIMES_ADVISED_MOVED);
		machine_input(w, m, &(struct input){.kind = INPUT_MOVED});
		break;
	case REMEDY_REJOIN:
		if (!has_lost_quorum(w, m)) /* Its restart would interrupt the seizure. */
			rejoin(w, m);
		break;
	case REMEDY_SEIZE:
		sometimes_met(&w->observe.sometimes, SOMETIMES_ADVISED_SEIZE);
		w->administrator.advise_at[m->index] = w->now + ADVISE_AGAIN;
		seize(w);
		break;
	case REMEDY_RESET_IF_OTHERS_RUN:
		give_up_if_others_run(w, m);
		break;
	case REMEDY_NONE:
	case REMEDY_RESET:
		/* A restored ledger can list a member that has left since. */
		if (m->life != 0 && !m->scrapped && administrator_gives_up(w, m))
			administrator_remove(w, m);
		break;
	}
	if (has_lost_quorum(w, m))
		seize(w);
}

const struct machine *administrator_last_ledger(const struct world *w)
{
	const struct machine *last = NULL;
	/* Nothing else excuses a member without a ledger. */
	if (!faults_on(&w->faults, FAULT_STAYS_FULL))
		return NULL;
	for (const struct machine *m = w->machines; m < w->machines + w->count; m++) {
		struct status_view status;
		if (!operators_may_return(m))
			continue;
		if (m->state != MACHINE_UP)
			return NULL;
		bool member = operators_status(w, m, &status);
		if (member && status.applied == 0)
			continue;
		if (member ? operators_role(w, m->index) != ROLE_WITNESS
		           : status.standing != STANDING_ROLLED_BACK)
			return NULL;
		if (last == NULL || member)
			last = m;
	}
	return last;
}

/* A member without a ledger first gets the time to fetch one from a witness. */
static void restore_last_ledger(struct world *w)
{
	const struct machine *last = administrator_last_ledger(w);
	if (last != NULL && w->now - w->faults.changed_at > ADVISE_AGAIN)
		backups_restore_from(w, last);
}

/* The daemon reopens its store, or systemd starts it again. */
static bool starts_again(const struct machine *m)
{
	return m->state == MACHINE_DEAD && m->ended != STANDING_BLANK;
}

void administrator_due(struct world *w)
{
	const struct machine *twin = &w->machines[w->count];
	look_later(w);
	way_back_check(w);
	if (way_back_all_answer(w)) {
		stranded_repair(w, w->faults.changed_at);
		restore_last_ledger(w);
	}
	if (w->backups.restorer != NULL && !faults_on(&w->faults, FAULT_BACKUP))
		backups_due(w);
	for (struct machine *m = w->machines; m <= twin; m++) {
		if (starts_again(m) && operators_may_return(m))
			machine_start(w, m);
		else if (m != twin && !machine_runs(twin))
			follow_advice(w, m);
	}
}
