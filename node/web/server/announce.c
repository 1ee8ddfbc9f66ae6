/*
 * announce.c: keeps one request open at the daemon, so that `essaim web` knows this server's
 * address and certificate.
 */
#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "node/control/control_frame.h"
#include "node/web/server/server.h"

#define AGAIN_US (LWS_US_PER_SEC / 2)

static lws_sorted_usec_list_t timer;
static struct lws *watched;
static bool refused;

static void announce(lws_sorted_usec_list_t *unused)
{
	json_t *request =
	    json_pack("{s:s, s:{s:s, s:i, s:s}}", "verb", "web announce", "args", "host",
	              server.host, "port", server.port, "fingerprint", server.fingerprint);
	char *text = json_dumps(request, JSON_COMPACT);
	int fd = text == NULL ? -1 : daemon_connect();
	if (fd >= 0 && control_frame_write(fd, text, strlen(text)) == 0)
		watched = server_watch(fd, NULL);
	if (fd >= 0)
		close(fd);
	free(text);
	json_decref(request);
	if (watched == NULL)
		lws_sul_schedule(server.context, 0, &timer, announce, AGAIN_US);
}

void announce_start(void)
{
	announce(&timer);
}

/* The daemon answers only to refuse, or when it stops. */
static void read_answer(int fd)
{
	static const char denied[] = "\"permission_denied\"";
	char answer[1024];
	ssize_t size = read(fd, answer, sizeof answer);
	if (refused || size <= 0 || memmem(answer, (size_t)size, denied, strlen(denied)) == NULL)
		return;
	refused = true;
	fputs(
	    "essaim-web: 'essaim web' will not show this server, because the daemon does not know "
	    "its account as " WEB_ACCOUNT "\n",
	    stderr);
}

bool announce_callback(struct lws *wsi, enum lws_callback_reasons reason, int *out_result)
{
	if (wsi != watched)
		return false;
	if (reason == LWS_CALLBACK_RAW_RX_FILE) {
		read_answer(lws_get_socket_fd(wsi));
		*out_result = -1;
	} else if (reason == LWS_CALLBACK_RAW_CLOSE_FILE) {
		watched = NULL;
		lws_sul_schedule(server.context, 0, &timer, announce,
		                 refused ? 20 * AGAIN_US : AGAIN_US);
	}
	return true;
}
