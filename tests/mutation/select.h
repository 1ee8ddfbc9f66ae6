/*
 * select.h: included first in every file that mutants.py has rewritten.
 *
 * ESSAIM_MUTANT is the number of the active mutant. ESSAIM_MUTANTS_REACHED names a file of
 * MUTANTS_MAX bytes, in which a run marks each mutant that would have changed a value. No other
 * mutant can fail that run.
 */
#ifndef ESSAIM_MUTATION_SELECT_H
#define ESSAIM_MUTATION_SELECT_H

#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>

#define MUTANTS_MAX 32768

static long mutant_selected = -1;
static bool *mutants_reached;

__attribute__((constructor)) static void mutant_select(void)
{
	const char *number = getenv("ESSAIM_MUTANT");
	const char *path = getenv("ESSAIM_MUTANTS_REACHED");
	if (number != NULL)
		mutant_selected = strtol(number, NULL, 10);
	if (path != NULL)
		mutants_reached =
		    mmap(NULL, MUTANTS_MAX, PROT_WRITE, MAP_SHARED, open(path, O_RDWR), 0);
}

static inline bool mutant_is_active(long number)
{
	if (mutants_reached != NULL)
		mutants_reached[number] = true;
	return number == mutant_selected;
}

/* Three consecutive mutants force the condition to false, force it to true, and negate it. */
static inline bool mutant_condition(long number, bool value)
{
	return value != (mutant_is_active(number + !value) || mutant_is_active(number + 2));
}

#define MUTANT_CONDITION(number, condition) mutant_condition(number, condition)
#define MUTANT_OPERAND(number, other, operand) (mutant_is_active(number) ? (other) : (operand))
#define MUTANT_WRITE(number, call) (mutant_is_active(number) ? (void)0 : (void)(call))

#endif
