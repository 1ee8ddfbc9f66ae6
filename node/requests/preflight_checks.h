/*
 * preflight_checks.h: between a preflight's questions and timing (preflight.c) and the check of
 * each verb (preflight_checks.c).
 */
#ifndef ESSAIM_PREFLIGHT_CHECKS_H
#define ESSAIM_PREFLIGHT_CHECKS_H

#include "actions/engine/verb.h"
#include "actions/storage/disk_list.h"
#include "node/requests/preflight.h"

#define PARALLEL 16 /* hosts that are asked at once */

struct preflight;
/* Each of these sets `why` to refuse, asks a host, or sets `due`. Else the request has passed. */
typedef void begin_check(struct preflight *p, const struct plan_context *context);
typedef void take_answer(struct preflight *p, const struct plan_context *context,
                         struct bytes answer);

struct question {
	uint64_t number; /* 0: this slot is free */
	char node[NAME_MAX_SIZE + 1];
	take_answer *take;
};

struct preflight {
	LIST_ENTRY(preflight) link;
	struct body *body;
	uint64_t client;
	struct engine_request request;
	begin_check *begin;
	preflight_passed *passed;
	struct event *timer;
	instant began, until;
	struct question questions[PARALLEL];
	bool due; /* `begin` is to be called */
	struct step_why why, waits_for;
	uint32_t next_member;
	node_id host; /* the machine's new one, or the one to be evacuated */
	uint64_t digest, fingerprint;
	char memo[OPERATION_MEMO_MAX + 1]; /* of a migration's plan, or a start's CD images */
	struct disk_list disks;
	uint8_t blob[OPERATION_BLOB_MAX]; /* the request's */
};

/* Number 0 finds a free slot. NULL: there is none. */
struct question *preflight_question(struct preflight *p, uint64_t number);
/* A slot must be free. */
void preflight_ask(struct preflight *p, node_id node, const char *const *words, uint32_t count,
                   take_answer *take);
/* NULL: the request needs none. */
begin_check *preflight_check_of(const struct engine_request *request);

#endif
