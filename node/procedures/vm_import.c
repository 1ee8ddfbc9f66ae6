/*
 * vm_import.c: `vm import` has the host examine the source, reports on it, and starts the
 * operation.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "actions/import/verb_vm_import.h"
#include "node/procedures/cloud_init.h"
#include "node/procedures/network_options.h"
#include "proto/text/shell.h"

#define SEARCH_MS (30 * 60 * 1000) /* A compressed tar archive may have to be read to its end. */
#define OLDER_MEMBER "a member runs an older essaim, so run this afterwards: "

/* `source` may be NULL. */
static int ask_host(struct procedure *p, const char *source, json_t **out)
{
	int code = procedure_ask(
	    p, "vm examine",
	    json_pack("{s:O*, s:s*}", "node", json_member(p->args, "node"), "source", source), out,
	    &p->failure);
	if (code == CODE_FAILED && source != NULL) {
		snprintf(p->failure.what, sizeof p->failure.what, "cannot import '%.200s'",
		         json_truth(p->args, "piped") ? "-" : json_text(p->args, "file"));
		failure_hint(&p->failure, "essaim help vm import");
	}
	return code;
}

/* Containers need none, so a failure counts only later. */
static int find_hypervisor(struct procedure *p, json_t *source)
{
	json_t *answer = NULL;
	int code = ask_host(p, NULL, &answer);
	const char *blank = json_text(answer, "definition");
	if (code == CODE_DONE && strstr(blank, "x86_64") == NULL)
		code =
		    procedure_refuse(p, ERROR_INVALID_REQUEST,
		                     "only an x86_64 host can import machines", "essaim node list");
	json_object_set_new(source, "domain_type",
	                    json_string(strstr(blank, "type=\"kvm\"") != NULL ? "kvm" : "qemu"));
	json_decref(answer);
	return code;
}

/* Adds the options that the host needs. The caller frees the text. */
static int describe_source(struct procedure *p, json_t *source, char **out)
{
	static const char *const keys[] = {"file",       "piped",     "storage_cfg", "name",
	                                   "storage",    "bridge",    "in_place",    "inspect",
	                                   "root",       "disk",      "copy",        "several",
	                                   "old_passwd", "old_group", "host_devices"};
	for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
		if (!json_is_false(json_member(p->args, keys[i])))
			json_object_set(source, keys[i], json_member(p->args, keys[i]));
	}
	json_object_set_new(source, "labels", json_true());
	json_object_set(source, "no_vlans", json_member(p->args, "no_vlans"));
	if (json_member(p->args, "ip") != NULL)
		json_object_set_new(source, "address", container_address(p->args));
	*out = json_dumps(source, JSON_COMPACT);
	if (*out == NULL || strlen(*out) > IMPORT_SOURCE_MAX)
		return procedure_refuse(
		    p, ERROR_TOO_LARGE,
		    "the paths and mappings are longer than 1300 bytes together", NULL);
	return CODE_DONE;
}

/* The caller owns both results. */
static int examine(struct procedure *p, char **out_source, json_t **out)
{
	json_t *source = json_object(), *answer = NULL;
	int for_machines = find_hypervisor(p, source);
	struct failure no_hypervisor = p->failure;
	p->failure = (struct failure){0};
	int code = describe_source(p, source, out_source);
	int timeout_ms = p->timeout_ms;
	p->timeout_ms = timeout_ms > SEARCH_MS ? timeout_ms : SEARCH_MS;
	if (code == CODE_DONE)
		code = ask_host(p, *out_source, &answer);
	p->timeout_ms = timeout_ms;
	json_object_set(p->args, "node", json_member(answer, "node"));
	*out = json_loads(json_text(answer, "definition"), 0, NULL);
	json_decref(answer);
	json_decref(source);
	if (code == CODE_DONE && *out == NULL)
		return failure_set(&p->failure, CODE_FAILED, "'vm import' failed",
		                   "the answer of its host is incomplete");
	if (code != CODE_DONE ||
	    strcmp(json_text(json_member(*out, "guest"), "kind"), "machine") != 0)
		return code;
	p->failure = no_hypervisor;
	if (for_machines == CODE_FAILED)
		failure_hint(
		    &p->failure,
		    "a machine needs essaim-virt and libvirt on its host; --node chooses another");
	return for_machines;
}

/* The web page asks for a command's first argument, which is the file. */
static int require_confirmation(struct procedure *p, const char *name)
{
	char why[512];
	const char *typed = json_text(p->args, "confirm");
	if (!json_truth(p->args, "in_place") || json_truth(p->args, "dry_run") ||
	    strcmp(typed, name) == 0 || strcmp(typed, json_text(p->args, "file")) == 0)
		return CODE_DONE;
	snprintf(why, sizeof why,
	         "two machines on one disk destroy its data. Make sure that Proxmox can no longer "
	         "start this guest on any node, then add --confirm %s",
	         SHELL_WORD(name));
	failure_set(&p->failure, CODE_FAILED,
	            "'vm import --in-place' was not confirmed; nothing was changed", why);
	p->failure.cause = CAUSE_NOT_CONFIRMED;
	failure_hint(&p->failure, "essaim help vm import");
	return CODE_FAILED;
}

static void add_labels(struct procedure *p, const json_t *guest, json_t *parts)
{
	const char *name = json_text(guest, "name");
	if (p->level >= IMPORT_EXACT_LEVEL) {
		json_object_set(parts, "tags", json_member(guest, "tags"));
		json_object_set(parts, "order", json_member(guest, "order"));
		return;
	}
	if (json_member(guest, "tags") != NULL)
		procedure_notice(p, OLDER_MEMBER "essaim vm set %s --tags=%s", name,
		                 json_text(guest, "tags"));
	if (json_member(guest, "order") != NULL)
		procedure_notice(p, OLDER_MEMBER "essaim vm set %s --order %d", name,
		                 (int)json_number(guest, "order"));
}

static int start(struct procedure *p, const char *source, const json_t *examined)
{
	const json_t *guest = json_member(examined, "guest");
	for (const char *line = json_text(guest, "report"); *line != '\0'; line += *line == '\n') {
		int size = (int)strcspn(line, "\n");
		procedure_notice(p, "%.*s", size, line);
		line += size;
	}
	int code = require_confirmation(p, json_text(guest, "name"));
	if (code != CODE_DONE)
		return code;
	json_t *parts = json_pack("{s:O, s:O}", "definition", json_member(examined, "definition"),
	                          "copies", json_member(examined, "copies"));
	add_labels(p, guest, parts);
	char *blob = json_dumps(parts, JSON_COMPACT);
	code = procedure_finish(p, "import",
	                        json_pack("{s:s, s:s, s:s, s:s*, s:O*}", "node",
	                                  json_text(p->args, "node"), "source", source, "digest",
	                                  json_text(examined, "digest"), "definition", blob,
	                                  "host_devices", json_member(p->args, "host_devices")));
	if (code == CODE_DONE)
		json_object_set(p->result, "guest", json_member(examined, "guest"));
	free(blob);
	json_decref(parts);
	return code;
}

int procedure_vm_import(struct procedure *p)
{
	char *source = NULL;
	json_t *examined = NULL;
	if (p->level < IMPORT_LEVEL)
		return procedure_refuse(p, ERROR_INVALID_REQUEST,
		                        "it needs every member to run this version of essaim",
		                        "essaim node list");
	int code = cloud_init_check(p);
	if (code == CODE_DONE && p->level < IMPORT_EXACT_LEVEL &&
	    (json_member(p->args, "old_passwd") != NULL ||
	     json_member(p->args, "old_group") != NULL || json_truth(p->args, "host_devices")))
		code = procedure_refuse(p, ERROR_INVALID_REQUEST,
		                        "--host-devices, --old-passwd and --old-group need every "
		                        "member to run this version of essaim",
		                        "essaim node list");
	if (code == CODE_DONE)
		code = network_resolve_mappings(p);
	if (code == CODE_DONE)
		code = examine(p, &source, &examined);
	if (code == CODE_DONE && json_truth(p->args, "inspect"))
		p->result = json_pack("{s:i, s:s, s:s, s:O}", "operation", 0, "result", "done",
		                      "text", json_text(examined, "report"), "guest", examined);
	else if (code == CODE_DONE)
		code = start(p, source, examined);
	json_decref(examined);
	free(source);
	return code;
}
