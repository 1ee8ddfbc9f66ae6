/*
 * compression.c: gzip for large answers of the daemon, such as the list of a thousand guests.
 */
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

#include "node/web/server/server.h"

/* These take 100 kB for each answer, instead of zlib's usual 260 kB. */
#define WINDOW_BITS 14
#define MEMORY_LEVEL 6
#define GZIP_FORMAT 16

bool accepts_gzip(struct lws *wsi)
{
	char encodings[128];
	return strstr(
		   request_header(wsi, WSI_TOKEN_HTTP_ACCEPT_ENCODING, encodings, sizeof encodings),
		   "gzip") != NULL;
}

bool compression_begin(struct connection *c, size_t size)
{
	c->gzip = calloc(1, sizeof *c->gzip);
	c->gzip_missing = size;
	if (c->gzip != NULL &&
	    deflateInit2(c->gzip, Z_DEFAULT_COMPRESSION, Z_DEFLATED, GZIP_FORMAT + WINDOW_BITS,
	                 MEMORY_LEVEL, Z_DEFAULT_STRATEGY) != Z_OK)
		compression_end(c);
	return c->gzip != NULL;
}

/* An answer that is cut off gets no trailer, so the client notices. */
void compression_pass(struct connection *c)
{
	static uint8_t piece[PIECE_SIZE];
	z_stream *z = c->gzip;
	size_t size = evbuffer_get_length(c->from_daemon);
	size = size < c->gzip_missing ? size : c->gzip_missing;
	if (size == 0)
		return;
	c->gzip_missing -= size;
	z->next_in = evbuffer_pullup(c->from_daemon, (ssize_t)size);
	z->avail_in = (uInt)size;
	do {
		z->next_out = piece;
		z->avail_out = sizeof piece;
		deflate(z, c->gzip_missing == 0 ? Z_FINISH : Z_NO_FLUSH);
		evbuffer_add(c->to_client, piece, sizeof piece - z->avail_out);
	} while (z->avail_out == 0);
	evbuffer_drain(c->from_daemon, size);
}

void compression_end(struct connection *c)
{
	if (c->gzip != NULL)
		deflateEnd(c->gzip);
	free(c->gzip);
	c->gzip = NULL;
}
