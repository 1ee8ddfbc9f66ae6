/*
 * ceph_conf.h: reads the monitors from the ceph.conf of a Proxmox host.
 */
#ifndef ESSAIM_IMPORT_CEPH_CONF_H
#define ESSAIM_IMPORT_CEPH_CONF_H

#include <stdio.h>

/* The mon_host that applies to client.admin, as Proxmox connects, or NULL. The caller frees it. */
char *ceph_conf_monitors(FILE *in);

#endif
