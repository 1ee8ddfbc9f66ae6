/*
 * world.h: a cluster as one node sees it, for tests of the decisions about machines.
 *
 * It stands in for the protocol core behind gossip.h, so a test sets members, rows, facts and
 * permits directly. The view on top of it is the real one of actions/coupling.
 */
#ifndef ESSAIM_TEST_WORLD_H
#define ESSAIM_TEST_WORLD_H

#include "actions/coupling/coupling.h"
#include "actions/vm/vm_rows.h"
#include "proto/records/drbd_row.h"
#include "proto/records/host.h"
#include "proto/records/storage.h"
#include "tests/unit/fixtures/variants.h"

#define MIB (UINT64_C(1) << 20)
#define GUESTS_MAX 24
#define MACHINES_MAX (4 * VMS_MAX + 2)

/* This node is A. The first three are hosts and voters. GONE was removed from the cluster. */
enum { A = 1, B, C, WITNESS, GONE, NODES };

struct world_host {
	struct vm_head libvirt;
	uint32_t guest_count;
	struct vm_seen guests[GUESTS_MAX];
};

struct world {
	struct now now;
	struct status_view status; /* The fields about the master and the members are derived. */
	bool caught_up, may_start;
	const char *unguarded; /* why the hand does not guard; NULL: it does */
	struct permit_view permit;
	/* By node. */
	struct member_view members[NODES];
	duration permit_wait[NODES];
	bool renews[NODES];
	void (*on_effect)(const struct effect *effect);
};

extern struct world w;
extern struct world_host hosts[NODES];
extern struct coupling *coupling;
extern const struct engine_view *view;
extern struct step_why why;

/* A healthy cluster with the master B, a shared storage at /vms, and 1 GiB on each host. */
void new_world(void);
/* Replaces the coupling. */
void couple(const char *fence, const struct verb_table *verbs);
void advance(duration time);
static inline bool says(const char *words)
{
	return strstr(why.text, words) != NULL;
}

/* ---- rows ---- */

/* A value without data deletes the row. */
void store_row(enum registry_kind kind, struct bytes name, struct bytes value);
/* Applies and empties the changes. Fails if one expects another version. */
void commit(struct verb_changes *changes);

/* Adds an armed machine of 100 MiB that should run. Its disk is /vms/NAME. */
struct vm_row *machine(const char *name, node_id node);
/* Gives the machine these devices, and stores it. */
void equip(struct vm_row *row, const char *devices);
#define DISK(path) "<disk type='file'><source file='" path "'/><target dev='vda'/></disk>"
void store(const struct vm_row *row);
/* Valid until the next call. */
const struct vm_row *stored(const char *name);
const char *name_of(const struct vm_uuid *uuid);

void store_storage(struct storage_row row);
void store_host(struct host_row row);
void store_resource(const struct drbd_row *row);
/* Moves the machine's disk to the resource r0, which has copies on A and B. */
struct drbd_row mirror(struct vm_row *row, enum drbd_kind kind);

/* A running `vm VERB` from A to B. `row` may be NULL. Not stored until store_operation(). */
struct operation_row *operation(const char *verb, const struct vm_row *row);
void store_operation(const struct operation_row *row);
void end_operations(void);
/* `vm VERB NAME` on that node, done just now. Not stored until store_audit(). */
struct audit_row *audit(const char *verb, const char *name, const char *node);
void store_audit(const struct audit_row *row);

/* ---- facts ---- */

/* A value without data withdraws the fact. */
struct fact_view *set_fact(node_id owner, const char *key, struct bytes value);
/* Publishes hosts[node]. */
void report(node_id node);
/* That host reports the machine in that state. Call report() after changing the result. */
struct vm_seen *guest(node_id node, const struct vm_row *row, enum vm_state state);
void set_libvirt(node_id node, enum inventory_state state);
void set_memory(node_id node, uint64_t mib);
void set_folder(node_id node, enum inventory_state state);
/* One side of r0. A NULL `peer_disk` means that it is not connected. */
struct drbd_resource side_of(const char *role, const char *disk, const char *peer_disk);
void report_resource(node_id node, struct drbd_resource resource);

#endif
