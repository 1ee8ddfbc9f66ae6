/*
 * host_devices.c: `node devices` asks a host for its devices, and adds the guests that have them.
 */
#include "actions/vm/attachments/attachment.h"
#include "actions/vm/vm_rows.h"
#include "node/body_clock.h"
#include "node/commands/json.h"
#include "node/control/control_verbs.h"
#include "node/net/tunnel.h"
#include "node/runner/engine_body.h"

#define FAILED "'node devices' failed"

static void add_guest(const struct vm_row *guest, json_t *rows)
{
	struct attachments all;
	attachments_read(guest->definition, &all);
	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);
		bool has = false;
		for (uint32_t k = 0; k < all.count; k++)
			has |= path_is_within(json_text(row, "value"), all.list[k].source);
		if (has)
			json_array_append_new(json_member(row, "guests"), json_string(guest->name));
	}
}

static void add_guests(struct body *body, const char *node, json_t *rows)
{
	static struct vm_kept guest; /* too large for the stack */
	struct engine_member host = {0};
	struct now now;
	body_clock_read(&now);
	const struct engine_view *view = engine_body_view(body->engine, &now);
	bool member = view_member_by_name(view, node, &host);
	for (size_t i = 0; i < json_array_size(rows); i++)
		json_object_set_new(json_array_get(rows, i), "guests", json_array());
	for (uint32_t cursor = 0; member && vm_next(view, &cursor, &guest);) {
		if (view_known_as(view, guest.row.node) == host.id)
			add_guest(&guest.row, rows);
	}
}

static void on_answer(struct body *body, uint64_t id, struct tunnel *none, struct bytes said,
                      const char *why)
{
	struct client *client = control_client(body->control, id);
	if (client == NULL)
		return;
	const char *node = json_string_value(client->kept);
	json_t *rows =
	    why[0] == '\0' ? json_loadb((const char *)said.data, said.size, 0, NULL) : NULL;
	add_guests(body, node, rows);
	if (json_is_array(rows))
		client_done(client, json_pack("{s:s, s:O}", "node", node, "devices", rows));
	else
		client_refuse(client, 1, "essaim vm list", FAILED,
		              "'%s' cannot list its devices: %s", node,
		              why[0] != '\0' ? why : "its answer is malformed");
	json_decref(rows);
}

void verb_node_devices(struct client *client, const json_t *args)
{
	struct member_view member;
	const char *name =
	    json_member(args, "name") != NULL ? json_text(args, "name") : body_name(client->body);
	if (!client_find_member(client, name, &member))
		return;
	client->kept = json_string(member.name);
	client_limit_question(client, client->patience + ANSWER_GRACE);
	if (gossip_level(client->body->gossip) < ATTACHMENTS_LEVEL)
		client_refuse(client, ERROR_UPGRADE_REQUIRED, "essaim node list --wide", FAILED,
		              "it needs every member to run this version of essaim");
	else if (member.state == UNREACHABLE)
		client_refuse(client, ERROR_NODE_UNREACHABLE, "essaim node list", FAILED,
		              "'%s' does not answer", member.name);
	else if (!tunnel_ask(client->body->tunnels, member.id, (const char *const[]){"devices"}, 1,
	                     on_answer, client->id))
		client_refuse(client, 1, NULL, FAILED,
		              "too many questions to hosts are open: try again");
}
