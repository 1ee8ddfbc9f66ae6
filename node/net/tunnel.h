/*
 * tunnel.h: a helper of another node's hand, at the end of a line from here: consoles, and questions that only the
 * libvirt of that node can answer.
 *
 *     near end: a client's socket, or nothing but memory     far end: essaim-virt WORD …, with a socket as stdin and stdout
 *
 *         client --- tunnel ====== the cluster's own streams (tunnel_words.h) ====== tunnel --- essaim-virt
 *
 *     tunnel_ask   --> all it said, once: when it ended
 *     tunnel_open  --> its first byte is there: it is open --tunnel_attach--> bytes go both ways --> either side ends
 *
 * Invariants
 *   1. Only members get here, and only the words of PROGRAM_VIRT_LINE: none of them changes anything but by a
 *      console's keys, or by a command in a container.
 *   2. At most WINDOW bytes of each direction are under way: a tunnel neither fills the memory nor keeps a stream from
 *      the cluster's own talk for long.
 *   3. A piece that was lost, a node that is silent and a tunnel that nobody has used for a while end it, with a sentence.
 *   4. It holds no lock and is no operation: a machine with an open console can be stopped and moved.
 *   5. A client is known by its number, never by a pointer: it may be gone when the answer comes.
 */
#ifndef ESSAIM_TUNNEL_H
#define ESSAIM_TUNNEL_H

#include "node/body.h"

struct tunnel;
struct tunnels;

/* NULL: no memory. */
struct tunnels *tunnels_create(struct body *body);
void tunnels_destroy(struct tunnels *tunnels);

/* A piece from another node's body. Nothing is done before the mind's step is over. */
void tunnels_message(struct tunnels *tunnels, node_id from, struct bytes bytes);

/*
 * Of tunnel_ask: `said` is all of it, `why` is "" if it ended well. Of tunnel_open: `tunnel` is open (attach or drop
 * it now); or it is NULL, and `why` says why it never was. `client`: as given. Called from the loop, once.
 */
typedef void tunnel_told(struct body *body, uint64_t client, struct tunnel *tunnel, struct bytes said, const char *why);
/* During that call: the cause that belongs to `why`. */
enum refusal_cause tunnels_told_cause(const struct tunnels *tunnels);

#define TUNNEL_SAID_MAX (512 * 1024) /* the usage of VMS_MAX guests */

/* `words`: what follows essaim-virt. `to` may be this node itself. False: no memory, or too many are open. */
bool tunnel_ask(struct tunnels *tunnels, node_id to, const char *const *words, uint32_t count, tunnel_told *told,
                uint64_t client);
bool tunnel_open(struct tunnels *tunnels, node_id to, const char *const *words, uint32_t count, tunnel_told *told,
                 uint64_t client);

/* `fd`, a stream socket, is the near end from now on, and the tunnel's own. `text`: a last sentence may be written to it. */
void tunnel_attach(struct tunnel *tunnel, int fd, bool text);
void tunnel_drop(struct tunnel *tunnel);

/* As the third word for a console: its present client is disconnected. */
#define CONSOLE_TAKE_OVER "take-over"

/* `holder` describes whose permission keeps it open. The tunnel frees it. */
void tunnel_set_holder(struct tunnel *tunnel, void *holder);
/* Ends each tunnel with a holder for which `why_ends` gives a reason. Returns how many stay open. */
size_t tunnels_review(struct tunnels *tunnels, const char *(*why_ends)(struct body *, const void *holder));

#endif
