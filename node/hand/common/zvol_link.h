/*
 * zvol_link.h: udev changes the links in /dev/zvol later than ZFS renames its volumes, so for a
 * while a link can be missing or lead to another volume.
 */
#ifndef ESSAIM_HAND_COMMON_ZVOL_LINK_H
#define ESSAIM_HAND_COMMON_ZVOL_LINK_H

#define ZVOL_NAME_SIZE 256
#define ZVOL_BLOCK_BYTES 16384 /* of those that essaim creates */
#define ZVOL_WRONG_LINK "the link %s leads to another volume or to a partition"

/* Waits at most that long until the link leads to the zvol that it names, or to its partition. */
bool zvol_link_await(const char *link, int seconds);
/* If `path` is such a link and leads elsewhere, returns the command that corrects it, else NULL.
 * `waits`: udev first gets a few seconds. */
const char *zvol_link_remedy(const char *path, bool waits);

#endif
