/*
 * stack.h: the layers of a classic stack above DRBD: the partition mapping and the volume group.
 *
 *     stack-check VG NAME refuses if a tool is missing, or if the group or the resource exists
 *     stack-format        promotes a new resource, and creates the partition and the group
 *     stack-join          promotes the other side of a new resource, and checks that it has the
 * group stack-leave         undoes either on this host stack-up            maps the partition;
 * volumes are activated when their machines start stack-down          deactivates the volumes and
 * removes the mapping stack-examine NAME  refuses a resource that cannot be adopted, else as
 * `inspect`
 */
#ifndef ESSAIM_STACK_H
#define ESSAIM_STACK_H

#include "node/hand/drbd/drbd_helper.h"

extern const struct helper_word stack_words[];

/* These two do nothing for a per-disk resource. stack_up needs a Primary. */
void stack_up(const struct resource *resource);
void stack_down(const struct resource *resource);
/* stack_down, then demotes. Fails with the names of whatever holds the device open. */
void stack_release(const struct resource *resource);

/* ---- device_users.c ---- */

/* Whether a device-mapper device lies on it, directly or not, whose UUID starts with `prefix`. */
bool device_has_mapping(const struct resource *resource, const char *prefix);
/* Fails with the mappings, mounts and processes on the device, or else with `fallback`. */
[[noreturn]] void fail_naming_users(const struct resource *resource, const char *fallback);

#endif
