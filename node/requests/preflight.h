/*
 * preflight.h: asks the hosts themselves before a request goes to the master.
 *
 * The master plans by the hosts' reports, which can be half a minute old and know only paths.
 *
 *     volume remove, rename          does any machine need that inode or device?
 *     node evacuate                  waits until the report agrees with what runs there
 *     vm migrate                     does it run? With --dry-run, as below
 *     vm clone, delete               is it off? Waits until the report has its present definition
 *     vm delete, volume confirm      does another machine need one of the disks?
 *     vm attach --disk               could it take the disk? With --dry-run, any device
 *     vm start, undefine --dry-run   the questions that the real operation asks in its steps
 *
 * A host that was asked and does not answer refuses the request.
 */
#ifndef ESSAIM_PREFLIGHT_H
#define ESSAIM_PREFLIGHT_H

#include "node/control/control_client.h"
#include "proto/engine_words.h"

typedef void preflight_passed(struct client *client, const struct engine_request *request);

/* Either refuses the client or calls `passed`, at once or later. */
void preflight(struct client *client, const struct engine_request *request,
               preflight_passed *passed);

#endif
