#include "actions/vm/ceph_volumes.h"

#include "actions/storage/ceph.h"
#include "actions/storage/disk_plan.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/history/snapshot.h"

/* The guest's writable volumes on Ceph. `cursor` starts at 0. */
static bool next_volume(const struct engine_view *view, node_id host, const struct vm_row *guest,
                        uint32_t *cursor, struct disk_copy *out)
{
	struct vm_needs needs;
	struct vm_need need;
	vm_needs_written(guest->definition, &needs);
	while (vm_needs_next(&needs, cursor, &need)) {
		if (need.kind != NEED_DISK || (need.flags & (NEED_REMOVABLE | NEED_READONLY)) ||
		    !source_is_ceph(need.source))
			continue;
		*out = (struct disk_copy){0};
		disks_describe_source(view, host, need.source, out);
		if (out->from.tag[0] != '\0')
			return true;
	}
	return false;
}

bool ceph_volumes_any(const struct engine_view *view, node_id host, const struct vm_row *guest)
{
	struct disk_copy disk;
	uint32_t cursor = 0;
	return next_volume(view, host, guest, &cursor, &disk);
}

void ceph_volumes_give_tags(const struct engine_view *view, node_id host,
                            const struct vm_row *guest, struct command_line *out)
{
	struct disk_copy disk;
	for (uint32_t cursor = 0; next_volume(view, host, guest, &cursor, &disk);)
		command_word(out, CEPH_TAG_ARGUMENT "%s=%s", disk.from.path, disk.from.tag);
}

int ceph_volumes_check_in_dry_run(const struct plan_context *context, node_id host,
                                  const struct vm_row *guest, struct step_why *why)
{
	struct disk_copy disk;
	int status = 0;
	for (uint32_t cursor = 0;
	     status == 0 && next_volume(context->view, host, guest, &cursor, &disk);)
		status = volume_require_own_in_dry_run(context, host, &disk.from, why);
	return status;
}
