/*
 * supervisor.c: the process that a container's run belongs to.
 *
 *     lock -> cgroup -> volume -> mount -> lxc-start -> ... -> kill the rest -> unmount -> unlock
 *
 * If it is killed, lxc-start and the container die with it, and the kernel releases the mount.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "node/hand/copy/changes.h"
#include "node/hand/lxc/cpu_sets.h"
#include "node/hand/lxc/host_mounts.h"
#include "node/hand/lxc/lxc.h"

/* systemd leaves the IDs from 0x70000000 to 0x7ffdffff unused. The package reserves them. */
#define FIRST_ID 0x70000000U
#define ID_RANGES 4094
#define POLL_US 2000
#define LOG_SIZE 4096
/* An init that has just begun has no signal handlers yet, so a shutdown is repeated. */
#define YOUNG_MS 10000

struct run {
	struct container container;
	const char *uuid;
	uint32_t first_id;
	struct run_record record;
	int device_fd;
	bool mounted, ends;
	pid_t lxc;
	int64_t booted_ms;
};

/* ---- taking what it needs ---- */

/* The descriptor stays open until this process ends. */
static bool lock_byte(int fd, off_t byte)
{
	struct flock lock = {.l_type = F_WRLCK, .l_start = byte, .l_len = 1};
	return fcntl(fd, F_SETLK, &lock) == 0;
}

static int take_lock(const struct run *r)
{
	struct run_record old;
	int fd = open(run_path(r->uuid, RUN_LOCK), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0)
		return fail_errno(VIRT_REFUSED, "open", run_path(r->uuid, RUN_LOCK));
	if (!lock_byte(fd, 0))
		return virt_fail(VIRT_FAILED, "it is being started already");
	/* The guard takes a container for off once its caller has ended and the lock is free. */
	if (service_caller_is_gone())
		return VIRT_FAILED;
	if (run_record_read(r->uuid, &old)) {
		if (!run_cgroup_is_empty(&old) || !run_device_is_closed(&old))
			return virt_fail(VIRT_REFUSED, "its previous run has not ended yet");
		run_cgroup_remove(&old);
	}
	file_write(run_path(r->uuid, RUN_FAILED), "");
	unlink(run_path(r->uuid, RUN_STOP));
	unlink(run_path(r->uuid, CHANGES_SUFFIX));
	return VIRT_DONE;
}

static int take_ids(uint32_t *out_first)
{
	int fd = open(RUN_FOLDER "/id-ranges", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	for (uint32_t i = 0; fd >= 0 && i < ID_RANGES; i++) {
		*out_first = FIRST_ID + i * GUEST_IDS;
		if (lock_byte(fd, i))
			return VIRT_DONE;
	}
	return fail_errno(VIRT_REFUSED, "reserve", "a range of user IDs");
}

/* A cgroup that passes controllers on cannot have processes, so this one moves to a leaf. */
static int make_cgroup(struct run *r)
{
	static const char *const controllers[] = {"+memory", "+cpu", "+cpuset", "+io", "+pids"};
	char text[PATH_MAX] = "\n", path[PATH_MAX];
	file_read("/proc/self/cgroup", text + 1, sizeof text - 1);
	char *own = strstr(text, "\n0::/");
	if (own == NULL)
		return virt_fail(VIRT_REFUSED, "containers need cgroup v2");
	own += strlen("\n0::");
	own[strcspn(own, "\n")] = '\0';
	say(path, sizeof path, CGROUP_ROOT "%s/supervisor", own);
	mkdir(path, 0755);
	say(path, sizeof path, CGROUP_ROOT "%s/supervisor/cgroup.procs", own);
	if (!file_write(path, "0"))
		return fail_errno(VIRT_REFUSED, "write", path);
	say(path, sizeof path, CGROUP_ROOT "%s/cgroup.subtree_control", own);
	for (size_t i = 0; i < sizeof controllers / sizeof controllers[0]; i++)
		file_write(path, controllers[i]); /* limits_write finds those that it lacks. */
	say(r->record.cgroup, sizeof r->record.cgroup, CGROUP_ROOT "%s/%s", own, r->uuid);
	if ((mkdir(r->record.cgroup, 0755) < 0 && errno != EEXIST) ||
	    chmod(r->record.cgroup, 0755) < 0)
		return fail_errno(VIRT_REFUSED, "create", r->record.cgroup);
	return VIRT_DONE;
}

static int mount_root(struct run *r)
{
	bool thin = unlink(run_path(r->uuid, RUN_THIN)) == 0;
	unlink(run_path(r->uuid, RUN_ERRORS));
	int code = mounts_make_private();
	if (code == VIRT_DONE)
		code = volume_attach(r->container.definition.disk, &r->record, &r->device_fd);
	if (code != VIRT_DONE)
		return code;
	if (!run_record_write(r->uuid, &r->record))
		return fail_errno(VIRT_REFUSED, "write", run_path(r->uuid, RUN_RECORD));
	mkdir(run_path(r->uuid, ""), 0711);
	chmod(run_path(r->uuid, ""), 0711);
	mkdir(run_path(r->uuid, "/root"), 0700);
	code = volume_mount(&r->record, run_path(r->uuid, "/root"), MS_NODEV);
	r->mounted = code == VIRT_DONE;
	if (!r->mounted)
		return code;
	volume_note_errors(r->uuid, &r->record);
	if (thin &&
	    mount(NULL, run_path(r->uuid, "/root"), NULL, MS_REMOUNT | MS_NODEV, "discard") < 0)
		service_warn(r->uuid, "the space that it frees will not return to its storage");
	if (volume_fill(&r->record) != VIRT_DONE)
		service_warn(r->uuid,
		             "its file system could not be grown, and it starts with the old size");
	volume_reserve(r->uuid, &r->record);
	return code;
}

/* ---- LXC ---- */

[[noreturn]] static void become_lxc(const struct run *r)
{
	char path[PATH_MAX];
	int log = open(run_path(r->uuid, RUN_LOG),
	               O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0600);
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	setsid();
	dup2(log, STDERR_FILENO);
	say(path, sizeof path, "%s/cgroup.procs", r->record.cgroup);
	if (!file_write(path, "0"))
		_exit(fail_errno(VIRT_FAILED, "write", path));
	/* A stop marks the container first and then kills the cgroup, so one of the two reaches us.
	 */
	if (run_has(r->uuid, RUN_STOP))
		_exit(virt_fail(VIRT_FAILED, "it was stopped meanwhile"));
	tool_exec(WORDS("lxc-start", "--foreground", "--quiet", "-P", RUN_FOLDER, "-n", r->uuid,
	                "--logfile", run_path(r->uuid, RUN_LOG)),
	          CHILD_FILES(-1, STDERR_FILENO, STDERR_FILENO));
}

static bool lxc_has_ended(const struct run *r)
{
	siginfo_t info = {0};
	return waitid(P_PID, (id_t)r->lxc, &info, WEXITED | WNOHANG | WNOWAIT) < 0 ||
	       info.si_pid != 0;
}

/*
 * The first line has the cause, after the place in LXC's source. But at each start LXC first
 * complains that it cannot pass controllers on, which it does once it has left the cgroup.
 */
static int explain_failure(const struct run *r)
{
	char text[LOG_SIZE], *rest = text;
	file_read(run_path(r->uuid, RUN_LOG), text, sizeof text);
	const char *log = strsep(&rest, "\n");
	while (rest != NULL && strstr(log, "delegate_controllers") != NULL)
		log = strsep(&rest, "\n");
	const char *place = strstr(log, ".c:"), *dash = place != NULL ? strstr(place, " - ") : NULL;
	const char *cause = dash != NULL ? dash + strlen(" - ") : log;
	return virt_fail(VIRT_REFUSED, "LXC could not start it: %s\ton its host: cat %s", cause,
	                 run_path(r->uuid, RUN_LOG));
}

/* LXC listens before it makes the container's cgroup, and answers only once init has been run. */
static bool wait_for_init(const struct run *r)
{
	char path[PATH_MAX], answer[64];
	say(path, sizeof path, "%s/lxc.payload.%s", r->record.cgroup, r->uuid);
	while (access(path, F_OK) < 0 && !lxc_has_ended(r))
		usleep(POLL_US);
	return tool_run(WORDS("lxc-info", "-P", RUN_FOLDER, "-n", r->uuid, "--state", "-H"), answer,
	                sizeof answer) == 0 &&
	       strcmp(answer, "RUNNING") == 0;
}

static int boot(struct run *r)
{
	unlink(run_path(r->uuid, RUN_ENDING));
	unlink(run_path(r->uuid, RUN_AGAIN));
	unlink(run_path(r->uuid, RUN_RESET));
	int code = config_write(&r->container, r->record.cgroup, r->first_id);
	if (code != VIRT_DONE)
		return code;
	cpu_sets_balance();
	r->booted_ms = monotonic_ms();
	r->lxc = fork();
	if (r->lxc == 0)
		become_lxc(r);
	if (r->lxc < 0)
		return fail_errno(VIRT_REFUSED, "start", "a process");
	if (wait_for_init(r))
		return VIRT_DONE;
	for (int64_t end = monotonic_ms() + YOUNG_MS; !lxc_has_ended(r) && monotonic_ms() < end;)
		usleep(POLL_US);
	return explain_failure(r);
}

/* Also reaps the processes that a killed lxc-start has left to us. */
static void empty_cgroup(const struct run *r)
{
	for (;; usleep(POLL_US)) {
		bool empty = run_cgroup_is_empty(&r->record);
		while (waitpid(-1, NULL, WNOHANG) > 0)
			continue;
		if (empty)
			return;
		run_cgroup_kill(&r->record);
	}
}

static void ask_init(const struct run *r, const char *option)
{
	char path[PATH_MAX], ignored[1];
	say(path, sizeof path, "%s/cgroup.freeze", r->record.cgroup);
	file_write(path, "0"); /* At the host's shutdown it may be paused. */
	tool_run(WORDS("lxc-stop", "-P", RUN_FOLDER, "-n", r->uuid, "--nowait", option), ignored,
	         sizeof ignored);
}

/* Returns the exit code of lxc-start. */
static int wait_for_end(struct run *r, const sigset_t *signals)
{
	const struct timespec second = {.tv_sec = 1};
	bool repeat = false;
	while (!lxc_has_ended(r)) {
		int number = sigtimedwait(signals, NULL, repeat ? &second : NULL);
		r->ends = r->ends || number == SIGNAL_END;
		if (number == SIGNAL_REBOOT) {
			ask_init(r, "--reboot");
		} else if (number == SIGNAL_SHUT_DOWN || number == SIGNAL_END ||
		           (number < 0 && repeat)) {
			repeat = monotonic_ms() < r->booted_ms + YOUNG_MS;
			ask_init(r, "--nokill");
		}
	}
	return child_wait(r->lxc);
}

/* A reboot keeps the cards that were attached or detached meanwhile. */
static void reload_cards(struct run *r)
{
	static struct container now; /* too large for the stack */
	struct container_definition *d = &r->container.definition;
	if (container_load(r->uuid, &now) != VIRT_DONE)
		return;
	d->card_count = now.definition.card_count;
	memcpy(d->cards, now.definition.cards, sizeof d->cards);
}

static int run_until_off(struct run *r, const sigset_t *signals)
{
	for (int code = boot(r);; code = boot(r)) {
		if (code == VIRT_DONE)
			service_answer(VIRT_DONE);
		bool clean = code == VIRT_DONE && wait_for_end(r, signals) == 0;
		bool wanted = run_has(r->uuid, RUN_RESET) || run_has(r->uuid, RUN_AGAIN);
		bool again = wanted && !r->ends && !run_has(r->uuid, RUN_STOP);
		if (clean && !again)
			unlink(run_path(r->uuid, RUN_FAILED));
		empty_cgroup(r);
		if (!again)
			return code;
		run_cgroup_remove(&r->record);
		mkdir(r->record.cgroup, 0755);
		chmod(r->record.cgroup, 0755);
		reload_cards(r);
	}
}

/* ---- giving it back ---- */

static void release(struct run *r)
{
	if (r->mounted)
		umount2(run_path(r->uuid, "/root"), MNT_DETACH);
	if (r->device_fd >= 0)
		close(r->device_fd);
	for (useconds_t pause = POLL_US; !run_device_is_closed(&r->record);
	     pause += pause < 50 * POLL_US ? POLL_US : 0)
		usleep(pause);
	rbd_devices_release(r->record.device[0] != '\0' ? r->record.volume : "");
	if (r->record.cgroup[0] != '\0')
		run_cgroup_remove(&r->record);
	unlink(run_path(r->uuid, RUN_RECORD));
	cpu_sets_balance();
}

int supervise(const struct container *container)
{
	static struct run r; /* too large for the stack */
	sigset_t signals;
	r = (struct run){.container = *container,
	                 .uuid = container->uuid,
	                 .device_fd = -1,
	                 .record = {.memory_bytes = container->definition.memory_bytes,
	                            .cpus = container->definition.cpus}};
	sigemptyset(&signals);
	sigaddset(&signals, SIGNAL_END);
	sigaddset(&signals, SIGNAL_SHUT_DOWN);
	sigaddset(&signals, SIGNAL_REBOOT);
	sigaddset(&signals, SIGCHLD);
	sigprocmask(SIG_BLOCK, &signals, NULL);
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	int code = take_lock(&r);
	if (code != VIRT_DONE)
		return code;
	r.first_id = FOLDER_FIRST_ID;
	if (!host_mounts_have_folder(&container->definition))
		code = take_ids(&r.first_id);
	if (code == VIRT_DONE)
		code = make_cgroup(&r);
	if (code == VIRT_DONE)
		code = mount_root(&r);
	if (code == VIRT_DONE)
		code = host_mounts_prepare(container, r.first_id);
	if (code == VIRT_DONE)
		code = run_until_off(&r, &signals);
	release(&r);
	return code;
}
