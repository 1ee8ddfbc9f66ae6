/*
 * The recovery table of a live migration, and the rewriting of disks in a definition.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "actions/vm/definition/disk_rewrite.h"
#include "actions/vm/migration/migration_recovery.h"
#include "proto/text/text.h"

#define DOMAIN(devices)                                                                            \
	"<domain><!-- kept --><title>a &amp; b</title><devices>" devices "</devices></domain>"
#define OTHER "<disk type=\"file\"><source file='/b'/><backingStore/><target dev='vdb'/></disk>"

static const char before[] = DOMAIN(
    OTHER
    "<disk type='volume' device='disk'><driver type='qcow2' cache='none' io='native'/>"
    "<source pool='p' volume='v'><seclabel relabel='no'/></source>"
    "<backingStore><source file='/base'/><backingStore/></backingStore><target dev='vda'/></disk>");

static void every_pair_of_states_has_its_action(void **state)
{
	static const struct {
		const char *source, *targets;
		enum recovery_action action;
	} rows[] = {
	    {"silent", ",silent,absent,incomplete,complete,running,", RECOVERY_WAIT},
	    {"running", ",silent,absent,incomplete,complete,", RECOVERY_STAY},
	    {"running", ",running,", RECOVERY_CONFLICT},
	    {"frozen", ",silent,absent,incomplete,", RECOVERY_STAY},
	    {"frozen", ",complete,running,", RECOVERY_STOP_SOURCE},
	    {"migrated", ",silent,absent,incomplete,complete,running,", RECOVERY_MOVE},
	    {"absent", ",silent,absent,incomplete,complete,", RECOVERY_STAY},
	    {"absent", ",running,", RECOVERY_MOVE},
	    {"dead", ",silent,", RECOVERY_WAIT},
	    {"dead", ",absent,incomplete,complete,", RECOVERY_STAY},
	    {"dead", ",running,", RECOVERY_MOVE},
	};
	unsigned tested = 0;
	for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
		for (enum target_state target = 0; target < TARGET_STATES; target++) {
			if (!disk_labels_have(rows[i].targets, target_state_name(target)))
				continue;
			assert_int_equal(
			    migration_recover(source_state_parse(rows[i].source), target),
			    rows[i].action);
			tested++;
		}
	}
	assert_int_equal(tested, SOURCE_STATES * TARGET_STATES);
	assert_int_equal(source_state_parse(""), SOURCE_SILENT);
	assert_int_equal(target_state_parse("runn"), TARGET_SILENT);
}

static const char *rewritten(struct disk_change change, size_t room)
{
	static char out[1024];
	return disk_rewrite(text_bytes(before), &(struct disk_changes){1, {change}}, out, room) > 0
	           ? out
	           : NULL;
}

static void only_the_named_disk_changes(void **state)
{
	assert_string_equal(
	    rewritten((struct disk_change){.label = "vda", .path = "/a'<&", false, false}, 1024),
	    DOMAIN(OTHER "<disk type='file' device='disk'><driver type='raw' "
	                 "cache='none' io='native'></driver>"
	                 "<source file='/a&#39;&#60;&#38;'><seclabel "
	                 "relabel='no'/></source><target dev='vda'/></disk>"));
	assert_non_null(strstr(
	    rewritten((struct disk_change){.label = "vda", .path = "/dev/essaim/s/v", true, false},
	              1024),
	    "<driver type='raw' cache='writethrough'></driver><source dev='/dev/essaim/s/v'>"));
	assert_non_null(
	    strstr(rewritten(disk_change_read("vda", "stack", "raw", "/dev/r0/v"), 1024),
	           "cache='writethrough'></driver><source dev='/dev/r0/v'>"));
	assert_string_equal(rewritten((struct disk_change){.label = "vda"}, sizeof DOMAIN(OTHER)),
	                    DOMAIN(OTHER));
	assert_null(rewritten((struct disk_change){.label = "vda"}, sizeof DOMAIN(OTHER) - 1));
	assert_null(rewritten((struct disk_change){.label = "vdc"}, 1024));
}

static void malformed_labels_are_refused(void **state)
{
	static const char *const malformed[] = {
	    "",
	    "vda",
	    ",vda",
	    ",,",
	    ",a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s,t,u,v,w,x,y,",
	    ",sixteen-letters!,"};
	struct disk_changes changes;
	for (size_t i = 0; i < sizeof malformed / sizeof malformed[0]; i++)
		assert_false(disk_labels_parse(malformed[i], &changes));
	assert_true(disk_labels_parse(",vda,vdaa,", &changes));
	assert_string_equal(changes.list[1].label, "vdaa");
	assert_false(disk_labels_have(",vdaa,", "vda") || disk_labels_have(",vda,", ""));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(every_pair_of_states_has_its_action),
	    cmocka_unit_test(only_the_named_disk_changes),
	    cmocka_unit_test(malformed_labels_are_refused),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
