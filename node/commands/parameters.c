/*
 * parameters.c: a row's arguments and options, as the API and the engine take them.
 */
#include <stdio.h>
#include <string.h>

#include "node/commands/commands.h"
#include "proto/text/value.h"

static bool is_listed(const char *list, const char *key)
{
	for (struct bytes item; list != NULL && list_next(&list, &item);) {
		if (item.size == strlen(key) && memcmp(item.data, key, item.size) == 0)
			return true;
	}
	return false;
}

static bool is_given(const json_t *value)
{
	return value != NULL && !json_is_false(value) &&
	       (!json_is_array(value) || json_array_size(value) > 0);
}

static enum parameter_type type_of(enum option_kind kind)
{
	switch (kind) {
	case OPTION_FLAG:
		return TYPE_FLAG;
	case OPTION_NUMBER:
	case OPTION_DURATION:
		return TYPE_NUMBER;
	case OPTION_LIST:
	case OPTION_MANY:
	case OPTION_REQUIRED_MANY:
		return TYPE_TEXTS;
	case OPTION_REQUIRED:
	case OPTION_TEXT:
	case OPTION_CHOICE:
	case OPTION_WORD:
		break;
	}
	return TYPE_TEXT;
}

size_t command_parameters(const struct command_row *command, struct parameter out[PARAMETERS_MAX])
{
	size_t count = 0;
	for (const struct argument *a = command->arguments; a->word != NULL; a++) {
		enum parameter_type type = a->count == ARGUMENT_MANY || a->count == ARGUMENT_ANY
		                               ? TYPE_TEXTS
		                           : a->is_number ? TYPE_NUMBER
		                                          : TYPE_TEXT;
		if (!is_listed(command->cli_only, a->key))
			out[count++] = (struct parameter){
			    a->key,
			    type,
			    (a->count != ARGUMENT_OPTIONAL && a->count != ARGUMENT_ANY) ||
				(command->route.path != NULL &&
			         route_has_parameter(&command->route, a->key)),
			    NULL,
			    NULL,
			    NULL};
	}
	/* The API never waits for an operation, so it has no "detach". */
	for (const struct option *o = command->options; o->name != NULL; o++) {
		bool required = o->kind == OPTION_REQUIRED || o->kind == OPTION_REQUIRED_MANY;
		if (o->key != NULL && strcmp(o->key, "detach") != 0 &&
		    !is_listed(command->cli_only, o->key))
			out[count++] = (struct parameter){
			    o->key, type_of(o->kind), required, o->help, o, NULL};
	}
	for (size_t i = 0; i < API_ONLY_MAX && command->api_only[i].key != NULL; i++)
		out[count++] = command->api_only[i];
	return count;
}

json_t *parameter_default(const struct parameter *parameter)
{
	const struct option *o = parameter->option;
	uint64_t number = 0;
	duration time = 0;
	if (o == NULL || o->fallback == NULL)
		return NULL;
	if (o->kind == OPTION_NUMBER && decimal_parse(o->fallback, INT64_MAX, &number))
		return json_integer((json_int_t)number);
	if (o->kind == OPTION_DURATION && duration_parse(o->fallback, &time, NULL) == 0)
		return json_integer(time / MILLISECOND);
	return json_string(o->fallback);
}

json_t *parameter_choices(const struct parameter *parameter)
{
	const struct option *o = parameter->option;
	if (o != NULL && o->kind == OPTION_WORD)
		return json_pack("[s, s]", o->fallback, o->name);
	if (o == NULL || o->kind != OPTION_CHOICE)
		return NULL;
	json_t *choices = json_array();
	for (const char *at = o->value; *at != '\0'; at += *at == '|') {
		json_array_append_new(choices, json_stringn(at, strcspn(at, "|")));
		at += strcspn(at, "|");
	}
	return choices;
}

bool route_has_parameter(const struct route *route, const char *key)
{
	const char *brace = strchr(route->path, '{');
	return brace != NULL && strncmp(brace + 1, key, strlen(key)) == 0 &&
	       brace[1 + strlen(key)] == '}';
}

bool command_has_cli_only(const struct command_row *command, const json_t *args)
{
	const char *key;
	json_t *value;
	json_object_foreach((json_t *)args, key, value)
	{
		if (command->cli_only != NULL && is_listed(command->cli_only, key) &&
		    !json_is_false(value))
			return true;
	}
	return false;
}

const char *operation_procedure_key(const json_t *args)
{
	static const char *const keys[] = {
	    "without_master",
#define VM_OPTION(key, ...) key,
#include "actions/vm/definition/vm_options.inc"
	};
	for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
		if (is_given(json_object_get(args, keys[i])))
			return keys[i];
	}
	return NULL;
}

bool command_can_be_job(const struct command_row *command, const json_t *args, char *reason,
                        size_t size)
{
	/* These have a route of their own in the API, but the operation takes them. */
	bool selects_several =
	    json_object_get(args, "more") != NULL || json_object_get(args, "tag") != NULL;
	if (command == NULL || !command->operation)
		snprintf(reason, size, "%s",
		         command != NULL && command->has_procedure && command->writes
		             ? "it needs answers from the hosts before its operation can be planned"
		             : "it does not start an operation");
	else if (is_given(json_object_get(args, "dry_run")))
		snprintf(reason, size, "nobody would see the result of --dry-run");
	else if (is_given(json_object_get(args, "without_master")))
		snprintf(reason, size, "the master runs jobs, so --without-master cannot apply");
	else if ((command_has_cli_only(command, args) && !selects_several) ||
	         json_object_get(args, "ceph_key") != NULL)
		snprintf(reason, size, "it needs a file of the caller");
	else if (command->has_procedure && operation_procedure_key(args) != NULL)
		snprintf(reason, size, "--%s needs an answer from the machine's host first",
		         operation_procedure_key(args));
	else
		return true;
	return false;
}

const char *command_admin_option(const struct command_row *command, const json_t *args)
{
	for (const struct option *o = command->options;
	     command->role == ACCESS_OPERATOR && o->name != NULL; o++) {
		if (o->key != NULL && is_given(json_object_get(args, o->key)) &&
		    !is_listed("detach,dry_run", o->key) &&
		    !is_listed(command->operator_keys, o->key))
			return o->name;
	}
	return NULL;
}

json_t *operation_arguments(const json_t *args)
{
	json_t *out = json_object(), *value;
	const char *key;
	json_object_foreach((json_t *)args, key, value)
	{
		if (is_listed("detach,dry_run,definition,ceph_key,promised,timeout_ms", key) ||
		    json_is_false(value) || json_is_null(value))
			continue;
		if (json_is_true(value))
			json_object_set_new(out, key, json_string("yes"));
		else if (json_is_integer(value))
			json_object_set_new(out, key,
			                    json_sprintf("%lld", json_integer_value(value)));
		else
			json_object_set(out, key, value);
	}
	return out;
}

json_t *operation_request(const char *noun, const char *verb, const json_t *args)
{
	json_t *key = json_object_get(args, "ceph_key");
	return json_pack("{s:s, s:s, s:o, s:b, s:O*, s:O*}", "noun", noun, "verb", verb,
	                 "arguments", operation_arguments(args), "dry_run",
	                 json_is_true(json_object_get(args, "dry_run")), "blob",
	                 key != NULL ? key : json_object_get(args, "definition"), "promised",
	                 json_object_get(args, "promised"));
}

const char *access_role_name(enum access_role role)
{
	return role == ACCESS_VIEWER ? "viewer" : role == ACCESS_OPERATOR ? "operator" : "admin";
}
