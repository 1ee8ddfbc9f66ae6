#include "node/observe/bridges.h"

#include <stdio.h>
#include <stdlib.h>

#include "node/net/host_links.h"

static void list_bridges(const struct host_links *links, char out[VM_HOST_BRIDGES_MAX + 1])
{
	size_t used = (size_t)snprintf(out, VM_HOST_BRIDGES_MAX + 1, " ");
	for (size_t i = 0; i < links->count && used <= VM_HOST_BRIDGES_MAX; i++) {
		const struct host_link *link = &links->list[i];
		if (!link->ours && (link->kind == LINK_BRIDGE || link->kind == LINK_OPEN_VSWITCH))
			used += (size_t)snprintf(out + used, VM_HOST_BRIDGES_MAX + 1 - used, "%s ",
			                         link->name);
	}
	if (used > VM_HOST_BRIDGES_MAX)
		out[0] = '\0';
}

void bridges_see(struct vm_head *head)
{
	struct host_links links = {0};
	head->bridges[0] = head->uplinks[0] = '\0';
	if (host_links_read(0, &links) == 0) {
		list_bridges(&links, head->bridges);
		uplinks_report(&links, head->uplinks);
	}
	free(links.list);
}
