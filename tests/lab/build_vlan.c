/*
 * build_vlan.c: builds the bridge of one VLAN in a small lab machine, which has no libvirt or LXC.
 */
#include "node/hand/network/vlan_build.h"

int main(int argc, char **argv)
{
	return argc == 2 ? vlan_build(argv[1]) : 2;
}
