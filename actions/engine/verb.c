/*
 * verb.c: looking verbs up, checking their arguments, and what steps use to say what they want.
 */
#include "actions/engine/verb.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "proto/records/host.h"
#include "proto/text/text.h"
#include "actions/view_names.h"

bool view_member_by_id(const struct engine_view *view, node_id id, struct engine_member *out)
{
	for (uint32_t i = 0; view->member(view->context, i, out); i++) {
		if (out->id == id)
			return true;
	}
	return false;
}

bool view_member_by_name(const struct engine_view *view, const char *name,
                         struct engine_member *out)
{
	for (uint32_t i = 0; view->member(view->context, i, out); i++) {
		if (!strcmp(out->name, name))
			return true;
	}
	return false;
}

node_id view_known_as(const struct engine_view *view, node_id id)
{
	return view->known_as == NULL ? id : view->known_as(view->context, id);
}

node_id view_anybody(const struct engine_view *view, node_id from)
{
	struct engine_member member;
	if (view_member_by_id(view, from, &member) && member.state != UNREACHABLE)
		return from;
	for (uint32_t i = 0; view->member(view->context, i, &member); i++) {
		if (member.state == REACHABLE)
			return member.id;
	}
	return from;
}

void command_word(struct command_line *command, const char *format, ...)
{
	size_t room = sizeof(command->text) - command->text_size;
	char *text = command->text + command->text_size;
	va_list list;
	va_start(list, format);
	int size = vsnprintf(text, room, format, list);
	va_end(list);
	if (size < 0 || (size_t)size >= room || command->word_count >= COMMAND_WORDS_MAX) {
		command->overflow = true;
		return;
	}
	command->words[command->word_count++] = text;
	command->text_size += (uint32_t)size + 1;
}

enum step_verdict verdict_why(struct step_why *why, enum step_verdict verdict, const char *format,
                              ...)
{
	va_list list;
	va_start(list, format);
	vsnprintf(why->text, sizeof(why->text), format, list);
	va_end(list);
	why->cause = CAUSE_OTHER;
	return verdict;
}

enum step_verdict verdict_cause(struct step_why *why, enum step_verdict verdict, enum refusal_cause cause,
                                const char *format, ...)
{
	va_list list;
	va_start(list, format);
	vsnprintf(why->text, sizeof(why->text), format, list);
	va_end(list);
	why->cause = cause;
	return verdict;
}

void say(char *out, size_t size, const char *format, ...)
{
	va_list list;
	va_start(list, format);
	vsnprintf(out, size, format, list);
	va_end(list);
}

void say_more(char *out, size_t size, const char *more)
{
	size_t used = strlen(out);
	if (*more)
		say(out + used, size - used, "%s%s", used ? "; " : "", more);
}

void step_why_more(struct step_why *why, const char *command, const char *format, ...)
{
	size_t used = strlen(why->text);
	if (used == 0)
		why->cause = CAUSE_OTHER;
	va_list list;
	va_start(list, format);
	if (used < sizeof(why->text) - 2) {
		why->text[used++] = '\n';
		vsnprintf(why->text + used, sizeof(why->text) - used, format, list);
	}
	va_end(list);
	used = strlen(why->text);
	if (*command)
		say(why->text + used, sizeof(why->text) - used, "\t%s", command);
}

const char *step_argument(const struct step_context *context, const char *name)
{
	return arguments_get(&context->operation->arguments, name);
}

void step_commit(const struct step_context *context)
{
	memo_set(context->memo, MEMO_COMMITTED, "1");
}

bool memo_is_committed(const char *memo)
{
	char value[2];
	return memo_get(memo, MEMO_COMMITTED, value, sizeof value) && value[0] == '1';
}

struct bytes changes_keep(struct verb_changes *changes, struct bytes in)
{
	if (in.size > sizeof(changes->memory) - changes->used)
		return (struct bytes){NULL, 0};
	uint8_t *copy = changes->memory + changes->used;
	if (in.size)
		memcpy(copy, in.data, in.size);
	changes->used += (uint32_t)in.size;
	return (struct bytes){copy, in.size};
}

const struct verb *verb_find(const struct verb_table *table, const char *noun, const char *verb)
{
	for (uint32_t i = 0; i < table->count; i++) {
		if (!strcmp(table->list[i]->noun, noun) && !strcmp(table->list[i]->verb, verb))
			return table->list[i];
	}
	return NULL;
}

/* ---- arguments ---- */

const char *size_say(uint64_t bytes, bool up, char out[SIZE_SAID])
{
	static const char *const units[] = {"B", "KiB", "MiB", "GiB", "TiB", "PiB"};
	uint64_t unit = 1, tenths;
	int at = 0;
	for (; at < 5 && bytes / unit >= 1024; at++)
		unit *= 1024;
	if (at == 0) {
		say(out, SIZE_SAID, "%llu B", (unsigned long long)bytes);
		return out;
	}
	/* Tenths of the rest alone: all of it times ten may not fit. */
	tenths = (bytes % unit * 10 + (up ? unit - 1 : 0)) / unit;
	say(out, SIZE_SAID, "%llu.%llu %s", (unsigned long long)(bytes / unit + tenths / 10), (unsigned long long)(tenths % 10),
	    units[at]);
	return out;
}

bool verb_size(const char *text, uint64_t *out_bytes)
{
	return size_parse(text, out_bytes, NULL) == 0;
}

static bool is_name(const char *text)
{
	size_t size = 0;
	for (; text[size]; size++) {
		char c = text[size];
		if (!((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
		      c == '.' || c == '_' || c == '+' || c == '-'))
			return false;
	}
	return size && size <= OPERATION_SUBJECT_MAX && *text != '-' && *text != '.';
}

/* Is `value` of that kind? Else why not. */
static bool of_kind(const struct verb_argument *argument, const struct engine_view *view,
                    const char *value, struct step_why *why)
{
	struct engine_member member;
	struct error error;
	duration length;
	uint64_t size;
	switch (argument->kind) {
	case ARGUMENT_TEXT:
	case ARGUMENT_GUEST:
	case ARGUMENT_VOLUME:
	case ARGUMENT_KEPT:
	case ARGUMENT_DEVICE:
		return true;
	case ARGUMENT_FLAG:
		if (!*value || !strcmp(value, "yes"))
			return true;
		verdict_why(why, STEP_FAILED, "'--%s' takes no value", argument->name);
		return false;
	case ARGUMENT_NAME:
		if (is_name(value))
			return true;
		verdict_why(
		    why, STEP_FAILED,
		    "'%s' is not a valid name: use letters, digits and ._+-, and do not begin with - or .",
		    value);
		return false;
	case ARGUMENT_NODE:
		if (view_member_by_name(view, value, &member))
			return true;
		refuse_unknown_node(view, value, why);
		return false;
	case ARGUMENT_SIZE:
		if (size_parse(value, &size, &error) == 0)
			return true;
		verdict_why(why, STEP_FAILED, "%s", error.text);
		return false;
	case ARGUMENT_DURATION:
		if (duration_parse(value, &length, &error) == 0)
			return true;
		verdict_why(why, STEP_FAILED, "%s", error.text);
		return false;
	}
	return false;
}

const struct verb_argument *verb_argument_find(const struct verb *verb, const char *name)
{
	for (uint32_t i = 0; i < verb->argument_count; i++) {
		if (!strcmp(verb->arguments[i].name, name))
			return &verb->arguments[i];
	}
	return NULL;
}

int verb_arguments_check(const struct verb *verb, const struct engine_view *view,
                         const struct arguments *arguments, struct step_why *why)
{
	char name[NAME_MAX_SIZE + 1];
	const char *value;
	for (uint32_t cursor = 0; arguments_next(arguments, &cursor, name, &value);) {
		const struct verb_argument *argument = verb_argument_find(verb, name);
		if (!argument) {
			verdict_why(why, STEP_FAILED, "'%s %s' has no argument '%s'", verb->noun,
			            verb->verb, name);
			return -EINVAL;
		}
		if (!of_kind(argument, view, value, why))
			return -EINVAL;
	}
	for (uint32_t i = 0; i < verb->argument_count; i++) {
		if (verb->arguments[i].required &&
		    !arguments_get(arguments, verb->arguments[i].name)) {
			verdict_why(why, STEP_FAILED, "'%s %s' needs '%s'", verb->noun, verb->verb,
			            verb->arguments[i].name);
			return -EINVAL;
		}
	}
	return 0;
}

bool view_is_declared_dead(const struct engine_view *view, node_id id)
{
	_Alignas(16) uint8_t memory[256];
	struct arena arena = {memory, sizeof memory, 0};
	uint8_t name[HOST_NAME_SIZE];
	struct registry_row row;
	struct host_row host;
	host_name(id, name);
	return view->row(view->context, REGISTRY_HOST, (struct bytes){name, sizeof name}, &row) &&
	       host_row_decode(row.bytes, &arena, &host) && host.dead;
}
