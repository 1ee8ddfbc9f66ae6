/*
 * vlan.h: the bridge that a host builds for one VLAN of an uplink, such as v20--br0.
 *
 * The name says all that a host needs to build the bridge. A guest's definition therefore works
 * without the ledger's networks, also in a backup that another cluster restores.
 *
 * Invariant: definitions store these names, so their form never changes.
 */
#ifndef ESSAIM_VLAN_H
#define ESSAIM_VLAN_H

#include "actions/engine/verb.h"
#include "proto/records/vm.h"

#define NETWORK_LEVEL 7
#define VLAN_ID_MAX 4094
#define LINK_NAME_SIZE (VM_BRIDGE_MAX + 1)
#define VLAN_LABEL_MAX 8 /* what "v4094--" leaves of a link's name */

struct vlan {
	unsigned id;
	char label[VLAN_LABEL_MAX + 1]; /* the uplink's name; if too long, '_' and its hash */
};

/* The first letter of each link's name. node/hand/network/vlan_build.h has a diagram. */
enum vlan_part { VLAN_BRIDGE = 'v', VLAN_TRUNK = 't', VLAN_UPLINK_PORT = 'u' };

struct vlan vlan_on(const char *uplink, unsigned id);
/* The same for a user's words. False: `why` says what is wrong with them. */
bool vlan_from_options(const char *uplink, const char *id, struct vlan *out, struct step_why *why);
/* False: it is an ordinary bridge. */
bool vlan_of_bridge(const char *bridge, struct vlan *out);
/* Returns `out`. */
const char *vlan_link_name(const struct vlan *vlan, enum vlan_part part, char out[LINK_NAME_SIZE]);
bool vlan_has_uplink(const struct vlan *vlan, const char *link);

#endif
