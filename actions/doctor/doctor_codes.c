/*
 * doctor_codes.c: the table of findings and their areas.
 */
#include <assert.h>
#include <string.h>

#include "actions/doctor/doctor.h"

static const struct code_info codes[] = {
#define CODE(number, name, area, severity, sentence, why, command)                                 \
	{number, #name, AREA_##area, SEVERITY_##severity, sentence, why, command},
    DOCTOR_CODES(CODE)
#undef CODE
};
#define CODE_COUNT (sizeof codes / sizeof codes[0])

const struct code_info *code_info(uint32_t number)
{
	for (size_t i = 0; i < CODE_COUNT; i++) {
		if (codes[i].number == number)
			return &codes[i];
	}
	return NULL;
}

const struct code_info *code_named(const char *name)
{
	for (size_t i = 0; i < CODE_COUNT; i++) {
		if (strcmp(codes[i].name, name) == 0)
			return &codes[i];
	}
	return NULL;
}

const struct code_info *code_at(uint32_t position)
{
	return position < CODE_COUNT ? &codes[position] : NULL;
}

static const char *const area_names[AREA_COUNT] = {"clock",   "dns",  "network", "quorum",
                                                   "version", "disk", "host",    "storage"};

const char *area_name(enum doctor_area area)
{
	assert(area >= 0 && area < AREA_COUNT);
	return area_names[area];
}

bool area_parse(const char *text, enum doctor_area *out)
{
	for (int i = 0; i < AREA_COUNT; i++) {
		if (strcmp(area_names[i], text) == 0) {
			*out = (enum doctor_area)i;
			return true;
		}
	}
	return false;
}
