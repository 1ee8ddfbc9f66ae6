/*
 * drbd_resume.c: `drbd resume`, which lets frozen I/O continue without a master. It is not an
 * operation, because those need one. The peer is marked as outdated when a master is back.
 */
#include <string.h>

#include "actions/drbd/drbd_call.h"
#include "actions/vm/replicas/fast_failover.h"
#include "node/body_clock.h"
#include "node/control/control_client.h"
#include "node/control/control_verbs.h"
#include "node/journal.h"
#include "node/observe/observe_tool.h"
#include "node/runner/engine_body.h"
#include "node/upkeep/drbd_upkeep.h"

#define REFUSED "'drbd resume' was refused"

/* One at a time. */
static struct {
	bool running;
	uint64_t client;
	char name[DRBD_NAME_MAX + 1];
} request;

static void on_done(void *context, const struct hand_result *result)
{
	const struct body *body = context;
	struct client *client = control_client(body->control, request.client);
	const char *reason = result->error.size > 0 ? (const char *)result->error.data
	                                            : "essaim-hand did not finish the command";
	request.running = false;
	if (tool_well(result))
		journal_say(LEVEL_warning,
		            "DRBD resource '%s': an administrator resumed I/O without a master",
		            request.name);
	if (client != NULL && tool_well(result))
		client_done(client, NULL);
	else if (client != NULL)
		client_refuse(client, 1, "essaim drbd list", REFUSED, "%.*s",
		              (int)strcspn(reason, "\n"), reason);
}

static const char *text_of(const json_t *args, const char *key)
{
	const char *text = json_string_value(json_object_get(args, key));
	return text == NULL ? "" : text;
}

/* A host with a new node ID has the copy of one that is no longer a member. -1: there is none. */
static int orphaned_side(const struct engine_view *view, const struct drbd_row *row)
{
	struct engine_member member;
	for (int side = 0; side < 2; side++) {
		if (!drbd_member(view, row, side, &member))
			return side;
	}
	return -1;
}

static const char *objection(struct client *client, const json_t *args,
                             const struct engine_view *view, const struct drbd_row *row,
                             int *out_side)
{
	struct status_view status;
	client_status(client, &status);
	int own = drbd_side_of(view, row, status.self);
	int side = *out_side = own < 0 ? orphaned_side(view, row) : own;
	/* After a restore the marks say nothing, and the master grants no claim. */
	bool marks_count = drbd_orphans(view, row) < 2 && !drbd_is_uncompared(row);
	if (side < 0)
		return "this node has no copy of it: give the command on the host where I/O is "
		       "frozen";
	if (marks_count && row->copies[side].outdated != 0)
		return "this host's copy is outdated, so the other host has newer data";
	bool may_have_moved = fast_guest_of(view, row) != NULL;
	if (marks_count && own >= 0 && status.master_known &&
	    !fast_takeover_may_be_lost(view, row, own))
		return "there is a master, so I/O resumes by itself if this copy is current";
	if (may_have_moved && !json_is_true(json_object_get(args, "force")))
		return "its guest has fast fail-over, and may have run on the other host since the "
		       "freeze; if you are sure that it has not, or give up those writes, add "
		       "--force";
	if (strcmp(text_of(args, "confirm"), text_of(args, "name")) != 0)
		return "--confirm must repeat the name";
	return request.running ? "another resource is being resumed: try again" : NULL;
}

void verb_drbd_resume(struct client *client, const json_t *args)
{
	struct command_line command = {.program = PROGRAM_DRBD};
	struct body *body = client->body;
	struct drbd_row row;
	struct step_why why;
	struct now now;
	body_clock_read(&now);
	const struct engine_view *view = engine_body_view(body->engine, &now);
	bool found = drbd_named(view, text_of(args, "name"), &row, &why) == 0;
	int side = -1;
	const char *reason = found ? objection(client, args, view, &row, &side) : why.text;
	if (reason != NULL) {
		client_refuse(client, 1, "essaim help drbd resume", REFUSED, "%s", reason);
		return;
	}
	command_word(&command, "force-resume");
	drbd_call_add(&command, &row, side);
	client_limit(client, client->patience + ANSWER_GRACE);
	request.client = client->id;
	memcpy(request.name, row.name, sizeof request.name);
	request.running = drbd_upkeep_run(body, &command, on_done, body);
	if (!request.running)
		client_refuse(client, 1, "essaim status", "'drbd resume' failed", "out of memory");
}
