/*
 * network_options.h: turns --vlan and the cluster's networks into values of --bridge, so that the
 * rest of a command deals only with bridges. Both functions change p->args and return an exit code.
 */
#ifndef ESSAIM_NETWORK_OPTIONS_H
#define ESSAIM_NETWORK_OPTIONS_H

#include "node/procedures/procedure.h"

/* For `vm create` and `ct create`. A machine's other networks remain, and are libvirt's. */
int network_resolve_cards(struct procedure *p);
/* For `vm import`, whose values are [FROM=]TO. Sets "no_vlans" if the cluster cannot have any. */
int network_resolve_mappings(struct procedure *p);

#endif
