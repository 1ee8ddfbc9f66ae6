#include "tests/unit/decisions/daemon.h"

#include <stdio.h>
#include <stdlib.h>

#include "actions/vm/ha/vm_failover.h"
#include "proto/codec/codec_registry.h"

#define TEXT_SIZE 2048
#define RENEW_WITH (20 * SECOND) /* left of the permit */

enum state { GUARDED, REPEATS, RECHECK, IDLE, ALERT, BOOT, STATES };

struct daemon d;
static char transcript[16 * TEXT_SIZE], states[STATES][TEXT_SIZE], told[TEXT_SIZE];
static instant began, written_at, told_until;

static void add(char *text, const char *separator, const char *word)
{
	size_t size = strlen(text);
	say(text + size, TEXT_SIZE - size, "%s%s", size > 0 ? separator : "", word);
}

static void note(unsigned topic, const char *what, const char *detail)
{
	char time[32] = "";
	size_t size = strlen(transcript);
	if ((d.topics & topic) != topic)
		return;
	if (written_at != w.now.boot)
		say(time, sizeof time, "%g ", (double)(w.now.boot - began) / (double)SECOND);
	written_at = w.now.boot;
	say(transcript + size, sizeof transcript - size, "%s%s%s%s%s", size > 0 ? "; " : "", time,
	    what, detail[0] != '\0' ? " " : "", detail);
}

static void note_state(unsigned topic, enum state state, const char *text)
{
	if (strcmp(states[state], text) != 0)
		note(topic, text, "");
	say(states[state], TEXT_SIZE, "%s", text);
}

static const char *names(const struct vm_uuid *list, size_t count)
{
	static char text[TEXT_SIZE];
	text[0] = '\0';
	for (size_t i = 0; i < count; i++)
		add(text, " ", name_of(&list[i]));
	return count > 0 ? text : "nothing";
}

/* ---- inputs for the protocol core ---- */

static void note_request(const struct command *command)
{
	static struct engine_request r;
	static _Alignas(16) uint8_t memory[ENGINE_ARENA_SIZE];
	static struct vm_kept kept;
	char text[TEXT_SIZE] = "", word[TEXT_SIZE];
	uint64_t version = 0;
	assert_true(
	    engine_request_decode(command->value, &(struct arena){memory, sizeof memory, 0}, &r));
	add(text, " ", r.verb);
	for (const char *at = r.arguments.text; at < r.arguments.text + r.arguments.size;
	     at += strlen(at) + 1) {
		if (strncmp(at, "name=", 5) == 0)
			vm_find(view, at + 5, &kept, &version);
		say(word, sizeof word, "version=%llu", (unsigned long long)version);
		if (strcmp(at, word) == 0)
			add(text, " ", "at its version");
		else
			add(text, " ", strncmp(at, "name=", 5) == 0 ? at + 5 : at);
	}
	say(word, sizeof word, "(%.*s)", (int)strcspn(r.who, " ,"), r.who);
	note(0, text, strcmp(r.who, "its own host") == 0 ? "" : word);
}

static const char *answers_in(struct bytes value)
{
	static char text[TEXT_SIZE];
	text[0] = '\0';
	for (size_t at = 0; at < value.size; at += VM_ANSWER_SIZE) {
		struct vm_answer answer;
		memcpy(&answer.uuid, value.data + at, VM_UUID_SIZE);
		assert_true(vm_answer_find((struct bytes){value.data + at, VM_ANSWER_SIZE},
		                           &answer.uuid, &answer));
		add(text, ", ", name_of(&answer.uuid));
		add(text, " ", vm_status_name(answer.status));
		if (answer.value >= A && answer.value < NODES)
			add(text, " by ", w.members[answer.value].name);
	}
	return value.size > 0 ? text : "nothing";
}

static void publish(struct bytes key, struct bytes value)
{
	char name[FACT_KEY_MAX + 1];
	say(name, sizeof name, "%.*s", (int)key.size, (const char *)key.data);
	struct bytes before = vm_fact_of(view, A, name);
	assert_true(before.size != value.size ||
	            (value.size > 0 && memcmp(before.data, value.data, value.size) != 0));
	assert_true((value.data == NULL) == (value.size == 0));
	set_fact(A, name, value);
	if (bytes_are(key, FACT_KEY_VM_STOPPED))
		note(TOPIC_GUARD, "interrupted",
		     names((const struct vm_uuid *)value.data, value.size / VM_UUID_SIZE));
	else if (bytes_are(key, FACT_KEY_VM_ACCEPTS))
		note(TOPIC_STATUS, "verdicts:", answers_in(value));
	else
		note(TOPIC_STATUS, answers_in(value), "");
}

static void take_inputs(void)
{
	for (struct input in; ha_next_input(d.ha, &in);) {
		if (in.kind == INPUT_PUBLISH)
			publish(in.publish.key, in.publish.value);
		else if (in.kind == INPUT_REQUEST)
			note_request(in.request.command);
		else if (in.permits.knock != 0)
			note(0, "knock", w.members[in.permits.knock].name);
		else
			note(TOPIC_GUARD, "permits", in.permits.wanted ? "on" : "off");
	}
}

/* ---- a step ---- */

/* A renewal of the same list is not written. Returns whether the order repeats the last one. */
static bool tell_hand(const struct ha_guard_effects *order)
{
	const char *list = names(order->machines, order->count);
	bool repeats =
	    strcmp(list, told) == 0 && (order->until.boot == told_until || d.refusal != NULL);
	assert_int_equal(order->until.boot, w.permit.until.boot);
	assert_int_equal(order->watchdog, w.permit.watchdog);
	if (strcmp(list, told) != 0)
		note(TOPIC_GUARD, "hand", list);
	say(told, sizeof told, "%s", list);
	told_until = order->until.boot;
	d.listed_count = order->count;
	if (!d.hand_is_silent)
		ha_guard_answered(d.ha, d.refusal == NULL, d.refusal != NULL ? d.refusal : "");
	return repeats;
}

static struct ha_guard_effects guard_step(void)
{
	char text[TEXT_SIZE];
	struct ha_guard_effects effects = ha_guard_step(d.ha, view, &w.now);
	const struct vm_ran *ran = ha_ran(d.ha);
	say(text, sizeof text, "%s%s", names(ran->list, ran->count),
	    ran->until == 0            ? " without a permit"
	    : ran->until <= w.now.boot ? " as overdue"
	                               : "");
	if (effects.save)
		note(TOPIC_GUARD, "save", text);
	return effects;
}

static void note_guard(void)
{
	char text[TEXT_SIZE];
	const char *reason = NULL;
	note_state(TOPIC_GUARD, IDLE, ha_guard_idle(d.ha) ? "idle" : "busy");
	if (d.watched == NULL)
		return;
	if (ha_guards(d.ha, &w.now, &d.watched->uuid, &reason))
		say(text, sizeof text, "guarded");
	else
		say(text, sizeof text, "unguarded: %.*s", (int)strcspn(reason, ","), reason);
	note_state(TOPIC_GUARD, GUARDED, text);
}

static void step(void)
{
	static const char *const boots[] = {"booted", "booting", "boot gave up"};
	if (w.renews[A] && w.permit.until.boot - w.now.boot <= RENEW_WITH)
		w.permit.until = deadline_in(&w.now, PERMIT_LASTS);
	struct ha_guard_effects effects = guard_step();
	bool repeats = effects.tell && tell_hand(&effects);
	if (effects.tell && !d.hand_is_silent && d.refusal == NULL) {
		take_inputs();
		effects = guard_step();
		assert_false(effects.tell);
	}
	note_state(TOPIC_GUARD, REPEATS, repeats ? "repeats the order" : "stops repeating");
	note_state(TOPIC_GUARD, RECHECK, effects.recheck ? "rechecks" : "stops rechecking");
	note_state(TOPIC_STATUS, ALERT,
	           ha_reconcile_step(d.ha, view, &w.now) < SECOND ? "alert" : "calm");
	take_inputs();
	note_state(0, BOOT, boots[ha_boot_step(d.ha, view, &w.now)]);
	ha_return_step(d.ha, view, &w.now);
	take_inputs();
	note_guard();
}

const char *pass(int steps)
{
	transcript[0] = '\0';
	began = w.now.boot;
	written_at = 0;
	for (int i = 0; i < steps; i++) {
		step();
		advance(d.step);
	}
	return transcript;
}

static void on_effect(const struct effect *effect)
{
	d.woken = ha_effect(d.ha, effect);
}

void start_daemon(unsigned topics, struct ha_settings settings)
{
	static const struct vm_ran nothing;
	static const char *const initial[STATES] = {
	    "", "stops repeating", "stops rechecking", "busy", "calm", "booted"};
	settings.self = A;
	settings.ran = settings.ran != NULL ? settings.ran : &nothing;
	free(d.ha);
	d = (struct daemon){
	    .ha = ha_init(calloc(1, ha_size()), &settings), .topics = topics, .step = SECOND};
	for (int i = 0; i < STATES; i++)
		say(states[i], TEXT_SIZE, "%s", initial[i]);
	told[0] = '\0';
	w.on_effect = on_effect;
}
