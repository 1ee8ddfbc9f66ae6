/*
 * coupling_proposals.c: the engine's transactions, from DO_PROPOSE to ENGINE_PROPOSED.
 *
 *     proposed --EFFECT_PROPOSED--> DONE, REFUSED    told, over
 *              \--BUSY--> again, one every PROPOSE_AGAIN; but one that moves a machine is refused: whatever proved that
 *              |           it may leave its host has to be proved then, not now
 *              \--mastership ends--> told UNKNOWN, over
 */
#include <stdlib.h>
#include <string.h>

#include "actions/coupling/coupling_inside.h"
#include "proto/text/text.h"
#include "proto/records/vm.h"

#define PROPOSE_AGAIN (20 * MILLISECOND)

static void tell_proposed(struct coupling *c, uint64_t number, enum proposal_result result,
                          const char *text)
{
	struct told *t = coupling_tell(c, ENGINE_PROPOSED, text_bytes(text), (struct bytes){0});
	t->number = number;
	t->code = (int)result;
}

/* ---- making one ---- */

/* The change as the ledger keeps it; its bytes go to `at`. False: no room. */
static bool put_change(const struct registry_change *in, uint8_t **at, const uint8_t *end,
                       struct row_change *out)
{
	size_t room = (size_t)(end - *at);
	if (room < REGISTRY_NAME_MAX + 1)
		return false;
	*out = (struct row_change){.removed = in->deleted, .if_version = in->expected};
	out->key = registry_row_key(in->row.kind, in->row.name, *at);
	*at += out->key.size;
	if (in->deleted)
		return true;
	size_t size = registry_row_encode(&in->row, *at, (size_t)(end - *at));
	if (size == 0 || size > VALUE_MAX_SIZE)
		return false;
	out->value = (struct bytes){*at, size};
	*at += size;
	return true;
}

/* The whole in memory of its own: it may have to be proposed again. */
static struct pending *keep(struct coupling *c, uint64_t number, const struct command *command,
                            size_t used)
{
	struct pending *p = malloc(sizeof *p + used);
	if (p == NULL)
		abort();
	*p = (struct pending){.number = number, .command = *command};
	memcpy(p->bytes, c->scratch, used);
	for (uint32_t i = 0; i < command->change_count; i++) {
		struct row_change *change = &p->command.changes[i];
		change->key.data = p->bytes + (change->key.data - c->scratch);
		if (!change->removed)
			change->value.data = p->bytes + (change->value.data - c->scratch);
	}
	STAILQ_INSERT_TAIL(&c->pendings, p, link);
	return p;
}

static void wish_for(struct coupling *c, const struct pending *p)
{
	c->input = (struct input){.kind = INPUT_PROPOSE};
	c->input.propose.command = &p->command;
	c->input.propose.number = p->number;
}

bool proposal_wish(struct coupling *c, const struct engine_effect *effect)
{
	const struct registry_transaction *t = &effect->propose.transaction;
	struct command command = {.kind = COMMAND_REGISTRY, .epoch = t->epoch,
		.if_version = NO_VERSION, .change_count = t->count};
	uint8_t *at = c->scratch;
	bool fits = t->count <= ROW_CHANGES_MAX;
	for (uint32_t i = 0; fits && i < t->count; i++)
		fits = put_change(&t->changes[i], &at, c->scratch + ROW_CHANGES_BYTES_MAX,
		                  &command.changes[i]);
	if (!fits) {
		tell_proposed(c, effect->propose.number, PROPOSAL_TOO_LARGE,
		              "the change is too large for one ledger transaction");
		return false;
	}
	wish_for(c, keep(c, effect->propose.number, &command, (size_t)(at - c->scratch)));
	return true;
}

/* ---- its end ---- */

static struct pending *pending_of(struct coupling *c, uint64_t number)
{
	struct pending *p;
	STAILQ_FOREACH(p, &c->pendings, link) {
		if (p->number == number)
			return p;
	}
	return NULL;
}

static void end(struct coupling *c, struct pending *p, enum proposal_result result, const char *text)
{
	tell_proposed(c, p->number, result, text);
	STAILQ_REMOVE(&c->pendings, p, pending, link);
	free(p);
}

static node_id placed_by(struct coupling *c, struct bytes value)
{
	struct vm_row row;
	return vm_row_decode(value, &c->arena, &row) ? row.node : 0;
}

static bool moves_machine(struct coupling *c, const struct command *command)
{
	struct kv_view now;
	for (uint32_t i = 0; i < command->change_count; i++) {
		const struct row_change *change = &command->changes[i];
		if (change->key.data[0] == REGISTRY_MACHINE && !change->removed && gossip_registry(c->gossip, change->key, &now) &&
		    placed_by(c, now.value) != placed_by(c, change->value))
			return true;
	}
	return false;
}

void proposal_ended(struct coupling *c, const struct effect *effect)
{
	struct pending *p = pending_of(c, effect->proposed.number);
	if (p == NULL)
		return; /* given up with the mastership */
	switch (effect->proposed.code) {
	case ANSWER_DONE:
		end(c, p, PROPOSAL_APPLIED, "");
		return;
	case ANSWER_BUSY:
		if (moves_machine(c, &p->command)) {
			end(c, p, PROPOSAL_REFUSED, effect->proposed.text);
			return;
		}
		p->again = true;
		c->again_at = c->now.boot + PROPOSE_AGAIN;
		return;
	case ANSWER_REFUSED:
		if (effect->proposed.full) {
			end(c, p, PROPOSAL_FULL, effect->proposed.text);
			return;
		}
		end(c, p, effect->proposed.conflict ? PROPOSAL_CONFLICT : PROPOSAL_REFUSED,
		    effect->proposed.text);
		return;
	case ANSWER_NO_MASTER:
	case ANSWER_UNKNOWN:
	case ANSWER_NOT_MASTER:
	case ANSWER_PROGRESS:
		end(c, p, PROPOSAL_UNKNOWN, effect->proposed.text);
		return;
	}
}

void proposals_lost(struct coupling *c)
{
	struct pending *p;
	while ((p = STAILQ_FIRST(&c->pendings)) != NULL)
		end(c, p, PROPOSAL_UNKNOWN, "this node is not the master any more");
}

/* ---- again ---- */

bool proposal_again(struct coupling *c, struct wish *out)
{
	struct pending *p, *first = NULL;
	if (c->now.boot < c->again_at)
		return false;
	c->again_at = NEVER;
	STAILQ_FOREACH(p, &c->pendings, link) {
		if (p->again && first != NULL)
			c->again_at = c->now.boot + PROPOSE_AGAIN; /* the next one is the next time's */
		else if (p->again)
			first = p;
	}
	if (first == NULL)
		return false;
	first->again = false;
	wish_for(c, first);
	out->input = &c->input;
	return true;
}
