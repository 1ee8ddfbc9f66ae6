/*
 * coupling_view.c: the world as the engine's verbs may look at it: rows, members, facts.
 */
#include <string.h>

#include "actions/coupling/coupling_inside.h"
#include "proto/text/text.h"
#include "proto/records/setting.h"

static uint64_t applied(void *context)
{
	struct coupling *c = context;
	return gossip_applied(c->gossip);
}

static bool decode(struct coupling *c, const struct kv_view *view, struct registry_row *out)
{
	if (!registry_row_decode(view->key, view->value, &c->view_arena, &c->view_room, out))
		return false;
	out->version = view->version;
	return true;
}

static bool row(void *context, enum registry_kind kind, struct bytes name, struct registry_row *out)
{
	struct coupling *c = context;
	uint8_t room[REGISTRY_NAME_MAX + 1];
	struct kv_view view;
	if (name.size > REGISTRY_NAME_MAX ||
	    !gossip_registry(c->gossip, registry_row_key(kind, name, room), &view))
		return false;
	bool legal = decode(c, &view, out);
	out->name = name;
	return legal;
}

static bool next_row(void *context, enum registry_kind kind, uint32_t *cursor, struct registry_row *out)
{
	struct coupling *c = context;
	struct kv_view view;
	while (gossip_registry_of(c->gossip, (uint8_t)kind, cursor, &view)) {
		if (decode(c, &view, out))
			return true;
	}
	return false;
}

/* Those who left keep their place in the mind's list: it is walked on from where it was left. */
static bool member(void *context, uint32_t position, struct engine_member *out)
{
	struct coupling *c = context;
	struct member_view view;
	if (position == 0 || position < c->member_position)
		c->member_position = c->member_index = 0;
	while (gossip_member_at(c->gossip, &c->now, c->member_index, &view)) {
		bool gone = view.state == GONE_LEFT || view.state == GONE_REMOVED;
		if (!gone && c->member_position == position) {
			*out = (struct engine_member){.id = view.id, .role = view.role,
				.state = view.self ? REACHABLE : view.state, .since = view.since, .incarnation = view.incarnation};
			memcpy(out->name, view.name, sizeof out->name);
			out->address = view.address;
			out->voter = view.voter;
			return true;
		}
		c->member_position += !gone;
		c->member_index++;
	}
	c->member_position = c->member_index = 0;
	return false;
}

static node_id next_departed(void *context, instant after_wall, uint32_t *cursor)
{
	struct coupling *c = context;
	struct member_view view;
	while (gossip_member_at(c->gossip, &c->now, (*cursor)++, &view)) {
		if (view.departed_wall > after_wall && view.successor == 0 && view.role != ROLE_WITNESS)
			return view.id;
	}
	return 0;
}

static bool fact(void *context, node_id owner, struct bytes key, struct fact_view *out)
{
	struct coupling *c = context;
	for (uint32_t i = 0; gossip_fact_at(c->gossip, &c->now, i, out); i++) {
		if (out->owner == owner && out->key.size == key.size &&
		    memcmp(out->key.data, key.data, key.size) == 0)
			return !out->tombstone;
	}
	return false;
}

static bool hooked(void *context, const char *noun, const char *verb, bool after)
{
	struct coupling *c = context;
	return c->settings.hooked != NULL && c->settings.hooked(c->settings.context, noun, verb, after);
}

static const char *fence(void *context, node_id host, struct member_view *out)
{
	struct coupling *c = context;
	const char *name = c->settings.fence;
	return name != NULL && name[0] != '\0' && gossip_member(c->gossip, &c->now, host, out) ? name : NULL;
}

static bool guarded(void *context, const uint8_t *uuid, struct step_why *why)
{
	struct coupling *c = context;
	struct permit_view permit;
	gossip_permit(c->gossip, &c->now, &permit);
	if (!permit.live || !permit.known) {
		verdict_why(why, STEP_FAILED, permit.live ? "this node's ledger is behind its master's" : "its host has no permit from the master");
		return false;
	}
	return c->settings.guarded != NULL && c->settings.guarded(c->settings.context, uuid, why);
}

static duration permit_wait(void *context, node_id host)
{
	struct coupling *c = context;
	return gossip_permit_wait(c->gossip, &c->now, host);
}

static node_id known_as(void *context, node_id id)
{
	struct coupling *c = context;
	return gossip_known_as(c->gossip, id);
}

static duration keep_sources(void *context)
{
	struct coupling *c = context;
	struct setting_view setting;
	return gossip_setting_at(c->gossip, SETTING_KEEP_SOURCES, &setting) ? setting_value(SETTING_KEEP_SOURCES, setting.value) : NEVER;
}

static uint64_t maintenance(void *context)
{
	struct coupling *c = context;
	struct setting_view setting;
	bool on = gossip_setting_at(c->gossip, SETTING_HA_MAINTENANCE, &setting) && setting_value(SETTING_HA_MAINTENANCE, setting.value) != 0;
	return on ? setting.version : 0;
}

static uint64_t generation_id(void *context)
{
	struct coupling *c = context;
	struct status_view status;
	gossip_status(c->gossip, &c->now, &status);
	return bytes_hash((struct bytes){status.generation.hash.bytes, sizeof status.generation.hash.bytes},
	                  bytes_hash((struct bytes){status.cluster.bytes, sizeof status.cluster.bytes}, 0));
}

static bool was_seized(void *context)
{
	struct coupling *c = context;
	struct status_view status;
	gossip_status(c->gossip, &c->now, &status);
	return status.generation.number > 1;
}

static uint32_t level(void *context)
{
	struct coupling *c = context;
	return gossip_level(c->gossip);
}

void view_fill(struct coupling *c)
{
	c->view = (struct engine_view){c, applied, row, next_row, member, fact, hooked, fence, guarded, permit_wait, known_as,
	                               c->settings.engine.weakened, level, keep_sources, generation_id, next_departed, maintenance, was_seized};
}
