/*
 * vlan_build.h: builds the bridge of a VLAN (actions/vm/network/vlan.h) on this host.
 *
 *     guests -- v20--br0 -- t20--br0 ==veth, tagged== u20--br0 -- br0 -- eth0
 *     guests -- v20--bond0 -- t20--bond0, a VLAN device -- bond0
 *
 * Our bridge filters, and makes each new port an untagged member of its VLAN. The bridge itself is
 * no member, so the host receives nothing from it, not even router advertisements. A VLAN device on
 * br0 would conflict with the host's own, and one on eth0 would cut that off.
 *
 * Invariants
 *   1. Each change follows from the present links, so a build completes an interrupted one.
 *   2. A link of ours is down until its VLANs are right.
 *   3. The only change of a foreign link adds the tagged VLAN to a port of a filtering uplink.
 */
#ifndef ESSAIM_HAND_VLAN_BUILD_H
#define ESSAIM_HAND_VLAN_BUILD_H

#include <jansson.h>

/* These return an enum virt_exit, and do nothing for an ordinary bridge. */
int vlan_build(const char *bridge);
int vlan_build_for_machine(const char *xml);

/* Replaces a VLAN's bridge in the cards of `vm show` by its uplink and tag. */
void vlan_describe_cards(json_t *cards);

#endif
