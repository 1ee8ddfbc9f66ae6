/*
 * engine_rules.h: one name and one sentence for every decision of the engine that can be traced.
 *
 * RULE(name, level, event, sentence): {op} the operation's number, {node} the other node, {value},
 * {text}. `event`: shown by `essaim events`.
 */
#ifndef ESSAIM_ENGINE_RULES_H
#define ESSAIM_ENGINE_RULES_H

#include <stdbool.h>
#include <stddef.h>

#define ENGINE_RULES(RULE)                                                                         \
	/* the master */                                                                           \
	RULE(QUEUED, notice, 1, "operation {op} was accepted: {text}")                             \
	RULE(REFUSED, info, 0, "a request was refused: {text}")                                    \
	RULE(REPEATED, info, 0, "a duplicate request for operation {op} was answered without running it again") \
	RULE(BEGINS, info, 0, "operation {op} acquired its locks and starts")                      \
	RULE(DISPATCHED, debug, 0, "operation {op}: sent the steps from {value} on to {node}")     \
	RULE(LEG_DONE, info, 0, "operation {op}: {node} completed its steps")                      \
	RULE(CANCELLING, notice, 1, "operation {op} is being cancelled: {text}")                   \
	RULE(GOES_BACK, notice, 1, "operation {op} is being undone: {text}")                       \
	RULE(ENDED, notice, 1, "operation {op} ended: {text}")                                     \
	RULE(ADOPTED, notice, 1, "this master takes over {value} open operations")                 \
	RULE(ADOPTS, info, 0, "operation {op} was taken over, querying its node")                  \
	RULE(TARGET_GONE, warning, 1, "operation {op}: {node} is no longer a member, so the outcome is unknown") \
	RULE(CONFLICT, debug, 0, "operation {op}: its record changed concurrently and is evaluated again") \
	RULE(JOB_DUE, notice, 1, "job {text}: run {value} starts")                                 \
	RULE(JOB_REFUSED, warning, 1, "job {text}: run {value} was refused")                       \
	RULE(AUDIT_DROPPED, debug, 0, "audit log entry {value} has expired and is deleted")        \
	/* the executor */                                                                         \
	RULE(TAKEN, info, 0, "operation {op}: this node starts at step {value}")                   \
	RULE(RESUMED, notice, 1, "operation {op}: resuming at step {value} after a restart")       \
	RULE(OLD_EPOCH, warning, 1, "operation {op}: refused a request of {node} from the outdated epoch {value}") \
	RULE(BEHIND, info, 0, "operation {op}: waiting for this node's ledger to catch up")        \
	RULE(NOT_OPEN, warning, 0, "operation {op}: refused a request of {node}: the operation has ended") \
	RULE(STEP, info, 0, "operation {op}: {text}")                                              \
	RULE(STEP_DONE, debug, 0, "operation {op}: {text}: done")                                  \
	RULE(STEP_FAILED, warning, 1, "operation {op}: {text}")                                    \
	RULE(PROBES, info, 0, "operation {op}: checking whether step {value} was completed")       \
	RULE(FOUND_DONE, notice, 0, "operation {op}: step {value} had already been completed")     \
	RULE(FOUND_ABSENT, notice, 0, "operation {op}: step {value} had not been completed")       \
	RULE(UNDOES, notice, 0, "operation {op}: undoing step {value}")                            \
	RULE(KILLED, notice, 0, "operation {op}: killing its command")                             \
	RULE(JOURNAL_FAILED, error, 1, "operation {op}: the journal cannot be written, so no step is started") \
	RULE(FORGOTTEN, debug, 0, "operation {op} has ended on all nodes: its journal is deleted")

enum engine_rule {
#define RULE(name, level, event, sentence) ENGINE_RULE_##name,
	ENGINE_RULES(RULE)
#undef RULE
	ENGINE_RULE_COUNT
};

enum engine_rule_level {
	ENGINE_LEVEL_debug, ENGINE_LEVEL_info, ENGINE_LEVEL_notice, ENGINE_LEVEL_warning, ENGINE_LEVEL_error,
};

struct engine_trace;

const char *engine_rule_name(enum engine_rule rule);
enum engine_rule_level engine_rule_level(enum engine_rule rule);
bool engine_rule_event(enum engine_rule rule);

/* The rule's sentence with its names filled in; `node`: that node's name. NUL-ended, cut at size. */
void engine_trace_sentence(const struct engine_trace *trace, const char *node, char *out, size_t size);

#endif
