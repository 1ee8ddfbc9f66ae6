#include "node/hand/virt/survey.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/hand/virt/describe.h"
#include "node/hand/virt/inspect.h"

struct search {
	struct inspection wanted;
	const struct vm_uuid *except;
	struct path_user *user;
};

static void consider(void *context, const char *name, const struct vm_seen *vm)
{
	struct search *search = context;
	const char *reason = "libvirt does not show its definition";
	if (vm != NULL && search->except != NULL && vm_uuid_equal(&vm->uuid, search->except))
		return;
	enum disk_use use =
	    vm == NULL ? DISK_USE_UNKNOWN : inspection_use_by(vm, &search->wanted, &reason);
	if (use <= search->user->use)
		return;
	search->user->use = use;
	say(search->user->name, sizeof search->user->name, "%s", name);
	say(search->user->reason, sizeof search->user->reason, "%s",
	    use == DISK_USED ? "" : reason);
}

int survey_path(virConnectPtr libvirt, const char *path, const struct vm_uuid *except,
                struct path_user *out)
{
	struct search search = {.except = except, .user = out};
	out->use = DISK_UNUSED;
	if (!inspect_path(path, false, &search.wanted))
		return virt_fail(VIRT_FAILED, "the file system of %s does not answer", path);
	return describe_all(libvirt, consider, &search);
}

static int print_user(virConnectPtr libvirt, const char *path, const char *node)
{
	struct path_user user;
	struct step_why why;
	int code = survey_path(libvirt, path, NULL, &user);
	if (code == VIRT_DONE && user.use != DISK_UNUSED) {
		disk_use_say(user.use, user.name, node, user.reason, &why);
		fputs(why.text, stdout);
	}
	return code;
}

static int print_running(virConnectPtr libvirt)
{
	char uuid[VIR_UUID_STRING_BUFLEN];
	virDomainPtr *list = NULL;
	int state,
	    count = virConnectListAllDomains(libvirt, &list, VIR_CONNECT_LIST_DOMAINS_ACTIVE);
	if (count < 0)
		return virt_failed();
	for (int i = 0; i < count; i++) {
		bool crashed =
		    virDomainGetState(list[i], &state, NULL, 0) == 0 && state == VIR_DOMAIN_CRASHED;
		if (!crashed && virDomainGetUUIDString(list[i], uuid) == 0)
			puts(uuid);
		virDomainFree(list[i]);
	}
	free(list);
	return VIRT_DONE;
}

static bool matches_nothing(const char *pattern)
{
	glob_t found = {0};
	int result = glob(pattern, GLOB_NOSORT, NULL, &found);
	globfree(&found);
	return result == GLOB_NOMATCH;
}

int virt_survey(virConnectPtr libvirt, int argc, char **argv)
{
	bool users = argc == 4 && strcmp(argv[1], "users") == 0;
	if (!users && (argc != 3 || strcmp(argv[1], "running") != 0))
		return -1;
	if (libvirt != NULL)
		return users ? print_user(libvirt, argv[2], argv[3]) : print_running(libvirt);
	/* A storage server may have this helper, but neither libvirtd nor any machine. */
	if (matches_nothing(VIRT_DEFINITIONS "/*.xml") && matches_nothing(VIRT_NOTES "/*.xml"))
		return VIRT_DONE;
	return virt_fail(VIRT_AWAY,
	                 "libvirt does not answer: run 'systemctl status libvirtd' on that host");
}
