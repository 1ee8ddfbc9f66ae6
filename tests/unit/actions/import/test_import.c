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
#include "node/hand/import/ceph_conf.h"
#include "node/hand/import/guest.h"
#include "node/hand/virt/edit/guest_xml.h"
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

/* A text that begins with '!' must be absent. The guest's JSON and XML have ' for ". */
static void check(const char *name, const char *const *in_guest, const char *const *in_xml)
{
	json_t *guest = read_bytes(text_bytes(load(name)), name);
	assert_string_equal(reader.problem, "");
	char *texts[] = {json_dumps(guest, JSON_COMPACT),
	                 in_xml == NULL ? NULL : guest_definition(guest, "kvm")};
	for (size_t i = 0; i < 2 && texts[i] != NULL; i++) {
		for (char *at = texts[i]; (at = strchr(at, '"')) != NULL;)
			*at = '\'';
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
	check("310.conf",
	      TEXTS("'name':'books','memory_mib':3072,'vcpus':4,'firmware':'uefi'", "'args'",
	            "'hookscript'", "'cipassword'", "'[PENDING]','[before]'",
	            "'agent.fstrim_cloned_disks'", "'cpu.flags +hv-evmcs'", "'vlan':30",
	            "'version':'v2.0'", "!secret", "!shadow", "!sata0"),
	      TEXTS("<uuid>31000000-0000-4000-8000-000000000310<", "Café &lt;books&gt; &amp; more",
	            "<vcpu current='4'>6<", "'aes' policy='disable'", "!'aes' policy='require'",
	            "'pcid' policy='require'", "machine='pc-q35-7.2'", "offset='localtime'",
	            "<entry name='serial'>A-1<",
	            "<serial>drive-scsi1</serial><boot order='1'/><address type='drive' "
	            "controller='0' bus='0' target='0' unit='1'/>",
	            "<serial>ledger</serial><address type='pci' bus='0x06' slot='0x0c'/>",
	            "<model type='virtio'/><address type='pci' bus='0x06' slot='0x12'/>",
	            "<link state='down'/><boot order='3'/><address type='pci' bus='0x07' "
	            "slot='0x02'/>"));
}

static void version_1_has_bridges_and_not_vlans(void **state)
{
	check("77.conf",
	      TEXTS("'name':'vm77','memory_mib':512,'vcpus':2", "'boot_order':['ide2','scsi8']",
	            "'unused':[]", "!'vlan'", "'description':'first\\nsecond'",
	            "'member':'vm-disk-ide1.raw','member_bytes':1048576"),
	      TEXTS("<mac address='02:00:00:00:00:72'/><source bridge='vmbr3'/><model "
	            "type='e1000'/><address type='pci' bus='0x00' slot='0x13'/>",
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

static xmlDocPtr definition_of(const char *configuration, const char *type)
{
	json_t *guest = read_bytes(text_bytes(configuration), "1.conf");
	assert_string_equal(reader.problem, "");
	char *text = guest_definition(guest, type);
	xmlDocPtr document = xpath_parse(text);
	free(text);
	json_decref(guest);
	return document;
}

static void proxmox_derives_hardware_from_the_system(void **state)
{
	static const char *const cases[][2] = {
	    {"ostype: l26\nmachine: q35", "//@machine='pc-q35-6.0' and not(//rng | //timer)"},
	    {"ostype: l26\nmachine: q35\nmeta: creation-qemu=6.0.1", "//@machine='pc-q35-6.0'"},
	    {"ostype: l26\nmachine: q35\nmeta: creation-qemu=6.1.0,ctime=1",
	     "//@machine='pc-q35-7.2'"},
	    {"ostype: l26\nmachine: pc-q35-6.2", "//@machine='pc-q35-6.2'"},
	    {"ostype: l26\nmachine: pc-q35-2.11", "//@machine='pc-q35-4.0'"},
	    {"ostype: l26", "//@machine='pc-i440fx-7.2' and //metadata='linux'"},
	    {"ostype: other\nmachine: q35", "//@machine='pc-q35-7.2' and not(//metadata)"},
	    {"ostype: win10\nmeta: creation-qemu=9.0.2", "//@machine='pc-i440fx-5.1'"},
	    {"ostype: win11\nmeta: creation-qemu=10.0.2", "//@machine='pc-i440fx-7.2'"},
	    {"ostype: win7", "count(//hyperv/* | //timer[@name='hypervclock'])=10"},
	    {"ostype: w2k8", "//vapic and not(//stimer) and //timer[@name='hpet']/@present='no'"},
	    {"ostype: wxp", "not(//hyperv) and count(//timer)=1 and //@offset='localtime'"},
	    {"ostype: solaris", "//feature[@name='x2apic']/@policy='disable'"},
	    {"ide0: a,wwn=0x1\nsata0: b,wwn=0x2\nscsi0: c,wwn=0x3",
	     "count(//wwn)=2 and not(//wwn='0x2')"},
	    {"machine: q35\nide0: a,wwn=0x1", "//disk and not(//wwn)"},
	    {"#a%01b\ncores: 2", "//description='a b'"},
	};
	for (size_t i = 0; i < COUNT_OF(cases); i++) {
		xmlDocPtr document = definition_of(cases[i][0], "kvm");
		if (!xpath(document, "%s", cases[i][1]).found)
			fail_msg("%s: not %s", cases[i][0], cases[i][1]);
		xmlFreeDoc(document);
	}
}

/* NOLINTEND(bugprone-suspicious-missing-comma) */

static void a_switch_of_kvm_keeps_a_chosen_cpu_and_unknown_elements(void **state)
{
	static const char *const cases[][4] = {{"cpu: qemu64", "qemu", "yes", "host-model"},
	                                       {"cpu: x86-64-v3", "qemu", "yes", "x86-64-v3"},
	                                       {"cpu: qemu64", "kvm", "yes", "qemu64"},
	                                       {"cpu: host", "kvm", "no", "host-model"}};
	for (size_t i = 0; i < COUNT_OF(cases); i++) {
		xmlDocPtr document = definition_of(cases[i][0], cases[i][1]);
		json_t *given = json_pack("{s:s, s:s}", "kvm", cases[i][2], "os", "windows");
		node_add(section_of(document, "metadata"), "os", "another program's");
		assert_null(options_write(document, given));
		json_t *read = options_read(document);
		assert_true(json_truth(read, "kvm") == same_word(cases[i][2], "yes"));
		assert_string_equal(json_text(read, "cpu_model"), cases[i][3]);
		assert_true(xpath(document, "//hyperv/stimer").found == json_truth(read, "kvm"));
		assert_true(xpath(document, "//metadata/os").found);
		json_decref(read);
		json_decref(given);
		xmlFreeDoc(document);
	}
}

static void a_full_bridge_is_followed_by_another(void **state)
{
	xmlDocPtr document = definition_of("machine: q35", "kvm");
	for (int i = 0; i < 32; i++)
		device_add_new(document, json_pack("{s:s}", "bridge", "br0"));
	pci_place_new(document);
	assert_string_equal(xpath(document, "count(//interface/address[@bus='0x07'])").text, "3");
	assert_true(
	    xpath(document, "//controller[@index=7]/address[@bus='0x05'][@slot='0x02']").found);
	xmlFreeDoc(document);
}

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

static void expect_monitors(const char *text, const char *expected)
{
	FILE *in = fmemopen((void *)text, strlen(text), "r");
	char *monitors = ceph_conf_monitors(in);
	assert_string_equal(monitors != NULL ? monitors : "none", expected);
	free(monitors);
	fclose(in);
}

static void ceph_conf_gives_the_monitors_of_the_admin(void **state)
{
	expect_monitors("[global]\r\n\t mon_host = a b\r\n", "a b");
	expect_monitors("mon host=a b;z", "a b");
	expect_monitors("mon_host = a# z", "a");
	expect_monitors("mon_host = \"a b\" ; z", "a b");
	expect_monitors("mon_host = z\nmon_host = 'a'", "a");
	expect_monitors("; mon_host = z\n#mon_host = z\nmon_host_override = z\nmon_host", "none");
	expect_monitors("[global]\nmon_host = a\n[client.mirror]\nmon_host = z", "a");
	expect_monitors("[ client ]\nmon_host = a\n[global]\nmon_host = z", "a");
	expect_monitors("[client.admin]\nmon_host = a\n[client]\nmon_host = z", "a");
	expect_monitors("[mon]\nmon_host = z", "none");
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(proxmox_keeps_what_the_guest_sees),
	    cmocka_unit_test(version_1_has_bridges_and_not_vlans),
	    cmocka_unit_test(containers_and_storages_are_recognized),
	    cmocka_unit_test(vmware_devices_get_the_nearest_model),
	    cmocka_unit_test(proxmox_derives_hardware_from_the_system),
	    cmocka_unit_test(a_switch_of_kvm_keeps_a_chosen_cpu_and_unknown_elements),
	    cmocka_unit_test(a_full_bridge_is_followed_by_another),
	    cmocka_unit_test(windows_files_give_the_same_guest),
	    cmocka_unit_test(bad_configurations_are_refused_with_the_cause),
	    cmocka_unit_test(images_that_name_other_files_are_refused),
	    cmocka_unit_test(ceph_conf_gives_the_monitors_of_the_admin),
	};
	folder = argc > 1 ? argv[1] : ".";
	return cmocka_run_group_tests(tests, NULL, NULL);
}
