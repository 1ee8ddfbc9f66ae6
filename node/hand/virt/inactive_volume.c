/*
 * inactive_volume.c: tells an inactive logical volume from a missing disk, by asking essaim-lvm.
 */
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "actions/storage/lvm.h"
#include "node/hand/virt/host.h"

bool virt_volume_is_inactive(const char *path)
{
	struct lvm_name name;
	char helper[PATH_MAX], volume[sizeof name];
	int status;
	if (!lvm_name_from_path(path, &name) || !virt_find_helper("essaim-lvm", helper))
		return false;
	snprintf(volume, sizeof volume, "%s/%s", name.group, name.volume);
	pid_t child = fork();
	if (child == 0) {
		int null = open("/dev/null", O_RDWR | O_CLOEXEC);
		for (int fd = STDIN_FILENO; null >= 0 && fd <= STDERR_FILENO; fd++)
			dup2(null, fd);
		execl(helper, helper, "lvs", volume, (char *)NULL);
		_exit(LVM_NOT_RUN);
	}
	return child > 0 && waitpid(child, &status, 0) == child && status == 0;
}
