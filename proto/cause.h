/*
 * cause.h: why something was refused or has failed. Programs test the cause, never the sentence.
 *
 * Invariants
 *   1. The numbers are sent and stored, and the names are in the API. Add new rows at the end.
 *   2. A refusal whose cause has the name of an error code (node/commands/error_code.h) gets that
 *      code. Other causes leave the code as it is.
 */
#ifndef ESSAIM_CAUSE_H
#define ESSAIM_CAUSE_H

#include <stdint.h>

#define CAUSE_LEVEL 7 /* Below this wire version, a member may answer with only a sentence. */

#define CAUSE_TABLE(ROW)                                                                           \
	ROW(OTHER, "failed")                                                                       \
	ROW(NOT_FOUND, "not_found")                                                                \
	ROW(EXISTS, "already_exists")                                                              \
	ROW(NO_SPACE, "no_space")                                                                  \
	ROW(UNREACHABLE, "node_unreachable")                                                       \
	ROW(CONFLICT, "state_conflict")                                                            \
	ROW(OLD_MEMBERS, "upgrade_required")                                                       \
	ROW(NO_NODE, "node_not_found")                                                             \
	ROW(NO_STORAGE, "storage_not_found")                                                       \
	ROW(NO_VOLUME, "volume_not_found")                                                         \
	ROW(NO_VM, "vm_not_found")                                                                 \
	ROW(NO_KEY, "key_not_found")                                                               \
	ROW(VERSION, "version_mismatch")                                                           \
	ROW(LIMIT, "limit_reached")                                                                \
	ROW(TOO_LARGE, "too_large")                                                                \
	ROW(LEDGER_FULL, "ledger_full")                                                            \
	ROW(LOCK_HELD, "lock_held")                                                                \
	ROW(LOCK_LOST, "lock_lost")                                                                \
	ROW(NOT_MEMBER, "not_member")                                                              \
	ROW(CONSOLE_IN_USE, "console_in_use")                                                      \
	ROW(RUNNING, "running")                                                                    \
	ROW(NOT_RUNNING, "not_running")                                                            \
	ROW(IN_USE, "in_use")                                                                      \
	ROW(MISSING, "missing")                                                                    \
	ROW(CHANGED, "changed")                                                                    \
	ROW(TIMED_OUT, "timed_out")                                                                \
	ROW(HAS_CLUSTER, "has_cluster")                                                            \
	ROW(NOT_CONFIRMED, "not_confirmed")                                                        \
	ROW(UNKNOWN_COMMAND, "unknown_command")                                                    \
	ROW(CODE_REQUIRED, "code_required")

#define CAUSE_CONSTANT(constant, name) CAUSE_##constant,
enum refusal_cause { CAUSE_TABLE(CAUSE_CONSTANT) CAUSES };

/* A cause of a later release is CAUSE_OTHER. */
static inline enum refusal_cause cause_of_number(uint32_t number)
{
	return number < CAUSES ? (enum refusal_cause)number : CAUSE_OTHER;
}

/* The exit status of a root helper that refuses for this cause. Shells use 129 to 192 for signals.
 */
#define CAUSE_EXIT(cause) (192 + (int)(cause))
static_assert(CAUSE_EXIT(CAUSES) < 255, "a cause fits into an exit status");

static inline enum refusal_cause cause_of_exit(int status)
{
	return cause_of_number((uint32_t)(status - CAUSE_EXIT(0)));
}

#endif
