/*
 * limits.c: a container's limits of memory and processor time, and its AppArmor profile. It does
 * not start without them, unless the host's kernel has no AppArmor.
 */
#include <unistd.h>

#include "node/hand/lxc/lxc.h"

#define PERIOD_US 100000ULL /* the kernel's default */

static bool has_control(const char *cgroup, const char *name)
{
	char path[PATH_MAX];
	say(path, sizeof path, "%s/%s", cgroup, name);
	return access(path, F_OK) == 0;
}

int limits_write(const struct container_definition *definition, const char *cgroup, FILE *config)
{
	if (!has_control(cgroup, "memory.max") || !has_control(cgroup, "cpu.max"))
		return virt_fail(VIRT_REFUSED,
		                 "its host lacks the cgroup controller for memory or CPU "
		                 "limits\tcat " CGROUP_ROOT "/cgroup.controllers");
	fputs("lxc.apparmor.profile = lxc-essaim\n", config);
	fprintf(config, "lxc.cgroup2.memory.max = %llu\n",
	        (unsigned long long)definition->memory_bytes);
	if (has_control(cgroup, "memory.swap.max"))
		fputs("lxc.cgroup2.memory.swap.max = 0\n", config);
	fprintf(config, "lxc.cgroup2.cpu.max = %llu %llu\n", definition->cpus * PERIOD_US,
	        PERIOD_US);
	return VIRT_DONE;
}
