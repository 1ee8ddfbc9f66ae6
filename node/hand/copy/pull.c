/*
 * pull.c: the target's side of a copy.
 *
 * It compares the source's hashes with its own disk up to the first difference, and asks for the
 * data from there. So a copy resumes without a checkpoint, and trusts nothing from before a crash.
 * An update asks for the blocks that were written since the first copy began. If the source does
 * not know them, it compares everything, and gets each extent that differs over a second channel.
 * A stream cannot be read twice. It resumes behind the part that an earlier run has verified.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "actions/vm/definition/qcow2_header.h"
#include "node/hand/copy/channel.h"
#include "node/hand/copy/copy.h"
#include "node/hand/copy/verify.h"
#include "proto/crypto/checksum.h"

#define SILENCE_SECONDS 120 /* the source's disk may hang while its kernel answers */
#define THIN_CHUNK_MAX ((uint64_t)1 << 30)
#define PROGRESS_EVERY (250 * MILLISECOND)

struct progress {
	uint64_t done_bytes, total_bytes;
	instant shown;
	bool advanced;
};

struct pull {
	const struct disk_list *list;
	const struct disk_copy *disk;
	struct progress *progress;
	struct channel channel;
	bool updates, patching; /* patching: `patches` is open */
	struct channel patches;
	struct image image;
	struct verifier verifier;
	struct space_guard space;
	uint64_t offset;     /* of the next extent */
	uint64_t zeros_from; /* the zeros from here to `offset` have not gone to the verifier */
	uint64_t stamp;
};

/* Between files a hole takes no time, so it would distort the rate and the time left. */
static bool holes_count(const struct disk_copy *disk)
{
	return disk->from.kind != DISK_FILE || disk->to.kind != DISK_FILE || disk->allocate;
}

static void show_progress(struct progress *progress, uint64_t more_bytes)
{
	instant now = channel_clock();
	progress->done_bytes = smaller(progress->done_bytes + more_bytes, progress->total_bytes);
	if (now - progress->shown < PROGRESS_EVERY)
		return;
	progress->shown = now;
	dprintf(STDOUT_FILENO, "progress %llu %llu\n", (unsigned long long)progress->done_bytes,
	        (unsigned long long)progress->total_bytes);
}

[[noreturn]] static void interrupted(struct pull *p, const char *what, const char *detail)
{
	verify_finish(&p->verifier);
	image_close(&p->image);
	if (p->list->stream_bytes > 0)
		dprintf(STDOUT_FILENO, COPY_OFFSET "%llu\n", (unsigned long long)p->zeros_from);
	fprintf(stderr, "%s%s\n", what, detail);
	_exit(COPY_INTERRUPTED);
}

static struct extent receive(struct pull *p, struct channel *channel)
{
	struct bytes message;
	struct extent extent;
	int status = channel_receive(channel, &message);
	if (status < 0)
		interrupted(p, "the connection to the source broke: ", strerror(-status));
	if (!extent_decode(message, p->disk->size_bytes - p->offset, &extent))
		fail("the source sent a malformed message");
	if (extent.kind != EXTENT_ERROR)
		return extent;
	char reason[512];
	snprintf(reason, sizeof reason, "%.*s", (int)extent.payload.size,
	         (const char *)extent.payload.data);
	if (extent.number == EXTENT_FINAL)
		fail("on the source: %s", reason);
	if (extent.number == EXTENT_RETRY_FROM_START)
		p->zeros_from = 0;
	interrupted(p, "", reason);
}

static void open_channel(struct pull *p, struct channel *out)
{
	char name[32];
	struct error error;
	if (p->list->stream_bytes > 0)
		snprintf(name, sizeof name, DISK_STREAM_CHANNEL "%llu",
		         (unsigned long long)p->offset);
	else
		snprintf(name, sizeof name, "%s%d",
		         p->list->live ? DISK_EARLY_CHANNEL : DISK_CHANNEL,
		         (int)(p->disk - p->list->disks));
	int status = channel_open(p->list->source, name, out, &error);
	if (status == -EPERM)
		fail("on the source: %s", error.text);
	if (status < 0)
		interrupted(p, "", error.text);
	out->silence_seconds = SILENCE_SECONDS;
}

/* receive notices a failure. */
static void request(struct channel *channel, const struct extent *extent)
{
	uint8_t header[EXTENT_HEADER_SIZE];
	extent_write_header(extent, header);
	channel_send(channel, (struct bytes){header, sizeof header});
}

/* False: the wish was for the changes, and the source does not know them. */
static bool ask(struct pull *p, enum extent_kind wish, uint64_t number, uint64_t *out_stamp)
{
	open_channel(p, &p->channel);
	request(&p->channel, &(struct extent){.kind = wish, .number = number});
	struct extent start = receive(p, &p->channel);
	if (start.kind == EXTENT_UNTRACKED && wish == EXTENT_WANT_CHANGES) {
		dprintf(STDOUT_FILENO, COPY_UNTRACKED "%.*s\n", (int)start.payload.size,
		        (const char *)start.payload.data);
		channel_close(&p->channel);
		return false;
	}
	if (start.kind != EXTENT_START)
		fail("the source sent an unexpected message");
	*out_stamp = start.number;
	return true;
}

/*
 * In a thin pool without zeroing, a write exposes old data in the rest of its chunk. Zeros are
 * therefore checked only after the data behind them has been written, or a whole chunk later.
 */
static void submit_zeros(struct pull *p, uint64_t end)
{
	if (end <= p->zeros_from)
		return;
	verify_zeros(&p->verifier, p->zeros_from, end - p->zeros_from);
	p->zeros_from = end;
}

static void write_data(struct pull *p, const struct extent *extent)
{
	space_take(&p->space, p->image.fd, extent->payload.size);
	image_write(&p->image, p->offset, extent->payload);
	verify_data(&p->verifier, p->offset, extent);
	if (!p->progress->advanced)
		dprintf(STDOUT_FILENO, COPY_ADVANCED);
	p->progress->advanced = true;
}

static struct image_window window; /* large, and used for the length of one call */

static bool has_data(struct pull *p, const struct extent *extent)
{
	return hash_matches(
	    (struct bytes){image_read_back(&p->image, p->offset, extent->number, &window),
	                   extent->number},
	    extent->hash);
}

[[noreturn]] static void fail_written(const struct pull *p)
{
	fail("'%s' was written to during the copy: stop what uses it and try again",
	     p->disk->from.path);
}

/* False: this is not an update. */
static bool patch(struct pull *p, const struct extent *wanted)
{
	if (!p->updates)
		return false;
	if (!p->patching)
		open_channel(p, &p->patches);
	p->patching = true;
	request(&p->patches, &(struct extent){.kind = EXTENT_WANT_BLOCKS, .number = p->offset});
	request(&p->patches, wanted);
	struct extent got = receive(p, &p->patches);
	if (got.kind != EXTENT_DATA || got.number != wanted->number ||
	    memcmp(got.hash, wanted->hash, sizeof got.hash) != 0)
		fail_written(p);
	write_data(p, &got);
	return true;
}

static bool is_in_place(struct pull *p, const struct extent *extent)
{
	if (extent->kind == EXTENT_SAME)
		return p->updates;
	return extent->kind == EXTENT_HASH && (has_data(p, extent) || patch(p, extent));
}

/* False: the target differs at p->offset. */
static bool follow(struct pull *p)
{
	struct extent extent;
	while ((extent = receive(p, &p->channel)).kind != EXTENT_END) {
		bool zeros = extent.kind == EXTENT_ZEROS || extent.kind == EXTENT_HOLE;
		if (extent.kind == EXTENT_DATA)
			write_data(p, &extent);
		else if (!zeros && !is_in_place(p, &extent))
			return false;
		if (!zeros) {
			submit_zeros(p, p->offset);
			p->zeros_from += extent.number;
		} else if (p->offset - p->zeros_from >= THIN_CHUNK_MAX + IMAGE_WINDOW) {
			submit_zeros(p, p->offset - THIN_CHUNK_MAX);
		}
		p->offset += extent.number;
		show_progress(p->progress, extent.kind != EXTENT_HOLE || holes_count(p->disk)
		                               ? extent.number
		                               : 0);
	}
	if (extent.number != p->stamp && !p->list->live)
		fail_written(p);
	return true;
}

static size_t read_piece(void *context, const void **out_data)
{
	struct pull *p = context;
	size_t size = smaller(p->list->stream_bytes - p->offset, IMAGE_WINDOW);
	if (size > 0)
		*out_data = image_read_back(&p->image, p->offset, size, &window);
	p->offset += size;
	show_progress(p->progress, size);
	return size;
}

static void check_sha256(struct pull *p)
{
	char text[SHA256_TEXT_SIZE];
	p->progress->done_bytes = p->offset = 0;
	sha256_text_of_pieces(read_piece, p, text);
	if (strcmp(text, p->list->sha256) != 0)
		fail("the file has the SHA-256 checksum %s, and not %s", text, p->list->sha256);
}

static void report_format(const struct pull *p)
{
	struct qcow2_header header;
	size_t size = smaller(p->list->stream_bytes, IMAGE_WINDOW);
	struct bytes start = {image_read_back(&p->image, 0, size, &window), size};
	if (qcow2_header_read(start, &header) == QCOW2_READ)
		dprintf(STDOUT_FILENO, COPY_QCOW2);
}

static void transfer(struct pull *p)
{
	/* A write may expose old data in its chunk (submit_zeros), so all of that must be checked.
	 */
	bool may_be_thin = p->disk->to.kind == DISK_DEVICE || p->disk->to.pool[0] != '\0';
	uint64_t unit = may_be_thin ? image_allocation_unit(&p->image) : 0;
	uint64_t later_stamp = 0;
	if (!p->updates || !ask(p, EXTENT_WANT_CHANGES, unit, &p->stamp))
		ask(p, p->list->stream_bytes > 0 ? EXTENT_WANT_DATA : EXTENT_WANT_HASHES, p->offset,
		    &p->stamp);
	if (follow(p))
		return;
	channel_close(&p->channel);
	ask(p, EXTENT_WANT_DATA, p->offset, &later_stamp);
	if (!follow(p))
		fail("the source sent an unexpected message");
}

static void pull_disk(const struct disk_list *list, uint32_t index, uint64_t offset, bool updates,
                      struct progress *progress)
{
	const struct disk_copy *disk = &list->disks[index];
	struct pull p = {.list = list,
	                 .disk = disk,
	                 .progress = progress,
	                 .updates = updates,
	                 .verifier.image = &p.image,
	                 .offset = offset,
	                 .zeros_from = offset};
	char path[DISK_KEPT_PATH_SIZE];
	p.space = (struct space_guard){.disks = disk, .count = disk_is_thin(disk)};
	target_find(list, index, path);
	image_open_target(path, disk->to.path, disk->to.qcow2 && !disk->verbatim, &p.image);
	if (p.image.size_bytes < disk->size_bytes)
		fail("'%s' is smaller than its source", disk->to.path);
	image_sync(&p.image);
	transfer(&p);
	channel_close(&p.channel);
	if (p.patching)
		channel_close(&p.patches);
	submit_zeros(&p,
	             p.image.size_bytes); /* a larger target must not show old data at its end */
	verify_finish(&p.verifier);
	if (list->sha256[0] != '\0')
		check_sha256(&p);
	if (list->stream_bytes > 0)
		report_format(&p);
	image_close(&p.image);
}

void copy_fetch(const struct disk_list *list, uint64_t offset)
{
	offset = offset < list->stream_bytes ? offset
	                                     : (list->stream_bytes - 1) / IMAGE_BLOCK * IMAGE_BLOCK;
	pull_disk(
	    list, 0, offset, false,
	    &(struct progress){.done_bytes = offset, .total_bytes = list->disks[0].size_bytes});
}

static void pull_all(const struct disk_list *list, bool updates)
{
	struct progress progress = {0};
	for (const struct disk_copy *disk = list->disks; disk < list->disks + list->count; disk++) {
		if (!disk->shares)
			progress.total_bytes +=
			    holes_count(disk) ? disk->size_bytes : disk->data_bytes;
	}
	for (uint32_t i = 0; i < list->count; i++) {
		if (!list->disks[i].shares)
			pull_disk(list, i, 0, updates, &progress);
	}
	if (!list->live && !is_snapshot(list))
		targets_publish(list);
}

void copy_pull(const struct disk_list *list)
{
	pull_all(list, false);
}

void copy_update(const struct disk_list *list)
{
	pull_all(list, true);
}
