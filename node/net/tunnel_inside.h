/*
 * tunnel_inside.h: what the files of tunnel.h share: tunnel.c (one tunnel), tunnel_far.c (a helper at its end),
 * tunnels.c (all of them).
 *
 *     the opener's:  told? --open--> waits for its near end --attach--> goes both ways --> over
 *     the helper's:  helper runs --line_ended, job_ended, all was said--> over
 */
#ifndef ESSAIM_TUNNEL_INSIDE_H
#define ESSAIM_TUNNEL_INSIDE_H

#include "node/net/tunnel.h"
#include "proto/records/vm.h"
#include "proto/tunnel_words.h"

struct piece {
	STAILQ_ENTRY(piece) link;
	node_id from;
	size_t size;
	uint8_t bytes[];
};

struct tunnel {
	TAILQ_ENTRY(tunnel) link;
	struct tunnels *all;
	node_id peer;
	uint64_t number;
	bool opener;
	struct bufferevent *near;
	uint64_t sent, taken_there;      /* bytes into it, and out of it at the other end */
	uint64_t got, taken, taken_said; /* bytes out of it here */
	uint64_t order, heard;
	instant began, heard_at, used_at;
	bool over; /* the other end is closed: what is left here is ended */
	char why[ERROR_TEXT_SIZE];
	enum refusal_cause cause;
	/* its opener's */
	tunnel_told *told; /* NULL: it was */
	uint64_t client;
	void *holder; /* owned; may be NULL */
	bool collects, text;
	struct evbuffer *said; /* before there is a near end */
	/* the helper's */
	uint64_t job;
	bool line_ended, job_ended;
	bool lists_files;
	char console[8 + VM_UUID_TEXT]; /* "serial UUID", "vnc UUID"; "": it is none */
};

struct tunnels {
	struct body *body;
	struct event *deliver;
	TAILQ_HEAD(, tunnel) list;
	STAILQ_HEAD(, piece) queue; /* not taken yet */
	uint64_t last;
	enum refusal_cause told_cause;
};

/* tunnels.c */
instant tunnel_now(void);
/* A message to that node's body, which may be this one. */
void tunnels_put(struct tunnels *ts, node_id to, const struct tunnel_message *m);
struct tunnel *tunnel_create(struct tunnels *ts, node_id peer, uint64_t number, bool opener);
void tunnel_free(struct tunnel *t);

/* tunnel.c */
void tunnel_say(struct tunnel *t, enum tunnel_step step, struct bytes bytes);
void tunnel_say_closed(struct tunnel *t, const char *why);
/* This end's own decision; the tunnel may be freed. */
void tunnel_end(struct tunnel *t, const char *why);
/* The next message of the other end; the tunnel may be freed. */
void tunnel_hear(struct tunnel *t, const struct tunnel_message *m);
bool tunnel_take_near(struct tunnel *t, int fd);

/* tunnel_far.c */
void tunnel_accept(struct tunnels *ts, node_id from, const struct tunnel_message *m);
/* Frees it if its helper has ended, and all it said is on its way. */
void tunnel_settle(struct tunnel *t);

#endif
