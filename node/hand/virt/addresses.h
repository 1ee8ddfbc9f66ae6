/*
 * addresses.h: finds the IP addresses of running guests: from the guest agent, or else from
 * libvirt's DHCP leases and the host's neighbour table.
 */
#ifndef ESSAIM_VIRT_ADDRESSES_H
#define ESSAIM_VIRT_ADDRESSES_H

#include <jansson.h>

#include "node/hand/virt/virt.h"

/* Sets "addresses" in answer[UUID] for each guest of the list, which ends with NULL. */
void addresses_add(virDomainPtr *running, json_t *answer);

#endif
