/*
 * edit.c: changes a container's cards and description, and drafts its clone.
 */
#include <string.h>
#include <strings.h>

#include "actions/vm/definition/vm_options.h"
#include "node/hand/lxc/lxc.h"
#include "node/hand/network/vlan_build.h"
#include "node/random_bytes.h"
#include "proto/text/shell.h"

/* ---- cards ---- */

const struct container_card *card_find(const struct container_definition *definition,
                                       const char *mac)
{
	for (uint32_t i = 0; i < definition->card_count; i++) {
		if (strcasecmp(definition->cards[i].mac, mac) == 0)
			return &definition->cards[i];
	}
	return NULL;
}

static void set_random_mac(struct container_card *card)
{
	uint8_t random[3];
	random_bytes(random, sizeof random);
	say(card->mac, sizeof card->mac, VM_MAC_FORMAT, random[0], random[1], random[2]);
}

/* The other cards keep their names, to which the guest's configuration refers. */
static unsigned first_free_number(const struct container_definition *d)
{
	unsigned taken = 0, number = 0;
	for (uint32_t i = 0; i < d->card_count; i++)
		taken |= 1U << (d->cards[i].name[strlen("eth")] - '0');
	while (taken >> number & 1)
		number++;
	return number;
}

int card_add(struct container_definition *definition, const char *bridge, const char *mac)
{
	if (definition->card_count == VM_BRIDGES_MAX)
		return virt_fail(VIRT_REFUSED, "a container has at most %d network cards",
		                 VM_BRIDGES_MAX);
	if (bridge == NULL || strlen(bridge) > VM_BRIDGE_MAX)
		return virt_fail(VIRT_REFUSED, "the name of a bridge has at most %d characters",
		                 VM_BRIDGE_MAX);
	struct container_card *card = &definition->cards[definition->card_count];
	say(card->name, sizeof card->name, "eth%u", first_free_number(definition));
	say(card->bridge, sizeof card->bridge, "%s", bridge);
	if (mac != NULL)
		say(card->mac, sizeof card->mac, "%s", mac);
	else
		set_random_mac(card);
	definition->card_count++;
	return VIRT_DONE;
}

int container_attach(struct container *container, const json_t *device)
{
	const char *mac = json_string_value(json_object_get(device, "mac"));
	if (mac != NULL && card_find(&container->definition, mac) != NULL)
		return VIRT_DONE;
	int code = card_add(&container->definition, text_at(device, "bridge"), mac);
	return code == VIRT_DONE ? container_rewrite(container) : code;
}

int container_detach(struct container *container, const char *mac)
{
	struct container_definition *d = &container->definition;
	const struct container_card *card = card_find(d, mac);
	if (card == NULL)
		return VIRT_DONE;
	d->card_count--;
	for (size_t i = (size_t)(card - d->cards); i < d->card_count; i++)
		d->cards[i] = d->cards[i + 1];
	return container_rewrite(container);
}

static int try_add(struct container *container, const json_t *device)
{
	if (json_object_get(device, "disk") != NULL)
		return virt_fail(VIRT_REFUSED, "a container has only its root volume: make that "
		                               "larger instead\tessaim help volume extend");
	if (text_at(device, "vlan")[0] != '\0')
		return virt_fail(VIRT_REFUSED, "a container's VLAN tag needs every member to run "
		                               "this version of essaim\tessaim node list");
	if (json_object_get(device, "network") != NULL)
		return virt_fail(VIRT_REFUSED, "no network is called '%s'\tessaim network list",
		                 text_at(device, "network"));
	if (json_object_get(device, "model") != NULL)
		return virt_fail(VIRT_REFUSED, "--model is for virtual machines");
	int code = virt_has_link(&(struct vm_need){NEED_BRIDGE, 0, "", text_at(device, "bridge")});
	return code == VIRT_DONE ? container_attach(container, device) : code;
}

int container_try(struct container *container, const json_t *change)
{
	const struct container_definition *d = &container->definition;
	const char *id = text_at(change, "remove");
	if (run_state(container->uuid) == VM_PAUSED)
		return virt_fail(VIRT_REFUSED, "it is paused\tessaim vm resume %s",
		                 SHELL_WORD(d->name));
	if (json_object_get(change, "add") != NULL)
		return try_add(container, json_object_get(change, "add"));
	if (strcmp(id, CONTAINER_DISK) == 0 || strcmp(id, d->disk) == 0)
		return virt_fail(VIRT_REFUSED,
		                 "a container cannot do without its root volume. To keep only the "
		                 "volume\tessaim vm undefine %s",
		                 SHELL_WORD(d->name));
	if (card_find(d, id) == NULL)
		return virt_fail(VIRT_REFUSED,
		                 "it has no network card with the address '%s'\tessaim vm show %s",
		                 id, SHELL_WORD(d->name));
	return VIRT_DONE;
}

/* ---- settings ---- */

static int set_description(struct container_definition *d, const char *text)
{
	for (const char *at = text; *at != '\0'; at++) {
		if (((unsigned char)*at < ' ' && *at != '\n' && *at != '\t') || *at == '\x7f')
			return virt_fail(VIRT_REFUSED,
			                 "a description cannot contain control characters");
	}
	if (strlen(text) > CONTAINER_DESCRIPTION_MAX)
		return virt_fail(VIRT_REFUSED,
		                 "a container's description can have at most %d bytes",
		                 CONTAINER_DESCRIPTION_MAX);
	say(d->description, sizeof d->description, "%s", text);
	return VIRT_DONE;
}

static void make_clone(struct container_definition *d, const char *name)
{
	say(d->name, sizeof d->name, "%s", name);
	random_bytes(d->uuid.bytes, sizeof d->uuid.bytes);
	vm_uuid_mark_container(&d->uuid);
	for (uint32_t i = 0; i < d->card_count; i++)
		set_random_mac(&d->cards[i]);
}

int container_edit(struct container *container, const json_t *changes)
{
	int code = VIRT_DONE;
	for (const struct vm_option *option = vm_options; option->key != NULL; option++) {
		if (option->guests != VM_OPTION_ALL &&
		    json_object_get(changes, option->key) != NULL)
			return virt_fail(VIRT_REFUSED,
			                 "--%s is for virtual machines: of a container's hardware, "
			                 "set only --memory and --cpus",
			                 option->name);
	}
	if (json_object_get(changes, "isos") != NULL)
		return virt_fail(VIRT_REFUSED, "a container has no CD drives");
	if (json_integer_value(json_object_get(changes, "cpus")) > CONTAINER_CPUS_MAX)
		return virt_fail(VIRT_REFUSED, "a container can have at most %d CPUs",
		                 CONTAINER_CPUS_MAX);
	if (json_object_get(changes, "clone") != NULL)
		make_clone(&container->definition, text_at(changes, "clone"));
	if (json_object_get(changes, "description") != NULL)
		code = set_description(&container->definition, text_at(changes, "description"));
	return code == VIRT_DONE ? container_rewrite(container) : code;
}

json_t *container_hardware(const struct container *container)
{
	const struct container_definition *d = &container->definition;
	json_t *cards = json_array(), *pending = json_array();
	bool alive = run_state(container->uuid) != VM_OFF;
	for (const struct container_card *card = d->cards; card < d->cards + d->card_count;
	     card++) {
		json_array_append_new(cards,
		                      json_pack("{s:s, s:s, s:s, s:s, s:s, s:i}", "mac", card->mac,
		                                "name", card->name, "type", "bridge", "source",
		                                card->bridge, "model", "veth", "vlan", 0));
		if (alive && !card_is_plugged(container->uuid, card))
			json_array_append_new(pending, json_pack("{s:s, s:s}", "device", card->mac,
			                                         "change", "attach"));
	}
	vlan_describe_cards(cards);
	return json_pack("{s:o, s:[], s:{}, s:s, s:b, s:s, s:o}", "cards", cards, "boot", "buses",
	                 "cpu_model", "", "localtime", false, "description", d->description,
	                 "pending", pending);
}
