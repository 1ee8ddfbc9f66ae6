/*
 * session_store.h: keeps a daemon's sessions, their row in the ledger and their file in step.
 *
 * Invariants
 *   1. The row is written only on the condition that it still has the version that was merged.
 *   2. A row or file of another cluster or generation counts as empty, so neither a restore nor a
 *      seizure can undo a log-out.
 *   3. Log-outs are written before new sessions, which a full ledger refuses.
 *   4. Below LOGIN_LEVEL, sessions exist only in memory.
 */
#ifndef ESSAIM_SESSION_STORE_H
#define ESSAIM_SESSION_STORE_H

#include "node/access/sessions.h"
#include "node/control/control_client.h"

struct session_store;

/* `sessions` must be empty and outlive the store. NULL: out of resources. */
struct session_store *session_store_create(struct body *body, struct web_sessions *sessions);
void session_store_destroy(struct session_store *store);

/* Merges the row if it has changed. False: after a restart, the ledger is still behind the file. */
bool session_store_read(struct session_store *store);
/* Soon stores a change of the sessions, or merges one of the row. Also within a step. */
void session_store_changed(struct session_store *store);
/* Whether the ledger has all log-outs of this node. */
bool session_store_has_logouts(const struct session_store *store);
/* Stores a change, and calls `step` when that is done or has taken too long. */
void session_store_await(struct client *client, client_step *step);

/* The command that records the use of a code. Its value is valid until the next call. */
struct command session_store_code_command(struct session_store *store, const struct code_use *use);
/* Records the use on this node, and in the ledger once there is a master. */
void session_store_note_code(struct session_store *store, const struct code_use *use);

#endif
