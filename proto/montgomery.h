/*
 * montgomery.h: an Ed25519 public key as the X25519 key of the same pair (RFC 7748, section 4.1).
 *
 * libsodium's crypto_sign_ed25519_pk_to_curve25519 says the same, and also proves that the point lies in the main
 * subgroup, for twenty times the price: too much where a swarm comes up and each converts the key of every other. For
 * a pair key it is not needed. X25519 takes a multiple of eight of the point, in which a part outside of the subgroup
 * vanishes; and each member signed with its key when it joined, which no key of small order can. Streams, of which
 * there are few, still ask libsodium (handshake.c).
 */
#ifndef ESSAIM_MONTGOMERY_H
#define ESSAIM_MONTGOMERY_H

#include <stdbool.h>

#include "proto/words.h"

/* Writes 32 bytes, little endian. False: the key is no point of the curve, or one that has no such form. */
bool montgomery_of(const struct node_key *key, uint8_t out[NODE_KEY_SIZE]);

#endif
