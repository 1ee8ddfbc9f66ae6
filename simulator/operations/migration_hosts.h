/*
 * migration_hosts.h: libvirt and the disks of the two hosts of migration_model.c.
 *
 * A running guest writes all the time. Each write gets the next number, which its memory and its
 * disk then carry, so a copy that has missed a write is recognized.
 */
#ifndef ESSAIM_MIGRATION_HOSTS_H
#define ESSAIM_MIGRATION_HOSTS_H

#include "simulator/operations/model.h"

#define MODEL_SOURCE 1
#define MODEL_TARGET 2
#define MODEL_MACHINES_MAX 3
#define MODEL_UUID "11111111-1111-4111-8111-111111111111"

enum qemu_state {
	QEMU_OFF,
	QEMU_MIGRATED,
	QEMU_RUNNING,
	QEMU_FROZEN,
	QEMU_INCOMPLETE,
	QEMU_COMPLETE
};

/* How libvirt and essaim-virt leave the two hosts after a live transfer. */
struct transfer_ending {
	enum qemu_state source, target;
	bool recorded;
};

struct migration_case {
	const char *name;
	bool off, shutdown;
	bool armed; /* ha = restart, with a shared disk; otherwise the disk is local */
	struct transfer_ending ending;
	bool moves; /* without a further fault */
};

struct migration_host {
	enum qemu_state qemu;
	bool defined, recorded, has_disk, disk_renamed;
	uint64_t memory, disk; /* the last write that each has */
};

struct migration_world {
	const struct migration_case *scenario;
	struct migration_host hosts[HOSTS_MAX];
	uint64_t writes;
	uint32_t boots;
	uint32_t number; /* selects its name and UUID; only machine 0 may have a local disk */
};

const char *migration_hosts_name(const struct migration_world *m);
const char *migration_hosts_uuid(const struct migration_world *m);
const char *migration_hosts_definition(const struct migration_world *m);
void migration_hosts_write(struct migration_world *m);
void migration_hosts_perform(struct host *h, struct process *p);
bool migration_hosts_fact(struct hosts *w, uint32_t node, struct bytes key, struct fact_view *out);
/* The same two for a model with several machines. */
void migration_hosts_perform_on(struct migration_world *m, struct host *h, struct process *p);
bool migration_hosts_report(const struct migration_world *machines, uint32_t count, uint32_t node,
                            struct bytes key, struct fact_view *out);

#endif
