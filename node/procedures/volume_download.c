/*
 * volume_download.c: `volume download` learns the size of the file, for which the operation then
 * checks the space.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "node/procedures/procedure.h"
#include "node/runner/curl.h"

/*
 * Some servers refuse HEAD, so this begins the download and ends it after the headers. Returns the
 * length in the last answer unless that is a redirect, or 0, and sets its HTTP status.
 */
static long long read_length(int fd, const char *url, long *out_status)
{
	char line[256];
	long long length = 0;
	bool ftp = strncasecmp(url, "ftp:", 4) == 0;
	FILE *in = fdopen(fd, "r");
	while (in != NULL && fgets(line, sizeof line, in) != NULL) {
		if (strncmp(line, "HTTP/", 5) == 0) {
			*out_status = strtol(line + strcspn(line, " "), NULL, 10);
			length = 0;
		} else if (strncasecmp(line, "content-length:", 15) == 0 && *out_status < 300) {
			length = strtoll(line + 15, NULL, 10);
		} else if (ftp && strncmp(line, "213 ", 4) == 0) { /* the answer to SIZE */
			length = strtoll(line + 4, NULL, 10);
		}
	}
	if (in != NULL)
		fclose(in);
	return length;
}

static int ask_size(struct procedure *p, const char *url, long long *out_bytes)
{
	/* The first byte of the file ends it. --max-filesize would also stop at a redirect's body.
	 */
	static const char *const options[] = {
	    "--dump-header", "-", "--output", "/dev/full", "--no-buffer", "--max-time", "20", NULL};
	char message[400] = "";
	struct curl curl;
	int code = curl_start(url, options, &curl);
	if (code != 0)
		return procedure_refuse(p, ERROR_FAILED,
		                        code == ENOENT ? "this node has no curl"
		                                       : "curl cannot be run",
		                        "apt install curl");
	long status = 0;
	*out_bytes = read_length(curl.out, url, &status);
	ssize_t got = read(curl.errors, message, sizeof message - 1);
	close(curl.errors);
	curl_stop(curl.pid);
	message[strcspn(message, "\n")] = '\0';
	if (status >= 400) {
		snprintf(message, sizeof message, "the server answers with HTTP status %ld",
		         status);
		return procedure_refuse(p, ERROR_FAILED, message, NULL);
	}
	/* 23: it could not write. 18: the body broke off, which the download itself deals with. */
	bool answered = strstr(message, "(23)") != NULL || strstr(message, "(18)") != NULL ||
	                (status != 0 && strstr(message, "bytes received") != NULL);
	if (got > 0 && !answered)
		return procedure_refuse(p, ERROR_FAILED, message, NULL);
	return *out_bytes > 0
	           ? CODE_DONE
	           : procedure_refuse(
			 p, ERROR_FAILED,
			 "the server does not state the size of the file, or it is empty: "
			 "download it yourself, and upload it",
			 "essaim help volume upload");
}

int procedure_volume_download(struct procedure *p)
{
	long long bytes = 0;
	if (!curl_url_is_legal(json_text(p->args, "url")))
		return procedure_refuse(
		    p, ERROR_INVALID_REQUEST,
		    "a URL begins with http://, https:// or ftp://, has at most 4096 "
		    "bytes, and has %20 for a space",
		    NULL);
	/* It is refused if this node cannot be the source of a transfer. */
	json_t *unused = NULL;
	int code =
	    procedure_ask(p, "volume feed", json_pack("{s:b}", "find", true), &unused, &p->failure);
	json_decref(unused);
	if (code != CODE_DONE)
		return code;
	procedure_progress(p, "asking the server for the size");
	code = ask_size(p, json_text(p->args, "url"), &bytes);
	if (code != CODE_DONE)
		return code;
	/* Unlike an argument, the blob is not shown to viewers or kept in the audit log. */
	json_object_set(p->args, "definition", json_member(p->args, "url"));
	json_object_del(p->args, "url");
	json_object_set_new(p->args, "size", json_sprintf("%lldB", bytes));
	return procedure_finish(p, "download", json_incref(p->args));
}
