#include "actions/drbd/drbd_rows.h"

#include <errno.h>
#include <string.h>

#include "actions/storage/decode_cache.h"
#include "actions/view_names.h"
#include "proto/text/text.h"

static bool decode(const struct registry_row *row, struct drbd_row *out, uint64_t *out_version)
{
	if (out_version != NULL)
		*out_version = row->version;
	return drbd_row_decode(row->bytes, out);
}

bool drbd_find(const struct engine_view *view, const char *name, struct drbd_row *out,
               uint64_t *out_version)
{
	struct registry_row row;
	return view->row(view->context, REGISTRY_DRBD, text_bytes(name), &row) &&
	       decode(&row, out, out_version);
}

bool drbd_next(const struct engine_view *view, uint32_t *cursor, struct drbd_row *out,
               uint64_t *out_version)
{
	struct registry_row row;
	while (view->next_row(view->context, REGISTRY_DRBD, cursor, &row)) {
		if (decode(&row, out, out_version))
			return true;
	}
	return false;
}

const char *drbd_title(const struct drbd_row *row, char out[DRBD_TITLE_SIZE])
{
	if (row->kind == DRBD_PER_DISK)
		say(out, DRBD_TITLE_SIZE, "%s/%s", row->storage, row->volume);
	else
		say(out, DRBD_TITLE_SIZE, "%s", row->name);
	return out;
}

static bool is_volume(const struct drbd_row *row, const char *title)
{
	char its_title[DRBD_TITLE_SIZE];
	return row->kind == DRBD_PER_DISK && strcmp(drbd_title(row, its_title), title) == 0;
}

/*
 * By STORAGE/VOLUME, which is unique. Each step of a fail-over asks many times for every guest, so
 * the resource that was found last time is tried first. A search decodes only rows that contain the
 * name.
 */
static bool find_volume(const struct engine_view *view, const char *title, struct drbd_row *out,
                        uint64_t *out_version)
{
	static struct decode_cache last_found;
	char name[sizeof out->name];
	struct registry_row row;
	const char *slash = strrchr(title, '/');
	if (decode_cache_get(&last_found, text_bytes(title), name) &&
	    drbd_find(view, name, out, out_version) && is_volume(out, title))
		return true;
	for (uint32_t cursor = 0;
	     slash != NULL && view->next_row(view->context, REGISTRY_DRBD, &cursor, &row);) {
		if (row.bytes.size == 0 ||
		    memmem(row.bytes.data, row.bytes.size, slash + 1, strlen(slash + 1)) == NULL ||
		    !decode(&row, out, out_version) || !is_volume(out, title))
			continue;
		decode_cache_put(&last_found, text_bytes(title), out->name, sizeof name);
		return true;
	}
	return false;
}

bool drbd_of_volume(const struct engine_view *view, const char *storage, const char *volume,
                    struct drbd_row *out, uint64_t *out_version)
{
	char title[DRBD_TITLE_SIZE + 1]; /* A title that is cut matches none. */
	say(title, sizeof title, "%s/%s", storage, volume);
	return find_volume(view, title, out, out_version);
}

bool drbd_of_path(const struct engine_view *view, const char *path, struct drbd_row *out,
                  uint64_t *out_version)
{
	static const char links[] = STORAGE_DRBD_LINKS "/", devices[] = "/dev/drbd";
	char device[24];
	if (strncmp(path, links, strlen(links)) == 0)
		return find_volume(view, path + strlen(links), out, out_version);
	if (strncmp(path, devices, strlen(devices)) != 0)
		return false;
	for (uint32_t cursor = 0; drbd_next(view, &cursor, out, out_version);) {
		say(device, sizeof device, "%s%u", devices, out->minor);
		if (out->kind == DRBD_PER_DISK && strcmp(path, device) == 0)
			return true;
	}
	return false;
}

int drbd_named(const struct engine_view *view, const char *text, struct drbd_row *out,
               struct step_why *why)
{
	struct names_near near = {.wanted = text};
	char title[DRBD_TITLE_SIZE], meant[NAMES_NEAR_MAX * (NAME_MAX_SIZE + 8) + 24];
	for (uint32_t cursor = 0; drbd_next(view, &cursor, out, NULL);) {
		if (strcmp(text, drbd_title(out, title)) == 0 || strcmp(text, out->name) == 0)
			return 0;
		names_near_offer(&near, title);
	}
	names_near_say(&near, meant, sizeof meant);
	verdict_why(why, STEP_FAILED,
	            "essaim manages no DRBD resource or volume '%.170s'%s; a resource made by hand "
	            "must be adopted first: essaim drbd list",
	            text, meant);
	return -ENOENT;
}

bool drbd_change(struct verb_changes *changes, const struct drbd_row *row, bool deleted,
                 uint64_t expected)
{
	uint8_t value[DRBD_ROW_MAX];
	struct bytes key = changes_keep(changes, text_bytes(row->name)), bytes = {NULL, 0};
	if (!deleted && drbd_row_legal(row))
		bytes = changes_keep(
		    changes, (struct bytes){value, drbd_row_encode(row, value, sizeof value)});
	if (key.data == NULL || (!deleted && bytes.size == 0) || changes->count == VERB_CHANGES_MAX)
		return false;
	changes->list[changes->count++] =
	    (struct registry_change){.row = {.kind = REGISTRY_DRBD, .name = key, .bytes = bytes},
	                             .deleted = deleted,
	                             .expected = expected};
	return true;
}

int drbd_side_of(const struct engine_view *view, const struct drbd_row *row, node_id node)
{
	for (int side = 0; side < 2; side++) {
		if (view_known_as(view, row->copies[side].node) == view_known_as(view, node))
			return side;
	}
	return -1;
}

bool drbd_member(const struct engine_view *view, const struct drbd_row *row, int side,
                 struct engine_member *out)
{
	return view_member_by_id(view, view_known_as(view, row->copies[side].node), out);
}

int drbd_orphans(const struct engine_view *view, const struct drbd_row *row)
{
	struct engine_member member;
	return !drbd_member(view, row, 0, &member) + !drbd_member(view, row, 1, &member);
}

bool drbd_is_uncompared(const struct drbd_row *row)
{
	return row->kind == DRBD_PER_DISK && row->copies[0].outdated != 0 &&
	       row->copies[1].outdated != 0;
}

void drbd_mark_outdated(struct drbd_copy *copy, uint64_t version)
{
	copy->outdated = (copy->outdated > version ? copy->outdated : version) + 1;
}

bool drbd_lock(struct operation_plan *plan, const char *name)
{
	char lock[DRBD_NAME_MAX + 8];
	say(lock, sizeof lock, "drbd %s", name);
	return locks_add(&plan->locks, false, lock);
}

bool drbd_head_reported(const struct engine_view *view, node_id node, struct drbd_head *out)
{
	alignas(16) uint8_t memory[8192];
	struct arena arena = {memory, sizeof memory, 0};
	struct fact_view fact;
	return view->fact(view->context, node, text_bytes(FACT_KEY_DRBD), &fact) &&
	       fact.value.data != NULL && drbd_head_decode(fact.value, &arena, out) &&
	       out->state == INVENTORY_SEEN;
}

const struct drbd_resource *drbd_reported(const struct engine_view *view, node_id node,
                                          const char *name)
{
	static alignas(16) uint8_t memory[INVENTORY_SCRATCH];
	static struct drbd_page page;
	struct arena arena = {memory, sizeof memory, 0};
	struct drbd_head head;
	struct fact_view fact;
	char key[FACT_KEY_MAX + 1];
	if (!drbd_head_reported(view, node, &head) || head.page_count == 0)
		return NULL;
	page_key(FACT_KEY_DRBD, drbd_page_of(name, head.page_count), key);
	if (!view->fact(view->context, node, text_bytes(key), &fact) ||
	    !drbd_page_decode(fact.value, &arena, &page))
		return NULL;
	for (uint32_t i = 0; i < page.resource_count; i++) {
		if (strcmp(page.resources[i].name, name) == 0)
			return &page.resources[i];
	}
	return NULL;
}
