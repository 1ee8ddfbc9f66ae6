#include "node/hand/virt/state/state_mirror.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "actions/programs.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "node/hand/ceph/client.h"
#include "node/hand/virt/state/state.h"
#include "node/hand/virt/state/state_pool.h"
#include "node/hand/virt/state/state_slots.h"

/*
 * A file for each attached machine: {"device": PATH, "paths": {"nvram": PATH, "tpm": PATH}}. With a
 * pool, its name has a suffix, and it has "pool" and "generation" instead of "device".
 */
#define FOLDER "/run/essaim-state"
#define POOL_SUFFIX ".ceph"
#define NOTE_NAME_SIZE (VM_UUID_TEXT + sizeof POOL_SUFFIX)
#define WATCHED_MAX (DRBD_RESOURCES_MAX + VMS_MAX)
#define NO_COPY                                                                                    \
	"its old host has not replicated its UEFI or TPM state; to start without it, add "         \
	"--without-state"
#define POLL_US 100000
#define RETRY_S 2
#define LAST_SAVE_S 45 /* less than TimeoutStopSec of essaim-state.service */
#define READS_MAX 50
#define TIMESTAMP_STEP (20 * MILLISECOND) /* file times advance with the kernel's tick */

struct mirror {
	char uuid[VM_UUID_TEXT], note_path[sizeof FOLDER + NOTE_NAME_SIZE];
	json_t *note;   /* NULL: not attached */
	json_t *record; /* {"files": as in state.h, "closed": wall time or 0}; NULL: none */
	int device;
	uint64_t newest; /* the generation of a pool's record */
};

static instant wall_now(void)
{
	struct timespec now;
	clock_gettime(CLOCK_REALTIME, &now);
	return now.tv_sec * SECOND + now.tv_nsec;
}

/* ---- the files ---- */

struct file_times {
	instant newest;
	uint64_t sum; /* changes even if the clock was set back */
};

static struct file_times times_of(const json_t *note)
{
	struct file_times times = {0};
	const char *key;
	json_t *path;
	json_object_foreach(json_object_get(note, "paths"), key, path)
	{
		char *const roots[] = {(char *)json_string_value(path), NULL};
		FTS *walk = fts_open(roots, FTS_LOGICAL, NULL);
		for (const FTSENT *entry; walk != NULL && (entry = fts_read(walk)) != NULL;) {
			if (entry->fts_info != FTS_F)
				continue;
			const struct timespec *time = &entry->fts_statp->st_mtim;
			instant changed = time->tv_sec * SECOND + time->tv_nsec;
			times.newest = changed > times.newest ? changed : times.newest;
			times.sum += (uint64_t)changed;
		}
		if (walk != NULL)
			fts_close(walk);
	}
	return times;
}

/* The guest may be writing. Two equal reads show a state that a power failure could have left. */
static json_t *read_stable(const char *path)
{
	json_t *files = read_state(path);
	for (int i = 0; i < READS_MAX; i++) {
		json_t *again = read_state(path);
		bool stable = json_equal(files, again) || (files == NULL && again == NULL);
		json_decref(files);
		files = again;
		if (stable)
			return files;
	}
	json_decref(files);
	virt_fail(VIRT_FAILED, "%s keeps changing", path);
	return NULL;
}

/* ---- the device ---- */

static int device_failed(const struct mirror *m, int error)
{
	return virt_fail(VIRT_REFUSED, "cannot use the state volume %s: %s",
	                 json_string_value(json_object_get(m->note, "device")),
	                 error == EFBIG ? "the state is larger than 3 MB" : strerror(error));
}

/* In DRBD 8.4's line for a device, the last word starts with 's' while I/O is suspended. */
static bool is_frozen(const char *device)
{
	char line[256], name[32];
	bool frozen = false;
	FILE *in = fopen("/proc/drbd", "re");
	if (in == NULL)
		return false;
	while (fgets(line, sizeof line, in) != NULL) {
		say(name, sizeof name, "/dev/drbd%lu", strtoul(line, NULL, 10));
		if (strstr(line, ": cs:") != NULL && strcmp(name, device) == 0)
			frozen = strrchr(line, ' ')[1] == 's';
	}
	fclose(in);
	return frozen;
}

static const char *pool_of(const struct mirror *m)
{
	return json_string_value(json_object_get(m->note, "pool"));
}

static uint64_t generation_of(const struct mirror *m)
{
	return (uint64_t)json_integer_value(json_object_get(m->note, "generation"));
}

static int pool_result(int error)
{
	return error == 0 ? VIRT_DONE : virt_fail(VIRT_REFUSED, "%s", ceph_reason());
}

static int open_device(struct mirror *m)
{
	const char *path = json_string_value(json_object_get(m->note, "device"));
	if (pool_of(m) != NULL)
		return pool_result(state_pool_read(pool_of(m), m->uuid, &m->record, &m->newest));
	/* A read would hang, and keep the device from being demoted after a failover. */
	if (path == NULL || is_frozen(path))
		return device_failed(m, EAGAIN);
	m->device = open(path, O_RDWR | O_CLOEXEC);
	int error = m->device < 0 ? errno : state_slots_read(m->device, m->uuid, &m->record);
	return error == 0 ? VIRT_DONE : device_failed(m, error);
}

static int save(struct mirror *m, instant closed)
{
	const char *key;
	json_t *path;
	bool changed =
	    m->record == NULL || json_integer_value(json_object_get(m->record, "closed")) != closed;
	if (m->record == NULL)
		m->record = json_pack("{s:{}}", "files");
	json_t *saved = json_object_get(m->record, "files");
	json_object_foreach(json_object_get(m->note, "paths"), key, path)
	{
		json_t *files = read_stable(json_string_value(path));
		if (files == NULL)
			return VIRT_FAILED;
		if ((json_object_size(files) > 0 || state_is_reset(json_string_value(path))) &&
		    !json_equal(files, json_object_get(saved, key))) {
			json_object_set(saved, key, files);
			changed = true;
		}
		json_decref(files);
	}
	json_object_set_new(m->record, "closed", json_integer(closed));
	if (pool_of(m) != NULL)
		return generation_of(m) < m->newest || (!changed && generation_of(m) == m->newest)
		           ? VIRT_DONE
		           : pool_result(state_pool_write(pool_of(m), m->uuid, generation_of(m),
		                                          m->record));
	int error = changed ? state_slots_write(m->device, m->uuid, m->record) : 0;
	return error == 0 ? VIRT_DONE : device_failed(m, error);
}

static int restore(const struct mirror *m)
{
	const char *key;
	json_t *path;
	json_object_foreach(json_object_get(m->note, "paths"), key, path)
	{
		json_t *files = json_object_get(json_object_get(m->record, "files"), key);
		const char *root = json_string_value(path);
		if (files != NULL && (json_object_size(files) > 0 ? write_state(root, files)
		                                                  : state_reset(root)) != VIRT_DONE)
			return VIRT_FAILED;
	}
	return VIRT_DONE;
}

/* ---- one machine ---- */

/* The lock is held until the process ends. */
static int mirror_lock(const char *uuid_text, const char *suffix, struct mirror *out)
{
	char path[PATH_MAX];
	struct vm_uuid uuid;
	if (!vm_uuid_parse(uuid_text, &uuid))
		return virt_fail(VIRT_USAGE, "'%.40s' is not a UUID", uuid_text);
	vm_uuid_text(&uuid, out->uuid);
	say(out->note_path, sizeof out->note_path, FOLDER "/%s%s", out->uuid, suffix);
	say(path, sizeof path, FOLDER "/.%s%s", out->uuid, suffix);
	mkdir(FOLDER, 0700);
	int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0 || flock(fd, LOCK_EX) != 0)
		return virt_fail(VIRT_REFUSED, "cannot lock %s: %s", path, strerror(errno));
	out->note = json_load_file(out->note_path, 0, NULL);
	return VIRT_DONE;
}

static json_t *paths_of_definition(void)
{
	static uint8_t xml[VM_DEFINITION_MAX];
	struct vm_needs needs;
	struct vm_need need;
	json_t *paths = json_object();
	vm_needs_written((struct bytes){xml, fread(xml, 1, sizeof xml, stdin)}, &needs);
	if (vm_needs_find(&needs, NEED_NVRAM, &need))
		json_object_set_new(paths, "nvram", json_string(need.source));
	if (vm_needs_find(&needs, NEED_TPM, &need))
		json_object_set_new(paths, "tpm", json_string(need.source));
	return paths;
}

static bool device_wins(const struct mirror *m, const char *mode, bool attached)
{
	instant closed = json_integer_value(json_object_get(m->record, "closed"));
	if (strcmp(mode, "start") != 0)
		return strcmp(mode, "failover") == 0;
	return m->record != NULL && (closed == 0 ? !attached : times_of(m->note).newest <= closed);
}

static int save_with_note(struct mirror *m)
{
	int code = save(m, 0);
	if (code == VIRT_DONE && json_dump_file(m->note, m->note_path, JSON_COMPACT) != 0)
		return virt_fail(VIRT_FAILED, "cannot write %s: %s", m->note_path, strerror(errno));
	return code;
}

static int attach(struct mirror *m, const char *minor, const char *mode)
{
	bool attached = m->note != NULL;
	json_decref(m->note);
	m->note =
	    json_pack("{s:s+, s:o}", "device", "/dev/drbd", minor, "paths", paths_of_definition());
	if (minor[strspn(minor, "0123456789")] != '\0' ||
	    json_object_size(json_object_get(m->note, "paths")) == 0)
		return virt_fail(VIRT_USAGE,
		                 "attach-state needs a minor, and a definition with UEFI or a TPM");
	int code = open_device(m);
	if (code == VIRT_DONE && device_wins(m, mode, attached))
		code = m->record != NULL ? restore(m) : virt_fail(VIRT_REFUSED, NO_COPY);
	return code == VIRT_DONE ? save_with_note(m) : code;
}

static int open_pool(struct mirror *m, const char *pool)
{
	json_decref(m->note);
	m->note = json_pack("{s:s, s:o}", "pool", pool, "paths", paths_of_definition());
	return source_is_ceph(pool) && m->note != NULL
	           ? open_device(m)
	           : virt_fail(VIRT_USAGE, "'%.40s' is not a pool", pool);
}

static const char *link_of(const struct mirror *m, char out[PATH_MAX])
{
	say(out, PATH_MAX, CEPH_STATE_LINK "%s", m->uuid);
	return out;
}

/* Without a key, the storage has been removed. */
static int detach_from_pool(const struct mirror *m, bool erases)
{
	char link[PATH_MAX], pool[PATH_MAX] = "";
	unlink(m->note_path);
	bool known =
	    readlink(link_of(m, link), pool, sizeof pool - 1) > 0 && ceph_access_of(pool) != NULL;
	int code = known && erases ? pool_result(state_pool_remove(pool, m->uuid)) : VIRT_DONE;
	if (code == VIRT_DONE)
		unlink(link);
	return code;
}

/* A restored ledger has lower versions than the pool has seen. */
static int attach_to_pool(struct mirror *m, char **words)
{
	int code = open_pool(m, words[0]);
	uint64_t generation = strtoull(words[1], NULL, 10);
	if (code != VIRT_DONE)
		return code;
	if (strcmp(words[2], "running") == 0 && m->newest > generation)
		generation = m->newest;
	json_object_set_new(m->note, "generation", json_integer((json_int_t)generation));
	char link[PATH_MAX];
	unlink(link_of(m, link));
	if (symlink(pool_of(m), link) != 0)
		return virt_fail(VIRT_FAILED, "cannot write %s: %s", link, strerror(errno));
	code = save_with_note(m);
	if (code == VIRT_DONE && m->newest != 0 && m->newest < generation)
		state_pool_prune(pool_of(m), m->uuid, generation);
	return code;
}

static int load_from_pool(struct mirror *m, const char *pool)
{
	unlink(m->note_path);
	int code = open_pool(m, pool);
	if (code != VIRT_DONE)
		return code;
	return m->record != NULL ? restore(m) : virt_fail(VIRT_REFUSED, NO_COPY);
}

static int save_attached(struct mirror *m, instant closed)
{
	if (m->note == NULL)
		return VIRT_DONE;
	int code = open_device(m);
	return code == VIRT_DONE ? save(m, closed) : code;
}

/* ---- all attached machines ---- */

[[noreturn]] static void save_in_child(const char *name)
{
	char uuid[VM_UUID_TEXT];
	struct mirror m = {0};
	say(uuid, sizeof uuid, "%.*s", (int)strcspn(name, "."), name);
	dup2(STDOUT_FILENO, STDERR_FILENO); /* the daemon logs each line */
	int code = mirror_lock(uuid, name + strlen(uuid), &m);
	_exit(code == VIRT_DONE ? save_attached(&m, 0) : code);
}

struct watched {
	char name[NOTE_NAME_SIZE];
	pid_t child;
	uint64_t saved; /* the sum of file times that the last child saw; 0: save again */
	unsigned pause; /* polls */
};

static void poll_machine(struct watched *w)
{
	char path[PATH_MAX];
	int status = 0;
	if (w->child > 0 && waitpid(w->child, &status, WNOHANG) == 0)
		return;
	if (status != 0 || w->child < 0) {
		dprintf(STDOUT_FILENO, VM_STATE_UNSAVED "%.*s\n", (int)strcspn(w->name, "."),
		        w->name);
		w->saved = 0;
		w->pause = RETRY_S * 1000000 / POLL_US;
	}
	w->child = 0;
	if (w->pause > 0 && --w->pause > 0)
		return;
	say(path, sizeof path, FOLDER "/%s", w->name);
	json_t *note = json_load_file(path, 0, NULL);
	struct file_times times = times_of(note);
	if (note == NULL) {
		*w = (struct watched){0};
	} else if (times.sum != w->saved) {
		w->saved = llabs(wall_now() - times.newest) < TIMESTAMP_STEP ? 0 : times.sum;
		w->child = fork();
		if (w->child == 0)
			save_in_child(w->name);
	}
	json_decref(note);
}

static void add_machine(struct watched list[WATCHED_MAX], const char *name)
{
	struct watched *unused = NULL;
	for (size_t i = 0; i < WATCHED_MAX; i++) {
		if (strcmp(list[i].name, name) == 0)
			return;
		if (unused == NULL && list[i].name[0] == '\0')
			unused = &list[i];
	}
	if (unused != NULL)
		say(unused->name, sizeof unused->name, "%s", name);
}

/* Returns whether a save is under way, or has failed and will be repeated. */
static bool poll_machines(void)
{
	static struct watched list[WATCHED_MAX];
	bool saves = false;
	DIR *folder = opendir(FOLDER);
	if (folder == NULL)
		return false;
	for (const struct dirent *entry; (entry = readdir(folder)) != NULL;) {
		if (entry->d_name[0] != '.')
			add_machine(list, entry->d_name);
	}
	closedir(folder);
	for (size_t i = 0; i < WATCHED_MAX; i++) {
		if (list[i].name[0] != '\0')
			poll_machine(&list[i]);
		saves |= list[i].child != 0 || list[i].pause > 0;
	}
	return saves;
}

static volatile sig_atomic_t stopping;

static void on_stop(int number)
{
	stopping = 1;
}

int state_mirror_watch(void)
{
	signal(SIGUSR1, on_stop);
	while (!stopping) {
		poll_machines();
		usleep(POLL_US);
	}
	for (int polls = 0; poll_machines(); polls++) {
		if (polls == LAST_SAVE_S * 1000000 / POLL_US)
			return virt_fail(
			    VIRT_FAILED,
			    "the last change of a machine's UEFI or TPM state was not saved");
		usleep(POLL_US);
	}
	return VIRT_DONE;
}

int state_mirror_change(enum state_change change, char **words)
{
	struct mirror m = {0};
	int code = mirror_lock(words[0], "", &m);
	if (code == VIRT_DONE && change == STATE_ATTACH) {
		code = attach(&m, words[1], words[2]);
	} else if (code == VIRT_DONE) {
		unlink(m.note_path);
		code = change == STATE_DROP ? VIRT_DONE : save_attached(&m, wall_now());
	}
	json_decref(m.note);
	json_decref(m.record);
	return code;
}

int state_mirror_in_pool(enum state_change change, char **words)
{
	struct mirror m = {0};
	int code = mirror_lock(words[0], POOL_SUFFIX, &m);
	if (code == VIRT_DONE && change == STATE_ATTACH)
		code = attach_to_pool(&m, words + 1);
	else if (code == VIRT_DONE && change == STATE_LOAD)
		code = load_from_pool(&m, words[1]);
	else if (code == VIRT_DONE)
		code = detach_from_pool(&m, change == STATE_ERASE);
	json_decref(m.note);
	json_decref(m.record);
	return code;
}
