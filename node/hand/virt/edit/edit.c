#include "node/hand/virt/edit/edit.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "actions/vm/definition/vm_needs_xml.h"
#include "node/hand/virt/state/state.h"

const char *edit_text(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));
	return text == NULL ? "" : text;
}

int edit_read_disks(char **words, struct disk_changes *out)
{
	for (out->count = 0; words[0] != NULL; words += 4) {
		if (words[1] == NULL || words[2] == NULL || words[3] == NULL ||
		    out->count == VM_DISKS_MAX)
			return virt_fail(VIRT_USAGE, "the list of disks is malformed");
		struct disk_change *disk = &out->list[out->count++];
		*disk = (struct disk_change){.path = words[3],
		                             .block = strcmp(words[1], "block") == 0,
		                             .qcow2 = strcmp(words[2], "qcow2") == 0};
		say(disk->label, sizeof disk->label, "%s", words[0]);
	}
	return VIRT_DONE;
}

static int archive(virDomainPtr domain, char **words)
{
	char uuid[VM_UUID_TEXT], path[PATH_MAX];
	char *xml = virDomainGetUUIDString(domain, uuid) < 0 ? NULL : virt_whole_xml(domain);
	if (xml == NULL)
		return virt_failed();
	say(path, sizeof path, VM_ARCHIVE_PATH, uuid);
	int code = state_write_text(path, xml);
	free(xml);
	return code;
}

static const struct {
	const char *word;
	int arguments; /* at least, after the UUID */
	int (*perform)(virDomainPtr domain, char **words);
} commands[] = {
    {"edit", 1, edit_settings}, {"try", 1, edit_try},           {"attach", 1, edit_attach},
    {"detach", 1, edit_detach}, {"plug", 1, edit_plug},         {"unplug", 1, edit_unplug},
    {"archive", 0, archive},    {"mirror", 1, edit_mirror},     {"switch", 1, edit_switch},
    {"park", 1, edit_park},     {"unmirror", 1, edit_unmirror}, {"repoint", 0, edit_repoint},
    {"unpark", 2, edit_unpark},
};

int virt_edit(virConnectPtr libvirt, int argc, char **argv)
{
	if (argc >= 2 && strcmp(argv[1], "usage") == 0)
		return virt_usage(libvirt, argv[2]);
	for (size_t i = 0; argc >= 3 && i < sizeof commands / sizeof commands[0]; i++) {
		if (strcmp(argv[1], commands[i].word) != 0)
			continue;
		if (argc < 3 + commands[i].arguments)
			return virt_fail(VIRT_USAGE, "'%s' lacks an argument", argv[1]);
		if (commands[i].perform == edit_unpark && strcmp(argv[4], "drop") == 0)
			return snapshots_drop(argv[2]); /* The machine has left this host. */
		virDomainPtr domain = virDomainLookupByUUIDString(libvirt, argv[2]);
		if (domain == NULL)
			return virt_failed();
		int code = commands[i].perform(domain, argv + 3);
		virDomainFree(domain);
		return code;
	}
	return -1;
}
