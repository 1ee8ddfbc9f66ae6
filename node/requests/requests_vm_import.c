/*
 * requests_vm_import.c: asks a host about the files of `vm import`. Nothing is changed.
 */
#include "node/commands/json.h"
#include "node/control/control_verbs.h"
#include "node/requests/requests_vms.h"

/* Without "source", the answer is the definition of a blank machine, which shows the hypervisor. */
void verb_vm_examine(struct client *client, const json_t *args)
{
	const char *const examine[] = {"examine", json_text(args, "source")};
	const char *const compose[] = {"compose", "blank", "1048576", "1", "", "", ""};
	const char *node =
	    json_member(args, "node") != NULL ? json_text(args, "node") : body_name(client->body);
	client->kept = json_pack("{s:s}", "node", node);
	if (json_member(args, "source") != NULL)
		vm_ask_definition(client, node, examine, sizeof examine / sizeof examine[0]);
	else
		vm_ask_definition(client, node, compose, sizeof compose / sizeof compose[0]);
}
