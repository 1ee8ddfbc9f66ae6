#include "node/upkeep/kept_expiry.h"

#include <string.h>

#include "actions/vm/history/interruption.h"
#include "actions/vm/history/kept_stand_in.h"
#include "node/body_clock.h"
#include "node/rounds.h"
#include "node/runner/engine_body.h"
#include "node/upkeep/vm_ask.h"

#define LOOK_EVERY_MS 3000
#define FIRST_RETRY (10 * SECOND)
#define RETRY_AFTER (3600 * SECOND) /* each failed attempt is an entry of the audit log */
#define ATTEMPTS_MAX 256            /* within that time */

static struct attempt {
	char tag[VOLUME_TAG_MAX + 1];
	instant until;
	duration pause;
} attempts[ATTEMPTS_MAX];

/* The record's entry, or else the one whose pause ends first. */
static struct attempt *attempt_for(const struct disk_list *kept)
{
	struct attempt *chosen = attempts;
	for (struct attempt *attempt = attempts; attempt < attempts + ATTEMPTS_MAX; attempt++) {
		if (strcmp(chosen->tag, kept->tag) != 0 &&
		    (strcmp(attempt->tag, kept->tag) == 0 || attempt->until < chosen->until))
			chosen = attempt;
	}
	return chosen;
}

/* A snapshot's remnant is due when its host has just booted, so its first pauses are shorter. */
static bool may_attempt(const struct disk_list *kept, instant now)
{
	struct attempt *chosen = attempt_for(kept);
	if (chosen->until > now)
		return false;
	duration pause = strcmp(chosen->tag, kept->tag) == 0 ? 2 * chosen->pause : FIRST_RETRY;
	say(chosen->tag, sizeof chosen->tag, "%s", kept->tag);
	chosen->pause = is_snapshot(kept) && pause < RETRY_AFTER ? pause : RETRY_AFTER;
	chosen->until = now + chosen->pause;
	return true;
}

static void request_deletion(struct body *body, const struct disk_list *kept)
{
	const duration patience = LOOK_EVERY_MS * MILLISECOND;
	struct arguments arguments = {0};
	if (is_snapshot(kept)) {
		arguments_add(&arguments, "name", kept->owner);
		arguments_add(&arguments, "snapshot", kept->tag);
		vm_ask_operation(body, "vm", "remove-snapshot", &arguments, patience);
		return;
	}
	arguments_add(&arguments, "volume", kept->tag);
	arguments_add(&arguments, "expired", "yes");
	if (kept->interrupted)
		arguments_add(&arguments, "forget", "yes");
	vm_ask_operation(body, "volume", "confirm", &arguments, patience);
}

static bool is_due(const struct engine_view *view, const struct disk_list *kept,
                   const void *context)
{
	const struct now *now = context;
	return kept_has_expired(view, kept, kept_lifetime(view), now->wall) &&
	       attempt_for(kept)->until <= now->boot &&
	       (is_snapshot(kept) || kept_can_expire(view, kept));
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
	for (uint32_t cursor = 0; kept_next_interrupted(view, "", &cursor, &kept);) {
		if (revert_record_is_obsolete(view, &kept) && may_attempt(&kept, now.boot)) {
			request_deletion(body, &kept);
			return LOOK_EVERY_MS;
		}
	}
	kept.tag[0] = '\0';
	if (kept_next_wanted(view, is_due, &now, &kept) && may_attempt(&kept, now.boot))
		request_deletion(body, &kept);
	return LOOK_EVERY_MS;
}

bool kept_expiry_start(struct body *body)
{
	return rounds_join(body->rounds, LOOK_EVERY_MS, look, body);
}
