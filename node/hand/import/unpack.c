/*
 * unpack.c: fills the new disks from images or from an archive, which is read once.
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

#include "actions/engine/verb.h"
#include "node/hand/copy/image.h"
#include "node/hand/import/import.h"
#include "node/hand/volume/pool.h"

#define SCRATCH "/var/tmp"
#define WRITE_BEHIND (32 << 20)
#define WRITTEN_TO "'%s' was written to during the copy: shut its guest down and try again"

static struct target targets[DISKS_MAX + 2]; /* The disks come first, then the firmware's state. */
static size_t target_count, first_state;
static uint64_t done_bytes, total_bytes;
static bool has_checksums; /* The archive may have a manifest. */

static void show_progress(uint64_t more_bytes)
{
	static time_t shown;
	uint64_t done = done_bytes + more_bytes;
	if (time(NULL) != shown)
		dprintf(STDOUT_FILENO, "progress %llu %llu\n",
		        (unsigned long long)(done < total_bytes ? done : total_bytes),
		        (unsigned long long)total_bytes);
	shown = time(NULL);
}

static uint64_t size_of(const struct target *t)
{
	return (uint64_t)json_number(t->disk, "size_bytes");
}

/* ---- writing ---- */

static void write_to_ceph(struct target *t, struct bytes data, uint64_t offset)
{
	static struct image images[DISKS_MAX];
	if (t->image == NULL) {
		t->image = &images[t - targets];
		image_open_target(t->on_ceph, t->on_ceph, false, t->image);
	}
	for (size_t at = 0; at < data.size; at += IMAGE_WINDOW)
		image_write(t->image, offset + at,
		            (struct bytes){data.data + at, smaller(data.size - at, IMAGE_WINDOW)});
}

static void write_at(struct target *t, const void *data, size_t size, uint64_t offset)
{
	if (t->on_ceph[0] != '\0') {
		write_to_ceph(t, (struct bytes){data, size}, offset);
		return;
	}
	for (size_t at = 0; at < size;) {
		ssize_t written =
		    pwrite(t->fd, (const char *)data + at, size - at, (off_t)(offset + at));
		if (written <= 0)
			fail_errno("write the disk", json_text(t->disk, "device"));
		at += (size_t)written;
	}
}

/* A hole in a device reads as zeros, or is refused. Both calls need whole blocks. */
static void flush_zeros(struct target *t)
{
	static const char zeros[VMA_BLOCK];
	uint64_t from = t->zeros_from, to = t->zeros_to;
	uint64_t first = (from + VMA_BLOCK - 1) / VMA_BLOCK * VMA_BLOCK,
		 last = to / VMA_BLOCK * VMA_BLOCK;
	first = first < to ? first : to;
	last = last > first ? last : first;
	uint64_t range[2] = {first, last - first};
	if (from == to)
		return;
	write_at(t, zeros, first - from, from);
	write_at(t, zeros, to - last, last);
	if (last > first &&
	    fallocate(t->fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)first,
	              (off_t)(last - first)) < 0 &&
	    ioctl(t->fd, BLKZEROOUT, range) < 0)
		fail_errno("zero the disk", json_text(t->disk, "device"));
	t->zeros_from = t->zeros_to = 0;
}

/* A new logical volume holds old data, and a new file does not. */
static void put_zeros(struct target *t, uint64_t from, uint64_t to)
{
	to = to < t->size_bytes ? to : t->size_bytes;
	if (t->zeroed || from >= to)
		return;
	if (from != t->zeros_to) {
		flush_zeros(t);
		t->zeros_from = from;
	}
	t->zeros_to = to;
}

static void put_data(struct target *t, const void *data, size_t size, uint64_t offset)
{
	static uint64_t unsynced;
	if (offset >= size_of(t))
		return;
	size = size < size_of(t) - offset ? size : size_of(t) - offset;
	space_take(&t->space, t->fd, size);
	write_at(t, data, size, offset);
	unsynced += size;
	if (unsynced >= WRITE_BEHIND) {
		/* It starts writing and frees what is written, so the host keeps its cache. */
		posix_fadvise(t->fd, 0, 0, POSIX_FADV_DONTNEED);
		unsynced = 0;
	}
}

static struct target scratch_target(const json_t *disk, uint64_t size_bytes)
{
	int fd = open(SCRATCH, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
	if (fd < 0 || ftruncate(fd, (off_t)size_bytes) < 0)
		fail_errno("create a file in", SCRATCH);
	return (struct target){.disk = disk, .fd = fd, .size_bytes = size_bytes, .zeroed = true};
}

static struct target *target_of(const char *member)
{
	for (size_t i = 0; member != NULL && member[0] != '\0' && i < target_count; i++) {
		if (strcmp(json_text(targets[i].disk, "member"), member) == 0 &&
		    json_member(targets[i].disk, "path") == NULL)
			return &targets[i];
	}
	return NULL;
}

/* ---- images ---- */

static void show_percent(const struct target *t, unsigned percent)
{
	struct space_guard guard = {.disks = t->space.disks, .count = t->space.count};
	space_take(&guard, t->fd, 0);
	show_progress(size_of(t) / 100 * percent);
}

static void convert(const json_t *image, struct target *t)
{
	uint64_t size = (uint64_t)json_number(image, "size_bytes");
	if (size > t->size_bytes)
		fail("%s is larger than its description says", json_text(t->disk, "device"));
	image_convert(image, t, show_percent);
	put_zeros(t, disk_whole_sectors(size), t->size_bytes);
	done_bytes += size_of(t);
	t->filled = true;
}

static void copy_from_ceph(struct target *t)
{
	static struct image_window window;
	struct image source;
	image_open_source(json_text(t->disk, "path"), false, &source);
	uint64_t stamp = image_stamp(&source), end = smaller(source.size_bytes, size_of(t));
	for (uint64_t at = 0, size = 0; at < end; at += size) {
		size = image_hole(&source, at);
		if (size > 0) {
			put_zeros(t, at, at + size);
			continue;
		}
		size = smaller(end - at, IMAGE_WINDOW);
		put_data(t, image_read_back(&source, at, size, &window), size, at);
		show_progress(at);
	}
	put_zeros(t, end, t->size_bytes);
	require_no_writer(source.title);
	if (image_stamp(&source) != stamp)
		fail(WRITTEN_TO, source.title);
	image_close(&source);
	done_bytes += size_of(t);
	t->filled = true;
}

static void copy_image(struct target *t)
{
	uint64_t size;
	if (source_is_ceph(json_text(t->disk, "path"))) {
		copy_from_ceph(t);
		return;
	}
	int fd = open_source(json_text(t->disk, "path"), &size);
	uint64_t stamp = write_stamp(fd);
	convert(t->disk, t);
	if (write_stamp(fd) != stamp)
		fail(WRITTEN_TO, json_text(t->disk, "path"));
	close(fd);
}

/* ---- tar ---- */

static void copy_member(struct stream *s, struct target *t, bool counts)
{
	const void *data;
	size_t size;
	la_int64_t offset;
	uint64_t end = 0;
	int result;
	while ((result = archive_read_data_block(s->tar, &data, &size, &offset)) == ARCHIVE_OK) {
		put_zeros(t, end, (uint64_t)offset);
		put_data(t, data, size, (uint64_t)offset);
		manifest_hash(data, size, (uint64_t)offset);
		end = (uint64_t)offset + size;
		show_progress(counts ? end : 0);
	}
	if (result != ARCHIVE_EOF)
		stream_fail_tar(s);
	put_zeros(t, end, t->size_bytes);
	manifest_hash_end(size_of(t));
}

/* qemu-img must seek, so an image that is not raw passes through a scratch file. */
static void convert_member(struct stream *s, struct target *t, uint64_t size)
{
	char path[32];
	json_t *image = json_copy((json_t *)t->disk);
	put_number(image, "size_bytes", size);
	struct target scratch = scratch_target(image, size);
	copy_member(s, &scratch, false);
	int inherited = dup(scratch.fd);
	say(path, sizeof path, "/proc/self/fd/%d", inherited);
	put_text(image, "path", path);
	image_examine(image);
	convert(image, t);
	close(inherited);
	close(scratch.fd);
	json_decref(image);
}

static void read_manifest(struct stream *s)
{
	size_t size;
	char *text = stream_member_start(s, CONFIGURATION_MAX, &size);
	manifest_read((struct bytes){(uint8_t *)text, size});
	free(text);
}

static void unpack_tar(struct stream *s)
{
	uint64_t size;
	for (const char *name; (name = stream_next_member(s, &size)) != NULL;) {
		struct target *t = target_of(name);
		if (has_checksums && is_manifest(name))
			read_manifest(s);
		if (t == NULL)
			continue;
		bool raw = same_word(json_text(t->disk, "format"), "raw");
		if (t->filled || size > IMPORT_DISK_MAX || (raw && size != size_of(t)))
			fail("the archive is damaged: '%s' appears twice, or has another size than "
			     "its configuration says",
			     name);
		if (has_checksums)
			manifest_hash_begin(name);
		if (!raw) {
			convert_member(s, t, size);
			continue;
		}
		copy_member(s, t, true);
		done_bytes += size;
		t->filled = true;
	}
}

/* ---- VMA ---- */

/* Blocks that follow each other in an extent and on a disk are written at once. */
static struct run {
	struct target *target;
	const uint8_t *data;
	size_t size;
	uint64_t offset;
} run;

static void flush_run(void)
{
	if (run.size > 0)
		put_data(run.target, run.data, run.size, run.offset);
	run.size = 0;
}

static void extend_run(struct run more)
{
	if (run.size > 0 && more.target == run.target && more.data == run.data + run.size &&
	    more.offset == run.offset + run.size) {
		run.size += more.size;
		return;
	}
	flush_run();
	run = more;
}

/* Returns the rest of the data. `t` is NULL for a device that is left out. */
static const uint8_t *put_cluster(struct target *t, const struct vma_cluster *cluster,
                                  const uint8_t *data)
{
	for (unsigned first = 0, end = 0; first < VMA_CLUSTER / VMA_BLOCK; first = end) {
		int stored = cluster->blocks >> first & 1;
		while (end < VMA_CLUSTER / VMA_BLOCK && (cluster->blocks >> end & 1) == stored)
			end++;
		uint64_t offset = (uint64_t)cluster->number * VMA_CLUSTER + first * VMA_BLOCK;
		size_t size = (end - first) * VMA_BLOCK;
		if (t != NULL && stored)
			extend_run((struct run){t, data, size, offset});
		else if (t != NULL)
			put_zeros(t, offset, offset + size);
		data += stored ? size : 0;
	}
	return data;
}

static uint64_t scramble(uint64_t number)
{
	number = (number + 1) * 0x9e3779b97f4a7c15;
	return (number ^ number >> 32) * number;
}

/*
 * The format has no end mark, but lists every cluster once, in any order. A sum over their numbers
 * shows that, and unlike a bitmap does not grow with the disk.
 */
static bool has_all_clusters(uint64_t size_bytes, uint64_t sum)
{
	for (uint64_t number = 0; number * VMA_CLUSTER < size_bytes; number++)
		sum -= scramble(number);
	return sum == 0;
}

static void unpack_vma(struct stream *s)
{
	static struct vma_header header;
	static uint8_t extent[VMA_EXTENT_HEADER], data[VMA_EXTENT_CLUSTERS * VMA_CLUSTER];
	static uint64_t sums[VMA_DEVICES];
	struct target *of_device[VMA_DEVICES];
	struct vma_cluster clusters[VMA_EXTENT_CLUSTERS];
	char reason[200];
	size_t size;
	uint8_t *bytes = stream_vma_header(s, &header);
	for (size_t i = 0; i < VMA_DEVICES; i++)
		of_device[i] = target_of(header.devices[i].name);
	while ((size = stream_read(s, extent, sizeof extent)) > 0) {
		stream_require(s, extent + size, sizeof extent - size);
		const char *wrong = vma_extent_read(&header, extent, clusters, &size);
		if (wrong != NULL) {
			say(reason, sizeof reason, "the archive is damaged at byte %llu: %s",
			    (unsigned long long)(s->offset - sizeof extent), wrong);
			stream_fail(s, reason);
		}
		stream_require(s, data, size);
		const uint8_t *rest = data;
		for (const struct vma_cluster *c = clusters; c < clusters + VMA_EXTENT_CLUSTERS;
		     c++) {
			rest = c->device == 0 ? rest : put_cluster(of_device[c->device], c, rest);
			sums[c->device] += scramble(c->number);
			done_bytes += of_device[c->device] != NULL ? VMA_CLUSTER : 0;
		}
		flush_run();
		show_progress(0);
	}
	for (size_t i = 0; i < VMA_DEVICES; i++) {
		if (of_device[i] == NULL)
			continue;
		of_device[i]->filled = has_all_clusters(size_of(of_device[i]), sums[i]);
		put_zeros(of_device[i], size_of(of_device[i]), of_device[i]->size_bytes);
	}
	free(bytes);
}

/* ---- all disks ---- */

static void open_target(const char *path, const struct disk_end *end, struct target *t)
{
	if (source_is_ceph(path)) {
		say(t->on_ceph, sizeof t->on_ceph, "%s", path);
		rbd_check(ceph_image_size(path, &t->size_bytes));
		return;
	}
	t->fd = open(path, O_RDWR | O_CLOEXEC | (end->kind == DISK_FILE ? O_NOFOLLOW : 0));
	off_t size = t->fd < 0 ? -1 : lseek(t->fd, 0, SEEK_END);
	if (size < 0)
		fail_errno("open", end->path);
	t->size_bytes = (uint64_t)size;
}

static void close_target(struct target *t)
{
	if (t->image != NULL) {
		image_sync(t->image);
		image_close(t->image);
	}
	flush_zeros(t);
	if (t->fd >= 0 && fsync(t->fd) < 0)
		fail_errno("write the disk", json_text(t->disk, "device"));
}

static void open_targets(const json_t *guest, const struct disk_list *list)
{
	char path[DISK_KEPT_PATH_SIZE];
	const json_t *states = json_member(guest, "firmware_state");
	for (uint32_t i = 0; i < list->count && !list->disks[i].adopts; i++) {
		const struct disk_copy *copy = &list->disks[i];
		struct target *t = &targets[target_count++];
		*t = (struct target){.disk = json_array_get(json_member(guest, "disks"), i),
		                     .fd = -1,
		                     .zeroed =
		                         copy->to.kind == DISK_FILE || copy->to.kind == DISK_POOLED,
		                     .space = {.disks = copy, .count = disk_is_thin(copy)}};
		target_find(list, i, path);
		open_target(path, &copy->to, t);
		if (t->disk == NULL || t->size_bytes < size_of(t))
			fail("'%s' is smaller than its source", copy->to.path);
	}
	first_state = target_count;
	for (size_t i = 0; i < json_array_size(states); i++) {
		const json_t *state = json_array_get(states, i);
		targets[target_count++] = scratch_target(
		    state, disk_whole_sectors((uint64_t)json_number(state, "size_bytes")));
	}
}

/* Returns whether one of them is left for the stream. */
static bool copy_images(void)
{
	bool left = false;
	for (struct target *t = targets; t < targets + target_count; t++)
		total_bytes += size_of(t);
	for (struct target *t = targets; t < targets + target_count; t++) {
		if (json_member(t->disk, "path") != NULL) {
			copy_image(t);
		} else if (same_word(json_text(t->disk, "format"), "empty")) {
			put_zeros(t, 0, t->size_bytes);
			t->filled = true;
		}
		left |= !t->filled;
	}
	return left;
}

static void unpack_machine(const struct source *source, const struct disk_list *list,
                           char **state_words)
{
	struct stream s;
	open_targets(source->guest, list);
	manifest_check_files(source);
	has_checksums = same_word(json_text(source->guest, "format"), "ovf");
	if (copy_images()) {
		stream_open(source->request, true, &s);
		(source->kind == SOURCE_VMA ? unpack_vma : unpack_tar)(&s);
		stream_close(&s, true);
		manifest_compare();
	}
	for (struct target *t = targets; t < targets + target_count; t++) {
		if (!t->filled)
			fail("the archive is truncated: data of %s is missing",
			     json_text(t->disk, "device"));
		close_target(t);
	}
	for (size_t i = first_state; i < target_count; i++)
		firmware_stage(&targets[i], list->tag, state_words);
}

void import_unpack(const json_t *request, const char *digest, const struct disk_list *list,
                   char **state_words)
{
	char present[17];
	struct source source;
	import_prepare(request, &source);
	import_digest(source.guest, present);
	if (strcmp(present, digest) != 0)
		fail("the guest's disks were changed after the command began: repeat it");
	if (is_container(source.guest))
		container_unpack(&source, list, state_words[1]);
	else
		unpack_machine(&source, list, state_words);
	json_decref(source.guest);
	json_decref(source.members);
}
