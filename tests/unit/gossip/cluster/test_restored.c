/* A voter whose disk is put back to an earlier state. */
#include "tests/unit/fixtures/band.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define BACK 2

/* The band's store keeps its entries until they are overwritten, so this restores them too. */
struct snapshot_of_disk {
	uint8_t durable[sizeof((struct band_store *)0)->durable];
	size_t durable_size;
	uint64_t last;
};

/* Three voters that have just met the master as voters: it has no record of their disks. */
static struct band *cluster(void)
{
	struct band *b = band_new(3, 3);
	band_run(b, 12 * SECOND);
	band_input(b, band_master(b),
	           &(struct input){.kind = INPUT_TRANSFER, .transfer.to = band_id(b, 0)});
	band_run(b, SECOND);
	assert_int_equal(band_master(b), 0);
	memset(b->nodes[0].core->durable.peers, 0, sizeof b->nodes[0].core->durable.peers);
	return b;
}

static void lose_a_write(struct band *b, uint32_t node, duration after)
{
	struct band_store *store = &b->nodes[node].store;
	/* Only entries are lost, so no checkpoint may change the rows meanwhile. */
	band_run(b, 2 * SECOND);
	struct snapshot_of_disk copy = {.durable_size = store->durable_size, .last = store->last};
	memcpy(copy.durable, store->durable, sizeof copy.durable);
	assert_int_equal(band_put(b, 0, "key", "x"), ANSWER_DONE);
	band_run(b, after);
	band_kill(b, node);
	memcpy(store->durable, copy.durable, sizeof copy.durable);
	store->durable_size = copy.durable_size;
	store->last = copy.last;
}

static void the_first_acknowledgement_of_a_new_voter_counts(void **state)
{
	struct band *b = cluster();
	lose_a_write(b, BACK, 0);
	assert_true(band_start(b, BACK));
	band_run(b, SECOND);
	assert_int_equal(b->nodes[BACK].traces[RULE_DISK_IS_OLD], 1);
	band_free(b);
}

static void an_acknowledgement_counts_that_came_before_the_commit(void **state)
{
	struct band *b = cluster();
	uint64_t index = b->nodes[0].core->log.last + 1;
	struct command put = {
	    .kind = COMMAND_KV_PUT, .key = {(const uint8_t *)"k", 1}, .if_version = NO_VERSION};
	band_kill(b, 1);
	b->nodes[0].hold = true;
	band_input(b, 0, &(struct input){.kind = INPUT_REQUEST, .request = {1, &put, SECOND, 0}});
	band_run(b, 5 * MILLISECOND);
	band_kill(b, BACK);
	assert_true(b->nodes[0].core->log.commit < index);
	band_report(b, 0);
	assert_int_equal(rollback_stored(b->nodes[0].core, band_id(b, BACK)), index);
	band_free(b);
}

static void the_voter_is_told_again_if_the_notice_is_lost(void **state)
{
	struct band *b = cluster();
	lose_a_write(b, BACK, 0);
	b->lost = MESSAGE_FAREWELL;
	assert_true(band_start(b, BACK));
	band_run(b, 500 * MILLISECOND);
	assert_int_equal(b->nodes[BACK].traces[RULE_DISK_IS_OLD], 0);
	b->lost = MESSAGE_NONE;
	band_run(b, 3 * SECOND);
	assert_int_equal(b->nodes[BACK].traces[RULE_DISK_IS_OLD], 1);
	band_free(b);
}

static void a_restored_master_is_told_by_its_voters(void **state)
{
	struct band *b = cluster();
	b->nodes[0].core->settings.copy_check = true;
	lose_a_write(b, 0, 20 * MILLISECOND);
	assert_true(band_start(b, 0));
	band_run(b, SECOND);
	assert_int_equal(b->nodes[0].traces[RULE_DISK_IS_OLD], 1);
	band_free(b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(the_first_acknowledgement_of_a_new_voter_counts),
	    cmocka_unit_test(an_acknowledgement_counts_that_came_before_the_commit),
	    cmocka_unit_test(the_voter_is_told_again_if_the_notice_is_lost),
	    cmocka_unit_test(a_restored_master_is_told_by_its_voters),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
