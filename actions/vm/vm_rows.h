/*
 * vm_rows.h: the ledger's virtual machines, and what the nodes see of theirs, as verbs look at them.
 */
#ifndef ESSAIM_VM_ROWS_H
#define ESSAIM_VM_ROWS_H

#include "actions/engine/verb.h"
#include "proto/records/vm.h"

#define VM_IS_TEMPLATE "it is a template: clone it, or run essaim vm set %s --template no"
#define VM_CHANGED_MEANWHILE "its definition was changed meanwhile: try again"

/* A row with room for its definition, which points into it: not to be copied. */
struct vm_kept {
	struct vm_row row;
	_Alignas(16) uint8_t memory[VM_ROW_ARENA];
};

/* False: there is none. `version` may be NULL. */
bool vm_find(const struct engine_view *view, const char *name, struct vm_kept *out, uint64_t *version);
/* The same by UUID. Use this for a host's report, which may be older than a rename. */
bool vm_find_by_uuid(const struct engine_view *view, const struct vm_uuid *uuid, struct vm_kept *out);
/* Walks them; start with *cursor = 0. */
bool vm_next(const struct engine_view *view, uint32_t *cursor, struct vm_kept *out);
/* One change of the row that `row` names; `deleted`: it goes. False: no room. */
bool vm_change(struct verb_changes *changes, const struct vm_row *row, bool deleted, uint64_t expected);
/* The host's own row makes the master's silence towards it begin anew (gossip/ledger/permit.h). */
bool vm_note_armed_host(node_id host, const char *machine, struct verb_changes *out);

/* "no virtual machine of ours is called 'x' (did you mean 'y'?): essaim vm list shows them"; returns -ENOENT. */
int refuse_unknown_vm(const struct engine_view *view, const char *name, struct step_why *why);

/* How that node's libvirt is, by its last word; INVENTORY_BLIND: it has said nothing. */
enum inventory_state vm_libvirt_of(const struct engine_view *view, node_id node);
/* The same for one kind of guest: a host goes on reporting its containers while its libvirt does not answer. */
enum inventory_state vm_driver_of(const struct engine_view *view, node_id node, bool container);
/* Why `node` takes no command for this kind of guest. `state` is INVENTORY_NONE, INVENTORY_UNKNOWN or INVENTORY_STUCK. */
void vm_driver_explain(enum inventory_state state, bool container, const char *node, char *why, size_t size);
/* Has that node the driver for this kind of guest? 0, or -errno with the reason. `why` may be NULL. */
int vm_driver_check(const struct engine_view *view, const struct engine_member *node, const struct vm_uuid *uuid, struct step_why *why);
/* Has that node's host such a bridge? True, too, if it does not say. For a VLAN's bridge: has it reported that it can build it? */
bool vm_bridge_on(const struct engine_view *view, node_id node, const char *bridge);
/* Each machine that any node sees, until `seen` says that it has enough: then true. `vm` is valid for the call. */
typedef bool vm_seen_by(void *context, const struct engine_member *node, const struct vm_seen *vm);
bool vm_walk(const struct engine_view *view, vm_seen_by *seen, void *context);
/* The same for one node. */
bool vm_walk_node(const struct engine_view *view, const struct engine_member *node, vm_seen_by *seen, void *context);
/* What the node that the machine is placed on last reported of it. False: nothing. Not to be called during a walk. */
bool vm_seen_at_home(const struct engine_view *view, const struct vm_row *row, struct vm_seen *out);
/* The summary of that node's last report. False: there is none. */
bool vm_head_of(const struct engine_view *view, node_id node, struct vm_head *out);

#endif
