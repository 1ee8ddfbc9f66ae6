#include "node/hand/copy/secondary.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "node/hand/copy/copy.h"

#define DRBD_MAJOR 147 /* Documentation/admin-guide/devices.txt in Linux */

static struct secondary locate(const char *path)
{
	char number[12];
	struct stat file;
	const char *text = NULL;
	json_int_t size = 0, written = 0;
	if (stat(path, &file) < 0)
		fail_errno("examine", path);
	snprintf(number, sizeof number, "%u", minor(file.st_rdev));
	json_t *answer = run_tool_for_json(WORDS(helper_path("essaim-drbd"), "locate", number));
	if (json_unpack(answer, "{s:s}", "obstacle", &text) == 0)
		fail("'%s' cannot be read, because %s", path, text);
	if (json_unpack(answer, "{s:s, s:I, s:I}", "backing", &text, "size", &size, "written",
	                &written) != 0)
		fail("essaim-drbd does not say where the data of '%s' is", path);
	struct secondary found = {.size_bytes = (uint64_t)size, .stamp = (uint64_t)written};
	snprintf(found.backing, sizeof found.backing, "%s", text);
	json_decref(answer);
	return found;
}

static bool is_secondary(const char *path)
{
	struct stat file;
	if (stat(path, &file) < 0 || !S_ISBLK(file.st_mode) || major(file.st_rdev) != DRBD_MAJOR)
		return false;
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return errno == EMEDIUMTYPE;
	close(fd);
	return false;
}

bool secondary_find(const char *path, struct secondary *out)
{
	if (!is_secondary(path))
		return false;
	*out = locate(path);
	int fd = open(out->backing, O_RDONLY | O_CLOEXEC);
	if (fd < 0 || ioctl(fd, BLKFLSBUF, 0) < 0)
		fail_errno("empty the cache of", out->backing);
	close(fd);
	return true;
}

uint64_t secondary_stamp(const char *path)
{
	return locate(path).stamp;
}
