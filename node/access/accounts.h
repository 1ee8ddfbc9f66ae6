/*
 * accounts.h: reads users and API tokens from this node's copy of the ledger.
 */
#ifndef ESSAIM_ACCESS_ACCOUNTS_H
#define ESSAIM_ACCESS_ACCOUNTS_H

#include "gossip/gossip.h"
#include "proto/error.h"
#include "proto/records/account.h"
#include "proto/records/registry.h"

#define SECRET_SIZE ((size_t)32)
#define SECRET_TEXT_SIZE (2 * SECRET_SIZE + 1)
/* An API token is this prefix, its name, a dot and its secret. */
#define API_TOKEN_PREFIX "essaim-api."

/* Checks the name, and sets only the key, in lower case. Returns 0 or a negative errno. */
int account_name(enum registry_kind kind, const char *name, struct account_id *out,
                 struct error *error);
/* Reads the account of id->key, and completes `id`. */
bool account_find(const struct gossip *g, struct account_id *id, struct account *out);
/* Whether the account still has that version and has not expired. */
bool account_is_current(const struct gossip *g, const struct account_id *id);
bool account_has_expired(const struct account *account);
bool account_same(const struct account_id *a, const struct account_id *b);

/* Makes a random secret. */
void secret_create(char out_text[SECRET_TEXT_SIZE], struct hash *out_hash);
/* False if the text is not a secret. */
bool secret_hash(const char *text, struct hash *out);
bool secret_matches(const struct hash *a, const struct hash *b);

#endif
