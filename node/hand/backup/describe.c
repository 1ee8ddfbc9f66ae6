/*
 * describe.c: prints a backup's manifest, with the definition that a restore needs.
 */
#include <string.h>

#include "actions/vm/definition/vm_definition.h"
#include "node/hand/backup/backup.h"
#include "proto/text/text.h"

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
	json_object_del(manifest, "state");
	print_json(manifest);
}
