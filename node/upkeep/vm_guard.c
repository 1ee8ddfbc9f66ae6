#include "node/upkeep/vm_guard.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/body_clock.h"
#include "node/runner/hand_client.h"
#include "node/journal.h"
#include "node/rounds.h"
#include "node/upkeep/vm_ask.h"
#include "node/upkeep/vm_ran.h"
#include "node/observe/vms_own.h"

#define ARM_AGAIN 10 /* s, until an operation that came to nothing is asked for again */
#define BAD_FOR 5    /* s, until it is committed that they are not guarded: a hand that starts anew is back by then */
#define SEEN_FOR 5
#define TELLS_FOR 3  /* the master knows it by then */
#define ASKS_AS "its own host"

struct guarded {
	struct vm_uuid uuid;
	char name[VM_NAME_MAX + 1];
	bool armed;      /* by the ledger */
	bool carried;    /* it is recorded under this node's present key (rekeyed.h): before that nothing is committed about it */
	bool said;       /* that it cannot be guarded: once is enough */
	uint32_t asked;  /* s, until it may be asked for again */
	bool ran;        /* when the permit was last live */
	uint32_t start;  /* the permit was over since, and it ran: seen so often to run again it does */
};

struct vm_guard {
	struct body *body;
	struct event *soon;
	node_id self;
	bool rows, wanted, live;
	bool told, answered, good; /* of the hand, about `list` and `until` */
	char why[ERROR_TEXT_SIZE];
	uint32_t tells; /* so often in a row this node's libvirt could be asked */
	uint32_t bad; /* s, since the hand guarded them */
	struct deadline until;
	bool sure; /* in this life there was a permit, and the ledger as new as that: before, the hand's list is left as it is */
	struct vm_ran noted; /* until then by the life before this one */
	uint32_t count;
	struct guarded list[VMS_MAX], before[VMS_MAX];
	uint8_t machines[VMS_MAX * GUARDED_SIZE];
	_Alignas(16) uint8_t memory[VM_ROW_ARENA];
};

/* ---- which ---- */

static const struct guarded *known(const struct guarded *list, uint32_t count, const struct vm_uuid *uuid)
{
	for (uint32_t i = 0; i < count; i++) {
		if (vm_uuid_equal(&list[i].uuid, uuid))
			return &list[i];
	}
	return NULL;
}

static void add(struct vm_guard *v, const struct vm_row *row, uint32_t before)
{
	const struct guarded *old = known(v->before, before, &row->uuid);
	struct guarded *g = &v->list[v->count];
	*g = old != NULL ? *old : (struct guarded){.uuid = row->uuid};
	v->told = v->told && old != NULL;
	memcpy(g->name, row->name, sizeof g->name);
	g->armed = vm_armed(row);
	g->carried = row->node == v->self;
	memcpy(v->machines + (size_t)v->count++ * GUARDED_SIZE, row->uuid.bytes, GUARDED_SIZE);
}

/* Also while this node's key changes, whichever of the two it is recorded under: it is guarded without a gap. */
static bool placed_here(const struct vm_guard *v, const struct vm_row *row)
{
	const struct gossip *g = v->body->gossip;
	return gossip_known_as(g, row->node) == gossip_known_as(g, v->self);
}

static void read_rows(struct vm_guard *v)
{
	struct kv_view view;
	struct vm_row row;
	uint32_t before = v->count;
	memcpy(v->before, v->list, before * sizeof *v->list);
	v->rows = false;
	v->count = 0;
	for (uint32_t cursor = 0; v->count < VMS_MAX && gossip_registry_at(v->body->gossip, &cursor, &view);) {
		struct arena arena = {v->memory, sizeof v->memory, 0};
		if (view.key.size > 0 && view.key.data[0] == REGISTRY_MACHINE && vm_row_decode(view.value, &arena, &row) &&
		    row.restart && placed_here(v, &row))
			add(v, &row, before);
	}
	v->told = v->told && v->count == before;
}

/* ---- the hand ---- */

static void on_guarded(void *context, bool good, const char *sentence)
{
	struct vm_guard *v = context;
	v->answered = true;
	v->good = good;
	snprintf(v->why, sizeof v->why, "%s", sentence);
	v->told = v->told && good; /* else again in a second */
	if (good)
		event_active(v->soon, 0, 0);
}

static void tell_hand(struct vm_guard *v, const struct permit_view *permit)
{
	struct hand_guard order = {permit->until, v->count, {v->machines, (size_t)v->count * GUARDED_SIZE}};
	if (v->told || !v->sure || (v->count > 0 && !permit->live))
		return;
	v->told = hand_guard(v->body->hand, &order);
	v->until = permit->until;
	v->noted.until = permit->until.boot;
}

/* ---- what follows ---- */

static void arm(struct vm_guard *v)
{
	for (uint32_t i = 0; i < v->count && v->answered && v->live && v->tells >= TELLS_FOR; i++) {
		struct guarded *g = &v->list[i];
		bool news = g->armed ? !v->good && v->bad >= BAD_FOR : v->good || !g->said;
		if (!news || !g->carried || g->asked > 0)
			continue;
		g->said = !v->good;
		g->asked = ARM_AGAIN;
		vm_ask(v->body, ASKS_AS, "arm", g->name, NULL, ARM_AGAIN * SECOND);
	}
}

static void note_running(struct vm_guard *v, const struct now *now)
{
	static struct vm_uuid alive[VMS_MAX]; /* large, and one thread */
	int alive_count = vms_alive(v->body->gossip, now, v->self, alive);
	v->tells = alive_count < 0 ? 0 : v->tells + 1;
	if (alive_count < 0)
		return;
	for (uint32_t i = 0; i < v->count; i++) {
		struct guarded *g = &v->list[i];
		bool runs = false;
		for (int k = 0; k < alive_count && !runs; k++)
			runs = vm_uuid_equal(&alive[k], &g->uuid);
		if (runs) /* perhaps it is only about to be switched off */
			g->start -= g->start > 0;
		if (!runs && g->start > 0 && v->good && g->asked == 0) {
			g->asked = ARM_AGAIN;
			vm_ask(v->body, ASKS_AS, "start", g->name, NULL, ARM_AGAIN * SECOND);
		}
		g->ran = runs;
	}
}

static void permit_ended(struct vm_guard *v)
{
	v->good = false;
	for (uint32_t i = 0; i < v->count; i++)
		v->list[i].start = v->list[i].ran ? SEEN_FOR : v->list[i].start;
}

/* ---- for the next life ---- */

static void write_note(struct vm_guard *v)
{
	if (!vm_ran_write(v->body->config.data, &v->noted))
		journal_say(LEVEL_warning, "'%s/" VM_RAN "' cannot be written: a machine that is switched off while this daemon is away may stay off",
		            v->body->config.data);
}

static void note_for_next_life(struct vm_guard *v)
{
	uint32_t count = 0;
	bool news = false;
	for (uint32_t i = 0; i < v->count; i++) {
		if (!v->list[i].ran && v->list[i].start == 0)
			continue;
		news = news || count >= v->noted.count || !vm_uuid_equal(&v->noted.list[count], &v->list[i].uuid);
		v->noted.list[count++] = v->list[i].uuid;
	}
	news = news || count != v->noted.count;
	v->noted.count = count;
	if (news)
		write_note(v);
}

/* Their permit may have ended while there was no daemon: what ran then is started again. */
static void recall(struct vm_guard *v, const struct now *now)
{
	for (uint32_t i = 0; i < v->noted.count; i++) {
		for (uint32_t k = 0; k < v->count; k++) {
			if (!vm_uuid_equal(&v->list[k].uuid, &v->noted.list[i]))
				continue;
			v->list[k].ran = true;
			v->list[k].start = now->boot >= v->noted.until ? SEEN_FOR : 0;
		}
	}
	v->sure = true;
}

/* ---- all ---- */

static void look(struct vm_guard *v)
{
	struct permit_view permit;
	struct now now;
	if (v->rows)
		read_rows(v);
	bool wanted = v->count > 0 || (!v->sure && v->noted.count > 0);
	if (v->wanted != wanted) {
		v->wanted = wanted;
		body_step(v->body, &(struct input){.kind = INPUT_PERMITS, .permits = {v->wanted}});
	}
	body_clock_read(&now);
	gossip_permit(v->body->gossip, &now, &permit);
	if (v->live && !permit.live)
		permit_ended(v);
	v->live = permit.live;
	if (permit.live && permit.known && !v->sure)
		recall(v, &now);
	v->told = v->told && v->until.boot == permit.until.boot;
	tell_hand(v, &permit);
	if (permit.live && permit.known) /* else one that was placed elsewhere may still be in the list */
		note_running(v, &now);
	if (v->sure)
		note_for_next_life(v);
	arm(v);
}

static void look_if_wanted(struct vm_guard *v)
{
	if (v->rows || v->wanted || !v->told)
		look(v);
}

static void on_soon(evutil_socket_t none, short what, void *context)
{
	look_if_wanted(context);
}

static uint32_t each_second(void *context)
{
	struct vm_guard *v = context;
	v->bad = v->good ? 0 : v->bad + 1;
	for (uint32_t i = 0; i < v->count; i++)
		v->list[i].asked -= v->list[i].asked > 0;
	look_if_wanted(v);
	return 1000;
}

/* ---- asked ---- */

void vm_guard_effect(struct vm_guard *v, const struct effect *effect)
{
	if (v == NULL)
		return; /* it reads all rows when it is made */
	bool machine = effect->kind == EFFECT_ROW && effect->row.key.size > 0 && effect->row.key.data[0] == REGISTRY_MACHINE;
	if (!machine && effect->kind != EFFECT_ROWS && effect->kind != EFFECT_PERMIT)
		return;
	v->rows = v->rows || effect->kind != EFFECT_PERMIT;
	event_active(v->soon, 0, 0);
}

bool vm_guards(const struct vm_guard *v, const struct vm_uuid *uuid, const char **why)
{
	struct permit_view permit;
	struct now now;
	*why = "its host does not guard it yet";
	if (v == NULL)
		return false;
	body_clock_read(&now);
	gossip_permit(v->body->gossip, &now, &permit);
	if (!permit.live)
		*why = "no master permits it to run here";
	else if (!permit.known)
		*why = "this node's ledger is behind its master's, so it may have been placed elsewhere";
	else if (v->answered && !v->good && v->why[0] != '\0')
		*why = v->why;
	return permit.live && permit.known && v->good && known(v->list, v->count, uuid) != NULL;
}

bool vm_guard_rests(const struct vm_guard *v)
{
	return v == NULL || (!v->rows && v->count == 0 && v->told);
}

/* ---- life ---- */

struct vm_guard *vm_guard_create(struct body *body)
{
	struct vm_guard *v = calloc(1, sizeof *v);
	if (v == NULL)
		return NULL;
	v->body = body;
	v->self = node_key_id(&body->keys.public_key);
	v->rows = true;
	vm_ran_read(body->config.data, &v->noted);
	v->told = v->noted.count == 0; /* an empty list is no news */
	v->soon = event_new(body->base, -1, 0, on_soon, v);
	if (v->soon == NULL || !rounds_join(body->rounds, 1000, each_second, v)) {
		vm_guard_destroy(v);
		return NULL;
	}
	hand_guarded_to(body->hand, on_guarded, v);
	return v;
}

void vm_guard_destroy(struct vm_guard *v)
{
	if (v == NULL)
		return;
	if (v->sure && v->noted.count > 0)
		write_note(v); /* until when they are permitted is known best now */
	if (v->soon != NULL)
		event_free(v->soon);
	free(v);
}
