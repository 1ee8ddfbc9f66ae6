#include "actions/vm/maintenance/stop_internal.h"

#include <stdarg.h>
#include <stdio.h>

#include "actions/vm/ha/ability.h"
#include "actions/vm/ha/vm_failover.h"
#include "proto/records/facts.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

/* A quarantine follows the longest lease ever granted, which may be another profile's. */
#define QUARANTINE_MARGIN (2 * SECOND)

const char *stop_kind_name(enum stop_kind kind)
{
	static const char *const names[] = {
	    [STOP_NO_MASTER] = "no_master", [STOP_MAJORITY] = "majority",
	    [STOP_GUEST] = "guest",         [STOP_OPERATION] = "operation",
	    [STOP_COPY] = "copy",           [STOP_UNKNOWN] = "unknown"};
	return names[kind];
}

void stop_object(const struct stop_check *c, enum stop_kind kind, struct stop_advice advice,
                 const char *format, ...)
{
	char why[OPERATION_TEXT_MAX + 1], command[SHELL_WORD_SIZE + 64];
	va_list arguments;
	va_start(arguments, format);
	vsnprintf(why, sizeof why, format, arguments);
	va_end(arguments);
	if (advice.subject == NULL)
		say(command, sizeof command, "essaim %s", advice.words);
	else
		say(command, sizeof command, "essaim %s %s", advice.words,
		    SHELL_WORD(advice.subject));
	c->on_obstacle(c->context, kind, why, command);
}

const struct stop_answer *stop_answer_of(const struct stop_check *c, node_id node)
{
	for (uint32_t i = 0; i < c->answer_count; i++) {
		if (c->answers[i].node == node)
			return &c->answers[i];
	}
	return NULL;
}

bool stop_fact(const struct stop_check *c, node_id node, const char *key, struct fact_view *out)
{
	struct engine_member owner;
	return view_member_by_id(c->view, node, &owner) &&
	       c->view->fact(c->view->context, node, text_bytes(key), out) && !out->pending &&
	       out->incarnation >= owner.incarnation;
}

bool stop_expects_reports(const struct stop_check *c)
{
	alignas(16) uint8_t memory[2 * FACT_VALUE_ROOM];
	struct arena arena = {memory, sizeof memory, 0};
	struct fact_view fact;
	struct host_fact host;
	if (stop_answer_of(c, c->node.id)->is_old) /* It does not publish `observes`. */
		return c->node.role != ROLE_WITNESS;
	return !stop_fact(c, c->node.id, FACT_KEY_HOST, &fact) ||
	       !host_fact_decode(fact.value, &arena, &host) || host.observes;
}

/* A daemon has run for at least as long as we have had a fact from it. */
static bool may_be_in_quarantine(const struct stop_check *c, const struct stop_answer *answer)
{
	struct fact_view fact;
	if (!answer->is_old)
		return answer->in_quarantine;
	return !stop_fact(c, answer->node, FACT_KEY_HOST, &fact) ||
	       fact.age < c->quarantine + QUARANTINE_MARGIN;
}

/* NULL if its vote can be counted on. */
static const char *voter_trouble(const struct stop_check *c, const struct engine_member *voter)
{
	const struct stop_answer *answer = stop_answer_of(c, voter->id);
	if (answer == NULL || voter->state != REACHABLE)
		return "does not answer";
	if (answer->cannot_vote || member_lacks(c->view, voter->id, ABILITY_VOTE))
		return "cannot vote, or cannot write to its data folder";
	if (may_be_in_quarantine(c, answer))
		return "has just started and does not vote yet";
	return answer->is_relayed ? "needs it as a relay to another voter" : NULL;
}

static void name_troubled_voters(const struct stop_check *c, const char *loss)
{
	struct engine_member m;
	for (uint32_t i = 0; c->view->member(c->view->context, i, &m); i++) {
		const char *trouble = m.voter && m.id != c->node.id ? voter_trouble(c, &m) : NULL;
		if (trouble != NULL)
			stop_object(c, STOP_MAJORITY, ADVICE("doctor", NULL),
			            "without '%s' %s, because '%s' %s", c->node.name, loss, m.name,
			            trouble);
	}
}

static void check_majority(const struct stop_check *c)
{
	struct engine_member m;
	uint32_t voters = 0, others = 0, able = 0, candidates = 0, able_candidates = 0;
	for (uint32_t i = 0; c->view->member(c->view->context, i, &m); i++) {
		voters += m.voter;
		if (!m.voter || m.id == c->node.id)
			continue;
		bool votes = voter_trouble(c, &m) == NULL;
		others++;
		able += votes;
		candidates += m.role != ROLE_WITNESS;
		able_candidates += votes && m.role != ROLE_WITNESS;
	}
	if (others <= voters / 2)
		stop_object(c, STOP_MAJORITY, ADVICE("help node add", NULL),
		            "without '%s' there is no majority: it takes 3 voters to spare one, "
		            "and the cluster has %u",
		            c->node.name, voters);
	else if (!failover_has_majority(c->view, c->node.id) || able <= voters / 2)
		name_troubled_voters(c, "there is no majority");
	else if (candidates == 0)
		stop_object(c, STOP_MAJORITY, ADVICE("help node add", NULL),
		            "all other voters are witnesses, which cannot become master");
	else if (able_candidates == 0)
		name_troubled_voters(c, "only witnesses vote and none can become master");
}

void stop_check(const struct stop_check *c)
{
	if (!c->has_master) {
		stop_object(c, STOP_NO_MASTER, ADVICE("status", NULL),
		            "there is no master, so the state of the cluster is unknown");
		return;
	}
	check_majority(c);
	if (stop_answer_of(c, c->node.id) == NULL) {
		stop_object(c, STOP_UNKNOWN, ADVICE("node show", c->node.name),
		            "'%s' does not answer, so its guests and copies are unknown",
		            c->node.name);
		return;
	}
	stop_check_guests(c);
	stop_check_copies(c);
}
