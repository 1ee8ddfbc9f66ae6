/*
 * Replaces node/hand/lxc/limits.c in the net cases, whose machine may have its controllers in
 * cgroup v1. The lab checks the limits.
 */
#include "node/hand/lxc/lxc.h"

int limits_write(const struct container_definition *definition, const char *cgroup, FILE *config)
{
	fputs("lxc.apparmor.profile = generated\n", config); /* Ours is not installed. */
	return VIRT_DONE;
}
