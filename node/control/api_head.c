#include <string.h>
#include <strings.h>

#include "node/control/api_request.h"
#include "node/control/control_frame.h"
#include "proto/text/value.h"

static char *trim(char *text)
{
	size_t size = strlen(text);
	while (size > 0 && strchr(" \t\r", text[size - 1]) != NULL)
		text[--size] = '\0';
	return text + strspn(text, " \t");
}

static int take_header(const char *name, const char *value, struct api_head *out,
                       struct error *error)
{
	uint64_t size;
	if (strcasecmp(name, "Transfer-Encoding") == 0)
		return error_set(error, ERROR_INVALID_REQUEST,
		                 "Transfer-Encoding is not supported: send Content-Length");
	if (strcasecmp(name, "Expect") == 0)
		out->expects_continue = strcasecmp(value, "100-continue") == 0;
	if (strcasecmp(name, "Content-Length") != 0)
		return 0;
	if (!decimal_parse(value, UINT64_MAX, &size) ||
	    (out->body_size != 0 && out->body_size != size))
		return error_set(error, ERROR_INVALID_REQUEST, "Content-Length must be one number");
	if (size > CONTROL_FRAME_MAX)
		return error_set(error, ERROR_TOO_LARGE, "the body has %llu bytes; the limit is %d",
		                 (unsigned long long)size, CONTROL_FRAME_MAX);
	out->body_size = (size_t)size;
	return 0;
}

int api_head_parse(char *text, struct api_head *out, struct error *error)
{
	char *line = trim(strsep(&text, "\n"));
	*out = (struct api_head){.method = strsep(&line, " ")};
	out->target = strsep(&line, " ");
	if (line == NULL || (strcmp(line, "HTTP/1.1") != 0 && strcmp(line, "HTTP/1.0") != 0))
		return error_set(error, ERROR_INVALID_REQUEST,
		                 "the first line must be 'METHOD PATH HTTP/1.1'");
	int status = 0;
	while (status == 0 && text != NULL) {
		line = trim(strsep(&text, "\n"));
		if (*line == '\0')
			continue;
		const char *name = strsep(&line, ":");
		if (line == NULL || strpbrk(name, " \t") != NULL)
			return error_set(error, ERROR_INVALID_REQUEST,
			                 "a header is not of the form 'Name: value'");
		status = take_header(name, trim(line), out, error);
	}
	return status;
}
