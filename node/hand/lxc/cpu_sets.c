#include "node/hand/lxc/cpu_sets.h"

#include <fcntl.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "node/hand/lxc/lxc.h"

#define LIST_SIZE (CPU_SETSIZE * sizeof "1023,")

/* The kernel prints a list such as "0-2,5". */
static bool read_cpus(const char *path, cpu_set_t *out)
{
	char text[LIST_SIZE];
	if (!file_read(path, text, sizeof text))
		return false;
	CPU_ZERO(out);
	for (char *at = text; *at >= '0' && *at <= '9'; at += *at == ',') {
		size_t cpu = strtoul(at, &at, 10),
		       last = *at == '-' ? strtoul(at + 1, &at, 10) : cpu;
		for (; cpu <= last && cpu < CPU_SETSIZE; cpu++)
			CPU_SET(cpu, out);
	}
	return true;
}

static void write_cpus(const char *path, const cpu_set_t *cpus)
{
	char text[LIST_SIZE] = "";
	for (size_t cpu = 0; cpu < CPU_SETSIZE; cpu++) {
		size_t used = strlen(text);
		if (CPU_ISSET(cpu, cpus))
			say(text + used, sizeof text - used, "%s%zu", used > 0 ? "," : "", cpu);
	}
	file_write(path, text);
}

/* The affinity of init leaves out the CPUs that isolcpus or CPUAffinity reserve. */
static bool find_usable(cpu_set_t *out)
{
	cpu_set_t of_init;
	if (sched_getaffinity(0, sizeof *out, out) < 0 ||
	    sched_getaffinity(1, sizeof of_init, &of_init) < 0)
		return false;
	CPU_AND(out, out, &of_init);
	return CPU_COUNT(out) > 0;
}

static void balance_runs(const glob_t *records, const cpu_set_t *usable)
{
	struct cpu_share *guests = calloc(records->gl_pathc, sizeof *guests);
	char (*paths)[PATH_MAX] = calloc(records->gl_pathc, sizeof *paths);
	size_t count = 0;
	for (size_t i = 0; guests != NULL && paths != NULL && i < records->gl_pathc; i++) {
		char uuid[VM_UUID_TEXT];
		struct run_record record;
		say(uuid, sizeof uuid, "%.*s", VM_UUID_TEXT - 1,
		    records->gl_pathv[i] + strlen(RUN_FOLDER "/"));
		if (!run_record_read(uuid, &record))
			continue;
		say(paths[count], PATH_MAX, "%s/cpuset.cpus", record.cgroup);
		if (read_cpus(paths[count], &guests[count].cpus))
			guests[count++].wanted = record.cpus;
	}
	cpu_sets_spread(guests, count, usable);
	for (size_t i = 0; i < count; i++)
		write_cpus(paths[i], &guests[i].cpus);
	free(paths);
	free(guests);
}

void cpu_sets_balance(void)
{
	glob_t records = {0};
	cpu_set_t usable;
	int lock = open(RUN_FOLDER "/cpu-sets", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (lock < 0)
		return;
	if (flock(lock, LOCK_EX) == 0 && find_usable(&usable) &&
	    glob(RUN_FOLDER "/*" RUN_RECORD, 0, NULL, &records) == 0)
		balance_runs(&records, &usable);
	globfree(&records);
	close(lock);
}
