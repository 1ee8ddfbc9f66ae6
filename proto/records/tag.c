#include "proto/records/tag.h"

#include <errno.h>
#include <string.h>

#include "proto/text/text.h"

static size_t span_until(struct bytes text, char end)
{
	size_t size = 0;
	while (size < text.size && text.data[size] != (uint8_t)end)
		size++;
	return size;
}

static int compare(struct bytes a, struct bytes b)
{
	size_t common = a.size < b.size ? a.size : b.size;
	int order = common > 0 ? memcmp(a.data, b.data, common) : 0;
	return order != 0 ? order : (a.size > b.size) - (a.size < b.size);
}

struct tag tag_split(struct bytes text)
{
	size_t size = span_until(text, '=');
	struct tag tag = {.key = {text.data, size}};
	if (size < text.size)
		tag.value = (struct bytes){text.data + size + 1, text.size - size - 1};
	return tag;
}

static bool is_key_character(uint8_t c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
	       c == '-' || c == '_' || c == '.' || c == '/';
}

int tag_check(const struct tag *tag, struct error *error)
{
	if (tag->key.size == 0)
		return error_set(error, -EINVAL, "a tag has no key: write KEY=VALUE");
	if (tag->key.size > TAG_KEY_MAX)
		return error_set(error, -E2BIG, "a tag's key has %zu bytes; the limit is %d",
		                 tag->key.size, TAG_KEY_MAX);
	for (size_t i = 0; i < tag->key.size; i++) {
		if (!is_key_character(tag->key.data[i]))
			return error_set(error, -EINVAL,
			                 "a tag's key may contain only A-Z, a-z, 0-9 and - _ . /");
	}
	if (tag->value.size > TAG_VALUE_MAX)
		return error_set(error, -E2BIG, "a tag's value has %zu bytes; the limit is %d",
		                 tag->value.size, TAG_VALUE_MAX);
	if (tag->value.size > 0 && key_check(tag->value.data, tag->value.size, NULL) < 0)
		return error_set(error, -EINVAL,
		                 "a tag's value must be UTF-8 without control characters");
	return 0;
}

bool tag_next(struct bytes *lines, struct tag *out)
{
	if (lines->size == 0)
		return false;
	size_t size = span_until(*lines, '\n');
	*out = tag_split((struct bytes){lines->data, size});
	size += size < lines->size;
	*lines = (struct bytes){lines->data + size, lines->size - size};
	return true;
}

bool tag_find(struct bytes lines, struct bytes key, struct bytes *out_value)
{
	for (struct tag tag; tag_next(&lines, &tag);) {
		if (compare(tag.key, key) == 0) {
			*out_value = tag.value;
			return true;
		}
	}
	return false;
}

bool tag_matches(struct bytes lines, const struct tag *tag)
{
	struct bytes value;
	return tag_find(lines, tag->key, &value) &&
	       (tag->value.data == NULL || compare(value, tag->value) == 0);
}

int tag_set_change(struct tag_set *set, const struct tag *change, struct error *error)
{
	int status = tag_check(change, error);
	if (status < 0)
		return status;
	/* The text from `begin` to `end` is replaced. */
	size_t begin = 0, end = 0;
	struct bytes rest = tag_set_bytes(set);
	for (struct tag tag; tag_next(&rest, &tag) && compare(tag.key, change->key) <= 0;) {
		end = set->size - rest.size;
		if (compare(tag.key, change->key) < 0)
			begin = end;
	}
	size_t line = change->value.data == NULL ? 0 : change->key.size + change->value.size + 2;
	size_t size = set->size - (end - begin) + line;
	if (size > TAG_SET_MAX)
		return error_set(error, -E2BIG, "a node's tags would exceed the limit of %d bytes",
		                 TAG_SET_MAX);
	uint8_t *at = set->text + begin;
	memmove(at + line, set->text + end, set->size - end);
	if (change->value.data != NULL) {
		memcpy(at, change->key.data, change->key.size);
		at[change->key.size] = '=';
		memcpy(at + change->key.size + 1, change->value.data, change->value.size);
		at[line - 1] = '\n';
	}
	set->size = size;
	return 0;
}

int tag_set_apply(struct tag_set *set, struct bytes changes, struct error *error)
{
	int status = 0;
	for (struct tag change; status == 0 && tag_next(&changes, &change);)
		status = tag_set_change(set, &change, error);
	return status;
}
