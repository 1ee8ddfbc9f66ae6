/*
 * guest_state.h: what a snapshot, migration, restore, revert or deletion keeps of a guest.
 *
 * A state is stored behind the list of its record (actions/storage/disk_kept.h), as JSON, a NUL and
 * the guest's row. It names every disk of that definition. The list has those that the record owns,
 * which are deleted with it. The others are still in use, or a later record owns them.
 *
 * Invariants
 *   1. A tag stands for one copy of a disk, wherever that is now. A volume has its own tag. Any
 * other disk gets one from the first state that names it.
 *   2. A disk outlives its record while a state names it.
 */
#ifndef ESSAIM_GUEST_STATE_H
#define ESSAIM_GUEST_STATE_H

#include "actions/storage/disk_kept.h"
#include "actions/vm/vm_rows.h"

#define HISTORY_LEVEL 7
#define STATE_DISKS_MAX 64 /* with backing files */

struct state_disk {
	char label[VM_TARGET_MAX + 1];
	unsigned flags;                /* enum vm_need_flag */
	struct disk_end end;           /* as the definition names it */
	char moved_to[DISK_PATH_SIZE]; /* A revert has given this file another path; or "". */
	uint64_t id, size_bytes;
	bool allocated;
};

/* It is large, and must not be copied. */
struct guest_state {
	uint32_t count;
	struct state_disk disks[STATE_DISKS_MAX];
	struct vm_kept guest;
};

/* False: it is empty or malformed. */
bool state_decode(struct bytes encoded, struct guest_state *out);
/* Valid until the next call. Empty: it does not fit. */
struct bytes state_encode(const struct guest_state *state);
/* False: that record has only disks. */
bool state_of_record(const struct engine_view *view, const struct disk_list *record,
                     struct guest_state *out);
/* NULL: its definition has no disk with that path. */
const struct state_disk *state_disk_at(const struct guest_state *state, const char *path);

/*
 * Adds the guest's present state to a plan whose blob is otherwise complete, and begins with a list
 * of disks. If it does not fit, the plan says so, and the result is false.
 */
bool state_plan(const struct plan_context *context, const struct vm_row *row,
                struct operation_plan *plan);

/* The tag of one of the record's disks, or "". Valid until the next call. */
const char *state_tag_of(const struct engine_view *view, const struct disk_list *record,
                         uint32_t index);
/* Leaves only the disks of the record, before some of them are deleted. False: no room. */
bool state_drop(const struct engine_view *view, struct disk_list *record, struct verb_changes *out);

struct disk_location {
	struct disk_end end;             /* under its own name */
	char path[DISK_KEPT_PATH_SIZE];  /* where it is now */
	char record[VOLUME_TAG_MAX + 1]; /* that owns it; or "" */
	bool of_deleted;                 /* a volume with the name that `vm delete` has given it */
};

/* False: it was a volume, and is no longer recorded. */
bool state_locate(const struct engine_view *view, const struct state_disk *disk,
                  struct disk_location *out);

static inline const char *state_disk_path(const struct state_disk *disk)
{
	return disk->moved_to[0] != '\0' ? disk->moved_to : disk->end.path;
}

/* Where `vm delete` writes the definition of the guest with that UUID. */
void state_archive_path(const char *uuid, char out[DISK_PATH_SIZE]);
/* Is it in a hypervisor's folder for definitions or firmware state? */
bool path_is_hypervisor_state(const char *path);
/* Why a guest cannot give this up as its own; NULL: it can. */
const char *need_is_not_own(const struct vm_need *need);
/* Whether these are UEFI variables or TPM state of which a state keeps a copy. */
bool need_is_kept_firmware(const struct vm_need *need);
void state_list_firmware(const struct vm_seen *vm, struct disk_list *list);

/* ---- actions/vm/disk_release.c ---- */

/* Would the kept state of a guest other than `owner` lose that disk of `node`? */
bool state_of_another_needs(const struct plan_context *context, const struct disk_end *disk,
                            node_id node, const char *owner);
/* Does a state that is not being deleted need that disk of the record? `why` says which. */
bool kept_disk_is_needed(const struct plan_context *context, const struct disk_list *kept,
                         uint32_t index, struct step_why *why);

/* ---- revert_plan.c ---- */

/* Does the state have a disk, firmware or device that only the record's host reaches? */
bool state_needs_its_host(const struct engine_view *view, const struct disk_list *record,
                          const struct guest_state *state);

/* ---- state_names.c ---- */

/* The name of the record's guest: its present one, or else the one in the record. False: it is a
 * volume's. */
bool state_guest_name(const struct engine_view *view, const struct disk_list *record,
                      char out[VM_NAME_MAX + 1]);
/* The guest with that name or UUID, or else the only former one with kept states. 0 or -errno. */
int state_find_guest(const struct engine_view *view, const char *name, char uuid[VM_UUID_TEXT],
                     struct step_why *why);
/* The record with that ID or snapshot name, if it is of a guest with that name or UUID. 0 or
 * -errno. */
int state_find(const struct engine_view *view, const char *name, const char *id,
               struct disk_list *out, struct step_why *why);
/* For `volume confirm TITLE`. `why` lists the choices. */
bool kept_title_is_ambiguous(const struct engine_view *view, const char *title,
                             struct step_why *why);

#endif
