#include "node/hand/import/vlans.h"

#include <string.h>

#include "node/hand/import/import.h"
#include "node/net/host_links.h"
#include "proto/text/shell.h"

const char *vlan_for_tag(const json_t *card, const json_t *request)
{
	static char bridge[LINK_NAME_SIZE];
	char id[24];
	struct step_why ignored;
	struct vlan vlan;
	const json_t *option = json_member(request, "bridge");
	const char *old = json_text(card, "bridge"), *uplink = mapped(option, old);
	if (json_number(card, "vlan") == 0 || old[0] == '\0' || json_truth(request, "no_vlans"))
		return NULL;
	uplink = uplink != NULL ? uplink : mapped(option, NULL);
	uplink = uplink != NULL ? uplink : old;
	if (same_word(uplink, "none") ||
	    (vlan_of_bridge(uplink, &vlan) && vlan.id == json_number(card, "vlan")))
		return uplink;
	say(id, sizeof id, "%lld", (long long)json_number(card, "vlan"));
	return vlan_from_options(uplink, id, &vlan, &ignored)
	           ? vlan_link_name(&vlan, VLAN_BRIDGE, bridge)
	           : NULL;
}

bool vlan_connect(json_t *guest, json_t *card, const char *bridge)
{
	struct step_why why;
	struct vlan vlan;
	const char *device = json_text(card, "device");
	if (!vlan_of_bridge(bridge, &vlan))
		return false;
	if (!host_can_build(&vlan, &why))
		fail("%s: %.*s. --bridge OLD=NEW chooses another uplink, and --network %s=NAME a "
		     "network",
		     device, (int)strcspn(why.text, "\t"), why.text, SHELL_WORD(device));
	if (vlan.id != json_number(card, "vlan"))
		guest_change(guest, "%s moves to VLAN %u", device, vlan.id);
	put_text(card, "bridge", bridge);
	put_number(card, "vlan", vlan.id);
	return true;
}
