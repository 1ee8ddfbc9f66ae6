/*
 * requests.h: the handlers of `user`, `api-token`, `web` and /v1/session.
 */
#ifndef ESSAIM_ACCESS_REQUESTS_H
#define ESSAIM_ACCESS_REQUESTS_H

#include "node/access/caller.h"
#include "node/access/password_worker.h"
#include "node/control/control_verbs.h"

verb_run verb_user_list, verb_user_add, verb_user_set, verb_user_remove;
verb_run verb_api_token_list, verb_api_token_create, verb_api_token_set, verb_api_token_revoke;
verb_run verb_session_create, verb_session_show, verb_session_delete, verb_session_password;
verb_run verb_session_totp_secret, verb_session_totp;
verb_run verb_web_show, verb_web_login, verb_web_logout, verb_web_announce;

/* Gives the caller's own user the password in client->args. */
void account_change_own_password(struct client *client);

#define LOGIN_FAILED "the log-in failed"
#define LOGIN_OVERTAKEN "the account was changed or logged out at the same time; try again"

/* Hashes the password, unless there were too many wrong ones. `done` calls the next function. */
void session_check_password(struct client *client, const char *name, const char *password,
                            password_hashed *done);
bool session_password_is_right(struct client *client, const struct password_hash *given,
                               struct caller *out_caller);
/* Checks the code in client->args for client->caller, whose password was right, and logs it in. */
void totp_log_in(struct client *client);
/* Answers with a new session for client->caller. */
void session_begin(struct client *client);
/* For the log. */
const char *session_address(const struct client *client);

#endif
