/*
 * backup_sweep.h: removes the snapshots of a backup that was given up while its host was down.
 */
#ifndef ESSAIM_BACKUP_SWEEP_H
#define ESSAIM_BACKUP_SWEEP_H

#include "node/body.h"

/* False: no memory. */
bool backup_sweep_start(struct body *body);

#endif
