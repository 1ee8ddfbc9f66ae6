#include "actions/vm/migration/migration_checks.h"

#include <string.h>

#include "actions/storage/disk_plan.h"
#include "actions/storage/disk_targets.h"
#include "actions/vm/definition/disk_rewrite.h"
#include "actions/vm/definition/vm_definition.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/migration/vm_portable.h"
#include "actions/vm/vm_ready.h"
#include "proto/text/shell.h"
#include "proto/text/value.h"

#define MEMO_SPARE 512 /* for the flags and states of later steps, which must not fail */

bool migration_is_top_image(const struct vm_need *need)
{
	return need->kind == NEED_DISK && vm_need_at_next_start(need) &&
	       !(need->flags & (NEED_BACKING | NEED_REMOVABLE));
}

uint64_t migration_leave_out(struct vm_seen *vm, const char *labels)
{
	struct vm_needs rest = {.state = vm->needs.state};
	struct vm_need need;
	uint64_t hash = 1;
	for (uint32_t cursor = 0; vm_needs_next(&vm->needs, &cursor, &need);) {
		if (need.kind == NEED_UNKNOWN || !disk_labels_have(labels, need.label))
			vm_needs_add(&rest, &need);
		else if (migration_is_top_image(&need))
			hash += disk_hash(need.source, disk_hash(need.label, 0));
	}
	vm->needs = rest;
	return hash;
}

static const char *labels_of(const char *memo)
{
	static char labels[DISK_LABELS_SIZE];
	return memo_get(memo, "labels", labels, sizeof labels) ? labels : ",";
}

static bool next_size(const char **text, uint64_t *out)
{
	*text += strspn(*text, " ");
	return decimal_scan(text, out);
}

/* The disks with the sizes that the source has answered. Valid until the next call. */
static const struct disk_list *with_sizes(const struct disk_list *disks, const char *memo)
{
	static struct disk_list sized; /* too large for the stack */
	char text[OPERATION_MEMO_MAX + 1] = "";
	const char *at = text;
	uint64_t capacity = 0, allocation = 0;
	memo_get(memo, "sizes", text, sizeof text);
	sized = *disks;
	for (uint32_t i = 0;
	     i < sized.count && next_size(&at, &capacity) && next_size(&at, &allocation); i++) {
		struct disk_copy *disk = &sized.disks[i];
		if (capacity > 0)
			disk->size_bytes = capacity;
		if (disk->from.kind == DISK_FILE)
			disk->data_bytes = allocation < capacity ? allocation : capacity;
	}
	return &sized;
}

/* A new reference, or NULL below MIGRATION_CHECKS_LEVEL. */
static json_t *guest_of(const char *memo)
{
	char text[OPERATION_MEMO_MAX + 1];
	return memo_get(memo, "guest", text, sizeof text) ? json_loads(text, 0, NULL) : NULL;
}

void migration_devices_hash(const char *memo, char out[MIGRATION_HASH_SIZE])
{
	json_t *guest = guest_of(memo);
	const char *hash =
	    json_string_value(json_object_get(json_object_get(guest, "running"), "devices"));
	say(out, MIGRATION_HASH_SIZE, "%s", hash == NULL ? "0" : hash);
	json_decref(guest);
}

json_t *migration_demand(const struct engine_view *view, const struct vm_row *row,
                         const struct disk_list *disks, const char *memo)
{
	static struct vm_definition read; /* too large for the stack */
	json_t *guest = guest_of(memo), *running = json_object_get(guest, "running");
	json_int_t memory = json_integer_value(json_object_get(running, "memory"));
	if (running == NULL && vm_definition_read(row->definition, &read) == NULL)
		memory = (json_int_t)migration_memory(&read);
	json_decref(guest);
	return json_pack("{s:I, s:o}", "memory", memory, "space",
	                 disks_space(view, with_sizes(disks, memo)));
}

uint32_t migration_departure_words(const struct engine_view *view, const char *memo,
                                   const char *out[MIGRATION_DEPARTURE_WORDS])
{
	out[0] = labels_of(memo);
	out[1] = !migration_has(memo, MIGRATION_LIVE)   ? "offline"
	         : migration_has(memo, MIGRATION_LOCAL) ? "mirror"
	                                                : "live";
	out[2] = "media";
	return view_level(view) >= MIGRATION_CHECKS_LEVEL ? 3 : 2;
}

/* No host reports the free space of a folder that is not declared, so the target is asked. */
static json_t *folder_space(const struct engine_view *view, const struct disk_list *disks,
                            const json_t *promised)
{
	json_t *space = disks_space(view, disks), *folders = json_object(), *bytes;
	const char *name;
	json_object_foreach(space, name, bytes)
	{
		json_int_t before = json_integer_value(json_object_get(promised, name));
		if (name[0] == '/')
			json_object_set_new(folders, name,
			                    json_integer(json_integer_value(bytes) + before));
	}
	json_decref(space);
	return folders;
}

static const char *arrival_options(const struct engine_view *view, const char *memo,
                                   const struct disk_list *disks, const json_t *promised)
{
	static char text[2 * OPERATION_MEMO_MAX];
	json_t *options = json_pack(
	    "{s:b, s:o*, s:O*, s:o}", "live", migration_has(memo, MIGRATION_LIVE), "guest",
	    guest_of(memo), "promised", json_object_get(promised, "memory"), "folders",
	    folder_space(view, with_sizes(disks, memo), json_object_get(promised, "space")));
	size_t size = options == NULL ? 0 : json_dumpb(options, text, sizeof text, JSON_COMPACT);
	json_decref(options);
	if (size == 0 || size >= sizeof text)
		return "{"; /* the target refuses it */
	text[size] = '\0';
	return text;
}

uint32_t migration_arrival_words(const struct engine_view *view, const char *memo,
                                 const struct disk_list *disks, const json_t *promised,
                                 const char *out[MIGRATION_ARRIVAL_WORDS])
{
	static char platform[MIGRATION_PLATFORM_SIZE], paths[DISKS_MAX][DISK_PATH_SIZE + 1];
	out[0] = labels_of(memo);
	out[1] = memo_get(memo, "platform", platform, sizeof platform) ? platform : ",";
	uint32_t count = 2;
	if (view_level(view) >= MIGRATION_CHECKS_LEVEL)
		out[count++] = arrival_options(view, memo, disks, promised);
	for (uint32_t i = 0; i < disks->count; i++) {
		const struct disk_end *to = &disks->disks[i].to;
		bool makes_folders = to->storage[0] != '\0' && view_level(view) >= VM_EDIT_LEVEL;
		say(paths[i], sizeof paths[i], "%s%s", makes_folders ? "+" : "", to->path);
		if (to->kind == DISK_FILE)
			out[count++] = paths[i];
	}
	return count;
}

/* essaim-virt does not know the target's name, and writes NODE in its advice. */
static void name_the_target(const char *memo, struct step_why *why)
{
	static const char placeholder[] = " --to NODE --offline";
	char target[NAME_MAX_SIZE + 1];
	if (!memo_get(memo, "to", target, sizeof target))
		return;
	bool local = migration_has(memo, MIGRATION_LOCAL);
	for (size_t from = 0; strstr(why->text + from, placeholder) != NULL;) {
		struct step_why old = *why;
		const char *at = strstr(old.text + from, placeholder);
		from = (size_t)(at - old.text);
		verdict_why(why, STEP_FAILED, "%.*s %s %s --offline%s", (int)from, old.text,
		            local ? "--storage" : "--to", local ? "STORAGE" : target,
		            at + strlen(placeholder));
		from++;
	}
}

/* An answer is either a description with optional further lines, or a list of objections. */
static bool read_answer(struct bytes answer, const char *memo, struct vm_seen *out,
                        struct bytes *out_rest, struct step_why *why)
{
	while (answer.size > 0 && answer.data[answer.size - 1] == '\n')
		answer.size--;
	if (answer.size == 0) {
		verdict_why(why, STEP_FAILED, "essaim-virt returned no description of the machine");
		return false;
	}
	const uint8_t *end = memchr(answer.data, '\n', answer.size);
	size_t size = end == NULL ? answer.size : (size_t)(end + 1 - answer.data);
	*out_rest = (struct bytes){answer.data + size, answer.size - size};
	if (driver_read((struct bytes){answer.data, size}, out) == DRIVER_VM)
		return true;
	verdict_why(why, STEP_FAILED, "\n%.*s", (int)answer.size, (const char *)answer.data);
	name_the_target(memo, why);
	return false;
}

static bool state_is_as_planned(const struct vm_seen *vm, const char *memo)
{
	if (migration_has(memo, MIGRATION_LIVE))
		return vm->state == VM_RUNNING || vm->state == VM_PAUSED || vm->state == VM_ASLEEP;
	return migration_has(memo, MIGRATION_ACTIVE) || !vm_state_alive(vm->state);
}

/* "PLATFORM SIZE...", and a line about the guest. */
static bool note_details(struct bytes lines, char *memo)
{
	char text[OPERATION_MEMO_MAX + 1];
	say(text, sizeof text, "%.*s", (int)lines.size, (const char *)lines.data);
	char *guest = strchr(text, '\n');
	if (guest != NULL)
		*guest++ = '\0';
	char *sizes = text + strcspn(text, " ");
	bool noted = memo_set(memo, "sizes", sizes);
	*sizes = '\0';
	return noted && memo_set(memo, "platform", text) &&
	       (guest == NULL || memo_set(memo, "guest", guest));
}

static bool can_leave(const struct engine_view *view, const struct vm_row *row,
                      const struct vm_seen *vm, const char *memo, struct step_why *why)
{
	struct vm_seen rest = *vm;
	struct vm_need need;
	rest.needs.size = 0;
	for (uint32_t cursor = 0; vm_needs_next(&vm->needs, &cursor, &need);) {
		if (need.kind != NEED_SNAPSHOT || !migration_has(memo, MIGRATION_SNAPSHOTS))
			vm_needs_add(&rest.needs, &need);
	}
	if (migration_has(memo, MIGRATION_LIVE) && view_level(view) >= VM_EDIT_LEVEL &&
	    vm_needs_find(&rest.needs, NEED_SNAPSHOT, NULL)) {
		verdict_why(why, STEP_FAILED,
		            "\nonly an offline migration takes its snapshots along\tessaim vm "
		            "migrate %s --to NODE --offline",
		            SHELL_WORD(row->name));
		name_the_target(memo, why);
		return false;
	}
	if (!migration_has(memo, MIGRATION_LOCAL))
		return vm_can_leave(view, row, &rest, why);
	why->text[0] = '\0';
	vm_object_to_history(&rest, why);
	return why->text[0] == '\0';
}

bool migration_can_depart(const struct engine_view *view, const struct vm_row *row,
                          struct bytes answer, char *memo, struct step_why *why)
{
	struct vm_seen vm;
	struct bytes rest;
	if (!read_answer(answer, memo, &vm, &rest, why))
		return false;
	if (vm.state == VM_CRASHED) {
		verdict_why(why, STEP_FAILED,
		            "it has crashed, and still holds its disks: essaim vm stop %s",
		            SHELL_WORD(row->name));
		return false;
	}
	if (!state_is_as_planned(&vm, memo)) {
		verdict_why(why, STEP_FAILED, "it is %s now: essaim vm show %s",
		            vm_state_name(vm.state), SHELL_WORD(row->name));
		return false;
	}
	if (vm.state == VM_PAUSED && !migration_has(memo, MIGRATION_LIVE)) {
		verdict_why(
		    why, STEP_FAILED,
		    "\nit is paused and cannot shut down: %sresume it first\tessaim vm resume %s",
		    vm_is_container(&row->uuid) ? "" : "migrate it live, or ",
		    SHELL_WORD(row->name));
		return false;
	}
	if (migration_leave_out(&vm, labels_of(memo)) != memo_get_hex(memo, "copied")) {
		verdict_why(why, STEP_FAILED,
		            "its disks have changed since its host last reported them: try again");
		return false;
	}
	if (!can_leave(view, row, &vm, memo, why))
		return false;
	bool has_state =
	    vm_needs_find(&vm.needs, NEED_NVRAM, NULL) || vm_needs_find(&vm.needs, NEED_TPM, NULL);
	if (note_details(rest, memo) && memo_set(memo, "state", vm_state_name(vm.state)) &&
	    memo_set_hex(memo, "digest", vm.digest) &&
	    memo_set_hex(memo, "files", vm_fingerprint(&vm, false)) &&
	    (!has_state || memo_set(memo, "carry", "yes")) &&
	    strlen(memo) + MEMO_SPARE < OPERATION_MEMO_MAX)
		return true;
	verdict_why(why, STEP_FAILED, "the description of its CPU, disks and CDs is too long");
	return false;
}

bool migration_has_room(const struct engine_view *view, const struct disk_list *disks,
                        const char *memo, const json_t *promised, struct step_why *why)
{
	return disks_check_targets(view, with_sizes(disks, memo),
	                           json_object_get(promised, "space"), why) == 0;
}

enum step_verdict migration_can_arrive(const struct engine_view *view, node_id target,
                                       struct bytes answer, const char *memo, struct step_why *why)
{
	struct vm_seen vm;
	struct bytes rest;
	if (!read_answer(answer, memo, &vm, &rest, why) ||
	    !vm_can_arrive(view, &vm, memo_get_hex(memo, "files"), 0, why))
		return STEP_FAILED;
	return vm_storages_observed(view, target, &vm, why);
}
