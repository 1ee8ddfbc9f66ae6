/*
 * client_pools.h: which limit a client of the control socket counts against.
 *
 * A connection starts in the pool of its Unix account. A request that waits, or that has a
 * credential, moves to a pool in which each account has a share and admins have a reserve.
 * Waiting therefore takes no room from short requests, and neither takes room from a log-in.
 */
#ifndef ESSAIM_CLIENT_POOLS_H
#define ESSAIM_CLIENT_POOLS_H

#include <jansson.h>

#define CLIENTS_MAX 128 /* of writers and readers together, and again of essaim-web */
#define READERS_MAX 48  /* so that readers cannot shut the administrator out */
#define REMOTE_CLIENTS_MAX 256
#define WAITING_CLIENTS_MAX 1024
#define ALL_CLIENTS_MAX (2 * CLIENTS_MAX + REMOTE_CLIENTS_MAX + WAITING_CLIENTS_MAX)

enum client_pool { POOL_WRITERS, POOL_READERS, POOL_WEB, POOL_REMOTE, POOL_WAITING, CLIENT_POOLS };

struct client;
struct command_row;
struct control;

enum client_pool pool_of_connection(const struct control *control, int fd);
bool pool_takes_connection(const struct control *control, enum client_pool pool);
/* Moves the client to the pool of its request, or refuses it. Call it again once its credential is
 * confirmed. */
bool pool_admit(struct client *client, const struct command_row *command, const json_t *args);
/*
 * For places that are scarcer than those of the pools. Refuses a client with a credential if its
 * account has three quarters of the `limit`. All accounts that are not admins count as one.
 */
bool pool_check_share(struct client *client, bool (*has_place)(const struct client *),
                      unsigned limit, const char *name);

#endif
