/*
 * cpu_spread.c: chooses the CPUs of each container.
 */

#include "node/hand/lxc/cpu_sets.h"

#define NO_CPU ((size_t)CPU_SETSIZE)

/* `load` counts the other guests on each CPU. Among equals, one that the guest `had` wins. */
static size_t least_used(const unsigned *load, const cpu_set_t *among, const cpu_set_t *had)
{
	size_t best = NO_CPU;
	for (size_t cpu = 0; cpu < CPU_SETSIZE; cpu++) {
		if (CPU_ISSET(cpu, among) &&
		    (best == NO_CPU || load[cpu] < load[best] ||
		     (load[cpu] == load[best] && CPU_ISSET(cpu, had) && !CPU_ISSET(best, had))))
			best = cpu;
	}
	return best;
}

/* Returns whether its CPUs have changed. */
static bool place(struct cpu_share *guest, unsigned *load, const cpu_set_t *usable)
{
	cpu_set_t had = guest->cpus, left = *usable;
	for (size_t cpu = 0; cpu < CPU_SETSIZE; cpu++)
		load[cpu] -= CPU_ISSET(cpu, &had) ? 1 : 0;
	CPU_ZERO(&guest->cpus);
	for (unsigned i = 0; i < guest->wanted; i++) {
		size_t cpu = least_used(load, &left, &had);
		if (cpu == NO_CPU)
			break;
		CPU_CLR(cpu, &left);
		CPU_SET(cpu, &guest->cpus);
		load[cpu]++;
	}
	return !CPU_EQUAL(&had, &guest->cpus);
}

void cpu_sets_spread(struct cpu_share *guests, size_t count, const cpu_set_t *usable)
{
	unsigned load[CPU_SETSIZE] = {0};
	for (size_t i = 0; i < count; i++) {
		for (size_t cpu = 0; cpu < CPU_SETSIZE; cpu++)
			load[cpu] += CPU_ISSET(cpu, &guests[i].cpus) ? 1 : 0;
	}
	/* This ends, because each move after the first round makes the load more even. */
	for (bool moved = true; moved;) {
		moved = false;
		for (size_t i = 0; i < count; i++)
			moved = place(&guests[i], load, usable) || moved;
	}
}
