/*
 * password_worker.h: hashes passwords in a thread, one at a time, so that log-ins neither stall the
 * event loop nor add up their memory.
 */
#ifndef ESSAIM_PASSWORD_WORKER_H
#define ESSAIM_PASSWORD_WORKER_H

#include "node/body.h"
#include "proto/crypto/password.h"

struct client;
struct password_worker;

/* Gets the terms with the computed hash. It is not called if the client has gone. */
typedef void password_hashed(struct client *client, const struct password_hash *result);

/* NULL: out of resources. */
struct password_worker *password_worker_create(struct body *body);
void password_worker_destroy(struct password_worker *worker);

/* `terms` NULL: a new salt and today's costs. Refuses the client if too many are waiting. */
void password_worker_hash(struct password_worker *worker, struct client *client,
                          const char *password, const struct password_hash *terms,
                          password_hashed *done);

#endif
