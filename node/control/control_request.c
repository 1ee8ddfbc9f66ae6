#include "node/control/control_request.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/commands/commands.h"
#include "node/commands/json.h"
#include "node/control/forwarding.h"
#include "proto/text/base64.h"
#include "proto/text/text.h"
#include "proto/records/view.h"

static int take_verb(const json_t *root, struct control_request *out, struct error *error)
{
	const char *verb = json_string_value(json_object_get(root, "verb"));
	if (verb == NULL || strlen(verb) >= sizeof out->verb)
		return error_set(error, -EINVAL, "the request has no verb");
	out->forwarded = strncmp(verb, FORWARDED_VERB_PREFIX, strlen(FORWARDED_VERB_PREFIX)) == 0;
	verb += out->forwarded ? strlen(FORWARDED_VERB_PREFIX) : 0;
	/* A client appends an option to make a daemon refuse that would ignore it. */
	const char *option = strstr(verb, " --");
	snprintf(out->verb, sizeof out->verb, "%.*s",
	         (int)(option != NULL ? (size_t)(option - verb) : strlen(verb)), verb);
	char *mark = strchr(out->verb, '/');
	if (mark != NULL && strcmp(mark, LEVEL_7_MARK) == 0)
		*mark = '\0';
	out->procedure = option != NULL && strcmp(option, PROCEDURE_SUFFIX) == 0;
	snprintf(out->who, sizeof out->who, "%s", json_text(root, "who"));
	out->role = (int)(json_number(root, "role") & 3);
	return 0;
}

static int take_patience(const json_t *root, struct control_request *out, struct error *error)
{
	int64_t ms = PATIENCE_DEFAULT / MILLISECOND;
	int status = args_number_optional(root, "timeout_ms", 1, INT64_MAX, &ms, error);
	if (ms > PATIENCE_MAX / MILLISECOND)
		ms = PATIENCE_MAX / MILLISECOND;
	out->patience = ms * MILLISECOND;
	return status;
}

static int take_args(const json_t *root, struct control_request *out, struct error *error)
{
	json_t *args = json_object_get(root, "args");
	if (args != NULL && !json_is_object(args))
		return error_set(error, -EINVAL, "the request's args are not an object");
	out->args = args != NULL ? json_incref(args) : json_object();
	return 0;
}

json_t *control_request_json(const char *text, size_t size)
{
	return json_loadb(text, size, JSON_REJECT_DUPLICATES, NULL);
}

int control_request_parse(const json_t *root, struct control_request *out, struct error *error)
{
	memset(out, 0, sizeof *out);
	if (!json_is_object(root))
		return error_set(error, -EINVAL, "the request is not a JSON object");
	int status = take_verb(root, out, error);
	if (status == 0)
		status = take_patience(root, out, error);
	if (status == 0)
		status = take_args(root, out, error);
	return status;
}

void control_request_free(struct control_request *request)
{
	json_decref(request->args);
	request->args = NULL;
}

/* ---- arguments ---- */

static bool absent(const json_t *args, const char *key)
{
	const json_t *value = json_object_get(args, key);
	return value == NULL || json_is_null(value);
}

int args_text(const json_t *args, const char *key, const char **out, struct error *error)
{
	const json_t *value = json_object_get(args, key);
	if (!json_is_string(value))
		return error_set(error, -EINVAL, "'%s' is missing or not a string", key);
	*out = json_string_value(value);
	return 0;
}

int args_number(const json_t *args, const char *key, int64_t min, int64_t max, int64_t *out,
                struct error *error)
{
	const json_t *value = json_object_get(args, key);
	if (!json_is_integer(value))
		return error_set(error, -EINVAL, "'%s' is missing or not a number", key);
	int64_t number = json_integer_value(value);
	if (number < min || number > max)
		return error_set(error, -EINVAL, "'%s' must be between %lld and %lld", key,
		                 (long long)min, (long long)max);
	*out = number;
	return 0;
}

int args_text_optional(const json_t *args, const char *key, const char **out, struct error *error)
{
	return absent(args, key) ? 0 : args_text(args, key, out, error);
}

int args_number_optional(const json_t *args, const char *key, int64_t min, int64_t max, int64_t *out,
                         struct error *error)
{
	return absent(args, key) ? 0 : args_number(args, key, min, max, out, error);
}

int args_role(const json_t *args, enum role *out, struct error *error)
{
	const char *name = role_name(ROLE_NODE);
	int status = args_text_optional(args, "role", &name, error);
	if (status < 0)
		return status;
	*out = strcmp(name, role_name(ROLE_WITNESS)) == 0 ? ROLE_WITNESS : ROLE_NODE;
	if (strcmp(name, role_name(*out)) != 0)
		return error_set(error, -EINVAL, "'%s' is not a role: use node or witness", name);
	return 0;
}

bool args_flag(const json_t *args, const char *key)
{
	return json_is_true(json_object_get(args, key));
}

int args_ttl(const json_t *args, duration min, duration max, duration *out, struct error *error)
{
	char shortest[16], longest[16];
	int64_t ms = *out / MILLISECOND;
	duration_format(min, shortest);
	duration_format(max, longest);
	if (args_number_optional(args, "ttl_ms", min / MILLISECOND, max / MILLISECOND, &ms, NULL) < 0)
		return error_set(error, -EINVAL, "the TTL must be between %s and %s", shortest, longest);
	*out = ms * MILLISECOND;
	return 0;
}

int args_name_check(const char *what, const char *name, size_t max, struct error *error)
{
	if (strlen(name) > max)
		return error_set(error, -E2BIG, "%s has %zu bytes; the limit is %zu", what, strlen(name), max);
	if (key_check((const uint8_t *)name, strlen(name), NULL) < 0)
		return error_set(error, -EINVAL, "%s must not be empty or contain control characters", what);
	return 0;
}

static int value_too_long(size_t size, struct error *error)
{
	return error_set(error, -E2BIG, "the value has %zu bytes; the limit is %d", size,
	                 VALUE_MAX_SIZE);
}

/* base64(1) and MIME encoders break their lines. The caller frees the result. */
static char *without_line_breaks(const char *text)
{
	char *out = malloc(strlen(text) + 1), *end = out;
	for (; out != NULL && *text != '\0'; text++) {
		if (*text != '\n' && *text != '\r')
			*end++ = *text;
	}
	if (out != NULL)
		*end = '\0';
	return out;
}

static int decode_value(const char *lines, uint8_t **out, size_t *out_size, struct error *error)
{
	char *text = without_line_breaks(lines);
	uint8_t *data = malloc(VALUE_MAX_SIZE + 1);
	int status = 0;
	if (text == NULL || data == NULL)
		status = error_set(error, -EINVAL, "out of memory");
	else if (strlen(text) > BASE64_SIZE(VALUE_MAX_SIZE))
		status = value_too_long(strlen(text) / 4 * 3, error);
	else if (!base64_decode(text, strlen(text), data, VALUE_MAX_SIZE, out_size))
		status = error_set(error, -EINVAL, "'value_base64' is not base64");
	free(text);
	if (status < 0)
		free(data);
	else
		*out = data;
	return status;
}

int args_value(const json_t *args, uint8_t **out, size_t *out_size, struct error *error)
{
	const char *text;
	if (!absent(args, "value_base64") && !absent(args, "value"))
		return error_set(error, -EINVAL, "give either 'value' or 'value_base64', not both");
	if (!absent(args, "value_base64")) {
		int status = args_text(args, "value_base64", &text, error);
		return status < 0 ? status : decode_value(text, out, out_size, error);
	}
	int status = args_text(args, "value", &text, error);
	if (status < 0)
		return status;
	size_t size = json_string_length(json_object_get(args, "value"));
	if (size > VALUE_MAX_SIZE)
		return value_too_long(size, error);
	uint8_t *data = malloc(size + 1);
	if (data == NULL)
		return error_set(error, -EINVAL, "out of memory");
	memcpy(data, text, size);
	*out = data;
	*out_size = size;
	return 0;
}

void json_set_value(json_t *object, const uint8_t *value, size_t size)
{
	json_t *text = NULL;
	if (size == 0 || memchr(value, 0, size) == NULL)
		text = json_stringn(size > 0 ? (const char *)value : "", size);
	if (text != NULL) {
		json_object_set_new(object, "value", text);
		return;
	}
	char *encoded = malloc(BASE64_SIZE(size));
	if (encoded == NULL)
		return;
	base64_encode(value, size, encoded);
	json_object_set_new(object, "value_base64", json_string(encoded));
	free(encoded);
}
