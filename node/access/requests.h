/*
 * requests.h: the handlers of `user`, `api-token`, `web` and /v1/session.
 */
#ifndef ESSAIM_ACCESS_REQUESTS_H
#define ESSAIM_ACCESS_REQUESTS_H

#include "node/access/caller.h"
#include "node/control/control_verbs.h"

verb_run verb_user_list, verb_user_add, verb_user_set, verb_user_remove;
verb_run verb_api_token_list, verb_api_token_create, verb_api_token_set, verb_api_token_revoke;
verb_run verb_session_create, verb_session_show, verb_session_delete, verb_session_password;
verb_run verb_web_show, verb_web_login, verb_web_logout, verb_web_announce;

/* Gives the caller's own user the password in client->args. */
void account_change_own_password(struct client *client);

#endif
