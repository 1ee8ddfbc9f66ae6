/*
 * host_keys.h: the ssh host keys that members said were theirs (their fact `host`), kept when they are
 * gone and their facts with them: `node add` knows a machine again by them.
 *
 * Invariants
 *   1. One key a member: its last word.
 *   2. Bounded: where there is no room near its place, the newer takes the place of another. In memory
 *      only: a restarted daemon knows what the members say then.
 */
#ifndef ESSAIM_HOST_KEYS_H
#define ESSAIM_HOST_KEYS_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "proto/words.h"

#define SSH_KEY_SIZE 32 /* Ed25519 */

struct host_keys;

struct host_keys *host_keys_create(void);
void host_keys_destroy(struct host_keys *keys);

void host_keys_note(struct host_keys *keys, node_id owner, const uint8_t key[SSH_KEY_SIZE]);
/* NULL: it never said one, or it is forgotten. Until the next note. */
const uint8_t *host_keys_find(const struct host_keys *keys, node_id owner);

/* The line of a public key, as known_hosts has it: "ssh-ed25519 AAAA...". */
json_t *host_key_line(const uint8_t key[SSH_KEY_SIZE]);

#endif
