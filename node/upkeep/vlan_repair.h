/*
 * vlan_repair.h: reconnects the VLANs that guests use, such as after `ifdown br0; ifup br0`.
 *
 * A sweep looks at one bridge in each round, so that many VLANs do not delay the daemon. A repair
 * waits for the second sweep, by which the host has finished making its uplink.
 */
#ifndef ESSAIM_VLAN_REPAIR_H
#define ESSAIM_VLAN_REPAIR_H

#include "node/body.h"

bool vlan_repair_start(struct body *body);
/* A bridge whose guests stay cut off, or NULL. */
const char *vlan_repair_failure(void);

#endif
