/*
 * assets.c: the files of the page, from one folder without subfolders.
 */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/web/server/server.h"

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

/* NULL: files of that name are not served. */
static const char *media_type(const char *name)
{
	static const char *const types[][2] = {
	    {".html", "text/html; charset=utf-8"},
	    {".js", "text/javascript; charset=utf-8"},
	    {".css", "text/css; charset=utf-8"},
	    {".txt", "text/plain; charset=utf-8"},
	    {".svg", "image/svg+xml"},
	    {".png", "image/png"},
	    {".json", "application/json"},
	};
	const char *extension = strrchr(name, '.');
	if (extension == NULL || name[0] == '.' || name[strspn(name, NAME_CHARACTERS)] != '\0')
		return NULL;
	for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
		if (strcmp(extension, types[i][0]) == 0)
			return types[i][1];
	}
	return NULL;
}

static int open_asset(const char *name, const char *suffix, struct stat *out)
{
	char path[PATH_MAX];
	int size = snprintf(path, sizeof path, "%s/%s%s", server.assets, name, suffix);
	int fd = size < (int)sizeof path ? open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC) : -1;
	if (fd < 0 || (fstat(fd, out) == 0 && S_ISREG(out->st_mode)))
		return fd;
	close(fd);
	return -1;
}

static void send_asset(struct connection *c, const char *type, const struct stat *file,
                       bool compressed)
{
	char tag[64], known[64];
	snprintf(tag, sizeof tag, "\"%llx-%llx-%lx\"", (unsigned long long)file->st_size,
	         (unsigned long long)file->st_ctim.tv_sec, (unsigned long)file->st_ctim.tv_nsec);
	bool unchanged =
	    strcmp(request_header(c->client, WSI_TOKEN_HTTP_IF_NONE_MATCH, known, sizeof known),
	           tag) == 0;
	connection_await_response(c);
	response_begin(c, unchanged ? 304 : 200);
	evbuffer_add_printf(c->to_client,
	                    "Content-Type: %s\r\nContent-Length: %lld\r\nETag: %s\r\n"
	                    "Cache-Control: no-cache\r\nVary: Accept-Encoding\r\n%s",
	                    type, (long long)file->st_size, tag,
	                    compressed ? "Content-Encoding: gzip\r\n" : "");
	response_end_head(c);
	c->source_ended = unchanged || c->head_only;
}

void assets_serve(struct connection *c, const struct request *request)
{
	struct stat file = {0};
	bool is_index = request->path[1] == '\0';
	const char *name = is_index ? "index.html" : request->path + 1, *type = media_type(name);
	if (type != NULL && accepts_gzip(c->client))
		c->file = open_asset(name, ".gz", &file);
	bool compressed = c->file >= 0;
	if (type != NULL && !compressed)
		c->file = open_asset(name, "", &file);
	if (c->file < 0)
		response_refuse(c, ERROR_ROUTE_NOT_FOUND, "%s",
		                is_index
		                    ? "essaim-web was built without its pages, or --assets is wrong"
		                    : "no such file; the API is under /v1/");
	else if ((strcmp(request->method, "GET") != 0 && !c->head_only) || request->body_size > 0)
		response_refuse(c, ERROR_METHOD_NOT_ALLOWED,
		                "a file takes GET or HEAD, without a body");
	else
		send_asset(c, type, &file, compressed);
}
