/*
 * stage_topology.c: the steps that describe a user's cluster and bring it up.
 */
#include <string.h>

#include "proto/text/text.h"
#include "proto/text/value.h"
#include "simulator/play/stage_steps.h"

#define VOTER_CHANGE SECOND /* is enough for one member to learn the ledger and vote */

static int refuse(struct stage *s, const struct error *why)
{
	return play_fail(s->text, s->line, s->error, "%s", why->text);
}

/* Declares the nodes from that word on that are not known yet. */
static int declare(struct stage *s, uint32_t first_word, uint64_t *out)
{
	struct error why;
	for (uint32_t word = first_word; word < s->line->count; word++) {
		int node = cast_node(&s->cast, s->line->words[word]);
		if (node < 0)
			node = cast_add_node(&s->cast, s->line->words[word], &why);
		if (node < 0)
			return refuse(s, &why);
		*out |= cast_bit((uint32_t)node);
	}
	s->settings.nodes = s->cast.count;
	return 0;
}

int step_node(struct stage *s)
{
	uint64_t nodes = 0;
	return declare(s, 1, &nodes);
}

int step_witness(struct stage *s)
{
	return declare(s, 1, &s->cast.witnesses);
}

int step_room(struct stage *s)
{
	struct error why;
	int room = cast_add_room(&s->cast, play_word(s->line, 1), &why);
	if (room < 0)
		return refuse(s, &why);
	if (declare(s, 2, &s->cast.rooms[room]) != 0)
		return -1;
	for (int other = 0; other < (int)s->cast.room_count; other++) {
		uint64_t both = s->cast.rooms[other] & s->cast.rooms[room];
		if (other != room && both != 0)
			return play_fail(s->text, s->line, s->error, "'%s' is in room '%s' already",
			                 s->cast.names[__builtin_ctzll(both)],
			                 s->cast.room_names[other]);
	}
	return 0;
}

static int read_host(struct stage *s, uint32_t word, uint32_t *out)
{
	if (stage_node(s, play_word(s->line, word), out) != 0)
		return -1;
	if (s->cast.witnesses & cast_bit(*out))
		return play_fail(s->text, s->line, s->error,
		                 "expected a host, but '%s' is a witness", s->cast.names[*out]);
	return 0;
}

static struct mirror *find_pair(struct mirrors *pairs, const char *name)
{
	for (uint32_t i = 0; i < pairs->count; i++) {
		if (strcmp(pairs->list[i].name, name) == 0)
			return &pairs->list[i];
	}
	return NULL;
}

int step_drbd(struct stage *s)
{
	struct error why;
	const char *name = play_word(s->line, 1);
	struct mirror pair = {.classic = strcmp(play_word(s->line, 4), "classic") == 0};
	if (label_check(name, NAME_MAX_SIZE, &why) != 0)
		return refuse(s, &why);
	if (read_host(s, 2, &pair.hosts[0]) != 0 || read_host(s, 3, &pair.hosts[1]) != 0)
		return -1;
	if (pair.hosts[0] == pair.hosts[1] || (s->line->count > 4 && !pair.classic))
		return play_fail(s->text, s->line, s->error,
		                 "expected drbd NAME HOST OTHER-HOST [classic]");
	if (s->mirrors.count == MIRRORS_MAX || find_pair(&s->mirrors, name) != NULL)
		return play_fail(s->text, s->line, s->error,
		                 "expected at most %d DRBD pairs with different names",
		                 MIRRORS_MAX);
	say(pair.name, sizeof pair.name, "%s", name);
	s->mirrors.list[s->mirrors.count++] = pair;
	return 0;
}

int step_replication(struct stage *s)
{
	struct mirror *pair = find_pair(&s->world->mirrors, play_word(s->line, 1));
	uint32_t choice = 0;
	if (pair == NULL ||
	    choice_parse("heal|cut|direct", play_word(s->line, 2), &choice, NULL) != 0)
		return play_fail(s->text, s->line, s->error,
		                 "expected the name of a DRBD pair, then cut, heal or direct");
	if (choice == 2)
		pair->direct = true;
	else
		pair->link_cut = choice == 1;
	return 0;
}

static int read_allowed(struct stage *s, const char *list, uint32_t host, uint64_t *out)
{
	char name[2 * NAME_MAX_SIZE]; /* A name that is cut must not match a node. */
	uint32_t node = 0;
	for (struct bytes item; list_next(&list, &item); *out |= cast_bit(node)) {
		say(name, sizeof name, "%.*s", (int)item.size, (const char *)item.data);
		if (stage_node(s, name, &node) != 0)
			return -1;
	}
	if (*out & cast_bit(host) && !(*out & s->cast.witnesses) &&
	    __builtin_popcountll(*out) <= VM_NODES_MAX)
		return 0;
	return play_fail(s->text, s->line, s->error,
	                 "expected at most %d hosts after 'nodes', with '%s' among them",
	                 VM_NODES_MAX, s->cast.names[host]);
}

static int read_machine_option(struct stage *s, uint32_t word, uint32_t guest, uint32_t host)
{
	const char *key = s->line->words[word];
	const char *value = play_word(s->line, word + 1);
	if (strcmp(key, "nodes") == 0)
		return read_allowed(s, value, host, &s->guests.allowed[guest]);
	if (strcmp(key, "apart") == 0 && value[0] != '\0' &&
	    vm_group_parse(value, s->guests.apart[guest]))
		return 0;
	uint64_t disks = 0;
	if (strcmp(key, "disks") == 0 && decimal_parse(value, MIRROR_DISKS_MAX, &disks) &&
	    disks > 0) {
		s->mirrors.more_disks[guest] = (uint32_t)disks - 1;
		return 0;
	}
	if (strcmp(key, "drbd") != 0)
		return play_fail(
		    s->text, s->line, s->error,
		    "expected machine NAME HOST [drbd PAIR] [no-ha] [nodes A,B] [apart GROUP] "
		    "[fast] [disks 1..5]");
	struct mirror *pair = find_pair(&s->mirrors, value);
	if (pair == NULL || (pair->hosts[0] != host && pair->hosts[1] != host))
		return play_fail(s->text, s->line, s->error, "'%s' has no DRBD pair '%s'",
		                 s->cast.names[host], value);
	pair->guests |= 1U << guest;
	return 0;
}

static int read_machine_options(struct stage *s, uint32_t guest, uint32_t host)
{
	for (uint32_t word = 3; word < s->line->count; word++) {
		if (strcmp(s->line->words[word], "no-ha") == 0)
			s->guests.pinned |= 1U << guest;
		else if (strcmp(s->line->words[word], "fast") == 0)
			s->mirrors.fast |= 1U << guest;
		else if (read_machine_option(s, word++, guest, host) != 0)
			return -1;
	}
	uint32_t fenced = 0;
	for (uint32_t i = 0; i < s->mirrors.count; i++)
		fenced |= s->mirrors.list[i].classic ? 0 : s->mirrors.list[i].guests;
	if (s->mirrors.fast & (s->guests.pinned | ~fenced))
		return play_fail(s->text, s->line, s->error,
		                 "'fast' needs HA, and a DRBD pair that is not classic");
	s->guests.describes = s->mirrors.fast != 0; /* The master needs the hosts' reports. */
	return 0;
}

int step_machine(struct stage *s)
{
	struct guests *all = &s->guests;
	struct error why;
	const char *name = play_word(s->line, 1);
	uint32_t guest = s->settings.guest != 0 ? all->more + 1 : 0;
	uint32_t host = 0;
	if (guest == GUESTS_MAX)
		return play_fail(s->text, s->line, s->error, "expected at most %d machines",
		                 GUESTS_MAX);
	if (label_check(name, VM_NAME_MAX, &why) != 0)
		return refuse(s, &why);
	for (uint32_t other = 0; other < guest; other++) {
		if (strcmp(all->labels[other], name) == 0)
			return play_fail(s->text, s->line, s->error, "'%s' is listed twice", name);
	}
	if (read_host(s, 2, &host) != 0 || read_machine_options(s, guest, host) != 0)
		return -1;
	say(all->labels[guest], sizeof all->labels[0], "%s", name);
	all->first_host[guest] = host;
	all->more = guest;
	all->unattended = all->named = true;
	if (guest == 0)
		s->settings.guest = host + 1;
	s->settings.operations = 2 * GUESTS_MAX;
	return 0;
}

/* ---- bringing it up ---- */

int stage_tag_room(struct stage *s, const struct machine *m, struct machine *via)
{
	char tag[32];
	int room = m->foreign ? -1 : cast_room_of(&s->cast, m->index);
	if (room < 0)
		return 0;
	say(tag, sizeof tag, "room=%d\n", room);
	struct command command = {.kind = COMMAND_MEMBER_TAGS,
	                          .if_version = NO_VERSION,
	                          .subject = m->id,
	                          .value = text_bytes(tag)};
	const struct asked *asked = world_ask(s->world, via, &command, STAGE_PATIENCE);
	if (asked->answered && asked->answer.code == ANSWER_DONE)
		return 0;
	return play_fail(s->text, s->line, s->error, "cannot set the room of '%s': %s", m->name,
	                 asked->text);
}

static int join_all(struct stage *s, struct machine *founder, uint64_t nodes)
{
	for (uint32_t i = 0; i < s->cast.count; i++) {
		struct machine *m = &s->world->machines[i];
		if (!(nodes & cast_bit(i)) || m->state != MACHINE_OFF)
			continue;
		if (stage_join(s, m, founder, false) != 0)
			return -1;
		if (!m->outcome_done)
			return play_fail(s->text, s->line, s->error, "'%s' cannot join: %s",
			                 m->name, m->outcome);
	}
	world_run(s->world, s->world->now + VOTERS_MAX * VOTER_CHANGE);
	return 0;
}

int step_form(struct stage *s)
{
	uint64_t hosts = cast_all(&s->cast) & ~s->cast.witnesses;
	uint64_t early = 0;
	if (hosts == 0)
		return play_fail(s->text, s->line, s->error,
		                 "expected a node that is not a witness");
	uint32_t first = (uint32_t)__builtin_ctzll(hosts);
	if (s->line->count > 1 && read_host(s, 1, &first) != 0)
		return -1;
	for (uint32_t word = 2, node = 0; word < s->line->count; word++) {
		if (stage_node(s, s->line->words[word], &node) != 0)
			return -1;
		early |= cast_bit(node);
	}
	struct machine *founder = &s->world->machines[first];
	if (founder->state != MACHINE_OFF)
		return play_fail(s->text, s->line, s->error, "'%s' was started before",
		                 founder->name);
	s->untimed = true;
	s->world->settings.companions = true;
	if (!s->profile_given)
		s->world->settings.profile = PROFILE_LAN; /* as `essaim init` */
	if (stage_found(s, founder) != 0 || (early != 0 && join_all(s, founder, early) != 0) ||
	    join_all(s, founder, cast_all(&s->cast)) != 0)
		return -1;
	step_settle(s);
	s->disturbed_at = s->world->now;
	return 0;
}
