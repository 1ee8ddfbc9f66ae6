/*
 * vm_plan.h: which virtual machine a command means, where it is placed, and what speaks against what is wanted.
 *
 *     NAME --vm_place_of--> row, node --vm_plan--> target, lock, memo
 *
 * The memo: name=, uuid=; what steps find out: state= (of vm_state, or "none"), auto=yes. One operation at a time is
 * at a machine: its name and its uuid are locked.
 */
#ifndef ESSAIM_VM_PLAN_H
#define ESSAIM_VM_PLAN_H

#include "actions/vm/definition/vm_definition.h"
#include "actions/vm/migration/vm_leave.h"
#include "actions/vm/vm_rows.h"

struct vm_place {
	struct engine_member node; /* where it is placed, or is to be */
	const struct vm_row *row;
	uint64_t version;
	enum leave_proof leaves; /* another node than the row's: by what proof */
	bool shuts_down;         /* it may run there still: that is asked to end */
};

/* The one that "name" means, and its node, which answers. 0, or -errno with why not. `row` is valid until the next call. */
int vm_place_of(const struct plan_context *context, struct vm_place *out, struct step_why *why);
/* The same for what only the ledger is asked: its node may be away, or (id 0) no member any more. */
int vm_place_kept(const struct plan_context *context, struct vm_place *out, struct step_why *why);
/* May that machine be called so: is it a name, and free in the ledger and on its node? 0, or -errno with why not. */
int vm_name_free(const struct plan_context *context, const struct vm_place *place, const char *name, struct step_why *why);
/* The same for a name that libvirt has already given it, which may contain more characters. */
int vm_name_unused(const struct plan_context *context, const struct vm_place *place, const char *name, struct step_why *why);
/* Refuses a host that has another machine with this one's name. */
int vm_name_free_on(const struct plan_context *context, const struct engine_member *node, const struct vm_row *row, struct step_why *why);
/* The member of that name, if it can be given machines. */
int vm_host_named(const struct plan_context *context, const char *name, const struct vm_uuid *guest, struct engine_member *out, struct step_why *why);
/* The one that "name" means, on the node that "on" names, if that is given. */
int vm_place_on(const struct plan_context *context, struct vm_place *out, struct step_why *why);
/* The same machine, on that node. */
int vm_place_at(const struct plan_context *context, const struct engine_member *node, struct vm_place *place, struct step_why *why);
/* Negative, and why: it has more, or longer, than a row of ours tells others. */
int vm_definition_kept(const struct engine_view *view, const struct vm_definition *definition, struct step_why *why);
/* One to be defined, from the operation's blob: where, and whether it may be. */
int vm_place_new(const struct plan_context *context, struct vm_definition *definition, struct vm_place *out, struct step_why *why);

/* Targets (the host that it leaves first, if that is to be asked), locks, subject and memo. */
int vm_plan(const struct vm_place *place, const char *name, const struct vm_uuid *uuid, struct operation_plan *out,
            struct step_why *why);

#endif
