#include "node/upkeep/vm_ask.h"

#include <stdio.h>

#include "proto/arguments.h"
#include "proto/codec_registry.h"

#define ASKS_AS (UINT64_C(1) << 63) /* none of the control's clients: the answer is nobody's */

static struct engine_request request; /* large, and one thread */

static void ask(struct body *body, const char *who, const char *noun, const char *verb, duration patience)
{
	static uint8_t bytes[ENGINE_BYTES_MAX];
	static uint64_t asked;
	struct command command = {.kind = COMMAND_ENGINE, .if_version = NO_VERSION};
	struct input input = {.kind = INPUT_REQUEST};
	request.ask = ASK_START;
	request.detach = true;
	snprintf(request.noun, sizeof request.noun, "%s", noun);
	snprintf(request.verb, sizeof request.verb, "%s", verb);
	snprintf(request.who, sizeof request.who, "%s", who);
	command.value = (struct bytes){bytes, engine_request_encode(&request, bytes, sizeof bytes)};
	input.request.client = ASKS_AS + asked++;
	input.request.command = &command;
	input.request.patience = patience;
	body_step(body, &input);
}

void vm_ask(struct body *body, const char *who, const char *verb, const char *name, const char *on, duration patience)
{
	request = (struct engine_request){0};
	arguments_add(&request.arguments, "name", name);
	if (on != NULL && on[0] == '\0')
		arguments_add(&request.arguments, "anywhere", "yes");
	else if (on != NULL)
		arguments_add(&request.arguments, "on", on);
	ask(body, who, "vm", verb, patience);
}

void vm_ask_fence(struct body *body, const char *who, const char *node, duration patience)
{
	request = (struct engine_request){0};
	arguments_add(&request.arguments, "name", node);
	arguments_add(&request.arguments, "fence", "yes");
	ask(body, who, "node", "declare-dead", patience);
}

void vm_ask_carry(struct body *body, duration patience)
{
	request = (struct engine_request){0};
	ask(body, "essaimd", "node", "carry", patience);
}

void vm_ask_back(struct body *body, uint64_t seen, duration patience)
{
	char version[24];
	snprintf(version, sizeof version, "%llu", (unsigned long long)seen);
	request = (struct engine_request){0};
	arguments_add(&request.arguments, "seen", version);
	ask(body, "essaimd", "node", "back", patience);
}
