/*
 * images.c: checks a disk image, and has qemu-img convert it.
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "actions/engine/verb.h"
#include "node/hand/ceph/client.h"
#include "node/hand/common/child.h"
#include "node/hand/import/import.h"
#include "node/hand/volume/pool.h"

#define DESCRIPTOR_MAX (256 * 1024)
#define CHECK_FOUND_LEAKS 3 /* Leaked clusters lose no data. */

[[noreturn]] static void refuse(const json_t *disk, const char *reason)
{
	fail("%s, '%s', cannot be imported: %s", json_text(disk, "device"),
	     json_text(disk, json_member(disk, "member") != NULL ? "member" : "path"), reason);
}

/* Returns the space that it takes. */
static uint64_t allocated(int fd, uint64_t size_bytes)
{
	struct stat file;
	bool known = fstat(fd, &file) == 0 && S_ISREG(file.st_mode) &&
	             (uint64_t)file.st_blocks * SECTOR < size_bytes;
	return known ? (uint64_t)file.st_blocks * SECTOR : size_bytes;
}

/* Replaces the extent's name by its path. Returns the space that it takes. */
static uint64_t examine_extent(const json_t *disk, json_t *extent)
{
	char path[PATH_MAX];
	const char *descriptor = json_text(disk, "path");
	struct image_header header;
	struct stat file;
	uint64_t bytes, sectors = (uint64_t)json_number(extent, "sectors");
	size_t size;
	say(path, sizeof path, "%.*s%s", (int)(strrchr(descriptor, '/') + 1 - descriptor),
	    descriptor, json_text(extent, "file"));
	if (strpbrk(path, "\"\r\n") != NULL || (lstat(path, &file) == 0 && !S_ISREG(file.st_mode)))
		refuse(disk, "an extent is a link or a device, or its path has a quotation mark");
	int fd = open_source(path, &bytes);
	char *start = read_start(fd, 0, IMAGE_HEAD, &size);
	const char *wrong = image_header_read((struct bytes){(uint8_t *)start, size}, &header);
	if (json_truth(extent, "sparse") && (wrong != NULL || !same_word(header.format, "vmdk") ||
	                                     header.size_bytes != sectors * SECTOR))
		refuse(disk, wrong != NULL ? wrong : "a sparse extent is damaged");
	if (!json_truth(extent, "sparse") &&
	    bytes / SECTOR < sectors + (uint64_t)json_number(extent, "offset"))
		fail("'%s' is truncated: it is smaller than its descriptor says", path);
	put_text(extent, "file", path);
	bytes = allocated(fd, bytes);
	free(start);
	close(fd);
	return bytes;
}

static void examine_descriptor(json_t *disk, int fd)
{
	size_t size;
	uint64_t total = 0, data = 0;
	char *text = read_start(fd, 0, DESCRIPTOR_MAX, &size);
	json_t *extents = json_array();
	const char *wrong = json_member(disk, "member") != NULL
	                        ? "it is a VMDK descriptor: unpack the archive first"
	                    : size == DESCRIPTOR_MAX
	                        ? "its descriptor is larger than the limit of 256 KiB"
	                        : vmdk_extents_read(text, extents);
	if (wrong != NULL)
		refuse(disk, wrong);
	for (size_t i = 0; i < json_array_size(extents); i++) {
		data += examine_extent(disk, json_array_get(extents, i));
		total += (uint64_t)json_number(json_array_get(extents, i), "sectors") * SECTOR;
	}
	json_object_set_new(disk, "extents", extents);
	put_number(disk, "size_bytes", total);
	put_number(disk, "data_bytes", data);
	free(text);
}

/* QEMU gets a descriptor of our own, so that it cannot read the original in another way. */
static int write_descriptor(const json_t *extents)
{
	static int fd = -1; /* Only the latest one is in use. */
	if (fd >= 0)
		close(fd);
	fd = memfd_create("descriptor", 0);
	dprintf(fd, "# Disk "
	            "DescriptorFile\nversion=1\nCID=fffffffe\nparentCID=ffffffff\ncreateType="
	            "\"twoGbMaxExtentFlat\"\n");
	for (size_t i = 0; i < json_array_size(extents); i++) {
		const json_t *extent = json_array_get(extents, i);
		dprintf(fd, "RW %lld %s \"%s\"", json_number(extent, "sectors"),
		        json_truth(extent, "sparse") ? "SPARSE" : "FLAT",
		        json_text(extent, "file"));
		if (json_truth(extent, "sparse"))
			dprintf(fd, "\n");
		else
			dprintf(fd, " %lld\n", json_number(extent, "offset"));
	}
	return fd;
}

/* The name under which qemu-img opens it. The caller frees it. */
static char *qemu_name(const json_t *disk)
{
	char path[PATH_MAX], *name = NULL;
	struct stat file;
	const char *format = json_text(disk, "format");
	if (access(QEMU_IMG, X_OK) != 0)
		fail("its host has no qemu-img: apt install qemu-utils");
	say(path, sizeof path, "%s", json_text(disk, "path"));
	if (json_member(disk, "extents") != NULL)
		say(path, sizeof path, "/proc/self/fd/%d",
		    write_descriptor(json_member(disk, "extents")));
	json_t *layer =
	    json_pack("{s:s, s:s}", "driver",
	              stat(path, &file) == 0 && S_ISBLK(file.st_mode) ? "host_device" : "file",
	              "filename", path);
	if (json_member(disk, "offset") != NULL)
		layer = json_pack(
		    "{s:s, s:I, s:I, s:o}", "driver", "raw", "offset", json_number(disk, "offset"),
		    "size", (json_int_t)disk_whole_sectors((uint64_t)json_number(disk, "length")),
		    "file", layer);
	layer = json_pack("{s:s, s:o}", "driver", format, "file", layer);
	if (same_word(format, "qcow2") || same_word(format, "vmdk"))
		json_object_set_new(layer, "backing", json_null());
	char *text = json_dumps(layer, JSON_COMPACT);
	if (text == NULL || asprintf(&name, "json:%s", text) < 0)
		fail("out of memory");
	free(text);
	json_decref(layer);
	return name;
}

static uint64_t ask_size(const json_t *disk)
{
	char *name = qemu_name(disk);
	json_t *info = run_tool_for_json(WORDS(QEMU_IMG, "info", "--output=json", name));
	uint64_t size = (uint64_t)json_number(info, "virtual-size");
	json_decref(info);
	free(name);
	return size;
}

/* A fixed VHD is a raw disk with a footer. Returns the size of that disk. */
static uint64_t without_footer(json_t *disk, int fd, uint64_t bytes)
{
	size_t size = 0;
	if (!ends_with(json_text(disk, "source"), ".vhd") || json_member(disk, "length") != NULL ||
	    bytes < SECTOR)
		return bytes;
	char *last = read_start(fd, bytes - SECTOR, SECTOR, &size);
	if (!has_magic((struct bytes){(uint8_t *)last, size}, 0, "conectix"))
		refuse(disk, "it is truncated, or is not a VHD image");
	free(last);
	put_number(disk, "offset", 0);
	put_number(disk, "length", bytes - SECTOR);
	return bytes - SECTOR;
}

void image_examine(json_t *disk)
{
	struct image_header header = {"raw", 0, false};
	uint64_t bytes;
	size_t size;
	if (source_is_ceph(json_text(disk, "path"))) {
		put_text(disk, "format", "raw");
		put_number(disk, "size_bytes",
		           pool_require(json_text(disk, "path"), "").size_bytes);
		put_number(disk, "data_bytes", rbd_kind.data_bytes(json_text(disk, "path")));
		return;
	}
	int fd = open_source(json_text(disk, "path"), &bytes);
	char *start = read_start(fd, (uint64_t)json_number(disk, "offset"), IMAGE_HEAD, &size);
	const char *named = json_text(disk, "format");
	if (json_member(disk, "length") != NULL)
		bytes = (uint64_t)json_number(disk, "length");
	/* A guest can write any header into its raw disk. */
	const char *wrong =
	    same_word(named, "raw")
		? NULL
		: image_header_read((struct bytes){(uint8_t *)start, size < bytes ? size : bytes},
	                            &header);
	if (wrong == NULL && named[0] != '\0' && !same_word(named, header.format))
		wrong = "it is damaged, or is not in the format that its name says";
	if (wrong == NULL && named[0] == '\0' && same_word(header.format, "raw") &&
	    !ends_with(json_text(disk, "source"), "-flat.vmdk") &&
	    !same_word(format_by_name(json_text(disk, "source")), "raw"))
		wrong = "it is damaged, or is not in the format that its name says";
	if (wrong != NULL)
		refuse(disk, wrong);
	put_text(disk, "format", header.format);
	put_number(disk, "data_bytes", allocated(fd, bytes));
	if (header.descriptor)
		examine_descriptor(disk, fd);
	else
		put_number(disk, "size_bytes",
		           same_word(header.format, "raw") ? without_footer(disk, fd, bytes)
		           : header.size_bytes != 0        ? header.size_bytes
		                                           : ask_size(disk));
	free(start);
	close(fd);
}

const char *format_by_name(const char *name)
{
	return ends_with(name, ".qcow2") ? "qcow2" : ends_with(name, ".vmdk") ? "vmdk" : "raw";
}

/* ---- converting ---- */

typedef void take_line(const void *context, const char *line);

/* Returns its exit code, and the first line of its complaint. Its lines end with `delimiter`. */
static int run_qemu_img(const char *const *words, char delimiter, take_line *take,
                        const void *context, char said[400])
{
	char *line = NULL;
	size_t room = 0;
	int ends[2], errors = memfd_create("errors", MFD_CLOEXEC);
	pid_t child =
	    errors < 0 || pipe2(ends, O_CLOEXEC) < 0
		? -1
		: child_start(words, (struct child_files){-1, ends[1], errors, .inherits = true});
	FILE *in = child > 0 && close(ends[1]) == 0 ? fdopen(ends[0], "r") : NULL;
	if (in == NULL)
		fail_errno("run", words[0]);
	while (getdelim(&line, &room, delimiter, in) > 0) {
		if (take != NULL)
			take(context, line);
	}
	free(line);
	fclose(in);
	int code = child_wait(child);
	if (code > CHILD_SIGNALED)
		fail("qemu-img was killed");
	ssize_t got = pread(errors, said, 399, 0);
	said[got > 0 ? got : 0] = '\0';
	said[strcspn(said, "\n")] = '\0';
	close(errors);
	return code;
}

/* A line is {"length": N, "offset": N, ...}. Only data that is not compressed has an offset. */
static void check_extent(const void *disk, const char *line)
{
	json_t *extent = json_loads(line + strspn(line, "[,"), JSON_DISABLE_EOF_CHECK, NULL);
	if (json_truth(extent, "data") && json_member(extent, "offset") != NULL &&
	    json_number(extent, "offset") + json_number(extent, "length") >
	        json_number(disk, "end"))
		refuse(disk, "it is truncated. Copy it again");
	json_decref(extent);
}

/* QEMU reads zeros where a truncated image has lost its data. */
static void require_whole(const json_t *image)
{
	char said[400];
	uint64_t end;
	json_t *disk = json_copy((json_t *)image);
	close(open_source(json_text(disk, "path"), &end));
	if (json_member(disk, "length") != NULL)
		end = (uint64_t)(json_number(disk, "offset") + json_number(disk, "length"));
	put_number(disk, "end", end);
	char *name = qemu_name(disk);
	if (run_qemu_img(WORDS(QEMU_IMG, "map", "--output=json", name), '\n', check_extent, disk,
	                 said) != 0)
		fail("%s is truncated or damaged: %s", json_text(disk, "device"), said);
	free(name);
	json_decref(disk);
}

static void require_sound(const json_t *disk)
{
	char said[400], *name = qemu_name(disk);
	const char *format = json_text(disk, "format");
	const json_t *extents = json_member(disk, "extents"), *extent;
	int code = same_word(format, "qcow2") || same_word(format, "vmdk")
	               ? run_qemu_img(WORDS(QEMU_IMG, "check", "-q", name), '\n', NULL, NULL, said)
	               : 0;
	free(name);
	if (code != 0 && code != CHECK_FOUND_LEAKS)
		fail("%s is truncated or damaged: %s", json_text(disk, "device"), said);
	if (extents == NULL && !same_word(format, "raw"))
		require_whole(disk);
	for (size_t i = 0; (extent = json_array_get(extents, i)) != NULL; i++) {
		json_t *part = json_pack("{s:s, s:s, s:s, s:[O]}", "device",
		                         json_text(disk, "device"), "format", "vmdk", "path",
		                         json_text(extent, "file"), "extents", extent);
		if (json_truth(extent, "sparse"))
			require_whole(part);
		json_decref(part);
	}
}

struct progress {
	const struct target *target;
	void (*done)(const struct target *, unsigned);
};

/* A line is "    (12.50/100%)". */
static void take_progress(const void *context, const char *line)
{
	const struct progress *p = context;
	if (strchr(line, '(') != NULL)
		p->done(p->target, (unsigned)strtoul(strchr(line, '(') + 1, NULL, 10));
}

static void convert_to_ceph(const json_t *disk, const char *name, const struct progress *progress)
{
	char said[400], to[CEPH_OPTIONS_SIZE];
	const char *target = progress->target->on_ceph;
	struct ceph_export export;
	rbd_check(ceph_export_open(target, true, &export));
	int code = run_qemu_img(WORDS(QEMU_IMG, "convert", CEPH_CONVERT_OPTIONS, name,
	                              ceph_export_options(&export, to)),
	                        '\r', take_progress, progress, said);
	close(export.socket);
	if (code != 0)
		fail("cannot copy %s: %s", json_text(disk, "device"), said);
	rbd_check(ceph_export_close(target, &export));
}

void image_convert(const json_t *disk, const struct target *target,
                   void (*done)(const struct target *, unsigned))
{
	char said[400], to[32];
	require_sound(disk);
	char *name = qemu_name(disk);
	if (target->on_ceph[0] != '\0') {
		convert_to_ceph(disk, name, &(struct progress){target, done});
		free(name);
		return;
	}
	int inherited = dup(target->fd);
	say(to, sizeof to, "/proc/self/fd/%d", inherited);
	if (run_qemu_img(WORDS(QEMU_IMG, "convert", "-n", "-p", "-O", "raw", name, to,
	                       target->zeroed ? "--target-is-zero" : NULL),
	                 '\r', take_progress, &(struct progress){target, done}, said) != 0)
		fail("cannot copy %s: %s", json_text(disk, "device"), said);
	close(inherited);
	free(name);
}
