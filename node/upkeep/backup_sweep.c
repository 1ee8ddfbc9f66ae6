#include "node/upkeep/backup_sweep.h"

#include <glob.h>
#include <string.h>

#include "actions/backup/verb_backup.h"
#include "actions/programs.h"
#include "node/body_clock.h"
#include "node/journal.h"
#include "node/rounds.h"
#include "node/runner/engine_body.h"
#include "node/runner/hand_client.h"
#include "proto/text/text.h"

#define LOOK_EVERY_MS 5000
#define RETRY_AFTER (300 * SECOND)

static instant next_attempt;

static bool has_marks(void)
{
	glob_t found;
	if (glob(BACKUP_MARKS "/*", GLOB_NOSORT, NULL, &found) != 0)
		return false;
	globfree(&found);
	return true;
}

static bool backup_is_running(const struct engine_view *view, node_id self)
{
	struct registry_row row;
	for (uint32_t cursor = 0;
	     view->next_row(view->context, REGISTRY_OPERATION, &cursor, &row);) {
		const struct operation_row *open = row.operation;
		if (strcmp(open->noun, "backup") == 0 && strcmp(open->verb, "run") == 0 &&
		    open->state != OPERATION_QUEUED && open->target_count > 0 &&
		    view_known_as(view, open->targets[0]) == self)
			return true;
	}
	return false;
}

static void on_done(void *context, const struct hand_result *result)
{
	const char *why =
	    result->error.size > 0 ? (const char *)result->error.data : result->sentence;
	if (result->outcome == HAND_EXITED && result->code == 0)
		next_attempt = 0;
	else
		journal_say(LEVEL_warning, "cannot clean up after a backup: %.*s",
		            (int)strcspn(why, "\n"), why);
}

/* Without a master, the ledger may lack an operation that is open. */
static uint32_t look(void *context)
{
	struct body *body = context;
	struct status_view status;
	struct now now;
	body_clock_read(&now);
	if (now.boot < next_attempt || !has_marks())
		return LOOK_EVERY_MS;
	gossip_status(body->gossip, &now, &status);
	if (!status.master_known || backup_is_running(engine_body_view(body->engine, &now),
	                                              node_key_id(&body->keys.public_key)))
		return LOOK_EVERY_MS;
	struct hand_request order = {.program = PROGRAM_BACKUP_LVM,
	                             .count = 1,
	                             .arguments = (const char *const[]){"sweep"},
	                             .input = text_bytes("{}")};
	next_attempt = now.boot + RETRY_AFTER;
	hand_run(body->hand, &order, on_done, NULL);
	return LOOK_EVERY_MS;
}

bool backup_sweep_start(struct body *body)
{
	return rounds_join(body->rounds, LOOK_EVERY_MS, look, body);
}
