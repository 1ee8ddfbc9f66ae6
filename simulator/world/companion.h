/* companion.h: the process that sends a daemon's exit notices, as node/companion.c does. */
#ifndef ESSAIM_SIMULATED_COMPANION_H
#define ESSAIM_SIMULATED_COMPANION_H

#include "simulator/world/machine.h"

/* Call it while the machine still has its core. Does nothing in a world without companions. */
void companion_send_notices(struct world *w, struct machine *m);

#endif
