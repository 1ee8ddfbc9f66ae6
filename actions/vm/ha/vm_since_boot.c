#include "actions/vm/ha/vm_since_boot.h"

#include <string.h>

#include "proto/text/arguments.h"

#define ASKER "autostart after boot "
#define LATELY (10 * SECOND) /* what a node tells is known everywhere long before */

void vm_boot_asks(const char *boot, char out[OPERATION_WHO_MAX + 1])
{
	say(out, OPERATION_WHO_MAX + 1, ASKER "%.8s", boot);
}

bool vm_boot_asked(const char *who)
{
	return strncmp(who, ASKER, sizeof ASKER - 1) == 0;
}

bool vm_started_by(const struct audit_row *row, const char *who, const char *name)
{
	const char *started = arguments_get(&row->arguments, "name");
	return row->state == OPERATION_DONE && strcmp(row->who, who) == 0 && strcmp(row->noun, "vm") == 0 &&
	       strcmp(row->verb, "start") == 0 && started != NULL && strcmp(started, name) == 0;
}

bool vm_started_since_boot(const struct engine_view *view, const char *who, const char *name)
{
	struct registry_row row;
	if (!vm_boot_asked(who))
		return false;
	for (uint32_t cursor = 0; view->next_row(view->context, REGISTRY_AUDIT, &cursor, &row);) {
		if (vm_started_by(row.audit, who, name))
			return true;
	}
	return false;
}

/* These verbs neither start nor stop a guest, and neither define nor remove it. */
static bool keeps_state(const char *verb)
{
	static const char *const names[] = {"set", "keep", "arm", "disarm", "attach", "detach", "snapshot", "reboot", "reset", "signal"};
	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
		if (strcmp(verb, names[i]) == 0)
			return true;
	}
	return false;
}

static bool is_about(const struct audit_row *row, const char *subject, const struct vm_uuid *uuid)
{
	char text[VM_UUID_TEXT];
	if (strcmp(row->noun, "vm") != 0 || strcmp(row->subject, subject) != 0 || keeps_state(row->verb))
		return false;
	vm_uuid_text(uuid, text);
	return row->guests[0] == '\0' || strstr(row->guests, text) != NULL; /* Another guest may have the same name. */
}

/* A migration of a running or paused guest leaves it so on the target, which is the node in its subject. */
static const char *effect_of(const struct audit_row *row)
{
	const char *state = strcmp(row->verb, "migrate") == 0 ? arguments_get(&row->arguments, "state") : NULL;
	if (strcmp(row->verb, "resume") == 0 || (state != NULL && strcmp(state, vm_state_name(VM_RUNNING)) == 0))
		return "start";
	return state != NULL && strcmp(state, vm_state_name(VM_PAUSED)) == 0 ? "pause" : row->verb;
}

void vm_done_lately(const struct engine_view *view, const char *name, const struct vm_uuid *uuid, const char *node, instant now_wall, char out[OPERATION_WORD_MAX + 1])
{
	char subject[OPERATION_SUBJECT_MAX + 1]; /* as vm_plan.c has it */
	struct registry_row row;
	uint64_t last = 0;
	out[0] = '\0';
	say(subject, sizeof subject, "%s on %s", name, node);
	for (uint32_t cursor = 0; view->next_row(view->context, REGISTRY_AUDIT, &cursor, &row);) {
		if (row.audit->number <= last || row.audit->state != OPERATION_DONE || !is_about(row.audit, subject, uuid))
			continue;
		last = row.audit->number;
		say(out, OPERATION_WORD_MAX + 1, "%s", row.audit->ended_wall + LATELY > now_wall ? effect_of(row.audit) : "");
	}
}

bool vm_undone_lately(const struct engine_view *view, const char *name, const struct vm_uuid *uuid, const char *node, instant now_wall)
{
	char subject[OPERATION_SUBJECT_MAX + 1];
	struct registry_row row;
	say(subject, sizeof subject, "%s on %s", name, node);
	for (uint32_t cursor = 0; view->next_row(view->context, REGISTRY_AUDIT, &cursor, &row);) {
		if (row.audit->state == OPERATION_UNDONE && is_about(row.audit, subject, uuid) && row.audit->ended_wall + LATELY > now_wall)
			return true;
	}
	return false;
}

enum vm_state vm_state_lately(const struct engine_view *view, const struct vm_seen *vm, const char *node, instant now_wall)
{
	char last[OPERATION_WORD_MAX + 1];
	vm_done_lately(view, vm->name, &vm->uuid, node, now_wall, last);
	if (strcmp(last, "stop") == 0 || strcmp(last, "shutdown") == 0)
		return VM_OFF;
	if (strcmp(last, "pause") == 0)
		return VM_PAUSED;
	return strcmp(last, "start") == 0 ? VM_RUNNING : vm->state;
}
