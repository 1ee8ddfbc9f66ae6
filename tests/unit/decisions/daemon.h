/*
 * daemon.h: runs actions/coupling/ha.h in the world of world.h, as essaimd does, and checks
 * invariants.h at every step. It renews permits, but grants no request.
 */
#ifndef ESSAIM_TEST_DAEMON_H
#define ESSAIM_TEST_DAEMON_H

#include "actions/coupling/ha.h"
#include "tests/unit/decisions/seeds.h"
#include "tests/unit/decisions/world.h"

/* Seconds within which a step must follow its cause. They are generous, and not the code's own. */
#define SOON 8
#define EVENTUALLY 50
#define REQUESTS_MAX 256

struct sent_request {
	char verb[OPERATION_WORD_MAX + 1], name[VM_NAME_MAX + 1];
	struct arguments arguments;
	bool at_boot;
	node_id on; /* the target of a fail-over */
	instant at;
};

struct daemon {
	struct ha *ha;
	bool has_fence, shuts_down, wants_permits;
	bool was_current; /* This process has had a permit, and a ledger as new as that. */
	bool woken;       /* the last result of ha_effect() */
	bool rechecks;
	enum ha_boot_state boot;
	uint32_t knocks[NODES];
	uint32_t request_count, save_count, order_count; /* in the last pass() */
	/* The rest outlasts the process. */
	const char *refusal; /* of the hand; NULL: it accepts */
	bool hand_is_silent;
	struct vm_ran hand; /* what the hand guards, and until when */
	struct vm_ran saved;
};

extern struct daemon d;
extern struct sent_request requests[REQUESTS_MAX];

/* `settings` needs only the fence and the boot. */
void start_daemon(struct ha_settings settings);
/* The process is killed, and another starts from what it had saved. */
void restart_daemon(void);
void shut_host_down(void);
/* The first step is taken at once, and the others when the daemon asks for them. */
void pass(int seconds);

/* The first such request of the last pass(), or NULL. A NULL `row` stands for any machine. */
const struct sent_request *requested(const char *verb, const struct vm_row *row);
/* Lets time pass until that request is made. NULL if it is not made in time. */
const struct sent_request *await(const char *verb, const struct vm_row *row, int seconds);
bool has_argument(const struct sent_request *request, const char *name, const char *value);
bool hand_lists(const struct vm_row *row);
bool is_guarded(const struct vm_row *row);
/* This node's answer in that fact; VM_STATUS_UNKNOWN if there is none. */
struct vm_answer published(const char *key, const struct vm_row *row);
#define status_of(row) published(FACT_KEY_VM_STATUS, row).status

#endif
