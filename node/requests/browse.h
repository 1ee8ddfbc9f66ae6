/*
 * browse.h: commands that show what only the hosts know. A host without an answer is reported as
 * unknown, with the reason.
 */
#ifndef ESSAIM_BROWSE_H
#define ESSAIM_BROWSE_H

#include "node/control/control_verbs.h"

verb_run verb_storage_files, verb_node_usage, verb_op_steps;

#endif
