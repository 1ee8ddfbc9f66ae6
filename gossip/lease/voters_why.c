/*
 * voters_why.c: one sentence for people: why the voters are as they are, as seen from this node.
 */
#include "gossip/core.h"
#include "gossip/settings.h"
#include "proto/text/text.h"

static void add(char out[VOTERS_WHY_MAX], const char *text)
{
	size_t used = text_size(out), size = text_size(text);
	if (used + size >= VOTERS_WHY_MAX)
		return;
	memcpy(out + used, text, size + 1);
}

static uint32_t count_silent(const struct voter_facts *facts)
{
	uint32_t count = 0;
	for (uint32_t i = 0; i < facts->count; i++)
		count += facts->list[i].voter && !facts->list[i].answers;
	return count;
}

static void say_wanted(const struct voter_facts *facts, uint32_t wanted, char out[VOTERS_WHY_MAX])
{
	struct error e;
	uint32_t all = facts->nodes + facts->witnesses;
	if (facts->wish != 0 && wanted == facts->wish)
		error_set(&e, 0, "%u voters are configured", wanted);
	else if (facts->wish != 0)
		error_set(&e, 0, "%u voters are configured, but %u members allow only %u", facts->wish, all,
		          wanted);
	else
		error_set(&e, 0, "%u member%s make%s %u voter%s", all, all == 1 ? "" : "s",
		          all == 1 ? "s" : "", wanted, wanted == 1 ? "" : "s");
	add(out, e.text);
}

/* A reachable member that this master does not make a voter for now. 0: there is none. */
static node_id find_postponed(const struct gossip *g)
{
	for (int i = 0; i < VOTERS_MAX; i++) {
		const struct voter_passed *p = &g->voters.passed[i];
		if (p->node != 0 && g->now.boot < p->until && voters_stays(g, p->node) &&
		    config_position(&g->durable.config, p->node) < 0 && member_reachable(g, p->node, false))
			return p->node;
	}
	return 0;
}

static void say_kept(const struct gossip *g, const struct voter_facts *facts, uint32_t wanted,
                     char out[VOTERS_WHY_MAX])
{
	struct error e;
	uint32_t silent = count_silent(facts), voters = 0;
	for (uint32_t i = 0; i < facts->count; i++)
		voters += facts->list[i].voter;
	if (voters < wanted) {
		node_id postponed = find_postponed(g);
		const char *verb = voters == 1 ? "is" : "are";
		if (postponed != 0)
			error_set(&e, 0,
			          "; there %s %u, as '%s' did not keep up with the master and is tried again "
			          "within a minute",
			          verb, voters, gossip_name(g, postponed));
		else
			error_set(&e, 0, "; there %s %u, as no other member is healthy", verb, voters);
		add(out, e.text);
	}
	if (silent > 0) {
		error_set(&e, 0, "; %u of them unreachable and not yet replaced", silent);
		add(out, e.text);
	}
}

/* The plan's next step; elsewhere than at the master it is a guess, and most often the same. */
static void say_step(const struct gossip *g, const struct voter_facts *facts, uint32_t wanted,
                     char out[VOTERS_WHY_MAX])
{
	struct voters_plan plan;
	struct error e;
	const char *name;
	voters_plan(facts, &plan);
	name = gossip_name(g, plan.node);
	switch (plan.move) {
	case VOTERS_KEEP:
		say_kept(g, facts, wanted, out);
		return;
	case VOTERS_ADD:
		error_set(&e, 0, "; '%s' %s", name,
		          g->voters.training == plan.node ? "is catching up with the ledger first"
		                                          : "does not vote until the master sees it catch up with the ledger");
		break;
	case VOTERS_DROP:
		error_set(&e, 0, "; '%s' loses its vote next", name);
		break;
	case VOTERS_STUCK:
		error_set(&e, 0, "; '%s' must remain a voter: %u of the others answer and %u are needed",
		          name, plan.answering, plan.needed);
		break;
	}
	add(out, e.text);
}

void gossip_voters(const struct gossip *g, const struct now *now, struct voters_view *out)
{
	struct voter_facts facts;
	*out = (struct voters_view){0};
	if (!life_member(g))
		return;
	voters_facts(g, &facts);
	out->wanted = voters_size(facts.nodes, facts.witnesses, facts.wish);
	out->learner = g->voters.training;
	out->learner_for = out->learner == 0 ? 0 : now->boot - g->voters.training_since;
	say_wanted(&facts, out->wanted, out->why);
	say_step(g, &facts, out->wanted, out->why);
}
