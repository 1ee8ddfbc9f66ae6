/*
 * setup.h: the commands of essaim-virt that prepare a machine's definition and disks.
 *
 *     compose NAME MEMORY CPUS DISK ISO BRIDGE [MORE]
 *         Prints the XML of a new machine for this host. MEMORY is in bytes; ISO and BRIDGE may be
 *         empty. MORE is a JSON object: "disks" and "isos" (further paths), "network", "uefi",
 *         "tpm", "image" with the "size" that it must fit into, "add" (edit/edit.h), and
 *         "settings" with the options of vm_options.inc.
 *     drives UUID [PATH...]
 *         Prints the machine's XML with these files in its CD drives and the other drives empty.
 *         The PATH "none" leaves its drive empty.
 *     media UUID
 *         Like `define`, but first gives a running guest the CDs of the new definition.
 *     image SOURCE VOLUME
 *         Writes an image into a new volume, and prints lines "progress DONE TOTAL".
 */
#ifndef ESSAIM_VIRT_SETUP_H
#define ESSAIM_VIRT_SETUP_H

#include <jansson.h>
#include <libxml/tree.h>
#include <limits.h>

#include "actions/vm/definition/disk_image.h"
#include "node/hand/virt/virt.h"

/* The functions below return an exit code, and explain a failure on stderr. */

int virt_compose_more(virConnectPtr libvirt, char **words, const json_t *more);
/* The same with MORE as text in words[6]. */
int virt_compose_json(virConnectPtr libvirt, char **words);
/* `paths` ends with NULL. */
int virt_drives(virDomainPtr domain, char **paths);
int cd_drives_load(xmlDocPtr document, const char *const *paths, bool running);
int virt_change_media(virDomainPtr domain, const char *xml);
int virt_write_image(const char *source, const char *volume);

/* Checks that an image can be written into a volume of `room_bytes`. */
int virt_check_image(const char *source, uint64_t room_bytes, char out_path[PATH_MAX],
                     struct disk_image *out);

/* A path for the UEFI variables of a new machine, at which this host has no file. */
void virt_new_nvram_path(const char *name, char out[PATH_MAX]);

#define VIRT_CD "the CD image"

#endif
