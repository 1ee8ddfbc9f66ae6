/*
 * feed.c: the source's side of an upload, a download or a seed. For the first two, the daemon sends
 * a descriptor with the data after the channel's, and for a download one more with curl's errors.
 */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/hand/copy/copy.h"
#include "node/hand/copy/send.h"
#include "node/net/channel_message.h"

#define STALL_MS 100000 /* less than the target waits */

static int take_descriptor(void)
{
	struct channel_grant grant;
	int fd = channel_await_grant(CHANNEL_DAEMON_FD, &grant);
	if (fd < 0)
		fail("%s", grant.why);
	return fd;
}

/* False: the stream has ended or stalls. */
static bool read_all(int fd, uint8_t *out, size_t size)
{
	struct pollfd source = {.fd = fd, .events = POLLIN};
	while (size > 0) {
		ssize_t got = read(fd, out, size);
		if (got == 0 || (got < 0 && (errno != EAGAIN || poll(&source, 1, STALL_MS) <= 0)))
			return false;
		out += got > 0 ? got : 0;
		size -= got > 0 ? (size_t)got : 0;
	}
	return true;
}

/* curl's message is "curl: (CODE) TEXT". Only a fault of the network or a busy server passes. */
static enum extent_retry judge_curl(const char *message)
{
	static const long passing[] = {5, 6, 7, 16, 18, 28, 35, 52, 55, 56, 92};
	const char *open = strchr(message, '('), *status = strrchr(message, ':');
	long code = open == NULL ? 0 : strtol(open + 1, NULL, 10);
	long answer = code == 22 && status != NULL ? strtol(status + 1, NULL, 10) : 0;
	if (code == 33 || code == 36)
		return EXTENT_RETRY_FROM_START;
	for (size_t i = 0; i < sizeof passing / sizeof passing[0]; i++) {
		if (code == passing[i])
			return EXTENT_RETRY;
	}
	return answer >= 500 || answer == 429 ? EXTENT_RETRY : EXTENT_FINAL;
}

static void report_end(int errors)
{
	char message[512] = "";
	struct pollfd curl = {.fd = errors, .events = POLLIN};
	if (errors < 0) {
		send_error("the upload was interrupted: repeat the command to resume it",
		           EXTENT_RETRY);
		return;
	}
	size_t size = 0;
	for (ssize_t got = 1; got > 0 && poll(&curl, 1, 1000) > 0;
	     size += got > 0 ? (size_t)got : 0)
		got = read(errors, message + size, sizeof message - 1 - size);
	message[strcspn(message, "\n")] = '\0';
	if (size == 0)
		send_error("the download ended before its announced size", EXTENT_RETRY);
	else
		send_error(message, judge_curl(message));
}

void copy_feed(const struct disk_list *list, const char *kind, uint64_t offset)
{
	struct sender s = {.rate_bytes = list->rate_bytes, .with_data = true};
	send_begin();
	int data = strcmp(kind, "seed") == 0 ? seed_make(list->stream_bytes) : take_descriptor();
	int errors = strcmp(kind, "download") == 0 ? take_descriptor() : -1;
	uint64_t total = list->disks[0].size_bytes;
	if (!send_accept(total, &(struct extent){0}) || !send_number(EXTENT_START, 0))
		return;
	while (offset < total) {
		size_t size = smaller(total - offset, EXTENT_DATA_MAX);
		size_t part =
		    smaller(list->stream_bytes - smaller(offset, list->stream_bytes), size);
		if (!read_all(data, send_buffer(), part)) {
			report_end(errors);
			return;
		}
		memset(send_buffer() + part, 0, size - part);
		if (!send_blocks(&s, size))
			return;
		offset += size;
	}
	send_number(EXTENT_END, 0);
}
