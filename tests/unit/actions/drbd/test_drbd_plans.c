/* What the verbs of drbd storages refuse before anything runs, and how slots are chosen. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "actions/drbd/verb_drbd.h"
#include "actions/verbs.h"
#include "actions/vm/ha/host_rows.h"
#include "actions/vm/replicas/verb_drbd_fence.h"
#include "proto/records/facts.h"
#include "proto/text/text.h"

enum { A = 1, B, C, WITNESS };

static struct {
	struct registry_row rows[32];
	uint32_t count, level;
	struct verb_changes changes; /* its memory holds the rows */
	node_id unreachable;
	bool handshake;
	bool split; /* both hosts report a split brain of the first resource */
} world;
static struct operation_plan planned;
static struct step_why why;

static bool next_row(void *context, enum registry_kind kind, uint32_t *cursor,
                     struct registry_row *out)
{
	while (*cursor < world.count) {
		*out = world.rows[(*cursor)++];
		if (out->kind == kind)
			return true;
	}
	return false;
}

static bool find_row(void *context, enum registry_kind kind, struct bytes name,
                     struct registry_row *out)
{
	for (uint32_t cursor = 0; next_row(context, kind, &cursor, out);) {
		if (out->name.size == name.size &&
		    memcmp(out->name.data, name.data, name.size) == 0)
			return true;
	}
	return false;
}

static bool member(void *context, uint32_t position, struct engine_member *out)
{
	if (position >= WITNESS)
		return false;
	*out = (struct engine_member){.id = position + 1, .name = {"abcw"[position]}};
	out->state = out->id == world.unreachable ? UNREACHABLE : REACHABLE;
	if (out->id == WITNESS)
		out->role = ROLE_WITNESS;
	return true;
}

static bool fact(void *context, node_id owner, struct bytes key, struct fact_view *out)
{
	static const struct drbd_head head = {.state = INVENTORY_SEEN, .page_count = 1};
	static struct drbd_page page;
	static alignas(16) uint8_t memory[INVENTORY_SCRATCH], value[1024];
	struct arena arena = {memory, sizeof memory, 0};
	page.resource_count = 1;
	page.resources[0] = (struct drbd_resource){.name = "essaim-1000",
	                                           .volume_count = 1,
	                                           .peer_count = 1,
	                                           .peers = {{.said = DRBD_SAID_SPLIT_BRAIN}}};
	if (world.handshake)
		page.resources[0].peers[0] =
		    (struct drbd_peer){.connection = "Connected",
		                       .said = DRBD_SAID_SPLIT_BRAIN,
		                       .volume_count = 1,
		                       .volumes = {{.replication = "Off", .disk = "DUnknown"}}};
	*out = (struct fact_view){.value = {value, 0}};
	if (bytes_are(key, FACT_KEY_HOST)) { /* It reports that it observes no guests. */
		out->value.size =
		    host_fact_encode(&(struct host_fact){.cpus = 1}, value, sizeof value);
		return true;
	}
	if (bytes_are(key, FACT_KEY_DRBD))
		out->value.size = drbd_head_encode(&head, &arena, value, sizeof value);
	if (bytes_are(key, FACT_KEY_DRBD "/0"))
		out->value.size = drbd_page_encode(&page, &arena, value, sizeof value);
	return world.split && out->value.size > 0;
}

static uint32_t level(void *context)
{
	return world.level;
}

static const struct engine_view view = {
    .row = find_row, .next_row = next_row, .member = member, .fact = fact, .level = level};

static void commit(void)
{
	for (uint32_t i = 0; i < world.changes.count; i++)
		world.rows[world.count++] = world.changes.list[i].row;
	world.changes.count = 0;
	world.changes.more = false;
}

static void add_volume(const char *name, uint32_t slot, uint64_t b_outdated)
{
	struct volume_row volume = {.storage = "mirror", .size = 4096, .tag = "t"};
	struct drbd_row row = {.kind = DRBD_PER_DISK,
	                       .phase = DRBD_READY,
	                       .minor = DRBD_FIRST_MINOR + slot,
	                       .size = 4096,
	                       .storage = "mirror",
	                       .copies = {{A, "::1", "/dev/vg/x", "", "t", 0, false},
	                                  {B, "::2", "/dev/vg/x", "", "t", b_outdated, false}}};
	say(row.name, sizeof row.name, "essaim-%u", row.minor);
	say(row.volume, sizeof row.volume, "%s", name);
	say(volume.name, sizeof volume.name, "%s", name);
	assert_true(drbd_change(&world.changes, &row, false, REGISTRY_ABSENT));
	assert_true(volume_change(&world.changes, &volume, false, REGISTRY_ABSENT));
	commit();
}

static int set_up(void **state)
{
	static const struct storage_row storages[] = {
	    {.name = "fast", .type = STORAGE_LVM, .group = "vg"},
	    {.name = "san", .type = STORAGE_LVM, .group = "san", .shared = true},
	    {.name = "mirror",
	     .type = STORAGE_DRBD,
	     .source = "fast",
	     .shared = true,
	     .node_count = 2,
	     .nodes = {A, B},
	     .port = DRBD_FIRST_PORT},
	};
	memset(&world, 0, sizeof world);
	world.level = DRBD_LEVEL;
	for (size_t i = 0; i < sizeof storages / sizeof storages[0]; i++)
		storage_change(&world.changes, storages[i].name, &storages[i], REGISTRY_ABSENT);
	commit();
	add_volume("web", 0, 0);
	return 0;
}

/* `words`: "name=value name=value". */
static int plan(const struct verb *verb, const char *words)
{
	struct arguments arguments = {.size = (uint32_t)strlen(words) + 1};
	for (size_t i = 0; words[i] != '\0'; i++)
		arguments.text[i] = (char)(words[i] == ' ' ? '\0' : words[i]);
	struct plan_context context = {.view = &view, .arguments = &arguments, .from = A};
	memset(&planned, 0, sizeof planned);
	why.text[0] = '\0';
	plan_revised(&context, &planned);
	return verb->plan(&context, &planned, &why);
}

static void refused(const struct verb *verb, const char *words, const char *reason)
{
	if (plan(verb, words) == 0 || strstr(why.text, reason) == NULL)
		fail_msg("%s: expected '%s', got '%s'", words, reason, why.text);
}

#define ADD "name=m type=drbd "

static void a_storage_needs_two_hosts_with_local_lvm(void **state)
{
	const struct verb *add = &verb_storage_add;
	assert_int_equal(plan(add, ADD "on=fast nodes=a,c network=fd00::1/64 port=9000"), 0);
	refused(add, ADD "on=fast", "exactly two");
	refused(add, ADD "on=fast nodes=a,a", "exactly two");
	refused(add, ADD "on=fast nodes=a,w", "witness");
	refused(add, ADD "nodes=a,b", "--on fast");
	refused(add, ADD "on=san nodes=a,b", "local storage");
	refused(add, ADD "on=mirror nodes=a,b", "local storage");
	refused(add, ADD "on=fast nodes=a,b network=10.0.1.0/33", "--network");
	refused(add, ADD "on=fast nodes=a,b port=65300", "--port");
	refused(add, "name=m type=lvm vg=x network=10.0.1.0/24", "type drbd");
	world.level = DRBD_LEVEL - 1;
	refused(add, ADD "on=fast nodes=a,b", "upgraded");
}

static void storages_in_use_keep_their_nodes(void **state)
{
	refused(&verb_storage_set, "name=mirror nodes=a,c", "drbd replace");
	refused(&verb_storage_set, "name=fast nodes=a,c", "keeps its copies");
	refused(&verb_storage_remove, "name=fast", "keeps its copies");
	assert_int_equal(plan(&verb_storage_set, "name=fast nodes=a,b"), 0);
}

static void volumes_need_both_hosts(void **state)
{
	refused(&verb_drbd_volume_create, "volume=mirror/web size=1G", "already");
	refused(&verb_drbd_volume_create, "volume=mirror/x size=513T", "at most");
	refused(&verb_volume_snapshot, "volume=mirror/web new=x", "no snapshots");
	world.unreachable = B;
	refused(&verb_drbd_volume_create, "volume=mirror/x size=1G", "'b' is unreachable");
	refused(&verb_drbd_volume_extend, "volume=mirror/web size=1G", "'b' is unreachable");
	refused(&verb_drbd_volume_remove, "volume=mirror/web", "'b' is unreachable");
}

static void no_copy_is_overwritten_on_a_guess(void **state)
{
	add_volume("db", 1, 7);
	refused(&verb_drbd_verify, "name=mirror/web repair=", "--keep NODE");
	refused(&verb_drbd_verify, "name=mirror repair= keep=a", "one volume");
	refused(&verb_drbd_verify, "name=mirror/web repair= keep=c", "no copy");
	refused(&verb_drbd_verify, "name=r0", "adopted first");
	refused(&verb_drbd_replace, "name=mirror node=a with=c", "outdated");
	refused(&verb_drbd_replace, "name=mirror node=b with=a", "other copy");
	refused(&verb_drbd_replace, "name=mirror node=c with=c", "no copy");
	refused(&verb_drbd_replace, "name=mirror/web node=b with=c", "replace mirror --node b");
	assert_int_equal(plan(&verb_drbd_replace, "name=mirror node=b with=c"), 0);
}

static void no_side_of_a_split_brain_is_deleted(void **state)
{
	world.split = true;
	refused(&verb_drbd_replace, "name=mirror node=a with=a", "drbd recover mirror/web");
	refused(&verb_drbd_volume_remove, "volume=mirror/web", "split brain");
	refused(&verb_drbd_volume_rename, "volume=mirror/web new=x", "split brain");
	world.handshake = true;
	refused(&verb_drbd_replace, "name=mirror node=a with=a", "drbd recover mirror/web");
	world.unreachable = B;
	assert_int_equal(plan(&verb_drbd_replace, "name=mirror node=b with=c"), 0);
}

static void survey(struct step_context *context, node_id node, unsigned taken)
{
	char text[256];
	say(text, sizeof text, "address=::%d\nslots=%02x%062d\nsecret=ab\n", (int)node, taken, 0);
	context->self = node;
	assert_int_equal(
	    drbd_surveyed_last(context, &(struct command_result){.out = text_bytes(text)}, &why),
	    STEP_OK);
}

static void many_volumes_get_slots_that_nobody_uses(void **state)
{
	static const char *const names[] = {"p", "q", "r", "s", "t", "u"};
	static const struct operation_row operation = {.number = 9};
	struct step_context context = {
	    .view = &view, .operation = &operation, .memo = planned.memo};
	struct drbd_row row;
	assert_int_equal(plan(&verb_drbd_volume_create, "volume=mirror/p size=1G"), 0);
	survey(&context, A, 1 << 1);
	survey(&context, B, 1 << 2);
	for (int batch = 0; batch < 2; batch++) {
		for (uint32_t i = 0; i < 6; i++)
			assert_true(drbd_reserve_volume(&context, "mirror", names[i], 512,
			                                &world.changes, &why));
		assert_int_equal(world.changes.more, batch == 0);
		commit();
	}
	for (uint32_t i = 0; i < 6; i++) {
		assert_true(drbd_of_volume(&view, "mirror", names[i], &row, NULL));
		assert_int_equal(row.minor, DRBD_FIRST_MINOR + 3 + i);
		assert_int_equal(row.port, DRBD_FIRST_PORT + 3 + i);
	}
}

static void declare_dead(node_id node)
{
	world.unreachable = node;
	assert_true(host_change(&world.changes, &(struct host_row){.node = node, .dead = true},
	                        REGISTRY_ABSENT));
	commit();
}

static void one_copy_needs_a_verdict_and_upgraded_members(void **state)
{
	world.level = DRBD_DEGRADED_LEVEL;
	world.unreachable = B;
	refused(&verb_drbd_volume_create, "volume=mirror/x size=1G", "node declare-dead b");
	refused(&verb_drbd_volume_remove, "volume=mirror/web", "node declare-dead b");
	declare_dead(B);
	assert_int_equal(plan(&verb_drbd_extend_alone, "volume=mirror/web size=1G"), 0);
	assert_true(planned.targets[0] == A && planned.targets[1] == A);
	world.level--;
	refused(&verb_drbd_volume_create, "volume=mirror/x size=1G", "'b' is unreachable");
	refused(&verb_drbd_set_network, "name=mirror network=cluster", "upgraded");
}

static void a_missing_copy_is_outdated_and_cannot_be_chosen(void **state)
{
	static const struct operation_row operation = {.number = 9};
	struct step_context context = {
	    .view = &view, .operation = &operation, .memo = planned.memo};
	struct drbd_row row;
	world.level = DRBD_DEGRADED_LEVEL;
	declare_dead(B);
	assert_int_equal(plan(&verb_drbd_volume_create, "volume=mirror/x size=1G"), 0);
	survey(&context, A, 0);
	assert_true(drbd_reserve_volume(&context, "mirror", "x", 512, &world.changes, &why));
	commit();
	assert_true(drbd_of_volume(&view, "mirror", "x", &row, NULL));
	assert_true(row.copies[1].missing && row.copies[1].outdated != 0);
	assert_true(!row.copies[0].missing && row.copies[0].outdated == 0);
	assert_int_equal(drbd_silence(&context, B, &why), SILENCE_FAIL);
	assert_int_equal(drbd_silence(&context, A, &why), SILENCE_WAIT);
	world.unreachable = A;
	refused(&verb_drbd_use_copy, "name=mirror/x node=b confirm=mirror/x", "never built");
}

static void only_a_current_survivor_is_extended(void **state)
{
	world.level = DRBD_DEGRADED_LEVEL;
	add_volume("db", 1, 7);
	declare_dead(A);
	assert_int_equal(plan(&verb_drbd_extend_alone, "volume=mirror/web size=1G"), 0);
	refused(&verb_drbd_extend_alone, "volume=mirror/db size=1G", "outdated");
}

static void requests_that_do_not_apply_are_refused(void **state)
{
	world.level = DRBD_DEGRADED_LEVEL;
	refused(&verb_drbd_replace_one, "name=mirror/web node=b with=b missing=", "built already");
	refused(&verb_drbd_undo_repair, "name=mirror/web keep=b", "no verification");
	refused(&verb_drbd_verify_saving, "name=mirror/web without_undo=", "only used with");
	refused(&verb_drbd_set_network, "name=fast network=cluster", "type drbd");
	refused(&verb_drbd_set_network, "name=mirror network=eth1", "must look like");
	refused(&verb_drbd_set_network, "name=mirror network=cluster nodes=a,c", "of its own");
}

/* DRBD's metadata: a bit per 4 KiB of the device, in whole blocks, and 36 KiB. */
static void the_backing_volume_has_room_for_metadata(void **state)
{
	for (uint64_t size = 512; size <= DRBD_SIZE_MAX; size += size / 1024 * 512 + 512) {
		uint64_t device = drbd_backing_size(size);
		uint64_t metadata = (device / 32768 + 4095) / 4096 * 4096 + 36864;
		assert_in_range(device - metadata, size, size + (2 << 20));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test_setup(a_storage_needs_two_hosts_with_local_lvm, set_up),
	    cmocka_unit_test_setup(storages_in_use_keep_their_nodes, set_up),
	    cmocka_unit_test_setup(volumes_need_both_hosts, set_up),
	    cmocka_unit_test_setup(no_copy_is_overwritten_on_a_guess, set_up),
	    cmocka_unit_test_setup(many_volumes_get_slots_that_nobody_uses, set_up),
	    cmocka_unit_test_setup(no_side_of_a_split_brain_is_deleted, set_up),
	    cmocka_unit_test_setup(one_copy_needs_a_verdict_and_upgraded_members, set_up),
	    cmocka_unit_test_setup(a_missing_copy_is_outdated_and_cannot_be_chosen, set_up),
	    cmocka_unit_test_setup(only_a_current_survivor_is_extended, set_up),
	    cmocka_unit_test_setup(requests_that_do_not_apply_are_refused, set_up),
	    cmocka_unit_test(the_backing_volume_has_room_for_metadata),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
