/*
 * Monitors, errors and definitions of Ceph storages.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include <errno.h>
#include <string.h>

#include "actions/storage/ceph.h"
#include "actions/vm/definition/disk_rewrite.h"
#include "actions/vm/definition/vm_definition.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "proto/text/text.h"

#define MACHINE(disk)                                                                              \
	"<domain type='kvm'><name>web</name><memory>1024</memory><devices>" disk                   \
	"</devices></domain>"
#define NETWORK_DISK(usage)                                                                        \
	"<disk type='network'><source protocol='rbd' name='vms/web'><auth username='a'><secret "   \
	"type='ceph' usage='" usage "'/></auth></source><target dev='vda'/></disk>"

static void monitors_are_accepted_in_the_usual_spellings(void **state)
{
	static const char *const wrong[] = {
	    "",     "a:0",    "a:65536",  "a:b", "[a]",
	    "[::1", "[::1]x", "a'/><b c", "-a",  "1 2 3 4 5 6 7 8 9 10"};
	char out[CEPH_MONITORS_SIZE];
	assert_true(ceph_monitors_overlap("mon-a,10.0.0.1:3300", "[v2:x]; 10.0.0.2 10.0.0.1:6789"));
	assert_true(ceph_monitors_overlap("mon-a,[fd00::3]", "fd00::3"));
	assert_false(ceph_monitors_overlap("10.0.0.1", "10.0.0.1:6790 10.0.0.10 ?"));
	assert_false(ceph_monitors_overlap("10.0.0.1", ""));
	assert_true(ceph_monitors_parse(" 10.0.0.1:6789, mon-b;fd00::3 [fd00::4]:3300 ", out));
	assert_string_equal(out, "10.0.0.1:6789,mon-b,[fd00::3],[fd00::4]:3300");
	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++)
		assert_false(ceph_monitors_parse(wrong[i], out));
}

static void only_an_answer_of_the_pool_means_absent(void **state)
{
	static const struct {
		const char *text;
		int code, error;
	} cases[] = {
	    {"rbd: error opening image web: (2) No such file or directory", 2, ENOENT},
	    {"rbd: error opening pool 'vms': (2) No such file or directory", 2, ENXIO},
	    {"rbd: couldn't connect to the cluster!\nrbd: listing images failed: (2) No such", 2,
	     EIO},
	    {"rbd: error opening image web: (110) Connection timed out", 110, ETIMEDOUT},
	    {"rbd: error opening image web: (1) Operation not permitted", 1, EACCES},
	    {"[errno 13] RADOS permission denied (error connecting to the cluster)", 13, EACCES},
	    {"failed to add image to trash: (122) Disk quota exceeded\nrbd: delete error: (2) No "
	     "such",
	     2, ENOSPC},
	    {"-1 auth: no keyring: (2) No such file or directory\n"
	     "rbd: error opening image web: (5) Input/output error",
	     5, EIO},
	    {"rbd: error opening pool 'vms': (5) Input/output error\n-1 asok: (2) No such", 5, EIO},
	    {"-1 monclient: no auth handler\nrbd: error opening image web: (2) No such\n", 2,
	     ENOENT},
	    {"rbd: error opening image web2027-01-04T03:56:58.098+0000 7f2b -1 monclient: x\n"
	     ": (2) No such",
	     2, ENOENT},
	    {"2027-01-04T03:56:58.098+0000 7f2b -1 librbd: error removing a lock: (2) No such\n", 2,
	     EIO},
	    {"rbd: error: image still has watchers", 16, EBUSY},
	    {"", 2, EIO},
	};
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
		assert_int_equal(ceph_error_read(cases[i].text, cases[i].code), cases[i].error);
}

static bool has_own_disk(const char *xml)
{
	static struct vm_definition definition;
	static struct vm_needs needs;
	struct vm_need need;
	assert_null(vm_definition_read(text_bytes(xml), &definition));
	vm_needs_written(text_bytes(xml), &needs);
	bool own = vm_needs_find(&needs, NEED_DISK, &need);
	assert_string_equal(definition.vm.disks[0].source, own ? need.source : "");
	return own;
}

static void a_disk_belongs_to_a_storage_only_with_its_secret(void **state)
{
	assert_true(has_own_disk(MACHINE(NETWORK_DISK("essaim-vms"))));
	assert_false(has_own_disk(MACHINE(NETWORK_DISK("essaim-other"))));
	assert_false(has_own_disk(MACHINE(NETWORK_DISK("client.admin secret"))));
}

static void a_disk_moves_onto_ceph_and_back(void **state)
{
	static const struct ceph_access access = {"a,[::1]:3300", "essaim", "AQsecret"};
	static char there[2048], back[2048];
	struct disk_changes changes = {.count = 1,
	                               .list = {{.label = "vda", .path = "rbd:vms/web"}}};
	const struct bytes file = text_bytes(
	    MACHINE("<disk type='file'><source file='/a.raw'/><target dev='vda'/></disk>"));
	assert_int_equal(disk_rewrite(file, &changes, there, sizeof there), 0);
	changes.list[0].ceph = &access;
	assert_int_not_equal(disk_rewrite(file, &changes, there, sizeof there), 0);
	assert_true(has_own_disk(there));
	assert_non_null(strstr(there, "<host name='::1' port='3300'/>"));
	assert_null(strstr(there, access.key));
	changes.list[0].path = "/b.raw";
	assert_int_not_equal(disk_rewrite(text_bytes(there), &changes, back, sizeof back), 0);
	assert_non_null(strstr(back, "file='/b.raw'"));
	assert_true(strstr(back, "rbd") == NULL && strstr(back, "<host") == NULL &&
	            strstr(back, "<auth") == NULL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(monitors_are_accepted_in_the_usual_spellings),
	    cmocka_unit_test(only_an_answer_of_the_pool_means_absent),
	    cmocka_unit_test(a_disk_belongs_to_a_storage_only_with_its_secret),
	    cmocka_unit_test(a_disk_moves_onto_ceph_and_back),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
