/*
 * The volumes that operations made, from the ledger, beside what their nodes see: for `volume list` and `show`.
 */
#include <stdio.h>
#include <string.h>

#include "actions/drbd/drbd_fence.h"
#include "actions/drbd/drbd_rows.h"
#include "actions/storage/drivers/driver.h"
#include "node/body_clock.h"
#include "node/control/control_client.h"
#include "node/control/control_verbs.h"
#include "node/requests/storages.h"
#include "node/runner/engine_body.h"
#include "proto/records/volume.h"

static bool storage_of(const struct gossip *g, const char *name, struct storage_row *out)
{
	for (uint32_t cursor = 0; storages_next(g, &cursor, out);) {
		if (strcmp(out->name, name) == 0)
			return true;
	}
	return false;
}

/* "NODE TAG" of everything that is seen with a tag: the row it stands in. */
static json_t *by_tag(const json_t *seen)
{
	json_t *out = json_object(), *row;
	size_t i;
	json_array_foreach(seen, i, row)
	{
		const char *tags = json_string_value(json_object_get(row, "tags"));
		while (tags != NULL && *tags != '\0') {
			char key[NAME_MAX_SIZE + VOLUME_TAG_MAX + 2];
			size_t size = strcspn(tags, ",");
			if (size <= VOLUME_TAG_MAX) {
				snprintf(key, sizeof key, "%s %.*s", json_string_value(json_object_get(row, "node")), (int)size, tags);
				json_object_set(out, key, row);
			}
			tags += size + (tags[size] == ',');
		}
	}
	return out;
}

/* Anywhere, if its storage is shared. */
static json_t *seen_as(const json_t *tags, const char *node, const char *tag)
{
	char wanted[NAME_MAX_SIZE + VOLUME_TAG_MAX + 2];
	const char *key;
	json_t *row;
	snprintf(wanted, sizeof wanted, "%s %s", node, tag);
	if (node[0] != '\0')
		return json_object_get(tags, wanted);
	json_object_foreach((json_t *)tags, key, row)
	{
		if (strcmp(strchr(key, ' ') + 1, tag) == 0)
			return row;
	}
	return NULL;
}

/* What the nodes that could have its file say of it. */
static const char *file_there(const struct storages *all, const struct volume_row *v)
{
	const char *there = "unseen";
	for (uint32_t i = 0; i < all->count; i++) {
		const struct storages_node *n = &all->nodes[i];
		for (uint32_t k = 0; (v->node == 0 || v->node == n->id) && !n->old && k < n->dirs.count; k++) {
			enum dir_has has = strcmp(n->dirs.list[k].storage, v->storage) == 0 ? dir_has(&n->dirs.list[k], v->name) : DIR_UNKNOWN;
			if (has == DIR_HAS)
				return "yes";
			if (has == DIR_LOST)
				there = "not seen";
		}
	}
	return there;
}

/* No report lists the zvols beneath DRBD, so an attached copy stands for them. NULL: it is no such volume. */
static const char *zvol_copy_there(const struct engine_view *view, const struct volume_row *v)
{
	struct drbd_row resource;
	if (!drbd_of_volume(view, v->storage, v->name, &resource, NULL) || !source_is_zvol(resource.copies[0].backing))
		return NULL;
	for (int side = 0; side < 2; side++) {
		struct drbd_local local = drbd_local_of(drbd_reported(view, view_known_as(view, resource.copies[side].node), resource.name));
		if (local.up && !local.diskless)
			return "yes";
	}
	return "unseen";
}

static json_t *volume_json(struct body *body, const struct storages *all, const json_t *tags, const struct volume_row *v)
{
	const struct gossip *g = body->gossip;
	struct storage_row storage = {0};
	struct member_view member;
	struct now now;
	char path[DISK_PATH_SIZE] = "";
	body_clock_read(&now);
	bool known = storage_of(g, v->storage, &storage);
	const char *node = v->node == 0 ? "" : gossip_member(g, &now, v->node, &member) ? member.name : "a node that left";
	json_t *seen = seen_as(tags, node, v->tag);
	bool files = known && storage_driver(&storage)->probe != NULL;
	const char *copy = storage_has(&storage, CAPABILITY_REPLICATED_VOLUMES) && seen == NULL
	                       ? zvol_copy_there(engine_body_view(body->engine, &now), v) : NULL;
	if (known)
		storage_volume_path(&storage, v->name, path, sizeof path);
	return json_pack("{s:s, s:s, s:s, s:I, s:I, s:s, s:s, s:s, s:b, s:I, s:s}", "storage", v->storage, "name", v->name, "node",
	                 node, "size", (json_int_t)v->size, "seen_size",
	                 seen == NULL ? (json_int_t)0 : json_integer_value(json_object_get(seen, "size")), "path", path, "tag",
	                 v->tag, "origin", v->origin, "sparse", v->sparse, "operation", (json_int_t)v->operation, "there",
	                 files ? file_there(all, v) : copy != NULL ? copy : seen != NULL ? "yes" : "not seen");
}

json_t *volumes_recorded(struct body *body, const json_t *seen, const char *node, const char *storage)
{
	const struct gossip *g = body->gossip;
	json_t *out = json_array(), *tags = by_tag(seen);
	struct volume_row v;
	struct storages all;
	struct now now;
	body_clock_read(&now);
	storages_open(&all, g, &now); /* without memory there is nobody in it */
	for (uint32_t cursor = 0; volumes_next(g, &cursor, &v);) {
		if (storage != NULL && strcmp(storage, v.storage) != 0)
			continue;
		json_t *row = volume_json(body, &all, tags, &v);
		const char *at = json_string_value(json_object_get(row, "node"));
		if (node != NULL && at[0] != '\0' && strcmp(at, node) != 0)
			json_decref(row);
		else
			json_array_append_new(out, row);
	}
	storages_free(&all);
	json_decref(tags);
	return out;
}

void verb_volume_show(struct client *client, const json_t *args)
{
	const char *title = json_string_value(json_object_get(args, "volume"));
	const char *node = json_string_value(json_object_get(args, "node"));
	char one[NAME_MAX_SIZE + VOLUME_TITLE_MAX + 2];
	uint32_t more, found = 0;
	json_t *seen = volumes_seen(client->body->gossip, node, NULL, &more), *row, *result = NULL;
	json_t *list = volumes_recorded(client->body, seen, node, NULL);
	size_t i;
	json_array_foreach(list, i, row)
	{
		snprintf(one, sizeof one, "%s/%s", json_string_value(json_object_get(row, "storage")),
		         json_string_value(json_object_get(row, "name")));
		if (title == NULL || strcmp(one, title) != 0)
			continue;
		result = row;
		found++;
	}
	if (found == 1)
		client_done(client, json_incref(result));
	else if (found > 1)
		client_refuse(client, 1, "essaim volume list", "the volume name is ambiguous", "%u nodes have a volume '%.170s': choose one with --node NAME",
		              found, title);
	else
		client_refuse(client, ERROR_VOLUME_NOT_FOUND, "essaim volume list", "there is no such volume", "no managed volume is called '%.170s'",
		              title == NULL ? "" : title);
	json_decref(list);
	json_decref(seen);
}
