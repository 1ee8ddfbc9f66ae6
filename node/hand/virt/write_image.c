/*
 * write_image.c: copies a qcow2 or raw image into a new volume, with qemu-img.
 */
#include "actions/storage/disk_list.h"
#include "node/hand/ceph/client.h"
#include "node/hand/common/child.h"
#include "node/hand/virt/setup.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define QEMU_IMG "/usr/bin/qemu-img"

static const char *identify(const char *path, struct disk_image *out)
{
	uint8_t head[DISK_IMAGE_HEAD];
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return strerror(errno);
	ssize_t got = read(fd, head, sizeof head);
	off_t size = got < 0 ? -1 : lseek(fd, 0, SEEK_END);
	const char *wrong =
	    size < 0 ? strerror(errno)
		     : disk_image_identify((struct bytes){head, (size_t)got}, (uint64_t)size, out);
	close(fd);
	return wrong;
}

int virt_check_image(const char *source, uint64_t room_bytes, char out_path[PATH_MAX],
                     struct disk_image *out)
{
	int code = virt_find_file("the image", source, out_path);
	if (code != VIRT_DONE)
		return code;
	const char *wrong = identify(out_path, out);
	if (wrong != NULL)
		return virt_fail(VIRT_REFUSED, "the image %s cannot be used: %s", out_path, wrong);
	if (out->size_bytes > room_bytes)
		return virt_fail(VIRT_REFUSED,
		                 "the image %s needs a first --disk of at least %lluM", out_path,
		                 (unsigned long long)((out->size_bytes - 1) >> 20) + 1);
	if (access(QEMU_IMG, X_OK) != 0)
		return virt_fail(VIRT_REFUSED, "its host has no qemu-img: apt install qemu-utils");
	return VIRT_DONE;
}

/* qemu-img prints "    (12.50/100%)\r". */
static void relay_progress(FILE *in, uint64_t total)
{
	char *line = NULL;
	size_t room = 0;
	while (getdelim(&line, &room, '\r', in) > 0) {
		const char *open = strchr(line, '(');
		unsigned long long percent = open == NULL ? 0 : strtoull(open + 1, NULL, 10);
		if (percent == 0)
			continue;
		printf("progress %llu %llu\n", percent >= 100 ? total : total / 100 * percent,
		       (unsigned long long)total);
		fflush(stdout);
	}
	free(line);
}

static int run_qemu_img(const char *const *words, const struct disk_image *image)
{
	int ends[2];
	if (pipe2(ends, O_CLOEXEC) != 0)
		return virt_fail(VIRT_FAILED, "cannot run qemu-img: %s", strerror(errno));
	pid_t child =
	    child_start(words, (struct child_files){-1, ends[1], STDERR_FILENO, .inherits = true});
	int failed = child < 0 ? errno : 0;
	close(ends[1]);
	FILE *in = fdopen(ends[0], "r");
	if (in != NULL) {
		relay_progress(in, image->size_bytes);
		fclose(in);
	} else {
		close(ends[0]);
	}
	if (failed != 0)
		return virt_fail(VIRT_FAILED, "cannot run qemu-img: %s", strerror(failed));
	int code = child_wait(child);
	if (code > CHILD_SIGNALED)
		return virt_fail(VIRT_FAILED, "qemu-img was killed");
	return code == 0 ? VIRT_DONE : VIRT_FAILED; /* It has said why. */
}

/*
 * A new file or zvol reads as zeros, and skipping them keeps its space as it is. A new logical
 * volume holds old data, so there the image's zeros are written too.
 */
static int convert(const char *source, const struct disk_image *image, const char *volume,
                   bool file)
{
	const char *zeros = file || source_is_zvol(volume) ? "--target-is-zero" : NULL;
	const char *const words[] = {QEMU_IMG, "convert", "-n",   "-p",   "-f",  image->format,
	                             "-O",     "raw",     source, volume, zeros, NULL};
	return run_qemu_img(words, image);
}

static int write_to_ceph(const char *source, const char *volume)
{
	char path[PATH_MAX], options[CEPH_OPTIONS_SIZE];
	struct disk_image image = {0};
	struct ceph_export export;
	uint64_t size = 0;
	if (ceph_image_size(volume, &size) != 0)
		return virt_fail(VIRT_REFUSED, "%s", ceph_reason());
	int code = virt_check_image(source, size, path, &image);
	if (code != VIRT_DONE)
		return code;
	if (ceph_export_open(volume, true, &export) != 0)
		return virt_fail(VIRT_REFUSED, "%s", ceph_reason());
	code = run_qemu_img(CEPH_WORDS(QEMU_IMG, "convert", CEPH_CONVERT_OPTIONS, "-f",
	                               image.format, path, ceph_export_options(&export, options)),
	                    &image);
	close(export.socket);
	return code != VIRT_DONE || ceph_export_close(volume, &export) == 0
	           ? code
	           : virt_fail(VIRT_FAILED, "%s", ceph_reason());
}

static int write_opened(const char *source, const char *volume, int fd, bool file)
{
	char path[PATH_MAX];
	struct disk_image image = {0};
	struct stat target;
	off_t size = lseek(fd, 0, SEEK_END);
	if (size < 0 || fstat(fd, &target) != 0 ||
	    !(file ? S_ISREG(target.st_mode) : S_ISBLK(target.st_mode)))
		return virt_fail(VIRT_REFUSED, "%s is not a volume", volume);
	int code = virt_check_image(source, (uint64_t)size, path, &image);
	if (code == VIRT_DONE)
		code = convert(path, &image, volume, file);
	if (code == VIRT_DONE && fsync(fd) != 0)
		return virt_fail(VIRT_FAILED, "cannot write %s: %s", volume, strerror(errno));
	return code;
}

int virt_write_image(const char *source, const char *volume)
{
	struct stat target;
	const char *suffix = strrchr(volume, '.');
	if (source_is_ceph(volume))
		return write_to_ceph(source, volume);
	bool file = stat(volume, &target) == 0 && !S_ISBLK(target.st_mode);
	if (volume[0] != '/' ||
	    (file && (suffix == NULL || strcmp(suffix, FILE_VOLUME_SUFFIX) != 0)))
		return virt_fail(VIRT_USAGE, "%s is not a volume", volume);
	int fd = open(volume, O_RDWR | O_CLOEXEC | (file ? O_NOFOLLOW : 0));
	if (fd < 0)
		return virt_fail(VIRT_REFUSED, "cannot open %s: %s", volume, strerror(errno));
	int code = write_opened(source, volume, fd, file);
	close(fd);
	return code;
}
