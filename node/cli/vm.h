/*
 * vm.h: commands about virtual machines that are more than one question.
 */
#ifndef ESSAIM_CLI_VM_H
#define ESSAIM_CLI_VM_H

#include "node/cli/commands.h"
#include "node/cli/fail.h"

/* `vm define FILE`: what is in the file goes with the operation. */
int vm_define_perform(struct invocation *in, struct failure *f);

/* `vm adopt NAME`: the definition that its own libvirt has, then an operation with it. */
int vm_adopt_perform(struct invocation *in, struct failure *f);
/* `vm undefine NAME`: also one whose node has left. */
int vm_undefine_perform(struct invocation *in, struct failure *f);
/* `vm create NAME …`: the same with one that its host's helper makes. */
int vm_create_perform(struct invocation *in, struct failure *f);
/* `vm set NAME …`: with --memory, --cpus or --iso the same with the one that its libvirt has, changed. */
int vm_set_perform(struct invocation *in, struct failure *f);
/* `vm start NAME`: an operation; --dry-run looks at its node, too; --without-master asks only this daemon. */
int vm_start_perform(struct invocation *in, struct failure *f);
/* `vm stop NAME`: also one whose guest was asked to shut down, and is being waited for. */
int vm_stop_perform(struct invocation *in, struct failure *f);
int vm_why_perform(struct invocation *in, struct failure *f);
/* console.c */
int vm_console_perform(struct invocation *in, struct failure *f);

/* ---- shared by these commands ---- */

/* Replaces the typed arguments by the operation's: `keys` and the definition of `answer`, and the flags. */
void vm_take_answer(struct invocation *in, const json_t *answer, const char *const *keys);
/* If an operation has defined the machine, records what libvirt added to its definition. Returns `code`. */
int vm_keep_defined(const struct invocation *in, int code, const char *name);
/* Resolves the values of --iso and --image that are relative to the working directory. */
void vm_make_paths_absolute(json_t *args);

#endif
