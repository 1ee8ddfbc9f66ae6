/*
 * vm_needs.h: the description of everything that a virtual machine needs on its host.
 *
 *     libvirt's XML --actions/vm/vm_needs_xml--> needs as written
 *                   --node/hand/virt/describe--> needs resolved through links, pools and images
 *
 * Start, move, failover, evacuation, undefine and the volume commands all judge by this list.
 *
 * Invariants
 *   1. Nothing is left out silently. A part that is not understood is a NEED_UNKNOWN, and a list
 *      that could not be finished is NEEDS_PARTIAL.
 *   2. Texts contain no control characters.
 *   3. The list is packed in memory as it is on the wire: kind, flags, label, NUL, source, NUL.
 *      The numbers of kinds and flags never change. A kind from a later release reads as unknown.
 */
#ifndef ESSAIM_VM_NEEDS_H
#define ESSAIM_VM_NEEDS_H

#include "proto/words.h"

#define VM_NEEDS_MAX 4096 /* bytes; the description must fit one line of the driver */
#define VM_NEED_TEXT_MAX 255

/* The comments say what `source` holds. */
enum vm_need_kind {
	NEED_UNKNOWN = 0, /* a sentence that names what is not understood */
	NEED_DISK = 1, /* the path of a file, device or folder with the guest's data, or an image of
	                  an rbd storage */
	NEED_REMOTE_DISK = 2, /* a URI */
	NEED_POOL_VOLUME = 3, /* POOL/VOLUME; in a resolved list its disk follows */
	NEED_NVRAM = 4,       /* the path of the UEFI variables */
	NEED_TPM = 5,         /* the path of the emulated TPM's state */
	NEED_SNAPSHOT = 6,    /* the name of one of its snapshots */
	NEED_CHECKPOINT = 7,  /* the name of one of its checkpoints */
	NEED_SAVED_MEMORY = 8,
	NEED_SECRET = 9,     /* its UUID or usage name */
	NEED_NETWORK = 10,   /* the name of a libvirt network */
	NEED_BRIDGE = 11,    /* its name */
	NEED_INTERFACE = 12, /* the name of a network interface of the host */
	NEED_FILE = 13,      /* the path of a kernel or firmware; each host may have its own copy */
	NEED_LOG = 14,       /* the path of a file that QEMU creates */
	NEED_HOST_DEVICE = 15, /* the type of a device that is passed through */
	NEED_KINDS
};

enum vm_need_flag {
	NEED_READONLY = 1,
	NEED_SHAREABLE = 2,
	NEED_OPTIONAL = 4, /* the machine starts without it */
	NEED_REMOVABLE = 8,
	NEED_BACKING = 16,  /* below the top image: a backing file or an external data file */
	NEED_LIVE = 32,     /* only until the machine is switched off */
	NEED_HISTORY = 64,  /* only for a snapshot or for saved memory */
	NEED_LOOPBACK = 128 /* a remote disk whose server is the host itself */
};

struct vm_need {
	enum vm_need_kind kind;
	unsigned flags;
	const char *label; /* "vda", or "" */
	const char *source;
};

enum vm_needs_state {
	NEEDS_ABSENT = 0,   /* not asked for, or the host runs an older release */
	NEEDS_WRITTEN = 1,  /* from the XML alone */
	NEEDS_RESOLVED = 2, /* by the host */
	NEEDS_PARTIAL = 3,  /* too long, or a file system did not answer */
	NEEDS_STATES
};

struct vm_needs {
	enum vm_needs_state state;
	uint32_t size;
	char packed[VM_NEEDS_MAX];
};

/* Skips a duplicate. A need that cannot be stored makes the list NEEDS_PARTIAL. */
void vm_needs_add(struct vm_needs *needs, const struct vm_need *need);
/* Start with *cursor = 0. The texts point into `needs`. */
bool vm_needs_next(const struct vm_needs *needs, uint32_t *cursor, struct vm_need *out);
/* The first need of that kind. `out` may be NULL. */
bool vm_needs_find(const struct vm_needs *needs, enum vm_need_kind kind, struct vm_need *out);
/* Takes a list from the wire. False: it is malformed. */
bool vm_needs_unpack(uint32_t state, struct bytes packed, struct vm_needs *out);

const char *vm_need_kind_name(enum vm_need_kind kind);
/* Is `source` the path of something that holds data? */
bool vm_need_has_path(const struct vm_need *need);

static inline bool vm_need_is_disk(const struct vm_need *need)
{
	return need->kind == NEED_DISK || need->kind == NEED_REMOTE_DISK;
}

static inline bool vm_need_is_state(const struct vm_need *need)
{
	return need->kind == NEED_NVRAM || need->kind == NEED_TPM;
}

static inline bool vm_need_at_next_start(const struct vm_need *need)
{
	return (need->flags & (NEED_LIVE | NEED_HISTORY)) == 0;
}

#endif
