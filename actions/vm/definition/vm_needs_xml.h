/*
 * vm_needs_xml.h: reads what a machine needs from libvirt's XML of a domain or of a snapshot.
 */
#ifndef ESSAIM_VM_NEEDS_XML_H
#define ESSAIM_VM_NEEDS_XML_H

#include "proto/records/vm_needs.h"

/* Where libvirt keeps state if the definition names no path. */
#define VM_NVRAM_FOLDER "/var/lib/libvirt/qemu/nvram"
#define VM_NVRAM_PATH VM_NVRAM_FOLDER "/%s_VARS.fd"
#define VM_TPM_FOLDER "/var/lib/libvirt/swtpm"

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
