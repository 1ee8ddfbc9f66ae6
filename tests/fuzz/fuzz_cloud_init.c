/*
 * Options that pass the check give a seed whose files are well-formed and have the user data
 * unchanged. The input is the values of the options, each ended by a form feed.
 */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <string.h>

#include "node/procedures/cloud_init.h"

#define DEFINITION                                                                                 \
	"<domain><devices><interface><mac address='52:54:00:12:34:56'/></interface></devices>"     \
	"</domain>"

static void check_files(const json_t *args, const json_t *seed)
{
	json_t *files = json_loads(json_text(seed, "definition"), 0, NULL);
	assert(json_array_size(files) == (json_member(args, "ip") != NULL ? 3 : 2));
	for (size_t i = 0; i < json_array_size(files); i++) {
		const char *text = json_string_value(json_array_get(json_array_get(files, i), 1));
		json_t *parsed = json_loads(text, 0, NULL);
		if (i != 1)
			assert(json_is_object(parsed));
		else if (json_text(args, "user_data")[0] != '\0')
			assert(strcmp(text, json_text(args, "user_data")) == 0);
		json_decref(parsed);
	}
	json_decref(files);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const char *const keys[] = {"ssh_keys", "ip", "gateway", "dns", "user_data"};
	static const struct command_row command = {.noun = "vm", .verb = "create"};
	struct procedure p = {.command = &command, .args = json_object(), .level = UINT32_MAX};
	json_t *seed = NULL;
	for (size_t i = 0, at = 0; i < sizeof keys / sizeof keys[0] && at < size; i++) {
		const uint8_t *end = memchr(data + at, '\f', size - at);
		size_t length = end == NULL ? size - at : (size_t)(end - data) - at;
		if (length > 0 && memchr(data + at, '\0', length) == NULL)
			json_object_set_new(p.args, keys[i],
			                    json_stringn((const char *)data + at, length));
		at += length + 1;
	}
	if (cloud_init_check(&p) == CODE_DONE) {
		assert(cloud_init_seed(&p, "web", DEFINITION, &seed) == CODE_DONE);
		check_files(p.args, seed);
	}
	json_decref(seed);
	json_decref(p.args);
	return 0;
}
