/*
 * command_functions.h: everything that a row of the table names with CLIENT().
 */
#ifndef ESSAIM_CLI_COMMAND_FUNCTIONS_H
#define ESSAIM_CLI_COMMAND_FUNCTIONS_H

#include "node/cli/add/add.h"
#include "node/cli/auth.h"
#include "node/cli/backup_restore.h"
#include "node/cli/drbd_override.h"
#include "node/cli/examine.h"
#include "node/cli/host.h"
#include "node/cli/local/backup.h"
#include "node/cli/local/extract.h"
#include "node/cli/local/import.h"
#include "node/cli/local/password.h"
#include "node/cli/local/upload.h"
#include "node/cli/operation.h"
#include "node/cli/prepare.h"
#include "node/cli/recover.h"
#include "node/cli/scripting.h"
#include "node/cli/seize.h"
#include "node/cli/show/show.h"
#include "node/cli/show/show_backups.h"
#include "node/cli/show/show_browse.h"
#include "node/cli/terminal/confirm.h"
#include "node/cli/terminal/help.h"
#include "node/cli/vm.h"

#endif
