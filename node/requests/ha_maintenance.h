/*
 * ha_maintenance.h: `cluster set ha-maintenance on`, which waits for the hosts.
 */
#ifndef ESSAIM_REQUESTS_HA_MAINTENANCE_H
#define ESSAIM_REQUESTS_HA_MAINTENANCE_H

#include "node/control/control_client.h"

/* Commits the setting. The result is `client->kept`, with the "unreachable" hosts added. */
void ha_maintenance_begin(struct client *client, const struct command *command);

#endif
