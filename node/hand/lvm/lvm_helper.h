/*
 * lvm_helper.h: essaim-lvm, the helper through which the hand runs every LVM command.
 *
 *     drbdadm, drbdsetup --> devices to hide --+
 *     lvm.conf, devices file ------------------+--> lvm COMMAND --config SETTINGS ...
 *
 * Invariants
 *   1. LVM opens no DRBD backing disk, whether the resource is up or only configured, and no DRBD
 *      device that cannot be read or is a guest's disk. The host is asked before each command.
 *   2. If those devices cannot be listed, LVM is not run and the exit code is LVM_NOT_RUN. The
 *      exception is `activate-backing`, which changes no volume group.
 *   3. A device that the administrator has hidden from LVM stays hidden.
 */
#ifndef ESSAIM_LVM_HELPER_H
#define ESSAIM_LVM_HELPER_H

#include <stddef.h>
#include <sys/types.h>

#include "actions/programs.h"

/* ---- tools.c ---- */

#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* Prints one line on stderr and exits. */
[[noreturn]] void fail_with(int status, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
#define refuse(...) fail_with(LVM_NOT_RUN, __VA_ARGS__)
/* Returns `memory`, or refuses if it is NULL. */
void *allocated(void *memory);
/* The path of a program of the hand's table; NULL if it is not installed. */
const char *tool_path(unsigned program);
/* Replaces this process. `words` starts with the path and ends with NULL. */
[[noreturn]] void tool_exec(const char *const *words);
/* Returns stdout and stderr together; the caller frees them. */
char *tool_run(const char *const *words, bool *out_succeeded);
/* The same, but refuses if the tool fails. */
char *tool_output(const char *const *words);

/* ---- drbd_devices.c ---- */

struct hidden_device {
	char *path;
	dev_t number; /* 0: the path does not exist now, as with an inactive logical volume */
};

struct hidden_devices {
	struct hidden_device *list;
	size_t count;
};

/* `configured`: also those of resources that are down, which needs a valid configuration. */
void hidden_devices_find(bool configured, struct hidden_devices *out);
void hidden_devices_free(struct hidden_devices *hidden);
/* Is `path` one of the devices, under any name, or a partition of one? */
bool hidden_devices_have(const struct hidden_devices *hidden, const char *path);

/* ---- settings.c ---- */

/* The value of lvm's --config; the caller frees it. */
char *lvm_settings(const char *lvm, const struct hidden_devices *hidden);

/* ---- shrink.c ---- */

/* shrink-check | shrink-file-system | shrink-volume, GROUP/NAME, BYTES. Returns on success. */
void shrink_step(const char *lvm, const char *settings, char *const words[3]);

#endif
