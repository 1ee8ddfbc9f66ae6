#include "node/control/api_response.h"

#include <event2/buffer.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "node/commands/fail.h"
#include "node/commands/json.h"
#include "node/control/control_frame.h"
#include "node/control/forwarding.h"
#include "node/requests/backup_lines.h"

/* Frees `text`. */
static bool add_line(char *text, struct evbuffer *out)
{
	size_t size = text == NULL ? 0 : strlen(text);
	bool added = text != NULL && size <= CONTROL_REPLY_MAX &&
	             evbuffer_add(out, text, size) == 0 && evbuffer_add(out, "\n", 1) == 0;
	free(text);
	return added;
}

static enum error_code code_of(const json_t *frame)
{
	return error_code_named(json_text(json_member(frame, "error"), "code"));
}

static bool add_error(const struct api_request *request, const json_t *frame,
                      struct api_response *response, struct evbuffer *out)
{
	json_t *body = json_deep_copy(frame), *error = json_member(body, "error");
	enum error_code code = code_of(frame);
	if (request->conditional && (code == ERROR_VERSION_MISMATCH || code == ERROR_KEY_NOT_FOUND))
		code = ERROR_PRECONDITION_FAILED;
	json_object_set_new(error, "code", json_string(error_code_info(code).name));
	if (reasons_listed(json_text(error, "why")))
		json_object_set_new(error, "reasons", reasons_json(json_text(error, "why")));
	response->status = (unsigned)error_code_info(code).http_status;
	bool added = add_line(json_dumps(body, JSON_COMPACT), out);
	json_decref(body);
	return added;
}

bool api_response_whole(const struct api_request *request, const json_t *frame,
                        struct api_response *response, struct evbuffer *out)
{
	const json_t *result = json_member(frame, "result");
	*response = (struct api_response){.status = 200};
	if (result == NULL)
		return add_error(request, frame, response, out);
	if (strcmp(json_text(result, "result"), "started") == 0) {
		response->status = 202;
		snprintf(response->location, sizeof response->location, "/v1/operations/%lld",
		         json_number(result, "operation"));
	}
	if (route_has_parameter(&request->command->route, "key") &&
	    json_number(result, "version") > 0)
		snprintf(response->tag, sizeof response->tag, "\"%lld\"",
		         json_number(result, "version"));
	if (json_member(result, SESSION_FIELD) == NULL)
		return add_line(json_dumps(result, JSON_COMPACT), out);
	/* The page's scripts must not see the secret. */
	json_t *rest = json_deep_copy(result);
	snprintf(response->session, sizeof response->session, "%s", json_text(rest, SESSION_FIELD));
	json_object_del(rest, SESSION_FIELD);
	bool added = add_line(json_dumps(rest, JSON_COMPACT), out);
	json_decref(rest);
	return added;
}

bool api_response_line(const struct command_row *command, const json_t *frame, struct evbuffer *out)
{
	const json_t *event = json_member(frame, "event");
	if (json_member(frame, "error") != NULL)
		return add_line(json_dumps(frame, JSON_COMPACT), out);
	const json_t *row =
	    event != NULL ? json_member(event, "row") : json_member(frame, "result");
	if (command->streams && row != NULL) /* The lines are those of a backup's file. */
		return add_line(backup_line(row), out);
	return event == NULL || add_line(json_dumps(event, JSON_COMPACT), out);
}

void api_refuse_connection(int fd, const json_t *frame)
{
	char *body = json_dumps(frame, JSON_COMPACT), *text = NULL;
	int size = body == NULL ? -1
	                        : asprintf(&text,
	                                   "HTTP/1.1 %d Error\r\nContent-Type: application/json\r\n"
	                                   "Content-Length: %zu\r\nConnection: close\r\n\r\n%s\n",
	                                   error_code_info(code_of(frame)).http_status,
	                                   strlen(body) + 1, body);
	if (size > 0) {
		send(fd, text, (size_t)size, MSG_DONTWAIT | MSG_NOSIGNAL);
		free(text);
	}
	free(body);
}
