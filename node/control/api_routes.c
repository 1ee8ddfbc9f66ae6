/*
 * The routes of the HTTP API. docs/openapi.yaml describes them, and tests/net/api.py compares the
 * two.
 */
#include <event2/http.h>
#include <stdlib.h>
#include <string.h>

#include "node/control/api_request.h"
#include "proto/text/value.h"

enum parameter_type { TEXT, NUMBER, FLAG, LIST, OBJECTS };

struct parameter {
	const char *name;
	enum parameter_type type;
};

struct route {
	const char *method, *path, *verb;
	const char *rest; /* the argument that takes the rest of the path; NULL: it must be exact */
	struct parameter
	    parameters[7]; /* accepted in the query and in the body; ended by a NULL name */
};

static const struct route routes[] = {
    {"GET", "/v1/status", "status", NULL, {{0}}},
    {"GET", "/v1/master", "master show", NULL, {{0}}},
    {"GET", "/v1/members", "node list", NULL, {{"tag", LIST}, {"state", LIST}, {"check", TEXT}}},
    {"GET", "/v1/checks", "check list", NULL, {{0}}},
    {"GET", "/v1/members/", "node show", "name", {{0}}},
    {"PATCH",
     "/v1/members/",
     "node set",
     "name",
     {{"tag", LIST}, {"untag", LIST}, {"dry_run", FLAG}}},
    {"GET", "/v1/events", "event list", NULL, {{"lines", NUMBER}}},
    {"POST",
     "/v1/events",
     "event send",
     NULL,
     {{"name", TEXT}, {"payload", TEXT}, {"dry_run", FLAG}}},
    {"GET", "/v1/watch/events", "event watch", NULL, {{0}}},
    {"GET", "/v1/keys", "kv list", NULL, {{"prefix", TEXT}, {"values", FLAG}, {"local", FLAG}}},
    {"POST", "/v1/txn", "kv txn", NULL, {{"operations", OBJECTS}, {"dry_run", FLAG}}},
    {"GET", "/v1/keys/", "kv get", "key", {{"local", FLAG}}},
    {"PUT",
     "/v1/keys/",
     "kv put",
     "key",
     {{"value", TEXT}, {"value_base64", TEXT}, {"if_version", NUMBER}, {"ttl_ms", NUMBER}}},
    {"DELETE",
     "/v1/keys/",
     "kv delete",
     "key",
     {{"if_version", NUMBER}, {"prefix", FLAG}, {"dry_run", FLAG}}},
    {"PATCH", "/v1/keys/", "kv refresh", "key", {{"ttl_ms", NUMBER}, {"if_version", NUMBER}}},
    {"GET",
     "/v1/watch/keys",
     "kv watch",
     NULL,
     {{"prefix", TEXT}, {"after", NUMBER}, {"progress", FLAG}}},
    {"GET", "/v1/locks", "lock list", NULL, {{0}}},
    {"POST",
     "/v1/locks/",
     "lock acquire",
     "name",
     {{"ttl_ms", NUMBER},
      {"wait_ms", NUMBER},
      {"holders", NUMBER},
      {"keep", FLAG},
      {"check", TEXT}}},
    {"PUT", "/v1/locks/", "lock renew", "name", {{"ticket", TEXT}, {"check", TEXT}}},
    {"DELETE",
     "/v1/locks/",
     "lock release",
     "name",
     {{"ticket", TEXT},
      {"force", FLAG},
      {"confirm", TEXT},
      {"node", TEXT},
      {"fence", NUMBER},
      {"dry_run", FLAG}}},
};

static const struct parameter timeout = {"timeout_ms", NUMBER}; /* of every route */

/* A mistyped name is an error: ignoring "if_verison" would make a write unconditional. */
static const struct parameter *find_parameter(const struct route *route, const char *name,
                                              struct error *error)
{
	char known[128] = "";
	for (const struct parameter *p = route->parameters; p->name != NULL; p++) {
		if (strcmp(p->name, name) == 0)
			return p;
		size_t used = strlen(known);
		snprintf(known + used, sizeof known - used, "%s, ", p->name);
	}
	if (strcmp(name, timeout.name) == 0)
		return &timeout;
	error_set(error, 0, "unknown parameter '%.64s'; this route takes %s%s", name, known,
	          timeout.name);
	return NULL;
}

static int set_parameter(const struct parameter *p, json_t *value, json_t *args,
                         struct error *error)
{
	static const char *const wanted[] = {"a UTF-8 string", "a whole number", "true or false",
	                                     "a list of strings", "a list of objects in the body"};
	const bool fits[] = {json_is_string(value), json_is_integer(value), json_is_boolean(value),
	                     json_is_array(value) || json_is_string(value), json_is_array(value)};
	json_t *before = json_object_get(args, p->name);
	if (!fits[p->type])
		return error_set(error, ERROR_INVALID_REQUEST, "'%s' must be %s", p->name,
		                 wanted[p->type]);
	if (p->type == LIST && json_is_string(value)) {
		if (before == NULL)
			json_object_set_new(args, p->name, json_array());
		json_array_append(json_object_get(args, p->name), value);
		return 0;
	}
	if (before != NULL)
		return error_set(error, ERROR_INVALID_REQUEST, "'%s' is given twice", p->name);
	json_object_set(args, p->name, value);
	return 0;
}

/* Returns NULL unless the percent-encoded text is of that type. */
static json_t *decode(const char *encoded, enum parameter_type type, bool in_query)
{
	size_t size = 0;
	char *text = evhttp_uridecode(encoded, in_query, &size);
	bool whole = text != NULL && strlen(text) == size, flag = true;
	json_t *value = NULL;
	uint64_t number;
	if (whole && (type == TEXT || type == LIST))
		value = json_string(text);
	else if (whole && type == NUMBER && decimal_parse(text, INT64_MAX, &number))
		value = json_integer((json_int_t)number);
	else if (whole && type == FLAG && (size == 0 || boolean_parse(text, &flag)))
		value = json_boolean(flag);
	free(text);
	return value;
}

static int set_encoded(const struct parameter *p, const char *encoded, bool in_query, json_t *args,
                       struct error *error)
{
	json_t *value = decode(encoded, p->type, in_query);
	int status = set_parameter(p, value, args, error);
	json_decref(value);
	return status;
}

static int take_query(const struct route *route, char *query, json_t *args, struct error *error)
{
	int status = 0;
	while (status == 0 && query != NULL && *query != '\0') {
		char *value = strsep(&query, "&");
		const struct parameter *p = find_parameter(route, strsep(&value, "="), error);
		status = p == NULL ? ERROR_INVALID_REQUEST
		                   : set_encoded(p, value != NULL ? value : "", true, args, error);
	}
	return status;
}

static int take_body(const struct route *route, const char *text, size_t size, json_t *args,
                     struct error *error)
{
	json_error_t reason;
	json_t *body = json_loadb(text, size, JSON_REJECT_DUPLICATES, &reason), *value;
	const char *name;
	int status = 0;
	if (!json_is_object(body))
		status =
		    error_set(error, ERROR_INVALID_REQUEST, "the body must be a JSON object: %s",
		              body == NULL ? reason.text : "it is an array");
	json_object_foreach(body, name, value)
	{
		const struct parameter *p = find_parameter(route, name, error);
		status = p == NULL ? ERROR_INVALID_REQUEST : set_parameter(p, value, args, error);
		if (status != 0)
			break;
	}
	json_decref(body);
	return status;
}

/* Without a route, `out_allowed` lists the methods that the path does have. */
static const struct route *find_route(const char *method, const char *path, char *out_allowed,
                                      size_t size)
{
	for (size_t i = 0; i < sizeof routes / sizeof routes[0]; i++) {
		const struct route *r = &routes[i];
		size_t length = strlen(r->path), used = strlen(out_allowed);
		if (strncmp(path, r->path, length) != 0)
			continue;
		if (r->rest != NULL ? path[length] == '\0'
		                    : path[length] != '\0' && strcmp(path + length, "/") != 0)
			continue;
		if (strcmp(method, r->method) == 0)
			return r;
		snprintf(out_allowed + used, size - used, "%s%s", used > 0 ? ", " : "", r->method);
	}
	return NULL;
}

int api_route(const struct api_head *head, const char *body, json_t **out_request,
              struct error *error)
{
	char path[API_HEAD_MAX], allowed[64] = "", *query = path;
	snprintf(path, sizeof path, "%s", head->target);
	strsep(&query, "?");
	const struct route *route = find_route(head->method, path, allowed, sizeof allowed);
	if (route == NULL && allowed[0] != '\0')
		return error_set(error, ERROR_METHOD_NOT_ALLOWED, "this path takes %s", allowed);
	if (route == NULL)
		return error_set(error, ERROR_ROUTE_NOT_FOUND,
		                 "no such path; below /v1/ are status, master, members, events, "
		                 "checks, keys, txn, locks, watch/events and watch/keys");
	json_t *args = json_object();
	int status = take_query(route, query, args, error);
	if (status == 0 && route->rest != NULL)
		status = set_encoded(&(struct parameter){route->rest, TEXT},
		                     path + strlen(route->path), false, args, error);
	if (status == 0 && head->body_size > 0)
		status = take_body(route, body, head->body_size, args, error);
	if (status == 0)
		*out_request = json_pack("{s:s, s:O, s:O*}", "verb", route->verb, "args", args,
		                         timeout.name, json_object_get(args, timeout.name));
	json_decref(args);
	return status;
}
