/*
 * presence.h: checks the files, zvols and Ceph images of kept states.
 *
 * EXPECTED is "BYTES:TAG". A file that is smaller counts as missing, and so does a volume without
 * that tag, unless it is empty. BYTES is -1 if the storage must not be touched.
 */
#ifndef ESSAIM_HAND_VIRT_PRESENCE_H
#define ESSAIM_HAND_VIRT_PRESENCE_H

/* Reads "EXPECTED PATH", each ended by a NUL, up to an empty one. Prints {"missing": [PATH, ...],
 * "unknown": [PATH, ...]}. Both functions return an enum virt_exit. */
int presence_print_missing(void);
/* Prints "no", or what is wrong with it. A file that must not be empty is also read. */
int presence_print_if_missing(const char *path, const char *expected);

#endif
