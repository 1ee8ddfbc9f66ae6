/*
 * assets.c: the files of the page, from one folder without subfolders.
 */
#include <fcntl.h>
#include <limits.h>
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

static void send_asset(struct connection *c, int fd, const char *type, const struct stat *file)
{
	char tag[64];
	snprintf(tag, sizeof tag, "\"%llx-%llx-%lx\"", (unsigned long long)file->st_size,
	         (unsigned long long)file->st_ctim.tv_sec, (unsigned long)file->st_ctim.tv_nsec);
	bool unchanged = strstr(request_header(c, "If-None-Match"), tag) != NULL;
	struct MHD_Response *response = MHD_create_response_from_fd64((uint64_t)file->st_size, fd);
	if (response == NULL)
		close(fd);
	response_set(c, unchanged ? MHD_HTTP_NOT_MODIFIED : MHD_HTTP_OK, response);
	response_header(c, "Content-Type", type);
	response_header(c, "ETag", tag);
	response_header(c, "Cache-Control", "no-cache");
	response_header(c, "Vary", "Accept-Encoding");
}

void assets_serve(struct connection *c)
{
	struct stat file = {0};
	bool is_index = c->request.path[1] == '\0';
	const char *name = is_index ? "index.html" : c->request.path + 1, *type = media_type(name);
	int fd = type != NULL && accepts_gzip(c) ? open_asset(name, ".gz", &file) : -1;
	bool compressed = fd >= 0;
	if (type != NULL && !compressed)
		fd = open_asset(name, "", &file);
	if (fd < 0) {
		response_refuse(c, ERROR_ROUTE_NOT_FOUND, "%s",
		                is_index
		                    ? "essaim-web was built without its pages, or --assets is wrong"
		                    : "no such file; the API is under /v1/");
	} else if (!c->request.reads || !buffer_is_empty(c->request.body)) {
		close(fd);
		response_refuse(c, ERROR_METHOD_NOT_ALLOWED,
		                "a file takes GET or HEAD, without a body");
	} else {
		send_asset(c, fd, type, &file);
		if (compressed)
			response_header(c, "Content-Encoding", "gzip");
	}
}
