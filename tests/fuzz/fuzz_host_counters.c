/*
 * Any text in the files of /proc gives a usage without negative numbers.
 */
#include "tests/fuzz/fuzz.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "node/observe/host_counters.h"

static const char *const names[] = {"stat", "meminfo", "loadavg", "net", "dev", NULL};
static char proc[] = "/tmp/essaim-fuzz-XXXXXX";
static int folder = -1, contents = -1;

static void remove_folder(void)
{
	for (const char *const *name = names; *name != NULL; name++)
		unlinkat(folder, *name, 0);
	rmdir(proc);
}

/* All its files are links to one file in memory. */
static void make_folder(void)
{
	char target[32];
	contents = memfd_create("proc", MFD_CLOEXEC);
	folder = mkdtemp(proc) != NULL ? open(proc, O_DIRECTORY | O_CLOEXEC) : -1;
	atexit(remove_folder);
	snprintf(target, sizeof target, "/proc/self/fd/%d", contents);
	for (const char *const *name = names; *name != NULL; name++) {
		if (symlinkat(strcmp(*name, "net") == 0 ? "." : target, folder, *name) < 0)
			abort();
	}
}

static struct host_counters counters_of(const uint8_t *data, size_t size, instant at)
{
	struct host_link card = {.name = "eth0", .index = 2, .kind = LINK_ETHERNET};
	if (folder < 0)
		make_folder();
	if (ftruncate(contents, (off_t)size) < 0 || pwrite(contents, data, size, 0) < 0)
		abort();
	return host_counters_read(proc, &(struct host_links){.list = &card, .count = 1}, at);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	size_t half = size / 2;
	struct host_counters before = counters_of(data, half, 0);
	struct host_counters now = counters_of(data + half, size - half, SECOND);
	json_t *usage = host_counters_usage(&before, &now), *value;
	const char *key;
	json_object_foreach(usage, key, value)
	{
		if (json_real_value(value) < 0)
			abort();
	}
	json_decref(usage);
	return 0;
}
