/*
 * kept_search.c: the keys of the records of disk_kept.h, and the searches among them.
 */
#include <string.h>

#include "actions/engine/current_plan.h"
#include "actions/storage/decode_cache.h"
#include "actions/storage/disk_kept.h"
#include "proto/text/text.h"
#include "proto/text/value.h"

#define INTERRUPTED "interrupted/"
#define SEARCHES_MAX 32
#define MATCHES_MAX 1024
#define KEY_SIZE (REGISTRY_NAME_MAX + 1)

static_assert(offsetof(struct disk_list, disks) + DISKS_MAX * sizeof(struct disk_copy) ==
                  sizeof(struct disk_list),
              "the cache keeps nothing that follows the disks");

static bool decode_any(const struct engine_view *view, struct bytes value, struct disk_list *out)
{
	static struct decode_cache cache;
	value.size = value.size == 0 ? 0 : strnlen((const char *)value.data, value.size);
	memset(out, 0, sizeof *out);
	if (!decode_cache_get(&cache, value, out)) {
		if (!disk_list_decode(value, out))
			return false;
		decode_cache_put(&cache, value, out,
		                 offsetof(struct disk_list, disks) +
		                     out->count * sizeof out->disks[0]);
	}
	out->source = view_known_as(view, out->source);
	out->target = view_known_as(view, out->target);
	out->peer = out->peer != 0 ? view_known_as(view, out->peer) : 0;
	return true;
}

static bool decode(const struct engine_view *view, struct bytes value, struct disk_list *out)
{
	return decode_any(view, value, out) && !out->interrupted;
}

static uint64_t number_in(const char *tag)
{
	const char *digits = tag + strcspn(tag, "0123456789");
	uint64_t number;
	return decimal_scan(&digits, &number) ? number : 0;
}

static bool is_older(const char *a, const char *b)
{
	uint64_t first = number_in(a), second = number_in(b);
	return first != second ? first < second : strcmp(a, b) < 0;
}

/* This is much faster than decoding. A quote inside a JSON string is escaped, so it cannot match.
 */
static bool has_field(struct bytes record, const char *field)
{
	return record.size > 0 &&
	       memmem(record.data, strnlen((const char *)record.data, record.size), field,
	              strlen(field)) != NULL;
}

static bool is_whole_snapshot(struct bytes record)
{
	return has_field(record, "\"snapshot\":") && !has_field(record, "\"remnant\":");
}

/* Only the start of a text is compared, as far as JSON writes it unchanged. */
static bool may_contain(struct bytes record, const char *const *texts)
{
	for (; *texts != NULL; texts++) {
		size_t size = 0;
		while ((*texts)[size] >= ' ' && strchr("\"\\", (*texts)[size]) == NULL)
			size++;
		if (size == 0 || memmem(record.data, record.size, *texts, size) != NULL)
			return true;
	}
	return false;
}

static bool is_about(struct bytes record, const char *const *texts)
{
	return !is_whole_snapshot(record) || may_contain(record, texts);
}

/* One plan repeats a search dozens of times, and each would read all snapshots. */
struct search {
	uint64_t plan;
	char texts[1024]; /* each with its NUL */
	size_t size;
	uint32_t count;
	uint32_t
	    cursors[MATCHES_MAX + 1]; /* before each match, and then where the search stopped */
};

/* NULL outside a plan, or if the texts are too long to remember. */
static const struct search *search_once(const struct engine_view *view, const char *const *texts)
{
	static struct search searches[SEARCHES_MAX];
	static uint32_t made;
	char joined[sizeof searches->texts];
	const uint64_t plan = current_plan(view);
	struct registry_row row;
	size_t size = 0;
	if (plan == 0)
		return NULL;
	for (const char *const *text = texts; *text != NULL; size += strlen(*text++) + 1) {
		if (strlen(*text) >= sizeof joined - size)
			return NULL;
		memcpy(joined + size, *text, strlen(*text) + 1);
	}
	for (const struct search *s = searches; s < searches + SEARCHES_MAX; s++) {
		if (s->plan == plan && s->size == size && memcmp(s->texts, joined, size) == 0)
			return s;
	}
	struct search *s = &searches[made++ % SEARCHES_MAX];
	*s = (struct search){.plan = plan, .size = size};
	memcpy(s->texts, joined, size);
	for (uint32_t cursor = 0; s->count < MATCHES_MAX &&
	                          view->next_row(view->context, REGISTRY_KEPT, &cursor, &row);) {
		s->count += is_about(row.bytes, texts);
		s->cursors[s->count] = cursor;
	}
	return s;
}

static uint32_t skip_to_match(const struct search *search, uint32_t cursor)
{
	for (uint32_t i = 0; search != NULL && i <= search->count; i++) {
		if (search->cursors[i] >= cursor)
			return search->cursors[i];
	}
	return cursor;
}

bool kept_next_about(const struct engine_view *view, uint32_t *cursor, const char *const *texts,
                     struct disk_list *out)
{
	struct registry_row row;
	*cursor = skip_to_match(search_once(view, texts), *cursor);
	while (view->next_row(view->context, REGISTRY_KEPT, cursor, &row)) {
		if (is_about(row.bytes, texts) && decode(view, row.bytes, out))
			return true;
	}
	return false;
}

bool kept_next_interrupted(const struct engine_view *view, const char *owner, uint32_t *cursor,
                           struct disk_list *out)
{
	char prefix[KEY_SIZE];
	struct registry_row row;
	say(prefix, sizeof prefix, INTERRUPTED "%s", owner);
	size_t size = strlen(prefix);
	while (view->next_row(view->context, REGISTRY_KEPT, cursor, &row)) {
		if (row.name.size > size && memcmp(row.name.data, prefix, size) == 0 &&
		    decode_any(view, row.bytes, out))
			return true;
	}
	return false;
}

bool kept_next_plain(const struct engine_view *view, uint32_t *cursor, struct disk_list *out)
{
	return kept_next_about(view, cursor, KEPT_TEXTS(NULL), out);
}

bool kept_next(const struct engine_view *view, uint32_t *cursor, struct disk_list *out)
{
	return kept_next_about(view, cursor, KEPT_TEXTS(""), out);
}

static bool is_selected(const struct engine_view *view, const struct kept_order *order,
                        struct bytes record, struct disk_list *scratch)
{
	if (order->wanted == NULL)
		return has_field(record, order->owner_field);
	return !is_whole_snapshot(record) && decode(view, record, scratch) &&
	       order->wanted(view, scratch, order->context);
}

/* Collects the oldest selected tags that follow `order->last`. */
static void read_batch(const struct engine_view *view, struct kept_order *order,
                       struct disk_list *scratch)
{
	struct registry_row row;
	const uint32_t size = order->wanted != NULL ? 1 : KEPT_BATCH;
	order->count = order->next = 0;
	for (uint32_t cursor = 0; view->next_row(view->context, REGISTRY_KEPT, &cursor, &row);) {
		char tag[VOLUME_TAG_MAX + 1] = "";
		if (row.name.size < sizeof tag)
			memcpy(tag, row.name.data, row.name.size);
		if (!is_older(order->last, tag) ||
		    (order->count == size && !is_older(tag, order->tags[size - 1])) ||
		    !is_selected(view, order, row.bytes, scratch))
			continue;
		order->count += order->count < size;
		uint32_t at = order->count - 1;
		for (; at > 0 && is_older(tag, order->tags[at - 1]); at--)
			memcpy(order->tags[at], order->tags[at - 1], sizeof tag);
		memcpy(order->tags[at], tag, sizeof tag);
	}
	order->complete = order->count < size;
}

struct kept_order kept_of_guest(const char *uuid)
{
	struct kept_order order = {0};
	say(order.owner_field, sizeof order.owner_field, "\"owner\":\"%s\"", uuid);
	return order;
}

bool kept_next_in_order(const struct engine_view *view, struct kept_order *order,
                        struct disk_list *out)
{
	do {
		if (order->next == order->count && !order->complete)
			read_batch(view, order, out);
		if (order->next == order->count)
			return false;
		memcpy(order->last, order->tags[order->next++], sizeof order->last);
	} while (!kept_find(view, order->last, out) || strcmp(out->tag, order->last) != 0);
	return true;
}

bool kept_next_wanted(const struct engine_view *view, kept_test *wanted, const void *context,
                      struct disk_list *out)
{
	struct kept_order order = {.wanted = wanted, .context = context};
	memcpy(order.last, out->tag, sizeof order.last);
	return kept_next_in_order(view, &order, out);
}

bool kept_find(const struct engine_view *view, const char *tag, struct disk_list *out)
{
	struct registry_row row;
	return view->row(view->context, REGISTRY_KEPT, text_bytes(tag), &row) &&
	       decode(view, row.bytes, out);
}

/* Every plan for a guest looks for its interruptions, so their keys suffice to find them. */
const char *kept_key(const struct disk_list *kept)
{
	static char key[KEY_SIZE];
	say(key, sizeof key, INTERRUPTED "%s/%s", kept->owner, kept->tag);
	return kept->interrupted ? key : kept->tag;
}

uint64_t kept_operation(const struct disk_list *kept)
{
	return number_in(kept->tag);
}

void kept_tag_prefix(const char *title, char out[VOLUME_TAG_MAX + 1])
{
	say(out, VOLUME_TAG_MAX + 1, "essaim-%llu-", (unsigned long long)number_in(title));
}
