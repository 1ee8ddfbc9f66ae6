/*
 * ok_to_stop.h: `node ok-to-stop` collects the evidence for actions/vm/maintenance/stop_check.h.
 *
 *     catch up with the master --> ask the node, the voters and its DRBD peers at once --> decide
 */
#ifndef ESSAIM_OK_TO_STOP_H
#define ESSAIM_OK_TO_STOP_H

#include <jansson.h>

#define OK_TO_STOP_WORD "ok-to-stop"

struct body;
struct client;

void verb_node_ok_to_stop(struct client *client, const json_t *args);
/* This daemon's answer to a member that checks the node `name`. */
json_t *ok_to_stop_answer(const struct body *body, const char *name);

#endif
