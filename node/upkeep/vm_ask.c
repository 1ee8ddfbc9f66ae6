#include "node/upkeep/vm_ask.h"

#include "proto/codec/codec_registry.h"

#define ASKS_AS (UINT64_C(1) << 63) /* none of the control's clients: the answer is nobody's */

static void submit(struct body *body, struct input *input)
{
	static uint64_t asked;
	if (input->kind == INPUT_REQUEST)
		input->request.client = ASKS_AS + asked++;
	body_step(body, input);
}

void vm_ask_ha(struct body *body, struct ha *ha)
{
	struct input input;
	while (ha_next_input(ha, &input))
		submit(body, &input);
}

static struct engine_request request; /* large, and one thread */

static void send_request(struct body *body, duration patience)
{
	static uint8_t bytes[ENGINE_BYTES_MAX];
	struct command command = {.kind = COMMAND_ENGINE, .if_version = NO_VERSION};
	command.value = (struct bytes){bytes, engine_request_encode(&request, bytes, sizeof bytes)};
	submit(body, &(struct input){.kind = INPUT_REQUEST, .request = {.command = &command, .patience = patience}});
}

void vm_ask_operation(struct body *body, const char *noun, const char *verb, const struct arguments *arguments, duration patience)
{
	request = (struct engine_request){.ask = ASK_START, .detach = true, .who = WHO_DAEMON, .arguments = *arguments};
	say(request.noun, sizeof request.noun, "%s", noun);
	say(request.verb, sizeof request.verb, "%s", verb);
	send_request(body, patience);
}

void vm_ask_cancel(struct body *body, uint64_t operation, const char *who)
{
	request = (struct engine_request){.ask = ASK_CANCEL, .number = operation};
	say(request.who, sizeof request.who, "%s", who);
	send_request(body, SECOND);
}

void vm_ask_carry(struct body *body, duration patience)
{
	vm_ask_operation(body, "node", "carry", &(struct arguments){0}, patience);
}
