/*
 * backup_restore.h: `backup restore` asks for the machine's name if it would replace the machine.
 */
#ifndef ESSAIM_CLI_BACKUP_RESTORE_H
#define ESSAIM_CLI_BACKUP_RESTORE_H

#include "node/commands/commands.h"

int backup_restore_perform(struct invocation *in, struct failure *f);

#endif
