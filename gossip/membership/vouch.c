#include "gossip/membership/fact.h"

#include "proto/text/text.h"

/*
 * One signature for all that a node says of itself.
 *
 * Every member verifies every fact of every other, and when a thousand join that is what they do most. So in a
 * large swarm each node has one fact more, "signed": the hashes of its other facts, each with its signature.
 * Who has verified that one takes what it names at the price of a hash, and holds and relays exactly what the
 * owner signed. Whoever has the list later, or not at all, or is of a release that does not know it, verifies
 * each fact as ever.
 */

#define VOUCHED_SWARM 64 /* the facts of fewer are verified in moments, and the list takes room in packets */
#define LIST_KEY "signed"
#define MARK_SIZE 16 /* of a hash: nobody finds another fact of that author with the same */

static struct bytes list_key(void)
{
	return text_bytes(LIST_KEY);
}

bool vouch_key(struct bytes key)
{
	return bytes_are(key, LIST_KEY);
}

bool vouch_list(const struct item *item)
{
	return item->kind == ITEM_FACT && vouch_key(item->fact.key);
}

bool vouch_item(const struct gossip *g, node_id author, struct item *out)
{
	const struct member *m = member_find(g, author);
	const struct fact *list = m == NULL ? NULL : fact_find(g, m, list_key());
	return list != NULL && facts_item(g, (uint32_t)(list - g->membership.facts->pool), list->version, out);
}

bool vouched(const struct gossip *g, const struct member *author, const struct hash *hash)
{
	const struct fact *list = fact_find(g, author, list_key());
	struct bytes marks = list == NULL ? (struct bytes){NULL, 0} : fact_bytes(g->membership.facts, list);
	for (size_t at = 0; at + MARK_SIZE <= marks.size; at += MARK_SIZE) {
		if (memcmp(marks.data + at, hash->bytes, MARK_SIZE) == 0)
			return true;
	}
	return false;
}

void vouch_renew(struct gossip *g)
{
	const struct facts *f = g->membership.facts;
	uint8_t marks[FACTS_PER_OWNER * MARK_SIZE], statement[SIGNED_MAX];
	size_t size = 0;
	if (g->membership.active <= VOUCHED_SWARM || WEAKENED(g, WEAK_VOUCH))
		return;
	for (uint32_t i = fact_book(g, member_find(g, g->self))->first; i != 0; i = f->pool[i - 1].next) {
		struct item item;
		struct hash hash;
		if (!facts_item(g, i - 1, f->pool[i - 1].version, &item) || vouch_list(&item))
			continue;
		item_hash(g, &item, statement, &hash);
		memcpy(marks + size, hash.bytes, MARK_SIZE);
		size += MARK_SIZE;
	}
	fact_say(g, list_key(), (struct bytes){marks, size});
}
