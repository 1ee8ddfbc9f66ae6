/*
 * state_slots.h: stores one JSON object on a device, so that a power failure leaves the old or the
 * new version. Two slots of STATE_SLOT_SIZE are written in turn. Each holds
 *
 *     SHA-256 of the text in hexadecimal | NUL | the text | NUL
 *
 * The object's "uuid" names the machine and its "sequence" tells which slot is newer.
 */
#ifndef ESSAIM_STATE_SLOTS_H
#define ESSAIM_STATE_SLOTS_H

#include <jansson.h>

#define STATE_SLOT_SIZE (4 << 20)

/* Both return 0 or an errno. *out is NULL if no slot has a record of that machine. */
int state_slots_read(int fd, const char *uuid, json_t **out);
/* `record` is what was read, changed, or a new object. It is durable on success. */
int state_slots_write(int fd, const char *uuid, json_t *record);

#endif
