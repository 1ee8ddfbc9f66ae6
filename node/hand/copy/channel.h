/*
 * channel.h: an encrypted connection between helpers on two nodes of one operation.
 *
 *     helper --channel_open--> its daemon --handshake--> the peer's daemon --far_end--> helper
 *        `------------------------------ the TCP socket -------------------------------'
 *
 * Only programs with `channel` in their row of the program table can use it. One thread may send
 * while another receives. Functions return 0 or a negative errno.
 */
#ifndef ESSAIM_CHANNEL_H
#define ESSAIM_CHANNEL_H

#include <sys/types.h>

#include "node/hand/copy/nbd_filter.h"
#include "proto/crypto/handshake.h"

#define CHANNEL_DATA_MAX ((size_t)256 * 1024)
#define CHANNEL_MESSAGE_MAX (CHANNEL_DATA_MAX + 64) /* with room for a header */
#define CHANNEL_DEAD_SECONDS 15                     /* without an answer from the peer's kernel */

struct channel {
	int fd;
	bool local; /* both ends are on this host, and nothing is encrypted */
	struct stream_keys keys;
	unsigned silence_seconds; /* the longest wait for a message; 0: no limit */
	int send_buffer_bytes;
	uint8_t *sealed_out, *sealed_in, *plain_in;
};

/*
 * Asks `peer`, which may be this node, for the far end called `name`. -EPERM: its helper has
 * refused. Any other failure may pass.
 */
int channel_open(node_id peer, const char *name, struct channel *out, struct error *error);
/* At the far end: takes the connection, which channel_answer must then accept or refuse. */
int channel_take(struct channel *out, struct error *error);
int channel_answer(struct channel *channel, const char *refusal_or_null);

int channel_send(struct channel *channel, struct bytes message);
/* `out` is valid until the next call. */
int channel_receive(struct channel *channel, struct bytes *out);
void channel_close(struct channel *channel);

instant channel_clock(void); /* monotonic */

/* ---- forward.c: Unix sockets through channels ---- */

#define CHANNEL_LISTENERS_MAX 4

struct channel_listener {
	int fd;                   /* a listening socket */
	const char *name;         /* of the far end: `essaim-copy forward PATH` */
	struct nbd_filter filter; /* is used if it has exports, which must be in shared memory */
};

/*
 * Forks a process that gives each accepted connection a channel, in the order of their arrival, and
 * reports failures on stderr. It dies with the caller. Call this before starting threads, and do
 * not call channel_open afterwards. Returns the process ID, or -1.
 */
pid_t channel_forward(node_id peer, const struct channel_listener *listeners, unsigned count);
/*
 * The far end: connects to the socket `path`, which may take ten seconds to appear. `before_write`
 * is told the size of each message for that socket, and may be NULL.
 */
int channel_forward_to(const char *path, void (*before_write)(size_t size), struct error *error);

#endif
