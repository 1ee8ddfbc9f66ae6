/*
 * describe.c: prints a backup's manifest, with the definition that a restore needs.
 */
#include <string.h>

#include "actions/vm/definition/vm_definition.h"
#include "node/hand/backup/backup.h"
#include "node/random_bytes.h"
#include "proto/text/text.h"

/* A new generation ID tells the guest that it was rolled back. libvirt has written the XML. */
static void renew_generation_id(json_t *manifest)
{
	char text[VM_UUID_TEXT];
	struct vm_uuid id;
	const char *xml = backup_text(manifest, "definition"), *start = strstr(xml, "<genid>"),
		   *end = start != NULL ? strstr(start, "</genid>") : NULL;
	if (end == NULL)
		return;
	random_bytes(id.bytes, sizeof id.bytes);
	vm_uuid_text(&id, text);
	json_object_set_new(manifest, "definition",
	                    json_sprintf("%.*s<genid>%s%s", (int)(start - xml), xml, text, end));
}

void restore_describe(const json_t *request)
{
	static char renamed[VM_DEFINITION_MAX];
	json_t *manifest = catalog_manifest(backup_text(request, "backup"));
	const char *xml = backup_text(manifest, "definition"), *as = backup_text(request, "as"),
		   *name = backup_text(request, "name");
	if (as[0] != '\0')
		json_object_set_new(manifest, "definition",
		                    vm_names_container(backup_text(manifest, "uuid"))
		                        ? container_with_new_identity(xml, as)
		                        : machine_with_new_identity(xml, as));
	else if (strcmp(name, backup_text(manifest, "name")) != 0)
		json_object_set_new(
		    manifest, "definition",
		    json_stringn(renamed, vm_definition_renamed(text_bytes(xml), name, renamed,
		                                                sizeof renamed)));
	renew_generation_id(manifest);
	json_object_del(manifest, "state");
	print_json(manifest);
}
