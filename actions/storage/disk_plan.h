/*
 * disk_plan.h: chooses the target of each disk, and refuses what the nodes' reports rule out.
 *
 * Fill source, target, owner, move and live of a zeroed list, add the disks, then call disks_plan.
 * Functions return 0, or a negative errno with the reason in `why`.
 */
#ifndef ESSAIM_DISK_PLAN_H
#define ESSAIM_DISK_PLAN_H

#include <jansson.h>

#include "actions/engine/verb.h"
#include "actions/storage/disk_list.h"

/* The arguments that disks_plan reads. */
#define DISKS_ARGUMENTS                                                                            \
	{"limit_rate", ARGUMENT_TEXT, false, "bytes per second, such as 50M"},                     \
	    {"retry_for", ARGUMENT_DURATION, false, "how long to wait for the source"}

struct disk_request {
	const char *path;         /* on the source node; the top image of a chain */
	const char *written_path; /* as a definition has it, with links; or NULL */
	const char *format;       /* "raw" or "qcow2" */
	const char *storage;      /* NULL: the same path on the target node */
	const char *name;         /* of the new volume; NULL: derived from the path */
	const char *to_format;    /* NULL: raw on a block device, else unchanged */
};

/* The declared storage that holds `path` on that node. False: there is none. */
bool disk_storage_of(const struct engine_view *view, node_id node, const char *path,
                     struct storage_row *out);
/* Fills the zeroed `disk` with what the ledger and the node's report say of that source. */
void disks_describe_source(const struct engine_view *view, node_id node, const char *path,
                           struct disk_copy *disk);
int disks_add(const struct engine_view *view, struct disk_list *list,
              const struct disk_request *request, struct step_why *why);
/* Adds a disk that becomes a volume in place, if it is in a pool and is none yet. */
int disks_adopt(const struct engine_view *view, struct disk_list *list, const char *source,
                uint64_t size_bytes, struct step_why *why);
/* As disks_add, for a generated name. Outside of the declared storages, only the host knows whether
 * that is free. */
int disks_add_free(const struct plan_context *context, struct disk_list *list,
                   const struct disk_request *request, struct step_why *why);
/* Checks the space, adds the locks, and writes the list and a NUL to the plan's blob. */
int disks_plan(const struct plan_context *context, struct disk_list *list,
               struct operation_plan *out, struct step_why *why);

/* Locks the shared volume groups of the sources or of the targets. False: no room. */
bool disks_lock_groups(const struct disk_list *list, bool targets, struct lock_list *locks);

#endif
