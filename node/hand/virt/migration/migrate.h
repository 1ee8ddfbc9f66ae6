/*
 * migrate.h: the words of essaim-virt for `vm migrate`. Each takes the machine's UUID first.
 *
 *     departs LABELS live|offline [media]
 *                                   can it leave? Its description, a line with its platform and
 *                                   those disks' capacity and allocation, and a line GUEST
 *     receives LABELS PLATFORM [OPTIONS] [NEW-FILE]... [vlans]
 *                                   could the definition on stdin run here, given those disks?
 *                                   "vlans" also builds the bridges of its VLANs.
 *     migrate TAG NODE RATE resume|place|hold DIGEST DEVICES
 *             [LABEL file|block|stack raw|qcow2 thin|full PATH]...
 *                                   "place" resumes the guest only after `vm hand-over`
 *     sent TAG, received            the source's and the target's state (migration_recovery.h);
 *                                   a second line "paused" if the guest was suspended meanwhile
 *     thaw, yield                   resume or stop a frozen source
 *     proceed                       resume a complete target, then as `received`
 *     discard paused|any            stop and undefine the target's copy
 *     vacate DIGEST                 undefine the source's copy unless it was edited, and forget the
 *                                   hand-over
 *
 * The first two print their objections on stdout. A platform is MACHINE,CPU[,+FEATURE|,-FEATURE]...
 * where CPU is a model, =HASH for the host's own processor, or empty if it does not matter.
 * GUEST is a JSON object: "media", and for a live migration "running"; see below. DEVICES is the
 * hash in "running", or 0.
 * OPTIONS is a JSON object: "live", "guest" (the line of `departs`), "promised" (the bytes of
 * memory that other machines are about to take) and "folders" (the bytes that each must hold).
 */
#ifndef ESSAIM_VIRT_MIGRATE_H
#define ESSAIM_VIRT_MIGRATE_H

#include <jansson.h>
#include <libxml/tree.h>

#include "actions/vm/migration/migration.h"
#include "node/hand/virt/virt.h"

/* migrate.c */
struct guest;
typedef int migrate_word(struct guest *r);
migrate_word migrate_sent, migrate_thaw, migrate_yield, migrate_vacate, migrate_received,
    migrate_proceed, migrate_discard;
/* Reads the guest's state, and runs one of these words. `domain` may be NULL. */
int migrate_settle(migrate_word *word, virConnectPtr libvirt, const struct vm_uuid *uuid,
                   virDomainPtr domain, char **words);

/* migrate_check.c */
int virt_departs(virDomainPtr domain, char **words);
int virt_receives(virConnectPtr libvirt, const struct vm_uuid *uuid, char **words);
/* Is it a writable file that stays where it is? */
bool migrate_is_shared_file(const struct vm_need *need, const char *labels);
/* Was the guest paused because a disk is full, or for another I/O error? */
bool migrate_has_io_error(virDomainPtr domain);

/* migrate_media.c: the CD images of a machine, as a JSON array of [PATH, HASH, OPTIONAL]. */
json_t *media_list(virDomainPtr domain, const struct vm_seen *vm, bool live);
int media_check(const json_t *media, const char *machine);
/* `describe UUID media`: its description, and a line with its CD images if it has any. */
int virt_describe_with_media(virConnectPtr libvirt, const struct vm_uuid *uuid);
/* Checks the CD images of such a line for the definition `xml`. */
int virt_has_media(const char *line, const char *xml);

/*
 * migrate_running.c: a new JSON object, or NULL if libvirt fails. It has "needs" ([KIND, SOURCE] of
 * what the definition in `vm` does not need), "screens" (screens.h), "memory" and "devices".
 */
json_t *running_describe(virDomainPtr domain, const struct vm_seen *vm);
int running_build_vlans(const json_t *running);
int running_check(virConnectPtr libvirt, const json_t *running, const char *machine);
/* Changes with the files, CDs and networks that the guest uses. 0: libvirt does not say. */
uint64_t running_devices_hash(virDomainPtr domain);

/* migrate_platform.c */
void platform_describe(virConnectPtr libvirt, xmlDocPtr domain, bool with_cpu,
                       char out[MIGRATION_PLATFORM_SIZE]);
int platform_check(virConnectPtr libvirt, xmlDocPtr domain, const char *platform);
/* For an incoming guest libvirt needs the file of its UEFI variables, or a template for it. */
int platform_check_variables(virConnectPtr libvirt, xmlDocPtr domain);

/* migrate_transfer.c */
int virt_transfer(virDomainPtr domain, char **words);
/* Is its definition known to have another digest? */
bool migrate_was_edited(virDomainPtr domain, uint64_t digest);
void migrate_remove_sockets(virDomainPtr domain);

/* migrate_record.c: the source's durable record that the target has taken the guest over. */
enum handover { HANDOVER_UNREADABLE, HANDOVER_NONE, HANDOVER_DONE, HANDOVER_SUSPENDED };
bool handover_record(virDomainPtr domain, const char *tag, bool suspended);
enum handover handover_read(const struct vm_uuid *uuid, const char *tag);
void handover_forget(const struct vm_uuid *uuid);

#endif
