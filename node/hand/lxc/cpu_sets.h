/*
 * cpu_sets.h: binds each container to as many CPUs as it may use. Programs size their workers by
 * the CPUs that they see, which a quota does not change.
 */
#ifndef ESSAIM_LXC_CPU_SETS_H
#define ESSAIM_LXC_CPU_SETS_H

#include <sched.h>
#include <stddef.h>

struct cpu_share {
	unsigned wanted;
	cpu_set_t cpus;
};

/* Afterwards the numbers of guests on two CPUs differ by at most one. None moves without need. */
void cpu_sets_spread(struct cpu_share *guests, size_t count, const cpu_set_t *usable);
/* Applies that to this host's containers. One without the cpuset controller has only its quota. */
void cpu_sets_balance(void);

#endif
