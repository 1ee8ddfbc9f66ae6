/*
 * curl.h: runs curl for `volume download`, as the daemon's user. essaim-hand has no network.
 */
#ifndef ESSAIM_CURL_H
#define ESSAIM_CURL_H

#include <sys/types.h>

#define CURL_URL_MAX 4096

struct curl {
	pid_t pid;
	int out, errors; /* its standard output and error */
};

/* HTTP, HTTPS or FTP, without characters that would need escaping. */
bool curl_url_is_legal(const char *url);
/* `options` end with NULL, and are at most 8. Returns 0 or an errno. It may run in any thread. */
int curl_start(const char *url, const char *const *options, struct curl *out);
/* Kills the process, if it still runs, and waits for it. The caller closes the descriptors. */
void curl_stop(pid_t pid);

#endif
