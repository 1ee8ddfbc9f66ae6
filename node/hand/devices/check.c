/*
 * check.c: examines an attachment when it is added, and again at each start.
 */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "actions/programs.h"
#include "node/hand/devices/host_devices.h"
#include "node/hand/virt/inspect.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

bool examine_attachment(struct examination *e)
{
	static bool (*const examiners[ATTACHMENT_KINDS])(struct examination *) = {
	    examine_folder, examine_device, examine_pci, examine_usb};
	e->found.identity = 0;
	return examiners[e->found.kind](e);
}

int host_examine_attachment(char **words)
{
	struct examination e = {.own_paths = words + 2};
	const char *wrong = attachment_parse(words[0], words[1], &e.found);
	if (wrong != NULL)
		return virt_fail(VIRT_USAGE, "%s", wrong);
	e.exposes = json_array();
	json_t *answer = examine_attachment(&e)
	                     ? attachment_json(&e.found)
	                     : json_pack("{s:o}", "refused",
	                                 json_sprintf("%s cannot be attached: %s", e.found.source,
	                                              e.refusal.text));
	json_object_set_new(answer, "exposes", e.exposes);
	json_object_set_new(answer, "mount_point", json_string(e.mount_point));
	json_object_set_new(answer, "remark", json_string(e.remark.text));
	int result = json_dumpf(answer, stdout, JSON_COMPACT);
	json_decref(answer);
	return result == 0 ? VIRT_DONE : virt_fail(VIRT_REFUSED, "its path is not UTF-8");
}

int host_resolve(const char *path)
{
	struct inspection found;
	if (!inspect_path(path, false, &found))
		return virt_fail(VIRT_FAILED, "the file system of %s does not answer", path);
	fputs(found.path, stdout);
	return VIRT_DONE;
}

/* Does another file system begin between the folder and the nearest storage around it? */
static bool hides_storage(const struct examination *e)
{
	char marker[PATH_MAX];
	const char *source = e->found.source;
	for (const char *end = source + strlen(source); end != NULL;
	     end = memrchr(source, '/', (size_t)(end - source))) {
		say(marker, sizeof marker, "%.*s/" FILE_MARKER, (int)(end - source), source);
		if (access(marker, F_OK) == 0)
			return !path_is_within(marker, e->mount_point);
	}
	return false;
}

int host_has_attachments(const char *xml, const char *guest)
{
	struct attachments all;
	int code = VIRT_DONE;
	if (!attachments_read(text_bytes(xml), &all))
		return virt_fail(
		    VIRT_REFUSED,
		    "its definition has a malformed device of the host\ton its host: virsh edit %s",
		    SHELL_WORD(guest));
	for (const struct attachment *a = all.list; a < all.list + all.count; a++) {
		struct examination e = {.found = *a, .with = &all};
		if (!examine_attachment(&e))
			code = virt_fail(VIRT_REFUSED, "it cannot have %s: %s", a->source,
			                 e.refusal.text);
		else if (a->identity == 0 && a->kind == ATTACH_MOUNT && hides_storage(&e))
			code = virt_fail(VIRT_REFUSED,
			                 "another file system covers the shared storage at %s\ton "
			                 "its host: findmnt %s",
			                 e.mount_point, SHELL_WORD(e.mount_point));
		else if (a->identity != 0 && a->identity != e.found.identity)
			code = virt_fail(VIRT_REFUSED,
			                 "%s is %s. If that is intended, detach it and attach it "
			                 "again\tessaim vm detach %s %s",
			                 a->source,
			                 a->kind == ATTACH_MOUNT
			                     ? "not mounted as it was when it was attached"
			                     : "not the device that was attached",
			                 SHELL_WORD(guest), SHELL_WORD(attachment_id(a)));
	}
	return code;
}
