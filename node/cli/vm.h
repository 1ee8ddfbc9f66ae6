/*
 * vm.h: the client's part of the commands about virtual machines.
 */
#ifndef ESSAIM_CLI_VM_H
#define ESSAIM_CLI_VM_H

#include "node/commands/commands.h"
#include "node/commands/fail.h"

/* `vm define FILE`: reads the file. */
int prepare_vm_define(struct invocation *in, struct failure *f);
/* Resolves the values of --iso and --image that are relative to the working directory. */
int prepare_vm_files(struct invocation *in, struct failure *f);
/* --without-master has the name typed. */
int prepare_vm_names(struct invocation *in, struct failure *f);
int prepare_vm_start(struct invocation *in, struct failure *f);
void show_vm_why(const struct invocation *in, const json_t *result);
/* local/console.c */
int vm_console_perform(struct invocation *in, struct failure *f);
/* local/exec.c */
int ct_exec_perform(struct invocation *in, struct failure *f);

#endif
