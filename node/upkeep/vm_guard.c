#include "node/upkeep/vm_guard.h"

#include <stdlib.h>
#include <unistd.h>

#include "node/body_clock.h"
#include "node/runner/shutdown.h"
#include "node/journal.h"
#include "node/net/tunnel.h"
#include "node/rounds.h"
#include "node/runner/engine_body.h"
#include "node/runner/hand_client.h"
#include "node/upkeep/vm_ask.h"
#include "node/upkeep/vm_boot.h"
#include "node/upkeep/vm_ran.h"

struct vm_guard {
	struct body *body;
	struct event *soon;
	struct ha *ha;
	bool shuts_down, asking;
	struct vm_answer question; /* that libvirt is being asked */
	_Alignas(16) uint8_t memory[];
};

static void on_guarded(void *context, bool good, const char *sentence)
{
	struct vm_guard *v = context;
	struct hand_view hand;
	hand_look(v->body->hand, &hand);
	if (hand.standing == HAND_STANDING_GONE)
		ha_guard_disconnected(v->ha);
	ha_guard_answered(v->ha, good, sentence);
	if (good)
		event_active(v->soon, 0, 0);
}

static void write_note(struct vm_guard *v)
{
	if (!vm_ran_write(v->body->config.data, ha_ran(v->ha)))
		journal_say(LEVEL_warning, "'%s/" VM_RAN "' cannot be written: a machine that is powered off while this daemon is down may stay off",
		            v->body->config.data);
}

static void look_for_shutdown(struct vm_guard *v)
{
	if (v->shuts_down || ha_guard_idle(v->ha) || access(SHUTDOWN_FILE, F_OK) != 0)
		return;
	v->shuts_down = true;
	ha_host_shuts_down(v->ha);
	journal_say(LEVEL_info, "the host is shutting down: its HA machines will be restarted elsewhere");
}

static void on_verdict(struct body *body, uint64_t client, struct tunnel *none, struct bytes objections, const char *why)
{
	struct vm_guard *v = body->vm_guard;
	struct now now;
	body_clock_read(&now);
	v->asking = false;
	if (why[0] == '\0')
		ha_question_answered(v->ha, &v->question, objections.size == 0, now.boot);
	event_active(v->soon, 0, 0);
}

static void ask_libvirt(struct vm_guard *v, instant now)
{
	char uuid[VM_UUID_TEXT];
	const struct vm_answer *question = v->asking ? NULL : ha_next_question(v->ha, now);
	if (question == NULL)
		return;
	v->question = *question;
	vm_uuid_text(&question->uuid, uuid);
	v->asking = tunnel_ask(v->body->tunnels, node_key_id(&v->body->keys.public_key), (const char *const[]){"accepts", uuid}, 2,
	                       on_verdict, 0);
}

/* Returns the time until the next step. */
static duration step(struct vm_guard *v)
{
	struct now now;
	look_for_shutdown(v);
	body_clock_read(&now);
	struct ha_guard_effects effects = ha_guard_step(v->ha, engine_body_view(v->body->engine, &now), &now);
	struct hand_guard order = {effects.until, effects.count, {(const uint8_t *)effects.machines, (size_t)effects.count * GUARDED_SIZE},
	                           effects.watchdog < PERMIT_WATCHDOG ? (uint32_t)(effects.watchdog / SECOND) : 0};
	if (effects.tell && !hand_guard(v->body->hand, &order))
		ha_guard_answered(v->ha, false, "essaim-hand is not running");
	if (effects.save)
		write_note(v);
	duration wait = ha_reconcile_step(v->ha, engine_body_view(v->body->engine, &now), &now);
	vm_ask_ha(v->body, v->ha);
	ask_libvirt(v, now.boot);
	if (effects.recheck)
		engine_body_recheck(v->body->engine);
	return wait;
}

static void on_soon(evutil_socket_t none, short what, void *context)
{
	step(context);
}

static uint32_t each_second(void *context)
{
	return (uint32_t)(step(context) / MILLISECOND);
}

/* ---- asked ---- */

void vm_guard_effect(struct vm_guard *v, const struct effect *effect)
{
	if (v != NULL && ha_effect(v->ha, effect)) /* it reads all rows when it is made */
		event_active(v->soon, 0, 0);
}

void vm_guard_look(struct vm_guard *v)
{
	if (v != NULL)
		event_active(v->soon, 0, 0);
}

bool vm_guards(const struct vm_guard *v, const struct vm_uuid *uuid, const char **why)
{
	struct now now;
	*why = "its host does not guard it yet";
	body_clock_read(&now);
	return v != NULL && ha_guards(v->ha, &now, uuid, why);
}

bool vm_guard_rests(const struct vm_guard *v)
{
	return v == NULL || ha_guard_idle(v->ha);
}

struct ha *vm_guard_ha(const struct vm_guard *v)
{
	return v->ha;
}

/* ---- life ---- */

struct vm_guard *vm_guard_create(struct body *body)
{
	struct vm_ran ran = {0};
	struct vm_guard *v = calloc(1, sizeof *v + ha_size());
	if (v == NULL)
		return NULL;
	v->body = body;
	vm_ran_read(body->config.data, &ran);
	v->ha = ha_init(v->memory, &(struct ha_settings){.gossip = body->gossip, .self = node_key_id(&body->keys.public_key),
	                                                 .has_fence = body->config.fence[0] != '\0',
	                                                 .boot = vm_boot_pending(body->vm_boot), .ran = &ran});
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
	if (ha_ran(v->ha)->count > 0)
		write_note(v); /* until when they are permitted is known best now */
	if (v->soon != NULL)
		event_free(v->soon);
	free(v);
}
