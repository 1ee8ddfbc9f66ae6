#include "node/runner/stream_source.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "actions/programs.h"
#include "node/body_clock.h"
#include "node/commands/json.h"
#include "node/control/control_client.h"
#include "node/control/control_verbs.h"
#include "node/net/channel_message.h"
#include "node/runner/curl.h"
#include "node/runner/engine_body.h"
#include "node/runner/hand_client.h"

#define FEED_PATIENCE (60 * SECOND) /* Then the client asks again. */

enum { WORD_KIND = 1, WORD_OFFSET, WORD_STAMP, WORDS };

static json_int_t upload_with(struct body *body, const char *stamp)
{
	struct registry_row row;
	struct now now;
	body_clock_read(&now);
	const struct engine_view *view = engine_body_view(body->engine, &now);
	for (uint32_t cursor = 0;
	     view->next_row(view->context, REGISTRY_OPERATION, &cursor, &row);) {
		const struct operation_row *open = row.operation;
		const char *theirs = arguments_get(&open->arguments, "stamp");
		if (theirs != NULL && strcmp(theirs, stamp) == 0 && !open->undoing &&
		    open->targets[0] == node_key_id(&body->keys.public_key))
			return (json_int_t)open->number;
	}
	return 0;
}

static void dismiss(struct client *client)
{
	client_done(client, json_object());
}

/* With "find", it only answers with the open upload of that file, or 0. */
void verb_volume_feed(struct client *client, const json_t *args)
{
	const char *stamp = json_text(args, "stamp");
	struct hand_view hand;
	hand_look(client->body->hand, &hand);
	if (hand.standing != HAND_STANDING_JOINED) {
		client_refuse(client, CODE_FAILED, "systemctl status essaim-hand",
		              "this node cannot send a file",
		              "essaim-hand is not running here: start it, or use another node");
		return;
	}
	if (json_truth(args, "find")) {
		client_done(client,
		            json_pack("{s:I}", "operation", upload_with(client->body, stamp)));
		return;
	}
	client->kept = json_pack("{s:s}", "feeds", stamp);
	client_later(client, FEED_PATIENCE, dismiss);
}

static bool open_upload(struct body *body, const struct command_line *command, int helper,
                        struct step_why *why)
{
	struct client *client;
	TAILQ_FOREACH(client, &body->control->clients, link)
	{
		if (control_client(body->control, client->id) == NULL ||
		    strcmp(json_text(client->kept, "feeds"), command->words[WORD_STAMP]) != 0 ||
		    !channel_grant(helper, client->fd, NULL))
			continue;
		client_done(client,
		            json_pack("{s:I}", "offset",
		                      (json_int_t)strtoll(command->words[WORD_OFFSET], NULL, 10)));
		return true;
	}
	verdict_why(why, STEP_FAILED,
	            "no 'essaim volume upload' is sending the file: repeat the command on '%s' to "
	            "resume it",
	            body_name(body));
	return false;
}

static bool open_download(const struct command_line *command, int helper, pid_t *out_curl,
                          struct step_why *why)
{
	char url[CURL_URL_MAX + 2] = "";
	struct curl curl;
	const char *line = memchr(command->input, '\n', command->input_size);
	if (line != NULL)
		say(url, sizeof url, "%.*s", (int)(command->input + command->input_size - line - 1),
		    line + 1);
	int code = curl_start(
	    url, (const char *const[]){"--continue-at", command->words[WORD_OFFSET], NULL}, &curl);
	if (code != 0) {
		verdict_why(why, STEP_FAILED, "cannot run curl: %s", strerror(code));
		return false;
	}
	*out_curl = curl.pid;
	bool sent =
	    channel_grant(helper, curl.out, NULL) && channel_grant(helper, curl.errors, NULL);
	close(curl.out);
	close(curl.errors);
	return sent;
}

bool stream_source_open(struct body *body, const struct command_line *command, int helper,
                        pid_t *out_curl, struct step_why *why)
{
	*out_curl = 0;
	if (command->program != PROGRAM_COPY || command->word_count != WORDS ||
	    strcmp(command->words[0], "feed") != 0)
		return true;
	if (strcmp(command->words[WORD_KIND], "upload") == 0)
		return open_upload(body, command, helper, why);
	return strcmp(command->words[WORD_KIND], "download") != 0 ||
	       open_download(command, helper, out_curl, why);
}
