/*
 * driver.h: what differs between the types of storage. Each type has one file in this folder, and
 * other code asks for a capability instead of testing the type (tests/purity/storage_types.py).
 */
#ifndef ESSAIM_STORAGE_DRIVER_H
#define ESSAIM_STORAGE_DRIVER_H

#include "actions/engine/verb.h"
#include "actions/storage/disk_list.h"
#include "actions/storage/storage_seen.h"

/* The names appear in JSON. The table in docs/storage.md is made from this list. */
/* clang-format off */
#define STORAGE_CAPABILITIES(C) \
	C(0, VOLUMES, "volumes", "The volume commands work, and it can receive an upload, copy, migration, clone, import or restore.") \
	C(1, LOCAL, "local", "Each node can have its own storage of this name.") \
	C(2, SHARED, "shared", "Several nodes can reach the same volumes.") \
	C(3, FILES, "files", "Volumes are files. This allows `--sparse`, qcow2 and `storage files`.") \
	C(4, LOGICAL, "logical-volumes", "Volumes belong to an LVM group, and must be activated on a host.") \
	C(5, THIN, "thin", "All volumes take space from a pool as they are written.") \
	C(6, SNAPSHOTS, "volume-snapshots", "`volume snapshot` works.") \
	C(7, SHRINK, "shrink", "`volume shrink` works, unless the storage is shared.") \
	C(8, DRBD_BACKING, "drbd-backing", "It can lie beneath DRBD, unless it is shared.") \
	C(9, REPLICATED_VOLUMES, "replicated-volumes", "Each volume is a DRBD resource on another storage. This allows fast fail-over.") \
	C(10, REPLICATED_GROUP, "replicated-group", "All volumes are on one dual-primary DRBD resource.") \
	C(11, SHARED_BLOCKS, "shared-blocks", "`vm snapshot` and `vm clone` are instant. A folder needs reflinks, and DRBD a thin pool or ZFS beneath it.") \
	C(12, NETWORK, "network", "Hosts reach it as clients with a key, and keep a copy of a machine's UEFI variables and TPM state in it.")

#define POOL_LEVEL 7      /* from which ZFS and Ceph have volumes */
#define POOL_STEPS "pool" /* They are those of files, with another helper. */

enum storage_capability {
#define AS_BIT(bit, symbol, name, meaning) CAPABILITY_##symbol = 1 << (bit),
	STORAGE_CAPABILITIES(AS_BIT)
#undef AS_BIT
};
/* clang-format on */

/* A function is NULL if the type has no use for it. */
struct storage_driver {
	unsigned capabilities;
	uint32_t level;              /* Below it, the type has no volumes. */
	const char *illegal_letters; /* that other types allow in the name of a volume */
	const char *options;         /* of `storage add` that `configure` takes, with commas */
	const char *source_option;   /* of `storage add`, for the row's `source` */
	const char *steps;        /* Stored in memos: it selects the steps of the volume verbs. */
	enum disk_kind disk_kind; /* It selects the host's side, in node/hand/volume/. */
	/* Takes the type's further options, and checks the row. Both return 0 or -errno. */
	int (*configure)(const struct engine_view *view, const struct arguments *arguments,
	                 struct storage_row *row, struct step_why *why);
	int (*check)(const struct engine_view *view, const struct storage_row *row,
	             struct step_why *why);
	/* For a type with a key: takes that and what else can change, and lets a host try them. */
	int (*change_access)(const struct arguments *arguments, struct bytes key,
	                     struct storage_row *row, struct step_why *why);
	void (*verify_access)(const struct storage_row *row, struct command_line *out);
	/* For types that LVM's report does not cover: what a host examines, and with which command.
	 */
	void (*probe_subject)(const struct storage_row *row, struct dir_seen *out);
	void (*probe)(const struct storage_row *row, struct command_line *out);
	/* As storage_see. */
	void (*see)(const struct storage_row *row, const struct storage_evidence *evidence,
	            const struct lvm_uuid *reference, struct storage_seen *out);
	/* A volume as the source of a guest's disk. Returns the length, as snprintf does. */
	int (*source_of)(const struct storage_row *row, const char *volume, char *out, size_t size);
	/* The way back. A logical volume is given by its name in /dev/mapper. */
	bool (*holds)(const struct storage_row *row, const char *source);
};

/* A row without a type has a driver without capabilities. */
const struct storage_driver *storage_driver(const struct storage_row *row);

/* Whether it has one of these capabilities. */
bool storage_has(const struct storage_row *row, unsigned capabilities);
/* NULL: there is no such capability. */
const char *storage_capability_name(unsigned capability);
/* If so, `why` names the capability and ends with the advice. */
bool storage_lacks(const struct storage_row *row, enum storage_capability capability,
                   const char *advice, struct step_why *why);

/* Whether an older member prevents volumes on it. If so, `why` says that. */
bool storage_awaits_upgrade(const struct engine_view *view, const struct storage_row *row,
                            struct step_why *why);

bool storage_is_pooled(const struct storage_row *row);
/* Its folder, or for a pool what precedes "/NAME" in the sources of its volumes. */
void storage_place(const struct storage_row *row, char out[DISK_PATH_SIZE]);
/* NULL: no storage has that Ceph image. Valid for the next DISKS_MAX calls. */
const struct ceph_access *storage_ceph_access(const struct engine_view *view, const char *source);
bool storage_is_replicated(const struct storage_row *row);
/* Whether its volumes are logical volumes outside a thin pool. */
bool storage_is_thick(const struct storage_row *row);
/* Gives "" for a storage without volumes. False: it does not fit. */
bool storage_volume_path(const struct storage_row *row, const char *volume, char *out, size_t size);
/* A volume group or thin pool that was not declared. `pool` may be "". */
struct storage_row storage_of_group(const char *group, const char *pool);

#endif
