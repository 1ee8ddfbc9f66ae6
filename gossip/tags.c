#include "gossip/tags.h"

#include "gossip/core.h"
#include "proto/text/text.h"

#define TABLE_TAGS 'n'
#define TABLE_CONFIGURED 'c'

static struct bytes get_row(const struct gossip *g, char table, struct bytes name)
{
	uint8_t key[KEY_MAX_SIZE + 1];
	struct bytes value;
	return name.size > 0 && rows_get(&g->rows, row_key(key, table, name), &value)
	           ? value
	           : text_bytes("");
}

static void put_row(struct gossip *g, char table, struct bytes name, const struct tag_set *set)
{
	uint8_t key[KEY_MAX_SIZE + 1];
	if (name.size == 0)
		return;
	if (set->size == 0) {
		rows_delete(&g->rows, row_key(key, table, name));
		return;
	}
	bool put = rows_put(&g->rows, row_key(key, table, name), tag_set_bytes(set), true);
	assert(put); /* The room is checked before an entry is applied. */
}

static struct bytes name_of(const struct gossip *g, node_id node)
{
	return text_bytes(member_active(g, node) ? member_name(g, node) : "");
}

struct bytes gossip_tags(const struct gossip *g, node_id node)
{
	return get_row(g, TABLE_TAGS, name_of(g, node));
}

struct bytes gossip_configured_tags(const struct gossip *g, node_id node)
{
	return get_row(g, TABLE_CONFIGURED, name_of(g, node));
}

bool gossip_tag(const struct gossip *g, node_id node, const char *key, struct bytes *out)
{
	return tag_find(gossip_tags(g, node), text_bytes(key), out);
}

static bool apply_difference(struct tag_set *set, struct bytes before, struct bytes after)
{
	struct tag tag;
	for (struct bytes rest = before; tag_next(&rest, &tag);) {
		if (!tag_matches(after, &tag))
			tag_set_change(set, &(struct tag){.key = tag.key}, NULL);
	}
	for (struct bytes rest = after; tag_next(&rest, &tag);) {
		if (!tag_matches(before, &tag) && tag_set_change(set, &tag, NULL) < 0)
			return false;
	}
	return true;
}

bool tags_apply(struct gossip *g, struct bytes name, const struct command *c)
{
	struct tag_set set = {0}, file = {0};
	tag_set_apply(&set, get_row(g, TABLE_TAGS, name), NULL);
	if (bytes_are(c->key, TAGS_FROM_FILE)) {
		if (tag_set_apply(&file, c->value, NULL) < 0 ||
		    !apply_difference(&set, get_row(g, TABLE_CONFIGURED, name),
		                      tag_set_bytes(&file)))
			return false;
		put_row(g, TABLE_CONFIGURED, name, &file);
	} else if (tag_set_apply(&set, c->value, NULL) < 0) {
		return false;
	}
	put_row(g, TABLE_TAGS, name, &set);
	g->voters.look_at = g->now.boot;
	return true;
}

bool tags_restore(struct gossip *g, struct bytes name, struct bytes tags)
{
	uint8_t key[KEY_MAX_SIZE + 1];
	struct tag_set set = {0};
	return name.size > 0 && name.size <= NAME_MAX_SIZE &&
	       tag_set_apply(&set, tags, NULL) == 0 &&
	       (set.size == 0 ||
	        rows_put(&g->rows, row_key(key, TABLE_TAGS, name), tag_set_bytes(&set), false));
}

void tags_move(struct gossip *g, struct bytes from, struct bytes to)
{
	static const char tables[] = {TABLE_TAGS, TABLE_CONFIGURED};
	for (size_t i = 0; i < sizeof tables; i++) {
		struct tag_set set = {0};
		tag_set_apply(&set, get_row(g, tables[i], from), NULL);
		put_row(g, tables[i], from, &(struct tag_set){0});
		put_row(g, tables[i], to, &set);
	}
}
