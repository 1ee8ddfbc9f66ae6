/*
 * sessions.h: one daemon's knowledge of sessions, one-time links and used TOTP codes, without I/O.
 *
 * A log-in or log-out takes effect here at once, so it needs no master. It reaches the other nodes
 * through one row of the ledger: see session_store.h. Only hashes of secrets are kept.
 *
 * Invariants
 *   1. No row reopens a closed session or gives a session more time.
 *   2. A closed session stays in the row, so that the node that opened it does not add it again.
 *   3. A `web logout` also ends the sessions and links that were not in the row yet.
 */
#ifndef ESSAIM_SESSIONS_H
#define ESSAIM_SESSIONS_H

#include "node/access/accounts.h"
#include "proto/records/session.h"

#define SESSIONS_PER_ACCOUNT 16
#define LINK_LIFE (600 * SECOND)

/* The same on every node, and never 0. */
uint64_t session_number(const struct hash *secret);
/* `session` may be NULL. */
bool session_is_live(const struct web_session *session, instant now);

/*
 * Gives a copy of `terms` a secret and a deadline, and returns its number. At a limit, it displaces
 * one of the same caller, or else of all: one that has ended, or else the oldest.
 */
uint64_t sessions_open(struct web_sessions *s, const struct web_session *terms, instant now,
                       char out_secret[SECRET_TEXT_SIZE]);
/* These also return links and ended sessions. NULL if it is unknown. */
struct web_session *sessions_get(struct web_sessions *s, uint64_t number);
struct web_session *sessions_find(struct web_sessions *s, const struct hash *secret);
struct web_session *session_list_get(struct session_list *list, uint64_t number);

void sessions_close(struct web_sessions *s, uint64_t number);
/* `logout` is a random number, or 0 to leave other nodes alone. */
void sessions_close_all(struct web_sessions *s, uint64_t logout);

/* Takes over a new version of the row, and changes `row` on the way. */
void sessions_merge(struct web_sessions *s, struct session_list *row, uint64_t version);
/*
 * Applies this node's log-outs, deadlines and used codes to the merged row. Returns whether it
 * needs to be written. An expiry alone is a reason only after `delay`.
 */
bool sessions_update_row(struct web_sessions *s, struct session_list *row, instant now,
                         duration delay);
/* Adds this node's new sessions to the row. Returns whether there were any. */
bool sessions_add_to_row(const struct web_sessions *s, struct session_list *row, instant now);

/* The last used step of the user's TOTP, and the failures that count against this version. */
struct code_use sessions_code_use(const struct web_sessions *s, const struct totp *totp,
                                  uint64_t account_version);
/* Keeps the later of the two. Returns whether the list has changed. */
bool session_list_note_code(struct session_list *list, const struct code_use *use);

#endif
