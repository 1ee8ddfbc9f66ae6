/*
 * main.c: the words of essaim-virt; what each is given is checked here, whoever asks.
 */
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "node/hand/virt/edit/edit.h"
#include "node/hand/virt/migration/migrate.h"
#include "node/hand/virt/setup.h"
#include "node/hand/virt/state/state.h"
#include "node/hand/virt/state/state_mirror.h"
#include "node/hand/virt/survey.h"
#include "node/hand/virt/virt.h"
#include "node/hand/virt/volumes.h"

#define PATIENCE_S 20 /* libvirt may be at its own start */

static void keep_silent(void *context, virErrorPtr error)
{
	/* it is said once, by whoever asked */
}

static const struct {
	const char *word;
	int (*answer)(virConnectPtr libvirt, virDomainPtr domain);
} questions[] = {{"definition", virt_definition}, {"check", virt_check}, {"serial", virt_serial}, {"vnc", virt_vnc},
                 {"export", virt_export}};

/* -1: it is none. */
static int answer(virConnectPtr libvirt, const char *word, const struct vm_uuid *uuid)
{
	for (size_t i = 0; i < sizeof questions / sizeof questions[0]; i++) {
		if (strcmp(questions[i].word, word) != 0)
			continue;
		virDomainPtr domain = virDomainLookupByUUID(libvirt, uuid->bytes);
		int code = domain == NULL ? virt_failed() : questions[i].answer(libvirt, domain);
		if (domain != NULL)
			virDomainFree(domain);
		return code;
	}
	return -1;
}

/* `libvirt` is NULL if it does not answer. -1: neither `halt` nor `off` was asked. */
static int halt(virConnectPtr libvirt, int argc, char **argv)
{
	static char uuids[VM_DEFINITION_MAX + 1], again[VM_DEFINITION_MAX + 1];
	size_t size = 0;
	bool stop = argc == 2 && strcmp(argv[1], "halt") == 0;
	if (!stop && (argc != 2 || strcmp(argv[1], "off") != 0))
		return -1;
	if (!virt_read_input(uuids, sizeof uuids, &size))
		return virt_fail(VIRT_USAGE, "too many machines");
	uuids[size] = '\0';
	memcpy(again, uuids, size + 1); /* virt_halt takes its list apart */
	int code = libvirt == NULL ? VIRT_AWAY : virt_halt(libvirt, uuids, stop);
	/* It may be stopped while it is asked. */
	return code != VIRT_DONE && (libvirt == NULL || virConnectIsAlive(libvirt) != 1) ? virt_noted_off(VIRT_NOTES, again) : code;
}

/* Those words that need one. `media` may be NULL. -1: it is none of them. */
static int with_definition(virConnectPtr libvirt, const char *word, const struct vm_uuid *uuid, const char *media)
{
	static char definition[VM_DEFINITION_MAX + 1];
	size_t size = 0;
	struct vm_definition resolved;
	bool admits = strcmp(word, "admits") == 0, afar = admits || strcmp(word, "accepts") == 0;
	if (!afar && strcmp(word, "accept") != 0 && strcmp(word, "define") != 0)
		return -1;
	if (!virt_read_input(definition, sizeof definition, &size))
		return virt_fail(VIRT_USAGE, "the definition is longer than %d bytes", VM_DEFINITION_MAX);
	if (afar)
		dup2(STDOUT_FILENO, STDERR_FILENO); /* the reasons are the answer */
	int code = media == NULL ? VIRT_DONE : virt_has_media(media, definition);
	if (code != VIRT_DONE)
		return afar ? VIRT_DONE : code;
	if (!afar)
		return virt_perform(libvirt, word, uuid, (struct bytes){(const uint8_t *)definition, size});
	if (admits)
		virt_perform(libvirt, "accept", uuid, (struct bytes){(const uint8_t *)definition, size});
	else
		virt_accept(libvirt, uuid, definition, &resolved);
	return VIRT_DONE;
}

/* The words that have an answer even if `libvirt` is NULL. -1: it is none of them. */
static int about_all(virConnectPtr libvirt, int argc, char **argv)
{
	int code = halt(libvirt, argc, argv);
	return code >= 0 ? code : virt_survey(libvirt, argc, argv);
}

static int perform(virConnectPtr libvirt, int argc, char **argv)
{
	struct vm_uuid uuid;
	int code = about_all(libvirt, argc, argv);
	if (code >= 0)
		return code;
	if (argc == 2 && strcmp(argv[1], "watch") == 0)
		return virt_watch(libvirt);
	code = virt_setup(libvirt, argc, argv);
	if (code < 0)
		code = virt_migration(libvirt, argc, argv);
	if (code < 0)
		code = virt_edit(libvirt, argc, argv);
	if (code < 0 && argc == 5 && strcmp(argv[1], "variables") == 0 && vm_uuid_parse(argv[2], &uuid))
		code = state_copy_variables(libvirt, &uuid, argv[3], argv[4]);
	if (code >= 0)
		return code;
	if (argc == 4 && strcmp(argv[1], "release") == 0 && vm_uuid_parse(argv[2], &uuid))
		return virt_release(libvirt, &uuid, argv[3]);
	if (argc == 4 && strcmp(argv[1], "import") == 0 && vm_uuid_parse(argv[2], &uuid))
		return virt_import(libvirt, &uuid);
	if (argc == 4 && strcmp(argv[1], "describe") == 0 && vm_uuid_parse(argv[2], &uuid))
		return virt_describe_with_media(libvirt, &uuid);
	if (argc == 4 && (strcmp(argv[1], "accept") == 0 || strcmp(argv[1], "admits") == 0) && vm_uuid_parse(argv[2], &uuid))
		return with_definition(libvirt, argv[1], &uuid, argv[3]);
	if (argc == 4 && strcmp(argv[1], "grow") == 0)
		return virt_grow(libvirt, argv[2], argv[3]);
	bool rename = argc == 4 && strcmp(argv[1], "rename") == 0;
	if ((argc != 3 && !rename) || !vm_uuid_parse(argv[2], &uuid))
		return virt_fail(VIRT_USAGE, "usage: essaim-virt WORD UUID, or essaim-virt watch: a helper of essaim-hand, see "
		                             "essaim-hand(8)");
	code = rename ? -1 : answer(libvirt, argv[1], &uuid);
	if (code >= 0)
		return code;
	if (rename)
		return virt_rename(libvirt, &uuid, argv[3]);
	code = with_definition(libvirt, argv[1], &uuid, NULL);
	return code >= 0 ? code : virt_perform(libvirt, argv[1], &uuid, (struct bytes){NULL, 0});
}

/* Only what may be called from a handler. */
static void on_alarm(int number)
{
	static const char why[] = "libvirt does not answer: it hangs\tsystemctl status libvirtd\n";
	ssize_t written = write(STDERR_FILENO, why, sizeof why - 1);
	(void)written;
	_exit(VIRT_AWAY);
}

/*
 * A libvirt that hangs says nothing from the first word on: then nothing was asked of it, and that is certain. `limited`: else
 * whoever asks waits as long as he likes.
 */
static virConnectPtr open_libvirt(bool limited)
{
	signal(SIGPIPE, SIG_IGN); /* a libvirtd that dies is an error of libvirt's, with its words */
	signal(SIGALRM, on_alarm);
	alarm(limited ? PATIENCE_S : 0);
	virConnectPtr libvirt = virConnectOpen(VIRT_URI);
	alarm(0);
	signal(SIGALRM, SIG_DFL);
	return libvirt;
}

int main(int argc, char **argv)
{
	int mirrored = state_mirror_main(argc, argv);
	if (mirrored >= 0)
		return mirrored;
	virSetErrorFunc(NULL, keep_silent);
	/* These words run no event loop on this connection. With one registered, libvirtd would send it keepalives. */
	bool transfers = argc > 1 && disk_labels_have(",migrate,mirror,switch,unmirror,usage,", argv[1]);
	if ((!transfers && virEventRegisterDefaultImpl() < 0) || virInitialize() < 0)
		return virt_failed();
	virConnectPtr libvirt = open_libvirt(argc > 2); /* not of `watch`, `halt`, `off` */
	int code = libvirt == NULL ? about_all(NULL, argc, argv) : perform(libvirt, argc, argv);
	if (libvirt == NULL)
		return code >= 0 ? code : virt_fail(VIRT_AWAY, "libvirt does not answer: %s\tsystemctl status libvirtd", virGetLastErrorMessage());
	virConnectClose(libvirt);
	/* An answer that did not come out whole is none. */
	if (fflush(stdout) != 0 && code == VIRT_DONE)
		return virt_fail(VIRT_FAILED, "cannot write to standard output");
	return code;
}
