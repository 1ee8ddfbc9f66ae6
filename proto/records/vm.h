/*
 * vm.h: virtual machines: as their node sees them (signed facts), and as the ledger keeps those that are ours
 * (the value of a registry row of kind 'm').
 *
 *     driver --actions/driver--> vm_seen --vm_page_take, vm_page_encode--> facts "vm/N", and the head "vm"
 *     vm define, create --> row 'm': name, uuid, placement, libvirt's own definition
 *
 * Invariants
 *   1. A machine is its uuid; names are for people. What lies on a page depends on the uuid and the number of
 *      pages alone, so a change of one machine changes one page.
 *   2. `node` of a row is the placement: the only node on which essaim ever starts it.
 *   3. `restart` counts only while `armed` is `node`: vm_armed. Then it runs there only while a master permits it
 *      (gossip/ledger/permit.h).
 *   4. Encoded, a page is at most FACT_VALUE_MAX bytes, a row VM_ROW_MAX; what does not fit a page is counted in
 *      `more`. decode refuses what is outside these limits; decode(encode(x)) == x.
 *   5. A container is a machine whose uuid says so: vm_is_container. No record stores the kind.
 */
#ifndef ESSAIM_VM_H
#define ESSAIM_VM_H

#include "proto/codec/codec.h"
#include "proto/records/inventory.h"
#include "proto/records/registry.h"
#include "proto/records/vm_needs.h"

#define FACT_KEY_VM "vm"

#define VM_NAME_MAX 100
#define VM_UUID_SIZE 16
#define VM_UUID_TEXT 37 /* with its dashes and a NUL */
#define VM_PATH_MAX 255
#define VM_TARGET_MAX 15
#define VM_BRIDGE_MAX 15 /* the kernel's own limit of an interface's name */
#define VM_HOST_BRIDGES_MAX 1023
#define VM_TAGS_MAX 200
#define VM_ORDER_MAX 999
#define VM_DISKS_MAX 24       /* of a managed machine */
#define VM_LISTED_DISKS_MAX 8 /* in `disks` of a report; its `needs` have all */
#define VM_EDIT_LEVEL 6       /* Below it, a managed machine has only the listed disks. */
#define VM_BRIDGES_MAX 4
#define VMS_MAX 512      /* of one node */
#define VM_PAGES_MAX 4
#define VM_DEFINITION_MAX (32 * 1024) /* it is handed over with the commands that need it, through the hand */
#define VM_ROW_MAX (VM_DEFINITION_MAX + 768)
#define VM_FORMER_HOSTS_MAX 16
#define VM_WANTED_LEVEL 6 /* An older master would drop `wanted` and `former_hosts` from the rows that it writes. */
#define VM_PLACEMENT_LEVEL 6 /* It would also drop `placement`, and ignore the rule. */
#define VM_CONTAINER_LEVEL 6 /* An older hand would pass a container to libvirt. */
#define VM_TEMPLATE_LEVEL 7
#define VM_FAST_LEVEL 7      /* An older host would neither pause nor discard a guest with failover = fast. */
#define VM_NODES_MAX 16
#define VM_GROUP_MAX 63
#define VM_GROUP_FORM "one word of at most 63 letters, digits and + _ . -"

enum vm_state {
	VM_OFF = 0,
	VM_RUNNING = 1,
	VM_PAUSED = 2,
	VM_STOPPING = 3, /* it was asked to shut down, and does */
	VM_CRASHED = 4,
	VM_ASLEEP = 5,   /* suspended by itself */
	VM_STATES
};

/* What the users want of a machine with `ha = restart`. */
enum vm_wanted {
	VM_WANTED_UNKNOWN = 0, /* not recorded yet: the reports of its host stand in for it */
	VM_WANTED_OFF = 1,
	VM_WANTED_RUNNING = 2,
};

struct vm_uuid {
	uint8_t bytes[VM_UUID_SIZE];
};

struct vm_disk {
	char target[VM_TARGET_MAX + 1]; /* "vda" */
	char source[VM_PATH_MAX + 1];   /* a file or a device; "" an empty drive, or nothing of this machine */
	bool removable;                 /* a CD or floppy: read, never written */
};

struct vm_seen {
	struct vm_uuid uuid;
	char name[VM_NAME_MAX + 1];
	enum vm_state state;
	uint64_t memory; /* bytes, at most */
	uint32_t cpus;
	bool persistent, autostart; /* by libvirt's own words */
	bool saved;                 /* it will resume from saved memory; only in a driver's answer, not in reports */
	bool io_error;              /* it is paused because its storage is full or has failed */
	bool failed;                /* It is off, and nothing shows that its guest or a user has stopped it. */
	uint32_t disk_count, bridge_count;
	struct vm_disk disks[VM_LISTED_DISKS_MAX];
	char bridges[VM_BRIDGES_MAX][VM_BRIDGE_MAX + 1];
	uint64_t digest; /* vm_digest of the definition for its next start; 0: not known */
	struct vm_needs needs;
};

struct vm_head {
	enum inventory_state state;
	instant since_wall; /* unknown, stuck: since when */
	uint32_t page_count, vm_count, more;
	bool describes; /* this host resolves what its machines need */
	bool has_lxc, lacks_virt; /* It has essaim-lxc; it has no essaim-virt beside that. */
	bool containers_seen;     /* `state` is only libvirt's: what it tells of its containers is current. */
	char bridges[VM_HOST_BRIDGES_MAX + 1]; /* its host's, each with a blank on both sides: " br0 br1 "; "": it does not say */
	char uplinks[VM_HOST_BRIDGES_MAX + 1]; /* see uplinks_report; "": it builds no VLANs, or does not say */
};

struct vm_page {
	uint32_t count, more;
	struct vm_seen list[VMS_MAX];
};

/* See actions/vm/ha/placement_rule.h. */
struct vm_placement {
	uint32_t node_count; /* 0: any node */
	node_id nodes[VM_NODES_MAX];
	char apart[VM_GROUP_MAX + 1]; /* The machines of one group avoid each other; "": none. */
};

struct vm_row {
	char name[VM_NAME_MAX + 1];
	struct vm_uuid uuid;
	node_id node;
	node_id home;               /* `node evacuate` took it away from there; 0: it is where it belongs */
	bool autostart;
	uint32_t order;             /* after a boot the lower ones are started first; 0: after all that have one */
	char tags[VM_TAGS_MAX + 1]; /* "prod,web"; "": none */
	bool restart;            /* ha = restart: if its host dies it is started elsewhere ... */
	node_id armed;           /* ... once that host has committed that it stops it without a permit; 0: none has */
	bool fast;               /* failover = fast: actions/vm/replicas/fast_failover.h */
	bool fast_armed;         /* That is in effect, on either host. Then `armed` is 0. */
	bool is_template;        /* It cannot start. */
	enum vm_wanted wanted;
	uint32_t former_host_count;
	node_id former_hosts[VM_FORMER_HOSTS_MAX]; /* It was proven to be off there when it left them; the oldest first. */
	struct vm_placement placement;
	uint64_t operation;      /* that made the row: for people */
	struct bytes definition; /* borrowed: libvirt's XML, as it was given */
};

const char *vm_state_name(enum vm_state state); /* "running"; "?" if there is none */
/* Is it using its disks? A paused one does. */
bool vm_state_alive(enum vm_state state);

/* Tells whether two copies of a definition differ. Never 0, and no protection against forgery. */
uint64_t vm_digest(struct bytes definition);

bool vm_uuid_parse(const char *text, struct vm_uuid *out); /* with or without dashes */
void vm_uuid_text(const struct vm_uuid *uuid, char out[VM_UUID_TEXT]);
bool vm_uuid_equal(const struct vm_uuid *a, const struct vm_uuid *b);
/* Of one that has none yet: a hash of the operation that makes it, so the same however often that is tried. */
void vm_uuid_make(const struct operation_row *making, struct vm_uuid *out);
/* A container's uuid has the custom version 8 of RFC 9562, and ends in the bytes "lxc1". */
bool vm_is_container(const struct vm_uuid *uuid);
bool vm_names_container(const char *uuid_text);
/* Turns 16 random bytes into a container's uuid. */
void vm_uuid_mark_container(struct vm_uuid *uuid);

/* Letters, digits and + _ . - : what a shell, a path and libvirt take for nothing else. */
bool vm_name_legal(const char *name);
/* A name that libvirt already has: any text without '/' and control characters that does not begin with '-'. */
bool vm_name_adoptable(const char *name);
/* Legal names, with a comma between; "": none. */
bool vm_tags_legal(const char *tags);
/* Is it one of the words that remove a rule or a group, such as "none"? */
bool vm_placement_clears(const char *word);
/* A group as a user types it, into lower case; "" if the text clears it. False: it is not VM_GROUP_FORM. */
bool vm_group_parse(const char *text, char out[VM_GROUP_MAX + 1]);
#define VM_NOTE_ARMED " permit" /* in what is noted for libvirt's hook: node/upkeep/vm_permit.h */

bool vm_row_legal(const struct vm_row *row);

static inline bool vm_armed(const struct vm_row *row)
{
	return row->restart && row->armed == row->node;
}

/* Whether it leaves a silent host without a fence or a declaration. */
static inline bool vm_fails_over(const struct vm_row *row)
{
	return vm_armed(row) || row->fast_armed;
}

static inline void vm_disarm(struct vm_row *row)
{
	row->armed = 0;
	row->fast_armed = false;
}

/* Also while that is being turned on or off. */
static inline bool vm_is_fast(const struct vm_row *row)
{
	return row->fast || row->fast_armed;
}

uint32_t vm_pages_for(uint32_t count, uint32_t now);
uint32_t vm_page_of(const struct vm_uuid *uuid, uint32_t pages);
/* Those of `list` that belong to `page`, in its order. */
void vm_page_take(const struct vm_seen *list, uint32_t count, uint32_t pages, uint32_t page, struct vm_page *out);

/* As inventory.h's: the size, 0 if it does not fit; a page is cut, the rest counted in `more`. */
size_t vm_head_encode(const struct vm_head *in, uint8_t *out, size_t room);
size_t vm_page_encode(const struct vm_page *in, struct arena *scratch, uint8_t *out, size_t room);
bool vm_head_decode(struct bytes in, struct arena *arena, struct vm_head *out);
bool vm_page_decode(struct bytes in, struct arena *arena, struct vm_page *out);

size_t vm_row_encode(const struct vm_row *in, uint8_t *out, size_t capacity);
/* `definition` lies in the arena: VM_ROW_ARENA bytes are always enough. */
#define VM_ROW_ARENA (VM_ROW_MAX + 1024)
bool vm_row_decode(struct bytes in, struct arena *arena, struct vm_row *out);

#endif
