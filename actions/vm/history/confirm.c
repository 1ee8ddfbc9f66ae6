#include "actions/vm/history/confirm.h"

#include "proto/text/shell.h"
#include "proto/text/text.h"

enum step_verdict confirm_refuse_unobserved(const struct disk_list *kept,
                                            const struct kept_successor *successor,
                                            const char *reason, struct step_why *why)
{
	char command[SHELL_WORD_SIZE + 64];
	if (successor->machine[0] != '\0')
		say(command, sizeof command, "essaim vm revert %s", SHELL_WORD(successor->machine));
	else
		say(command, sizeof command, "essaim volume confirm %llu --forget",
		    (unsigned long long)kept_operation(kept));
	why->text[0] = '\0';
	step_why_more(why, command,
	              "the old disks may be the only copy, because the new ones cannot be checked: "
	              "%s. If they are lost, %s",
	              reason,
	              successor->machine[0] != '\0' ? "go back to the old ones"
	                                            : "drop the record and keep the files");
	return STEP_FAILED;
}

const char *confirm_spared_key(const struct disk_list *kept)
{
	static char key[VOLUME_TAG_MAX + 16];
	say(key, sizeof key, "spared-%s", kept->tag);
	return key;
}

const char *confirm_stand_in_key(const struct disk_list *kept)
{
	static char key[VOLUME_TAG_MAX + 16];
	say(key, sizeof key, "host-%s", kept->tag);
	return key;
}

void confirm_leave_out(struct disk_list *kept, uint64_t disks)
{
	for (uint32_t i = 0; i < kept->count; i++) {
		if (disks >> i & 1)
			kept->disks[i].from =
			    (struct disk_end){.kind = DISK_DEVICE, .path = NO_SOURCE};
	}
}

bool confirm_releases_volumes(const struct disk_list *kept, const struct arguments *arguments)
{
	for (uint32_t i = 0; i < kept->count; i++) {
		if (kept_under_own_name(kept, i))
			return arguments_get(arguments, "child") != NULL;
	}
	return false;
}

bool confirm_find_replacement(const struct engine_view *view, const struct disk_list *kept,
                              struct kept_successor *out)
{
	kept_successor_find(view, kept, out);
	return kept->deleted[0] == '\0' &&
	       (kept->deleted_since[0] == '\0' || out->machine[0] != '\0');
}
