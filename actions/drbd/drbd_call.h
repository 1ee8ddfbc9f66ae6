/*
 * drbd_call.h: how to call essaim-drbd (node/hand/drbd/) and read its answers.
 *
 *     essaim-drbd WORD ARGUMENT...      standard input: a line "SIDE ROW" for each resource
 *
 * SIDE is this host's position in the row's copies, and ROW is the encoded row in hexadecimal. The
 * word runs for each resource in turn and stops at the first failure. Every word can be repeated.
 *
 *     PROGRAM_DRBD        short words; never waits for LVM
 *     PROGRAM_DRBD_LVM    words that run LVM, under the hand's LVM lock
 *     PROGRAM_DRBD_WAIT   long words; may be killed, and print only "progress DONE TOTAL"
 */
#ifndef ESSAIM_DRBD_CALL_H
#define ESSAIM_DRBD_CALL_H

#include "actions/drbd/drbd_rows.h"
#include "actions/programs.h"

/* `attach` and `reconnect` print it with a bad sector. */
#define DRBD_UNREADABLE_KEY "unreadable"
#define DRBD_SAVED_FOLDER "/var/lib/drbd/essaim-saved"
#define DRBD_SAVED_MAX (256U << 20) /* bytes of differing blocks that one verification saves */
#define DRBD_RANGES_MAX 3000        /* characters; they pass through an operation's memo */

enum drbd_exit {
	DRBD_EXIT_DONE = 0,
	DRBD_EXIT_FAILED = 1,            /* something may have changed */
	DRBD_EXIT_NO = 3,                /* the answer of a word that only asks */
	DRBD_EXIT_REFUSED = LVM_NOT_RUN, /* nothing has changed */
};

/* Sets the program and the word, and adds `row` unless it is NULL. Arguments may follow. */
bool drbd_call(const struct step_context *context, enum program program, const char *word,
               const struct drbd_row *row, struct command_line *out, struct step_why *why);
/* Adds a resource to the standard input; sets `overflow` if it does not fit. */
void drbd_call_add(struct command_line *command, const struct drbd_row *row, int side);
/* Takes the first resource from such an input. False: it is empty or malformed. */
bool drbd_call_take(struct bytes *input, struct drbd_row *out, int *out_side);

/* Judges an action or an undo by enum drbd_exit, with the helper's message as the reason. */
enum step_verdict drbd_call_done(const struct step_context *context,
                                 const struct command_result *result, struct step_why *why);
/* Judges a probe: DONE is STEP_THERE and NO is STEP_ABSENT. */
enum step_verdict drbd_call_probed(const struct step_context *context,
                                   const struct command_result *result, struct step_why *why);

#endif
