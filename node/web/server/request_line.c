/*
 * request_line.c: keeps the first line of each connection as it was sent, and counts what follows
 * the head.
 *
 * libwebsockets offers only a rewritten path: "a//b" becomes "a/b", "a+b" becomes "a b" and "a;b"
 * becomes "a,b". A request would then change another key than it names. The library has no hook
 * before its parser, so this program supplies the function with which it reads.
 */
#include <openssl/ssl.h>
#include <string.h>

#include "node/web/server/server.h"

static void record(struct connection *c, const char *data, size_t size)
{
	size_t used = strlen(c->line);
	for (size_t i = 0; i < size && !c->has_line; i++) {
		c->has_line = data[i] == '\n' || data[i] == '\0' || used + 1 == sizeof c->line;
		if (!c->has_line)
			c->line[used++] = data[i];
	}
	c->line[used] = '\0';
}

static void count_rest(struct connection *c, const char *data, size_t size)
{
	size_t i = 0;
	for (; i < size && c->empty_line < 2; i++) {
		if (data[i] != '\r')
			c->empty_line = data[i] == '\n' ? c->empty_line + 1 : 0;
	}
	c->after_head += size - i;
}

int SSL_read(SSL *ssl, void *buf, int num)
{
	struct connection *c;
	size_t size = 0;
	if (num < 0 || SSL_read_ex(ssl, buf, (size_t)num, &size) != 1)
		return SSL_get_error(ssl, 0) == SSL_ERROR_ZERO_RETURN ? 0 : -1;
	LIST_FOREACH(c, &server.connections, link)
	{
		if (lws_get_ssl(c->client) != ssl)
			continue;
		if (!c->has_line)
			record(c, buf, size);
		count_rest(c, buf, size);
	}
	return (int)size;
}
