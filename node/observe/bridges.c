#include "node/observe/bridges.h"

#include <linux/ethtool.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

/* Who drives it says what it is; /sys may be another namespace's. */
static bool is_bridge(int fd, const char *name)
{
	struct ethtool_drvinfo info = {.cmd = ETHTOOL_GDRVINFO};
	struct ifreq request = {.ifr_data = (void *)&info};
	snprintf(request.ifr_name, sizeof request.ifr_name, "%s", name);
	return ioctl(fd, SIOCETHTOOL, &request) == 0 &&
	       (strcmp(info.driver, "bridge") == 0 || strcmp(info.driver, "openvswitch") == 0);
}

void bridges_see(char out[VM_HOST_BRIDGES_MAX + 1])
{
	struct if_nameindex *list = if_nameindex();
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	size_t used = 1;
	strcpy(out, " ");
	for (const struct if_nameindex *at = list; fd >= 0 && at != NULL && at->if_name != NULL; at++) {
		if (is_bridge(fd, at->if_name) && used <= VM_HOST_BRIDGES_MAX)
			used += (size_t)snprintf(out + used, VM_HOST_BRIDGES_MAX + 1 - used, "%s ", at->if_name);
	}
	if (list == NULL || fd < 0 || used > VM_HOST_BRIDGES_MAX)
		out[0] = '\0';
	if (list != NULL)
		if_freenameindex(list);
	if (fd >= 0)
		close(fd);
}
