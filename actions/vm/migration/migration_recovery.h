/*
 * migration_recovery.h: decides where a guest goes on after a live migration has ended in any way.
 *
 * The table rests on one rule: the target is resumed only after the source has durably recorded
 * that it handed the guest over. A source without that record therefore has the newest state.
 */
#ifndef ESSAIM_MIGRATION_RECOVERY_H
#define ESSAIM_MIGRATION_RECOVERY_H

enum source_state {
	SOURCE_SILENT,
	SOURCE_RUNNING,  /* or paused for another reason than the migration */
	SOURCE_FROZEN,   /* paused by the migration, which has ended */
	SOURCE_MIGRATED, /* stopped after the target had confirmed memory and disks */
	SOURCE_ABSENT,   /* stopped for any other reason */
	SOURCE_DEAD,     /* its host is proven to be off, and cannot say what happened */
	SOURCE_STATES
};

enum target_state {
	TARGET_SILENT,
	TARGET_ABSENT,
	TARGET_INCOMPLETE,
	TARGET_COMPLETE, /* paused with a whole state, which is stale if the source ran on */
	TARGET_RUNNING,
	TARGET_STATES
};

enum recovery_action {
	RECOVERY_WAIT,
	RECOVERY_STAY,        /* resume a frozen source, and discard the target */
	RECOVERY_MOVE,        /* place the machine on the target, and let it run there */
	RECOVERY_STOP_SOURCE, /* and then move */
	RECOVERY_CONFLICT,    /* both copies have run: change nothing */
};

enum recovery_action migration_recover(enum source_state source, enum target_state target);

/* The words of essaim-virt and of the memo. Any other word reads as silent. */
const char *source_state_name(enum source_state state);
const char *target_state_name(enum target_state state);
enum source_state source_state_parse(const char *word);
enum target_state target_state_parse(const char *word);

#endif
