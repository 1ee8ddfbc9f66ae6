/*
 * The readers of `vm import`, on the files in the folder that the argument names.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <ctype.h>
#include <iconv.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/hand/import/binary_formats.h"
#include "node/hand/import/guest.h"
#include "proto/text/text.h"

#define FILE_MAX 8192
#define TEXTS(...) ((const char *const[]){__VA_ARGS__, NULL})

static const char *folder;
static struct reader reader;

static json_t *read_bytes(struct bytes contents, const char *name)
{
	reader_begin(&reader);
	read_configuration(&reader, contents, name);
	return reader_end(&reader);
}

static char *load(const char *name)
{
	static char text[FILE_MAX];
	snprintf(text, sizeof text, "%s/%s", folder, name);
	FILE *in = fopen(text, "r");
	assert_non_null(in);
	text[fread(text, 1, sizeof text - 1, in)] = '\0';
	fclose(in);
	return text;
}

/* A text that begins with '!' must be absent. The guest's JSON has ' for ". */
static void check(const char *name, const char *const *in_guest, const char *const *in_xml)
{
	json_t *guest = read_bytes(text_bytes(load(name)), name);
	assert_string_equal(reader.problem, "");
	char *texts[] = {json_dumps(guest, JSON_COMPACT),
	                 in_xml == NULL ? NULL : guest_definition(guest, "kvm")};
	for (char *at = texts[0]; (at = strchr(at, '"')) != NULL;)
		*at = '\'';
	for (size_t i = 0; i < 2 && texts[i] != NULL; i++) {
		for (const char *const *wanted = i == 0 ? in_guest : in_xml; *wanted != NULL;
		     wanted++) {
			bool absent = **wanted == '!';
			if ((strstr(texts[i], *wanted + absent) == NULL) != absent)
				fail_msg("%s in %s", *wanted, texts[i]);
		}
		free(texts[i]);
	}
	json_decref(guest);
}

/* NOLINTBEGIN(bugprone-suspicious-missing-comma): long texts continue on the next line. */
static void proxmox_keeps_what_the_guest_sees(void **state)
{
	check(
	    "310.conf",
	    TEXTS("'name':'books','memory_mib':3072,'vcpus':4,'firmware':'uefi'", "'args'",
	          "'hookscript'", "'cipassword'", "'[PENDING]','[before]'",
	          "'agent.fstrim_cloned_disks'", "'cpu.flags +hv-evmcs'", "'vlan':30",
	          "'version':'v2.0'", "!secret", "!shadow", "!sata0"),
	    TEXTS(
		"<uuid>31000000-0000-4000-8000-000000000310<", "Café &#60;books&#62; &#38; more",
		"<vcpu current='4'>6<", "'disable' name='aes'", "!'require' name='aes'",
		"'require' name='pcid'", "machine='pc-q35-7.2'", "offset='localtime'",
		"<entry name='serial'>A-1<",
		"<serial>drive-scsi1</serial>\n<boot order='1'/>\n<address type='drive' "
		"controller='0' bus='0' target='0' unit='1'/>",
		"<serial>ledger</serial>\n<address type='pci' bus='6' slot='12'/>",
		"<model type='virtio'/>\n<address type='pci' bus='6' slot='18'/>",
		"<link state='down'/>\n<boot order='3'/>\n<address type='pci' bus='7' slot='2'/>"));
}

static void version_1_has_bridges_and_not_vlans(void **state)
{
	check("77.conf",
	      TEXTS("'name':'vm77','memory_mib':512,'vcpus':2", "'boot_order':['ide2','scsi8']",
	            "'unused':[]", "!'vlan'", "'description':'first\\nsecond'",
	            "'member':'vm-disk-ide1.raw','member_bytes':1048576"),
	      TEXTS("<mac address='02:00:00:00:00:72'/>\n<source bridge='vmbr3'/>\n<model "
	            "type='e1000'/>\n<address type='pci' bus='0' slot='19'/>",
	            "<interface type='user'>", "controller='1' bus='0' target='0' unit='1'",
	            "index='1' model='lsilogic'"));
}

static void containers_and_storages_are_recognized(void **state)
{
	check("500.conf",
	      TEXTS("'kind':'container','format':'lxc','name':'wiki','memory_mib':640,'vcpus':2,'"
	            "firmware':null",
	            "'mount_point':'/pages'", "'lxc.apparmor.profile'", "'net0.ip'"),
	      NULL);
	check("600.conf",
	      TEXTS("'format':'openvz','name':'mail','memory_mib':768,'vcpus':3",
	            "'bridge':'vmbr1','mac':'02:00:00:00:06:01'"),
	      NULL);
	check("storage.cfg",
	      TEXTS("'storages':{'local':'dir','tank':'zfspool','shelf':'lvm'}",
	            "'pool':'tank/guests'"),
	      NULL);
}

static void vmware_devices_get_the_nearest_model(void **state)
{
	check("till.vmx",
	      TEXTS("'name':'Café \\'till\\'','memory_mib':1536,'vcpus':4", "nvme0:0 moves to SATA",
	            "'scsi0:2.filename'", "!gone.vmdk", "'mac':'02:00:00:00:07:00'"),
	      TEXTS("<uuid>42000102-0304-0506-0708-090a0b0c0d0e<", "sockets='2' cores='2'",
	            "model='lsisas1068'", "offset='localtime'",
	            "controller='0' bus='1' target='0' unit='1'"));
	check("crm.ovf",
	      TEXTS("'name':'crm','memory_mib':64,'vcpus':2",
	            "'unit':0,'size_bytes':4194304,'source':'first.vmdk'",
	            "'unused':['Item speaker','nestedhvenabled']", "'bridge':'Office'"),
	      TEXTS("model='vmpvscsi'", "<model type='vmxnet3'/>"));
}

/* NOLINTEND(bugprone-suspicious-missing-comma) */

static void expect_same(const json_t *clean, const char *name, char *text, const char *encoding)
{
	static char saved[4 * FILE_MAX];
	char *to = saved;
	size_t left = strlen(text), room = sizeof saved;
	iconv_t converter = iconv_open(encoding, "UTF-8");
	assert_int_equal(iconv(converter, &text, &left, &to, &room), 0);
	iconv_close(converter);
	json_t *guest = read_bytes((struct bytes){(uint8_t *)saved, (size_t)(to - saved)}, name);
	if (!json_equal(guest, clean))
		fail_msg("%s in %s: %s", name, encoding, reader.problem);
	json_decref(guest);
}

static void windows_files_give_the_same_guest(void **state)
{
	static char changed[2 * FILE_MAX];
	for (const char *const *name =
	         TEXTS("310.conf", "77.conf", "600.conf", "till.vmx", "crm.ovf", "storage.cfg");
	     *name != NULL; name++) {
		char *text = load(*name), *to = stpcpy(changed, "\xef\xbb\xbf");
		json_t *clean = read_bytes(text_bytes(text), *name);
		bool key = !ends_with(*name, ".ovf");
		for (const char *at = text; *at != '\0'; at++) {
			key = *at == '\n' ? !ends_with(*name, ".ovf")
			                  : key && (isalnum((unsigned char)*at) || *at == '.');
			if (*at == '\n')
				*to++ = '\r';
			*to++ = (char)(key ? toupper((unsigned char)*at) : *at);
		}
		*to = '\0';
		for (const char *const *encoding = TEXTS("UTF-8", "UTF-16LE", "UTF-16BE");
		     *encoding != NULL; encoding++) {
			expect_same(clean, *name, changed, *encoding);
			expect_same(clean, *name, changed + 3, *encoding);
		}
		expect_same(clean, *name, text, "WINDOWS-1252");
		json_decref(clean);
	}
}

static void bad_configurations_are_refused_with_the_cause(void **state)
{
	static const char *const cases[][2] = {
	    {"", "empty"},
	    {"memory: 2,048", "memory"},
	    {"memory: 2.048", "whole number"},
	    {"cores: 900\nsockets: 900", "cores"},
	    {"name: a\nscsi0 local:1/a.raw", "line 2"},
	    {"net0: virtio=02:00", "not a MAC address"},
	    {"boot: usb", "boot is"},
	    {"greeting: hello", "none of the settings"},
	    {"memsize = \"512\"\ndisplayName = \"cut", "line 2"},
	    {"<!DOCTYPE a [<!ENTITY b SYSTEM 'c'>]><Envelope>&b;</Envelope>", "DOCTYPE"},
	    {"<Envelope><VirtualSystem>", "truncated"},
	    {"<Envelope><VirtualSystemCollection/></Envelope>", "several machines"},
	    {"<a><a><a><a><a><a><a><a><a><a><a><a><a><a><a><a><a><a><a><a><a><a><a><a><a><a><a><a><"
	     "a><a><a><a><a>",
	     "32 levels"},
	};
	for (size_t i = 0; i < COUNT_OF(cases); i++) {
		assert_null(read_bytes(text_bytes(cases[i][0]), "1.conf"));
		if (strstr(reader.problem, cases[i][1]) == NULL)
			fail_msg("%s: %s", cases[i][0], reader.problem);
	}
}

static void images_that_name_other_files_are_refused(void **state)
{
	uint8_t head[2 * SECTOR] = "KDMV";
	struct image_header header;
	struct bytes in = {head, sizeof head};
	assert_non_null(image_header_read(in, &header));
	head[12] = 8;
	assert_null(image_header_read(in, &header));
	assert_int_equal(header.size_bytes, 8 * SECTOR);
	snprintf((char *)head + SECTOR, SECTOR, "parentFileNameHint=\"a\"");
	assert_non_null(image_header_read(in, &header));
	for (const char *const *line =
	         TEXTS("RW 8 FLAT \"/dev/sda\" 0", "RW 8 VMFS \"../a\"", "RW 8 VMFSSPARSE \"a\"",
	               "RW 8\nFLAT \"a\" 0", "version=1");
	     *line != NULL; line++) {
		json_t *extents = json_array();
		snprintf((char *)head, sizeof head, "%s", *line);
		assert_non_null(vmdk_extents_read((char *)head, extents));
		json_decref(extents);
	}
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(proxmox_keeps_what_the_guest_sees),
	    cmocka_unit_test(version_1_has_bridges_and_not_vlans),
	    cmocka_unit_test(containers_and_storages_are_recognized),
	    cmocka_unit_test(vmware_devices_get_the_nearest_model),
	    cmocka_unit_test(windows_files_give_the_same_guest),
	    cmocka_unit_test(bad_configurations_are_refused_with_the_cause),
	    cmocka_unit_test(images_that_name_other_files_are_refused),
	};
	folder = argc > 1 ? argv[1] : ".";
	return cmocka_run_group_tests(tests, NULL, NULL);
}
