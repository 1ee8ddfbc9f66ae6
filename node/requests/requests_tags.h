/*
 * requests_tags.h: tags in requests and answers: `node set`, and the filters of `node list`.
 */
#ifndef ESSAIM_REQUESTS_TAGS_H
#define ESSAIM_REQUESTS_TAGS_H

#include "gossip/tags.h"
#include "node/control/control_client.h"

/* {key: value} */
json_t *tags_json(struct bytes tags);

/* Checks "tag" and "state". Refuses the client and returns false if one is malformed. */
bool member_filter_check(struct client *client, const json_t *args);
/* Whether the member has all of the tags and one of the states. */
bool member_filter_matches(const struct gossip *g, const struct member_view *member,
                           const json_t *args);

#endif
