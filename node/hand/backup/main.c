/*
 * main.c: the input of essaim-backup (backup.h), and the thread that ends it in good order.
 */
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/signalfd.h>
#include <time.h>
#include <unistd.h>

#include "actions/programs.h"
#include "node/hand/backup/save.h"
#include "node/hand/snapshot/snapshot.h"
#include "node/net/channel_message.h"
#include "proto/text/text.h"

#define WATCH_MS 100
#define STALL_MINUTES 10
#define RELEASE_PATIENCE_S 30
#define QUERIES "open,list,describe,browse" /* the words that a user waits for */

static _Atomic int64_t progress_ms;   /* 0: none is expected */
static char guest_uuid[VM_UUID_TEXT]; /* of the machine that a failure must release */

int64_t clock_ms(clockid_t clock)
{
	struct timespec now;
	clock_gettime(clock, &now);
	return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

void progress(uint64_t done_bytes, uint64_t total_bytes)
{
	int64_t now = clock_ms(CLOCK_MONOTONIC);
	if (atomic_exchange(&progress_ms, now) / 1000 != now / 1000 && total_bytes > 0)
		dprintf(STDOUT_FILENO, "progress %llu %llu\n", (unsigned long long)done_bytes,
		        (unsigned long long)total_bytes);
}

void progress_pause(void)
{
	progress_ms = 0;
}

void print_json(json_t *value)
{
	if (json_dumpf(value, stdout, JSON_COMPACT) < 0)
		fail("cannot write the answer");
	json_decref(value);
}

static void on_alarm(int number)
{
	static const char why[] = "libvirt does not answer: systemctl status libvirtd\n";
	ssize_t written = write(STDERR_FILENO, why, sizeof why - 1);
	(void)written;
	_exit(COPY_FAILED);
}

/* The first thread that fails cleans up, and its reason is the last line. */
static void on_failure(const char *reason)
{
	static pthread_mutex_t first = PTHREAD_MUTEX_INITIALIZER;
	pthread_mutex_lock(&first);
	alarm(FREEZE_PATIENCE_S +
	      RELEASE_PATIENCE_S); /* A thaw waits for a freeze that is under way. */
	if (guest_uuid[0] != '\0')
		machine_release(guest_uuid); /* The operation tries again. */
	thin_release();
	restic_interrupt();
	fprintf(stderr, "%s\n", reason);
}

static void *watch(void *signals)
{
	struct pollfd ends[] = {{.fd = signalfd(-1, signals, SFD_CLOEXEC), .events = POLLIN},
	                        {.fd = CHANNEL_DAEMON_FD},
	                        {.fd = STDOUT_FILENO}};
	while (poll(ends, sizeof ends / sizeof ends[0], WATCH_MS) <= 0) {
		int64_t last = progress_ms;
		if (last != 0 &&
		    clock_ms(CLOCK_MONOTONIC) - last > (int64_t)STALL_MINUTES * 60 * 1000)
			fail("nothing was transferred for %d minutes: check the repository '%s', "
			     "the disks and libvirt",
			     STALL_MINUTES, restic_repository());
		machine_watch_scratch();
		container_watch_pool();
	}
	fail("it was interrupted");
}

static void start_watching(void)
{
	static sigset_t signals;
	pthread_t thread;
	signal(SIGALRM, on_alarm);
	sigemptyset(&signals);
	sigaddset(&signals, SIGTERM);
	sigprocmask(SIG_BLOCK, &signals, NULL);
	fail_listener = on_failure;
	if (pthread_create(&thread, NULL, watch, &signals) != 0)
		fail("cannot start a thread");
}

static void require_undone(const char *left)
{
	if (left != NULL)
		fail("%s", left);
}

static void clean(const json_t *request)
{
	const char *uuid = backup_text(request, "uuid"), *left = thin_release();
	alarm(RELEASE_PATIENCE_S);
	if (!vm_names_container(uuid))
		require_undone(machine_release(uuid));
	if (left != NULL)
		puts(left); /* It may be another guest's, and does not prevent this backup. */
}

static void drop(const json_t *request)
{
	require_undone(container_release(backup_text(request, "uuid")));
}

static void sweep(const json_t *request)
{
	const char *left = thin_release();
	require_undone(container_release("*"));
	require_undone(left);
}

static const struct disk_list *read_list(void)
{
	static char line[DISK_LIST_TEXT_MAX + 2];
	static struct disk_list list;
	if (fgets(line, sizeof line, stdin) == NULL || !disk_list_decode(text_bytes(line), &list))
		fail("the list of disks is malformed");
	return &list;
}

static void snapshot(const json_t *request)
{
	container_snapshot(backup_text(request, "uuid"), read_list());
}

static void take(const json_t *request)
{
	snapshot_take(request, read_list());
}

static void follow(const json_t *request)
{
	snapshot_follow(request, read_list());
}

static void save(const json_t *request)
{
	static struct saver s; /* too large for the stack */
	s = (struct saver){.request = request,
	                   .list = read_list(),
	                   .incremental = json_is_true(json_object_get(request, "incremental"))};
	progress(0, 0);
	if (vm_names_container(backup_text(request, "uuid"))) {
		container_save_volume(&s);
		return;
	}
	say(guest_uuid, sizeof guest_uuid, "%s", backup_text(request, "uuid"));
	machine_save(&s);
}

static void fill(const json_t *request)
{
	restore_fill(request, read_list());
}

static const struct {
	const char *word;
	void (*run)(const json_t *request);
	bool finishes; /* It goes on if the daemon dies. */
} words[] = {
    {"open", catalog_open, false},
    {"reach", catalog_reach, false},
    {"list", catalog_list, false},
    {"describe", restore_describe, false},
    {"browse", browse, false},
    {"snapshot", snapshot, true},
    {"drop", drop, true},
    {"sweep", sweep, true},
    {"take", take, true},
    {"follow", follow, true},
    {"resume", pause_end_overdue, true},
    {"save", save, false},
    {"clean", clean, false},
    {"expire", catalog_expire, false},
    {"remove", catalog_remove, false},
    {"check", catalog_check, false},
    {"verify", catalog_verify, false},
    {"adopt", catalog_adopt, false},
    {"fill", fill, false},
    {"state", machine_restore_state, false},
};

int main(int argc, char **argv)
{
	static char line[PROGRAM_INPUT_MAX + 1];
	for (size_t i = 0; argc == 2 && i < sizeof words / sizeof words[0]; i++) {
		if (strcmp(argv[1], words[i].word) != 0 || fgets(line, sizeof line, stdin) == NULL)
			continue;
		json_t *request = json_loads(line, 0, NULL);
		signal(SIGPIPE, SIG_IGN);
		if (!words[i].finishes)
			start_watching();
		restic_configure(backup_text(request, "node"), backup_list_has(QUERIES, argv[1]));
		if (json_object_get(request, "repository") != NULL)
			restic_use(json_object_get(request, "repository"));
		words[i].run(request);
		json_decref(request);
		/* Other threads are still running, so the libraries must not be shut down. */
		_exit(fflush(stdout) == 0 ? COPY_DONE : COPY_FAILED);
	}
	fail("usage: essaim-backup WORD: a helper of essaim-hand, see essaim-hand(8)");
}
