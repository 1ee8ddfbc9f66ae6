/*
 * send.c: the source's side of a copy. It only reads, and keeps no state between connections.
 */
#include "node/hand/copy/send.h"

#include <fcntl.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "node/hand/copy/changes.h"
#include "node/hand/copy/channel.h"
#include "node/hand/copy/copy.h"
#include "node/hand/copy/verify.h"
#include "node/hand/volume/volume.h"

#define HOLE_MAX                                                                                   \
	((uint64_t)256 << 20) /* of one message, so that the target can report progress            \
	                       */
#define REQUEST_SECONDS 60
#define BURST (50 * MILLISECOND)

static struct channel channel;
static uint8_t buffer[EXTENT_HEADER_SIZE + EXTENT_DATA_MAX];

/* The header overwrites the bytes before the payload at `at`, which have been sent already. */
static bool send_extent(const struct extent *extent, size_t at)
{
	extent_write_header(extent, buffer + at);
	return channel_send(&channel, (struct bytes){buffer + at, EXTENT_HEADER_SIZE +
	                                                              extent->payload.size}) == 0;
}

bool send_number(enum extent_kind kind, uint64_t number)
{
	return send_extent(&(struct extent){.kind = kind, .number = number}, 0);
}

static void refuse(const char *reason)
{
	channel_answer(&channel, reason);
}

static void send_text(enum extent_kind kind, uint64_t number, const char *text)
{
	memcpy(send_buffer(), text, strlen(text) + 1);
	send_extent(&(struct extent){.kind = kind, .number = number, .payload.size = strlen(text)},
	            0);
}

void send_error(const char *reason, enum extent_retry retry)
{
	send_text(EXTENT_ERROR, retry, reason);
}

static void send_failure(const char *reason)
{
	send_error(reason, EXTENT_FINAL);
}

uint8_t *send_buffer(void)
{
	return buffer + EXTENT_HEADER_SIZE;
}

static void limit_rate(struct sender *s, size_t size)
{
	instant now = channel_clock();
	if (s->due < now - BURST)
		s->due = now - BURST;
	s->due += (duration)(size * (uint64_t)SECOND / s->rate_bytes);
	if (s->due > now)
		clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME,
		                &(struct timespec){s->due / SECOND, s->due % SECOND}, NULL);
}

bool send_blocks(struct sender *s, size_t size)
{
	const uint8_t *data = send_buffer();
	bool zero;
	for (size_t at = 0, run; at < size; at += run) {
		run = block_run((struct bytes){data + at, size - at}, &zero);
		struct extent extent = {.kind = EXTENT_ZEROS, .number = run};
		if (!zero) {
			extent.kind = s->with_data ? EXTENT_DATA : EXTENT_HASH;
			extent.payload.size = s->with_data ? run : 0;
			hash_data((struct bytes){data + at, run}, extent.hash);
		}
		if (s->rate_bytes != 0)
			limit_rate(s, extent.payload.size);
		if (!send_extent(&extent, at))
			return false;
	}
	return true;
}

/* Sends at most `limit` bytes from *offset on, and advances it. */
static bool send_next(struct sender *s, uint64_t *offset, uint64_t limit, bool live)
{
	static struct image_window window;
	uint64_t start = *offset, hole = smaller(image_hole(&s->image, start), limit);
	uint64_t size = hole > 0 ? hole : smaller(limit, EXTENT_DATA_MAX);
	*offset += size;
	if (hole > 0)
		return send_number(EXTENT_HOLE, hole);
	/* A mounted file system writes past the cache of its device, which may thus be stale. */
	if (live)
		memcpy(send_buffer(), image_read_back(&s->image, start, size, &window), size);
	else
		image_read(&s->image, start, size, send_buffer());
	return send_blocks(s, size);
}

static void send_end(const struct sender *s, bool live)
{
	if (!live)
		require_no_writer(s->image.title);
	send_number(EXTENT_END, image_stamp(&s->image));
}

/* A broken connection is the target's to report. */
static void send_disk(struct sender *s, uint64_t offset, bool live)
{
	uint64_t size = s->image.size_bytes;
	bool connected = send_number(EXTENT_START, image_stamp(&s->image));
	while (connected && offset < size)
		connected = send_next(s, &offset, smaller(size - offset, HOLE_MAX), live);
	if (connected)
		send_end(s, live);
}

static void send_changes(struct sender *s, const struct disk_list *list, uint64_t unit)
{
	const char *reason = NULL;
	uint64_t stamp = image_stamp(&s->image), offset = 0;
	struct changes_file *changes = changes_load(list, stamp, &reason);
	if (changes == NULL) {
		send_text(EXTENT_UNTRACKED, 0, reason);
		return;
	}
	/* In a pool without zeroing, a write also changes the rest of a new chunk of the source. */
	changes_widen(changes, image_allocation_unit(&s->image));
	changes_widen(changes, unit);
	posix_fadvise(s->image.fd, 0, 0, POSIX_FADV_RANDOM);
	s->with_data = true;
	bool connected = send_number(EXTENT_START, stamp);
	while (connected && offset < s->image.size_bytes) {
		uint64_t same = changes_run(changes, offset, false, UINT64_MAX);
		offset += same;
		connected = same > 0
		                ? send_number(EXTENT_SAME, same)
		                : send_next(s, &offset,
		                            changes_run(changes, offset, true, HOLE_MAX), false);
	}
	if (connected)
		send_end(s, false);
}

static bool receive_request(uint64_t rest, struct extent *out)
{
	struct bytes message;
	if (channel_receive(&channel, &message) != 0)
		return false;
	if (!extent_decode(message, rest, out))
		fail("the target's request is malformed");
	return true;
}

/* The target compares the disks over another channel, and may ask nothing here for a long time. */
static void send_on_demand(struct sender *s, struct extent place)
{
	struct extent wanted;
	s->with_data = true;
	channel.silence_seconds = 0;
	while (receive_request(s->image.size_bytes - place.number, &wanted)) {
		if (place.kind != EXTENT_WANT_BLOCKS || wanted.kind != EXTENT_HASH)
			fail("the target's request is malformed");
		image_read(&s->image, place.number, wanted.number, send_buffer());
		if (!send_blocks(s, wanted.number) || !receive_request(s->image.size_bytes, &place))
			return;
	}
}

void send_begin(void)
{
	struct error error;
	if (channel_take(&channel, &error) < 0)
		fail("%s", error.text);
	fail_listener = refuse;
}

bool send_accept(uint64_t size_bytes, struct extent *out_request)
{
	fail_listener = send_failure;
	channel.silence_seconds = REQUEST_SECONDS;
	if (channel_answer(&channel, NULL) != 0 || !receive_request(size_bytes, out_request))
		return false;
	if (out_request->kind != EXTENT_WANT_DATA && out_request->kind != EXTENT_WANT_HASHES &&
	    out_request->kind != EXTENT_WANT_BLOCKS && out_request->kind != EXTENT_WANT_CHANGES)
		fail("the target's request is malformed");
	return true;
}

void copy_send(const struct disk_list *list, uint32_t index)
{
	const struct disk_copy *disk = &list->disks[index];
	struct sender s = {.rate_bytes = list->rate_bytes};
	struct extent request;
	send_begin();
	disk_activate(&disk->from, false);
	if (list->live) {
		changes_keep_tracking(list);
		image_open_changing(disk->from.path, &s.image);
	} else {
		image_open_source(disk->from.path, disk->from.qcow2 && !disk->verbatim, &s.image);
	}
	if (disk->padded)
		s.image.size_bytes = smaller(s.image.size_bytes, disk->size_bytes);
	if (s.image.size_bytes != disk->size_bytes)
		fail("'%s' has changed its size during the copy", disk->from.path);
	if (send_accept(disk->size_bytes, &request)) {
		s.with_data = request.kind == EXTENT_WANT_DATA;
		/* A container is off until these have arrived. */
		if (request.kind == EXTENT_WANT_BLOCKS || request.kind == EXTENT_WANT_CHANGES)
			s.rate_bytes = 0;
		if (request.kind == EXTENT_WANT_BLOCKS)
			send_on_demand(&s, request);
		else if (request.kind == EXTENT_WANT_CHANGES)
			send_changes(&s, list, request.number);
		else
			send_disk(&s, request.number, list->live);
	}
	image_close(&s.image);
	channel_close(&channel);
}
