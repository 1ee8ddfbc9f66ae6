/*
 * variants.h: runs a scenario once for each named variant, usually once as it should be and once
 * for each condition that can be violated. That way no guard can hide behind another.
 */
#ifndef ESSAIM_TEST_VARIANTS_H
#define ESSAIM_TEST_VARIANTS_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "proto/text/text.h"

static struct bytes variant;

#define FOR_VARIANTS(names) for (const char *rest = (names); list_next(&rest, &variant);)

/* Whether the present variant is one of these. */
static inline bool is(const char *names)
{
	for (struct bytes name; list_next(&names, &name);) {
		if (name.size == variant.size && memcmp(name.data, variant.data, name.size) == 0)
			return true;
	}
	return false;
}

static inline void check_variant(bool value, const char *names, const char *file, int line)
{
	if (value != is(names))
		fail_msg("%s:%d: wrong in the variant '%.*s'", file, line, (int)variant.size,
		         variant.data);
}

/* The condition must hold in these variants, and in no other. */
#define assert_only_in(names, condition) check_variant((condition), (names), __FILE__, __LINE__)

#endif
