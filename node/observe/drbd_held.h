/*
 * drbd_held.h: who has a DRBD device open, as far as the kernel names them: what device-mapper has above it, or where
 * it is mounted. A process that opened it by itself (a virtual machine) is not among these: 8.4 tells of nobody.
 */
#ifndef ESSAIM_DRBD_HELD_H
#define ESSAIM_DRBD_HELD_H

#include "proto/records/inventory.h"

/* "vg0-web", "vg0-web and 2 more", "/srv"; "" if there is nobody. */
void drbd_held_by(uint32_t minor, char out[DRBD_HOLDER_MAX + 1]);

#endif
