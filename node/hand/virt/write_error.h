/*
 * write_error.h: keeps a failed write of an earlier process away from a guest.
 *
 * If the write-back of a cached page fails and no process flushes afterwards, Linux reports the
 * failure to the next one that does, even if it opened the disk later. After one failed flush, a
 * QEMU that uses the host's cache refuses all further ones.
 */
#ifndef ESSAIM_VIRT_WRITE_ERROR_H
#define ESSAIM_VIRT_WRITE_ERROR_H

/*
 * Call it before QEMU opens the disk. Processes that have the disk open are still told of the
 * failure. A source that is no file or block device, or cannot be opened, is ignored.
 */
void write_error_clear(const char *source);

#endif
