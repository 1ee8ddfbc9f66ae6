#include "node/upkeep/config_tags.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/tags.h"
#include "node/body_clock.h"
#include "node/rounds.h"
#include "proto/text/text.h"

#define LOOK_MS 1000
#define QUICK_ATTEMPTS 10
#define SLOW_LOOK_MS 60000

struct config_tags {
	struct body *body;
	uint32_t attempts;
};

static uint32_t look(void *context)
{
	struct config_tags *t = context;
	struct body *body = t->body;
	struct status_view status;
	struct now now;
	body_clock_read(&now);
	gossip_status(body->gossip, &now, &status);
	if (!status.master_known || !gossip_caught_up(body->gossip))
		return LOOK_MS;
	struct bytes wanted = tag_set_bytes(&body->config.tags);
	struct bytes known = gossip_configured_tags(body->gossip, status.self);
	if (wanted.size == known.size && memcmp(wanted.data, known.data, known.size) == 0)
		return 0;
	if (++t->attempts == QUICK_ATTEMPTS)
		journal_say(LEVEL_warning,
		            "the tags of essaim.conf are not in effect yet: every member must run "
		            "this version, and a node's tags must not exceed %d bytes",
		            TAG_SET_MAX);
	struct command command = {.kind = COMMAND_MEMBER_TAGS,
	                          .subject = status.self,
	                          .key = text_bytes(TAGS_FROM_FILE),
	                          .value = wanted,
	                          .who = text_bytes("essaim.conf")};
	body_step(body, &(struct input){
			    .kind = INPUT_REQUEST,
			    .request = {.command = &command, .patience = LOOK_MS * MILLISECOND}});
	return t->attempts < QUICK_ATTEMPTS ? LOOK_MS : SLOW_LOOK_MS;
}

struct config_tags *config_tags_create(struct body *body)
{
	struct config_tags *t = calloc(1, sizeof *t);
	if (t == NULL || !rounds_join(body->rounds, LOOK_MS, look, t)) {
		free(t);
		return NULL;
	}
	t->body = body;
	return t;
}
