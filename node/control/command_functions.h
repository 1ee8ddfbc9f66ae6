/*
 * command_functions.h: everything that a row of the table names with DAEMON().
 */
#ifndef ESSAIM_CONTROL_COMMAND_FUNCTIONS_H
#define ESSAIM_CONTROL_COMMAND_FUNCTIONS_H

#include "node/access/requests.h"
#include "node/control/control_verbs.h"
#include "node/observe/checkup.h"
#include "node/procedures/procedure.h"
#include "node/requests/backup_files.h"
#include "node/requests/browse.h"
#include "node/requests/inquiry.h"
#include "node/requests/ok_to_stop.h"
#include "node/requests/requests_backups.h"
#include "node/requests/requests_identity.h"
#include "node/requests/watch.h"

#endif
