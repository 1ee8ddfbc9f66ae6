#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "gossip/membership/fact.h"
#include "tests/unit/fixtures/swarm.h"

/* ---- packets and items made by the test, with the members' true keys ---- */

static const uint8_t own_salt[SALT_SIZE] = {9, 9, 9};

static struct incarnation incarnation_of(const struct swarm *s, uint32_t node)
{
	return (struct incarnation){s->nodes[node].starts + 1, s->nodes[node].settings.nonce};
}

/* Seals `e` as `from` for `to` under that salt, and delivers it. */
static void forge(struct swarm *s, uint32_t from, uint32_t to, const uint8_t *salt,
                  uint64_t sequence, bool unknown_receiver, struct envelope *e)
{
	uint8_t plain[PACKET_PLAIN_MAX], packet[PACKET_MAX];
	struct pair_key key;
	struct generation generation = swarm_generation();
	struct incarnation receiver = incarnation_of(s, to);
	struct packet_header header = {.sender = swarm_id(s, from), .sequence = sequence};
	memcpy(header.salt, salt, SALT_SIZE);
	header.unknown_receiver = unknown_receiver;
	e->wire = WIRE_VERSION_MAX;
	assert_true(pair_key_compute(s->seal, &s->nodes[from].settings.keys,
	                             &s->nodes[to].settings.keys.public_key, &swarm_cluster,
	                             &generation, &key));
	size_t size = envelope_encode(e, plain, sizeof plain);
	assert_true(size > 0);
	size = packet_seal(s->seal, &key, &header, swarm_id(s, to), &receiver, plain, size, packet);
	swarm_packet(s, to, from, packet, size);
}

/* A packet as the member's own process would send it, far ahead in its sequence. */
static void forge_live(struct swarm *s, uint32_t from, uint32_t to, struct envelope *e)
{
	static uint64_t sequence = 1 << 20;
	e->incarnation = incarnation_of(s, from).number;
	forge(s, from, to, s->nodes[from].settings.salt, ++sequence, false, e);
}

static void sign(struct swarm *s, uint32_t author, struct item *item)
{
	uint8_t statement[STATEMENT_MAX];
	struct generation generation = swarm_generation();
	item->author = swarm_id(s, author);
	item->incarnation = incarnation_of(s, author).number;
	size_t size = item_statement(&swarm_cluster, &generation, item, statement);
	statement_sign(s->seal, &s->nodes[author].settings.keys, statement, size, item->signature);
}

static struct bytes text(const char *t)
{
	return (struct bytes){(const uint8_t *)t, strlen(t)};
}

static struct item make_fact(struct swarm *s, uint32_t author, const char *key, uint64_t version,
                             const char *value)
{
	struct item item = {.kind = ITEM_FACT};
	item.fact.key = text(key);
	item.fact.version = version;
	item.fact.value = text(value);
	item.fact.size = (uint32_t)strlen(value);
	hash_bytes(s->seal, item.fact.value.data, item.fact.value.size, &item.fact.hash);
	sign(s, author, &item);
	return item;
}

static struct item make_accusation(struct swarm *s, uint32_t author, uint32_t subject,
                                   uint64_t version)
{
	struct item item = {.kind = ITEM_ACCUSATION};
	item.accusation.subject = swarm_id(s, subject);
	item.accusation.subject_incarnation = incarnation_of(s, subject).number;
	item.accusation.outcome = OUTCOME_REFUSED;
	item.accusation.version = version;
	sign(s, author, &item);
	return item;
}

static void relay(struct swarm *s, uint32_t from, uint32_t to, const struct item *item)
{
	struct envelope e = {.kind = MESSAGE_GOSSIP, .item_count = 1, .items = item};
	forge_live(s, from, to, &e);
}

static bool fact_is(const struct swarm *s, uint32_t at, uint32_t owner, const char *key,
                    const char *value)
{
	struct bytes got = facts_value(s->nodes[at].core, swarm_id(s, owner), text(key));
	if (got.data == NULL)
		return value == NULL;
	return value != NULL && got.size == strlen(value) && memcmp(got.data, value, got.size) == 0;
}

static void publish(struct swarm *s, uint32_t at, const char *key, struct bytes value)
{
	struct input input = {.kind = INPUT_PUBLISH};
	input.publish.key = text(key);
	input.publish.value = value;
	swarm_input(s, at, &input);
}

static void sound(struct swarm *s, uint32_t at, uint32_t to)
{
	struct input input = {.kind = INPUT_SOUND, .sound = {.to = swarm_id(s, to)}};
	swarm_input(s, at, &input);
	swarm_run(s, 100 * MILLISECOND);
}

static struct swarm *settled(uint32_t count, enum seal_mode seal)
{
	struct swarm *s = swarm_new(count, seal);
	swarm_run(s, 3 * SECOND);
	for (uint32_t i = 0; i < count; i++)
		for (uint32_t k = 0; k < count; k++)
			assert_int_equal(swarm_state(s, i, k), REACHABLE);
	return s;
}

/* Nobody, anywhere, ever declared `subject` unreachable (SWARM_MAX: anybody). */
static void assert_never_unreachable(const struct swarm *s, uint32_t subject)
{
	assert_int_equal(swarm_traces(s, SWARM_MAX, RULE_UNREACHABLE, subject), 0);
}

/* ---- who is reachable ---- */

/* How long until all know, if it is killed so long after they settled. */
static duration known_after(uint32_t size, duration later)
{
	struct swarm *s = settled(size, SEAL_QUICK);
	swarm_run(s, later);
	instant since = s->time;
	swarm_kill(s, 1);
	swarm_run(s, 5 * SECOND);
	duration took = swarm_all_traced(s, RULE_UNREACHABLE, 1, since) - since;
	swarm_free(s);
	return took;
}

/* Of eleven moments: it matters whose turn it is to ask the dead one. */
static void a_killed_member_is_mostly_known_to_all_within_two_seconds(void **state)
{
	static const uint32_t sizes[] = {2, 3, 10, 50};
	for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
		uint32_t late = 0;
		for (int k = 0; k < 11; k++) {
			duration took = known_after(sizes[i], k * 530 * MILLISECOND);
			late += took > 2 * SECOND;
			assert_true(took <= 2500 * MILLISECOND);
		}
		assert_true(late <= 5);
	}
}

/* The ring is another one for everybody, from verdict to verdict. */
static void of_many_killed_at_once_nobody_misses_one(void **state)
{
	enum {COUNT = 60, KILLED = 12};
	for (uint32_t first = 0; first < 24; first += KILLED) {
		struct swarm *s = settled(COUNT, SEAL_QUICK);
		for (uint32_t i = first; i < first + KILLED; i++)
			swarm_kill(s, i);
		swarm_run(s, 4 * SECOND); /* before the first is reminded */
		for (uint32_t at = 24; at < COUNT; at++)
			for (uint32_t i = first; i < first + KILLED; i++)
				assert_int_equal(swarm_state(s, at, i), UNREACHABLE);
		swarm_free(s);
	}
}

static void a_cut_member_is_known_to_all_within_six_seconds(void **state)
{
	static const uint32_t sizes[] = {2, 3, 10, 50};
	for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
		struct swarm *s = settled(sizes[i], SEAL_QUICK);
		instant since = s->time;
		swarm_cut(s, 1, true, true);
		swarm_run(s, 8 * SECOND);
		assert_true(swarm_all_traced(s, RULE_UNREACHABLE, 1, since) - since <= 6 * SECOND);
		swarm_heal(s);
		swarm_run(s, 8 * SECOND);
		assert_int_equal(swarm_state(s, 0, 1), REACHABLE);
		assert_int_equal(swarm_state(s, 1, 0), REACHABLE);
		swarm_free(s);
	}
}

static void a_pause_of_up_to_five_seconds_is_never_declared_unreachable(void **state)
{
	static const duration pauses[] = {SECOND, 2 * SECOND, 5 * SECOND};
	struct swarm *s = settled(10, SEAL_QUICK);
	for (size_t i = 0; i < 3; i++) {
		swarm_pause(s, 1);
		swarm_run(s, pauses[i]);
		swarm_resume(s, 1);
		swarm_run(s, 10 * SECOND);
	}
	assert_never_unreachable(s, SWARM_MAX);
	swarm_free(s);
}

static void a_long_pause_is_declared_and_ends_when_the_member_is_heard(void **state)
{
	struct swarm *s = settled(5, SEAL_QUICK);
	swarm_pause(s, 1);
	swarm_run(s, 14 * SECOND);
	assert_int_equal(swarm_state(s, 0, 1), UNREACHABLE);
	swarm_resume(s, 1);
	swarm_run(s, SECOND);
	for (uint32_t i = 0; i < 5; i++)
		assert_int_equal(swarm_state(s, i, 1), REACHABLE);
	swarm_free(s);
}

static void a_paused_member_refutes_when_it_runs_again(void **state)
{
	struct swarm *s = settled(5, SEAL_QUICK);
	swarm_pause(s, 1);
	swarm_run(s, 4 * SECOND);
	assert_int_equal(swarm_state(s, 0, 1), SUSPECT);
	swarm_resume(s, 1);
	swarm_run(s, SECOND);
	assert_true(swarm_traces(s, 1, RULE_SELF_ACCUSED, SWARM_MAX) > 0);
	assert_true(swarm_traces(s, 0, RULE_REFUTED, 1) > 0);
	for (uint32_t i = 0; i < 5; i++)
		assert_int_equal(swarm_state(s, i, 1), REACHABLE);
	swarm_free(s);
}

static void a_paused_member_accuses_nobody_of_its_own_pause(void **state)
{
	struct swarm *s = settled(5, SEAL_QUICK);
	swarm_pause(s, 1);
	swarm_run(s, 5 * SECOND);
	swarm_resume(s, 1);
	swarm_run(s, 5 * SECOND);
	assert_int_equal(swarm_traces(s, 1, RULE_SUSPECT, SWARM_MAX), 0);
	swarm_free(s);
}

static void a_paused_member_asks_again_before_it_believes_an_old_silence(void **state)
{
	struct swarm *s = settled(5, SEAL_QUICK);
	s->cut[1][2] = s->cut[2][1] = true;
	instant until = s->time + 10 * SECOND;
	while (swarm_traces(s, 1, RULE_PROBE_FAILED, 2) == 0 && s->time < until)
		swarm_run(s, MILLISECOND);
	assert_true(swarm_traces(s, 1, RULE_PROBE_FAILED, 2) > 0);
	swarm_pause(s, 1); /* while it waits for what it asked of others */
	swarm_heal(s);
	swarm_run(s, 3 * SECOND);
	swarm_resume(s, 1);
	swarm_run(s, 5 * SECOND);
	assert_int_equal(swarm_traces(s, 1, RULE_SUSPECT, 2), 0);
	swarm_free(s);
}

static void a_member_restarted_within_a_second_is_not_declared(void **state)
{
	struct swarm *s = settled(10, SEAL_QUICK);
	for (uint32_t i = 0; i < 10; i++) {
		swarm_kill(s, i);
		swarm_run(s, 990 * MILLISECOND);
		swarm_start(s, i);
		swarm_run(s, 5 * SECOND + i * 37 * MILLISECOND);
	}
	assert_never_unreachable(s, SWARM_MAX);
	assert_true(swarm_traces(s, 0, RULE_RESTARTED, 1) > 0);
	swarm_free(s);
}

static void an_idle_minute_shows_no_suspicion_and_few_bytes(void **state)
{
	struct swarm *s = swarm_new(50, SEAL_QUICK);
	swarm_run(s, 62 * SECOND); /* joined, facts told */
	uint64_t bytes = s->bytes_in, packets = s->packets;
	swarm_run(s, 60 * SECOND);
	assert_int_equal(swarm_traces(s, SWARM_MAX, RULE_SUSPECT, SWARM_MAX), 0);
	bytes = s->bytes_in - bytes + 28 * (s->packets - packets); /* IP and UDP headers */
	assert_true(bytes / 60 / 50 <= 270);
	swarm_free(s);
}

static void both_halves_of_a_split_swarm_notice_and_find_back(void **state)
{
	struct swarm *s = settled(20, SEAL_QUICK);
	for (uint32_t i = 0; i < 20; i++)
		for (uint32_t k = 0; k < 20; k++)
			s->cut[i][k] = i % 2 != k % 2;
	swarm_run(s, 20 * SECOND);
	for (uint32_t i = 0; i < 20; i++)
		for (uint32_t k = 0; k < 20; k++)
			assert_int_equal(swarm_state(s, i, k), i % 2 == k % 2 ? REACHABLE : UNREACHABLE);
	swarm_heal(s);
	swarm_run(s, 10 * SECOND);
	for (uint32_t i = 0; i < 20; i++)
		for (uint32_t k = 0; k < 20; k++)
			assert_int_equal(swarm_state(s, i, k), REACHABLE);
	swarm_free(s);
}

static struct node_key stranger_key(uint32_t number)
{
	struct node_keys keys;
	uint8_t seed[32] = {(uint8_t)number, (uint8_t)(number >> 8), 1};
	node_keys_from_seed(SEAL_QUICK, seed, &keys);
	return keys.public_key;
}

/* A member that nobody answers for, as the ledger of `at` would name it after that entry. */
static void add_stranger(struct swarm *s, uint32_t at, uint32_t number, uint64_t entry)
{
	struct member_row row = {.state = MEMBER_ACTIVE, .changed_index = entry};
	row.record.key = stranger_key(number);
	row.record.name = text("stranger");
	row.record.address = (struct address){.family = 4,
		.ip = {10, 0, (uint8_t)(number >> 8), (uint8_t)number}, .port = 7800};
	members_put(s->nodes[at].core, &row);
}

static void add_strangers(struct swarm *s, uint32_t at, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++)
		add_stranger(s, at, i, 0);
}

static void nobody_is_unreachable_before_the_whole_swarm_was_greeted(void **state)
{
	struct swarm *s = swarm_new(2, SEAL_QUICK);
	s->nodes[0].settings.members_max = MEMBERS_MAX;
	swarm_start(s, 0);
	add_strangers(s, 0, MEMBERS_MAX - 2); /* at 400 hellos a second */
	while (swarm_traces(s, 0, RULE_UNREACHABLE, SWARM_MAX) == 0 && s->time < 60 * SECOND)
		swarm_run(s, 100 * MILLISECOND);
	assert_true(swarm_traces(s, 0, RULE_UNREACHABLE, SWARM_MAX) > 0);
	assert_true(s->sent[MESSAGE_HELLO] >= 3 * (MEMBERS_MAX - 2));
	swarm_free(s);
}

/* Hellos that node 0 sends in the tenth of a second after its ledger names one more. */
static uint64_t hellos_for(struct swarm *s, uint32_t number, uint64_t entry)
{
	uint64_t before = s->sent[MESSAGE_HELLO];
	add_stranger(s, 0, number, entry);
	swarm_run(s, 100 * MILLISECOND);
	return s->sent[MESSAGE_HELLO] - before;
}

static struct swarm *large_swarm_between_two_rounds(void)
{
	struct swarm *s = swarm_new(1, SEAL_QUICK);
	s->nodes[0].settings.members_max = MEMBERS_MAX;
	swarm_start(s, 0);
	add_strangers(s, 0, 60);
	swarm_run(s, 500 * MILLISECOND);
	return s;
}

static void who_is_learned_of_between_two_rounds_of_hellos_does_not_wait(void **state)
{
	struct swarm *s = large_swarm_between_two_rounds();
	assert_int_equal(hellos_for(s, 100, 0), 1);
	swarm_free(s);
}

/* In a large swarm the later of two comes first; but if it came before we knew of it, it was not answered. */
static void who_greeted_us_as_a_stranger_is_greeted_when_it_is_a_member(void **state)
{
	struct swarm *s = large_swarm_between_two_rounds();
	struct node_key key = stranger_key(101);
	uint8_t hello[100] = {0};
	memcpy(hello, key.bytes, 8);
	swarm_packet(s, 0, 0, hello, sizeof hello);
	assert_int_equal(hellos_for(s, 100, 50), 0);
	assert_int_equal(hellos_for(s, 101, 51), 1);
	swarm_free(s);
}

/* ---- accusers and verdicts ---- */

static void a_refusal_is_one_accuser_and_no_verdict(void **state)
{
	struct swarm *s = settled(5, SEAL_QUICK);
	struct input input = {.kind = INPUT_REFUSED};
	input.refused.from = swarm_address(1);
	swarm_input(s, 0, &input);
	assert_int_equal(swarm_state(s, 0, 1), SUSPECT);
	for (int i = 0; i < 100; i++) { /* an attacker that never tires */
		swarm_input(s, 0, &input);
		swarm_run(s, 100 * MILLISECOND);
	}
	assert_never_unreachable(s, SWARM_MAX);
	swarm_run(s, 2 * SECOND);
	assert_int_equal(swarm_state(s, 0, 1), REACHABLE);
	swarm_free(s);
}

static void a_verdict_needs_two_accusers(void **state)
{
	struct swarm *s = settled(4, SEAL_QUICK);
	s->cut[0][3] = s->cut[3][0] = true; /* the others reach both */
	swarm_run(s, 30 * SECOND);
	assert_never_unreachable(s, SWARM_MAX);
	swarm_heal(s);
	swarm_run(s, 10 * SECOND);
	struct item item = make_accusation(s, 1, 3, 1000); /* it says: refused */
	swarm_cut(s, 3, true, true); /* too short for anyone else to find it silent for long */
	relay(s, 1, 0, &item);
	swarm_run(s, 2 * SECOND);
	swarm_heal(s);
	swarm_run(s, 5 * SECOND);
	assert_never_unreachable(s, SWARM_MAX);
	swarm_free(s);
}

static void one_insiders_verdict_does_not_outweigh_our_ears(void **state)
{
	struct swarm *s = settled(4, SEAL_QUICK);
	struct item item = {.kind = ITEM_VERDICT};
	item.verdict.subject = swarm_id(s, 3);
	item.verdict.subject_incarnation = incarnation_of(s, 3).number;
	item.verdict.accuser_count = 2;
	item.verdict.accusers[0] = swarm_id(s, 1);
	item.verdict.accusers[1] = swarm_id(s, 2);
	item.verdict.version = 1000;
	sign(s, 1, &item);
	relay(s, 1, 0, &item);
	assert_int_equal(swarm_state(s, 0, 3), SUSPECT);
	swarm_run(s, 10 * SECOND);
	assert_never_unreachable(s, SWARM_MAX);
	assert_int_equal(swarm_state(s, 0, 3), REACHABLE);
	swarm_free(s);
}

/* Both may have been away together: who comes back greets the other before it believes what is said of it. */
static void who_just_started_looks_before_it_believes_a_verdict(void **state)
{
	struct swarm *s = settled(20, SEAL_QUICK);
	swarm_kill(s, 3);
	swarm_kill(s, 0);
	swarm_run(s, 3 * SECOND);
	assert_int_equal(swarm_state(s, 5, 3), UNREACHABLE);
	swarm_start(s, 0);
	swarm_run(s, 3 * SECOND);
	assert_int_equal(swarm_state(s, 0, 5), REACHABLE);
	assert_int_equal(swarm_state(s, 0, 3), REACHABILITY_UNKNOWN);
	swarm_run(s, 20 * SECOND);
	assert_int_equal(swarm_state(s, 0, 3), UNREACHABLE);
	swarm_free(s);
}

/* What is sent to `node` is lost; not what comes from `dead`, which is nothing. */
static void deafen(struct swarm *s, uint32_t node, uint32_t dead, bool deaf)
{
	for (uint32_t i = 0; i < s->count; i++)
		s->cut[i][node] = deaf || i == dead;
}

/* Deaf in the very seconds in which a verdict goes round: of whom it does not observe it is told again. */
static void who_missed_a_verdict_hears_of_it_later(void **state)
{
	for (uint32_t k = 10; k < 20; k++) {
		struct swarm *s = settled(40, SEAL_QUICK);
		swarm_cut(s, 3, true, true);
		swarm_run(s, 2 * SECOND);
		deafen(s, k, 3, true);
		swarm_run(s, 3500 * MILLISECOND);
		deafen(s, k, 3, false);
		swarm_run(s, 60 * SECOND);
		assert_int_equal(swarm_state(s, k, 3), UNREACHABLE);
		swarm_free(s);
	}
}

static void one_insiders_accusations_are_refuted_and_bounded(void **state)
{
	struct swarm *s = settled(4, SEAL_QUICK);
	for (uint64_t v = 1; v <= 300; v++) {
		struct item item = make_accusation(s, 1, 3, 1000 + v);
		relay(s, 1, 0, &item);
	}
	assert_int_equal(swarm_state(s, 0, 3), SUSPECT);
	assert_true(swarm_dropped(s, 0, DROP_BUDGET) > 0);
	swarm_run(s, SECOND);
	assert_int_equal(swarm_state(s, 0, 3), REACHABLE);
	assert_never_unreachable(s, SWARM_MAX);
	swarm_free(s);
}

static void an_answered_accusation_does_not_count_again(void **state)
{
	struct swarm *s = settled(4, SEAL_QUICK);
	struct item item = make_accusation(s, 1, 3, 1000);
	relay(s, 1, 0, &item);
	swarm_run(s, SECOND);
	assert_int_equal(swarm_state(s, 0, 3), REACHABLE);
	relay(s, 2, 0, &item); /* the same one, from another relay */
	assert_int_equal(swarm_state(s, 0, 3), REACHABLE);
	item = make_accusation(s, 2, 3, 1000); /* another accuser, below the claim by now */
	relay(s, 2, 0, &item);
	assert_int_equal(swarm_state(s, 0, 3), REACHABLE);
	swarm_free(s);
}

static void who_is_unreachable_itself_accuses_nobody(void **state)
{
	struct swarm *s = settled(5, SEAL_QUICK);
	swarm_cut(s, 1, true, true);
	swarm_run(s, 15 * SECOND);
	assert_int_equal(swarm_state(s, 0, 1), UNREACHABLE);
	struct item item = make_accusation(s, 1, 3, 1000);
	item.accusation.subject_refutation = 100;
	sign(s, 1, &item);
	relay(s, 2, 0, &item); /* somebody who still hears it passes it on */
	assert_int_equal(swarm_state(s, 0, 3), REACHABLE);
	swarm_heal(s);
	swarm_run(s, 10 * SECOND);
	assert_int_equal(swarm_state(s, 0, 1), REACHABLE);
	item = make_accusation(s, 1, 3, 1001);
	item.accusation.subject_refutation = 100; /* what it said while it was cut off is refuted by now */
	sign(s, 1, &item);
	relay(s, 2, 0, &item); /* it has its voice back */
	assert_int_equal(swarm_state(s, 0, 3), SUSPECT);
	swarm_free(s);
}

static void a_lone_sick_member_does_not_condemn_the_others(void **state)
{
	struct swarm *s = settled(10, SEAL_QUICK);
	swarm_cut(s, 0, true, false); /* it speaks and hears nothing */
	swarm_run(s, 60 * SECOND);
	for (uint32_t i = 1; i < 10; i++)
		for (uint32_t k = 1; k < 10; k++)
			assert_int_equal(swarm_state(s, i, k), REACHABLE);
	for (uint32_t i = 1; i < 10; i++)
		for (uint32_t k = 1; k < 10; k++)
			assert_int_equal(swarm_traces(s, i, RULE_UNREACHABLE, k), 0);
	assert_true(swarm_traces(s, 0, RULE_HEALTH, SWARM_MAX) > 0);
	swarm_free(s);
}

static void a_farewell_needs_no_suspicion(void **state)
{
	struct swarm *s = settled(5, SEAL_QUICK);
	swarm_input(s, 1, &(struct input){.kind = INPUT_STOP});
	swarm_run(s, 20 * MILLISECOND);
	for (uint32_t i = 0; i < 5; i++) {
		if (i == 1)
			continue;
		assert_int_equal(swarm_state(s, i, 1), UNREACHABLE);
		assert_int_equal(swarm_traces(s, i, RULE_SUSPECT, 1), 0);
	}
	swarm_free(s);
}

/* ---- sessions ---- */

static void a_removed_member_never_returns_and_is_told(void **state)
{
	struct swarm *s = settled(3, SEAL_REAL);
	swarm_row(s, 0, 1, MEMBER_REMOVED);
	swarm_row(s, 2, 1, MEMBER_REMOVED);
	swarm_run(s, 5 * SECOND);
	assert_int_equal(swarm_state(s, 0, 1), GONE_REMOVED);
	assert_true(swarm_traces(s, 1, RULE_TOLD_REMOVED, SWARM_MAX) > 0);
	uint64_t before = swarm_dropped(s, 0, DROP_REMOVED);
	struct envelope e = {.kind = MESSAGE_PROBE};
	forge_live(s, 1, 0, &e); /* as if it went on */
	assert_int_equal(swarm_dropped(s, 0, DROP_REMOVED), before + 1);
	swarm_row(s, 0, 1, MEMBER_ACTIVE);
	assert_int_equal(swarm_state(s, 0, 1), GONE_REMOVED);
	assert_false(member_active(s->nodes[0].core, swarm_id(s, 1)));
	swarm_free(s);
}

static void a_replayed_packet_is_dropped_before_and_after_a_restart(void **state)
{
	struct swarm *s = settled(3, SEAL_REAL);
	s->tap_from = 1;
	s->tap_to = 0;
	swarm_run(s, 3 * SECOND);
	size_t size = s->tapped_size[MESSAGE_PROBE];
	assert_true(size > 0);
	uint8_t packet[PACKET_MAX];
	memcpy(packet, s->tapped[MESSAGE_PROBE], size);
	swarm_packet(s, 0, 1, packet, size);
	assert_int_equal(swarm_dropped(s, 0, DROP_REPLAY), 1);
	swarm_kill(s, 0);
	swarm_start(s, 0);
	swarm_run(s, 100 * MILLISECOND);
	uint64_t before = swarm_dropped(s, 0, DROP_SEAL) + swarm_dropped(s, 0, DROP_REPLAY);
	swarm_packet(s, 0, 1, packet, size); /* was sealed for the incarnation before */
	assert_int_equal(swarm_dropped(s, 0, DROP_SEAL) + swarm_dropped(s, 0, DROP_REPLAY),
	                 before + 1);
	swarm_free(s);
}

static void an_older_incarnation_is_refused(void **state)
{
	struct swarm *s = settled(3, SEAL_REAL);
	struct envelope e = {.kind = MESSAGE_PROBE};
	e.incarnation = incarnation_of(s, 1).number - 1;
	forge(s, 1, 0, own_salt, 1, false, &e);
	assert_int_equal(swarm_dropped(s, 0, DROP_OLD_INCARNATION), 1);
	swarm_free(s);
}

static void a_clone_is_refused_and_reported_once_a_minute(void **state)
{
	struct swarm *s = settled(3, SEAL_REAL);
	for (uint64_t i = 1; i <= 3; i++) {
		struct envelope e = {.kind = MESSAGE_PROBE};
		e.incarnation = incarnation_of(s, 1).number;
		forge(s, 1, 0, own_salt, i, false, &e);
	}
	assert_int_equal(swarm_dropped(s, 0, DROP_CLONE), 3);
	assert_int_equal(swarm_traces(s, 0, RULE_CLONE, 1), 1);
	swarm_free(s);
}

static void what_is_sealed_for_an_unknown_incarnation_may_only_be_a_hello(void **state)
{
	struct swarm *s = settled(3, SEAL_REAL);
	struct envelope e = {.kind = MESSAGE_PROBE};
	e.incarnation = incarnation_of(s, 1).number;
	forge(s, 1, 0, s->nodes[1].settings.salt, 1 << 20, true, &e);
	assert_int_equal(swarm_dropped(s, 0, DROP_NOT_HELLO), 1);
	swarm_free(s);
}

static void an_old_hello_replayed_from_another_address_raises_no_alarm(void **state)
{
	struct swarm *s = settled(3, SEAL_REAL);
	uint8_t packet[PACKET_MAX];
	s->tap_from = 1;
	s->tap_to = 0;
	for (int starts = 0; starts < 2; starts++) {
		memcpy(packet, s->tapped[MESSAGE_HELLO], sizeof packet);
		swarm_kill(s, 1);
		swarm_start(s, 1);
		swarm_run(s, 3 * SECOND);
	}
	uint64_t dropped = swarm_dropped(s, 0, DROP_OLD_INCARNATION);
	swarm_packet(s, 0, 2, packet, s->tapped_size[MESSAGE_HELLO]);
	swarm_run(s, 3 * SECOND);
	assert_int_equal(swarm_dropped(s, 0, DROP_OLD_INCARNATION), dropped + 1);
	assert_int_equal(swarm_traces(s, 0, RULE_CLONE, 1), 0);
	swarm_free(s);
}

static void a_hello_changes_nothing_that_is_believed(void **state)
{
	struct swarm *s = settled(3, SEAL_REAL);
	struct envelope e = {.kind = MESSAGE_HELLO};
	e.hello = (struct hello){{99, 99}, 5, WIRE_VERSION_MIN, WIRE_VERSION_MAX, {0}, 0, false};
	forge(s, 1, 0, own_salt, 1, true, &e);
	assert_int_equal(member_incarnation(s->nodes[0].core, swarm_id(s, 1)),
	                 incarnation_of(s, 1).number);
	swarm_run(s, 10 * SECOND);
	assert_int_equal(swarm_traces(s, SWARM_MAX, RULE_SUSPECT, SWARM_MAX), 0);
	swarm_free(s);
}

static void a_welcome_is_never_larger_than_its_hello(void **state)
{
	struct swarm *s = settled(2, SEAL_REAL);
	s->tap_from = 1;
	s->tap_to = 0;
	swarm_kill(s, 1);
	swarm_start(s, 1);
	swarm_run(s, 100 * MILLISECOND);
	size_t hello = s->tapped_size[MESSAGE_HELLO];
	swarm_kill(s, 0);
	swarm_start(s, 0);
	swarm_run(s, 100 * MILLISECOND);
	assert_true(hello > 0 && s->tapped_size[MESSAGE_WELCOME] > 0);
	assert_true(s->tapped_size[MESSAGE_WELCOME] <= hello);
	swarm_free(s);
}

static void garbage_and_strangers_are_counted_and_dropped(void **state)
{
	struct swarm *s = settled(2, SEAL_REAL);
	uint8_t junk[PACKET_MAX + 1] = {0};
	swarm_packet(s, 0, 1, junk, 10);
	swarm_packet(s, 0, 1, junk, sizeof junk);
	assert_int_equal(swarm_dropped(s, 0, DROP_SHORT), 2);
	swarm_packet(s, 0, 1, junk, 100);
	assert_int_equal(swarm_dropped(s, 0, DROP_STRANGER), 1);
	memcpy(junk, s->nodes[1].settings.keys.public_key.bytes, 8);
	swarm_packet(s, 0, 1, junk, 100);
	assert_int_equal(swarm_dropped(s, 0, DROP_SEAL), 1);
	assert_int_equal(swarm_state(s, 0, 1), REACHABLE);
	swarm_free(s);
}

/* ---- facts ---- */

static void a_fact_reaches_everyone_at_once(void **state)
{
	struct swarm *s = settled(20, SEAL_QUICK);
	publish(s, 3, "load", text("0.5"));
	swarm_run(s, 5 * SECOND);
	for (uint32_t i = 0; i < 20; i++)
		assert_true(fact_is(s, i, 3, "load", "0.5"));
	publish(s, 3, "load", (struct bytes){NULL, 0});
	swarm_run(s, 5 * SECOND);
	for (uint32_t i = 0; i < 20; i++)
		assert_true(fact_is(s, i, 3, "load", NULL));
	swarm_free(s);
}

static void a_fact_altered_by_a_relay_is_dropped(void **state)
{
	struct swarm *s = settled(3, SEAL_REAL);
	struct item item = make_fact(s, 1, "load", 1000, "low");
	struct item altered = item;
	altered.fact.value = text("top");
	relay(s, 2, 0, &altered);
	assert_int_equal(swarm_dropped(s, 0, DROP_SIGNATURE), 1);
	assert_true(fact_is(s, 0, 1, "load", NULL));
	altered = item;
	altered.fact.version++;
	relay(s, 2, 0, &altered);
	altered = item;
	altered.fact.key = text("daol");
	relay(s, 2, 0, &altered);
	assert_int_equal(swarm_dropped(s, 0, DROP_SIGNATURE), 3);
	relay(s, 2, 0, &item);
	assert_true(fact_is(s, 0, 1, "load", "low"));
	swarm_free(s);
}

static void the_newer_fact_wins_in_any_order(void **state)
{
	struct swarm *s = settled(3, SEAL_REAL);
	struct item old = make_fact(s, 1, "load", 1000, "old");
	struct item new = make_fact(s, 1, "load", 1001, "new");
	relay(s, 2, 0, &old);
	relay(s, 2, 0, &new);
	assert_true(fact_is(s, 0, 1, "load", "new"));
	new = make_fact(s, 1, "load", 1003, "newest");
	old = make_fact(s, 1, "load", 1002, "older");
	relay(s, 2, 0, &new);
	relay(s, 2, 0, &old);
	assert_true(fact_is(s, 0, 1, "load", "newest"));
	swarm_free(s);
}

/* The list that its author would make of one fact. */
static struct item make_list(struct swarm *s, uint32_t author, const struct item *fact, uint64_t version)
{
	static uint8_t mark[16];
	uint8_t statement[STATEMENT_MAX + SIGNATURE_SIZE];
	struct generation generation = swarm_generation();
	struct hash hash;
	size_t size = item_statement(&swarm_cluster, &generation, fact, statement);
	memcpy(statement + size, fact->signature, SIGNATURE_SIZE);
	hash_bytes(s->seal, statement, size + SIGNATURE_SIZE, &hash);
	memcpy(mark, hash.bytes, sizeof mark);
	struct item list = make_fact(s, author, "signed", version, "");
	list.fact.value = (struct bytes){mark, sizeof mark};
	list.fact.size = sizeof mark;
	hash_bytes(s->seal, mark, sizeof mark, &list.fact.hash);
	sign(s, author, &list);
	return list;
}

static void a_list_vouches_for_what_its_author_signed_and_for_nothing_else(void **state)
{
	struct swarm *s = settled(3, SEAL_REAL);
	struct item fact = make_fact(s, 1, "load", 1000, "low");
	struct item list = make_list(s, 1, &fact, 1001);
	relay(s, 2, 0, &list);
	uint64_t checked = s->nodes[0].core->signatures_checked;
	struct item altered = fact;
	altered.fact.value = text("top");
	relay(s, 2, 0, &altered);
	altered = fact;
	altered.signature[0] ^= 1; /* whom we passed it on to would refuse it */
	relay(s, 2, 0, &altered);
	altered = make_fact(s, 2, "load", 1000, "low"); /* another's list says nothing of it */
	altered.author = swarm_id(s, 1);
	relay(s, 2, 0, &altered);
	assert_int_equal(swarm_dropped(s, 0, DROP_SIGNATURE), 3);
	assert_int_equal(s->nodes[0].core->signatures_checked, checked + 3);
	assert_true(fact_is(s, 0, 1, "load", NULL));
	relay(s, 2, 0, &fact);
	assert_true(fact_is(s, 0, 1, "load", "low"));
	assert_int_equal(s->nodes[0].core->signatures_checked, checked + 3);
	swarm_free(s);
}

static void facts_missed_in_a_cut_arrive_by_digest(void **state)
{
	struct swarm *s = settled(5, SEAL_QUICK);
	swarm_cut(s, 4, true, true);
	publish(s, 0, "a", text("1"));
	publish(s, 4, "b", text("2"));
	swarm_run(s, 40 * SECOND);
	publish(s, 0, "c", text("3"));
	swarm_run(s, 5 * SECOND);
	assert_true(fact_is(s, 4, 0, "a", NULL) && fact_is(s, 0, 4, "b", NULL));
	swarm_heal(s);
	swarm_run(s, 20 * SECOND);
	for (uint32_t i = 0; i < 5; i++) {
		assert_true(fact_is(s, i, 0, "a", "1"));
		assert_true(fact_is(s, i, 4, "b", "2"));
		assert_true(fact_is(s, i, 0, "c", "3"));
		assert_true(facts_summary(s->nodes[i].core) == facts_summary(s->nodes[0].core));
	}
	swarm_free(s);
}

static bool facts_agree(const struct swarm *s)
{
	for (uint32_t i = 1; i < s->count; i++) {
		if (facts_summary(s->nodes[i].core) != facts_summary(s->nodes[0].core))
			return false;
	}
	return true;
}

static uint32_t facts_held(const struct swarm *s, uint32_t at, const char *key)
{
	uint32_t count = 0;
	for (uint32_t i = 0; i < s->count; i++)
		count += !fact_is(s, at, i, key, NULL);
	return count;
}

static void a_swarm_that_starts_together_agrees_on_its_facts_with_few_packets(void **state)
{
	struct swarm *s = swarm_new(SWARM_MAX, SEAL_QUICK);
	swarm_run(s, SECOND);
	for (uint32_t i = 0; i < SWARM_MAX; i++) {
		publish(s, i, "kernel", text("6.1"));
		publish(s, i, "model", text("one"));
		publish(s, i, "place", text("here"));
	}
	swarm_run(s, 5 * SECOND);
	assert_true(facts_agree(s));
	assert_int_equal(facts_held(s, 0, "kernel"), SWARM_MAX);
	assert_true(s->sent[MESSAGE_DIGEST] / SWARM_MAX <= 20);
	/*
	 * 192 facts, four times, are 768 to be told. Nine fit into a packet; but what newcomers say of themselves is
	 * strewn over seconds, so fewer wait together (all at once they filled 100 packets). Three at least.
	 */
	assert_true(s->sent[MESSAGE_GOSSIP] / SWARM_MAX <= 768 / 3);
	swarm_free(s);
}

/* ---- soundings ---- */

static void a_sounding_fills_a_packet_and_its_answer_is_small(void **state)
{
	struct swarm *s = settled(3, SEAL_QUICK);
	s->tap_from = 0, s->tap_to = 1;
	sound(s, 0, 1);
	assert_int_equal(s->tapped_size[MESSAGE_PROBE], PACKET_MAX);
	s->tap_from = 1, s->tap_to = 0;
	sound(s, 0, 1);
	assert_in_range(s->tapped_size[MESSAGE_ACK], 1, 200);
	assert_int_equal(swarm_view(s, 0, 1).large_lost, 0);
	swarm_free(s);
}

static void what_passes_only_small_packets_is_told_from_one_direction_and_from_silence(void **state)
{
	struct swarm *s = settled(3, SEAL_QUICK);
	s->narrow = PACKET_MAX - 100;
	for (int i = 0; i < 4; i++)
		sound(s, 0, 1);
	assert_int_equal(swarm_view(s, 0, 1).large_lost, 3); /* the last is not over */
	assert_int_equal(swarm_view(s, 0, 1).unheard, 0);
	s->narrow = 0;
	sound(s, 0, 1);
	assert_int_equal(swarm_view(s, 0, 1).large_lost, 0);
	s->cut[0][1] = true; /* it hears us no more, we hear it */
	for (int i = 0; i < 6; i++) {
		sound(s, 0, 1);
		swarm_run(s, 3 * SECOND);
	}
	assert_in_range(swarm_view(s, 0, 1).unheard, 3, 5);
	assert_int_equal(swarm_view(s, 0, 1).large_lost, 0);
	s->cut[0][2] = s->cut[2][0] = s->cut[1][2] = s->cut[2][1] = true;
	for (int i = 0; i < 4; i++)
		sound(s, 0, 2);
	assert_int_equal(swarm_view(s, 0, 2).unheard + swarm_view(s, 0, 2).large_lost, 0);
	swarm_free(s);
}

static void a_big_fact_is_pulled_by_hash(void **state)
{
	static uint8_t big[5000];
	memset(big, 'x', sizeof big);
	struct swarm *s = settled(5, SEAL_QUICK);
	publish(s, 1, "inventory", (struct bytes){big, sizeof big});
	swarm_run(s, 10 * SECOND);
	for (uint32_t i = 0; i < 5; i++) {
		struct bytes got =
		    facts_value(s->nodes[i].core, swarm_id(s, 1), text("inventory"));
		assert_int_equal(got.size, sizeof big);
		assert_memory_equal(got.data, big, sizeof big);
	}
	swarm_free(s);
}

/* All hosts were started together: values are asked for before there is a stream that could bring them. */
static void the_large_facts_of_many_nodes_are_soon_everywhere(void **state)
{
	static uint8_t page[8000];
	struct swarm *s = swarm_new(SWARM_MAX, SEAL_QUICK);
	swarm_run(s, 20 * SECOND);
	s->frames_lost = true;
	for (uint32_t i = 0; i < SWARM_MAX; i++) {
		publish(s, i, "volumes 1", (struct bytes){page, sizeof page});
		publish(s, i, "volumes 2", (struct bytes){page, 3000});
	}
	swarm_run(s, 5 * SECOND);
	assert_true(s->nodes[0].core->membership.facts->pending_count > SWARM_MAX);
	s->frames_lost = false;
	swarm_run(s, 20 * SECOND);
	for (uint32_t i = 0; i < SWARM_MAX; i++)
		assert_int_equal(s->nodes[i].core->membership.facts->pending_count, 0);
	swarm_free(s);
}

static void facts_of_an_older_incarnation_end_with_it(void **state)
{
	struct swarm *s = settled(5, SEAL_QUICK);
	publish(s, 1, "load", text("1"));
	swarm_run(s, 2 * SECOND);
	assert_true(fact_is(s, 0, 1, "load", "1"));
	swarm_kill(s, 1);
	swarm_start(s, 1);
	swarm_run(s, 10 * SECOND);
	for (uint32_t i = 0; i < 5; i++) {
		assert_true(fact_is(s, i, 1, "load", NULL));
	}
	swarm_free(s);
}

static void facts_are_shown_once_each_whatever_gaps_there_are(void **state)
{
	struct swarm *s = settled(5, SEAL_QUICK);
	for (uint32_t i = 0; i < 5; i++) {
		publish(s, i, "a", text("1"));
		publish(s, i, "b", text("2"));
	}
	swarm_run(s, 5 * SECOND);
	swarm_kill(s, 1);
	swarm_start(s, 1); /* its facts end with its incarnation: holes among the others' */
	swarm_run(s, 10 * SECOND);
	struct now now = swarm_now(s);
	struct fact_view fact, again;
	uint32_t count = 0, a = 0;
	for (; facts_view_at(s->nodes[0].core, &now, count, &fact); count++) {
		assert_true(facts_view_at(s->nodes[0].core, &now, count / 2, &again)); /* back, and on */
		a += fact.key.size == 1 && fact.key.data[0] == 'a';
	}
	assert_int_equal(a, 4);
	assert_int_equal(count, s->nodes[0].core->membership.facts->used - s->nodes[0].core->membership.facts->free_count);
	assert_true(s->nodes[0].core->membership.facts->free_count > 0);
	swarm_free(s);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_killed_member_is_mostly_known_to_all_within_two_seconds),
	    cmocka_unit_test(of_many_killed_at_once_nobody_misses_one),
	    cmocka_unit_test(a_cut_member_is_known_to_all_within_six_seconds),
	    cmocka_unit_test(a_pause_of_up_to_five_seconds_is_never_declared_unreachable),
	    cmocka_unit_test(a_long_pause_is_declared_and_ends_when_the_member_is_heard),
	    cmocka_unit_test(a_paused_member_refutes_when_it_runs_again),
	    cmocka_unit_test(a_paused_member_accuses_nobody_of_its_own_pause),
	    cmocka_unit_test(a_paused_member_asks_again_before_it_believes_an_old_silence),
	    cmocka_unit_test(a_member_restarted_within_a_second_is_not_declared),
	    cmocka_unit_test(an_idle_minute_shows_no_suspicion_and_few_bytes),
	    cmocka_unit_test(both_halves_of_a_split_swarm_notice_and_find_back),
	    cmocka_unit_test(nobody_is_unreachable_before_the_whole_swarm_was_greeted),
	    cmocka_unit_test(who_is_learned_of_between_two_rounds_of_hellos_does_not_wait),
	    cmocka_unit_test(who_greeted_us_as_a_stranger_is_greeted_when_it_is_a_member),
	    cmocka_unit_test(a_refusal_is_one_accuser_and_no_verdict),
	    cmocka_unit_test(a_verdict_needs_two_accusers),
	    cmocka_unit_test(one_insiders_verdict_does_not_outweigh_our_ears),
	    cmocka_unit_test(who_just_started_looks_before_it_believes_a_verdict),
	    cmocka_unit_test(who_missed_a_verdict_hears_of_it_later),
	    cmocka_unit_test(one_insiders_accusations_are_refuted_and_bounded),
	    cmocka_unit_test(an_answered_accusation_does_not_count_again),
	    cmocka_unit_test(who_is_unreachable_itself_accuses_nobody),
	    cmocka_unit_test(a_lone_sick_member_does_not_condemn_the_others),
	    cmocka_unit_test(a_farewell_needs_no_suspicion),
	    cmocka_unit_test(a_removed_member_never_returns_and_is_told),
	    cmocka_unit_test(a_replayed_packet_is_dropped_before_and_after_a_restart),
	    cmocka_unit_test(an_older_incarnation_is_refused),
	    cmocka_unit_test(a_clone_is_refused_and_reported_once_a_minute),
	    cmocka_unit_test(what_is_sealed_for_an_unknown_incarnation_may_only_be_a_hello),
	    cmocka_unit_test(a_hello_changes_nothing_that_is_believed),
		cmocka_unit_test(an_old_hello_replayed_from_another_address_raises_no_alarm),
	    cmocka_unit_test(a_welcome_is_never_larger_than_its_hello),
	    cmocka_unit_test(garbage_and_strangers_are_counted_and_dropped),
	    cmocka_unit_test(a_fact_reaches_everyone_at_once),
	    cmocka_unit_test(a_fact_altered_by_a_relay_is_dropped),
	    cmocka_unit_test(the_newer_fact_wins_in_any_order),
	    cmocka_unit_test(a_list_vouches_for_what_its_author_signed_and_for_nothing_else),
	    cmocka_unit_test(facts_are_shown_once_each_whatever_gaps_there_are),
	    cmocka_unit_test(facts_missed_in_a_cut_arrive_by_digest),
	    cmocka_unit_test(a_swarm_that_starts_together_agrees_on_its_facts_with_few_packets),
	    cmocka_unit_test(a_sounding_fills_a_packet_and_its_answer_is_small),
	    cmocka_unit_test(what_passes_only_small_packets_is_told_from_one_direction_and_from_silence),
	    cmocka_unit_test(a_big_fact_is_pulled_by_hash),
	    cmocka_unit_test(the_large_facts_of_many_nodes_are_soon_everywhere),
	    cmocka_unit_test(facts_of_an_older_incarnation_end_with_it),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
