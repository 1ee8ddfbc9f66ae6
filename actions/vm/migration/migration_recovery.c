#include "actions/vm/migration/migration_recovery.h"

#include <string.h>

#define WAIT RECOVERY_WAIT
#define STAY RECOVERY_STAY
#define MOVE RECOVERY_MOVE
#define STOP RECOVERY_STOP_SOURCE
#define BOTH RECOVERY_CONFLICT

/* clang-format off */
static const enum recovery_action table[SOURCE_STATES][TARGET_STATES] = {
	/* target:           silent absent incomplete complete running */
	[SOURCE_SILENT]   = {WAIT,  WAIT,  WAIT,      WAIT,    WAIT},
	[SOURCE_RUNNING]  = {STAY,  STAY,  STAY,      STAY,    BOTH},
	[SOURCE_FROZEN]   = {STAY,  STAY,  STAY,      STOP,    STOP},
	[SOURCE_MIGRATED] = {MOVE,  MOVE,  MOVE,      MOVE,    MOVE},
	[SOURCE_ABSENT]   = {STAY,  STAY,  STAY,      STAY,    MOVE},
	[SOURCE_DEAD]     = {WAIT,  STAY,  STAY,      STAY,    MOVE},
};
/* clang-format on */

static const char *const source_names[SOURCE_STATES] = {"silent",   "running", "frozen",
                                                        "migrated", "absent",  "dead"};
static const char *const target_names[TARGET_STATES] = {"silent", "absent", "incomplete",
                                                        "complete", "running"};

enum recovery_action migration_recover(enum source_state source, enum target_state target)
{
	return table[source][target];
}

const char *source_state_name(enum source_state state)
{
	return source_names[state];
}

const char *target_state_name(enum target_state state)
{
	return target_names[state];
}

static unsigned index_of(const char *word, const char *const *names, unsigned count)
{
	for (unsigned i = 0; i < count; i++) {
		if (strcmp(word, names[i]) == 0)
			return i;
	}
	return 0;
}

enum source_state source_state_parse(const char *word)
{
	return (enum source_state)index_of(word, source_names, SOURCE_STATES);
}

enum target_state target_state_parse(const char *word)
{
	return (enum target_state)index_of(word, target_names, TARGET_STATES);
}
