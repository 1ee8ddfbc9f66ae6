/*
 * drbd_row.h: a DRBD resource that essaim manages: the value of a registry row of kind 'd', named
 * after the resource. What the kernels report is in the nodes' facts (proto/records/inventory.h).
 *
 * Invariants
 *   1. A resource without a row is never changed.
 *   2. `secret` goes only to the standard input of essaim-drbd. No view, log or argument has it.
 *   3. No text of a legal row needs quoting in a resource file.
 *   4. decode refuses rows that are not legal; decode(encode(x)) == x.
 */
#ifndef ESSAIM_DRBD_ROW_H
#define ESSAIM_DRBD_ROW_H

#include "proto/records/volume.h"

#define DRBD_LEVEL 5         /* the wire version that has these rows */
#define DRBD_HEALING_LEVEL 6 /* and the one that has `disconnected` and `fixed_node_ids` */
#define DRBD_DEGRADED_LEVEL                                                                        \
	7 /* has `missing`, and the fields from `retired` to `connect_request` */
#define DRBD_ROW_MAX 2048
#define DRBD_SECRET_MAX 48 /* hexadecimal digits; DRBD allows 63 characters */
#define DRBD_MINOR_MAX ((1U << 20) - 1)
#define DRBD_SIZE_MAX (UINT64_C(1) << 49) /* DRBD's own limit is 1 PiB with metadata */

/* Begins the name of a removed volume while a dead host still has its copy. */
#define DRBD_REMOVED_PREFIX "essaim-removed-"

/* Slot N has the minor DRBD_FIRST_MINOR + N, and its storage's first port + N. */
#define DRBD_SLOTS DRBD_RESOURCES_MAX
#define DRBD_FIRST_MINOR 1000
#define DRBD_FIRST_PORT 7900

/* Stored: never renumber. */
enum drbd_kind {
	DRBD_PER_DISK = 1, /* one volume of a `drbd` storage; single-primary */
	DRBD_CLASSIC = 2,  /* dual-primary, with a volume group on top */
};

/* Stored: never renumber. Only a ready resource is brought up automatically or used by machines. */
enum drbd_phase {
	DRBD_BUILDING = 1,
	DRBD_READY = 2,
	DRBD_REMOVING = 3,
};

/* Stored: never renumber. See actions/drbd/drbd_takeover.h. */
enum drbd_takeover {
	DRBD_TAKEOVER_NONE = 0,
	DRBD_TAKEOVER_PENDING = 1,
	DRBD_TAKEOVER_DONE = 2,
};

struct drbd_copy {
	node_id node;
	char address[ADDRESS_TEXT_SIZE];   /* without port or brackets; may be "" if adopted */
	char backing[DEVICE_PATH_MAX + 1]; /* /dev/GROUP/NAME or a zvol, if essaim created it */
	char pool[VOLUME_NAME_MAX + 1];    /* the thin pool of the backing volume, or "" */
	char tag[VOLUME_TAG_MAX + 1];      /* tag of the backing volume; "" if adopted */
	/* 0: the copy is current. Otherwise the number of the operation that last outdated it. */
	uint64_t outdated;
	/* Its host has no logical volume for it. It is outdated, and its address may be "". */
	bool missing;
	enum drbd_takeover takeover; /* from this copy; not stored unless it is outdated */
	uint64_t takeover_mark;      /* the value of `outdated` that a pending takeover has set */
};

struct drbd_row {
	char name[DRBD_NAME_MAX + 1];
	enum drbd_kind kind;
	enum drbd_phase phase;
	bool adopted;       /* the administrator owns the resource file; essaim never writes it */
	uint64_t operation; /* that created or adopted it */
	uint32_t minor, port;
	uint64_t size; /* of the DRBD device, to the byte; 0: whatever the backing devices hold */
	char secret[DRBD_SECRET_MAX + 1];
	struct drbd_copy copies[2];
	uint64_t recovery;       /* the operation that began an unfinished recovery; 0: none */
	uint32_t recovery_keeps; /* position of the copy that it keeps */
	bool recovery_merges;
	instant verified_wall; /* of the last complete verification; 0: never */
	uint64_t differing;    /* bytes that it found different */
	bool disconnected;     /* by `drbd disconnect` */
	/* A copy's DRBD 9 node ID is its position. Otherwise drbdadm derives it from the addresses.
	 */
	bool fixed_node_ids;
	/*
	 * The copy that an unfinished `drbd replace` keeps; its node is 0 if there is none. It is
	 * never current. Its `outdated` becomes 0 when its replacement is complete, and then it is
	 * of no use.
	 */
	struct drbd_copy retired;
	uint32_t retired_side; /* the position that it had */
	/* A smaller copy grows to this size without its peer, after an extension with one copy. */
	uint64_t least_size;
	bool
	    ends_compared; /* or created by a release that keeps the marks at the end of a device */
	uint64_t saved_blocks;    /* the last operation that saved differing blocks; 0: none */
	uint64_t connect_request; /* the last `drbd connect`, which ends a pause between attempts */

	char storage[NAME_MAX_SIZE + 1];   /* may be "" for a classic stack */
	char volume[VOLUME_TITLE_MAX + 1]; /* per disk */
	char group[VOLUME_NAME_MAX + 1];   /* classic: the volume group on top */
	uint32_t partition;                /* classic: that holds the group; 0: the whole device */
};

bool drbd_name_legal(const char *name);
bool drbd_row_legal(const struct drbd_row *row);

/* The size of a backing device that holds `size` bytes and DRBD's internal metadata. */
uint64_t drbd_backing_size(uint64_t size);

size_t drbd_row_encode(const struct drbd_row *in, uint8_t *out, size_t capacity);
bool drbd_row_decode(struct bytes in, struct drbd_row *out);

#endif
