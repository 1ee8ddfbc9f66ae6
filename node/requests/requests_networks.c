/*
 * requests_networks.c: `network list`, and the check of a new machine's VLANs.
 */
#include <string.h>

#include "actions/vm/network/networks.h"
#include "actions/vm/vm_rows.h"
#include "node/body_clock.h"
#include "node/control/control_verbs.h"
#include "node/runner/engine_body.h"

static const struct engine_view *view_of(const struct client *client)
{
	struct now now;
	body_clock_read(&now);
	return engine_body_view(client->body->engine, &now);
}

/* Leaves out the bridges of VLANs, and the marks and hashed names of uplinks_report. */
static void add_links(json_t *hosts_by_link, char *report, const char *host)
{
	struct vlan vlan;
	for (const char *link; (link = strsep(&report, " ")) != NULL;) {
		if (link[0] == '\0' || link[0] == '!' || link[0] == '_' ||
		    vlan_of_bridge(link, &vlan))
			continue;
		if (json_object_get(hosts_by_link, link) == NULL)
			json_object_set_new(hosts_by_link, link, json_array());
		json_array_append_new(json_object_get(hosts_by_link, link), json_string(host));
	}
}

void verb_network_list(struct client *client, const json_t *args)
{
	const struct engine_view *view = view_of(client);
	json_t *bridges = json_object(), *uplinks = json_object();
	struct engine_member member;
	struct vm_head head;
	for (uint32_t i = 0; view->member(view->context, i, &member); i++) {
		if (member.role == ROLE_WITNESS || !vm_head_of(view, member.id, &head))
			continue;
		add_links(bridges, head.bridges, member.name);
		add_links(uplinks, head.uplinks, member.name);
	}
	client_done(client, json_pack("{s:o, s:o, s:o}", "networks", networks_json(view), "bridges",
	                              bridges, "uplinks", uplinks));
}

bool vm_check_uplinks(struct client *client, const char *node, const json_t *args)
{
	const struct engine_view *view = view_of(client);
	const json_t *bridges = json_object_get(args, "bridge");
	struct engine_member host;
	struct vlan vlan;
	if (!view_member_by_name(view, node, &host))
		return true; /* The caller refuses that name. */
	for (size_t i = 0; i < json_array_size(bridges); i++) {
		const char *bridge = json_string_value(json_array_get(bridges, i));
		if (bridge == NULL || !vlan_of_bridge(bridge, &vlan) ||
		    vm_bridge_on(view, host.id, bridge))
			continue;
		client_refuse(client, 1, "on that host: ip -d link show", "'vm create' was refused",
		              "'%s' reports no %s", host.name, network_describe_need(view, bridge));
		return false;
	}
	return true;
}
