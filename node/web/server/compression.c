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

bool accepts_gzip(const struct connection *c)
{
	return strstr(request_header(c, "Accept-Encoding"), "gzip") != NULL;
}

bool compression_begin(struct request *r)
{
	r->gzip = calloc(1, sizeof *r->gzip);
	if (r->gzip != NULL &&
	    deflateInit2(r->gzip, Z_DEFAULT_COMPRESSION, Z_DEFLATED, GZIP_FORMAT + WINDOW_BITS,
	                 MEMORY_LEVEL, Z_DEFAULT_STRATEGY) != Z_OK)
		compression_end(r);
	return r->gzip != NULL;
}

ssize_t compression_read(struct request *r, struct evbuffer *in, char *out, size_t size)
{
	z_stream *z = r->gzip;
	size_t offered = evbuffer_get_length(in);
	offered = offered < r->missing ? offered : (size_t)r->missing;
	z->next_in = evbuffer_pullup(in, (ssize_t)offered);
	z->avail_in = (uInt)offered;
	z->next_out = (Bytef *)out;
	z->avail_out = (uInt)size;
	int status = deflate(z, offered == r->missing ? Z_FINISH : Z_NO_FLUSH);
	r->missing -= offered - z->avail_in;
	evbuffer_drain(in, offered - z->avail_in);
	size -= z->avail_out;
	return size == 0 && status == Z_STREAM_END ? MHD_CONTENT_READER_END_OF_STREAM
	                                           : (ssize_t)size;
}

void compression_end(struct request *r)
{
	if (r->gzip != NULL)
		deflateEnd(r->gzip);
	free(r->gzip);
	r->gzip = NULL;
}
