/*
 * watchdog_device.h: the kernel's watchdog, apart from what decides when it is petted: tests have another one.
 */
#ifndef ESSAIM_WATCHDOG_DEVICE_H
#define ESSAIM_WATCHDOG_DEVICE_H

#include "proto/error.h"
#include "proto/words.h"

#define WATCHDOG_PATH_SIZE 256
#define WATCHDOG_STATE "/run/essaim-hand/guard"

/* The state file that belongs to this kind of device (watchdog_state.h). */
const char *watchdog_state_path(void);
/* It counts from now on, PERMIT_WATCHDOG at most. `path` NULL: /dev/watchdog, or /dev/watchdog1. -1: why not. */
int watchdog_open(const char *path, char out_device[WATCHDOG_PATH_SIZE], struct error *error);
/* Opens a watchdog that is counting already. -1 and errno on failure. */
int watchdog_reopen(const char *device);
/* Returns the timeout that the device has afterwards, which may be longer. */
duration watchdog_set_timeout(int fd, duration wanted);
void watchdog_pet(int fd);
/* Stops it and closes it. False: the kernel does not let it be stopped (nowayout); it has to be petted on. */
bool watchdog_stop(int fd);

#endif
