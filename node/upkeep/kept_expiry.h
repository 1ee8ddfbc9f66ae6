/*
 * kept_expiry.h: the master starts `volume confirm` for kept disks whose time is over.
 */
#ifndef ESSAIM_KEPT_EXPIRY_H
#define ESSAIM_KEPT_EXPIRY_H

#include "node/body.h"

/* False: out of memory. */
bool kept_expiry_start(struct body *body);

#endif
