/* The guards of `volume remove`, `rename`, `migrate`, `shrink` and `forget`, and of `backup
 * remove`. */
#include "tests/unit/decisions/fixtures/deletion.h"

/* That host sees vg/data. Equal marks stand for one volume group. */
static void report_group(node_id node, char mark, bool active)
{
	static _Alignas(16) uint8_t scratch[INVENTORY_SCRATCH];
	static struct lvm_head head = {
	    .state = INVENTORY_SEEN,
	    .page_count = 1,
	    .group_count = 1,
	    .groups = {{.name = "vg", .size = 64 * MIB, .free = 32 * MIB, .extent = MIB}}};
	static struct lvm_page page = {.group_count = 1,
	                               .volume_count = 1,
	                               .groups = {{.name = "vg"}},
	                               .volumes = {{.name = "data", .size = 8 * MIB}}};
	struct arena arena = {scratch, sizeof scratch, 0};
	uint8_t value[1024];
	memset(&head.groups[0].uuid, mark, LVM_UUID_SIZE);
	page.groups[0].uuid = page.volumes[0].uuid = head.groups[0].uuid;
	page.volumes[0].active = active;
	set_fact(node, FACT_KEY_LVM,
	         (struct bytes){value, lvm_head_encode(&head, &arena, value, sizeof value)});
	set_fact(node, FACT_KEY_LVM "/0",
	         (struct bytes){value, lvm_page_encode(&page, &arena, value, sizeof value)});
}

/* The volume lv/data, as A has it. */
static void begin_group(bool shared)
{
	struct storage_row storage = {.name = "lv",
	                              .type = STORAGE_LVM,
	                              .shared = shared,
	                              .group = "vg",
	                              .node_count = 2,
	                              .nodes = {A, B}};
	begin("");
	if (is("thin")) {
		storage.type = STORAGE_LVM_THIN;
		storage.pool[0] = 'p';
	}
	store_storage(storage);
	add_volume("lv", "data", shared ? 0 : A, "tag-data");
	if (!is("no-group"))
		report_group(A, 'a', true);
	if (is("in-state in-state-by-group"))
		keep_foreign_state(A, DISK("/dev/vg/data"));
	truth[A].needed = is("used") ? "/dev/vg/data" : NULL;
	give("node", "a");
}

static void a_volume_must_be_recorded_unused_and_inactive_elsewhere(void **state)
{
	static const struct {
		const char *verb, *new, *accepted;
	} requests[] = {{"remove", NULL, "fine taken"},
	                {"rename", "next", "fine in-state"},
	                {"migrate", "next", "fine"}};
	for (size_t i = 0; i < sizeof requests / sizeof requests[0]; i++) {
		FOR_VARIANTS("fine unrecorded used in-state active taken")
		{
			begin_group(true);
			report_group(B, 'a', is("active"));
			if (is("taken"))
				add_volume("lv", "next", 0, "tag-next");
			give("volume", is("unrecorded") ? "lv/root" : "lv/data");
			if (requests[i].new != NULL)
				give("new", requests[i].new);
			assert_only_in(requests[i].accepted,
			               is_accepted("volume", requests[i].verb));
		}
	}
}

static void only_an_unused_volume_of_one_host_is_shrunk(void **state)
{
	FOR_VARIANTS(
	    "fine by-group no-name other-name no-size used in-state in-state-by-group shared "
	    "shared-by-group thin seen-twice no-group silent old-cluster")
	{
		const char *title = is("by-group in-state-by-group shared-by-group") ? "vg/data"
		                    : is("no-name")                                  ? "lv/.."
		                                                                     : "lv/data";
		begin_group(is("shared shared-by-group"));
		report_group(B, is("seen-twice") ? 'a' : 'b', false);
		if (is("silent"))
			silence(A, true);
		if (is("old-cluster"))
			w.status.level = 4;
		give("volume", title);
		give("confirm", is("other-name") ? "lv/root" : title);
		give("size", is("no-size") ? "0M" : "4M");
		assert_only_in("fine by-group", is_accepted("volume", "shrink"));
		assert_only_in("no-name", says("is not a volume"));
	}
	assert_int_equal(judge(&verb_volume_shrink, "shrink the file system", 0, ""), STEP_OK);
	assert_int_not_equal(judge(&verb_volume_shrink, "shrink the file system", 1, ""), STEP_OK);
}

static void only_the_volume_of_a_former_member_is_forgotten(void **state)
{
	FOR_VARIANTS("left member with-node")
	{
		begin("");
		add_volume("srv", "data", is("member") ? B : GONE, "t");
		give("volume", "srv/data");
		if (is("with-node"))
			give("node", "a");
		assert_only_in("left", is_accepted("volume", "forget"));
		assert_only_in("member",
		               !may_begin(&verb_volume_forget, "check that its node has left"));
	}
}

static void a_volume_counts_as_missing_only_if_its_host_shows_that(void **state)
{
	const struct verb *verb = &verb_volume_forget_missing;
	FOR_VARIANTS("fine unrecorded used drbd dry-run unmounted undeclared there fails")
	{
		begin(is("used") ? DISK("/vms/data.raw") : "");
		if (is("drbd"))
			mirror(web, DRBD_PER_DISK);
		if (!is("unrecorded"))
			add_volume(is("drbd") ? "mirror" : "vms", "data", 0, "t");
		give("volume", is("drbd") ? "mirror/data" : "vms/data");
		give("missing", "yes");
		sent.dry_run = is("dry-run");
		assert_only_in("unrecorded used drbd dry-run", !is_accepted("volume", "forget"));
		launch();
		set_folder(A, is("unmounted") ? INVENTORY_UNKNOWN : INVENTORY_SEEN);
		if (is("undeclared"))
			store_row(REGISTRY_STORAGE, text_bytes("vms"), (struct bytes){0});
		assert_only_in("fine", may_begin(verb, "check its storage") &&
		                           judge(verb, "check that it is missing", is("fails"),
		                                 is("there") ? "volume 512" : "") == STEP_OK);
	}
}

static void an_unreadable_answer_of_lvm_is_no_proof_of_a_missing_volume(void **state)
{
	begin_group(false);
	give("volume", "lv/data");
	give("missing", "yes");
	assert_true(is_accepted("volume", "forget"));
	launch();
	assert_int_equal(judge(&verb_volume_forget_missing, "check that it is missing", 0, "?"),
	                 STEP_FAILED);
}

static void a_backup_is_removed_only_by_its_confirmed_id(void **state)
{
	FOR_VARIANTS("fine no-repository no-id unconfirmed other-id")
	{
		const char *id = is("no-id") ? "latest" : "0123abcd";
		begin("");
		if (!is("no-repository"))
			add_repository();
		give("backup", id);
		if (!is("unconfirmed"))
			give("confirm", is("other-id") ? "0123abce" : id);
		assert_only_in("fine", is_accepted("backup", "remove"));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_volume_must_be_recorded_unused_and_inactive_elsewhere),
	    cmocka_unit_test(only_an_unused_volume_of_one_host_is_shrunk),
	    cmocka_unit_test(only_the_volume_of_a_former_member_is_forgotten),
	    cmocka_unit_test(a_volume_counts_as_missing_only_if_its_host_shows_that),
	    cmocka_unit_test(an_unreadable_answer_of_lvm_is_no_proof_of_a_missing_volume),
	    cmocka_unit_test(a_backup_is_removed_only_by_its_confirmed_id),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
