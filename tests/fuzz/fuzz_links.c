/*
 * Any netlink datagram gives links that can be reported and examined.
 */
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>

#include "node/net/host_links.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char report[VM_HOST_BRIDGES_MAX + 1];
	struct host_links links = {0};
	struct vlan vlan;
	host_links_parse((struct bytes){data, size}, 0, &links);
	host_links_parse((struct bytes){data, size}, 1, &links);
	uplinks_report(&links, report);
	for (uint32_t index = 0; vlan_next_in_use(&links, &index, &vlan);)
		vlan_is_connected(&links, &vlan);
	free(links.list);
	return 0;
}
