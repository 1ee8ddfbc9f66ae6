/*
 * verify_results.h: what a run of `drbd verify` has found so far, as its memo holds it.
 */
#ifndef ESSAIM_VERIFY_RESULTS_H
#define ESSAIM_VERIFY_RESULTS_H

#include "actions/drbd/verb_drbd.h"

#define SAVING "saving" /* the variant */
#define KEY_SIZE (DRBD_NAME_MAX + 4)
#define RESULT_SIZE 160

enum outcome { DIFFERENT, UNVERIFIED, REPAIRED, EQUAL, OUTCOMES };

struct result {
	enum outcome outcome;
	/* Why it was not verified, or the differing bytes. On a classic stack the affected volumes
	 * follow, if known. */
	char detail[RESULT_SIZE];
};

#define SAVES_NEEDED 4

/* The memo has it as "s.NAME". */
struct saved {
	int count;     /* of the successful calls, or -1 after a failure */
	char text[96]; /* the first offsets, or why it failed */
};

bool verify_includes(const char *name, const struct drbd_row *row);
/* A resource that becomes ready during the run must not pass for verified. */
bool verify_next(CONTEXT, uint32_t *cursor, struct drbd_row *out, uint64_t *out_version);
/* 0: no target has a copy. */
node_id verify_host_among(const struct engine_view *view, const struct drbd_row *row,
                          const node_id *targets, uint32_t count);
node_id verify_host(CONTEXT, const struct drbd_row *row);
const char *verify_result_key(const struct drbd_row *row, char out[KEY_SIZE]);
const char *verify_position_key(node_id node, char out[KEY_SIZE]);
bool verify_has_passed(CONTEXT, const struct drbd_row *row);
struct result verify_result(CONTEXT, const struct drbd_row *row);
struct saved verify_saved(CONTEXT, const struct drbd_row *row);
bool verify_record(CONTEXT, enum operation_state state, struct verb_changes *out,
                   struct step_why *why);

#endif
