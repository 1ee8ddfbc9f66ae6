/*
 * migration_snapshots.h: the steps that take libvirt's snapshots along in an offline migration; see
 * node/hand/virt/edit/snapshots.c. They are skipped unless the memo has MIGRATION_SNAPSHOTS.
 */
#ifndef ESSAIM_MIGRATION_SNAPSHOTS_H
#define ESSAIM_MIGRATION_SNAPSHOTS_H

#include "actions/vm/migration/migration_steps.h"

CHECK(migration_has_snapshots);
BUILD(migration_park_snapshots);
BUILD(migration_restore_old_snapshots);
BUILD(migration_restore_new_snapshots);
BUILD(migration_drop_snapshots);

#define SNAPSHOTS_STEP(title, host, build, ...)                                                    \
	{.name = (title),                                                                          \
	 .where = (host),                                                                          \
	 .check = migration_has_snapshots,                                                         \
	 .act = {build, migration_retry},                                                          \
	 .resumable = true,                                                                        \
	 .timeout = CHANGING,                                                                      \
	 __VA_ARGS__}
#define PARK_SNAPSHOTS(host)                                                                       \
	SNAPSHOTS_STEP("save the records of its snapshots", host, migration_park_snapshots,        \
	               .undo = {migration_restore_old_snapshots, migration_retry})
#define RESTORE_SNAPSHOTS(host)                                                                    \
	SNAPSHOTS_STEP("restore the records of its snapshots", host,                               \
	               migration_restore_new_snapshots, .optional = true)
#define DROP_SNAPSHOTS(host)                                                                       \
	SNAPSHOTS_STEP("remove the saved records of its snapshots", host,                          \
	               migration_drop_snapshots, .optional = true)

#endif
