#include "actions/vm/migration/migration_snapshots.h"

CHECK(migration_has_snapshots)
{
	return migration_has(context->memo, MIGRATION_SNAPSHOTS) ? STEP_OK : STEP_SKIP;
}

static bool ask(CONTEXT, const char *word, const char *more, struct command_line *out)
{
	char tag[VOLUME_TAG_MAX + 1];
	if (!migration_has(context->memo, MIGRATION_SNAPSHOTS))
		return true; /* The skipped steps of an earlier leg are undone too. */
	bool built = vm_ask_driver(context, word, out);
	volume_tag(context->operation, tag);
	command_word(out, "%s", tag);
	if (more != NULL)
		command_word(out, "%s", more);
	return built;
}

BUILD(migration_park_snapshots)
{
	return ask(context, "park", NULL, out) && migration_disk_words(context, false, out);
}

BUILD(migration_restore_old_snapshots)
{
	return ask(context, "unpark", "old", out);
}

BUILD(migration_restore_new_snapshots)
{
	return ask(context, "unpark", "new", out);
}

BUILD(migration_drop_snapshots)
{
	return ask(context, "unpark", "drop", out);
}
