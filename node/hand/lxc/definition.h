/*
 * definition.h: a container's definition. It is a small part of libvirt's XML, so the code that
 * reads and edits the definitions of virtual machines serves it too.
 */
#ifndef ESSAIM_LXC_DEFINITION_H
#define ESSAIM_LXC_DEFINITION_H

#include "actions/vm/attachments/attachment.h"
#include "proto/records/vm.h"

#define CONTAINER_MEMORY_MIN ((uint64_t)16 << 20)
#define CONTAINER_CPUS_MAX 4096
#define CONTAINER_DESCRIPTION_MAX 500 /* below XML_VALUE_MAX, so that a cut text is noticed */
#define CONTAINER_RUN_FOLDER "/run/essaim-lxc"
#define CONTAINER_DISK "root" /* the target of its disk */

struct container_card {
	char bridge[VM_BRIDGE_MAX + 1], mac[18];
	char name[sizeof "eth0"]; /* in the guest; a definition without it counts from eth0 */
};

struct container_definition {
	struct vm_uuid uuid;
	char name[VM_NAME_MAX + 1], disk[VM_PATH_MAX + 1];
	char description[CONTAINER_DESCRIPTION_MAX + 1];
	uint64_t memory_bytes;
	uint32_t cpus, card_count;
	struct container_card cards[VM_BRIDGES_MAX];
	struct attachments attachments;
};

/*
 * Returns NULL, or what is wrong. It refuses what it would otherwise ignore, and values that are
 * not safe in LXC's configuration.
 */
const char *container_definition_read(struct bytes xml, struct container_definition *out);
/* The caller frees the result, which is NULL without memory. */
char *container_definition_write(const struct container_definition *definition);

#endif
