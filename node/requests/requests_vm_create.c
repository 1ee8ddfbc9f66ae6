/*
 * requests_vm_create.c: turns the options of `vm create` into paths, and has the machine's host
 * compose the definition (node/hand/virt/setup.h). It does the same for `ct create`. Nothing is
 * changed.
 */
#include <stdlib.h>
#include <string.h>

#include "actions/engine/verb.h"
#include "actions/storage/disk_kept.h"
#include "actions/storage/drivers/driver.h"
#include "actions/storage/volume_names.h"
#include "actions/storage/volume_plan.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/definition/vm_options.h"
#include "actions/vm/given_volumes.h"
#include "node/body_clock.h"
#include "node/control/control_verbs.h"
#include "node/random_bytes.h"
#include "node/requests/requests_vms.h"
#include "node/requests/storages.h"
#include "node/runner/engine_body.h"
#include "proto/records/vm.h"

#define IS_CONTAINER(c) (strcmp((c)->verb, "ct compose") == 0)
#define HELP_OF(c) (IS_CONTAINER(c) ? "essaim help ct create" : "essaim help vm create")
#define REFUSED(c) (IS_CONTAINER(c) ? "'ct create' was refused" : "'vm create' was refused")
#define USAGE(c, ...)                                                                              \
	(client_refuse(c, 2, HELP_OF(c), "the command is not understood", __VA_ARGS__), false)
#define PATH_SIZE 512

static const char *text(const json_t *value)
{
	return json_is_string(value) ? json_string_value(value) : "";
}

/* A repeatable option is a string or an array. Returns NULL after its last value. */
static const char *value_at(const json_t *option, size_t index)
{
	if (json_is_array(option))
		return json_string_value(json_array_get(option, index));
	return index == 0 ? json_string_value(option) : NULL;
}

/* Appends the path of STORAGE/NAME. With `any_file`, NAME is a file in a folder storage. */
static bool take_stored(struct client *c, const char *title, bool any_file, json_t *out)
{
	struct storage_row row;
	char storage[NAME_MAX_SIZE + 1], path[PATH_SIZE];
	size_t length = strcspn(title, "/");
	say(storage, sizeof storage, "%.*s", (int)length, title);
	for (uint32_t cursor = 0; storages_next(c->body->gossip, &cursor, &row);) {
		if (strcmp(row.name, storage) != 0 || title[length] != '/')
			continue;
		json_t *found = NULL;
		if (any_file && storage_has(&row, CAPABILITY_FILES))
			found = json_pack("s+", row.path, title + length);
		else if (storage_volume_path(&row, title + length + 1, path, sizeof path) &&
		         (any_file ? path[0] == '/' : disk_source_is_legal(path)))
			found = json_string(path);
		if (json_array_append_new(out, found) == 0)
			return true;
		client_refuse(c, 1, "essaim storage list", "there is no such volume",
		              "'%.170s' cannot be a volume of that storage", title);
		return false;
	}
	storage_refuse_unknown(c, storage);
	return false;
}

static bool take_file(struct client *c, const char *name, json_t *out)
{
	if (strchr(name, '/') == NULL || strstr(name, "/../") != NULL)
		return USAGE(
		    c,
		    "'%.170s' is not a file here, STORAGE/FILE, or an absolute path without '..'",
		    name);
	if (name[0] != '/')
		return take_stored(c, name, true, out);
	json_array_append_new(out, json_string(name));
	return true;
}

bool vm_take_isos(struct client *c, const json_t *args, bool gaps, json_t *out)
{
	const json_t *option = json_object_get(args, "iso");
	if (json_array_size(option) > VM_CDS_MAX)
		return USAGE(c, "--iso can be given at most %d times", VM_CDS_MAX);
	const char *only = value_at(option, 1) == NULL ? value_at(option, 0) : NULL;
	if (only != NULL && (strcmp(only, "none") == 0 || only[0] == '\0'))
		return true;
	for (size_t i = 0; value_at(option, i) != NULL; i++) {
		bool empty = gaps && strcmp(value_at(option, i), "none") == 0;
		if (empty && gossip_level(c->body->gossip) < VM_CD_GAPS_LEVEL) {
			client_refuse(c, ERROR_UPGRADE_REQUIRED, "essaim node list --wide",
			              "'vm set' failed",
			              "an empty drive among CDs needs every member to run this "
			              "version of essaim");
			return false;
		}
		if (empty)
			json_array_append_new(out, json_string("none"));
		else if (!take_file(c, value_at(option, i), out))
			return false;
	}
	return true;
}

struct machine_files {
	json_t *volumes;              /* the new ones: {"volume", "size"} */
	json_t *disks, *isos, *image; /* paths */
	json_t *devices;              /* those that only essaim-virt's "add" can describe */
	json_t *result;
};

bool vm_take_name(struct client *c, const char *name, const char *help)
{
	if (!vm_name_legal(name))
		client_refuse(c, 2, help, "the command is not understood",
		              "a name has at most %d letters, digits and + _ . -, and cannot begin "
		              "with . or -",
		              VM_NAME_MAX);
	return vm_name_legal(name);
}

static bool is_replicated(const struct gossip *g, const char *path)
{
	struct storage_row row;
	for (uint32_t cursor = 0; storages_next(g, &cursor, &row);) {
		if (storage_is_replicated(&row) && disk_lies_on(&row, path))
			return true;
	}
	return false;
}

static const struct engine_view *view_of(const struct client *c)
{
	struct now now;
	body_clock_read(&now);
	return engine_body_view(c->body->engine, &now);
}

/* Every kernel for guests has a driver for virtio disks, and a disk moves and fails over with its
 * machine. */
bool vm_take_seed(struct client *c, const char *storage, const char *name, json_t *devices,
                  json_t *result)
{
	char title[PATH_SIZE], place[NAME_MAX_SIZE + 2], volume[VOLUME_TITLE_MAX + 1];
	json_t *paths = json_array();
	say(place, sizeof place, "%.*s", (int)strcspn(storage, "/"), storage);
	say(title, sizeof title, "%s-seed", name);
	volume_name_choose(view_of(c), place, title, volume);
	say(title, sizeof title, "%s/%s", place, volume);
	bool taken = take_stored(c, title, false, paths);
	const char *path = text(json_array_get(paths, 0));
	if (taken) {
		json_array_append_new(devices, json_pack("{s:s, s:b, s:b}", "disk", path, "seed",
		                                         true, "replicated",
		                                         is_replicated(c->body->gossip, path)));
		json_object_update_new(result,
		                       json_pack("{s:s, s:s}", "seed", title, "seed_path", path));
	}
	json_decref(paths);
	return taken;
}

/* "20G@fast" becomes the volume fast/NAME, or fast/NAME-disk2 for the second disk. */
static bool take_disk(struct client *c, const char *name, const char *disk,
                      const struct machine_files *out)
{
	char volume[PATH_SIZE], chosen[VOLUME_TITLE_MAX + 1];
	const char *at = strchr(disk, '@');
	if (at == NULL || at == disk || at[1] == '\0' || strchr(disk, '/') != NULL)
		return USAGE(c, "a disk is SIZE@STORAGE, such as 20G@fast, not '%.60s'", disk);
	volume_name_for_disk(view_of(c), at + 1, name, (uint32_t)json_array_size(out->disks),
	                     chosen);
	/* An older master insists that the first disk has the machine's name. */
	bool fixed =
	    json_array_size(out->disks) == 0 && gossip_level(c->body->gossip) < IDENTITY_LEVEL;
	say(volume, sizeof volume, "%s/%s", at + 1, fixed ? name : chosen);
	json_array_append_new(out->volumes, json_pack("{s:s, s:s%}", "volume", volume, "size", disk,
	                                              (size_t)(at - disk)));
	return take_stored(c, volume, false, out->disks);
}

/* Without --node, the first volume that only one node has decides where the machine goes. */
static bool take_volume(struct client *c, const char *title, const struct machine_files *out)
{
	struct arguments arguments = {0};
	struct volume_place place;
	struct step_why why = {""};
	struct now now;
	const char *node = text(json_object_get(out->result, "node"));
	body_clock_read(&now);
	struct plan_context context = {.view = engine_body_view(c->body->engine, &now),
	                               .arguments = &arguments,
	                               .from = node_key_id(&c->body->keys.public_key),
	                               .now_wall = now.wall};
	if (!arguments_add(&arguments, "volume", title) ||
	    (node[0] != '\0' && !arguments_add(&arguments, "node", node)))
		return USAGE(c, "the name of the volume '%.60s' is too long", title);
	if (volume_place_of(&context, &place, &why) < 0 ||
	    given_volume_check(&context, &place, &why) < 0) {
		client_refuse(c, 1, "essaim volume list", REFUSED(c), "%.170s: %s", title,
		              why.text);
		return false;
	}
	char given[GIVEN_VOLUMES_SIZE];
	say(given, sizeof given, "%s", text(json_object_get(out->result, GIVEN_VOLUMES)));
	given_volume_note(&place.volume, given);
	if (view_level(context.view) >= GIVEN_VOLUMES_LEVEL)
		json_object_set_new(out->result, GIVEN_VOLUMES, json_string(given));
	if (!place.storage.shared)
		json_object_set_new(out->result, "node", json_string(place.node.name));
	return take_stored(c, title, false, out->disks);
}

static size_t value_count(const json_t *option)
{
	return json_is_array(option) ? json_array_size(option) : option != NULL;
}

static bool take_volumes(struct client *c, const json_t *volumes, const struct machine_files *out)
{
	for (size_t i = 0; value_at(volumes, i) != NULL; i++) {
		for (size_t k = 0; k < i; k++) {
			if (strcmp(value_at(volumes, k), value_at(volumes, i)) == 0)
				return USAGE(c, "--volume names '%.170s' twice",
				             value_at(volumes, i));
		}
		if (!take_volume(c, value_at(volumes, i), out))
			return false;
	}
	return true;
}

/* The first disk is the one that boots: a new one if it gets an image, and else an existing one. */
static bool take_disks(struct client *c, const json_t *args, const struct machine_files *out)
{
	const json_t *disks = json_object_get(args, "disk"),
		     *volumes = json_object_get(args, "volume");
	bool image = json_object_get(args, "image") != NULL;
	size_t count = value_count(disks) + value_count(volumes);
	if (count == 0 || count > VM_DISKS_MAX)
		return USAGE(c, "--disk or --volume must be given 1 to %d times", VM_DISKS_MAX);
	if (image && value_count(disks) == 0)
		return USAGE(c, "--image needs a --disk to be copied into");
	if (!image && value_count(volumes) > 0)
		json_object_set(out->result, "define", json_true());
	if (!image && !take_volumes(c, volumes, out))
		return false;
	for (size_t i = 0; value_at(disks, i) != NULL; i++) {
		if (!take_disk(c, text(json_object_get(args, "name")), value_at(disks, i), out))
			return false;
	}
	return !image || take_volumes(c, volumes, out);
}

/* A seed names the MAC address of the first card, and only the cards of "add" have one by then. */
static bool has_plain_cards(const json_t *args)
{
	return value_count(json_object_get(args, "bridge")) <= 1 &&
	       value_count(json_object_get(args, "network")) <= 1 &&
	       !json_is_true(json_object_get(args, "seed"));
}

static bool take_devices(struct client *c, const json_t *args, const struct machine_files *out)
{
	static const char *const kinds[] = {"bridge", "network"};
	for (size_t k = 0; k < 2 && !has_plain_cards(args); k++) {
		const json_t *names = json_object_get(args, kinds[k]);
		for (size_t i = 0; value_at(names, i) != NULL; i++) {
			if (value_at(names, i)[0] != '\0')
				json_array_append_new(
				    out->devices, json_pack("{s:s}", kinds[k], value_at(names, i)));
		}
	}
	if (json_array_size(out->devices) > VM_NEW_CARDS_MAX)
		return USAGE(c, "--bridge and --network can be given at most %d times",
		             VM_NEW_CARDS_MAX);
	const char *first = json_object_get(out->result, "define") != NULL
	                        ? value_at(json_object_get(args, "volume"), 0)
	                        : text(json_object_get(json_array_get(out->volumes, 0), "volume"));
	return !json_is_true(json_object_get(args, "seed")) ||
	       vm_take_seed(c, first, text(json_object_get(args, "name")), out->devices,
	                    out->result);
}

static bool take_files(struct client *c, const json_t *args, const struct machine_files *out)
{
	const json_t *image = json_object_get(args, "image");
	return vm_take_name(c, text(json_object_get(args, "name")), HELP_OF(c)) &&
	       take_disks(c, args, out) && vm_take_isos(c, args, false, out->isos) &&
	       (image == NULL || take_file(c, text(image), out->image)) &&
	       take_devices(c, args, out);
}

static const char *plain_card(const json_t *args, const char *kind)
{
	const char *name = has_plain_cards(args) ? value_at(json_object_get(args, kind), 0) : NULL;
	return name != NULL ? name : "";
}

static void set_all_but_first(json_t *object, const char *key, json_t *array)
{
	if (json_array_size(array) < 2)
		return;
	json_t *rest = json_copy(array);
	json_array_remove(rest, 0);
	json_object_set_new(object, key, rest);
}

/* The last argument of `compose`. It is left out if empty, so that an older host understands. */
static json_t *further_options(const json_t *args, const struct machine_files *files)
{
	json_t *more = json_object(), *settings = vm_options_settings(args);
	if (json_object_size(settings) > 0)
		json_object_set(more, "settings", settings);
	json_decref(settings);
	set_all_but_first(more, "disks", files->disks);
	set_all_but_first(more, "isos", files->isos);
	if (plain_card(args, "network")[0] != '\0')
		json_object_set_new(more, "network", json_string(plain_card(args, "network")));
	if (json_array_size(files->devices) > 0)
		json_object_set(more, "add", files->devices);
	if (strcmp(text(json_object_get(args, "firmware")), "uefi") == 0)
		json_object_set(more, "uefi", json_true());
	if (json_is_true(json_object_get(args, "tpm")))
		json_object_set(more, "tpm", json_true());
	if (json_object_set(more, "image", json_array_get(files->image, 0)) == 0)
		json_object_set(more, "size",
		                json_object_get(json_array_get(files->volumes, 0), "size"));
	return more;
}

/* This node, unless the disk is replicated between two others, as when a witness is asked. */
static node_id default_host(const struct body *body, const char *disk)
{
	node_id self = node_key_id(&body->keys.public_key);
	struct storage_row row;
	for (uint32_t cursor = 0; storages_next(body->gossip, &cursor, &row);) {
		if (storage_has(&row, CAPABILITY_REPLICATED_VOLUMES) && disk_lies_on(&row, disk) &&
		    !storage_on(&row, self))
			return row.nodes[0];
	}
	return self;
}

static void ask_host(struct client *c, const json_t *args, const struct machine_files *files,
                     const char *more)
{
	const char *node = text(json_object_get(files->result, "node"));
	char memory[24], cpus[24];
	const char *const words[] = {"compose",
	                             text(json_object_get(args, "name")),
	                             memory,
	                             cpus,
	                             text(json_array_get(files->disks, 0)),
	                             text(json_array_get(files->isos, 0)),
	                             plain_card(args, "bridge"),
	                             more};
	uint64_t bytes = 0;
	uint32_t count = 0;
	if (!vm_take_sizes(c, args, HELP_OF(c), &bytes, &count))
		return;
	say(memory, sizeof memory, "%llu", (unsigned long long)bytes);
	say(cpus, sizeof cpus, "%u", count);
	if (node[0] == '\0')
		node = gossip_name(c->body->gossip, default_host(c->body, words[4]));
	if (!vm_check_uplinks(c, node, args))
		return;
	c->kept = json_copy(files->result);
	json_object_set_new(c->kept, "node", json_string(node));
	json_object_set(c->kept, "image", json_array_get(files->image, 0));
	if (json_object_get(c->kept, "define") != NULL) {
		json_object_set(c->kept, "more_volumes", files->volumes);
	} else {
		json_object_update(c->kept, json_array_get(files->volumes, 0));
		set_all_but_first(c->kept, "more_volumes", files->volumes);
	}
	vm_ask_definition(c, node, words, more == NULL ? 7 : 8);
}

/* Disks on DRBD get another cache mode. */
static void add_replicated(const struct gossip *g, const json_t *disks, json_t *more)
{
	json_int_t bits = 0;
	for (size_t i = 0; i < json_array_size(disks); i++)
		bits |= (json_int_t)is_replicated(g, text(json_array_get(disks, i))) << i;
	if (bits != 0)
		json_object_set_new(more, "replicated", json_integer(bits));
}

static void compose(struct client *c, const json_t *args, const struct machine_files *files)
{
	json_t *more = further_options(args, files);
	add_replicated(c->body->gossip, files->disks, more);
	char *word = json_dumps(more, JSON_COMPACT);
	if (word == NULL)
		client_refuse(c, 1, "essaim status", "'vm create' failed", "out of memory");
	else if (json_object_size(more) == 0)
		ask_host(c, args, files, NULL);
	else if (gossip_level(c->body->gossip) >=
	         (json_array_size(files->devices) > 0 ? VM_EDIT_LEVEL : 5))
		ask_host(c, args, files, word);
	else
		client_refuse(c, 1, "essaim node list", REFUSED(c),
		              "these options need every member to run this version of essaim");
	free(word);
	json_decref(more);
}

/* Returns the last argument of essaim-lxc's `compose`, or NULL if the client was refused. */
static char *container_options(struct client *c, const json_t *args,
                               const struct machine_files *files)
{
	const json_t *option = json_object_get(args, "bridge");
	uint64_t memory = 0;
	uint32_t cpus = 0;
	if (!vm_take_sizes(c, args, HELP_OF(c), &memory, &cpus))
		return NULL;
	json_t *bridges = json_array();
	for (size_t i = 0; value_at(option, i) != NULL; i++)
		json_array_append_new(bridges, json_string(value_at(option, i)));
	json_t *options = json_pack(
	    "{s:O, s:I, s:I, s:O, s:O, s:o}", "name", json_object_get(args, "name"), "memory",
	    (json_int_t)memory, "cpus", (json_int_t)cpus, "disk", json_array_get(files->disks, 0),
	    "template", json_array_get(files->image, 0), "bridges", bridges);
	json_object_set_new(options, "settings", vm_options_settings(args));
	char *word = json_dumps(options, JSON_COMPACT);
	json_decref(options);
	if (word == NULL)
		client_refuse(c, 1, "essaim status", "'ct create' failed", "out of memory");
	return word;
}

static void compose_container(struct client *c, const json_t *args,
                              const struct machine_files *files)
{
	const char *node = text(json_object_get(args, "node"));
	struct vm_uuid uuid;
	char uuid_text[VM_UUID_TEXT];
	if (gossip_level(c->body->gossip) < VM_CONTAINER_LEVEL) {
		client_refuse(c, 1, "essaim node list", "'ct create' was refused",
		              "containers need every member to run this version of essaim");
		return;
	}
	if (!vm_take_name(c, text(json_object_get(args, "name")), HELP_OF(c)) ||
	    !take_disk(c, text(json_object_get(args, "name")), text(json_object_get(args, "disk")),
	               files) ||
	    !take_file(c, text(json_object_get(args, "template")), files->image))
		return;
	char *options = container_options(c, args, files);
	if (options == NULL)
		return;
	random_bytes(uuid.bytes, sizeof uuid.bytes);
	vm_uuid_mark_container(&uuid);
	vm_uuid_text(&uuid, uuid_text);
	if (node[0] == '\0')
		node = gossip_name(c->body->gossip,
		                   default_host(c->body, text(json_array_get(files->disks, 0))));
	c->kept =
	    json_pack("{s:s, s:O}", "node", node, "template", json_array_get(files->image, 0));
	json_object_update(c->kept, json_array_get(files->volumes, 0));
	vm_ask_definition(c, node, (const char *const[]){"compose", uuid_text, options}, 3);
	free(options);
}

void verb_vm_compose(struct client *client, const json_t *args)
{
	struct machine_files files = {
	    json_array(), json_array(), json_array(),
	    json_array(), json_array(), json_pack("{s:O*}", "node", json_object_get(args, "node"))};
	if (strcmp(client->verb, "ct compose") == 0)
		compose_container(client, args, &files);
	else if (take_files(client, args, &files))
		compose(client, args, &files);
	json_decref(files.volumes);
	json_decref(files.disks);
	json_decref(files.isos);
	json_decref(files.image);
	json_decref(files.devices);
	json_decref(files.result);
}
