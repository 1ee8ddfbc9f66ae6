/*
 * vm_resize.h: another size of memory or another number of processors in libvirt's XML, and nothing else of it changed.
 *
 * Each is one number there, as long as nobody has asked for more: NUMA cells, room to plug something in, memory or processors
 * that are not there at first. Then it is not guessed what somebody wants, but refused: libvirt's own
 * XML can say it. A CPU topology is adjusted.
 */
#ifndef ESSAIM_VM_RESIZE_H
#define ESSAIM_VM_RESIZE_H

#include "proto/words.h"

/*
 * Memory in bytes, rounded up to KiB; 0: as it is, as are 0 cpus. The XML is as libvirt prints it. NULL, with *out_size;
 * else why not: "it has …".
 */
const char *vm_resize(struct bytes xml, uint64_t memory, uint32_t cpus, char *out, size_t room, size_t *out_size);

#endif
