#include "node/upkeep/vm_ran.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "node/store/data_folder.h"
#include "node/upkeep/vm_boot.h"

static void read_from(FILE *in, struct vm_ran *out)
{
	char boot[BOOT_ID_SIZE], noted[BOOT_ID_SIZE], uuid[VM_UUID_TEXT];
	_Static_assert(BOOT_ID_SIZE == 64 && VM_UUID_TEXT == 37, "they are in the formats");
	if (!boot_id(boot) || fscanf(in, "%63s %" SCNd64, noted, &out->until) != 2 || strcmp(boot, noted) != 0)
		return;
	while (out->count < VMS_MAX && fscanf(in, "%36s", uuid) == 1 && vm_uuid_parse(uuid, &out->list[out->count]))
		out->count++;
}

void vm_ran_read(const char *data, struct vm_ran *out)
{
	char path[FOLDER_PATH_SIZE];
	data_folder_path(data, VM_RAN, path);
	out->until = 0;
	out->count = 0;
	FILE *in = fopen(path, "re");
	if (in == NULL)
		return;
	read_from(in, out);
	fclose(in);
}

bool vm_ran_write(const char *data, const struct vm_ran *note)
{
	char path[FOLDER_PATH_SIZE], fresh[FOLDER_PATH_SIZE], boot[BOOT_ID_SIZE], uuid[VM_UUID_TEXT];
	data_folder_path(data, VM_RAN, path);
	data_folder_path(data, VM_RAN ".new", fresh);
	FILE *out = boot_id(boot) ? fopen(fresh, "we") : NULL;
	if (out == NULL)
		return false;
	fprintf(out, "%s %" PRId64 "\n", boot, note->until);
	for (uint32_t i = 0; i < note->count; i++) {
		vm_uuid_text(&note->list[i], uuid);
		fprintf(out, "%s\n", uuid);
	}
	bool good = !ferror(out);
	return fclose(out) == 0 && good && rename(fresh, path) == 0;
}
