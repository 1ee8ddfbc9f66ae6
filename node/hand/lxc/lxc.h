/*
 * lxc.h: essaim-lxc, the driver of system containers. It has the words of essaim-virt
 * (actions/programs.h), and the hand runs it for a container's UUID. It also answers the words
 * about all guests, and runs essaim-virt for the virtual machines among them.
 *
 *     essaim-hand --> essaim-lxc WORD --socket--> essaim-lxc serve --> lxc-start, lxc-attach, mkfs
 *
 * The hand's sandbox forbids mounts and namespaces. systemd therefore starts a service for each
 * connection to the socket, and that of `start` lives as long as its container.
 *
 * These words differ from essaim-virt's:
 *
 *     compose UUID JSON             prints a new definition. JSON has "name", "memory", "cpus",
 *                                   "disk", "bridges", "settings", and a "template" to check
 *     unpack UUID TEMPLATE VOLUME   makes the root file system. Its input is a JSON object with
 *                                   "hostname", "keys", "network", "ip", "gateway" and "dns"
 *     import UUID VOLUME JSON       the same from "parts": [{"path", "at"}], which are folders and
 *                                   volumes, or without any from a tar archive on its input. JSON
 *                                   also has "shifted", "from_lxc", "total_bytes", "old_passwd",
 *                                   "old_group" and the address. It prints the comparison
 *     personalize UUID VOLUME       gives a copy of a root its own identity, with the same input
 *     start UUID [thin]             with "thin", freed blocks return to the storage
 *     track UUID TAG SECONDS        starts a tracker for that operation. It ends with the run, or
 *                                   once no copy has read the volume for that long
 *     exec UUID JSON                '+', then the frames of node/net/exec_stream.h. JSON has
 *                                   "command", and perhaps "terminal": {"type", "rows", "columns"}
 *
 * Invariants
 *   1. A container is off only when it has no supervisor, its cgroup is empty and its device is
 *      closed.
 *   2. Reading the state and stopping need neither the service, nor LXC, nor libvirt.
 *   3. Each mount is in a namespace of its own, which ends with its processes.
 *   4. Files keep the guest's own IDs. A container gets a free range of host IDs at each start,
 *      unless it has a folder of the host (host_mounts.h).
 *
 * A function that returns an int returns an enum virt_exit, and explains a failure on stderr.
 */
#ifndef ESSAIM_LXC_H
#define ESSAIM_LXC_H

#include <net/if.h>
#include <signal.h>
#include <stdio.h>

#include "actions/vm/definition/vm_needs_xml.h"
#include "node/hand/common/child.h"
#include "node/hand/lxc/definition.h"
#include "node/hand/virt/host.h"
#include "node/hand/virt/inspect.h"

#define RUN_FOLDER CONTAINER_RUN_FOLDER
#define SERVICE_SOCKET RUN_FOLDER "/service.sock"
#define CGROUP_ROOT "/sys/fs/cgroup"
#define GUEST_IDS 65536U /* of users, and of groups; a range begins at a multiple of it */
#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* ---- system.c ---- */

/* "cannot ACTION OBJECT: " and errno's text. */
int fail_errno(int code, const char *action, const char *object);
/* "" if it is not a string. */
const char *text_at(const json_t *object, const char *key);
/* Reads at most `room` - 1 bytes. False, with errno and an empty text: it cannot be read. */
bool file_read(const char *path, char *out, size_t room);
/* Creates or overwrites it in place. */
bool file_write(const char *path, const char *text);
/* Replaces it atomically, and durably if `sync`. */
bool file_replace(const char *path, const char *text, bool sync);

/* child_exec with the umask that a guest expects. */
[[noreturn]] void tool_exec(const char *const *words, struct child_files files);
/* The tool is killed when the caller ends. Returns its process ID, or -1. */
pid_t tool_start(const char *const *words, struct child_files files);
/* Like child_wait. `out` gets the beginning of what it has printed, on both outputs. */
int tool_run(const char *const *words, char *out, size_t room);

/* ---- container.c: the definitions of this host ---- */

struct container {
	char uuid[VM_UUID_TEXT];
	char xml[VM_DEFINITION_MAX + 1];
	struct container_definition definition;
};

/* VIRT_MISSING, without a message, if this host does not have it. */
int container_load(const char *uuid, struct container *out);
/* Checks `xml`, which must have that UUID. */
int container_parse(const char *uuid, const char *xml, struct container *out);
int container_save(const struct container *container);
int container_remove(const struct container *container);
/* Its definition and needs. An empty `disk` is left out, here and in container_ready. Without
 * `resolve` no file is looked at. */
void container_describe(const struct container *container, bool resolve, struct vm_seen *out);
/* The same with its present state. */
void container_see(const struct container *container, bool resolve, struct vm_seen *out);
/* Writes `definition` anew into `xml`, and checks it. */
int container_rewrite(struct container *container);
/* Has this host its volume, bridges and memory? */
int container_ready(const struct container *container, bool starting);

/* `container` is NULL for a definition that cannot be read. The last failure is returned. */
typedef int container_visit(void *context, const char *uuid, const struct container *container);
int container_each(container_visit *visit, void *context);

/* ---- run_state.c: the files RUN_FOLDER/UUID.* ---- */

#define RUN_LOCK ".lock"     /* locked by the supervisor */
#define RUN_RECORD ".run"    /* a struct run_record */
#define RUN_FAILED ".failed" /* the last run has not ended cleanly ... */
#define RUN_STOP ".stop"     /* ... unless it was stopped */
#define RUN_RESET ".reset"   /* the supervisor is to boot it again */
#define RUN_ENDING ".ending" /* it was asked to shut down ... */
#define RUN_AGAIN ".again"   /* ... and then to start, so the supervisor boots it once it is off */
#define RUN_THIN ".thin"     /* the next supervisor is to discard the blocks that the guest frees */
#define RUN_RESERVED ".reserved" /* its file is to have no holes */
#define RUN_ERRORS ".errors"     /* ext4's count of errors at the mount */
#define RUN_LOG ".log"           /* the output of lxc-start */

/* What a run holds. It is written before the container can use any of it. */
struct run_record {
	char cgroup[PATH_MAX];
	char volume[VM_PATH_MAX + 1], device[VM_PATH_MAX + 1];
	char loop_sequence[24]; /* tells this use of a loop device from later ones */
	uint64_t memory_bytes;
	uint32_t cpus;
};

/* Valid until the next call. */
const char *run_path(const char *uuid, const char *suffix);
bool run_has(const char *uuid, const char *suffix);
bool run_record_write(const char *uuid, const struct run_record *record);
bool run_record_read(const char *uuid, struct run_record *out);
bool run_cgroup_is_empty(const struct run_record *record);
bool run_device_is_closed(const struct run_record *record);
void run_cgroup_kill(const struct run_record *record);
void run_cgroup_remove(const struct run_record *record);
/* Deletes the files of a container that is off. */
void run_forget(const char *uuid);

/* The supervisor itself must not call these, because closing the file would release its lock. */

/* 0: it has none. -1: that is not known. */
pid_t run_supervisor(const char *uuid);
enum vm_state run_state(const char *uuid);
/* Kills its processes, and keeps a start that is under way from going on. It does not wait. */
void run_kill(const char *uuid);
int run_freeze(const char *uuid, bool frozen);
/* In the service: the process ID of its init, or 0. LXC does not answer for a paused one. */
pid_t run_init(const char *uuid);

/* ---- words.c, all_guests.c, watch.c ---- */

/* `words` follow the UUID, and end with NULL. */
int container_perform(const struct guest_word *word, const char *uuid, char **words);
/* Kills them again and again until all are off, or time runs out. `uuids` is an array. */
int containers_stop(const json_t *uuids);
int all_guests_perform(const struct guest_word *word, char **argv);
int all_guests_watch(void);

/* ---- edit.c: the words of node/hand/virt/edit/edit.h. They change `container`, not its file ----
 */

/* `mac` NULL: a random one. */
int card_add(struct container_definition *definition, const char *bridge, const char *mac);
/* NULL if it has none with that address. */
const struct container_card *card_find(const struct container_definition *definition,
                                       const char *mac);
int container_edit(struct container *container, const json_t *changes);
int container_try(struct container *container, const json_t *change);
int container_attach(struct container *container, const json_t *device);
int container_detach(struct container *container, const char *mac);
/* A new reference: what `vm show` prints as its hardware. */
json_t *container_hardware(const struct container *container);

/* ---- hotplug.c: the cards of a running container ---- */

/* The host's end of a card. The name is new at each boot, so a leftover cannot prevent a start. */
void card_link_name(const char *cgroup, const struct container_card *card, char out[IF_NAMESIZE]);
bool card_is_plugged(const char *uuid, const struct container_card *card);
/* In the service. Both can be repeated. */
int card_plug(const char *uuid, const char *mac);
int card_unplug(const char *uuid, const char *mac);

/* ---- service.c ---- */

/* Has the service run a command with our standard descriptors. */
int service_call(const char *const *words);
/* Serves the connection on stdin. */
int service_serve(void);
bool service_caller_is_gone(void);
/* Writes a line to the journal. A caller that succeeds does not show what is on its stderr. */
void service_warn(const char *uuid, const char *text);
/* Ends the caller's wait, and lets go of its descriptors. */
void service_answer(int code);

/* ---- images of Ceph (rbd_device.c) ---- */

/* The device stays until it is closed and released. */
int rbd_device_open(const char *source, char out_device[VM_PATH_MAX + 1], int *out_fd);
bool rbd_device_is(const char *device, const char *source);
/* Removes all our mappings that are not open. It waits a moment for that of `source`, or "". */
void rbd_devices_release(const char *source);

/* ---- in the service ---- */

#define SIGNAL_END SIGTERM /* from systemd: shut it down, and do not boot it again */
#define SIGNAL_SHUT_DOWN SIGUSR2
#define SIGNAL_REBOOT SIGUSR1

/* supervisor.c: returns when the container is off again, or has not started. */
int supervise(const struct container *container);

/* tracker.c: returns when the tracking has ended, or has not started. */
int track_writes(const char *uuid, const char *tag, const char *idle_seconds);

/* config.c: LXC's configuration. The root must be mounted at run_path(uuid, "/root"). */
int config_write(const struct container *container, const char *cgroup, uint32_t first_id);
/* limits.c: appends the limits and the AppArmor profile. The tests have their own. */
int limits_write(const struct container_definition *definition, const char *cgroup, FILE *config);

/* volume.c */

/* Makes this process's later mounts private. */
int mounts_make_private(void);
/* Takes the volume, and fills `volume`, `device` and `loop_sequence`. Closing *out_fd frees it. */
int volume_attach(const char *path, struct run_record *record, int *out_fd);
int volume_mount(const struct run_record *record, const char *place, unsigned long flags);
void volume_note_errors(const char *uuid, const struct run_record *record);
/* Has an error made the file system read-only since volume_note_errors? */
bool volume_has_failed(const char *uuid, const struct run_record *record);
/* With RUN_RESERVED, fills the holes that ext4 leaves in a file when it zeroes blocks. */
void volume_reserve(const char *uuid, const struct run_record *record);
/* Grows the mounted file system if its device has room. */
int volume_fill(const struct run_record *record);
/* The same from outside, for a running container. */
int volume_grow(const char *uuid);

/* template.c */

/* Is it a tar archive? It does not need the service. */
int template_check(const char *path);
/* With `template` NULL, it keeps the file system and only sets the guest up. */
int template_unpack(const char *uuid, const char *template, const char *volume);
int template_import(const char *uuid, const char *volume, const char *settings);

/* old_root.c: makes stdin a tar archive of the "parts" of `import`. */
int old_root_read(const json_t *parts);

/* guest_setup.c */

/* Adds "host_keys" to the settings. `folder` is an empty one in memory. */
int guest_make_host_keys(const char *folder, json_t *settings);
/* Checks and edits the guest, whose files are this process's root. */
int guest_setup(const char *uuid, const json_t *settings);
/* The same for an imported guest, which keeps its identity. */
int guest_adapt(const json_t *settings);

/* session.c */

int session_exec(const char *uuid, const char *request);
int session_console(const char *uuid);

/* usage.c: prints as essaim-virt's `usage` does. `uuid` may be NULL. */
int usage_print(const char *uuid);

#endif
