/*
 * command_list.c: the table of commands as JSON, from which the web interface makes its forms.
 */
#include <string.h>

#include "node/commands/form_fields.h"
#include "node/control/control_request.h"
#include "node/control/control_verbs.h"

static const char *kind_name(const struct option *o)
{
	switch (o->kind) {
	case OPTION_FLAG:
		return "flag";
	case OPTION_CHOICE:
		return "choice";
	case OPTION_NUMBER:
		return "number";
	case OPTION_DURATION:
		return "duration";
	case OPTION_LIST:
		return "list";
	case OPTION_WORD:
		return "word";
	case OPTION_MANY:
	case OPTION_REQUIRED_MANY:
		return "many";
	case OPTION_REQUIRED:
	case OPTION_TEXT:
		break;
	}
	return "text";
}

static const struct argument *argument_of(const struct command_row *c, const char *key)
{
	for (const struct argument *a = c->arguments; a->word != NULL; a++) {
		if (strcmp(a->key, key) == 0)
			return a;
	}
	return NULL;
}

static json_t *parameter_json(const struct command_row *c, const struct parameter *p)
{
	static const char *const types[] = {"text", "number", "flag", "texts", "object", "objects"};
	static const char *const kinds[] = {"text", "number", "flag", "many", "text", "text"};
	const struct option *o = p->option;
	const struct argument *a = argument_of(c, p->key);
	const char *word = a != NULL ? a->word : NULL;
	bool is_node = a != NULL && a->is_node;
	if (o != NULL) {
		word = o->value;
		is_node =
		    strcmp(p->key, "node") == 0 || (word != NULL && strcmp(word, "NODE") == 0);
	}
	return json_pack("{s:s, s:s, s:b, s:s?, s:s?, s:s?, s:b, s:s, s:o?, s:o?, s:b, s:b}", "key",
	                 p->key, "type", types[p->type], "required", p->required, "help", p->help,
	                 "word", word, "option", o != NULL ? o->name : NULL, "positional",
	                 a != NULL, "kind", o != NULL ? kind_name(o) : kinds[p->type], "choices",
	                 parameter_choices(p), "default", parameter_default(p), "is_node", is_node,
	                 "secret",
	                 strstr(p->key, "password") != NULL || strcmp(p->key, "token") == 0 ||
	                     strcmp(p->key, "link") == 0 || strcmp(p->key, "ceph_key") == 0);
}

static bool job_takes(const struct command_row *c, const char *key)
{
	json_t *args = json_pack("{s:b}", key, true);
	char reason[200];
	bool takes = command_can_be_job(c, args, reason, sizeof reason);
	json_decref(args);
	return takes;
}

static json_t *field_json(const struct command_row *c, const struct parameter *p)
{
	const struct form_field *field = form_field_of(c, p->key);
	json_t *out = parameter_json(c, p);
	json_object_set_new(out, "value_type", json_string(field != NULL ? field->type : "plain"));
	json_object_set_new(out, "label", json_string(field != NULL ? field->label : p->key));
	if (c->operation && !job_takes(c, p->key))
		json_object_set_new(out, "job", json_false());
	return out;
}

static json_t *command_json(const struct command_row *c, bool brief)
{
	struct parameter list[PARAMETERS_MAX];
	char name[64];
	json_t *parameters = json_array();
	size_t count = command_parameters(c, list);
	for (size_t i = 0; i < count; i++)
		json_array_append_new(parameters, field_json(c, &list[i]));
	command_name(c, name, sizeof name);
	return json_pack("{s:s, s:s?, s:s, s:s, s:s?, s:s, s:s, s:s, s:b, s:b, s:b, s:b, s:o}",
	                 "name", name, "noun", c->noun, "verb", c->verb, "summary", c->summary,
	                 "help", brief ? NULL : c->help, "role", access_role_name(c->role),
	                 "method", c->route.method, "path", c->route.path, "writes", c->writes,
	                 "operation", strcmp(c->result, "Outcome") == 0, "job", c->operation,
	                 "internal", command_find(c->noun, c->verb) != c, "parameters", parameters);
}

void verb_command_list(struct client *client, const json_t *args)
{
	json_t *list = json_array();
	for (const struct command_row *c = command_next(NULL); c != NULL; c = command_next(c)) {
		if (c->route.path != NULL)
			json_array_append_new(list, command_json(c, args_flag(args, "brief")));
	}
	client_done(client, list);
}
