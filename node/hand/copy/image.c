#include "node/hand/copy/image.h"

#include <errno.h>
#include <fcntl.h>
#include <libnbd.h>
#include <linux/fs.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "actions/engine/verb.h"
#include "node/hand/copy/copy.h"
#include "node/hand/copy/secondary.h"
#include "node/hand/volume/pool.h"
#include "proto/text/text.h"

#define STATUS_SPAN ((uint64_t)1 << 26) /* of one question to qemu-nbd */

#define CHAIN_OPTIONS_MAX 14 /* QEMU allows 127 characters in the name of an option. */

static void check_nbd(const struct image *image, const char *action, int64_t status)
{
	if (status < 0)
		fail("cannot %s '%s' with qemu-nbd: %s%s", action, image->title, nbd_get_error(),
		     image->on_ceph[0] != '\0' ? "; Ceph may be full, or not answer: ceph status"
		                               : "");
}

const char *image_qcow2_options(const char *path)
{
	static char options[2 * DISK_KEPT_PATH_SIZE + 128 * (CHAIN_OPTIONS_MAX + 1)];
	struct stat file;
	require_qemu_tools();
	json_t *chain = run_tool_for_json(
	    WORDS(QEMU_IMG, "info", "-U", "--backing-chain", "-f", "qcow2", "--output=json", path));
	char *at = stpcpy(options, "driver=qcow2,");
	for (size_t i = 0; i < json_array_size(chain) && i < CHAIN_OPTIONS_MAX; i++) {
		const json_t *image = json_array_get(chain, i);
		const char *format = json_string_value(json_object_get(image, "format"));
		if (format == NULL || strcmp(format, "qcow2") != 0)
			break;
		for (size_t depth = 0; depth < i; depth++)
			at = stpcpy(at, "backing.");
		at = stpcpy(at, "l2-cache-size=512K,");
	}
	json_decref(chain);
	bool device = stat(path, &file) == 0 && S_ISBLK(file.st_mode);
	at = stpcpy(at, device ? "file.driver=host_device" : "file.driver=file");
	for (at = stpcpy(at, ",file.filename="); *path != '\0'; path++) {
		*at++ = *path;
		if (*path == ',')
			*at++ = ',';
	}
	*at = '\0';
	return options;
}

static void start_nbd(struct image *image, const char *path, const char *option)
{
	union {
		const char *const *given;
		char **taken; /* libnbd copies them */
	} argv = {WORDS(QEMU_NBD, option, "--image-opts", image_qcow2_options(path))};
	image->nbd = nbd_create();
	check_nbd(image, "open",
	          image->nbd == NULL
	              ? -1
	              : nbd_add_meta_context(image->nbd, LIBNBD_CONTEXT_BASE_ALLOCATION));
	check_nbd(image, "open", nbd_connect_systemd_socket_activation(image->nbd, argv.taken));
	int64_t size = nbd_get_size(image->nbd);
	check_nbd(image, "open", size);
	image->size_bytes = (uint64_t)size;
}

static void open_on_ceph(const char *source, const char *title, bool writable, struct image *out)
{
	*out = (struct image){.title = title, .fd = -1, .direct_fd = -1, .nbd = nbd_create()};
	say(out->on_ceph, sizeof out->on_ceph, "%s", source);
	rbd_check(ceph_export_open(source, writable, &out->export));
	check_nbd(
	    out, "open",
	    out->nbd == NULL ? -1 : nbd_add_meta_context(out->nbd, LIBNBD_CONTEXT_BASE_ALLOCATION));
	int64_t size =
	    nbd_connect_socket(out->nbd, out->export.socket) < 0 ? -1 : nbd_get_size(out->nbd);
	if (size < 0)
		rbd_check(ceph_export_close(source, &out->export));
	check_nbd(out, "open", size);
	out->size_bytes = (uint64_t)size;
}

static void open_plain(const char *path, const char *title, int flags, struct image *out)
{
	require_right_link(path);
	int fd = open(path, flags | O_CLOEXEC);
	off_t size = fd < 0 ? -1 : lseek(fd, 0, SEEK_END);
	if (size < 0)
		fail_errno("open", title);
	*out =
	    (struct image){.title = title, .fd = fd, .direct_fd = -1, .size_bytes = (uint64_t)size};
}

void image_open_source(const char *path, bool qcow2, struct image *out)
{
	struct secondary copy;
	if (source_is_ceph(path)) {
		if (qcow2)
			fail("'%s' holds a qcow2 image, but essaim reads only raw disks from Ceph",
			     path);
		require_no_writer(path);
		open_on_ceph(path, path, false, out);
		return;
	}
	bool secondary = secondary_find(path, &copy);
	const char *data = secondary ? copy.backing : path;
	open_plain(data, path, O_RDONLY, out);
	out->secondary = secondary;
	if (secondary)
		out->size_bytes = copy.size_bytes;
	exclude_qemu(out->fd);
	require_no_writer(path);
	posix_fadvise(out->fd, 0, 0, POSIX_FADV_SEQUENTIAL);
	if (qcow2)
		start_nbd(out, data, "--read-only");
}

void image_open_changing(const char *path, struct image *out)
{
	if (source_is_ceph(path)) {
		open_on_ceph(path, path, false, out);
		return;
	}
	open_plain(path, path, O_RDONLY, out);
	out->direct_fd = open(path, O_RDONLY | O_DIRECT | O_CLOEXEC);
	if (out->direct_fd < 0 && disk_path_is_device(path))
		fail_errno("open", path);
}

void image_open_target(const char *path, const char *title, bool qcow2, struct image *out)
{
	require_no_writer(path);
	if (source_is_ceph(path)) {
		open_on_ceph(path, title, true, out);
		return;
	}
	open_plain(path, title, O_RDWR | (disk_path_is_device(path) ? O_EXCL : O_NOFOLLOW), out);
	if (qcow2) {
		start_nbd(out, path, "--cache=writeback");
		return;
	}
	exclude_qemu(out->fd);
	out->direct_fd = open(path, O_RDONLY | O_DIRECT | O_CLOEXEC);
}

/* Ceph updates this time at most once a minute, so the check for other clients matters more. */
static uint64_t stamp_on_ceph(const char *source)
{
	json_t *info = NULL;
	rbd_check(ceph_image_info(source, &info));
	const char *time = json_string_value(json_object_get(info, "modify_timestamp"));
	uint64_t stamp = text_hash(time != NULL ? time : "", 0);
	json_decref(info);
	return stamp;
}

uint64_t image_stamp(const struct image *image)
{
	if (image->on_ceph[0] != '\0')
		return stamp_on_ceph(image->on_ceph);
	return image->secondary ? secondary_stamp(image->title) : write_stamp(image->fd);
}

void image_close(struct image *image)
{
	if (image->nbd != NULL) {
		nbd_shutdown(image->nbd, 0);
		nbd_close(image->nbd);
	}
	if (image->on_ceph[0] != '\0')
		ceph_export_close(image->on_ceph, &image->export);
	if (image->direct_fd >= 0)
		close(image->direct_fd);
	close(image->fd);
}

void image_read(const struct image *image, uint64_t offset, size_t size, uint8_t *out)
{
	if (image->nbd != NULL) {
		check_nbd(image, "read", nbd_pread(image->nbd, out, size, offset, 0));
		return;
	}
	for (size_t done = 0; done < size;) {
		ssize_t got = pread(image->fd, out + done, size - done, (off_t)(offset + done));
		if (got < 0 && image->secondary)
			fail("cannot read this host's copy of '%s' (%s), but the other host's may "
			     "be intact: essaim drbd list",
			     image->title, strerror(errno));
		if (got < 0)
			fail_errno("read", image->title);
		if (got == 0)
			fail("'%s' has become shorter", image->title);
		done += (size_t)got;
	}
}

const uint8_t *image_read_back(const struct image *image, uint64_t offset, size_t size,
                               struct image_window *window)
{
	size_t before = offset % IMAGE_BLOCK,
	       whole = (before + size + IMAGE_BLOCK - 1) / IMAGE_BLOCK * IMAGE_BLOCK;
	if (image->direct_fd >= 0 && pread(image->direct_fd, window->bytes, whole,
	                                   (off_t)(offset - before)) >= (ssize_t)(before + size))
		return window->bytes + before;
	image_read(image, offset, size, window->bytes); /* image_sync has emptied the cache */
	return window->bytes;
}

void image_write(const struct image *image, uint64_t offset, struct bytes data)
{
	if (image->nbd != NULL) {
		check_nbd(image, "write", nbd_pwrite(image->nbd, data.data, data.size, offset, 0));
		return;
	}
	for (size_t done = 0; done < data.size;) {
		ssize_t written =
		    pwrite(image->fd, data.data + done, data.size - done, (off_t)(offset + done));
		if (written <= 0)
			fail_errno("write", image->title);
		done += (size_t)written;
	}
}

uint64_t image_allocation_unit(const struct image *image)
{
	unsigned size = 0;
	return ioctl(image->fd, BLKIOOPT, &size) == 0 ? size : 0;
}

void image_sync(const struct image *image)
{
	if (image->nbd != NULL)
		check_nbd(image, "write", nbd_flush(image->nbd, 0));
	else if (fdatasync(image->fd) < 0)
		fail_errno("write", image->title);
	posix_fadvise(image->fd, 0, 0, POSIX_FADV_DONTNEED);
}

/* NOLINTBEGIN(readability-non-const-parameter): libnbd defines the signature */
static int note_hole(void *out, const char *context, uint64_t offset, uint32_t *entries,
                     size_t count, int *error)
{
	if (count >= 2 && (entries[1] & LIBNBD_STATE_ZERO) != 0)
		*(uint64_t *)out = entries[0];
	return 0;
}
/* NOLINTEND(readability-non-const-parameter) */

uint64_t image_hole(const struct image *image, uint64_t offset)
{
	uint64_t rest = image->size_bytes - offset, hole = 0;
	if (image->nbd != NULL) {
		nbd_extent_callback callback = {.callback = note_hole, .user_data = &hole};
		check_nbd(image, "map",
		          nbd_block_status(image->nbd, smaller(rest, STATUS_SPAN), offset, callback,
		                           LIBNBD_CMD_FLAG_REQ_ONE));
	} else {
		off_t data = lseek(image->fd, (off_t)offset, SEEK_DATA);
		if (data >= 0)
			hole = (uint64_t)data - offset;
		else if (errno == ENXIO)
			hole = rest;
	}
	return hole >= rest ? rest : hole - hole % IMAGE_BLOCK;
}

size_t block_run(struct bytes data, bool *out_zero)
{
	static const uint8_t zeros[IMAGE_BLOCK];
	size_t size = 0;
	*out_zero = memcmp(data.data, zeros, smaller(data.size, IMAGE_BLOCK)) == 0;
	while (size < data.size &&
	       (memcmp(data.data + size, zeros, smaller(data.size - size, IMAGE_BLOCK)) == 0) ==
	           *out_zero)
		size += IMAGE_BLOCK;
	return smaller(size, data.size);
}
