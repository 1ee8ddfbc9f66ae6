/*
 * descendants.h: signals all processes below this one, whatever their process group or session.
 */
#ifndef ESSAIM_DESCENDANTS_H
#define ESSAIM_DESCENDANTS_H

#include <sys/types.h>

/*
 * Sends the signal and SIGCONT, except to the process group `spared` (0: none). With `warn`, names
 * each process that may not be signalled on standard error. Returns how many running ones got it.
 */
int descendants_signal(int number, pid_t spared, bool warn);

#endif
