/*
 * host_query.h: asks several hosts one question through tunnels, and collects their JSON. Requests
 * that overlap share one question to a host, so a host that hangs is not asked again and again.
 */
#ifndef ESSAIM_HOST_QUERY_H
#define ESSAIM_HOST_QUERY_H

#include <jansson.h>

#include "node/body.h"

#define HOST_QUERY_PATIENCE (3 * SECOND) /* less than a client waits by default */

/*
 * `answers` has each node that was named: its object, or a string that says why there is none. It
 * is NULL if the daemon is stopping.
 */
typedef void host_query_ready(struct body *body, const json_t *answers, void *context);

/* `word` is static. `nodes` is borrowed: {NAME: the argument, or ""}. `ready` is called once. */
void host_query(struct body *body, const char *word, json_t *nodes, host_query_ready *ready,
                void *context);

struct client;
typedef void host_query_finish(struct client *client, const json_t *answers);

/* The same for a client. `finish` is called only if the client is still there. */
void host_query_for(struct client *client, const char *word, json_t *nodes,
                    host_query_finish *finish);
/* For a word whose answer is not a JSON object. Each answer becomes {"text": TEXT}. */
void host_query_text_for(struct client *client, const char *word, duration patience, json_t *nodes,
                         host_query_finish *finish);

/* Ends all requests. */
void host_queries_stop(void);

#endif
