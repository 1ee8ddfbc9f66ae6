#include "node/procedures/network_options.h"

#include <string.h>

#include "actions/vm/network/vlan.h"

struct resolution {
	struct procedure *p;
	bool mappings, allows_libvirt;
	json_t *bridges, *networks; /* arrays */
};

/* A repeatable option is a string or an array. */
static json_t *values_of(const json_t *args, const char *key)
{
	json_t *option = json_member(args, key);
	return json_is_array(option) ? json_copy(option) : json_pack("[O*]", option);
}

static const char *text_at(const json_t *values, size_t index)
{
	const char *text = json_string_value(json_array_get(values, index));
	return text != NULL ? text : "";
}

static const char *target_of(const struct resolution *r, const char *value)
{
	const char *equals = r->mappings ? strrchr(value, '=') : NULL;
	return equals != NULL ? equals + 1 : value;
}

static json_t *with_target(const struct resolution *r, const char *value, const char *bridge)
{
	return json_sprintf("%.*s%s", (int)(target_of(r, value) - value), value, bridge);
}

static int resolve_vlan(const struct resolution *r)
{
	char id[24], bridge[LINK_NAME_SIZE];
	struct step_why why;
	struct vlan vlan;
	const char *value = text_at(r->bridges, 0);
	say(id, sizeof id, "%lld", (long long)json_number(r->p->args, "vlan"));
	if (json_array_size(r->bridges) != 1)
		return procedure_refuse(
		    r->p, ERROR_INVALID_REQUEST,
		    "--vlan needs exactly one --bridge; for more cards, use --network",
		    "essaim help network add");
	if (!vlan_from_options(target_of(r, value), id, &vlan, &why))
		return procedure_refuse(r->p, ERROR_INVALID_REQUEST, why.text, NULL);
	if (r->p->level < NETWORK_LEVEL)
		return procedure_refuse(r->p, ERROR_UPGRADE_REQUIRED,
		                        "VLANs need every member to run this version of essaim",
		                        "essaim node list");
	json_array_set_new(r->bridges, 0,
	                   with_target(r, value, vlan_link_name(&vlan, VLAN_BRIDGE, bridge)));
	return CODE_DONE;
}

static const char *bridge_of(const json_t *declared, const char *name)
{
	for (size_t i = 0; i < json_array_size(declared); i++) {
		if (strcmp(json_text(json_array_get(declared, i), "name"), name) == 0)
			return json_text(json_array_get(declared, i), "bridge");
	}
	return NULL;
}

static int resolve_networks(const struct resolution *r)
{
	char why[128];
	json_t *answer = NULL;
	int code = r->p->level < NETWORK_LEVEL ? CODE_DONE
	                                       : procedure_ask(r->p, "network list", json_object(),
	                                                       &answer, &r->p->failure);
	for (size_t i = 0; code == CODE_DONE && i < json_array_size(r->networks);) {
		const char *value = text_at(r->networks, i);
		const char *bridge =
		    bridge_of(json_member(answer, "networks"), target_of(r, value));
		if (bridge != NULL) {
			json_array_append_new(r->bridges, with_target(r, value, bridge));
			json_array_remove(r->networks, i);
		} else if (r->allows_libvirt) {
			i++;
		} else {
			say(why, sizeof why, "no network is called '%.64s'", target_of(r, value));
			code = procedure_refuse(r->p, ERROR_NOT_FOUND, why, "essaim network list");
		}
	}
	json_decref(answer);
	return code;
}

/* Takes `values`. */
static void replace_option(json_t *args, const char *key, json_t *values)
{
	json_object_del(args, key);
	if (json_array_size(values) > 0)
		json_object_set(args, key, values);
	json_decref(values);
}

static int resolve(struct resolution r)
{
	json_t *args = r.p->args;
	if (json_member(args, "vlan") == NULL && json_member(args, "network") == NULL)
		return CODE_DONE;
	r.bridges = values_of(args, "bridge");
	r.networks = values_of(args, "network");
	int code = json_member(args, "vlan") != NULL ? resolve_vlan(&r) : CODE_DONE;
	if (code == CODE_DONE && json_array_size(r.networks) > 0)
		code = resolve_networks(&r);
	json_object_del(args, "vlan");
	replace_option(args, "bridge", r.bridges);
	replace_option(args, "network", r.networks);
	return code;
}

int network_resolve_cards(struct procedure *p)
{
	return resolve(
	    (struct resolution){.p = p, .allows_libvirt = strcmp(p->command->noun, "vm") == 0});
}

int network_resolve_mappings(struct procedure *p)
{
	if (p->level < NETWORK_LEVEL)
		json_object_set_new(p->args, "no_vlans", json_true());
	return resolve((struct resolution){.p = p, .mappings = true});
}
