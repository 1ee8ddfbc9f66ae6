#include "node/net/tunnel_inside.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "node/runner/hand_client.h"

#define WINDOW (4 * TUNNEL_PIECE_MAX)

/* ---- talking to the other end ---- */

void tunnel_say(struct tunnel *t, enum tunnel_step step, struct bytes bytes)
{
	t->taken_said = t->taken;
	tunnels_put(t->all, t->peer, &(struct tunnel_message){.number = t->number, .opener = t->opener, .step = step,
	                                                      .order = ++t->order, .taken = t->taken, .bytes = bytes, .cause = t->cause});
}

void tunnel_say_closed(struct tunnel *t, const char *why)
{
	tunnel_say(t, TUNNEL_CLOSED, (struct bytes){(const uint8_t *)why, strlen(why)});
}

/* ---- the end ---- */

static void tell(struct tunnel *t, struct tunnel *open, const char *why)
{
	tunnel_told *told = t->told;
	size_t size = evbuffer_get_length(t->said);
	struct bytes said = {size > 0 ? evbuffer_pullup(t->said, -1) : (const uint8_t *)"", size};
	t->told = NULL;
	t->all->told_cause = t->cause;
	told(t->all->body, t->client, open, said, why);
}

enum refusal_cause tunnels_told_cause(const struct tunnels *ts)
{
	return ts->told_cause;
}

static void end_helper(struct tunnel *t)
{
	if (t->near != NULL)
		bufferevent_free(t->near); /* the helper sees it, and ends; if not, it is made to */
	t->near = NULL;
	hand_cancel(t->all->body->hand, t->job);
	if (t->job_ended)
		tunnel_free(t);
}

/* What was said last still gets to the client. */
static void end_near(struct tunnel *t)
{
	if (t->text && t->why[0] != '\0')
		evbuffer_add_printf(bufferevent_get_output(t->near), "\r\n[%s]\r\n", t->why);
	if (evbuffer_get_length(bufferevent_get_output(t->near)) == 0)
		tunnel_free(t);
}

/* The other end is closed. */
static void end_here(struct tunnel *t, const char *why)
{
	t->over = true;
	snprintf(t->why, sizeof t->why, "%s", why);
	if (!t->opener) {
		end_helper(t);
	} else if (t->told != NULL) {
		tell(t, NULL, t->collects || why[0] != '\0' ? why : "the connection closed immediately");
		tunnel_free(t);
	} else if (t->near != NULL) {
		end_near(t);
	} /* else its client is about to come, or to drop it */
}

void tunnel_end(struct tunnel *t, const char *why)
{
	tunnel_say_closed(t, why);
	end_here(t, why);
}

void tunnel_drop(struct tunnel *t)
{
	tunnel_say_closed(t, "");
	tunnel_free(t);
}

/* ---- the near end ---- */

static void pump(struct tunnel *t)
{
	struct evbuffer *in = bufferevent_get_input(t->near);
	uint8_t piece[TUNNEL_PIECE_MAX];
	size_t size, room;
	while ((size = evbuffer_get_length(in)) > 0 && (room = WINDOW - (size_t)(t->sent - t->taken_there)) > 0) {
		size = size < room ? size : room;
		size = size < sizeof piece ? size : sizeof piece;
		evbuffer_remove(in, piece, size);
		t->sent += size;
		t->used_at = tunnel_now();
		tunnel_say(t, TUNNEL_PIECE, (struct bytes){piece, size});
	}
}

static void on_near_said(struct bufferevent *near, void *context)
{
	pump(context);
}

static void on_near_took(struct bufferevent *near, void *context)
{
	struct tunnel *t = context;
	t->taken = t->got;
	if (t->over)
		tunnel_free(t);
	else if (t->taken - t->taken_said >= WINDOW / 4)
		tunnel_say(t, TUNNEL_TAKEN, (struct bytes){NULL, 0});
}

static void on_near_ended(struct bufferevent *near, short what, void *context)
{
	struct tunnel *t = context;
	if (!t->opener && (what & BEV_EVENT_WRITING) != 0)
		return; /* it listens no more; what it said may still be there */
	if (t->opener) {
		if (!t->over)
			tunnel_say_closed(t, "");
		tunnel_free(t);
		return;
	}
	t->line_ended = true;
	tunnel_settle(t);
}

bool tunnel_take_near(struct tunnel *t, int fd)
{
	evutil_make_socket_nonblocking(fd);
	t->near = bufferevent_socket_new(t->all->body->base, fd, BEV_OPT_CLOSE_ON_FREE);
	if (t->near == NULL) {
		close(fd);
		return false;
	}
	bufferevent_setcb(t->near, on_near_said, on_near_took, on_near_ended, t);
	bufferevent_setwatermark(t->near, EV_READ, 0, TUNNEL_PIECE_MAX); /* what does not get on is left in the socket */
	bufferevent_enable(t->near, EV_READ | EV_WRITE);
	return true;
}

void tunnel_attach(struct tunnel *t, int fd, bool text)
{
	t->text = text;
	if (!tunnel_take_near(t, fd)) {
		tunnel_drop(t);
		return;
	}
	bufferevent_write_buffer(t->near, t->said);
	if (t->over)
		end_near(t);
}

/* ---- what comes through ---- */

static void take_piece(struct tunnel *t, struct bytes piece)
{
	t->got += piece.size;
	t->used_at = t->heard_at;
	if (t->near != NULL) {
		bufferevent_write(t->near, piece.data, piece.size);
		return;
	}
	if (t->said == NULL)
		return; /* its helper has ended */
	evbuffer_add(t->said, piece.data, piece.size);
	if (evbuffer_get_length(t->said) > TUNNEL_SAID_MAX) {
		tunnel_end(t, "the answer is too long");
		return;
	}
	if (t->collects) {
		t->taken = t->got;
		if (t->taken - t->taken_said >= WINDOW / 4)
			tunnel_say(t, TUNNEL_TAKEN, (struct bytes){NULL, 0});
	} else if (t->told != NULL) {
		evbuffer_drain(t->said, 1); /* the '+' that says that it is open */
		tell(t, t, "");
	}
}

static void take_closed(struct tunnel *t, struct bytes why)
{
	char text[sizeof t->why];
	snprintf(text, sizeof text, "%.*s", (int)why.size, why.size > 0 ? (const char *)why.data : "");
	end_here(t, text);
}

void tunnel_hear(struct tunnel *t, const struct tunnel_message *m)
{
	bool opener = t->opener;
	t->heard_at = tunnel_now();
	/* Without a reason it means success, which needs every piece before it. */
	if (m->step == TUNNEL_CLOSED && (m->bytes.size > 0 || m->order == t->heard + 1)) {
		t->cause = m->cause;
		take_closed(t, m->bytes);
		return;
	}
	if (m->order != t->heard + 1 || m->taken > t->sent || m->taken < t->taken_there) {
		tunnel_end(t, "data was lost between the nodes");
		return;
	}
	t->heard = m->order;
	t->taken_there = m->taken;
	if (t->near != NULL)
		pump(t);
	if (m->step == TUNNEL_PIECE)
		take_piece(t, m->bytes);
	if (!opener)
		tunnel_settle(t);
}
