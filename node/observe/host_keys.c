#include "node/observe/host_keys.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/text/base64.h"
#include "node/body_clock.h"
#include "node/observe/checkup.h"
#include "node/control/control_verbs.h"
#include "proto/text/text.h"

#define PLACES 1024u
#define NEAR 16u /* places that an owner may have, from its own on */

struct kept {
	node_id owner; /* 0: free */
	uint8_t key[SSH_KEY_SIZE];
};

struct host_keys {
	struct kept places[PLACES];
};

struct host_keys *host_keys_create(void)
{
	return calloc(1, sizeof(struct host_keys));
}

void host_keys_destroy(struct host_keys *keys)
{
	free(keys);
}

/* Ids are hashes, so their low bits spread. Nothing is ever taken out, so a free place ends the search. */
static uint32_t place_of(const struct host_keys *keys, node_id owner)
{
	for (uint32_t i = 0; i < NEAR; i++) {
		uint32_t at = (uint32_t)(owner + i) % PLACES;
		if (keys->places[at].owner == owner || keys->places[at].owner == 0)
			return at;
	}
	return (uint32_t)owner % PLACES;
}

void host_keys_note(struct host_keys *keys, node_id owner, const uint8_t key[SSH_KEY_SIZE])
{
	struct kept *kept = &keys->places[place_of(keys, owner)];
	kept->owner = owner;
	memcpy(kept->key, key, SSH_KEY_SIZE);
}

const uint8_t *host_keys_find(const struct host_keys *keys, node_id owner)
{
	const struct kept *kept = &keys->places[place_of(keys, owner)];
	return kept->owner == owner ? kept->key : NULL;
}

json_t *host_key_line(const uint8_t key[SSH_KEY_SIZE])
{
	static const uint8_t head[19] = {0, 0, 0, 11, 's', 's', 'h', '-', 'e', 'd', '2',
		'5', '5', '1', '9', 0, 0, 0, 32};
	uint8_t blob[sizeof head + SSH_KEY_SIZE];
	char text[BASE64_SIZE(sizeof blob)], line[sizeof text + 16];
	memcpy(blob, head, sizeof head);
	memcpy(blob + sizeof head, key, SSH_KEY_SIZE);
	base64_encode(blob, sizeof blob, text);
	snprintf(line, sizeof line, "ssh-ed25519 %s", text);
	return json_string(line);
}

/* {} -> [{node, address, ssh_key}]: members, and those who were. */
void verb_node_keys(struct client *client, const json_t *args)
{
	const struct body *body = client->body;
	struct member_view member;
	struct now now;
	json_t *list = json_array();
	(void)args;
	body_clock_read(&now);
	for (uint32_t i = 0; gossip_member_at(body->gossip, &now, i, &member); i++) {
		const uint8_t *key = host_keys_find(checkup_host_keys(body->checkup), member.id);
		char address[ADDRESS_TEXT_SIZE];
		if (key == NULL)
			continue;
		address_format(&member.address, address);
		json_array_append_new(list, json_pack("{s:s, s:s, s:o}", "node", member.name, "address",
		                                      address, "ssh_key", host_key_line(key)));
	}
	client_done(client, list);
}
