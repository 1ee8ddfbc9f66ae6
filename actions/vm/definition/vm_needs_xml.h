/*
 * vm_needs_xml.h: reads what a machine needs from libvirt's XML of a domain or of a snapshot.
 */
#ifndef ESSAIM_VM_NEEDS_XML_H
#define ESSAIM_VM_NEEDS_XML_H

#include "proto/records/vm_needs.h"

/* Where libvirt keeps state if the definition names no path. */
#define VM_QEMU_FOLDER "/var/lib/libvirt/qemu"
#define VM_NVRAM_FOLDER VM_QEMU_FOLDER "/nvram"
#define VM_NVRAM_PATH VM_NVRAM_FOLDER "/%s_VARS.fd"
/* Of a new machine, with a random number: another host, or a kept state, may have a namesake. */
#define VM_NEW_NVRAM_PATH VM_NVRAM_FOLDER "/%s_VARS.%08x.fd"
/* Beside absent UEFI variables or TPM state: a revert has removed them, so other copies are
 * outdated. */
#define VM_RESET_SUFFIX ".essaim-reset"
#define VM_TPM_FOLDER "/var/lib/libvirt/swtpm"
/* Files of ours, by UUID: a deleted machine's definition, and snapshots during a migration. */
#define VM_ARCHIVE_PREFIX VM_QEMU_FOLDER "/essaim-definition-"
#define VM_ARCHIVE_PATH VM_ARCHIVE_PREFIX "%s.xml"
#define CONTAINER_FOLDER "/var/lib/essaim-lxc"
#define CONTAINER_ARCHIVE_PATH CONTAINER_FOLDER "/essaim-definition-%s.xml"
#define VM_PARKED_PATH "/var/lib/libvirt/qemu/essaim-snapshots-%s.json"

#define VM_SEED_SERIAL "cloud-init" /* marks the disk with a machine's cloud-init data */
#define VM_MAC_FORMAT "52:54:00:%02x:%02x:%02x"
#define VM_DISK_BUSES ",virtio,scsi,sata,ide,"
#define VM_CARD_MODELS ",virtio,e1000,e1000e,rtl8139,vmxnet3,"
#define VM_DESCRIPTION_MAX 2000
#define VM_SPARE_PORTS 8 /* of a new PCI Express machine */

struct written_need {
	struct vm_need need;
	const char *format;  /* of a disk image; "raw" for everything else */
	bool backing_listed; /* the XML says what lies below this image, which overrides its header
	                      */
};

/* `found` must not call vm_needs_walk. XML that cannot be read yields a NEED_UNKNOWN. */
typedef void vm_need_found(void *context, const struct written_need *written);
void vm_needs_walk(struct bytes xml, vm_need_found *found, void *context);

/* The same as a list. */
void vm_needs_written(struct bytes xml, struct vm_needs *out);

#endif
