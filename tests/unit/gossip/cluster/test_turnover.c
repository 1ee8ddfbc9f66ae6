/*
 * Members that come and go, and nodes that may be copies. With a number as its argument, the
 * program admits and removes that many members and prints what they cost.
 */
#include "tests/unit/fixtures/band.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#include "gossip/membership/member.h"
#include "proto/records/drbd_row.h"
#include "proto/records/host.h"
#include "proto/text/text.h"

#define TOKEN 7
#define YOUNG 1000 /* joins of the cluster that the benchmark compares with */
#define TIMED 500  /* the last joins of each */
#define TURN 10

static enum answer_code ask(struct band *b, struct command c)
{
	uint32_t before = b->nodes[0].answers;
	c.if_version = NO_VERSION;
	band_input(b, 0,
	           &(struct input){.kind = INPUT_REQUEST, .request = {1, &c, 10 * SECOND, 0}});
	assert_true(b->nodes[0].answers > before || band_wait(b, 0, 11 * SECOND));
	return b->nodes[0].code;
}

static enum answer_code make_token(struct band *b, uint64_t token, node_id replaces)
{
	return ask(b, (struct command){.kind = COMMAND_TOKEN_CREATE,
	                               .token = token,
	                               .token_uses = UINT32_MAX,
	                               .token_expires_wall = NEVER,
	                               .key = text_bytes(replaces != 0 ? TOKEN_REPLACES : ""),
	                               .subject = replaces});
}

static struct band *cluster(void)
{
	struct band *b = band_new(3, 3);
	band_run(b, 12 * SECOND);
	assert_true(gossip_level(b->nodes[0].core) >= TURNOVER_LEVEL);
	assert_int_equal(make_token(b, TOKEN, 0), ANSWER_DONE);
	return b;
}

/* Admits a member that never runs. */
static node_id admit(struct band *b, uint32_t number, uint64_t token)
{
	uint8_t seed[32] = {[8] = 1};
	char name[16];
	struct node_keys keys;
	row_put_number(seed, number);
	node_keys_from_seed(SEAL_QUICK, seed, &keys);
	(void)snprintf(name, sizeof name, "m%06u", number);
	struct member_record record = {.key = keys.public_key,
	                               .name = text_bytes(name),
	                               .wire_min = WIRE_VERSION_MIN,
	                               .wire_max = WIRE_VERSION_MAX};
	assert_int_equal(
	    ask(b,
	        (struct command){.kind = COMMAND_TOKEN_REDEEM, .token = token, .member = record}),
	    ANSWER_DONE);
	while (!member_active(b->nodes[0].core, node_key_id(&keys.public_key)))
		band_run(b, 10 * MILLISECOND);
	return node_key_id(&keys.public_key);
}

/* The member asks the master to let it leave. */
static void dismiss(struct band *b, node_id id)
{
	uint8_t frame[PACKET_MAX];
	struct envelope e = {.kind = MESSAGE_REQUEST, .wire = WIRE_VERSION_MAX, .incarnation = 1};
	e.request.command =
	    (struct command){.kind = COMMAND_MEMBER_LEAVE, .request = {id, 1, 1}, .subject = id};
	struct input input = {.kind = INPUT_FRAME, .frame = {.stream = 1, .from = id}};
	input.frame.bytes = (struct bytes){frame, envelope_encode(&e, frame, sizeof frame)};
	for (int i = 0; i < 1000 && member_active(b->nodes[0].core, id); i++) {
		if (band_master(b) != BAND_MAX)
			band_input(b, band_master(b), &input);
		band_run(b, 20 * MILLISECOND);
	}
	assert_false(member_active(b->nodes[0].core, id));
}

static void churn(struct band *b, uint32_t first, uint32_t count)
{
	for (uint32_t i = first; i < first + count; i++)
		dismiss(b, admit(b, i, TOKEN));
}

static void put_row(struct band *b, struct bytes key, struct bytes value)
{
	uint32_t master = band_master(b);
	struct command c = {.kind = COMMAND_REGISTRY,
	                    .epoch = gossip_epoch(b->nodes[master].core),
	                    .change_count = 1,
	                    .changes = {{key, false, value, NO_VERSION}}};
	band_input(b, master, &(struct input){.kind = INPUT_PROPOSE, .propose = {&c, 1}});
	band_run(b, SECOND);
}

static void put_mirror(struct band *b, node_id second)
{
	uint8_t value[DRBD_ROW_MAX];
	struct drbd_row row = {.name = "r0",
	                       .kind = DRBD_CLASSIC,
	                       .phase = DRBD_READY,
	                       .adopted = true,
	                       .operation = 1,
	                       .minor = 1,
	                       .port = 7788,
	                       .group = "vg",
	                       .copies = {{.node = band_id(b, 0), .backing = "/dev/a"},
	                                  {.node = second, .backing = "/dev/b"}}};
	assert_true(drbd_row_legal(&row));
	put_row(b, text_bytes("dr0"),
	        (struct bytes){value, drbd_row_encode(&row, value, sizeof value)});
}

static void records_are_bounded_and_an_absent_member_learns_who_has_gone(void **state)
{
	struct band *b = cluster();
	node_id old = admit(b, 0, TOKEN);
	band_run(b, 3 * SECOND);
	band_kill(b, 2);
	dismiss(b, old);
	churn(b, 1, 3 * FORMER_MAX);
	assert_int_equal(b->nodes[0].core->ledger.members, 3 + FORMER_MAX);
	assert_null(gossip_stream_key(b->nodes[0].core, old));
	for (uint32_t i = 0; i < 2; i++) { /* After a restart they can only send a snapshot. */
		band_run(b, 2 * SECOND);
		band_kill(b, i);
		assert_true(band_start(b, i));
	}
	assert_true(band_start(b, 2));
	assert_true(member_active(b->nodes[2].core, old));
	band_run(b, 8 * SECOND);
	assert_int_equal(b->nodes[2].traces[RULE_SNAPSHOT_TAKEN], 1);
	assert_false(member_active(b->nodes[2].core, old));
	assert_int_equal(members_active(b->nodes[2].core), 3);
	assert_int_equal(admit(b, 0, TOKEN), old);
	band_free(b);
}

static void a_member_with_a_volume_is_not_forgotten(void **state)
{
	struct band *b = cluster();
	node_id plain = admit(b, 1, TOKEN);
	node_id host = admit(b, 2, TOKEN);
	put_mirror(b, host);
	band_run(b, 40 * SECOND);
	assert_true(member_active(b->nodes[0].core, plain));
	assert_int_equal(ask(b, (struct command){.kind = COMMAND_SETTING_PUT,
	                                         .key = text_bytes("forget-after"),
	                                         .value = text_bytes("10s")}),
	                 ANSWER_DONE);
	band_run(b, 10 * SECOND);
	assert_false(member_active(b->nodes[0].core, plain));
	assert_true(member_active(b->nodes[0].core, host));
	band_free(b);
}

static void a_replacement_needs_a_dead_member_and_outdates_its_copies(void **state)
{
	struct band *b = cluster();
	const struct gossip *g = b->nodes[0].core;
	node_id old = admit(b, 1, TOKEN);
	uint8_t key[1 + HOST_NAME_SIZE] = {REGISTRY_HOST};
	uint8_t value[HOST_ROW_MAX];
	struct kv_view found;
	struct drbd_row row;
	put_mirror(b, old);
	assert_int_equal(make_token(b, TOKEN + 1, old), ANSWER_REFUSED);
	host_name(old, key + 1);
	size_t size =
	    host_row_encode(&(struct host_row){.node = old, .dead = true}, value, sizeof value);
	put_row(b, (struct bytes){key, sizeof key}, (struct bytes){value, size});
	assert_int_equal(make_token(b, TOKEN + 1, old), ANSWER_DONE);
	node_id next = admit(b, 2, TOKEN + 1);
	assert_int_equal(make_token(b, TOKEN + 2, 0), ANSWER_DONE);
	for (uint32_t i = 0; i < 2 * FORMER_MAX; i++)
		dismiss(b, admit(b, 3 + i, TOKEN + 2));
	assert_false(member_active(g, old));
	assert_int_equal(gossip_known_as(g, old), next);
	assert_string_equal(gossip_name(g, next), "m000001");
	assert_true(gossip_registry(g, text_bytes("dr0"), &found) &&
	            drbd_row_decode(found.value, &row));
	assert_true(row.copies[0].outdated == 0 && row.copies[1].outdated != 0);
	band_free(b);
}

static void a_node_on_a_new_host_waits_out_the_old_permit(void **state)
{
	struct band *b = band_new(3, 3);
	for (uint64_t host = 1; host <= 2; host++) {
		band_run(b, 12 * SECOND);
		band_kill(b, 2);
		b->nodes[2].settings.host.hardware = host;
		assert_true(band_start(b, 2));
	}
	assert_int_equal(b->nodes[2].core->standing, STANDING_COPY);
	band_input(b, 2, &(struct input){.kind = INPUT_MOVED});
	band_kill(b, 2);
	assert_true(band_start(b, 2));
	band_input(b, 2, &(struct input){.kind = INPUT_PERMITS, .permits.wanted = true});
	band_run(b, PERMIT_LASTS + PERMIT_WATCHDOG);
	struct now now = band_now(b);
	assert_true(b->nodes[2].core->permits.live);
	assert_false(gossip_may_start_machines(b->nodes[2].core, &now));
	band_run(b, 15 * SECOND);
	assert_true(gossip_may_start_machines(b->nodes[2].core, &now));
	band_free(b);
}

static void a_replayed_disk_mark_does_not_stop_a_healthy_node(void **state)
{
	struct band *b = band_new(3, 3);
	uint8_t mark[DISK_MARK_SIZE];
	struct input replay = {.kind = INPUT_PACKET, .packet.bytes = {mark, sizeof mark}};
	b->nodes[2].core->settings.copy_check = true;
	band_run(b, 12 * SECOND);
	assert_true(b->nodes[2].core->rollback.marked > 0);
	memcpy(mark, b->nodes[2].core->rollback.mark, sizeof mark);
	for (int i = 0; i < PAST_STARTS + 2; i++) {
		band_kill(b, 2);
		assert_true(band_start(b, 2));
		uint64_t strangers = b->nodes[2].core->dropped[DROP_STRANGER];
		band_input(b, 2, &replay);
		assert_int_equal(b->nodes[2].core->dropped[DROP_STRANGER], strangers);
		assert_int_equal(b->nodes[2].core->standing, STANDING_MEMBER);
	}
	band_free(b);
}

/* The pages of one core's memory that have been touched. The band's own stores do not count. */
static size_t resident_kb(const struct band_node *n)
{
	size_t page = (size_t)sysconf(_SC_PAGESIZE);
	size_t pages = (n->memory_size + page - 1) / page;
	unsigned char *present = malloc(pages);
	size_t count = 0;
	assert_int_equal(mincore(n->core, n->memory_size, present), 0);
	for (size_t i = 0; i < pages; i++)
		count += present[i] & 1U;
	free(present);
	return count * page / 1024;
}

static void small_entries_leave_most_of_the_log_untouched(void **state)
{
	static uint8_t memory[5 << 20];
	static const uint8_t command[200];
	struct log log = {0};
	log_init(&log, 4 << 20, &(struct carve){memory, 0});
	for (uint64_t i = 1; i < 20000; i++) {
		assert_true(
		    log_put(&log, i, &(struct ballot){0}, (struct bytes){command, sizeof command}));
		log.applied = log.commit = i;
		log_trim_below(&log, i > 512 ? i - 512 : 0);
		log_compact(&log);
		assert_true(log.used < 200 * 1024);
	}
}

/* A long-lived cluster and a young one take turns, so that both meet the same load. */
static void benchmark(uint32_t count)
{
	struct band *bands[2] = {cluster(), cluster()};
	const uint32_t totals[2] = {YOUNG, count};
	clock_t spent[2] = {0};
	for (int i = 0; i < 2; i++)
		churn(bands[i], 0, totals[i] - TIMED);
	for (uint32_t left = TIMED; left > 0; left -= TURN) {
		for (int i = 0; i < 2; i++) {
			clock_t began = clock();
			churn(bands[i], totals[i] - left, TURN);
			spent[i] += clock() - began;
		}
	}
	for (int i = 0; i < 2; i++) {
		const struct band_node *n = &bands[i]->nodes[0];
		printf("{\"joins\": %u, \"ledger_bytes\": %u, \"core_resident_kb\": %zu, "
		       "\"cpu_us_per_join\": %ld}\n",
		       totals[i], n->core->rows.stored, resident_kb(n), spent[i] / TIMED);
		band_free(bands[i]);
	}
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(records_are_bounded_and_an_absent_member_learns_who_has_gone),
	    cmocka_unit_test(a_member_with_a_volume_is_not_forgotten),
	    cmocka_unit_test(a_replacement_needs_a_dead_member_and_outdates_its_copies),
	    cmocka_unit_test(a_node_on_a_new_host_waits_out_the_old_permit),
	    cmocka_unit_test(a_replayed_disk_mark_does_not_stop_a_healthy_node),
	    cmocka_unit_test(small_entries_leave_most_of_the_log_untouched),
	};
	if (argc < 2)
		return cmocka_run_group_tests(tests, NULL, NULL);
	uint32_t count = (uint32_t)strtoul(argv[1], NULL, 10);
	benchmark(count > YOUNG ? count : YOUNG);
	return 0;
}
