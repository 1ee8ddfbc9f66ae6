/*
 * migration_checks.h: what a migration asks its two hosts, and how it judges their answers. The
 * operation and its dry run share these checks.
 */
#ifndef ESSAIM_MIGRATION_CHECKS_H
#define ESSAIM_MIGRATION_CHECKS_H

#include <jansson.h>

#include "actions/storage/disk_list.h"
#include "actions/vm/migration/migration.h"

/* Is it the image that a disk writes to from the next start on? */
bool migration_is_top_image(const struct vm_need *need);
/* Removes the disks with these labels from the description, and returns a hash of their images. */
uint64_t migration_leave_out(struct vm_seen *vm, const char *labels);

/*
 * What a machine takes on its target: {"memory": BYTES, "space": {STORAGE: BYTES}}. An evacuation
 * adds these up, and passes the sum for the machines before this one as `promised`, which may be
 * NULL.
 */
json_t *migration_demand(const struct engine_view *view, const struct vm_row *row,
                         const struct disk_list *disks, const char *memo);

/*
 * The words after `departs UUID` and `receives UUID`. They point to static memory and into `disks`.
 * Both return the number of words.
 */
#define MIGRATION_DEPARTURE_WORDS 3
#define MIGRATION_ARRIVAL_WORDS (3 + DISKS_MAX)
uint32_t migration_departure_words(const struct engine_view *view, const char *memo,
                                   const char *out[MIGRATION_DEPARTURE_WORDS]);
uint32_t migration_arrival_words(const struct engine_view *view, const char *memo,
                                 const struct disk_list *disks, const json_t *promised,
                                 const char *out[MIGRATION_ARRIVAL_WORDS]);

/* The source's hash of the devices that its running guest had when it was checked, or "0". */
#define MIGRATION_HASH_SIZE 17
void migration_devices_hash(const char *memo, char out[MIGRATION_HASH_SIZE]);

/* Judges the answer to `departs`, and notes in the memo what the target has to match. */
bool migration_can_depart(const struct engine_view *view, const struct vm_row *row,
                          struct bytes answer, char *memo, struct step_why *why);
/* Has the target room for the disks, by the sizes in that answer? */
bool migration_has_room(const struct engine_view *view, const struct disk_list *disks,
                        const char *memo, const json_t *promised, struct step_why *why);
/* Judges the answer to `receives`. STEP_WAIT: the target has not observed a storage yet. */
enum step_verdict migration_can_arrive(const struct engine_view *view, node_id target,
                                       struct bytes answer, const char *memo, struct step_why *why);

#endif
