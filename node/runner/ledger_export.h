/*
 * ledger_export.h: writes the file of `cluster backup` from a thread of the daemon, which asks its
 * own control socket.
 */
#ifndef ESSAIM_LEDGER_EXPORT_H
#define ESSAIM_LEDGER_EXPORT_H

/*
 * Starts the thread for one helper, and returns the helper's end of a socket, or -1. The stream
 * request {"ledger": true} writes the file to its stdout. The thread ends with the socket.
 */
int ledger_export_start(const char *socket_path);

#endif
