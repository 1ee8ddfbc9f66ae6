/*
 * access.h: checks the credential and the role of each request.
 *
 * A request is remote if essaim-web forwarded it or if it carries a credential. Then the credential
 * alone decides, and the Unix account of the connection gives no rights.
 *
 * Invariants
 *   1. A remote request that needs more than the role viewer runs only after this node has applied
 *      everything that the master had committed when the request arrived. It therefore never runs
 *      with a credential whose revocation had been acknowledged.
 *   2. Without a master, every remote caller is a viewer.
 *   3. A stream or console ends when its credential does.
 *   4. A session that this node does not know is refused as invalid only after it has caught up.
 */
#ifndef ESSAIM_ACCESS_H
#define ESSAIM_ACCESS_H

#include "node/access/password_worker.h"
#include "node/access/session_store.h"
#include "node/control/control_client.h"
#include "proto/rate_limit.h"

struct access {
	struct body *body;
	struct web_sessions *sessions;
	struct session_store *store;
	struct rate_limit failures_by_address, failures_by_user;
	struct password_worker *passwords;
	struct event *review;
	instant master_seen_at; /* boot clock */
};

/* NULL: out of resources. */
struct access *access_create(struct body *body);
void access_destroy(struct access *access);

instant access_now(void);

/* Makes the client remote. `secret` and `address` may be NULL. */
void access_present(struct client *client, const char *secret, const char *address);
/* The caller that an account stands for. */
struct caller access_caller_of(const struct account_id *id, const struct account *account);
struct caller access_session_caller(const struct access *access, const struct web_session *session);
/* Opens a session or a link for the caller, and returns its number. */
uint64_t access_open(struct access *access, enum session_state state, const struct caller *caller,
                     char out_secret[SECRET_TEXT_SIZE]);
bool access_is_valid(const struct access *access, const struct caller *caller);

enum totp_state { TOTP_UNAVAILABLE, TOTP_OFF, TOTP_REQUIRED, TOTP_ON };
enum totp_state access_totp_state(const struct access *access, const struct caller *caller);
/* Why the caller is only a viewer, even with a master; NULL if it has its role. */
const char *access_restriction(const struct access *access, const struct caller *caller);

/* Refuses the client unless it has the command's role. `command` is NULL if there is none. */
bool access_may_use(struct client *client, const struct command_row *command);
/* Refuses the client unless its role allows these arguments. */
bool access_may_ask(struct client *client, const struct command_row *command, const json_t *args);

typedef void access_granted(struct client *client, const struct command_row *command,
                            const json_t *args);
/* Calls `run`, now or later, unless the credential turns out to be revoked. */
void access_confirm(struct client *client, const struct command_row *command, const json_t *args,
                    access_granted *run);

/* Lets the client's console end with its credential. False: out of memory. */
bool access_hold_console(struct client *client, struct tunnel *tunnel, const char *uuid);
/* Soon ends the streams and consoles whose credentials have ended. Also within a step. */
void access_review(struct access *access);
/* For EFFECT_ROW and EFFECT_ROWS. `control` may be NULL. */
void access_rows(struct control *control, const struct effect *effect);

#endif
