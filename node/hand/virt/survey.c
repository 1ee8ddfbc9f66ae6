#include "node/hand/virt/survey.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "actions/storage/disk_list.h"
#include "node/hand/virt/describe.h"
#include "node/hand/virt/inspect.h"

struct search {
	const struct inspection *wanted;
	int count;
	const struct vm_uuid *except;
	struct path_user *user;
	int used; /* the index of the path that `user` is about */
};

static void consider(void *context, const char *name, const struct vm_seen *vm)
{
	struct search *search = context;
	if (vm != NULL && search->except != NULL && vm_uuid_equal(&vm->uuid, search->except))
		return;
	for (int i = 0; i < search->count; i++) {
		const char *reason = "libvirt does not show its definition";
		enum disk_use use = vm == NULL ? DISK_USE_UNKNOWN
		                               : inspection_use_by(vm, &search->wanted[i], &reason);
		if (use <= search->user->use)
			continue;
		search->used = i;
		search->user->use = use;
		say(search->user->name, sizeof search->user->name, "%s", name);
		say(search->user->reason, sizeof search->user->reason, "%s",
		    use == DISK_USED ? "" : reason);
	}
}

static int survey_paths(virConnectPtr libvirt, const char *const *paths, struct search *search)
{
	static struct inspection wanted[DISKS_MAX]; /* too large for the stack */
	search->wanted = wanted;
	search->user->use = DISK_UNUSED;
	for (int i = 0; i < search->count; i++) {
		if (!inspect_path(paths[i], false, &wanted[i]))
			return virt_fail(VIRT_FAILED, "the file system of %s does not answer",
			                 paths[i]);
	}
	return describe_all(libvirt, consider, search);
}

int survey_path(virConnectPtr libvirt, const char *path, const struct vm_uuid *except,
                struct path_user *out)
{
	return survey_paths(libvirt, &path,
	                    &(struct search){.count = 1, .except = except, .user = out});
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

/* `words` are NODE UUID PATH... */
static int print_other_user(virConnectPtr libvirt, char **words, int count)
{
	struct vm_uuid owner;
	struct path_user user;
	struct step_why why;
	struct search search = {.count = count - 2, .user = &user};
	search.except = vm_uuid_parse(words[1], &owner) ? &owner : NULL;
	int code = survey_paths(libvirt, (const char *const *)words + 2, &search);
	if (code == VIRT_DONE && user.use != DISK_UNUSED) {
		disk_use_say(user.use, user.name, words[0], user.reason, &why);
		printf("%s: %s", words[2 + search.used], why.text);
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

static int without_libvirt(void)
{
	/* A storage server may have this helper, but neither libvirtd nor any machine. */
	if (matches_nothing(VIRT_DEFINITIONS "/*.xml") && matches_nothing(VIRT_NOTES "/*.xml"))
		return VIRT_DONE;
	return virt_fail(VIRT_AWAY,
	                 "libvirt does not answer: run 'systemctl status libvirtd' on that host");
}

int survey_users(virConnectPtr libvirt, char **words)
{
	return libvirt == NULL ? without_libvirt() : print_user(libvirt, words[0], words[1]);
}

int survey_other_users(virConnectPtr libvirt, char **words)
{
	int count = 0;
	while (words[count] != NULL)
		count++;
	if (count < 3 || count > 2 + DISKS_MAX)
		return virt_fail(VIRT_USAGE, "it takes 1 to %d paths", DISKS_MAX);
	return libvirt == NULL ? without_libvirt() : print_other_user(libvirt, words, count);
}

int survey_running(virConnectPtr libvirt)
{
	return libvirt == NULL ? without_libvirt() : print_running(libvirt);
}
