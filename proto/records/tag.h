/*
 * tag.h: a member's tags as text.
 *
 * A tag set has one line "KEY=VALUE\n" per tag, sorted by key. A list of changes has the same
 * form, in any order, and may also hold lines "KEY\n", which remove a tag.
 */
#ifndef ESSAIM_TAG_H
#define ESSAIM_TAG_H

#include "proto/error.h"
#include "proto/words.h"

#define TAG_KEY_MAX 63
#define TAG_VALUE_MAX 255
#define TAG_SET_MAX 1024 /* bytes of text */

struct tag {
	struct bytes key;
	struct bytes value; /* data is NULL if there is no '=' */
};

struct tag_set {
	size_t size;
	uint8_t text[TAG_SET_MAX];
};

static inline struct bytes tag_set_bytes(const struct tag_set *set)
{
	return (struct bytes){set->text, set->size};
}

/* Splits "KEY=VALUE" or "KEY". */
struct tag tag_split(struct bytes text);
/* Returns 0, or -EINVAL or -E2BIG with the rule that the tag breaks. */
int tag_check(const struct tag *tag, struct error *error);
/* Takes the first line off `lines`; false at the end. */
bool tag_next(struct bytes *lines, struct tag *out);
bool tag_find(struct bytes lines, struct bytes key, struct bytes *out_value);
/* Whether `lines` has the tag. A tag without a value matches any value. */
bool tag_matches(struct bytes lines, const struct tag *tag);

/* Sets or removes one tag. Returns 0, or -EINVAL or -E2BIG with the set unchanged. */
int tag_set_change(struct tag_set *set, const struct tag *change, struct error *error);
/* Applies the changes in order, and stops at the first error. */
int tag_set_apply(struct tag_set *set, struct bytes changes, struct error *error);

#endif
