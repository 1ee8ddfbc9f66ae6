#include "node/net/tunnel_inside.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>

#include "node/body_clock.h"
#include "node/rounds.h"
#include "proto/text/text.h"

#define BURST 32 /* pieces in one turn of the loop */
#define LOOKS_EVERY 5000 /* ms */
#define SILENT (4 * LOOKS_EVERY * MILLISECOND)
#define ANSWERED (20 * SECOND) /* until then it must be open, or have said all */

instant tunnel_now(void)
{
	struct now now;
	body_clock_read(&now);
	return now.boot;
}

/* ---- talking to the other end ---- */

void tunnels_message(struct tunnels *ts, node_id from, struct bytes bytes)
{
	struct piece *p = ts == NULL ? NULL : malloc(sizeof *p + bytes.size);
	if (p == NULL)
		return; /* as if it was lost: the next one shows it */
	*p = (struct piece){.from = from, .size = bytes.size};
	memcpy(p->bytes, bytes.data, bytes.size);
	STAILQ_INSERT_TAIL(&ts->queue, p, link);
	event_active(ts->deliver, 0, 0);
}

void tunnels_put(struct tunnels *ts, node_id to, const struct tunnel_message *m)
{
	static uint8_t bytes[TUNNEL_BYTES_MAX]; /* one thread */
	struct input input = {.kind = INPUT_ENGINE_SEND, .engine_send = {.to = to, .tunnel = true}};
	input.engine_send.bytes = (struct bytes){bytes, tunnel_message_encode(m, bytes, sizeof bytes)};
	if (to == node_key_id(&ts->body->keys.public_key))
		tunnels_message(ts, to, input.engine_send.bytes);
	else
		body_step(ts->body, &input);
}

void tunnel_free(struct tunnel *t)
{
	TAILQ_REMOVE(&t->all->list, t, link);
	if (t->near != NULL)
		bufferevent_free(t->near);
	if (t->said != NULL)
		evbuffer_free(t->said);
	free(t->holder);
	free(t);
}

struct tunnel *tunnel_create(struct tunnels *ts, node_id peer, uint64_t number, bool opener)
{
	struct tunnel *t = calloc(1, sizeof *t);
	if (t == NULL)
		return NULL;
	*t = (struct tunnel){.all = ts, .peer = peer, .number = number, .opener = opener};
	t->began = t->heard_at = t->used_at = tunnel_now();
	TAILQ_INSERT_TAIL(&ts->list, t, link);
	return t;
}

static struct tunnel *tunnel_of(struct tunnels *ts, node_id peer, uint64_t number, bool opener)
{
	struct tunnel *t;
	TAILQ_FOREACH(t, &ts->list, link) {
		if (t->peer == peer && t->number == number && t->opener == opener && !t->over)
			return t;
	}
	return NULL;
}

/* ---- messages ---- */

static void take(struct tunnels *ts, node_id from, struct bytes bytes)
{
	static _Alignas(16) uint8_t memory[TUNNEL_BYTES_MAX + 1024];
	struct arena arena = {memory, sizeof memory, 0};
	struct tunnel_message m;
	if (!tunnel_message_decode(bytes, &arena, &m))
		return;
	struct tunnel *t = tunnel_of(ts, from, m.number, !m.opener);
	struct tunnel_message unknown = {.number = m.number, .opener = !m.opener, .step = TUNNEL_CLOSED, .order = 1,
	                                 .bytes = text_bytes("the request was lost, or the other daemon has restarted")};
	if (t != NULL)
		tunnel_hear(t, &m);
	else if (m.step == TUNNEL_OPEN && m.opener)
		tunnel_accept(ts, from, &m);
	else if (m.step != TUNNEL_CLOSED)
		tunnels_put(ts, from, &unknown);
}

static void on_deliver(evutil_socket_t none, short what, void *context)
{
	struct tunnels *ts = context;
	struct piece *p;
	for (int i = 0; i < BURST && (p = STAILQ_FIRST(&ts->queue)) != NULL; i++) {
		STAILQ_REMOVE_HEAD(&ts->queue, link);
		take(ts, p->from, (struct bytes){p->bytes, p->size});
		free(p);
	}
	if (!STAILQ_EMPTY(&ts->queue))
		event_active(ts->deliver, 0, 0);
}

/* ---- time ---- */

/* False: it has ended. */
static bool still_good(struct tunnel *t, instant now)
{
	const duration idle = t->all->body->config.console_idle * SECOND;
	char why[sizeof t->why] = "";
	const char *name = gossip_name(t->all->body->gossip, t->peer);
	if (now - t->heard_at > SILENT)
		snprintf(why, sizeof why, "'%s' stopped answering: essaim node show %s", name, name);
	else if (t->told != NULL && now - t->began > ANSWERED)
		snprintf(why, sizeof why, "libvirt on '%s' does not answer: run 'systemctl status libvirtd' there", name);
	else if (t->opener && now - t->used_at > idle)
		snprintf(why, sizeof why, "closed after %lld s of inactivity", (long long)(idle / SECOND));
	if (why[0] == '\0')
		return true;
	t->cause = now - t->heard_at > SILENT ? CAUSE_UNREACHABLE : CAUSE_TIMED_OUT;
	tunnel_end(t, why);
	return false;
}

static uint32_t look(void *context)
{
	struct tunnels *ts = context;
	struct tunnel *t, *next;
	instant now = tunnel_now();
	for (t = TAILQ_FIRST(&ts->list); t != NULL; t = next) {
		next = TAILQ_NEXT(t, link);
		if (!t->over && still_good(t, now))
			tunnel_say(t, TUNNEL_TAKEN, (struct bytes){NULL, 0});
	}
	return LOOKS_EVERY;
}

void tunnel_set_holder(struct tunnel *t, void *holder)
{
	t->holder = holder;
}

size_t tunnels_review(struct tunnels *ts, const char *(*why_ends)(struct body *, const void *holder))
{
	size_t open = 0;
	for (struct tunnel *t = ts == NULL ? NULL : TAILQ_FIRST(&ts->list), *next; t != NULL; t = next) {
		next = TAILQ_NEXT(t, link);
		if (t->holder == NULL || t->over)
			continue;
		const char *why = why_ends(ts->body, t->holder);
		open += why == NULL;
		if (why != NULL)
			tunnel_end(t, why);
	}
	return open;
}

/* ---- opening ---- */

static bool open_one(struct tunnels *ts, node_id to, const char *const *words, uint32_t count, bool collects, tunnel_told *told,
                     uint64_t client)
{
	char text[TUNNEL_PIECE_MAX];
	size_t used = 0;
	for (uint32_t i = 0; i < count; i++) {
		size_t size = strlen(words[i]) + 1;
		if (size > sizeof text - used)
			return false;
		memcpy(text + used, words[i], size);
		used += size;
	}
	struct tunnel *t = tunnel_create(ts, to, ++ts->last, true);
	if (t == NULL)
		return false;
	t->collects = collects;
	t->said = evbuffer_new();
	t->told = told;
	t->client = client;
	if (t->said == NULL) {
		tunnel_free(t);
		return false;
	}
	tunnel_say(t, TUNNEL_OPEN, (struct bytes){(const uint8_t *)text, used});
	return true;
}

bool tunnel_ask(struct tunnels *ts, node_id to, const char *const *words, uint32_t count, tunnel_told *told, uint64_t client)
{
	return open_one(ts, to, words, count, true, told, client);
}

bool tunnel_open(struct tunnels *ts, node_id to, const char *const *words, uint32_t count, tunnel_told *told, uint64_t client)
{
	return open_one(ts, to, words, count, false, told, client);
}

/* ---- life ---- */

struct tunnels *tunnels_create(struct body *body)
{
	struct tunnels *ts = calloc(1, sizeof *ts);
	if (ts == NULL)
		return NULL;
	ts->body = body;
	ts->last = (uint64_t)tunnel_now(); /* none of an earlier life of this daemon has it */
	TAILQ_INIT(&ts->list);
	STAILQ_INIT(&ts->queue);
	ts->deliver = event_new(body->base, -1, 0, on_deliver, ts);
	if (ts->deliver != NULL && rounds_join(body->rounds, LOOKS_EVERY, look, ts))
		return ts;
	tunnels_destroy(ts);
	return NULL;
}

void tunnels_destroy(struct tunnels *ts)
{
	struct piece *p;
	if (ts == NULL)
		return;
	while (!TAILQ_EMPTY(&ts->list))
		tunnel_free(TAILQ_FIRST(&ts->list));
	while ((p = STAILQ_FIRST(&ts->queue)) != NULL) {
		STAILQ_REMOVE_HEAD(&ts->queue, link);
		free(p);
	}
	if (ts->deliver != NULL)
		event_free(ts->deliver);
	free(ts);
}
