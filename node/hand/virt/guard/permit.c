#include "node/hand/virt/guard/permit.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include "node/control/control_frame.h"

#define PATIENCE_MS 5000
#define ARGUMENTS_SIZE 128

static int dial(const char *path)
{
	struct sockaddr_un at = {.sun_family = AF_UNIX};
	const struct timeval limit = {PATIENCE_MS / 1000, 0};
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return -1;
	snprintf(at.sun_path, sizeof at.sun_path, "%s", path);
	setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
	if (connect(fd, (struct sockaddr *)&at, sizeof at) == 0)
		return fd;
	close(fd);
	return -1;
}

/* NULL without an answer. The daemon gets less time, so that it can say that there is no master. */
static json_t *ask(const char *path, const char *verb, const char *arguments)
{
	char request[2 * ARGUMENTS_SIZE], *text = NULL;
	size_t size = 0;
	int fd = dial(path);
	if (fd < 0)
		return NULL;
	snprintf(request, sizeof request, "{\"verb\": \"%s\", \"args\": {%s}, \"timeout_ms\": %d}",
	         verb, arguments, PATIENCE_MS - 1000);
	json_t *answer = NULL;
	if (control_frame_write(fd, request, strlen(request)) == 0 &&
	    control_frame_read(fd, &text, &size, PATIENCE_MS) == 0)
		answer = json_loadb(text, size, 0, NULL);
	free(text);
	close(fd);
	return answer;
}

static const char *text_of(const json_t *error, const char *key)
{
	const char *text = json_string_value(json_object_get(error, key));
	return text == NULL ? "?" : text;
}

static int judge_answer(const json_t *answer)
{
	const json_t *error = json_object_get(answer, "error");
	if (!json_is_integer(json_object_get(answer, "code")))
		return -1;
	if (error == NULL)
		return 0;
	fprintf(stderr, "essaim: %s: %s: %s\n", text_of(error, "what"), text_of(error, "why"),
	        text_of(error, "hint"));
	return 1;
}

int permit_ask(const char *path, const char *uuid, bool incoming)
{
	char arguments[ARGUMENTS_SIZE];
	snprintf(arguments, sizeof arguments, "\"uuid\": \"%s\"%s", uuid,
	         incoming ? ", \"incoming\": true" : "");
	json_t *answer = ask(path, "vm permit", arguments);
	int code = incoming ? 0 : judge_answer(answer);
	json_decref(answer);
	return code;
}

bool permit_hand_over(const char *path, const char *tag)
{
	char arguments[ARGUMENTS_SIZE];
	if (tag[strspn(tag, "0123456789.")] != '\0')
		return false;
	snprintf(arguments, sizeof arguments,
	         "\"noun\": \"vm\", \"verb\": \"hand-over\", \"arguments\": {\"tag\": \"%s\"}",
	         tag);
	json_t *answer = ask(path, "op start", arguments);
	const json_t *code = json_object_get(answer, "code");
	bool committed = json_is_integer(code) && json_integer_value(code) == 0;
	json_decref(answer);
	return committed;
}
