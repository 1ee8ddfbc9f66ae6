#include "node/upkeep/kept_expiry.h"

#include <string.h>

#include "actions/vm/history/kept_stand_in.h"
#include "node/body_clock.h"
#include "node/rounds.h"
#include "node/runner/engine_body.h"
#include "node/upkeep/vm_ask.h"

#define LOOK_EVERY_MS 3000
#define RETRY_AFTER (3600 * SECOND) /* each failed attempt is an entry of the audit log */
#define ATTEMPTS_MAX 256            /* within that time */

static struct attempt {
	char tag[VOLUME_TAG_MAX + 1];
	instant until;
} attempts[ATTEMPTS_MAX];

static bool may_attempt(const char *tag, instant now)
{
	struct attempt *unused = NULL;
	for (struct attempt *attempt = attempts; attempt < attempts + ATTEMPTS_MAX; attempt++) {
		if (attempt->until <= now)
			unused = attempt;
		else if (strcmp(attempt->tag, tag) == 0)
			return false;
	}
	if (unused == NULL)
		return false;
	say(unused->tag, sizeof unused->tag, "%s", tag);
	unused->until = now + RETRY_AFTER;
	return true;
}

static uint32_t look(void *context)
{
	static struct disk_list kept;
	struct body *body = context;
	struct status_view status;
	struct now now;
	body_clock_read(&now);
	gossip_status(body->gossip, &now, &status);
	if (!status.self_master)
		return LOOK_EVERY_MS;
	const struct engine_view *view = engine_body_view(body->engine, &now);
	for (kept.tag[0] = '\0'; kept_next_in_order(view, &kept);) {
		if (kept_has_expired(view, &kept, kept_lifetime(view), now.wall) &&
		    kept_can_expire(view, &kept) && may_attempt(kept.tag, now.boot)) {
			struct arguments arguments = {0};
			arguments_add(&arguments, "volume", kept.tag);
			arguments_add(&arguments, "expired", "yes");
			vm_ask_operation(body, "volume", "confirm", &arguments,
			                 LOOK_EVERY_MS * MILLISECOND);
			break;
		}
	}
	return LOOK_EVERY_MS;
}

bool kept_expiry_start(struct body *body)
{
	return rounds_join(body->rounds, LOOK_EVERY_MS, look, body);
}
