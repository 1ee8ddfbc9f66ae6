/*
 * watchdog_state.h: what one essaim-hand process leaves for the next, because the kernel's watchdog
 * keeps counting.
 *
 *     DEVICE BOOT RAW      the watchdog, and the end of the permit in nanoseconds of both clocks
 *     UUID                 one line per guarded machine: 32 hexadecimal digits
 *
 * The file exists while the watchdog counts. Without machines it describes a watchdog that cannot
 * be stopped. Later releases, essaim-hand.path and debian/essaim-maintain depend on its name and
 * format.
 */
#ifndef ESSAIM_WATCHDOG_STATE_H
#define ESSAIM_WATCHDOG_STATE_H

#include "node/hand/watchdog_device.h"
#include "node/runner/hand_message.h"

struct watchdog_state {
	char device[WATCHDOG_PATH_SIZE];
	struct deadline until;
	size_t size; /* of the text in `machines` */
	char machines[GUARDED_MAX * GUARDED_TEXT];
};

/* False unless all of `text` is valid: guarding a part of the list would leave the other machines
 * running. */
bool watchdog_state_parse(struct bytes text, struct watchdog_state *out);

/* False if there is nothing to take over, or if the file belongs to a process that still runs. */
bool watchdog_state_load(const char *path, struct watchdog_state *out);
/* On failure no older version remains. */
bool watchdog_state_save(const char *path, const struct watchdog_state *state);
void watchdog_state_remove(const char *path);

#endif
