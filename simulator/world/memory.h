/*
 * memory.h: large memory of which a life uses a few pages.
 */
#ifndef ESSAIM_MEMORY_H
#define ESSAIM_MEMORY_H

#include <stddef.h>

/* Zeroed, and not touched; given back by munmap. */
void *memory_reserve(size_t size);
/*
 * Zeroes it all. To clear the pages that were used costs less than new ones from the kernel, to which only what
 * lies between them is given back.
 */
void memory_clear(void *memory, size_t size);

#endif
