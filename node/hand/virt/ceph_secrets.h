/*
 * ceph_secrets.h: libvirt's secrets for Ceph pools. Both return an enum virt_exit.
 */
#ifndef ESSAIM_VIRT_CEPH_SECRETS_H
#define ESSAIM_VIRT_CEPH_SECRETS_H

#include "node/hand/virt/virt.h"

/* Defines or updates the secret with that usage name, if this host has the key of such a pool. */
int ceph_secret_ensure(virConnectPtr libvirt, const char *usage);
/* The same for every pool. It removes the secrets of former pools that no machine names. */
int ceph_secrets_update(virConnectPtr libvirt);

#endif
