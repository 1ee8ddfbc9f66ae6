/*
 * restic_agent.h: a thread that runs restic for essaim-backup, one command at a time.
 *
 *     helper --{"words", "environment"} and stdin, stdout, stderr--> agent --> restic
 *     helper <--the exit code, as an int-- agent
 *
 * The daemon runs an agent for each helper, so that restic reaches the network without root's
 * rights. For a folder, the helper runs one of its own. Any message during a command, or the end of
 * the socket, interrupts restic, which then removes its lock.
 */
#ifndef ESSAIM_RESTIC_AGENT_H
#define ESSAIM_RESTIC_AGENT_H

#include <jansson.h>
#include <stdbool.h>

#define RESTIC_PATH "/usr/bin/restic"
#define RESTIC_STREAMS 3

/* Writes a backup of the ledger to `fd`. The request {"ledger": true} calls it with stdout. */
typedef bool ledger_exporter(const char *socket, int fd);

/* Returns the helper's end of the socket, or -1. `exporter` may be NULL. */
int restic_agent_start(ledger_exporter *exporter, const char *socket);
bool restic_agent_send(int agent, const json_t *request, const int streams[RESTIC_STREAMS]);

#endif
