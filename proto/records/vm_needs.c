#include "proto/records/vm_needs.h"

#include <string.h>

#define HEADER 2 /* kind and flags */

/* The size of a legal text with its NUL, or 0. */
static size_t text_span(const char *text, size_t room)
{
	for (size_t i = 0; i < room && i <= VM_NEED_TEXT_MAX; i++) {
		if (text[i] == '\0')
			return i + 1;
		if ((unsigned char)text[i] < ' ' || text[i] == 127)
			break;
	}
	return 0;
}

/* A need of the running machine or of a snapshot adds nothing if the next start has it too. */
static bool covers(const struct vm_need *known, const struct vm_need *need)
{
	if (known->kind != need->kind || strcmp(known->source, need->source) != 0)
		return false;
	if (need->flags & NEED_HISTORY)
		return true;
	return strcmp(known->label, need->label) == 0 &&
	       (known->flags == need->flags || (known->flags | NEED_LIVE) == need->flags);
}

void vm_needs_add(struct vm_needs *needs, const struct vm_need *need)
{
	struct vm_need known;
	for (uint32_t cursor = 0; vm_needs_next(needs, &cursor, &known);) {
		if (covers(&known, need))
			return;
	}
	size_t label = text_span(need->label, SIZE_MAX), source = text_span(need->source, SIZE_MAX);
	if (label == 0 || source == 0 || HEADER + label + source > VM_NEEDS_MAX - needs->size) {
		needs->state = NEEDS_PARTIAL;
		return;
	}
	char *at = needs->packed + needs->size;
	at[0] = (char)need->kind;
	at[1] = (char)need->flags;
	memcpy(at + HEADER, need->label, label);
	memcpy(at + HEADER + label, need->source, source);
	needs->size += (uint32_t)(HEADER + label + source);
}

bool vm_needs_next(const struct vm_needs *needs, uint32_t *cursor, struct vm_need *out)
{
	if (*cursor >= needs->size)
		return false;
	const char *at = needs->packed + *cursor;
	out->kind = (uint8_t)at[0] < NEED_KINDS ? (enum vm_need_kind)at[0] : NEED_UNKNOWN;
	out->flags = (uint8_t)at[1];
	out->label = at + HEADER;
	out->source = out->label + strlen(out->label) + 1;
	*cursor = (uint32_t)(out->source + strlen(out->source) + 1 - needs->packed);
	return true;
}

bool vm_needs_find(const struct vm_needs *needs, enum vm_need_kind kind, struct vm_need *out)
{
	struct vm_need need;
	for (uint32_t cursor = 0; vm_needs_next(needs, &cursor, &need);) {
		if (need.kind != kind)
			continue;
		if (out != NULL)
			*out = need;
		return true;
	}
	return false;
}

bool vm_needs_unpack(uint32_t state, struct bytes packed, struct vm_needs *out)
{
	const char *text = (const char *)packed.data;
	if (packed.size > VM_NEEDS_MAX)
		return false;
	for (size_t at = 0; at < packed.size;) {
		at += HEADER;
		for (int i = 0; i < 2; i++) {
			size_t span = at < packed.size ? text_span(text + at, packed.size - at) : 0;
			if (span == 0)
				return false;
			at += span;
		}
	}
	out->state = state < NEEDS_STATES ? (enum vm_needs_state)state : NEEDS_PARTIAL;
	out->size = (uint32_t)packed.size;
	if (packed.size > 0)
		memcpy(out->packed, text, packed.size);
	return true;
}

const char *vm_need_kind_name(enum vm_need_kind kind)
{
	static const char *const names[NEED_KINDS] = {
	    "unknown",   "disk",       "network disk", "pool volume", "UEFI variables", "TPM state",
	    "snapshot",  "checkpoint", "saved memory", "secret",      "network",        "bridge",
	    "interface", "file",       "log file",     "host device"};
	return names[kind < NEED_KINDS ? kind : NEED_UNKNOWN];
}

bool vm_need_has_path(const struct vm_need *need)
{
	return need->kind == NEED_DISK || need->kind == NEED_FILE || vm_need_is_state(need);
}
