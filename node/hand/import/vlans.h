/*
 * vlans.h: the cards of an import that join a VLAN's bridge (actions/vm/network/vlan.h).
 */
#ifndef ESSAIM_IMPORT_VLANS_H
#define ESSAIM_IMPORT_VLANS_H

#include <jansson.h>

/*
 * The bridge for the card's tag on the successor of its old bridge, or "none". NULL: it has no tag,
 * or cannot keep it. Valid until the next call.
 */
const char *vlan_for_tag(const json_t *card, const json_t *request);
/* False: `bridge` is an ordinary one. Ends the program if this host cannot build it. */
bool vlan_connect(json_t *guest, json_t *card, const char *bridge);

#endif
