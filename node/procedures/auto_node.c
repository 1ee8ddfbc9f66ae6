/*
 * auto_node.c: `vm create --node auto`. The chooser judges by the hosts' reports. Only a host can
 * tell whether it has a libvirt network, a firmware or a file, so a dry run confirms each choice.
 */
#include <string.h>
#include <strings.h>

#include "node/procedures/network_options.h"
#include "node/procedures/procedure.h"

/* Returns CODE_FAILED, with the reason in `refused`, if that host cannot create the machine. */
static int try_host(struct procedure *p, int (*create)(struct procedure *), const char *node,
                    json_t *refused)
{
	json_t *args = p->args;
	p->args = json_copy(args);
	json_object_set_new(p->args, "node", json_string(node));
	json_object_set_new(p->args, "dry_run", json_true());
	int code = create(p);
	json_decref(p->args);
	json_decref(p->result);
	p->args = args;
	p->result = NULL;
	if (code != CODE_FAILED)
		return code;
	const char *reason = p->failure.why + (p->failure.why[0] == '\n');
	json_t *text = json_stringn(reason, strcspn(reason, "\t\n"));
	json_object_set_new(refused, node, text != NULL ? text : json_string("it has refused"));
	return code;
}

/* A mistake in the command, such as a name that is taken, is the same on every host. */
static bool is_unanimous(json_t *refused, const struct failure *none_left)
{
	json_t *all = reasons_json(none_left->why);
	size_t hosts = json_array_size(all);
	json_decref(all);
	const json_t *first = json_object_iter_value(json_object_iter(refused));
	const char *node = NULL;
	json_t *reason = NULL;
	json_object_foreach(refused, node, reason)
	{
		if (!json_equal(reason, first))
			return false;
	}
	return first != NULL && json_object_size(refused) >= hosts;
}

static int choose(struct procedure *p, int (*create)(struct procedure *), json_t *refused)
{
	for (;;) {
		struct failure none_left = {0};
		json_t *answer = NULL;
		json_t *asked = json_copy(p->args);
		json_object_set(asked, "refused", refused);
		int code = procedure_ask(p, "vm choose", asked, &answer, &none_left);
		if (code != CODE_DONE) {
			if (code != CODE_FAILED || !is_unanimous(refused, &none_left))
				p->failure = none_left;
			return code;
		}
		p->failure = (struct failure){0};
		if (!json_truth(answer, "named"))
			code = try_host(p, create, json_text(answer, "node"), refused);
		if (code == CODE_DONE)
			json_object_set(p->args, "node", json_member(answer, "node"));
		json_decref(answer);
		if (code != CODE_FAILED)
			return code;
	}
}

int procedure_on_chosen_node(struct procedure *p, int (*create)(struct procedure *))
{
	int code = network_resolve_cards(p);
	if (code != CODE_DONE)
		return code;
	if (strcasecmp(json_text(p->args, "node"), "auto") != 0)
		return create(p);
	json_t *refused = json_object();
	code = choose(p, create, refused);
	json_decref(refused);
	return code == CODE_DONE ? create(p) : code;
}
