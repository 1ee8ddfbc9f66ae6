#include "actions/vm/network/vlan.h"

#include <string.h>

#include "proto/text/text.h"
#include "proto/text/value.h"

#define SEPARATOR "--"
#define HASH_MASK 0xfffffffU /* seven digits */

struct vlan vlan_on(const char *uplink, unsigned id)
{
	struct vlan vlan = {.id = id};
	if (strlen(uplink) <= VLAN_LABEL_MAX)
		say(vlan.label, sizeof vlan.label, "%s", uplink);
	else
		say(vlan.label, sizeof vlan.label, "_%07x",
		    (unsigned)text_hash(uplink, 0) & HASH_MASK);
	return vlan;
}

bool vlan_from_options(const char *uplink, const char *id, struct vlan *out, struct step_why *why)
{
	uint64_t number = 0;
	struct vlan nested;
	if (!decimal_parse(id, VLAN_ID_MAX, &number) || number == 0) {
		verdict_why(why, STEP_FAILED, "--vlan must be 1 to %d, not '%.20s'", VLAN_ID_MAX,
		            id);
	} else if (!vm_name_legal(uplink) || strlen(uplink) > VM_BRIDGE_MAX) {
		verdict_why(
		    why, STEP_FAILED,
		    "the name of an uplink has 1 to %d letters, digits and + _ . -, unlike '%.40s'",
		    VM_BRIDGE_MAX, uplink);
	} else if (vlan_of_bridge(uplink, &nested)) {
		verdict_why(why, STEP_FAILED, "'%s' is VLAN %u already, and cannot carry another",
		            uplink, nested.id);
	} else {
		*out = vlan_on(uplink, (unsigned)number);
		return true;
	}
	return false;
}

bool vlan_of_bridge(const char *bridge, struct vlan *out)
{
	char text[LINK_NAME_SIZE];
	uint64_t id = 0;
	const char *separator = strstr(bridge, SEPARATOR);
	if (bridge[0] != VLAN_BRIDGE || separator == NULL)
		return false;
	say(text, sizeof text, "%.*s", (int)(separator - bridge - 1), bridge + 1);
	if (!decimal_parse(text, VLAN_ID_MAX, &id) || id == 0)
		return false;
	struct vlan vlan = vlan_on(separator + strlen(SEPARATOR), (unsigned)id);
	if (!vm_name_legal(vlan.label) ||
	    strcmp(vlan_link_name(&vlan, VLAN_BRIDGE, text), bridge) != 0)
		return false;
	*out = vlan;
	return true;
}

const char *vlan_link_name(const struct vlan *vlan, enum vlan_part part, char out[LINK_NAME_SIZE])
{
	say(out, LINK_NAME_SIZE, "%c%u" SEPARATOR "%s", (char)part, vlan->id, vlan->label);
	return out;
}

bool vlan_has_uplink(const struct vlan *vlan, const char *link)
{
	struct vlan other = vlan_on(link, vlan->id);
	return strcmp(other.label, vlan->label) == 0;
}
