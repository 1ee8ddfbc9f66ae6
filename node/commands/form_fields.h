/*
 * form_fields.h: the label of each parameter, and the type of thing that its value names.
 *
 * Invariant: every parameter of a route has both, and no two of one command share a label.
 */
#ifndef ESSAIM_FORM_FIELDS_H
#define ESSAIM_FORM_FIELDS_H

#include "node/commands/commands.h"

struct form_field {
	const char *key;
	const char *commands; /* a list of patterns, such as "vm *,ct create" */
	const char *type;
	const char *label;
};

/* NULL if form_fields.inc has no row for it. */
const struct form_field *form_field_of(const struct command_row *command, const char *key);

#endif
