/*
 * networks.h: the cluster's names for VLANs. Each is a JSON object in the ledger's table 'w'.
 */
#ifndef ESSAIM_NETWORKS_H
#define ESSAIM_NETWORKS_H

#include <jansson.h>

#include "actions/vm/network/vlan.h"

#define NETWORKS_MAX 256

struct guest_network {
	char name[NAME_MAX_SIZE + 1];
	char uplink[LINK_NAME_SIZE], bridge[LINK_NAME_SIZE];
	struct vlan vlan;
};

/* Start with *cursor = 0. */
bool network_next(const struct engine_view *view, uint32_t *cursor, struct guest_network *out);
bool network_find(const struct engine_view *view, const char *name, struct guest_network *out);
/* False: there is no room. */
bool network_change(struct verb_changes *changes, const struct guest_network *network,
                    bool deleted);

/* Maps each bridge, or each libvirt network, to the sorted names of the guests that use it. */
json_t *network_users(const struct engine_view *view, enum vm_need_kind kind);
/* The sorted names of the hosts that last reported that they can build it, or of the others. */
json_t *network_hosts(const struct engine_view *view, const struct guest_network *network,
                      bool able);
/* The rows of `network list`, sorted by name. */
json_t *networks_json(const struct engine_view *view);

/*
 * If a card of `vm attach` has a "vlan", or a "network" of the cluster, this replaces them by the
 * VLAN's "bridge". Below NETWORK_LEVEL the tag is left to libvirt. 0 or -errno.
 */
int network_resolve_card(const struct engine_view *view, json_t *card, struct step_why *why);
/* What a host lacks: "bridge 'br0'", or "usable uplink 'br0' for VLAN 20". Valid until the next
 * call. */
const char *network_describe_need(const struct engine_view *view, const char *bridge);

extern const struct verb verb_network_add, verb_network_remove;

#endif
