/*
 * tags.h: the members' tags, which are rows of the ledger in the format of proto/records/tag.h.
 *
 *     'n' + name   the member's tags
 *     'c' + name   the tags that its essaim.conf had when it last reported them
 *
 * A node applies only the difference between its file and the second row, so a restart does not
 * undo `node set`. The rows are keyed by name: they outlive a change of key, and a node that joins
 * again after a restore or a seizure finds its tags. Leaving and removal delete them.
 *
 * Returned bytes are valid until the next step.
 */
#ifndef ESSAIM_TAGS_H
#define ESSAIM_TAGS_H

#include "gossip/gossip.h"
#include "proto/records/tag.h"

/* As the key of COMMAND_MEMBER_TAGS: the value is the file's whole set, not a list of changes. */
#define TAGS_FROM_FILE "file"

/* Empty for a node that is not a member. Reachability does not matter. */
struct bytes gossip_tags(const struct gossip *g, node_id node);
struct bytes gossip_configured_tags(const struct gossip *g, node_id node);
bool gossip_tag(const struct gossip *g, node_id node, const char *key, struct bytes *out);

/* The rest is for the core. False if the tags are not legal or do not fit; nothing is changed then.
 */
bool tags_apply(struct gossip *g, struct bytes name, const struct command *c);
bool tags_restore(struct gossip *g, struct bytes name, struct bytes tags);
/* An empty `to` deletes the rows. */
void tags_move(struct gossip *g, struct bytes from, struct bytes to);

#endif
