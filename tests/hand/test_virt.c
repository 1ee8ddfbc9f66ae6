/*
 * essaim-virt's words on libvirt's own test driver, which lives in this process: what libvirt says and refuses is
 * told as programs.h promises.
 */
#include <dlfcn.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "proto/text/text.h"
#include "node/hand/virt/words.h"
#include "actions/vm/definition/vm_definition.h"

#include <cmocka.h>

#define UUID "11111111-1111-4111-8111-111111111111"

static virConnectPtr libvirt;
static struct vm_seen vm;
static char said[64 * 1024];
static const char web[] = "<domain type='test'><name>web</name><uuid>" UUID "</uuid><memory unit='MiB'>96</memory><vcpu>2</vcpu>"
			  "<os><type>hvm</type></os><devices><disk type='file' device='disk'><source file='/dev/null'/>"
			  "<target dev='vda'/></disk></devices></domain>";

static void keep_silent(void *context, virErrorPtr error)
{
}

/* What is printed meanwhile is in `said`. */
static int captured(int (*act)(const char *word, const char *xml), const char *word, const char *xml)
{
	FILE *file = tmpfile();
	int kept = dup(STDOUT_FILENO);
	fflush(stdout);
	dup2(fileno(file), STDOUT_FILENO);
	int code = act(word, xml);
	fflush(stdout);
	dup2(kept, STDOUT_FILENO);
	close(kept);
	rewind(file);
	said[fread(said, 1, sizeof said - 1, file)] = '\0';
	fclose(file);
	return code;
}

static int perform(const char *word, const char *xml)
{
	FILE *input = tmpfile();
	fputs(xml, input);
	rewind(input);
	dup2(fileno(input), STDIN_FILENO);
	fclose(input);
	return virt_perform(libvirt, guest_word_find(word, 1), (char *[]){(char[]){UUID}, NULL});
}

/* Done, and then the machine is in that state. */
static void does(const char *word, const char *xml, enum vm_state state)
{
	assert_int_equal(captured(perform, word, xml), VIRT_DONE);
	assert_int_equal(driver_read(text_bytes(said), &vm), DRIVER_VM);
	assert_int_equal(vm.state, state);
}

static void refuses(const char *word, const char *xml, int code)
{
	assert_int_equal(captured(perform, word, xml), code);
	assert_string_equal(said, "");
}

static void a_machine_lives_and_is_forgotten(void **state)
{
	does("define", web, VM_OFF);
	assert_string_equal(vm.name, "web");
	assert_string_equal(vm.disks[0].source, "/dev/null");
	assert_true(vm.persistent && vm.memory == 96u << 20 && vm.cpus == 2);
	does("define", web, VM_OFF); /* again: replaced */
	does("start", "", VM_RUNNING);
	does("start", "", VM_RUNNING);
	refuses("undefine", "", CAUSE_EXIT(CAUSE_RUNNING));
	does("pause", "", VM_PAUSED);
	refuses("start", "", VIRT_REFUSED);
	does("resume", "", VM_RUNNING);
	does("resume", "", VM_RUNNING);
	does("reboot", "", VM_RUNNING);
	does("stop", "", VM_OFF);
	refuses("stop", "", VIRT_REFUSED);
	does("start", "", VM_RUNNING);
	does("shutdown", "", VM_OFF);
	does("manual", "", VM_OFF);
	assert_false(vm.autostart);
	assert_int_equal(captured(perform, "undefine", ""), VIRT_DONE);
	assert_string_equal(said, "{}\n");
	assert_int_equal(captured(perform, "undefine", ""), VIRT_DONE);
	assert_int_equal(captured(perform, "show", ""), VIRT_DONE);
	assert_string_equal(said, "{}\n");
	refuses("start", "", VIRT_MISSING);
}

static int rename_to(const char *word, const char *name)
{
	return virt_perform(libvirt, guest_word_find("rename", 2), (char *[]){(char[]){UUID}, (char *)(uintptr_t)name, NULL});
}

static void it_gets_another_name_only_while_it_is_off(void **state)
{
	does("define", web, VM_OFF);
	for (int i = 0; i < 2; i++) {
		assert_int_equal(captured(rename_to, "", "shop"), VIRT_DONE);
		assert_int_equal(driver_read(text_bytes(said), &vm), DRIVER_VM);
		assert_string_equal(vm.name, "shop");
	}
	does("start", "", VM_RUNNING);
	assert_int_equal(captured(rename_to, "", "web"), CAUSE_EXIT(CAUSE_RUNNING));
	does("stop", "", VM_OFF);
	assert_int_equal(captured(perform, "undefine", ""), VIRT_DONE);
}

/* `iso`: in its CD drive. */
static int compose(const char *iso, const char *disk)
{
	char *words[] = {(char[]){"new"}, (char[]){"104857600"}, (char[]){"2"}, (char *)(uintptr_t)disk, (char *)(uintptr_t)iso, (char[]){"br0"}};
	return virt_compose(libvirt, words);
}

static int ask_definition(const char *word, const char *xml)
{
	virDomainPtr domain = virDomainLookupByName(libvirt, "new");
	int code = virt_definition(libvirt, domain);
	virDomainFree(domain);
	return code;
}

static void a_new_machine_s_definition_is_taken_by_libvirt_and_read_back(void **state)
{
	static struct vm_definition read;
	assert_int_equal(captured(compose, "/nonexistent/debian.iso", "/srv/a & 'b'.raw"), VIRT_REFUSED);
	assert_int_equal(captured(compose, "/etc/passwd", "/srv/a & 'b'.raw"), VIRT_DONE);
	assert_null(vm_definition_read(text_bytes(said), &read));
	assert_string_equal(read.vm.name, "new");
	assert_true(read.vm.memory == 100 << 20 && read.vm.cpus == 2 && read.disk_count == 2 && !read.has_uuid);
	assert_string_equal(read.vm.disks[0].source, "/srv/a & 'b'.raw");
	assert_true(read.vm.disks[1].removable);
	assert_string_equal(read.vm.bridges[0], "br0");
	virDomainPtr domain = virDomainDefineXML(libvirt, said);
	assert_non_null(domain);
	assert_int_equal(captured(ask_definition, "", ""), VIRT_DONE);
	assert_null(vm_definition_read(text_bytes(said), &read));
	assert_true(read.has_uuid && strcmp(read.vm.name, "new") == 0);
	virDomainUndefine(domain);
	virDomainFree(domain);
}

static void those_that_are_named_are_switched_off_whatever_else_is_named(void **state)
{
	char list[] = UUID "\n22222222222242228222222222222222\n", again[sizeof list], wrong[] = "x\n" UUID "\n";
	memcpy(again, list, sizeof list);
	does("define", web, VM_OFF);
	does("start", "", VM_RUNNING);
	assert_int_equal(virt_halt(libvirt, list, false), VIRT_FAILED);
	does("show", "", VM_RUNNING);
	assert_int_equal(virt_halt(libvirt, wrong, true), VIRT_USAGE);
	does("show", "", VM_OFF);
	assert_int_equal(virt_halt(libvirt, again, false), VIRT_DONE);
	assert_int_equal(captured(perform, "undefine", ""), VIRT_DONE);
}

static void note(const char *folder, const char *uuid, int pid)
{
	char path[200];
	snprintf(path, sizeof path, "%s/web.xml", folder);
	FILE *out = fopen(path, "w");
	assert_non_null(out);
	fprintf(out, "<domstatus state='running' reason='booted' pid='%d'>\n<domain type='qemu' id='1'><uuid>%s</uuid></domain>\n</domstatus>", pid, uuid);
	fclose(out);
}

static void without_libvirtd_its_notes_say_whether_they_are_off(void **state)
{
	char folder[] = "/tmp/essaim-notes-XXXXXX", path[200];
	const char *list = "11111111111141118111111111111111\n";
	int gone = fork();
	if (gone == 0)
		_exit(0);
	waitpid(gone, NULL, 0);
	assert_non_null(mkdtemp(folder));
	assert_int_equal(virt_noted_off(folder, list), VIRT_DONE);
	note(folder, UUID, getpid());
	assert_int_equal(virt_noted_off(folder, list), VIRT_AWAY);
	assert_int_equal(virt_noted_off(folder, "no uuid\n"), VIRT_AWAY);
	assert_int_equal(virt_noted_off(folder, "22222222222242228222222222222222\n"), VIRT_DONE);
	note(folder, UUID, gone);
	assert_int_equal(virt_noted_off(folder, list), VIRT_DONE);
	note(folder, UUID, 0);
	assert_int_equal(virt_noted_off(folder, list), VIRT_AWAY);
	snprintf(path, sizeof path, "%s/web.xml", folder);
	unlink(path);
	rmdir(folder);
	assert_int_equal(virt_noted_off(folder, list), VIRT_AWAY);
}

/* ---- one that does not let itself be switched off at once ---- */

#define MANY 20

static atomic_uint switched_off;

/* In place of libvirt's own, for essaim-virt too: "slow" ends when all others have. */
int virDomainDestroy(virDomainPtr domain)
{
	int (*real)(virDomainPtr domain);
	*(void **)&real = dlsym(RTLD_NEXT, "virDomainDestroy");
	for (int i = 0; i < 2000 && strcmp(virDomainGetName(domain), "slow") == 0 && switched_off < MANY - 1; i++)
		usleep(10000);
	if (strcmp(virDomainGetName(domain), "slow") == 0 && switched_off < MANY - 1)
		return -1;
	int result = real(domain);
	switched_off++;
	return result;
}

static void one_that_hangs_keeps_no_other_from_being_switched_off(void **state)
{
	char list[MANY * VM_UUID_TEXT + 1] = "", xml[300], uuid[VM_UUID_TEXT];
	virDomainPtr domains[MANY];
	for (int i = 0; i < MANY; i++) {
		snprintf(xml, sizeof xml, "<domain type='test'><name>%s%.0d</name><memory>1024</memory><os><type>hvm</type></os></domain>",
		         i == 0 ? "slow" : "quick", i);
		domains[i] = virDomainDefineXML(libvirt, xml);
		assert_non_null(domains[i]);
		assert_int_equal(virDomainCreate(domains[i]), 0);
		virDomainGetUUIDString(domains[i], uuid);
		snprintf(list + strlen(list), sizeof list - strlen(list), "%s\n", uuid);
	}
	switched_off = 0;
	assert_int_equal(virt_halt(libvirt, list, true), VIRT_DONE);
	for (int i = 0; i < MANY; i++) {
		assert_int_equal(virDomainIsActive(domains[i]), 0);
		virDomainUndefine(domains[i]);
		virDomainFree(domains[i]);
	}
}

static const char lacking[] = "<domain type='test'><name>web</name><uuid>" UUID "</uuid><memory>1024</memory><os><type>hvm</type></os><devices>"
			      "<disk type='file'><source file='/nonexistent/web.raw'/><target dev='vda'/></disk>"
			      "<interface type='bridge'><source bridge='br-none'/></interface></devices></domain>";

static void one_that_lacks_a_disk_and_a_bridge_is_not_started(void **state)
{
	does("define", lacking, VM_OFF);
	refuses("start", "", CAUSE_EXIT(CAUSE_MISSING));
	assert_int_equal(captured(perform, "undefine", ""), VIRT_DONE);
}

static void whether_one_could_start_here_is_known_before_libvirt_has_it(void **state)
{
	refuses("accept", lacking, CAUSE_EXIT(CAUSE_MISSING));
	refuses("accept", "<domain type='test'><name>a</name></domain>", VIRT_USAGE);
	does("accept", web, VM_OFF);
	assert_int_equal(vm.needs.state, NEEDS_RESOLVED);
	assert_int_equal(captured(perform, "show", ""), VIRT_DONE);
	assert_string_equal(said, "{}\n"); /* and it still has not */
}

static void what_is_no_definition_of_that_machine_is_refused(void **state)
{
	refuses("define", "", VIRT_USAGE);
	refuses("define", "<domain>", VIRT_USAGE);
	refuses("define", "<domain type='test'><name>a</name></domain>", VIRT_USAGE);
	refuses("define", "<domain type='test'><uuid>" UUID "</uuid></domain>", VIRT_REFUSED); /* libvirt wants a name */
	refuses("watch", "", VIRT_USAGE); /* It takes no argument. */
}

static char *before;

static int look(const char *word, const char *xml)
{
	return virt_tell(libvirt, &before);
}

static void all_machines_are_told_when_something_has_changed(void **state)
{
	assert_int_equal(captured(look, "", ""), VIRT_DONE);
	assert_non_null(strstr(said, "\"name\": \"test\""));
	assert_string_equal(said + strlen(said) - 5, "}\nend\n" + 1);
	assert_int_equal(captured(look, "", ""), VIRT_DONE);
	assert_string_equal(said, "");
	does("define", web, VM_OFF);
	assert_int_equal(captured(look, "", ""), VIRT_DONE);
	assert_non_null(strstr(said, "\"name\": \"web\""));
	assert_int_equal(captured(perform, "undefine", ""), VIRT_DONE);
	free(before);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_machine_lives_and_is_forgotten),
		cmocka_unit_test(it_gets_another_name_only_while_it_is_off),
		cmocka_unit_test(a_new_machine_s_definition_is_taken_by_libvirt_and_read_back),
		cmocka_unit_test(those_that_are_named_are_switched_off_whatever_else_is_named),
		cmocka_unit_test(without_libvirtd_its_notes_say_whether_they_are_off),
		cmocka_unit_test(one_that_hangs_keeps_no_other_from_being_switched_off),
		cmocka_unit_test(one_that_lacks_a_disk_and_a_bridge_is_not_started),
		cmocka_unit_test(whether_one_could_start_here_is_known_before_libvirt_has_it),
		cmocka_unit_test(what_is_no_definition_of_that_machine_is_refused),
		cmocka_unit_test(all_machines_are_told_when_something_has_changed),
	};
	virSetErrorFunc(NULL, keep_silent);
	libvirt = virConnectOpen("test:///default");
	if (libvirt == NULL)
		return 1;
	int failed = cmocka_run_group_tests(tests, NULL, NULL);
	virConnectClose(libvirt);
	return failed;
}
