#include "actions/vm/network/uplinks.h"

#include <string.h>

#include "proto/text/shell.h"

#define OBSTACLE(...) (verdict_why(why, STEP_FAILED, __VA_ARGS__), false)

const struct host_link *link_named(const struct host_links *links, const char *name)
{
	for (size_t i = 0; i < links->count; i++) {
		if (strcmp(links->list[i].name, name) == 0)
			return &links->list[i];
	}
	return NULL;
}

static const struct host_link *link_at(const struct host_links *links, uint32_t index)
{
	for (size_t i = 0; i < links->count; i++) {
		if (links->list[i].index == index)
			return &links->list[i];
	}
	return NULL;
}

const struct host_link *uplink_of(const struct host_links *links, const struct vlan *vlan)
{
	for (size_t i = 0; i < links->count; i++) {
		if (vlan_has_uplink(vlan, links->list[i].name))
			return &links->list[i];
	}
	return NULL;
}

static bool is_usable(const struct host_links *links, const struct host_link *uplink,
                      struct step_why *why)
{
	const char *name = uplink->name;
	if (uplink->ours || (uplink->kind != LINK_BRIDGE && uplink->kind != LINK_ETHERNET))
		return OBSTACLE("the uplink '%s' is not one of the host's Linux bridges, bonds or "
		                "Ethernet cards\tip -d link show %s",
		                name, SHELL_WORD(name));
	/* A VLAN device on a port would take that VLAN away from the port's bridge. */
	const struct host_link *master = link_at(links, uplink->master);
	if (uplink->kind == LINK_ETHERNET && master != NULL)
		return OBSTACLE("'%s' is a port of '%s': use that as the uplink\tip link show %s",
		                name, master->name, SHELL_WORD(name));
	return uplink->up ||
	       OBSTACLE("the uplink '%s' is down\tip link set %s up", name, SHELL_WORD(name));
}

/* The kernel gives a VLAN device its frames before the bridge of its parent sees them. */
static unsigned vlan_diverted_by(const struct host_links *links, const struct host_link *link,
                                 const struct host_link *uplink)
{
	const struct host_link *parent =
	    link->kind == LINK_VLAN ? link_at(links, link->parent) : NULL;
	if (parent == NULL)
		return 0;
	bool diverts = uplink->kind == LINK_BRIDGE ? parent->master == uplink->index
	                                           : parent == uplink && !link->ours;
	return diverts ? link->vlan_id : 0;
}

/* The VLAN of that uplink for which a foreign link has one of our names, or 0. */
static unsigned vlan_named_by(const struct host_link *link, const struct host_link *uplink)
{
	char bridge[LINK_NAME_SIZE];
	struct vlan vlan;
	char part = link->name[0];
	if (link->ours || (part != VLAN_BRIDGE && part != VLAN_TRUNK && part != VLAN_UPLINK_PORT))
		return 0;
	memcpy(bridge, link->name, sizeof bridge);
	bridge[0] = VLAN_BRIDGE;
	return vlan_of_bridge(bridge, &vlan) && vlan_has_uplink(&vlan, uplink->name) ? vlan.id : 0;
}

bool vlan_can_be_built(const struct host_links *links, const struct vlan *vlan,
                       struct step_why *why)
{
	const struct host_link *uplink = uplink_of(links, vlan);
	if (uplink == NULL && vlan->label[0] == '_')
		return OBSTACLE("the uplink for VLAN %u is missing\tip link show", vlan->id);
	if (uplink == NULL)
		return OBSTACLE("there is no uplink '%s' for VLAN %u\tip link show", vlan->label,
		                vlan->id);
	if (!is_usable(links, uplink, why))
		return false;
	for (const struct host_link *link = links->list; link < links->list + links->count;
	     link++) {
		if (vlan_named_by(link, uplink) == vlan->id)
			return OBSTACLE("VLAN %u needs the name of the link '%s', which essaim did "
			                "not create\tip -d link show %s",
			                vlan->id, link->name, SHELL_WORD(link->name));
		if (vlan_diverted_by(links, link, uplink) == vlan->id)
			return OBSTACLE("the host's link '%s' takes all traffic of VLAN %u from "
			                "'%s': connect the guest to a bridge "
			                "on that link, without a VLAN\tip -d link show %s",
			                link->name, vlan->id, uplink->name, SHELL_WORD(link->name));
	}
	return true;
}

/* ---- a VLAN that was built ---- */

const struct host_link *uplink_outer_port(const struct host_links *links, uint32_t uplink,
                                          bool member)
{
	for (size_t i = 0; i < links->count; i++) {
		const struct host_link *link = &links->list[i];
		if (link->master == uplink && link->kind != LINK_TAP && link->kind != LINK_VETH &&
		    (link->membership != VLAN_ABSENT) == member)
			return link;
	}
	return NULL;
}

bool vlan_next_in_use(const struct host_links *links, uint32_t *index, struct vlan *out)
{
	uint32_t next = 0;
	for (size_t i = 0; i < links->count; i++) {
		const struct host_link *card = &links->list[i];
		if (card->ours || card->master <= *index || (next != 0 && card->master >= next))
			continue;
		const struct host_link *bridge = link_at(links, card->master);
		if (bridge != NULL && bridge->ours && vlan_of_bridge(bridge->name, out))
			next = bridge->index;
	}
	*index = next;
	return next != 0;
}

/* NULL unless it is up. */
static const struct host_link *live_part(const struct host_links *links, const struct vlan *vlan,
                                         enum vlan_part part)
{
	char name[LINK_NAME_SIZE];
	const struct host_link *link = link_named(links, vlan_link_name(vlan, part, name));
	return link != NULL && link->up ? link : NULL;
}

bool vlan_is_connected(const struct host_links *links, const struct vlan *vlan)
{
	struct step_why ignored;
	const struct host_link *uplink = uplink_of(links, vlan);
	const struct host_link *bridge = live_part(links, vlan, VLAN_BRIDGE);
	const struct host_link *trunk = live_part(links, vlan, VLAN_TRUNK);
	const struct host_link *port = live_part(links, vlan, VLAN_UPLINK_PORT);
	if (uplink == NULL || bridge == NULL || trunk == NULL || trunk->master != bridge->index ||
	    !vlan_can_be_built(links, vlan, &ignored))
		return false;
	if (uplink->kind != LINK_BRIDGE)
		return trunk->parent == uplink->index;
	if (port == NULL || port->master != uplink->index || trunk->membership != VLAN_TAGGED)
		return false;
	return !uplink->filters || (port->membership == VLAN_TAGGED &&
	                            (uplink_outer_port(links, uplink->index, true) != NULL ||
	                             uplink_outer_port(links, uplink->index, false) == NULL));
}

/* ---- the report ---- */

static bool append(char *report, const char *prefix, const char *word)
{
	size_t used = strlen(report);
	if (used + strlen(prefix) + strlen(word) >= VM_HOST_BRIDGES_MAX)
		return false;
	say(report + used, VM_HOST_BRIDGES_MAX + 1 - used, "%s%s ", prefix, word);
	return true;
}

static bool append_exception(char *report, const struct host_link *uplink, unsigned id)
{
	char bridge[LINK_NAME_SIZE];
	if (id == 0)
		return true;
	struct vlan vlan = vlan_on(uplink->name, id);
	return append(report, "!", vlan_link_name(&vlan, VLAN_BRIDGE, bridge));
}

static void append_uplink(char *report, const struct host_links *links,
                          const struct host_link *uplink)
{
	size_t before = strlen(report);
	struct vlan any = vlan_on(uplink->name, 1);
	bool fits = append(report, "", any.label);
	for (size_t i = 0; fits && i < links->count; i++)
		fits = append_exception(report, uplink, vlan_named_by(&links->list[i], uplink)) &&
		       append_exception(report, uplink,
		                        vlan_diverted_by(links, &links->list[i], uplink));
	if (!fits)
		report[before] = '\0';
}

void uplinks_report(const struct host_links *links, char out[VM_HOST_BRIDGES_MAX + 1])
{
	struct step_why ignored;
	say(out, VM_HOST_BRIDGES_MAX + 1, " ");
	for (size_t i = 0; i < links->count; i++) {
		if (vm_name_legal(links->list[i].name) &&
		    is_usable(links, &links->list[i], &ignored))
			append_uplink(out, links, &links->list[i]);
	}
}

bool uplinks_report_allows(const char *report, const struct vlan *vlan)
{
	char bridge[LINK_NAME_SIZE], uplink[2 * LINK_NAME_SIZE], exception[2 * LINK_NAME_SIZE];
	say(uplink, sizeof uplink, " %s ", vlan->label);
	say(exception, sizeof exception, " !%s ", vlan_link_name(vlan, VLAN_BRIDGE, bridge));
	return strstr(report, uplink) != NULL && strstr(report, exception) == NULL;
}
