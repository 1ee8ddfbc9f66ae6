/*
 * guest.c: libvirt's pull-mode backup of a running guest, and the freeze around its start.
 *
 * The socket, the scratch files and two marks lie in libvirt's private folder of the guest. QEMU
 * may write there, and libvirt removes the folder when the guest stops. A mark exists from before
 * its change until that is undone, so any later process can release the guest.
 */
#include <fcntl.h>
#include <glob.h>
#include <libnbd.h>
#include <libvirt/virterror.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "node/hand/backup/guest.h"

#define URI "qemu:///system"
#define GUEST_FOLDERS "/var/lib/libvirt/qemu"
#define SOCKET "essaim-backup.sock"
#define SCRATCH "essaim-scratch-"
#define JOB_MARK "essaim-backup"
#define FREEZE_MARK "essaim-frozen"

#define FROZEN_S 2 /* from the agent's answer to the thaw */
#define THAW_PATIENCE_S 5
#define ABORT_PATIENCE_MS 10000
#define POLL_US 10000
#define JOB_XML_MAX 16384

static char folder[PATH_MAX]; /* of the guest whose job we have begun */
static atomic_bool has_job, has_begun, thawed_early;
static int64_t thaw_at_ms;

/* ---- libvirt ---- */

void guest_fail(const char *action)
{
	fail("libvirt cannot %s: %s", action, virGetLastErrorMessage());
}

static void keep_silent(void *context, virErrorPtr error)
{
}

virConnectPtr guest_connect(void)
{
	virSetErrorFunc(NULL, keep_silent);
	return virConnectOpen(URI);
}

static virDomainPtr look_up(const char *uuid)
{
	virConnectPtr libvirt = guest_connect();
	return libvirt == NULL ? NULL : virDomainLookupByUUIDString(libvirt, uuid);
}

virDomainPtr guest_find(const char *uuid)
{
	virDomainPtr domain = look_up(uuid);
	if (domain == NULL)
		guest_fail("find the machine");
	return domain;
}

static void guest_close(virDomainPtr domain)
{
	virConnectPtr libvirt = virDomainGetConnect(domain);
	virDomainFree(domain);
	virConnectClose(libvirt);
}

/* False: the guest does not run. */
static bool find_folder(virDomainPtr domain, char out[PATH_MAX])
{
	char pattern[sizeof GUEST_FOLDERS + 32];
	glob_t found;
	unsigned id = virDomainGetID(domain);
	say(pattern, sizeof pattern, GUEST_FOLDERS "/domain-%u-*", id);
	if (id == UINT_MAX || glob(pattern, GLOB_ONLYDIR, NULL, &found) != 0)
		return false;
	/* A power cut leaves folders behind, and IDs begin anew. The name may be shortened. */
	const char *name = virDomainGetName(domain);
	out[0] = '\0';
	for (size_t i = 0; i < found.gl_pathc; i++) {
		const char *theirs = found.gl_pathv[i] + strlen(pattern) - 1;
		if (out[0] == '\0' || strncmp(name, theirs, strlen(theirs)) == 0)
			say(out, PATH_MAX, "%s", found.gl_pathv[i]);
		if (strcmp(name, theirs) == 0)
			break;
	}
	globfree(&found);
	return true;
}

static const char *within(const char *place, const char *name, char out[PATH_MAX])
{
	say(out, PATH_MAX, "%s/%s", place, name);
	return out;
}

static void set_mark(const char *name)
{
	char path[PATH_MAX];
	int fd =
	    open(within(folder, name, path), O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (fd < 0)
		fail_errno("create", path);
	close(fd);
}

/* ---- freezing ---- */

/* The agent of a frozen guest refuses this. */
static bool tells_time(virDomainPtr domain)
{
	long long seconds;
	unsigned nanoseconds;
	return virDomainGetTime(domain, &seconds, &nanoseconds, 0) == 0;
}

/* True if nothing is left to thaw. An agent that refuses the command cannot have frozen either. */
static bool thaw_if_marked(virDomainPtr domain, const char *place)
{
	char mark[PATH_MAX];
	if (access(within(place, FREEZE_MARK, mark), F_OK) != 0)
		return true;
	virDomainAgentSetResponseTimeout(domain, THAW_PATIENCE_S, 0);
	if (virDomainFSThaw(domain, NULL, 0, 0) < 0) {
		const char *why = virGetLastErrorMessage();
		bool refused = strstr(why, "has been disabled") != NULL ||
		               strstr(why, "not been found") != NULL;
		/* The agent also reports an error if it has thawed, and then its hook fails. */
		if (!refused && (strstr(why, "unable to execute") == NULL || !tells_time(domain)))
			return false;
	}
	virDomainAgentSetResponseTimeout(domain, VIR_DOMAIN_AGENT_RESPONSE_TIMEOUT_BLOCK, 0);
	unlink(mark);
	return true;
}

/* The mark stays until the agent answers, and every thaw runs the guest's hook again. */
static bool thaw(virDomainPtr domain, const char *place)
{
	static pthread_mutex_t one_at_a_time = PTHREAD_MUTEX_INITIALIZER;
	pthread_mutex_lock(&one_at_a_time);
	bool thawed = thaw_if_marked(domain, place);
	pthread_mutex_unlock(&one_at_a_time);
	return thawed;
}

/* A freeze that has timed out may still take effect, so this goes on until the agent answers. */
static void *thaw_in_time(void *domain)
{
	while (!has_begun && clock_ms(CLOCK_MONOTONIC) < thaw_at_ms)
		usleep(POLL_US);
	thawed_early = !has_begun;
	while (!thaw(domain, folder) && has_job)
		sleep(1);
	return NULL;
}

/* A guest that somebody else has frozen is left alone. */
static enum consistency freeze(virDomainPtr domain)
{
	int state = 0;
	if (virDomainGetState(domain, &state, NULL, 0) < 0 || state != VIR_DOMAIN_RUNNING ||
	    virDomainAgentSetResponseTimeout(domain, FREEZE_PATIENCE_S, 0) < 0)
		return DISKS_UNFROZEN;
	if (!tells_time(domain)) {
		bool refused = strstr(virGetLastErrorMessage(), "unable to execute") != NULL;
		virDomainAgentSetResponseTimeout(domain, VIR_DOMAIN_AGENT_RESPONSE_TIMEOUT_BLOCK,
		                                 0);
		return refused ? DISKS_FREEZE_FAILED : DISKS_UNFROZEN;
	}
	set_mark(FREEZE_MARK);
	return virDomainFSFreeze(domain, NULL, 0, 0) > 0 ? DISKS_FROZEN : DISKS_FREEZE_FAILED;
}

static void thaw_soon(virDomainPtr domain)
{
	pthread_t thread;
	thaw_at_ms = clock_ms(CLOCK_MONOTONIC) + (int64_t)FROZEN_S * 1000;
	virDomainRef(domain);
	if (pthread_create(&thread, NULL, thaw_in_time, domain) != 0)
		fail("cannot start a thread");
}

enum consistency guest_freeze(virDomainPtr domain)
{
	return find_folder(domain, folder) ? freeze(domain) : DISKS_UNFROZEN;
}

bool guest_thaw(virDomainPtr domain)
{
	char place[PATH_MAX];
	return !find_folder(domain, place) || thaw(domain, place);
}

/* ---- the job ---- */

void machine_watch_scratch(void)
{
	char left[SIZE_SAID];
	struct statvfs system;
	if (!has_job || statvfs(folder, &system) < 0)
		return;
	uint64_t free_bytes = (uint64_t)system.f_bavail * system.f_frsize;
	if (free_bytes < disks_headroom((uint64_t)system.f_blocks * system.f_frsize))
		fail("only %s are free in " GUEST_FOLDERS ", which holds the blocks that the guest "
		     "overwrites during a backup: free some space there",
		     size_say(free_bytes, false, left));
}

static void describe_job(const struct saver *s, char out[JOB_XML_MAX])
{
	if (strpbrk(folder, "\"<&") != NULL)
		fail("a running machine cannot be backed up with \", < or & in its name");
	say(out, JOB_XML_MAX,
	    "<domainbackup mode='pull'><server transport='unix' socket=\"%s/" SOCKET "\"/><disks>",
	    folder);
	for (size_t i = 0; i < s->count; i++) {
		const char *target = s->sources[i].live_target;
		size_t used = strlen(out);
		say(out + used, JOB_XML_MAX - used,
		    "<disk name='%s' backup='yes' type='file'><scratch file=\"%s/" SCRATCH
		    "%s\"/></disk>",
		    target, folder, target);
	}
	say(out + strlen(out), JOB_XML_MAX - strlen(out), "</disks></domainbackup>");
}

enum consistency guest_begin(virDomainPtr domain, const struct saver *s)
{
	char xml[JOB_XML_MAX];
	if (!find_folder(domain, folder))
		fail("the machine was stopped just now: try again");
	describe_job(s, xml);
	has_job = true;
	machine_watch_scratch();
	set_mark(JOB_MARK);
	enum consistency result = freeze(domain);
	if (result != DISKS_UNFROZEN)
		thaw_soon(domain);
	if (virDomainBackupBegin(domain, xml, NULL, 0) < 0)
		guest_fail("begin the backup");
	has_begun = true;
	bool late = thawed_early || clock_ms(CLOCK_MONOTONIC) >= thaw_at_ms;
	return result == DISKS_FROZEN && late ? DISKS_FREEZE_FAILED : result;
}

void guest_open_export(const char *name, const char *context, struct image *out)
{
	char path[PATH_MAX];
	*out = (struct image){.title = name, .fd = -1, .direct_fd = -1, .nbd = nbd_create()};
	int64_t size = -1;
	if (out->nbd != NULL && nbd_set_export_name(out->nbd, name) == 0 &&
	    nbd_add_meta_context(out->nbd, context) == 0 &&
	    nbd_connect_unix(out->nbd, within(folder, SOCKET, path)) == 0)
		size = nbd_get_size(out->nbd);
	if (size < 0)
		fail("cannot read %s from QEMU: %s", name, nbd_get_error());
	out->size_bytes = (uint64_t)size;
}

const char *guest_file(const char *name, char out[PATH_MAX])
{
	return within(folder, name, out);
}

/* ---- releasing ---- */

/* 1: our job runs. 0: it does not. -1: libvirt does not say. */
static int job_runs(virDomainPtr domain)
{
	char *xml = virDomainBackupGetXMLDesc(domain, 0);
	if (xml == NULL)
		return virGetLastErrorCode() == VIR_ERR_NO_DOMAIN_BACKUP ||
		               virDomainIsActive(domain) == 0
		           ? 0
		           : -1;
	bool ours = strstr(xml, SOCKET) != NULL;
	free(xml);
	return ours;
}

static void remove_files(const char *place)
{
	char path[PATH_MAX];
	glob_t found;
	if (glob(within(place, SCRATCH "*", path), 0, NULL, &found) == 0) {
		for (size_t i = 0; i < found.gl_pathc; i++)
			unlink(found.gl_pathv[i]);
		globfree(&found);
	}
	unlink(within(place, SOCKET, path));
}

static bool end_job(virDomainPtr domain, const char *place)
{
	char mark[PATH_MAX];
	int state = 0, reason = 0;
	if (access(within(place, JOB_MARK, mark), F_OK) != 0)
		return true;
	int runs = job_runs(domain);
	if (runs == 1)
		virDomainAbortJob(domain);
	for (int64_t until = clock_ms(CLOCK_MONOTONIC) + ABORT_PATIENCE_MS;
	     runs == 1 && clock_ms(CLOCK_MONOTONIC) < until; runs = job_runs(domain))
		usleep(POLL_US);
	if (runs != 0)
		return false;
	remove_files(place);
	if (virDomainGetState(domain, &state, &reason, 0) < 0 ||
	    (state == VIR_DOMAIN_PAUSED && reason == VIR_DOMAIN_PAUSED_IOERROR &&
	     virDomainResume(domain) < 0))
		return false;
	unlink(mark);
	return true;
}

/* It has a connection of its own, since libvirtd may have restarted. */
const char *machine_release(const char *uuid)
{
	char place[PATH_MAX];
	const char *left = NULL;
	has_job = false;
	virDomainPtr domain = look_up(uuid);
	if (domain == NULL)
		return virGetLastErrorCode() == VIR_ERR_NO_DOMAIN
		           ? NULL
		           : "libvirt does not answer: systemctl status libvirtd";
	if (find_folder(domain, place)) {
		bool thawed = thaw(domain, place);
		if (!end_job(domain, place))
			left = "libvirt's backup job does not end; on its host: virsh domjobabort "
			       "NAME";
		else if (!thawed && !thaw(domain, place))
			left =
			    "the guest may still be frozen, and its agent does not answer; on its "
			    "host: virsh domfsthaw NAME";
	}
	guest_close(domain);
	return left;
}
