/*
 * inactive_volume.c: tells an inactive logical volume from a missing disk, by asking essaim-lvm.
 */
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "actions/storage/lvm.h"
#include "node/hand/common/child.h"
#include "node/hand/virt/host.h"

bool virt_volume_is_inactive(const char *path)
{
	struct lvm_name name;
	char helper[PATH_MAX], volume[sizeof name];
	if (!lvm_name_from_path(path, &name) || !virt_find_helper("essaim-lvm", helper))
		return false;
	snprintf(volume, sizeof volume, "%s/%s", name.group, name.volume);
	const char *const words[] = {helper, "lvs", volume, NULL};
	return child_wait(child_start(words, CHILD_FILES(-1, -1, -1))) == 0;
}
