/*
 * preflight.h: lets a plan ask the hosts, whose reports can be half a minute old.
 *
 * A plan stays a pure function. preflight_ask returns the answer if it has one, and otherwise
 * notes the question. The plan is made again when the answers are in, and counts only if all its
 * questions were answered. An answer belongs to its host and its words, so a plan that has changed
 * meanwhile asks anew.
 */
#ifndef ESSAIM_ENGINE_PREFLIGHT_H
#define ESSAIM_ENGINE_PREFLIGHT_H

#include "actions/engine/verb.h"

#define PREFLIGHT_LEVEL 7 /* from which every master asks the hosts */
#define PREFLIGHT_PARALLEL 16
#define PREFLIGHT_QUESTIONS_MAX 2048
#define PREFLIGHT_ANSWERS_SIZE 49152
#define PREFLIGHT_RETRY (100 * MILLISECOND)
#define PREFLIGHT_REPORT_LAG (3 * SECOND) /* A host reports a change of DRBD within a second. */

/* ---- for plans ---- */

/* The words are those of PROGRAM_VIRT_LINE. */
struct host_question {
	node_id node;
	const char *const *words;
	uint32_t count;
};

/* 0 with the answer; -EINPROGRESS: it is not there yet; -EIO: the host cannot answer. */
int preflight_ask(const struct plan_context *context, struct host_question question,
                  struct bytes *answer, struct step_why *why);
/* The same, but -EIO if it is unanswered when half of the request's time is over. */
int preflight_ask_briefly(const struct plan_context *context, struct host_question question,
                          struct bytes *answer, struct step_why *why);
/*
 * The answer is two marks of the file or device, or empty if nothing is at that path. As
 * preflight_ask, or -EPROTO if the hosts are not asked for this plan.
 */
int preflight_identify(const struct plan_context *context, node_id node, const char *path,
                       struct bytes *answer);
/* True only if that host has answered that both paths lead to one file. */
bool preflight_same_file(const struct plan_context *context, node_id node, const char *a,
                         const char *b);
/* Asks everything again shortly. `reason` is the refusal if the time runs out. Returns
 * -EINPROGRESS. */
int preflight_retry(const struct plan_context *context, const char *reason);

/* ---- for the code that carries the questions ---- */

/* Returns the number under which the answer will come, or 0 if it cannot be asked now. */
typedef uint64_t preflight_sender(void *context, const struct host_question *question);

struct preflight {
	bool hurries;        /* Set it when half of the time is over. */
	bool awaits_reports; /* Set it while current_plan_doubts_report may delay a plan. */

	/* The results of the last preflight_plan. */
	bool unasked;    /* It has questions for preflight_send. */
	bool retries;    /* Call preflight_forget after PREFLIGHT_RETRY. */
	bool planned;    /* The plan has its locks, even if it waits for answers. */
	bool refused;    /* The refusal follows from an answer, and not only from reports. */
	bool incomplete; /* The plan did without the answer of a host. */
	bool waits;
	struct step_why waits_for;
	struct engine_request request; /* with the arguments that the verb has added */
	char demand[ENGINE_DEMAND_MAX + 1], confirm[ENGINE_CONFIRM_MAX + 1];

	preflight_sender *send;
	void *send_context;
	uint32_t count, unanswered, used;
	struct preflight_question {
		uint64_t hash, number; /* number 0: answered */
		uint16_t offset, size;
		bool failed;
	} questions[PREFLIGHT_QUESTIONS_MAX];
	uint8_t answers[PREFLIGHT_ANSWERS_SIZE];
};

struct preflight_call {
	const struct verb_table *verbs;
	const struct engine_view *view;
	const struct engine_request *request;
	instant now_wall;
	struct operation_plan *plan; /* the result */
};

/* Drops all questions and answers. It also prepares memory that is not zeroed. */
void preflight_forget(struct preflight *p);
/* Checks and plans a request. 0; -EINPROGRESS, with what it waits for; or another -errno. */
int preflight_plan(struct preflight *p, const struct preflight_call *call, struct step_why *why);
enum refusal_cause cause_of_error(int error);
/* Sends the new questions of that plan. */
void preflight_send(struct preflight *p, const struct preflight_call *call, preflight_sender *send,
                    void *context);
/* With `failed`, the text is the reason. False: it does not wait for that number. */
bool preflight_answer(struct preflight *p, uint64_t number, bool failed, struct bytes text);

#endif
