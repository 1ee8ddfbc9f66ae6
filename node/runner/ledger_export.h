/*
 * ledger_export.h: writes the file of `cluster backup` from a thread of the daemon, which asks its
 * own control socket.
 */
#ifndef ESSAIM_LEDGER_EXPORT_H
#define ESSAIM_LEDGER_EXPORT_H

#include <stdbool.h>

/* False: the file is incomplete. */
bool ledger_export(const char *socket_path, int fd);

#endif
