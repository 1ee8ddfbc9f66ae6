/*
 * host_links.h: reads this host's network links over netlink. It needs no privileges, and unlike
 * /sys it always shows the caller's network namespace.
 */
#ifndef ESSAIM_HOST_LINKS_H
#define ESSAIM_HOST_LINKS_H

#include "actions/vm/network/uplinks.h"

/*
 * Replaces `links`, which begins zeroed. The memberships are read unless `vlan_id` is 0. Returns 0
 * or -errno; in both cases the caller frees links->list.
 */
int host_links_read(unsigned vlan_id, struct host_links *links);
/* One aligned datagram of such a dump. Returns 1 at the end of the dump, 0 or -errno. */
int host_links_parse(struct bytes datagram, unsigned vlan_id, struct host_links *links);
/* vlan_can_be_built for the present links. */
bool host_can_build(const struct vlan *vlan, struct step_why *why);

#endif
