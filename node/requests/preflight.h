/*
 * preflight.h: below PREFLIGHT_LEVEL the master may be one that asks no hosts. The node that gets a
 * command then runs the checks of actions/engine/preflight.h itself, before it sends the request.
 */
#ifndef ESSAIM_PREFLIGHT_H
#define ESSAIM_PREFLIGHT_H

#include "node/control/control_client.h"
#include "proto/engine_words.h"

typedef void preflight_passed(struct client *client, struct engine_request *request);

/* Either refuses the client or calls `passed`, at once or later. */
void preflight_locally(struct client *client, struct engine_request *request,
                       preflight_passed *passed);

/* requests_engine.c */
/* It also sets the client's cause. */
enum error_code code_of_refusal(struct client *client, const struct engine_answer *a);

#endif
