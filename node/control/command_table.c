/*
 * command_table.c: the daemon's copy of the table of commands.
 */
#include "node/control/command_functions.h"

#define CLIENT(function) NULL
#define DAEMON(function) function
#include "node/commands/table.inc"
