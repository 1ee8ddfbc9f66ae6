#include "node/hand/virt/ceph_disk.h"

#include <errno.h>
#include <string.h>

#include "actions/engine/verb.h"
#include "actions/storage/ceph.h"
#include "node/hand/ceph/client.h"
#include "node/hand/virt/host.h"
#include "proto/text/shell.h"

static const char *recorded_tags[PROGRAM_ARGUMENTS_MAX + 1]; /* SOURCE=TAG; ends with NULL */

void ceph_disk_take_tags(char **arguments)
{
	const size_t prefix = strlen(CEPH_TAG_ARGUMENT);
	size_t count = 0, taken = 0;
	while (arguments[count] != NULL)
		count++;
	while (count > 0 && taken < PROGRAM_ARGUMENTS_MAX &&
	       strncmp(arguments[count - 1], CEPH_TAG_ARGUMENT, prefix) == 0) {
		recorded_tags[taken++] = arguments[--count] + prefix;
		arguments[count] = NULL;
	}
}

/* "" if the image is no volume of this cluster. */
static const char *recorded_tag(const char *source)
{
	size_t size = strlen(source);
	for (const char **entry = recorded_tags; *entry != NULL; entry++) {
		if (strncmp(*entry, source, size) == 0 && (*entry)[size] == '=')
			return *entry + size + 1;
	}
	return "";
}

int ceph_disk_read_tag(const char *source, char out[VOLUME_TAG_MAX + 1])
{
	json_t *info = NULL;
	out[0] = '\0';
	int error = ceph_image_info(source, &info);
	if (error == 0)
		error = ceph_image_tag(source, info, out, VOLUME_TAG_MAX + 1);
	json_decref(info);
	return error;
}

int ceph_disk_check_tag(const char *source, const char *recorded)
{
	char tag[VOLUME_TAG_MAX + 1];
	int error = ceph_disk_read_tag(source, tag);
	if (error != 0)
		return error == ENOENT ? VIRT_DONE : virt_fail(VIRT_REFUSED, "%s", ceph_reason());
	if (tag[0] == '\0')
		return virt_fail(CAUSE_EXIT(CAUSE_EXISTS),
		                 "%s lacks essaim's tag, so it may belong to another user of the "
		                 "pool\trbd info %s",
		                 source, SHELL_WORD(CEPH_SPEC(source)));
	if (recorded[0] != '\0' && strcmp(tag, recorded) != 0)
		return virt_fail(
		    CAUSE_EXIT(CAUSE_EXISTS),
		    "%s is not the recorded volume: its tag is not %s, so it may "
		    "be an earlier state or belong to another cluster\trbd image-meta list %s",
		    source, recorded, SHELL_WORD(CEPH_SPEC(source)));
	return VIRT_DONE;
}

static int report_presence(const char *source, int error)
{
	if (error == ENOENT)
		return virt_fail(CAUSE_EXIT(CAUSE_MISSING), "%s is missing\tessaim volume list",
		                 source);
	return error == 0 ? VIRT_DONE : virt_fail(VIRT_REFUSED, "%s", ceph_reason());
}

int ceph_disk_exists(const char *source)
{
	return report_presence(source, ceph_image_info(source, NULL));
}

int ceph_disk_check(const struct vm_need *disk, bool starting)
{
	const char *source = disk->source;
	bool written = (disk->flags & (NEED_REMOVABLE | NEED_READONLY)) == 0;
	int code = written ? ceph_disk_check_tag(source, recorded_tag(source)) : VIRT_DONE;
	if (code != VIRT_DONE)
		return code;
	/* An image in a full pool can be examined, but QEMU hangs when it opens it for writing. */
	const struct ceph_command opening = {
	    source, CEPH_WORDS("rbd", "image-meta", "list", CEPH_SPEC(source))};
	return starting ? report_presence(source, ceph_run(&opening, NULL))
	                : ceph_disk_exists(source);
}

static int report_use(int error)
{
	return error == 0 ? VIRT_DONE
	                  : virt_fail(error == EBUSY ? CAUSE_EXIT(CAUSE_IN_USE) : VIRT_REFUSED,
	                              "%s", ceph_reason());
}

int ceph_disk_check_lock(const char *source)
{
	int error = ceph_image_check_lock(source);
	return report_use(error == ENOENT ? 0 : error);
}

/* Ceph would let two clients write. A fenced host is no longer a client by the end of the wait. */
int ceph_disk_await_unused(const char *source)
{
	int error = ceph_image_await_unused(source, true);
	return error == 0 ? ceph_disk_check_lock(source) : report_use(error);
}
