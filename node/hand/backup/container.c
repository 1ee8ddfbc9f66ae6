/*
 * container.c: the parts of a backup and a restore that are particular to a container.
 *
 * Its snapshot has the name and the tag SNAPSHOT_PREFIX and its UUID. device-mapper flushes the
 * file system when it takes a snapshot. Freezing also keeps the processes from being caught between
 * two writes while that goes on.
 */
#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "actions/storage/lvm.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "node/hand/backup/save.h"
#include "node/hand/common/lvcreate.h"
#include "node/hand/lxc/definition.h"
#include "node/hand/virt/host.h"
#include "node/hand/volume/volume.h"
#include "node/random_bytes.h"
#include "proto/text/text.h"

#define SNAPSHOT_PREFIX "essaim-backup-"
#define VOLUME_NAME_SIZE (sizeof SNAPSHOT_PREFIX + VM_UUID_TEXT)
#define SNAPSHOT_MARK "snapshot" /* its text is the volume group */
#define FREEZE_MARK "frozen"
#define FREEZE_MS 10000 /* After that it runs on, even if LVM has not finished. */
#define POLL_US 2000
#define POOL_WATCH_MS 500

static struct thin_volume watched;
static atomic_bool watching;
static char said[DRIVER_LINE_MAX], reason[400];

static const char *explain(const char *action)
{
	say(reason, sizeof reason, "cannot %s: %.300s", action, said);
	return reason;
}

/* ---- freezing ---- */

static bool drive(const char *word, const char *uuid)
{
	return child_run(WORDS(helper_path("essaim-lxc"), word, uuid), said, sizeof said);
}

/* VM_STATES: it is not known. */
static enum vm_state state_of(const char *uuid)
{
	static struct vm_seen seen; /* too large for the stack */
	enum driver_answer answer =
	    drive("show", uuid) ? driver_read(text_bytes(said), &seen) : DRIVER_GARBLED;
	return answer == DRIVER_VM ? seen.state : answer == DRIVER_NONE ? VM_OFF : VM_STATES;
}

enum vm_state container_state(const char *uuid)
{
	enum vm_state state = state_of(uuid);
	if (state == VM_STATES)
		fail("%s", explain("read the container's state"));
	return state;
}

void container_pause(const char *uuid)
{
	if (!drive("pause", uuid))
		fail("%s", explain("freeze the container"));
}

/* A freeze that is not complete yet still counts as running. */
bool container_resume(const char *uuid)
{
	return drive("resume", uuid) || state_of(uuid) == VM_OFF;
}

static const char *thaw(const char *uuid, const char *text)
{
	return container_resume(uuid) ? NULL : explain("thaw the container");
}

static void set_mark(const char *uuid, const char *kind, const char *text)
{
	int fd = mark_create(uuid, kind);
	if (fd < 0 || !mark_arm(fd, text))
		fail_errno("write to", BACKUP_MARKS);
	close(fd);
}

/* A container that a user has paused stays so. */
static void freeze(const char *uuid)
{
	if (container_state(uuid) != VM_RUNNING)
		return;
	set_mark(uuid, FREEZE_MARK, "frozen");
	container_pause(uuid);
}

/* ---- the snapshot ---- */

static struct lvm_name origin_of(const struct disk_list *list)
{
	struct lvm_name name;
	if (list->count != 1 || !lvm_name_from_path(list->disks[0].from.path, &name))
		fail("its volume is not a logical volume");
	return name;
}

static const char *remove_snapshot(const char *uuid, const char *group)
{
	char selection[VOLUME_NAME_SIZE + 16];
	say(selection, sizeof selection, "lv_tags=" SNAPSHOT_PREFIX "%s", uuid);
	return child_run(
		   WORDS(helper_path("essaim-lvm"), "lvremove", "--yes", "-S", selection, group),
		   said, sizeof said)
	           ? NULL
	           : explain("remove the container's snapshot");
}

const char *container_release(const char *uuid)
{
	const char *frozen = marks_undo(uuid, FREEZE_MARK, thaw);
	const char *left = marks_undo(uuid, SNAPSHOT_MARK, remove_snapshot);
	return left != NULL ? left : frozen;
}

static bool has_ended(pid_t child)
{
	siginfo_t info = {0};
	return waitid(P_PID, (id_t)child, &info, WEXITED | WNOHANG | WNOWAIT) < 0 ||
	       info.si_pid != 0;
}

/* LVM reduces a classic snapshot to what its origin can need. A thin one must be activated. */
void container_snapshot(const char *uuid, const struct disk_list *list)
{
	char name[VOLUME_NAME_SIZE];
	struct lvm_name origin = origin_of(list);
	const char *left = container_release(uuid);
	if (left != NULL)
		fail("%s", left);
	say(name, sizeof name, SNAPSHOT_PREFIX "%s", uuid);
	const struct lvm_create create = {.group = origin.group,
	                                  .name = name,
	                                  .origin = origin.volume,
	                                  .thin = list->disks[0].from.pool[0] != '\0',
	                                  .free_percent = 50,
	                                  .tag = name};
	set_mark(uuid, SNAPSHOT_MARK, origin.group);
	int output = memory_file();
	freeze(uuid);
	pid_t lvm = child_start(lvcreate_words(helper_path("essaim-lvm"), &create),
	                        CHILD_FILES(-1, output, output));
	for (int64_t until = clock_ms(CLOCK_MONOTONIC) + FREEZE_MS;
	     lvm > 0 && !has_ended(lvm) && clock_ms(CLOCK_MONOTONIC) < until;)
		usleep(POLL_US);
	left = marks_undo(uuid, FREEZE_MARK, thaw);
	bool created = child_wait(lvm) == 0;
	child_output(output, said, sizeof said);
	if (!created || left != NULL)
		fail("%s", created ? left : explain("take a snapshot of its volume"));
}

void container_watch_pool(void)
{
	static int64_t next_ms;
	if (!watching || clock_ms(CLOCK_MONOTONIC) < next_ms)
		return;
	next_ms = clock_ms(CLOCK_MONOTONIC) + POOL_WATCH_MS;
	if (thin_pool_is_short(&watched))
		fail("its thin pool is almost full, and the snapshot holds on to the blocks that "
		     "the container overwrites: extend the pool, or use --stop");
}

/* ---- the backup ---- */

static void open_snapshot(const struct saver *s, struct source *source)
{
	struct disk_end snapshot = {.kind = DISK_LVM};
	say(snapshot.path, sizeof snapshot.path, "/dev/%s/" SNAPSHOT_PREFIX "%s",
	    origin_of(s->list).group, backup_text(s->request, "uuid"));
	say(source->path, sizeof source->path, "%s", snapshot.path);
	disk_activate(&snapshot, false);
	save_open_idle(source);
	source->image.title = "the snapshot, which fails if it runs out of room";
	watched = source->thin;
	watching = watched.size_bytes > 0;
}

void container_save_volume(struct saver *s)
{
	const json_t *snapshot_ms = json_object_get(s->request, "snapshot_ms");
	const struct disk_end *volume = &s->list->disks[0].from;
	if (s->list->count != 1)
		fail("a container must have exactly one volume");
	save_begin(s, backup_text(s->request, "name"), backup_text(s->request, "definition"));
	struct source *source = save_add_disk(s, CONTAINER_DISK, volume->path);
	if (snapshot_ms != NULL) {
		open_snapshot(s, source);
	} else {
		disk_activate(volume, volume->shared);
		save_open_idle(source);
	}
	if (s->incremental)
		save_remark(s, "everything was read, since it is a container");
	s->consistency = snapshot_ms != NULL                                ? DISKS_FROZEN
	                 : json_object_get(s->request, "dead_host") != NULL ? DISKS_UNFROZEN
	                                                                    : DISKS_STOPPED;
	save_note_time(s, snapshot_ms != NULL ? json_integer_value(snapshot_ms)
	                                      : clock_ms(CLOCK_REALTIME));
	save_write(s);
	watching = false;
	save_commit(s);
}

/* ---- a restore ---- */

json_t *container_with_new_identity(const char *xml, const char *name)
{
	struct container_definition d;
	const char *wrong = container_definition_read(text_bytes(xml), &d);
	if (wrong != NULL)
		fail(DAMAGED "%s", wrong);
	say(d.name, sizeof d.name, "%s", name);
	random_bytes(d.uuid.bytes, sizeof d.uuid.bytes);
	vm_uuid_mark_container(&d.uuid);
	for (uint32_t i = 0; i < d.card_count; i++) {
		uint8_t random[3];
		random_bytes(random, sizeof random);
		say(d.cards[i].mac, sizeof d.cards[i].mac, VM_MAC_FORMAT, random[0], random[1],
		    random[2]);
	}
	char *text = container_definition_write(&d);
	json_t *changed = json_string(text);
	free(text);
	return changed;
}
