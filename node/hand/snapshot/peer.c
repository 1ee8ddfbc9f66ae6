/*
 * peer.c: the channel between the two hosts of a snapshot. A JSON value travels in pieces, and an
 * empty message ends it. A string is the reason of a failure.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "actions/vm/history/snapshot.h"
#include "node/hand/copy/channel.h"
#include "node/hand/snapshot/snapshot.h"

#define CONNECT_PATIENCE_MS 15000 /* The other host's ledger may be behind. */
#define RETRY_US 200000
#define VALUE_MAX ((size_t)256 << 20)
#define OTHER_HOST "the other host of its DRBD volumes"

static struct channel channel = {.fd = -1};

void peer_connect(node_id peer)
{
	struct error error;
	int64_t until = clock_ms(CLOCK_MONOTONIC) + CONNECT_PATIENCE_MS;
	while (channel_open(peer, SNAPSHOT_CHANNEL, &channel, &error) != 0) {
		if (clock_ms(CLOCK_MONOTONIC) >= until)
			fail("cannot reach " OTHER_HOST ": %s", error.text);
		usleep(RETRY_US);
	}
}

static void send_failure(const char *reason)
{
	json_t *text = json_string(reason);
	fail_listener = NULL;
	if (text != NULL)
		peer_send(text);
}

void peer_accept(void)
{
	struct error error = {.text = "the connection broke"};
	if (channel_take(&channel, &error) != 0 || channel_answer(&channel, NULL) != 0)
		fail("%s", error.text);
	fail_listener = send_failure;
}

/* The next peer_receive notices a failure. */
void peer_send(const json_t *value)
{
	if (channel.fd < 0)
		return;
	char *text = value != NULL ? json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY) : strdup("");
	if (text == NULL)
		fail("out of memory");
	struct bytes piece = {(const uint8_t *)text, 0};
	size_t left = strlen(text);
	do {
		piece = (struct bytes){piece.data + piece.size, smaller(left, CHANNEL_DATA_MAX)};
		left -= piece.size;
	} while (channel_send(&channel, piece) == 0 && piece.size > 0);
	free(text);
}

json_t *peer_receive(unsigned patience_s)
{
	char *text = NULL;
	size_t size = 0;
	channel.silence_seconds = patience_s;
	for (struct bytes piece; channel.fd >= 0; size += piece.size) {
		int status = size > VALUE_MAX ? -EMSGSIZE : channel_receive(&channel, &piece);
		if (status != 0)
			fail("the connection to " OTHER_HOST " broke: %s", strerror(-status));
		if (piece.size == 0)
			break;
		char *longer = realloc(text, size + piece.size);
		if (longer == NULL)
			fail("out of memory");
		text = longer;
		memcpy(text + size, piece.data, piece.size);
	}
	json_t *value = size > 0 ? json_loadb(text, size, JSON_DECODE_ANY, NULL) : NULL;
	free(text);
	if (size > 0 && !json_is_array(value))
		fail("on " OTHER_HOST ", %s",
		     json_is_string(value) ? json_string_value(value) : "a message was malformed");
	return value;
}
