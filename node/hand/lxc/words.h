/*
 * words.h: what the commands about one container share.
 */
#ifndef ESSAIM_LXC_WORDS_H
#define ESSAIM_LXC_WORDS_H

#include "node/hand/lxc/lxc.h"

struct task {
	const char *uuid;
	char **words;
	bool defined;
	struct container container; /* if `defined`, or once a command has parsed its input */
	char xml[VM_DEFINITION_MAX + 1];
};

/* ---- words.c ---- */

/* From stdin, into `container`. */
int task_read_definition(struct task *t);
int task_require_state(const struct task *t, enum vm_state wanted);
int word_undefine(struct task *t);
int word_stop(struct task *t);

/* ---- moves.c ---- */

int word_describe(struct task *t);
int word_observe(struct task *t);
int word_check(struct task *t);
int word_accepts(struct task *t);
int word_admits(struct task *t);
int word_departs(struct task *t);
int word_receives(struct task *t);
int word_track(struct task *t);
int word_discard(struct task *t);

/* host_mounts.c: see actions/vm/attachments/attachment_change.h. */
int word_pass(struct task *t);
int word_restartable(struct task *t);
/* Could the guest mount this further HOST:GUEST? */
int word_mountable(struct task *t);

#endif
