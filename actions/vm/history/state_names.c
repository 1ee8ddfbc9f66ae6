/*
 * state_names.c: finds the guest and the state that a user means.
 */
#include <errno.h>
#include <string.h>

#include "actions/vm/history/guest_state.h"
#include "actions/vm/history/snapshot.h"
#include "proto/text/shell.h"

static struct guest_state state; /* Both are large, and used for the length of one call. */
static struct disk_list kept;

bool state_guest_name(const struct engine_view *view, const struct disk_list *record,
                      char out[VM_NAME_MAX + 1])
{
	struct vm_uuid uuid;
	if (!vm_uuid_parse(record->owner, &uuid))
		return false;
	bool has_row = vm_find_by_uuid(view, &uuid, &state.guest) ||
	               (record->deleted_since[0] == '\0' && state_of_record(view, record, &state));
	say(out, VM_NAME_MAX + 1, "%s",
	    has_row                                ? state.guest.row.name
	    : kept_deleted_name(record)[0] != '\0' ? kept_deleted_name(record)
	                                           : record->owner);
	return true;
}

static bool is_of(const struct engine_view *view, const struct disk_list *record, const char *name)
{
	char its_name[VM_NAME_MAX + 1];
	struct vm_uuid given, owner;
	return vm_uuid_parse(record->owner, &owner) &&
	       ((vm_uuid_parse(name, &given) && vm_uuid_equal(&given, &owner)) ||
	        kept_was_deleted_as(view, record, name) ||
	        (state_guest_name(view, record, its_name) && strcmp(name, its_name) == 0));
}

int state_find_guest(const struct engine_view *view, const char *name, char uuid[VM_UUID_TEXT],
                     struct step_why *why)
{
	char command[VM_UUID_TEXT + 32], owner[VM_UUID_TEXT] = "";
	struct vm_uuid given;
	if (vm_find(view, name, &state.guest, NULL) ||
	    (vm_uuid_parse(name, &given) && vm_find_by_uuid(view, &given, &state.guest))) {
		vm_uuid_text(&state.guest.row.uuid, uuid);
		return 0;
	}
	json_t *found = json_object();
	why->text[0] = '\0';
	if (vm_uuid_parse(name, &given))
		vm_uuid_text(&given, owner);
	for (uint32_t cursor = 0; kept_next_about(
		 view, &cursor, KEPT_TEXTS(name, owner[0] != '\0' ? owner : NULL), &kept);) {
		if (json_object_get(found, kept.owner) != NULL || !is_of(view, &kept, name))
			continue;
		json_object_set_new(found, kept.owner, json_true());
		say(uuid, VM_UUID_TEXT, "%s", kept.owner);
		say(command, sizeof command, "essaim vm history %s", uuid);
		step_why_more(why, command, "'%s' may be the former machine of operation %llu",
		              name, (unsigned long long)kept_operation(&kept));
	}
	size_t count = json_object_size(found);
	json_decref(found);
	return count == 0 ? refuse_unknown_vm(view, name, why) : count == 1 ? 0 : -EINVAL;
}

int state_find(const struct engine_view *view, const char *name, const char *id,
               struct disk_list *out, struct step_why *why)
{
	char uuid[VM_UUID_TEXT], tag[VOLUME_TAG_MAX + 1];
	kept_tag_prefix(id, tag);
	for (uint32_t cursor = 0; kept_next_about(view, &cursor, KEPT_TEXTS(tag), out);) {
		if (kept_is_of_operation(out, id) && is_of(view, out, name))
			return 0;
	}
	int status = state_find_guest(view, name, uuid, why);
	if (status == 0 && snapshot_named(view, uuid, id, out))
		return 0;
	if (status == 0)
		verdict_why(why, STEP_FAILED,
		            "'%s' has no kept state '%.100s': essaim vm history %s", name, id,
		            SHELL_WORD(name));
	return -ENOENT;
}

/* Lists the choices if the records of that name belong to several machines or volumes. */
static bool names_several(const struct engine_view *view, const char *title, struct step_why *why)
{
	char command[64];
	uint64_t last = 0;
	bool several = false;
	struct vm_uuid uuid;
	verdict_why(why, STEP_FAILED, "several %s were called '%.170s'",
	            strchr(title, '/') != NULL ? "volumes" : "deleted machines", title);
	for (uint32_t cursor = 0; kept_next_plain(view, &cursor, &kept);) {
		if (!kept_is_meant(view, &kept, title))
			continue;
		bool of_guest = vm_uuid_parse(kept.owner, &uuid);
		uint64_t id = 1 + (of_guest ? disk_id_from(kept.owner) : kept.disks[0].id);
		several = several || (last != 0 && last != id);
		last = id;
		say(command, sizeof command, "essaim volume confirm %llu",
		    (unsigned long long)kept_operation(&kept));
		step_why_more(why, command, "old disks of the %s %s",
		              of_guest ? "machine" : "volume that became", kept.owner);
	}
	if (!several)
		why->text[0] = '\0';
	return several;
}

/* The name of a deleted machine can be a number, like that of an operation. */
bool kept_title_is_ambiguous(const struct engine_view *view, const char *title,
                             struct step_why *why)
{
	char of_machine[DISK_OWNER_SIZE] = "", of_operation[VOLUME_TAG_MAX + 1] = "";
	for (uint32_t cursor = 0; kept_next_plain(view, &cursor, &kept);) {
		if (is_snapshot(&kept))
			continue;
		if (kept_was_deleted_as(view, &kept, title))
			say(of_machine, sizeof of_machine, "%s", kept.owner);
		else if (kept_is_of_operation(&kept, title))
			say(of_operation, sizeof of_operation, "%s", kept.tag);
	}
	if (of_machine[0] == '\0' || of_operation[0] == '\0')
		return names_several(view, title, why);
	verdict_why(why, STEP_FAILED,
	            "%s is both an operation and a deleted machine: confirm %s for the operation, "
	            "or %s for the machine",
	            title, of_operation, of_machine);
	return true;
}
