/*
 * vm_definition.h: what libvirt's XML says of a virtual machine, as far as essaim needs it: who it is, what it
 * takes of its host, which disks and bridges. Everything else is libvirt's: the XML is kept whole.
 */
#ifndef ESSAIM_VM_DEFINITION_H
#define ESSAIM_VM_DEFINITION_H

#include "proto/records/vm.h"

struct vm_definition {
	struct vm_seen vm; /* state and the like are not its matter */
	bool has_uuid;
	uint64_t current_memory; /* bytes that it starts with; 0: all of vm.memory */
	uint32_t current_cpus;   /* likewise */
	bool huge_pages;
	uint32_t disk_count;     /* all of them; those beyond VM_LISTED_DISKS_MAX are not in `vm` */
	bool too_long;           /* a name or a disk's path is longer than we keep */
	size_t inside;           /* offset behind <domain …>: an element may be put there */
	char network_name[VM_PATH_MAX + 1], network_secret[VM_PATH_MAX + 1]; /* of the last disk */
};

/* NULL, or what is wrong with it: "it is no definition of a machine: …". */
const char *vm_definition_read(struct bytes xml, struct vm_definition *out);

/* The same with `<uuid>` in it, if it had none. 0: it does not fit. */
size_t vm_definition_whole(struct bytes xml, const struct vm_definition *read, const struct vm_uuid *uuid, char *out,
                           size_t room);

/* Cuts off the line of JSON that follows a new container's definition, and returns it. Empty: it has none. */
struct bytes vm_definition_take_settings(struct bytes *xml);

/* The same with another name, a legal one. 0: it has not just one, or it does not fit. */
size_t vm_definition_renamed(struct bytes xml, const char *name, char *out, size_t room);

#endif
