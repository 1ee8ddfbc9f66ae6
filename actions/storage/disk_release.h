/*
 * disk_release.h: decides whether disks may be deleted, shrunk or renamed. Every plan that does so
 * calls disks_may_go (actions/vm/disk_release.c).
 *
 * Invariants
 *   1. The ledger and the hosts' reports can refuse, but not permit. Each host that reaches a disk
 *      by its storage must answer that no guest needs that file or device under any name, unless
 *      it reports that it has no guests and no hypervisor. Without the answer of a dead host, a
 *      disk can be renamed, but is deleted only with --assume-unused or if it is a DRBD volume.
 *   2. Hosts may share a folder that is no declared storage. The same path on another host counts
 *      as the same disk unless both hosts show that it is not. Every host must answer before such
 *      a disk is deleted.
 *   3. Such a disk, and any disk that a guest leaves, is renamed on the last report of a host that
 *      cannot tell, so that a guest can leave a broken host. A renamed disk is not deleted while a
 *      guest misses its former path, or has that path and may have been overlooked.
 *   4. A disk that a kept state needs is not deleted. It is renamed only if that state can
 *      follow it.
 */
#ifndef ESSAIM_DISK_RELEASE_H
#define ESSAIM_DISK_RELEASE_H

#include "actions/storage/disk_list.h"
#include "actions/storage/volume_plan.h"

#define ASSUME_UNUSED_KEY "assume_unused"
#define ASSUME_UNUSED_ARGUMENT                                                                     \
	{ASSUME_UNUSED_KEY, ARGUMENT_FLAG, false,                                                  \
	 "go on where it cannot be proved that no guest needs it"}

enum disk_fate { DISK_IS_DELETED, DISK_IS_RENAMED, DISK_IS_ATTACHED };

struct disk_release {
	enum disk_fate fate;
	const char *record; /* the tag of the record that keeps them; or NULL */
	node_id node;       /* that has the disks */
	const char
	    *owner; /* the UUID of the guest that gives them up; NULL: no guest may need them */
	const char *former_owner; /* of kept disks */
	bool deleted;   /* with their guest: other hosts' hypervisors must run, even if they have no
	                   guests */
	bool leaves;    /* The owner goes on with other disks: see invariant 3. */
	bool unchecked; /* Kept disks: not every host answered when they were renamed. */
	bool deleted_here; /* Kept disks: `node` deleted their guest, and so it did answer then. */
	uint32_t count;
	struct released_disk {
		const char *path, *storage; /* storage "": outside of the declared ones */
		const char *former_path;    /* of a file that was renamed; or NULL */
		const char
		    *tag; /* by which kept states know it, or ""; NULL: it stays where it is */
	} disks[DISKS_MAX];
};

/*
 * -EBUSY: a guest needs one, or may. -EHOSTUNREACH, -EIO: a host cannot tell. It returns 0 while
 * answers are outstanding, and the engine then discards the plan (preflight.h).
 */
int disks_may_go(const struct plan_context *context, const struct disk_release *release,
                 struct step_why *why);

/* Have all hosts answered in this plan's calls so far? */
bool disks_were_checked(const struct plan_context *context);

int volume_may_go(const struct plan_context *context, const struct volume_place *place,
                  enum disk_fate fate, struct step_why *why);
/* For the sources of a move, a restore or a deletion, before they are renamed. It sets `checked`.
 */
int sources_may_go(const struct plan_context *context, struct disk_list *list,
                   struct step_why *why);
/* For the renamed disks of a record (disk_kept.h). */
int kept_may_go(const struct plan_context *context, const struct disk_list *kept,
                struct step_why *why);

/* The arguments of the `volume remove` that undoes a creation. No dead host can need its data. */
json_t *new_volume_removal(uint32_t level, const char *title, const char *node);

#endif
