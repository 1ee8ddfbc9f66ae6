/*
 * shutdown.h: how the daemon and the helpers learn that their host is shutting down.
 */
#ifndef ESSAIM_RUNNER_SHUTDOWN_H
#define ESSAIM_RUNNER_SHUTDOWN_H

#define SHUTDOWN_FILE "/run/essaim-hand/shutdown" /* created by essaim-shutdown.service */

#endif
