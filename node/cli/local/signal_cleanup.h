/*
 * signal_cleanup.h: removes a command's temporary files when SIGINT, SIGTERM or SIGHUP ends it.
 *
 * Call signal_cleanup_hold, create the files and record their names, then call signal_cleanup_set.
 * A signal that arrives in between is delivered afterwards. One that is ignored, as under nohup,
 * stays ignored.
 */
#ifndef ESSAIM_CLI_SIGNAL_CLEANUP_H
#define ESSAIM_CLI_SIGNAL_CLEANUP_H

void signal_cleanup_hold(void);
/* Ends the hold and preserves errno. `cleanup` runs in a signal handler; NULL stands for none. */
void signal_cleanup_set(void (*cleanup)(void));

#endif
