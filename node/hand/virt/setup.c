#include "node/hand/virt/setup.h"

#include <string.h>

int virt_setup(virConnectPtr libvirt, int argc, char **argv)
{
	if (argc == 8 && strcmp(argv[1], "compose") == 0)
		return virt_compose(libvirt, argv + 2);
	return -1;
}
