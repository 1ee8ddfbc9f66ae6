/*
 * confine.c: the namespaces, user and capabilities of restic.
 */
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <linux/capability.h>
#include <pwd.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "node/hand/restic/launcher.h"

/* The real name comes last, because the resolver takes its default domain from there. */
static bool rename_host(const char *owner, uid_t user)
{
	char real[HOST_NAME_MAX + 1] = "", name[2 * HOST_NAME_MAX];
	gethostname(real, sizeof real - 1);
	snprintf(name, sizeof name, "%.32s-%u-%s", owner, user, real);
	return unshare(CLONE_NEWUTS) == 0 && sethostname(name, strnlen(name, HOST_NAME_MAX)) == 0;
}

static bool cover(const char *folder, const struct passwd *user)
{
	char options[64];
	snprintf(options, sizeof options, "size=4k,mode=700,uid=%u", user->pw_uid);
	return mount("essaim", folder, "tmpfs", MS_NOSUID | MS_NODEV, options) == 0;
}

/* Root, which the helper is, needs allow_other as well. Nobody else can reach the mount. */
static bool mount_fuse(const struct confinement *wanted, const char *folder,
                       const struct passwd *user)
{
	char options[112];
	unsigned long flags = MS_NOSUID | MS_NODEV | MS_NOEXEC;
	snprintf(options, sizeof options, "fd=%d,rootmode=40000,user_id=%u,group_id=%u%s",
	         wanted->fuse, user->pw_uid, user->pw_gid,
	         wanted->use == FUSE_REPOSITORY ? ",allow_other" : "");
	return (mkdir(folder, 0700) == 0 || errno == EEXIST) &&
	       mount("essaim", folder, "fuse",
	             wanted->use == FUSE_DISKS ? flags : flags | MS_RDONLY, options) == 0;
}

static bool mount_privately(const struct confinement *wanted, const struct passwd *user,
                            int *out_root)
{
	static const char root[] = RESTIC_FOLDER "/repository";
	if (unshare(CLONE_NEWNS) < 0 || mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) < 0)
		return false;
	if (wanted->use != FUSE_REPOSITORY)
		return (wanted->use != FUSE_DISKS || cover("/run", user)) &&
		       mount_fuse(wanted, RESTIC_FOLDER, user);
	return cover(RESTIC_FOLDER, user) &&
	       symlink(wanted->program, RESTIC_FOLDER "/fusermount") == 0 &&
	       symlink(wanted->program, RESTIC_FOLDER "/fusermount3") == 0 &&
	       mount_fuse(wanted, root, user) && (*out_root = open(root, O_PATH | O_CLOEXEC)) >= 0;
}

/* A folder may belong to any user. With no_new_privs, exec gives root no capability back. */
static bool become(const struct passwd *user)
{
	unsigned kept = user->pw_uid == 0 ? CAP_TO_MASK(CAP_DAC_OVERRIDE) : 0;
	struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
	struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {
	    {.effective = kept, .permitted = kept}};
	return initgroups(user->pw_name, user->pw_gid) == 0 && setgid(user->pw_gid) == 0 &&
	       setuid(user->pw_uid) == 0 && syscall(SYS_capset, &header, sets) == 0 &&
	       prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0;
}

const char *confine(const struct confinement *wanted, int *out_root)
{
	const struct passwd *user = wanted->user != NULL ? getpwnam(wanted->user) : getpwuid(0);
	if (user == NULL) {
		errno = ENOENT;
		return "find its user";
	}
	if (!rename_host(wanted->owner, user->pw_uid))
		return "set its host name";
	if (!wanted->network && unshare(CLONE_NEWNET) < 0)
		return "leave the network";
	if (wanted->use != FUSE_UNUSED && !mount_privately(wanted, user, out_root))
		return "mount a FUSE file system";
	return become(user) ? NULL : "drop its privileges";
}
