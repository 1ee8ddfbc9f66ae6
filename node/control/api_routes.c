/*
 * api_routes.c: routes and parameters of the HTTP API, by the table of commands.
 */
#include <event2/http.h>
#include <stdlib.h>
#include <string.h>

#include "node/control/api_request.h"
#include "proto/text/value.h"

/* ---- the route ---- */

/* A target in absolute form names a scheme and a host before its path. */
static struct bytes path_of(const char *target)
{
	const char *host = target[0] == '/' ? NULL : strstr(target, "://");
	if (host != NULL)
		target = host + 3 + strcspn(host + 3, "/?");
	return (struct bytes){(const uint8_t *)target, strcspn(target, "?")};
}

/* Returns the number of literal characters that match, or 0. */
static size_t match(const char *pattern, struct bytes path, struct bytes *out_value)
{
	size_t before = strcspn(pattern, "{");
	if (path.size < before || memcmp(path.data, pattern, before) != 0)
		return 0;
	if (pattern[before] == '\0')
		return path.size == before || (path.size == before + 1 && path.data[before] == '/')
		           ? before
		           : 0;
	const char *suffix = strchr(pattern, '}') + 1;
	size_t after = strlen(suffix);
	if (path.size <= before + after ||
	    memcmp(path.data + path.size - after, suffix, after) != 0)
		return 0;
	*out_value = (struct bytes){path.data + before, path.size - before - after};
	return before + after;
}

static void allow(struct api_request *r, const char *method)
{
	size_t used = strlen(r->allowed);
	if (strstr(r->allowed, method) == NULL)
		snprintf(r->allowed + used, sizeof r->allowed - used, "%s%s", used > 0 ? ", " : "",
		         strcmp(method, "GET") == 0 ? "GET, HEAD" : method);
}

int api_route(struct api_request *r, struct error *error)
{
	const char *method = strcmp(r->method, "HEAD") == 0 ? "GET" : r->method;
	struct bytes path = path_of(r->target);
	size_t best = 0;
	for (const struct command_row *c = command_next(NULL); c != NULL; c = command_next(c)) {
		struct bytes value = {0};
		size_t literal = c->route.path == NULL ? 0 : match(c->route.path, path, &value);
		if (literal > 0 && strcmp(method, c->route.method) != 0) {
			allow(r, c->route.method);
		} else if (literal > best) {
			best = literal;
			r->command = c;
			r->in_path = value;
		}
	}
	if (r->command != NULL)
		r->allowed[0] = '\0';
	else if (r->allowed[0] != '\0')
		return error_set(error, ERROR_METHOD_NOT_ALLOWED, "this path takes %s", r->allowed);
	else
		return error_set(error, ERROR_ROUTE_NOT_FOUND,
		                 "no such path; 'essaim help --openapi' lists the routes");
	return 0;
}

/* ---- the parameters ---- */

struct arguments_in {
	struct parameter list[PARAMETERS_MAX + 1];
	size_t count;
	json_t *args;
	struct error *error;
};

#define INVALID(in, ...) error_set((in)->error, ERROR_INVALID_REQUEST, __VA_ARGS__)

/* A mistyped name is an error: ignoring "if_verison" would make a write unconditional. */
static const struct parameter *find_parameter(const struct arguments_in *in, const char *name)
{
	char known[256] = "";
	for (size_t i = 0; i < in->count; i++) {
		if (strcmp(in->list[i].key, name) == 0)
			return &in->list[i];
	}
	for (size_t i = 0; i < in->count; i++) {
		size_t used = strlen(known);
		snprintf(known + used, sizeof known - used, "%s%s", i > 0 ? ", " : "",
		         in->list[i].key);
	}
	INVALID(in, "unknown parameter '%.64s'; this route takes %s", name, known);
	return NULL;
}

static bool is_list_of(const json_t *value, json_type type)
{
	for (size_t i = 0; i < json_array_size(value); i++) {
		if (json_typeof(json_array_get(value, i)) != type)
			return false;
	}
	return json_is_array(value);
}

/* Some encoders write 30000 as 30000.0. Below this limit a double holds every whole number. */
static bool is_whole(const json_t *value)
{
	const double limit = 9007199254740992.0;
	double number = json_real_value(value);
	return json_is_integer(value) || (json_is_real(value) && number > -limit &&
	                                  number < limit && number == (double)(json_int_t)number);
}

static int check_choice(const struct arguments_in *in, const struct parameter *p, json_t *value)
{
	struct error reason;
	uint32_t position = 0;
	if (p->option == NULL || p->option->kind != OPTION_CHOICE)
		return 0;
	if (choice_parse(p->option->value, json_string_value(value), &position, &reason) < 0)
		return INVALID(in, "'%s': %s", p->key, reason.text);
	struct bytes choice = choice_at(p->option->value, position);
	return json_string_setn(value, (const char *)choice.data, choice.size);
}

static int set_parameter(struct arguments_in *in, const struct parameter *p, json_t *value)
{
	static const char *const wanted[] = {
	    "a UTF-8 string",    "a whole number",        "true or false",
	    "a list of strings", "an object in the body", "a list of objects in the body"};
	const bool fits[] = {
	    json_is_string(value),  is_whole(value),
	    json_is_boolean(value), is_list_of(value, JSON_STRING) || json_is_string(value),
	    json_is_object(value),  json_is_array(value)};
	json_t *before = json_object_get(in->args, p->key);
	if (!fits[p->type])
		return INVALID(in, "'%s' must be %s", p->key, wanted[p->type]);
	if (p->type == TYPE_TEXTS && json_is_string(value)) {
		if (before == NULL)
			json_object_set_new(in->args, p->key, json_array());
		json_array_append(json_object_get(in->args, p->key), value);
		return 0;
	}
	if (before != NULL)
		return INVALID(in, "'%s' is given twice", p->key);
	json_object_set_new(in->args, p->key,
	                    json_is_real(value) ? json_integer((json_int_t)json_real_value(value))
	                                        : json_incref(value));
	return check_choice(in, p, value);
}

/* Returns NULL unless the percent-encoded text is of that type. */
static json_t *decode(const char *encoded, enum parameter_type type, bool in_query)
{
	size_t size = 0;
	char *text = evhttp_uridecode(encoded, in_query, &size);
	bool whole = text != NULL && strlen(text) == size, flag = true;
	json_t *value = NULL;
	uint64_t number;
	if (whole && (type == TYPE_TEXT || type == TYPE_TEXTS))
		value = json_string(text);
	else if (whole && type == TYPE_NUMBER && decimal_parse(text, INT64_MAX, &number))
		value = json_integer((json_int_t)number);
	else if (whole && type == TYPE_FLAG && (size == 0 || boolean_parse(text, &flag)))
		value = json_boolean(flag);
	free(text);
	return value;
}

static int set_encoded(struct arguments_in *in, const struct parameter *p, const char *encoded,
                       bool in_query)
{
	json_t *value = decode(encoded, p->type, in_query);
	int status = set_parameter(in, p, value);
	json_decref(value);
	return status;
}

static int take_target(struct arguments_in *in, const struct api_request *r)
{
	char text[API_HEAD_MAX], *query = text;
	const char *mark = strchr(r->target, '?');
	int status = 0;
	snprintf(text, sizeof text, "%s", mark == NULL ? "" : mark + 1);
	while (status == 0 && query != NULL && *query != '\0') {
		char *value = strsep(&query, "&");
		const struct parameter *p = find_parameter(in, strsep(&value, "="));
		status = p == NULL ? ERROR_INVALID_REQUEST
		                   : set_encoded(in, p, value != NULL ? value : "", true);
	}
	for (size_t i = 0; status == 0 && r->in_path.size > 0 && i < in->count; i++) {
		if (!route_has_parameter(&r->command->route, in->list[i].key))
			continue;
		snprintf(text, sizeof text, "%.*s", (int)r->in_path.size,
		         (const char *)r->in_path.data);
		status = set_encoded(in, &in->list[i], text, false);
	}
	return status;
}

/* A parameter that is null counts as not given. */
static int take_body(struct arguments_in *in, struct bytes text)
{
	json_error_t reason;
	json_t *body =
		   json_loadb((const char *)text.data, text.size, JSON_REJECT_DUPLICATES, &reason),
	       *value;
	const char *name;
	int status = 0;
	if (!json_is_object(body))
		status = INVALID(in, "the body must be a JSON object: %s",
		                 body == NULL ? reason.text : "it is an array");
	json_object_foreach(body, name, value)
	{
		const struct parameter *p = find_parameter(in, name);
		if (p == NULL || !json_is_null(value))
			status = p == NULL ? ERROR_INVALID_REQUEST : set_parameter(in, p, value);
		if (status != 0)
			break;
	}
	json_decref(body);
	return status;
}

/* The entity tag of a key is its version, in quotes. */
static bool version_of_tag(const char *tag, uint64_t *out)
{
	return *tag++ == '"' && decimal_scan(&tag, out) && strcmp(tag, "\"") == 0 && *out > 0 &&
	       *out <= INT64_MAX;
}

/* A write either honours a conditional header or is refused. A read always gives the present state.
 */
static int take_conditions(struct arguments_in *in, struct api_request *r)
{
	int given = (r->if_match != NULL) + (r->if_none_match != NULL) + (r->if_unmodified != NULL);
	uint64_t version = 0;
	if (given == 0 || strcmp(r->command->route.method, "GET") == 0)
		return 0;
	const struct parameter *p = find_parameter(in, "if_version");
	if (p == NULL || given > 1 ||
	    !(r->if_match != NULL ? version_of_tag(r->if_match, &version)
	                          : r->if_none_match != NULL && strcmp(r->if_none_match, "*") == 0))
		return INVALID(in, "%s",
		               p == NULL ? "only a key takes a conditional header"
		                         : "give either If-Match with the key's ETag in quotes, "
		                           "such as \"17\", or If-None-Match: *");
	json_t *value = json_integer((json_int_t)version);
	int status = set_parameter(in, p, value);
	json_decref(value);
	r->conditional = true;
	return status;
}

static int take_defaults(struct arguments_in *in)
{
	for (const struct parameter *p = in->list; p < in->list + in->count; p++) {
		if (json_object_get(in->args, p->key) != NULL)
			continue;
		if (p->required)
			return INVALID(in, "'%s' is missing", p->key);
		json_object_set_new(in->args, p->key, parameter_default(p));
	}
	return 0;
}

int api_arguments(struct api_request *r, struct bytes body, json_t **out, struct error *error)
{
	static const struct parameter timeout = {.key = "timeout_ms", .type = TYPE_NUMBER};
	struct arguments_in in = {.args = json_object(), .error = error};
	char name[64];
	in.count = command_parameters(r->command, in.list);
	in.list[in.count++] = timeout;
	int status = take_target(&in, r);
	if (status == 0 && body.size > 0)
		status = take_body(&in, body);
	if (status == 0)
		status = take_conditions(&in, r);
	if (status == 0)
		status = take_defaults(&in);
	command_name(r->command, name, sizeof name);
	if (status == 0)
		*out = json_pack("{s:s+, s:O, s:O*}", "verb", name,
		                 r->command->has_procedure ? PROCEDURE_SUFFIX : "", "args", in.args,
		                 timeout.key, json_object_get(in.args, timeout.key));
	json_decref(in.args);
	return status;
}
