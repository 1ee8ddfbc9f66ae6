#include "tests/unit/decisions/daemon.h"

#include <stdlib.h>

#include "actions/vm/ha/vm_failover.h"
#include "actions/vm/ha/vm_since_boot.h"
#include "proto/codec/codec_registry.h"
#include "tests/unit/decisions/invariants.h"

#define RENEW_WITH (PERMIT_LASTS * 5 / 6) /* left of the permit */

struct daemon d;
struct sent_request requests[REQUESTS_MAX];

/* ---- inputs for the protocol core ---- */

static void take_request(const struct command *command)
{
	static struct engine_request r;
	static _Alignas(16) uint8_t memory[ENGINE_ARENA_SIZE];
	assert_true(
	    engine_request_decode(command->value, &(struct arena){memory, sizeof memory, 0}, &r));
	require(d.request_count < REQUESTS_MAX);
	struct sent_request *kept = &requests[d.request_count++];
	const char *name = arguments_get(&r.arguments, "name");
	*kept = (struct sent_request){
	    .arguments = r.arguments, .at_boot = vm_boot_asked(r.who), .at = w.now.boot};
	say(kept->verb, sizeof kept->verb, "%s", r.verb);
	say(kept->name, sizeof kept->name, "%s", name != NULL ? name : "");
	for (node_id id = A; id < NODES; id++) {
		if (has_argument(kept, "on", w.members[id].name))
			kept->on = id;
	}
	check_request(kept);
}

static void publish(struct bytes key, struct bytes value)
{
	char name[FACT_KEY_MAX + 1];
	say(name, sizeof name, "%.*s", (int)key.size, (const char *)key.data);
	check_fact(vm_fact_of(view, A, name), value);
	set_fact(A, name, value);
}

static void take_inputs(void)
{
	for (struct input in; ha_next_input(d.ha, &in);) {
		if (in.kind == INPUT_PUBLISH) {
			publish(in.publish.key, in.publish.value);
		} else if (in.kind == INPUT_REQUEST) {
			take_request(in.request.command);
		} else {
			d.wants_permits = in.permits.wanted;
			d.knocks[in.permits.knock]++;
		}
	}
}

/* ---- a step ---- */

/* Returns whether the hand has accepted the order. */
static bool tell_hand(const struct ha_guard_effects *order)
{
	check_order(order);
	d.order_count++;
	if (d.hand_is_silent)
		return false;
	ha_guard_answered(d.ha, d.refusal == NULL, d.refusal != NULL ? d.refusal : "");
	if (d.refusal != NULL)
		return false;
	d.hand.until = order->until.boot;
	d.hand.count = order->count;
	memcpy(d.hand.list, order->machines, order->count * sizeof *order->machines);
	return true;
}

/* Returns the time until the next step. */
static duration step(void)
{
	d.was_current = d.was_current || has_current_permit();
	struct ha_guard_effects effects = ha_guard_step(d.ha, view, &w.now);
	if (effects.save)
		d.saved = *ha_ran(d.ha);
	d.save_count += effects.save;
	d.rechecks = effects.recheck;
	duration wait = ha_reconcile_step(d.ha, view, &w.now);
	take_inputs();
	bool accepted = effects.tell && tell_hand(&effects);
	check_guard();
	return accepted ? 0 : wait;
}

static void pass_second(void)
{
	if (d.wants_permits && w.renews[A] && w.permit.until.boot - w.now.boot <= RENEW_WITH)
		w.permit.until = deadline_in(&w.now, PERMIT_LASTS);
	d.boot = ha_boot_step(d.ha, view, &w.now);
	ha_return_step(d.ha, view, &w.now);
	for (duration left = SECOND; left > 0;) {
		duration wait = step();
		advance(wait < left ? wait : left);
		left -= wait;
	}
}

void pass(int seconds)
{
	d.request_count = d.save_count = d.order_count = 0;
	for (int i = 0; i < seconds; i++)
		pass_second();
}

/* ---- the process ---- */

static void on_effect(const struct effect *effect)
{
	d.woken = ha_effect(d.ha, effect);
}

static void start_process(struct ha_settings settings)
{
	settings.self = A;
	settings.ran = &d.saved;
	free(d.ha);
	memset(&d, 0, offsetof(struct daemon, refusal));
	d.ha = ha_init(calloc(1, ha_size()), &settings);
	d.has_fence = settings.has_fence;
	w.on_effect = on_effect;
}

void start_daemon(struct ha_settings settings)
{
	d = (struct daemon){.ha = d.ha};
	start_process(settings);
}

void restart_daemon(void)
{
	w.permit.until = (struct deadline){0};
	start_process((struct ha_settings){.has_fence = d.has_fence});
}

void shut_host_down(void)
{
	d.shuts_down = true;
	ha_host_shuts_down(d.ha);
}

/* ---- what a test can ask ---- */

const struct sent_request *requested(const char *verb, const struct vm_row *row)
{
	for (const struct sent_request *r = requests; r < requests + d.request_count; r++) {
		if (strcmp(r->verb, verb) == 0 && (row == NULL || strcmp(r->name, row->name) == 0))
			return r;
	}
	return NULL;
}

const struct sent_request *await(const char *verb, const struct vm_row *row, int seconds)
{
	pass(1);
	while (--seconds > 0 && requested(verb, row) == NULL)
		pass_second();
	return requested(verb, row);
}

bool has_argument(const struct sent_request *request, const char *name, const char *value)
{
	const char *given = request != NULL ? arguments_get(&request->arguments, name) : NULL;
	return given != NULL && strcmp(given, value) == 0;
}

bool hand_lists(const struct vm_row *row)
{
	for (uint32_t i = 0; i < d.hand.count; i++) {
		if (vm_uuid_equal(&d.hand.list[i], &row->uuid))
			return true;
	}
	return false;
}

bool is_guarded(const struct vm_row *row)
{
	const char *reason = NULL;
	return ha_guards(d.ha, &w.now, &row->uuid, &reason);
}

struct vm_answer published(const char *key, const struct vm_row *row)
{
	struct vm_answer answer = {0};
	vm_answer_find(vm_fact_of(view, A, key), &row->uuid, &answer);
	return answer;
}
