/*
 * tunnel_words.h: what the two ends of a tunnel say to each other (node/net/tunnel.h says what it is for).
 *
 *     OPEN{words} --> PIECE{bytes} <--> PIECE{bytes} … <--> CLOSED{why}
 *                     TAKEN: nothing but how much has come to its end; also said when nothing else is
 *
 * decode refuses what is outside of these limits; decode(encode(x)) == x.
 */
#ifndef ESSAIM_TUNNEL_WORDS_H
#define ESSAIM_TUNNEL_WORDS_H

#include "proto/cause.h"
#include "proto/codec/codec.h"

#define TUNNEL_PIECE_MAX 16384
#define TUNNEL_BYTES_MAX (TUNNEL_PIECE_MAX + 256)

enum tunnel_step { TUNNEL_OPEN = 1, TUNNEL_PIECE = 2, TUNNEL_TAKEN = 3, TUNNEL_CLOSED = 4 };

struct tunnel_message {
	uint64_t number; /* its opener's name for it */
	bool opener;     /* said by who opened it */
	enum tunnel_step step;
	uint64_t order;  /* counts what this end says, from 1: a gap means that something was lost */
	uint64_t taken;  /* bytes that have left this end of the tunnel so far */
	struct bytes bytes; /* OPEN: words, each ended by NUL; PIECE: what goes through; CLOSED: a sentence, or nothing */
	enum refusal_cause cause;
};

size_t tunnel_message_encode(const struct tunnel_message *in, uint8_t *out, size_t capacity);
bool tunnel_message_decode(struct bytes in, struct arena *arena, struct tunnel_message *out);

#endif
