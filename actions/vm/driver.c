#include "actions/vm/driver.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "actions/programs.h"
#include "proto/text/text.h"

void driver_ask(struct command_line *out, const char *word, const struct vm_uuid *uuid)
{
	char text[VM_UUID_TEXT];
	vm_uuid_text(uuid, text);
	out->program = PROGRAM_VIRT;
	command_word(out, "%s", word);
	command_word(out, "%s", text);
}

/* ---- writing ---- */

struct line {
	char *out;
	size_t used, room;
};

static void put(struct line *l, const char *text)
{
	size_t size = strlen(text);
	if (l->used + size < l->room)
		memcpy(l->out + l->used, text, size + 1);
	l->used += size;
}

static void put_quoted(struct line *l, const char *text)
{
	put(l, "\"");
	for (; *text != '\0'; text++) {
		char c[3] = {*text == '"' || *text == '\\' ? '\\' : *text, *text, '\0'};
		put(l, c[0] == '\\' ? c : c + 1);
	}
	put(l, "\"");
}

static void put_value(struct line *l, const char *name, const char *value)
{
	put(l, name[0] == 'u' ? "{" : ", "); /* uuid is the first */
	put_quoted(l, name);
	put(l, ": ");
	put_quoted(l, value);
}

static void put_number(struct line *l, const char *name, uint64_t value)
{
	char text[24];
	snprintf(text, sizeof text, "%llu", (unsigned long long)value);
	put_value(l, name, text);
}

static void put_needs(struct line *l, const struct vm_needs *needs)
{
	struct vm_need need;
	char numbers[32];
	const char *comma = "";
	put_number(l, "described", needs->state);
	put(l, ", \"needs\": [");
	for (uint32_t cursor = 0; vm_needs_next(needs, &cursor, &need); comma = ",") {
		snprintf(numbers, sizeof numbers, "%s[\"%u\",\"%u\",", comma, (unsigned)need.kind, need.flags);
		put(l, numbers);
		put_quoted(l, need.label);
		put(l, ",");
		put_quoted(l, need.source);
		put(l, "]");
	}
	put(l, "]");
}

static void put_description(struct line *l, const struct vm_seen *vm)
{
	char digest[17];
	node_id_format(vm->digest, digest);
	if (vm->digest != 0)
		put_value(l, "digest", digest);
	if (vm->needs.state == NEEDS_ABSENT)
		return;
	size_t before = l->used;
	put_needs(l, &vm->needs);
	if (l->used + 1 >= l->room) {
		l->used = before;
		put_number(l, "described", NEEDS_PARTIAL);
	}
}

size_t driver_write(const struct vm_seen *vm, char *out, size_t room)
{
	struct line l = {.out = out, .room = room};
	char uuid[VM_UUID_TEXT];
	vm_uuid_text(&vm->uuid, uuid);
	put_value(&l, "uuid", uuid);
	put_value(&l, "name", vm->name);
	put_value(&l, "state", vm_state_name(vm->state));
	put_number(&l, "memory", vm->memory);
	put_number(&l, "cpus", vm->cpus);
	put_value(&l, "persistent", vm->persistent ? "yes" : "no");
	put_value(&l, "autostart", vm->autostart ? "yes" : "no");
	if (vm->io_error)
		put_value(&l, "io_error", "yes");
	if (vm->saved)
		put_value(&l, "saved", "yes");
	if (vm->failed)
		put_value(&l, "failed", "yes");
	put(&l, ", \"disks\": [");
	for (uint32_t i = 0; i < vm->disk_count; i++) {
		put(&l, i == 0 ? "[" : ", [");
		put_quoted(&l, vm->disks[i].target);
		put(&l, ", ");
		put_quoted(&l, vm->disks[i].source);
		put(&l, vm->disks[i].removable ? ", \"removable\"]" : ", \"disk\"]");
	}
	put(&l, "], \"bridges\": [");
	for (uint32_t i = 0; i < vm->bridge_count; i++) {
		put(&l, i == 0 ? "" : ", ");
		put_quoted(&l, vm->bridges[i]);
	}
	put(&l, "]");
	put_description(&l, vm);
	put(&l, "}");
	return l.used < room ? l.used : 0;
}

/* ---- reading: what a driver says is checked as what a stranger says ---- */

static bool take(const json_t *value, char *out, size_t room)
{
	const char *text = json_string_value(value);
	size_t size = text == NULL ? room : strlen(text);
	if (size >= room)
		return false;
	memcpy(out, text, size + 1);
	for (size_t i = 0; i < size; i++) {
		if ((unsigned char)out[i] < ' ' || out[i] == 127)
			return false;
	}
	return true;
}

static bool take_number(const json_t *value, uint64_t max, uint64_t *out)
{
	const char *text = json_string_value(value);
	return text != NULL && decimal_parse(text, max, out);
}

static bool take_flag(const json_t *value, bool *out)
{
	const char *text = json_string_value(value);
	*out = text != NULL && strcmp(text, "yes") == 0;
	return text != NULL;
}

static bool take_state(const json_t *value, enum vm_state *out)
{
	const char *text = json_string_value(value);
	*out = VM_OFF;
	while (*out < VM_STATES && (text == NULL || strcmp(text, vm_state_name(*out)) != 0))
		(*out)++;
	return *out < VM_STATES;
}

static bool take_disks(const json_t *list, struct vm_seen *out)
{
	char kind[16];
	if (json_array_size(list) > VM_LISTED_DISKS_MAX)
		return false;
	for (; out->disk_count < json_array_size(list); out->disk_count++) {
		const json_t *from = json_array_get(list, out->disk_count);
		struct vm_disk *disk = &out->disks[out->disk_count];
		if (!take(json_array_get(from, 0), disk->target, sizeof disk->target) ||
		    !take(json_array_get(from, 1), disk->source, sizeof disk->source) ||
		    !take(json_array_get(from, 2), kind, sizeof kind))
			return false;
		disk->removable = strcmp(kind, "removable") == 0;
	}
	return true;
}

static bool take_bridges(const json_t *list, struct vm_seen *out)
{
	if (json_array_size(list) > VM_BRIDGES_MAX)
		return false;
	for (; out->bridge_count < json_array_size(list); out->bridge_count++) {
		if (!take(json_array_get(list, out->bridge_count), out->bridges[out->bridge_count], VM_BRIDGE_MAX + 1))
			return false;
	}
	return true;
}

static bool take_description(const json_t *in, struct vm_seen *out)
{
	const json_t *list = json_object_get(in, "needs"), *described = json_object_get(in, "described");
	const char *digest = json_string_value(json_object_get(in, "digest"));
	char label[VM_NEED_TEXT_MAX + 1], source[VM_NEED_TEXT_MAX + 1];
	uint64_t state = NEEDS_ABSENT, kind, flags;
	if ((digest != NULL && !node_id_parse(digest, &out->digest)) ||
	    (described != NULL && !take_number(described, NEEDS_STATES - 1, &state)))
		return false;
	out->needs.state = (enum vm_needs_state)state;
	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *need = json_array_get(list, i);
		if (!take_number(json_array_get(need, 0), UINT8_MAX, &kind) || !take_number(json_array_get(need, 1), UINT8_MAX, &flags) ||
		    !take(json_array_get(need, 2), label, sizeof label) || !take(json_array_get(need, 3), source, sizeof source))
			return false;
		vm_needs_add(&out->needs, &(struct vm_need){(enum vm_need_kind)kind, (unsigned)flags, label, source});
	}
	return true;
}

static bool take_vm(const json_t *in, struct vm_seen *out)
{
	char uuid[VM_UUID_TEXT];
	uint64_t cpus;
	bool good = take(json_object_get(in, "uuid"), uuid, sizeof uuid) && vm_uuid_parse(uuid, &out->uuid) &&
	            take(json_object_get(in, "name"), out->name, sizeof out->name) &&
	            take_state(json_object_get(in, "state"), &out->state) &&
	            take_number(json_object_get(in, "memory"), INT64_MAX, &out->memory) &&
	            take_number(json_object_get(in, "cpus"), UINT32_MAX, &cpus) &&
	            take_flag(json_object_get(in, "persistent"), &out->persistent) &&
	            take_flag(json_object_get(in, "autostart"), &out->autostart) &&
	            take_disks(json_object_get(in, "disks"), out) && take_bridges(json_object_get(in, "bridges"), out);
	take_flag(json_object_get(in, "failed"), &out->failed);
	take_flag(json_object_get(in, "saved"), &out->saved);
	out->cpus = good ? (uint32_t)cpus : 0;
	take_flag(json_object_get(in, "io_error"), &out->io_error);
	return good && take_description(in, out);
}

enum driver_answer driver_read(struct bytes line, struct vm_seen *out)
{
	json_t *in = json_loadb((const char *)line.data, line.size, 0, NULL);
	enum driver_answer answer = DRIVER_GARBLED;
	memset(out, 0, sizeof *out);
	if (json_is_object(in) && json_object_get(in, "uuid") == NULL)
		answer = DRIVER_NONE;
	else if (in != NULL && take_vm(in, out))
		answer = DRIVER_VM;
	json_decref(in);
	return answer;
}
