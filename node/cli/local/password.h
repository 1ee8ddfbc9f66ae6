/*
 * password.h: reads a password from the terminal, standard input or a file, never from an argument.
 */
#ifndef ESSAIM_CLI_PASSWORD_H
#define ESSAIM_CLI_PASSWORD_H

#include "node/commands/commands.h"

int prepare_new_password(struct invocation *in, struct failure *f);
/* Only if an option asks for it. */
int prepare_changed_password(struct invocation *in, struct failure *f);

/* Reads the files that `repository add` names. */
int prepare_repository_passwords(struct invocation *in, struct failure *f);
int prepare_ceph_key(struct invocation *in, struct failure *f);

#endif
