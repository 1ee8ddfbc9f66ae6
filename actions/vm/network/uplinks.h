/*
 * uplinks.h: decides from a host's links whether it can build a VLAN's bridge.
 *
 * Invariant: the host and the readers of its report reach the same verdict, unless the report is
 * full. Then they only miss uplinks.
 */
#ifndef ESSAIM_UPLINKS_H
#define ESSAIM_UPLINKS_H

#include "actions/vm/network/vlan.h"

/* "essa". The kernel sets a link's group when it creates the link, so no link of ours lacks it. */
#define VLAN_LINK_GROUP 0x65737361
#define LINK_ADDRESS_SIZE 6

enum link_kind {
	LINK_OTHER,
	LINK_ETHERNET, /* a card, bond or team */
	LINK_BRIDGE,
	LINK_OPEN_VSWITCH,
	LINK_VLAN, /* 802.1Q */
	LINK_VETH,
	LINK_TAP,
};

enum vlan_membership { VLAN_ABSENT, VLAN_TAGGED, VLAN_NATIVE };

struct host_link {
	char name[LINK_NAME_SIZE];
	uint8_t address[LINK_ADDRESS_SIZE];
	enum link_kind kind;
	uint32_t index, master, parent, mtu;
	unsigned vlan_id; /* of a LINK_VLAN */
	bool ours, up;
	bool filters;                    /* It is a bridge that filters 802.1Q tags. */
	bool link_local;                 /* It gets an IPv6 address when it is up. */
	enum vlan_membership membership; /* in the VLAN that the reader was asked about */
};

struct host_links {
	struct host_link *list;
	size_t count;
};

/* NULL if there is none. */
const struct host_link *link_named(const struct host_links *links, const char *name);
const struct host_link *uplink_of(const struct host_links *links, const struct vlan *vlan);
/* False: `why` has the reason, a tab and a command. */
bool vlan_can_be_built(const struct host_links *links, const struct vlan *vlan,
                       struct step_why *why);

/* A port of the uplink that is no guest's, and is a member of the VLAN or not. NULL: none. */
const struct host_link *uplink_outer_port(const struct host_links *links, uint32_t uplink,
                                          bool member);
/* Finds our next bridge that has a guest's card. `*index` begins at 0. */
bool vlan_next_in_use(const struct host_links *links, uint32_t *index, struct vlan *out);
/* Do its frames reach the uplink? The links must have their memberships in that VLAN. */
bool vlan_is_connected(const struct host_links *links, const struct vlan *vlan);

/* The label of each usable uplink, and the bridges that it cannot have: " br0 !v20--br0 eth1 ". */
void uplinks_report(const struct host_links *links, char out[VM_HOST_BRIDGES_MAX + 1]);
bool uplinks_report_allows(const char *report, const struct vlan *vlan);

#endif
