/*
 * vm_elsewhere.h: which machines are to be started on another host, and on which: as the master sees it.
 *
 *     `ha = restart`, its host guarded it and is silent --it surely runs there no more (vm_leave.h)--> the next host to try
 *                                                       \--nobody can say so yet--> a fence may
 *
 * One that was off when its host was last heard stays off, unless that host lists it as stopped by essaim. What speaks
 * against a host is found out by the start itself, so they are tried one after the other, those with the fewest machines first.
 */
#ifndef ESSAIM_VM_ELSEWHERE_H
#define ESSAIM_VM_ELSEWHERE_H

#include "actions/vm/vm_rows.h"

/* A host's machines that should run, though it has stopped them or is about to: VM_UUID_SIZE bytes for each. */
#define FACT_KEY_VM_STOPPED "vm.stopped"

/* The value of that fact; empty if the host has none. */
struct bytes vm_stopped_on(const struct engine_view *view, node_id host);

struct vm_elsewhere {
	struct vm_uuid uuid;
	char name[VM_NAME_MAX + 1];
	node_id from;
	bool reported; /* Its host has reported that it runs, or that it was stopped for lack of a permit. */
	bool free; /* it surely runs there no more */
};

/* Walks them; start with *cursor = 0. */
bool vm_elsewhere_next(const struct engine_view *view, uint32_t *cursor, struct vm_elsewhere *out);
/* The name of the host to be tried when `tried` were; they are tried again and again. False: there is none. */
bool vm_elsewhere_host(const struct engine_view *view, node_id from, uint32_t tried, char out[NAME_MAX_SIZE + 1]);

#endif
