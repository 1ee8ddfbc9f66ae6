/*
 * command_table.c: the client's copy of the table of commands.
 */
#include "node/cli/command_functions.h"

#define CLIENT(function) function
#define DAEMON(function) NULL
#include "node/commands/table.inc"
