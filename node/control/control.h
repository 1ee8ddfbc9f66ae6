/*
 * control.h: the Unix socket where the command line asks. Framing in control_frame.h, verbs in
 * control_verbs.c. It also speaks HTTP: api_connection.h.
 *
 *     READING --request--> RUNNING --answer--> FINISHING --flushed--> closed
 *                             \--events, kv watch--> FOLLOWING --too slow, or a gap--> FINISHING
 *                             \--cluster restore--> UPLOADING --last frame--> RUNNING
 *     READING --request--> WAITING --the ledger has it, or a second is over--> RUNNING
 *
 * Invariants
 *   1. One request per connection of frames (its verb may want further frames); client_pools.h limits
 *      the connections; each frame must arrive within
 *      REQUEST_LIMIT; what waits to be read by a client is bounded.
 *   2. Everybody may read, but kv values only if `readers` in [kv] allows it.
 *      Only uid 0, our own uid and members of group `essaim` may write; the
 *      kernel says who they are (SO_PEERCRED, SO_PEERGROUPS). For requests with a credential, see node/access/access.h.
 *   3. A client that goes away is reported to the mind (INPUT_ABANDON).
 *   4. Who was told that an operation is over finds it so with the next command: unless that is the master's,
 *      it waits for this node's ledger, which is some milliseconds behind the master's.
 */
#ifndef ESSAIM_CONTROL_H
#define ESSAIM_CONTROL_H

#include "node/body.h"

struct control;

int control_open(struct body *body, struct control **out, struct error *error);

/*
 * A connection of our own making (the web window's), which may only read. Takes `fd` over. False: too
 * many readers.
 */
bool control_attach(struct control *control, int fd);

/* EFFECT_ANSWER, EFFECT_PROGRESS, EFFECT_OUTCOME */
void control_answer(struct control *control, uint64_t client, const struct answer *answer);
void control_progress(struct control *control, const struct effect *effect);
/* EFFECT_ENGINE_PROGRESS */
void control_engine_progress(struct control *control, uint64_t client, struct bytes bytes);
void control_outcome(struct control *control, bool done, struct bytes text);
/* The last operation whose end somebody here was told, and when (boot time); 0: none. */
uint64_t control_told(const struct control *control, instant *out_at);
/* EFFECT_ROW, EFFECT_ROWS */
void control_rows(struct control *control);

/* At the end of the daemon: gives clients what is still queued for them, for at most `patience`. */
void control_drain(struct control *control, duration patience);
void control_close(struct control *control);

#endif
