#include "actions/drbd/drbd_call.h"

#include <string.h>

#include "proto/text/text.h"

#define MESSAGE_MAX 700 /* leaves room in an operation's text for the step and for undoing */

void drbd_call_add(struct command_line *command, const struct drbd_row *row, int side)
{
	uint8_t value[DRBD_ROW_MAX];
	size_t size = drbd_row_encode(row, value, sizeof value), length = 2 * size + 3;
	char *line = command->input + command->input_size;
	if (size == 0 || length > sizeof command->input - command->input_size) {
		command->overflow = true;
		return;
	}
	line[0] = (char)('0' + side);
	line[1] = ' ';
	hex_format(value, size, line + 2);
	line[length - 1] = '\n';
	command->input_size += (uint32_t)length;
}

bool drbd_call_take(struct bytes *input, struct drbd_row *out, int *out_side)
{
	char text[2 * DRBD_ROW_MAX + 1];
	uint8_t value[DRBD_ROW_MAX];
	const uint8_t *line = input->data;
	if (input->size < 3 || (line[0] != '0' && line[0] != '1') || line[1] != ' ')
		return false;
	const uint8_t *end = memchr(line, '\n', input->size);
	size_t digits = end == NULL ? sizeof text : (size_t)(end - line) - 2;
	if (digits >= sizeof text)
		return false;
	memcpy(text, line + 2, digits);
	text[digits] = '\0';
	if (!hex_parse(text, value, digits / 2) ||
	    !drbd_row_decode((struct bytes){value, digits / 2}, out))
		return false;
	*out_side = line[0] - '0';
	*input = (struct bytes){end + 1, input->size - digits - 3};
	return true;
}

bool drbd_call(const struct step_context *context, enum program program, const char *word,
               const struct drbd_row *row, struct command_line *out, struct step_why *why)
{
	out->program = program;
	command_word(out, "%s", word);
	if (row == NULL)
		return true;
	int side = drbd_side_of(context->view, row, context->self);
	if (side < 0) {
		verdict_why(why, STEP_FAILED, "this node has no copy of '%s'", row->name);
		return false;
	}
	drbd_call_add(out, row, side);
	return true;
}

static enum step_verdict quote_helper(const struct step_context *context,
                                      const struct command_result *result, struct step_why *why,
                                      enum step_verdict verdict)
{
	struct engine_member self;
	const char *node = view_member_by_id(context->view, context->self, &self) ? self.name : "?";
	size_t size = result->err.size < MESSAGE_MAX ? result->err.size : MESSAGE_MAX;
	while (size > 0 && result->err.data[size - 1] <= ' ')
		size--;
	if (size == 0)
		return verdict_why(why, verdict, "on %s, essaim-drbd exited with %d", node,
		                   result->code);
	return verdict_cause(why, verdict, cause_of_exit(result->code), "on %s, %.*s", node,
	                     (int)size, (const char *)result->err.data);
}

enum step_verdict drbd_call_done(const struct step_context *context,
                                 const struct command_result *result, struct step_why *why)
{
	if (result->code == DRBD_EXIT_DONE)
		return STEP_OK;
	return quote_helper(context, result, why,
	                    helper_refused(result->code) ? STEP_FAILED : STEP_UNCERTAIN);
}

enum step_verdict drbd_call_probed(const struct step_context *context,
                                   const struct command_result *result, struct step_why *why)
{
	if (result->code == DRBD_EXIT_DONE)
		return STEP_THERE;
	if (result->code == DRBD_EXIT_NO)
		return STEP_ABSENT;
	return quote_helper(context, result, why, STEP_UNCERTAIN);
}
