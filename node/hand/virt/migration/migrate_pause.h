/*
 * migrate_pause.h: tells whether somebody paused a guest during its live migration.
 *
 * libvirt reports `virsh suspend` as a pause by the migration, so the reason is of no use. The time
 * is: QEMU itself stops the guest only after it has begun to send the memory, and then answers no
 * query until it has sent the rest.
 */
#ifndef ESSAIM_MIGRATE_PAUSE_H
#define ESSAIM_MIGRATE_PAUSE_H

#include <libvirt/libvirt.h>

/*
 * Call it once, before the migration. It takes `domain`, whose connection must be newer than the
 * registration of libvirt's event loop, and runs that loop. False: libvirt's last error says why.
 */
bool pause_watch_begin(virDomainPtr domain);
/* Call it regularly during the migration. `job` must be newer than `state`. */
void pause_watch_sample(int state, const virDomainJobInfo *job);
/* Call it after the memory has arrived. */
bool pause_watch_was_paused(void);

#endif
