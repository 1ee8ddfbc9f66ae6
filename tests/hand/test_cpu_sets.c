/*
 * Containers start and stop at random, on hosts with random CPUs.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "node/hand/lxc/cpu_sets.h"

enum { CPUS = 12, GUESTS = 10, SEEDS = 20, STEPS = 30, WANTED_MAX = 8 };

static void assert_even(const struct cpu_share *guests, size_t count, const cpu_set_t *usable)
{
	unsigned least = GUESTS, most = 0, all = (unsigned)CPU_COUNT(usable);
	for (size_t i = 0; i < count; i++)
		assert_int_equal(CPU_COUNT(&guests[i].cpus),
		                 guests[i].wanted < all ? guests[i].wanted : all);
	for (size_t cpu = 0; cpu < CPUS; cpu++) {
		unsigned load = 0;
		for (size_t i = 0; i < count; i++)
			load += CPU_ISSET(cpu, &guests[i].cpus) ? 1 : 0;
		assert_true(load == 0 || CPU_ISSET(cpu, usable));
		least = CPU_ISSET(cpu, usable) && load < least ? load : least;
		most = load > most ? load : most;
	}
	assert_true(most <= least + 1);
}

static void run_seed(unsigned seed)
{
	struct cpu_share guests[GUESTS] = {0}, before[GUESTS];
	cpu_set_t usable = {0};
	size_t count = 0;
	for (int i = 0; i < CPUS; i++)
		CPU_SET((size_t)rand_r(&seed) % CPUS, &usable);
	for (int step = 0; step < STEPS; step++) {
		size_t slot = (size_t)rand_r(&seed) % GUESTS, unmoved = slot < count ? 0 : count;
		memcpy(before, guests, sizeof before);
		if (slot < count)
			guests[slot] = guests[--count];
		else
			guests[count++] =
			    (struct cpu_share){.wanted = 1 + (unsigned)rand_r(&seed) % WANTED_MAX};
		cpu_sets_spread(guests, count, &usable);
		assert_even(guests, count, &usable);
		for (size_t i = 0; i < unmoved; i++)
			assert_true(CPU_EQUAL(&before[i].cpus, &guests[i].cpus));
	}
}

static void the_load_stays_even_and_a_start_moves_nobody(void **state)
{
	for (unsigned seed = 1; seed <= SEEDS; seed++)
		run_seed(seed);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(the_load_stays_even_and_a_start_moves_nobody)};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
