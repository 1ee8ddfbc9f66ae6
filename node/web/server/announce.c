/*
 * announce.c: keeps one request open at the daemon, so that `essaim web` and the doctor know this
 * server's address and certificate.
 */
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "node/web/server/server.h"

static const struct timeval after_failure = {0, 500000}, after_refusal = {10, 0};

static struct event *timer, *changed;
static struct link *announcement;
static bool refused;

static char *request_text(void)
{
	const struct certificate *c = &server.certificate;
	json_t *request = json_pack(
	    "{s:s, s:{s:s, s:i, s:s, s:I, s:I, s:o*}}", "verb", "web announce", "args", "host",
	    server.host, "port", server.port, "fingerprint", c->fingerprint, "valid_from",
	    (json_int_t)c->valid_from, "valid_until", (json_int_t)c->valid_until, "reload_error",
	    c->failure.text[0] != '\0' ? json_string(c->failure.text) : NULL);
	char *text = json_dumps(request, JSON_COMPACT);
	json_decref(request);
	return text;
}

void announce_again(void)
{
	struct link *old = announcement;
	announcement = link_connect(server.socket, changed);
	if (announcement != NULL && frame_add(announcement->out, request_text()))
		link_update(announcement);
	else
		event_add(timer, &after_failure);
	link_close(&old);
}

static void on_timer(evutil_socket_t none, short what, void *context)
{
	announce_again();
	if (announcement == NULL)
		listener_drop_proxies();
}

/* A daemon that has refused the announcement still serves requests. */
bool announce_reaches_daemon(void)
{
	struct link *probe = announcement == NULL ? link_connect(server.socket, changed) : NULL;
	bool reached = announcement != NULL || probe != NULL;
	link_close(&probe);
	return reached;
}

/* The daemon answers only to refuse, or when it stops. */
static void on_changed(evutil_socket_t none, short what, void *context)
{
	static const char denied[] = "\"permission_denied\"";
	if (announcement == NULL || !announcement->ended)
		return;
	if (!refused && evbuffer_search(announcement->in, denied, strlen(denied), NULL).pos >= 0) {
		refused = true;
		fputs("essaim-web: 'essaim web' will not show this server, because the daemon "
		      "does not know its account as " WEB_ACCOUNT "\n",
		      stderr);
	}
	link_close(&announcement);
	event_add(timer, refused ? &after_refusal : &after_failure);
}

bool announce_start(void)
{
	timer = evtimer_new(server.base, on_timer, NULL);
	changed = event_new(server.base, -1, 0, on_changed, NULL);
	return timer != NULL && changed != NULL && event_add(timer, &(struct timeval){0, 0}) == 0;
}

void announce_stop(void)
{
	link_close(&announcement);
	event_free(timer);
	event_free(changed);
}
