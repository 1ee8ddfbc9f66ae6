/*
 * edit.h: the commands of essaim-virt that change an existing machine.
 *
 * A DEVICE is a JSON object: {"disk": PATH, "bus", "replicated", "seed", "tag"}, or {"bridge" or
 * "network": NAME, "vlan", "model", "mac"}. An ID is a disk's target or source, or a MAC address.
 *
 * These change nothing:
 *
 *     edit UUID JSON       prints the definition with the changes of edit_settings
 *     try UUID JSON        prints the reasons against {"add": DEVICE} or {"remove": ID}
 *     usage [UUID]         prints the addresses and resource use of the running guests (usage.c)
 *
 * These can be repeated:
 *
 *     attach UUID DEVICE   adds it to the definition, and prints the machine as `describe` does
 *     detach UUID ID       removes it from the definition, and prints the same
 *     plug UUID ID         gives the running guest that device of the definition. Prints "qcow2"
 *                          if the disk begins like such an image
 *     unplug UUID ID       asks the guest to release it. Prints the reason if it still has it
 *     archive UUID         writes the definition to the file VM_ARCHIVE_PATH
 *
 * So can these. A DISK is the four words LABEL file|block|stack raw|qcow2 PATH.
 *
 *     mirror UUID RATE DISK...
 *         starts copies to existing disks, and waits until they are in step. Stdin is their
 *         list for `essaim-copy space`
 *     switch UUID resume|hold DISK...
 *         pauses the guest and moves it to the copies. Prints "partial" if only some have moved
 *     unmirror UUID resume|hold DISK...
 *         stops the copies. Refused once the guest uses one
 *     repoint UUID DISK...
 *         changes the definition to these disks
 *     park UUID TAG DISK...
 *         moves libvirt's records of the snapshots to VM_PARKED_PATH
 *     unpark UUID TAG old|new|drop
 *         restores them, with the old or the new disks, or deletes the file
 */
#ifndef ESSAIM_VIRT_EDIT_H
#define ESSAIM_VIRT_EDIT_H

#include <jansson.h>

#include "actions/vm/definition/disk_rewrite.h"
#include "node/hand/virt/edit/guest_xml.h"
#include "node/hand/virt/virt.h"

/* Of the running guest if `live`, else of its next start. NULL: libvirt says why. */
xmlDocPtr definition_read(virDomainPtr domain, bool live);
/* Both return an exit code. */
int definition_print(xmlDocPtr document);
int definition_save(virDomainPtr domain, xmlDocPtr document);

int edit_archive(virDomainPtr domain);

/* The other functions return an exit code and explain a failure on stderr. `words` follow UUID. */

int edit_read_disks(char **words, struct disk_changes *out);

/* ---- settings.c ---- */

/*
 * The keys are those of vm_options.inc, "isos" with a list of paths, and "clone" with a new name.
 * "add" is a list of devices.
 */
int edit_settings(virDomainPtr domain, char **words);
/* The same for the clone of a snapshot, whose definition libvirt does not have. */
int edit_draft(const char *xml, const char *json);
/* Writes the options among `values`, and checks them against this host. */
int settings_apply(virConnectPtr libvirt, xmlDocPtr document, const json_t *values);
/* Refuses a definition that libvirt would not start, unless that is also true of `before`. */
int settings_check_start(virConnectPtr libvirt, const char *before, xmlDocPtr document);
/* Refuses a number of CPUs with which libvirt would not start it, though it would with one. */
int settings_check_cpus(virConnectPtr libvirt, xmlDocPtr document, uint32_t count);

/* ---- clone.c ---- */

void edit_identity(xmlDocPtr document, const char *name, bool keeps_seed);

/* ---- hotplug.c ---- */

int edit_try(virDomainPtr domain, char **words);
int edit_attach(virDomainPtr domain, char **words);
int edit_detach(virDomainPtr domain, char **words);
int edit_plug(virDomainPtr domain, char **words);
int edit_unplug(virDomainPtr domain, char **words);

/* ---- mirror.c ---- */

int edit_mirror(virDomainPtr domain, char **words);
int edit_switch(virDomainPtr domain, char **words);
int edit_unmirror(virDomainPtr domain, char **words);
int edit_repoint(virDomainPtr domain, char **words);

/* ---- snapshots.c ---- */

int edit_park(virDomainPtr domain, char **words);
int edit_unpark(virDomainPtr domain, char **words);
int snapshots_drop(const char *uuid);
/* Refuses snapshots that a copy of these disks would break. */
int snapshots_check(virDomainPtr domain, const char *labels);

/* ---- ../usage.c, hardware.c ---- */

/* `uuid` may be NULL. */
int virt_usage(virConnectPtr libvirt, const char *uuid);
/* A new reference: the cards, the settings and the pending changes. NULL: libvirt says why. */
json_t *hardware_describe(virDomainPtr domain);

#endif
