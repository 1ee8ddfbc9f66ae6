/*
 * drbd_helper.h: essaim-drbd, the helper through which the hand changes managed DRBD resources.
 * actions/drbd/drbd_call.h describes how it is called.
 *
 * Invariants
 *   1. Every word decides from the kernel's present state, and can be repeated after a crash.
 *   2. LVM runs through essaim-lvm, so it never opens a disk beneath DRBD.
 *   3. No message contains a shared secret.
 *   4. A resource that essaim created needs no other file in /etc/drbd.d to be valid.
 */
#ifndef ESSAIM_DRBD_HELPER_H
#define ESSAIM_DRBD_HELPER_H

#include "actions/drbd/drbd.h"
#include "actions/drbd/drbd_call.h"
#include "node/hand/lvm/lvm_helper.h" /* refuse, allocated, tool_run */

#define CONFIG_FOLDER "/etc/drbd.d"
#define STATE_FOLDER "/var/lib/drbd"
#define RUN_FOLDER "/run/essaim-drbd" /* debian/essaim-maintain reads its *.row files */

/* An idle connection is probed this often, and given up two seconds later. */
#define PING_S 3
#define FAST_PING_S 1

#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* A managed resource as seen from this host. */
struct resource {
	struct drbd_row row;
	const struct drbd_copy *own, *peer;
	char minor[12];  /* "1000" */
	char device[24]; /* "/dev/drbd1000" */
};

static inline int side_of(const struct resource *resource)
{
	return (int)(resource->own - resource->row.copies);
}

struct helper_word {
	const char *name; /* NULL ends a table */
	/* Returns an enum drbd_exit, or calls refuse or fail. `arguments` ends with NULL. */
	int (*run)(const struct resource *resource, char **arguments);
	int arguments_min, arguments_max;
	bool without_resource; /* runs once, with NULL */
	const char *after;     /* a word that must first succeed for all resources */
};

/* The tables that main.c searches. */
extern const struct helper_word build_words[];
extern const struct helper_word upkeep_words[];
extern const struct helper_word adjust_words[];
extern const struct helper_word saved_words[];

/* ---- run.c ---- */

/* Prints one line on stderr and exits with DRBD_EXIT_FAILED. Use refuse if nothing has changed. */
#define fail(...) fail_with(DRBD_EXIT_FAILED, __VA_ARGS__)
/*
 * Runs a system tool, as in WORDS("drbdadm", "up", name); "lvm", "virt" and "copy" are ours.
 * Returns stdout and stderr together, valid until the next tool runs.
 */
const char *run_try(const char *const *words, bool *out_succeeded);
/* The same, but fails with the tool's message. */
const char *run(const char *const *words);
/* From now on, drbdadm falls back to this resource's own file if another file has an error. */
void run_isolate(const struct resource *resource);
/* A decimal argument; refuses anything else. */
uint64_t number_argument(const char *text);
void report_progress(uint64_t done, uint64_t total);
void sleep_ms(unsigned milliseconds);
instant monotonic_now(void);
/* The folder of this program and the other helpers. */
const char *helper_folder(void);

/* ---- notes.c ---- */

enum note {
	NOTE_FAILED,     /* The disk has failed or was Outdated since it was last proven current. */
	NOTE_SIZE,       /* the device's size while bitmap_end.c has shortened it */
	NOTE_UNUSED,     /* a generation since which nobody has written to this copy alone */
	NOTE_UNREADABLE, /* the offset of a bad block on the last good copy */
	NOTE_SCANNED,    /* So many bytes of that copy have been read since. */
	NOTE_PAUSED, /* the offset of such a block while the other host's Primary depends on that
	                copy */
	NOTE_TAKEN,  /* from a Primary that depended on this copy, and may have frozen writes */
	NOTES
};

bool note_try_write(const char *name, enum note note, uint64_t value);
void note_write(const char *name, enum note note, uint64_t value);
/* Also true if that cannot be determined. */
bool note_exists(const char *name, enum note note);
/* These two return 0 if there is no such file. */
uint64_t note_value(const char *name, enum note note);
uint64_t file_number(const char *path);
/* For an attribute of the kernel. */
bool file_set_number(const char *path, uint64_t value);
void note_remove(const char *name, enum note note);
bool folder_sync(const char *path);
/* A marker is a file that lasts until the next boot. The path is valid until the next call. */
const char *marker_path(const struct resource *resource, const char *kind);
/* Creates it if necessary, and opens it for appending. */
int marker_open(const struct resource *resource, const char *kind);
void marker_set(const struct resource *resource, const char *kind);
bool marker_exists(const struct resource *resource, const char *kind);
void marker_remove(const struct resource *resource, const char *kind);

/* ---- state.c ---- */

/* The first volume and the first peer of a resource, in the words of `drbdsetup events2`. */
struct resource_state {
	bool exists; /* if not, the texts are "" */
	bool primary, peer_primary, connected, suspended;
	char connection[DRBD_WORD_MAX + 1], replication[DRBD_WORD_MAX + 1];
	char disk[DRBD_WORD_MAX + 1], peer_disk[DRBD_WORD_MAX + 1];
	uint64_t size, out_of_sync; /* bytes */
	int32_t done;               /* as in struct drbd_peer_volume */
};

/* The module's major version, 8 or 9. Refuses if the module or the tools are missing. */
int module_version(void);
/* NULL: it is not up. Valid until the next call of this or resource_state. */
const struct drbd_resource *resource_report(const char *name);
/* As resource_report, with the generation identifiers if the peer's disk is out of reach. */
const struct drbd_resource *resource_report_with_generation(const char *name);
struct resource_state resource_state(const char *name);
/* In bytes, whereas drbdsetup reports whole KiB. 0: it is down, or has never had a disk. */
uint64_t device_bytes(uint32_t minor);
/* Connected and UpToDate on both sides, with no resync or verification running. */
bool state_is_settled(const struct resource_state *state);
bool state_is_verifying(const struct resource_state *state);
/* Settled or being verified. The daemon starts a short verification after each connection. */
bool state_is_current(const struct resource_state *state);

/* ---- resource.c ---- */

/* Writes /etc/drbd.d/NAME.res atomically if it differs. Does nothing for an adopted resource. */
void resource_file_write(const struct resource *resource);
/* Whether the file exists and was written for this very resource, not just one of that name. */
bool resource_file_is_ours(const struct resource *resource);
void resource_file_remove(const struct resource *resource);
/* Makes /dev/essaim/STORAGE/VOLUME the only link to a per-disk resource. */
void resource_link(const struct resource *resource);
/* Brings up a resource that has its file and is down. A ready one may lack disk or connection. */
void resource_start(const struct resource *resource);
/*
 * Writes the file, activates the backing volume (LVM runs only if it is inactive), brings the
 * resource up and links /dev/essaim/STORAGE/VOLUME. It never promotes, and it leaves a resource
 * that is up StandAlone or Diskless.
 */
void resource_up(const struct resource *resource);
/* Connects a StandAlone resource. `shared`: it allows two primaries. */
void resource_connect(const struct resource *resource, bool shared);
/* As resource_up for a resource that is down, but it stays StandAlone. */
void resource_up_alone(const struct resource *resource);
struct drbd_local;
/* Updates the file and the metadata of a disk that is about to be attached again. */
void resource_prepare_disk(const struct resource *resource, const struct drbd_local *local);
/* Attaches the disk of a resource that has been up without it. */
void resource_attach(const struct resource *resource, const struct drbd_local *local);
/* Activates the backing volume if it is inactive. */
void resource_activate(const struct resource *resource);
/* Takes the resource down and removes its link. Refuses if the device is open. */
void resource_down(const struct resource *resource);

#endif
