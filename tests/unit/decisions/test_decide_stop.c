/* Whether A can be stopped. */
#include "actions/drbd/drbd_rows.h"
#include "actions/vm/ha/ability.h"
#include "actions/vm/ha/vm_failover.h"
#include "actions/vm/maintenance/stop_check.h"
#include "proto/records/facts.h"
#include "tests/unit/decisions/fixtures/world.h"

static struct stop_check check;
static struct stop_answer answers[NODES];

static void note(void *context, enum stop_kind kind, const char *reason, const char *command)
{
	step_why_more(&why, command, "%s: %s", stop_kind_name(kind), reason);
}

static void set_observes(bool observes)
{
	uint8_t value[FACT_VALUE_ROOM];
	size_t size = host_fact_encode(&(struct host_fact){.observes = observes, .cpus = 1}, value,
	                               sizeof value);
	set_fact(A, FACT_KEY_HOST, (struct bytes){value, size});
}

static void set_drbd_head(struct drbd_head head)
{
	alignas(16) uint8_t memory[4096], value[1024];
	size_t size =
	    drbd_head_encode(&head, &(struct arena){memory, sizeof memory, 0}, value, sizeof value);
	set_fact(A, FACT_KEY_DRBD, (struct bytes){value, size});
	answers[A].drbd_hash = stop_drbd_hash(view, A);
}

static struct fact_view *fact(node_id node, const char *key)
{
	return set_fact(node, key, vm_fact_of(view, node, key));
}

static void begin(void)
{
	new_world();
	for (node_id id = A; id < GONE; id++) {
		w.members[id].incarnation = 0; /* as in the world's facts */
		answers[id] = (struct stop_answer){.node = id};
	}
	set_observes(true);
	set_drbd_head((struct drbd_head){.state = INVENTORY_NONE});
	check = (struct stop_check){.view = view,
	                            .now_wall = w.now.wall,
	                            .has_master = true,
	                            .quarantine = SECOND,
	                            .answers = answers,
	                            .answer_count = NODES,
	                            .running = "",
	                            .on_obstacle = note};
}

static bool is_ok(void)
{
	assert_true(view_member_by_id(view, A, &check.node));
	stop_check(&check);
	return why.text[0] == '\0';
}

static void the_other_voters_must_be_able_to_vote(void **state)
{
	FOR_VARIANTS("well no-master silent suspect quarantine disk unable relayed no-voter old "
	             "old-young old-restarted")
	{
		begin();
		check.has_master = !is("no-master");
		answers[C] = (struct stop_answer){.node = is("silent no-voter") ? 0 : C,
		                                  .is_old = is("old old-young old-restarted"),
		                                  .in_quarantine = is("quarantine"),
		                                  .cannot_vote = is("disk"),
		                                  .is_relayed = is("relayed")};
		w.members[C].state = is("suspect") ? SUSPECT : REACHABLE;
		w.members[C].incarnation = is("old-restarted");
		w.members[A].voter = !is("no-voter");
		w.members[WITNESS].voter = is("no-voter");
		if (is("unable"))
			set_fact(C, FACT_KEY_UNABLE, (struct bytes){&(uint8_t){ABILITY_VOTE}, 1});
		if (is("old-young"))
			fact(C, FACT_KEY_HOST)->age = SECOND;
		assert_only_in("well no-voter old", is_ok());
		assert_only_in("no-master", says("no_master: "));
		assert_only_in("silent suspect", says("no majority, because 'c' does not answer"));
		assert_only_in("quarantine old-young old-restarted", says("'c' has just started"));
		assert_only_in("disk unable", says("'c' cannot vote"));
		assert_only_in("relayed", says("relay"));
	}
}

static void a_majority_with_a_candidate_must_remain(void **state)
{
	FOR_VARIANTS("witness one two witnesses candidate-silent")
	{
		begin();
		w.members[B].voter = !is("one");
		w.members[C].voter = !is("one two");
		w.members[C].role = ROLE_WITNESS;
		w.members[B].role = is("witnesses") ? ROLE_WITNESS : ROLE_NODE;
		if (is("candidate-silent")) {
			w.members[A].voter = false;
			w.members[WITNESS].voter = true;
			answers[B].node = 0;
		}
		assert_only_in("witness", is_ok());
		assert_only_in("one two", says("it takes 3 voters"));
		assert_only_in("witnesses candidate-silent", says("become master"));
	}
}

static void no_guest_may_run_or_be_about_to(void **state)
{
	FOR_VARIANTS(
	    "off elsewhere running paused container unmanaged listed unreported started due")
	{
		char uuid[VM_UUID_TEXT], line[VM_UUID_TEXT + 1];
		begin();
		struct vm_row *web = machine("web", is("elsewhere") ? B : A);
		web->restart = is("due elsewhere running");
		web->armed = 0;
		if (is("container"))
			vm_uuid_mark_container(&web->uuid);
		store(web);
		if (is("unmanaged")) {
			web->uuid.bytes[3]++;
			say(web->name, sizeof web->name, "a b");
		}
		enum vm_state reported = is("off listed started due") ? VM_OFF : VM_RUNNING;
		if (!is("unreported"))
			guest(web->node, web, is("paused") ? VM_PAUSED : reported);
		vm_uuid_text(&web->uuid, uuid);
		say(line, sizeof line, "%s\n", uuid);
		if (is("running listed unreported"))
			check.running = line;
		if (is("started"))
			store_audit(audit("start", "web", "a"));
		assert_only_in("off elsewhere", is_ok());
		assert_only_in("running paused container listed", says("essaim node evacuate a"));
		assert_only_in("paused", says("machine 'web' is paused"));
		assert_only_in("container", says("container 'web' is running"));
		assert_only_in("unmanaged", says("essaim vm adopt 'a b'"));
		assert_only_in("unreported", says("not reported yet"));
		assert_only_in("started", says("just started"));
		assert_only_in("due", says("due to start"));
	}
}

static void no_operation_may_involve_it(void **state)
{
	FOR_VARIANTS("elsewhere arrives restore create ended")
	{
		begin();
		struct operation_row *open = operation("migrate", NULL);
		open->targets[0] = B;
		open->targets[1] = is("arrives") ? A : C;
		arguments_add(&open->arguments, is("create") ? "node" : "name", "a");
		if (is("restore"))
			say(open->noun, sizeof open->noun, "node");
		store_operation(open);
		check.was_busy = is("ended");
		assert_only_in("elsewhere", is_ok());
		assert_only_in("arrives restore create", says("essaim op wait"));
	}
}

static void unknown_guests_are_an_obstacle(void **state)
{
	FOR_VARIANTS("silent hangs away blind missing restarted old no-driver no-driver-placed "
	             "unobserved unobserved-placed witness-blind witness-away")
	{
		begin();
		answers[A].node = is("silent") ? 0 : A;
		answers[A].is_old = is("old");
		w.members[A].incarnation = is("restarted");
		w.members[A].role = is("witness-blind witness-away") ? ROLE_WITNESS : ROLE_NODE;
		check.running = is("hangs no-driver unobserved witness-blind") ? NULL : "";
		set_observes(!is("unobserved unobserved-placed old"));
		if (is("away witness-away"))
			set_libvirt(A, INVENTORY_UNKNOWN);
		if (is("blind witness-blind"))
			set_libvirt(A, INVENTORY_BLIND);
		if (is("no-driver no-driver-placed"))
			set_libvirt(A, INVENTORY_NONE);
		if (is("missing old unobserved unobserved-placed"))
			set_fact(A, FACT_KEY_VM, (struct bytes){0});
		if (is("no-driver-placed unobserved-placed"))
			machine("web", A);
		bool ok = is_ok();
		assert_only_in("no-driver unobserved witness-blind witness-away", ok);
		assert_true(ok || says(is("silent") ? "'a' does not answer"
		                                    : "the guests of 'a' are unknown"));
	}
}

static struct drbd_resource sides[2];

static void set_disks(const char *own, const char *other, bool connected)
{
	sides[0] = side_of("Secondary", own, connected ? other : NULL);
	sides[1] =
	    side_of(is("reads-through") ? "Primary" : "Secondary", other, connected ? own : NULL);
}

static void report_sides(uint32_t count)
{
	static const struct drbd_holder holders[] = {{A, "a", true, &sides[0]},
	                                             {B, "b", true, &sides[1]}};
	static struct drbd_pair pairs[2];
	for (uint32_t i = 0; i < count; i++) {
		report_resource(A + i, sides[i]);
		answers[A + i].drbd_hash = stop_drbd_hash(view, A + i);
	}
	check.holders = holders;
	check.holder_count = count;
	check.pairs = pairs;
	check.pair_count = drbd_pairs(holders, count, NULL, 0, pairs, 2);
}

static void the_kernels_must_have_another_current_copy(void **state)
{
	FOR_VARIANTS("fine verifying source target empty own-failed peer-failed reads-through "
	             "client cut differs split bad-sector frozen")
	{
		struct drbd_peer_volume *link = &sides[0].peers[0].volumes[0];
		const char *bad = is("source target empty") ? "Inconsistent" : "Diskless";
		begin();
		set_disks(is("target empty own-failed split bad-sector frozen") ? bad : "UpToDate",
		          is("source empty peer-failed reads-through client") ? bad : "UpToDate",
		          !is("cut split"));
		if (is("source target"))
			say(link->replication, sizeof link->replication,
			    is("source") ? "SyncSource" : "SyncTarget");
		if (is("verifying"))
			say(link->replication, sizeof link->replication, "VerifyS");
		link->done = sides[1].peers[0].volumes[0].done = 4000;
		link->out_of_sync = is("differs");
		sides[0].peers[0].said = is("split") ? DRBD_SAID_SPLIT_BRAIN : DRBD_SAID_NOTHING;
		sides[1].volumes[0].client = is("client");
		sides[1].trouble.unreadable = is("bad-sector");
		sides[1].suspended = is("frozen");
		report_sides(2);
		assert_only_in("fine verifying target empty own-failed", is_ok());
		assert_only_in("source",
		               says("resync of r0 to 'b' (40 % done)\tessaim drbd show r0"));
		assert_only_in("reads-through", says("reads it through the copy on 'a'"));
		assert_only_in("client", says("only copy"));
	}
}

static void the_marks_must_agree(void **state)
{
	FOR_VARIANTS("fine peer-marked both-marked cut cut-marked down down-marked removing")
	{
		begin();
		struct drbd_row row = mirror(machine("web", B), DRBD_PER_DISK);
		row.copies[0].outdated = is("both-marked cut-marked down-marked");
		row.copies[1].outdated = is("both-marked peer-marked removing");
		row.phase = is("removing") ? DRBD_REMOVING : DRBD_READY;
		store_resource(&row);
		set_disks("UpToDate", "UpToDate", !is("cut cut-marked"));
		report_sides(is("down down-marked") ? 0 : 2);
		assert_only_in("fine cut-marked down-marked removing", is_ok());
		assert_only_in("peer-marked both-marked", says("mirror/disk: the other is marked"));
		assert_only_in("down", says("not up there"));
	}
}

static void healthy_reports_count_only_while_they_are_current(void **state)
{
	FOR_VARIANTS("fine old peer-silent peer-changed peer-restarted peer-pending no-peer "
	             "changed missing stuck too-many cut-short")
	{
		begin();
		set_disks("UpToDate", "UpToDate", true);
		report_sides(is("no-peer") ? 1 : 2);
		set_drbd_head(
		    (struct drbd_head){.state = is("stuck") ? INVENTORY_STUCK : INVENTORY_SEEN,
		                       .page_count = 1,
		                       .resource_count = 1 + is("cut-short"),
		                       .more = is("too-many")});
		answers[A].drbd_hash += is("changed");
		answers[B].drbd_hash += is("peer-changed old");
		answers[B].is_old = is("old");
		answers[B].node = is("peer-silent") ? 0 : B;
		w.members[B].incarnation = is("peer-restarted");
		if (is("peer-pending"))
			fact(B, FACT_KEY_DRBD "/0")->pending = true;
		if (is("missing"))
			set_fact(A, FACT_KEY_DRBD, (struct bytes){0});
		assert_only_in("fine old", is_ok());
		assert_only_in("peer-silent peer-changed peer-restarted peer-pending no-peer",
		               says("no current report"));
		assert_only_in("changed missing stuck too-many cut-short",
		               says("unknown: the DRBD"));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(the_other_voters_must_be_able_to_vote),
	    cmocka_unit_test(a_majority_with_a_candidate_must_remain),
	    cmocka_unit_test(no_guest_may_run_or_be_about_to),
	    cmocka_unit_test(no_operation_may_involve_it),
	    cmocka_unit_test(unknown_guests_are_an_obstacle),
	    cmocka_unit_test(the_kernels_must_have_another_current_copy),
	    cmocka_unit_test(the_marks_must_agree),
	    cmocka_unit_test(healthy_reports_count_only_while_they_are_current),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
