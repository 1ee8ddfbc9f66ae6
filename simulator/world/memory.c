#include "simulator/world/memory.h"

#include <assert.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

void *memory_reserve(size_t size)
{
	void *memory = mmap(NULL, size, PROT_READ | PROT_WRITE,
	                    MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
	assert(memory != MAP_FAILED);
	return memory;
}

void memory_clear(void *whole, size_t size)
{
	size_t page = (size_t)sysconf(_SC_PAGESIZE), pages = (size + page - 1) / page;
	unsigned char *there = malloc(pages);
	char *memory = whole;
	int failed = there == NULL || mincore(memory, size, there);
	for (size_t i = 0, from; !failed && i < pages;) {
		bool used = there[i] & 1;
		for (from = i++; i < pages && (there[i] & 1) == used;)
			i++;
		if (used)
			memset(memory + from * page, 0, (i - from) * page);
		else
			failed = madvise(memory + from * page, (i - from) * page, MADV_DONTNEED);
	}
	assert(!failed);
	free(there);
}
