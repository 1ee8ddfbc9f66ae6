/*
 * permit.h: asks the daemon whether a guest may start on this host (node/upkeep/vm_permit.h).
 */
#ifndef ESSAIM_VIRT_PERMIT_H
#define ESSAIM_VIRT_PERMIT_H

#define PERMIT_SOCKET "/run/essaim/essaim.sock"

/*
 * Returns 0 if it may, 1 with the reason on stderr if not, and -1 if the daemon at `path` does not
 * answer. `incoming` only announces a live migration, and gives 0.
 */
int permit_ask(const char *path, const char *uuid, bool incoming);
/* Asks for `vm hand-over`. True: the ledger places the guest of that migration on its target. */
bool permit_hand_over(const char *path, const char *tag);

#endif
