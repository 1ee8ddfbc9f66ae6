/*
 * ceph_conf.h: reads the monitors from the ceph.conf of a Proxmox host.
 */
#ifndef ESSAIM_IMPORT_CEPH_CONF_H
#define ESSAIM_IMPORT_CEPH_CONF_H

/* The value if the line sets mon_host, without quotes or a comment; else NULL. Shortens `line`. */
const char *ceph_conf_monitors(char *line);

#endif
