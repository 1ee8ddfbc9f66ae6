/*
 * drbd_steps.h: what the operations on managed DRBD resources share.
 *
 * An operation has a selection: one resource, all resources of a storage, or by default the ones
 * that it is creating. A step calls essaim-drbd once for each, in the order of their names, and
 * keeps its position in the memo.
 */
#ifndef ESSAIM_DRBD_STEPS_H
#define ESSAIM_DRBD_STEPS_H

#include "actions/drbd/drbd_call.h"
#include "actions/storage/volume_steps.h"

#define DRBD_LONG_TIMEOUT (24 * 3600 * SECOND) /* of one attempt */
#define DRBD_DEADLINE (14 * DRBD_LONG_TIMEOUT)

/* ---- planning; each returns 0, or -errno with the reason ---- */

/* Explains a refusal and returns `code`. */
#define DRBD_REFUSE(why, code, ...) (verdict_why(why, STEP_FAILED, __VA_ARGS__), (code))

/* The resource is ready and is not being recovered. */
int drbd_require_ready(const struct drbd_row *row, struct step_why *why);
/* Only `drbd recover`, which saves an undo copy, may discard one side of a split brain. */
int drbd_require_unsplit(const struct engine_view *view, const struct drbd_row *row,
                         struct step_why *why);
/* The node is a member and is not unreachable. */
int drbd_require_host(const struct engine_view *view, node_id node, struct engine_member *out,
                      struct step_why *why);
/* Whether operations go on without that host: it is dead, or has left the cluster. */
bool drbd_host_is_absent(const struct engine_view *view, node_id node);
/* As drbd_require_host, for an operation that would also accept an absent host. */
int drbd_require_host_or_verdict(const struct engine_view *view, node_id node,
                                 struct engine_member *out, struct step_why *why);
/* For `silence`: an operation does not wait for a host that was declared dead. */
enum silence_action drbd_silence(CONTEXT, node_id node, struct step_why *why);
/* It also gives up on a host that is silent for a minute, so that the reconciler can work again. */
enum silence_action drbd_brief_silence(CONTEXT, node_id node, struct step_why *why);
/*
 * Notes that the operation works on that storage. With `exclusive` no other such operation may be
 * open; without it, no exclusive one. A storage has more resources than an operation has locks.
 */
int drbd_enter_storage(const struct engine_view *view, const char *storage, bool exclusive,
                       struct operation_plan *plan, struct step_why *why);
/* Repeats that test, for operations that were planned at the same moment. */
CHECK(drbd_storage_entered);

/* ---- the selection ---- */

void drbd_select_resource(char *memo, const char *name);
void drbd_select_storage(char *memo, const char *storage);
/* Walks it in any order; start with *cursor = 0. */
bool drbd_selected(CONTEXT, uint32_t *cursor, struct drbd_row *out, uint64_t *out_version);
/* The resource whose turn it is for that word on this host. False: there is none left. */
bool drbd_turn(CONTEXT, const char *word, struct drbd_row *out);
/* Calls the word for that resource. If there is none, only undoing succeeds. */
bool drbd_call_each(CONTEXT, enum program program, const char *word, struct command_line *out,
                    struct step_why *why);
/* As drbd_call_done, but STEP_AGAIN while resources are left. */
JUDGE(drbd_each_done);

#define DRBD_STEP(title, at, build, ...)                                                           \
	{.name = (title),                                                                          \
	 .where = (at),                                                                            \
	 .act = {build, drbd_each_done},                                                           \
	 .resumable = true,                                                                        \
	 __VA_ARGS__}

/* ---- what a host answers, as lines KEY=VALUE, is kept in the memo under its ID ---- */

/* As drbd_call_done; keeps the answer. */
JUDGE(drbd_answered);
/* False: that node has not given this key. */
bool drbd_answer_of(const char *memo, node_id node, const char *key, char *out, size_t size);
bool drbd_answer_is(const char *memo, node_id node, const char *key, const char *value);

/* Makes the resource Secondary; refuses if it is open. */
BUILD(drbd_release);
BUILD(drbd_destroy);

#endif
