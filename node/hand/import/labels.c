/*
 * labels.c: the tags, start order and notes of a Proxmox guest.
 */
#include <string.h>

#include "actions/engine/verb.h"
#include "node/hand/import/guest.h"
#include "node/hand/lxc/definition.h"
#include "proto/text/value.h"

static void read_tags(struct reader *r)
{
	char tags[VM_TAGS_MAX + 1] = "";
	const char *given = setting_take(r, "tags");
	char *rest = given == NULL ? NULL : reader_copy(r, given, strlen(given));
	for (const char *tag; (tag = strsep(&rest, ";, \t")) != NULL;) {
		size_t used = strlen(tags);
		if (tag[0] == '\0')
			continue;
		if (vm_tags_legal(tag) && used + (used > 0) + strlen(tag) <= VM_TAGS_MAX)
			say(tags + used, sizeof tags - used, "%s%s", used > 0 ? "," : "", tag);
		else
			guest_change(
			    r->guest,
			    "the tag '%s' is left out, because tags have only letters, digits "
			    "and + _ . -, and %d bytes together",
			    tag, VM_TAGS_MAX);
	}
	if (tags[0] != '\0')
		put_text(r->guest, "tags", tags);
}

/* The delays "up" and "down" stay unused. */
static void read_start_order(struct reader *r)
{
	uint64_t given = 0;
	setting_split(r, "startup", "order");
	if (!decimal_parse(json_text(r->settings, "startup.order"), INT64_MAX, &given))
		return;
	setting_take(r, "startup.order");
	uint64_t order = given < 1 ? 1 : given > VM_ORDER_MAX ? VM_ORDER_MAX : given;
	put_number(r->guest, "order", order);
	if (order != given)
		guest_change(r->guest, "its start order becomes %d, because an order is 1 to %d",
		             (int)order, VM_ORDER_MAX);
}

/* The length of a character that a definition cannot have, or 0. XML lacks U+FFFE and U+FFFF. */
static size_t control_size(const char *at)
{
	if (begins_with(at, "\xef\xbf\xbe") || begins_with(at, "\xef\xbf\xbf"))
		return strlen("\xef\xbf\xbe");
	return ((unsigned char)*at < ' ' && *at != '\n' && *at != '\t') || *at == '\x7f';
}

/* "description" keeps the whole text, and "notes" gets what the container can have. */
static void fit_notes(struct reader *r)
{
	const char *all = json_text(r->guest, "description");
	char *notes = reader_copy(r, all, strlen(all));
	size_t size = 0;
	bool stripped = false;
	for (const char *at = all; *at != '\0';) {
		size_t skipped = control_size(at);
		stripped |= skipped > 0 && *at != '\r';
		at += skipped;
		if (skipped == 0)
			notes[size++] = *at++;
	}
	if (stripped)
		guest_change(r->guest, "its notes lose their control characters");
	if (size > CONTAINER_DESCRIPTION_MAX) {
		guest_change(
		    r->guest,
		    "its notes are cut from %zu to the %d bytes that a container can have: "
		    "--inspect --json shows the whole description",
		    size, CONTAINER_DESCRIPTION_MAX);
		size = CONTAINER_DESCRIPTION_MAX;
	}
	while (size > 0 && json_object_set_new(r->guest, "notes", json_stringn(notes, size)) < 0)
		size--; /* It was cut within a character. */
}

void read_labels(struct reader *r)
{
	read_tags(r);
	read_start_order(r);
	if (is_container(r->guest))
		fit_notes(r);
}
