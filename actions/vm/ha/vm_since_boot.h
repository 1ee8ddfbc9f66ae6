/*
 * vm_since_boot.h: in one boot of its host a virtual machine is started by itself once, whoever asks how often.
 *
 * The starts after a boot are asked for in the boot's own name. So the audit rows say which machines that boot has
 * started: to the master, which refuses a second start (the first may have been asked for twice, and somebody may
 * have switched the machine off since), and to a daemon that starts anew in the middle of it.
 */
#ifndef ESSAIM_VM_SINCE_BOOT_H
#define ESSAIM_VM_SINCE_BOOT_H

#include "actions/engine/verb.h"
#include "proto/records/vm.h"

/* Who asks: "autostart after boot 3f2a91c0". `boot`: what tells it from other boots. */
void vm_boot_asks(const char *boot, char out[OPERATION_WHO_MAX + 1]);

/* Is it a host that asks, after its boot? */
bool vm_boot_asked(const char *who);

/* Did `who` start that machine, by this row? */
bool vm_started_by(const struct audit_row *row, const char *who, const char *name);

/* `who` asks for a start: is it a boot that has started that machine already? */
bool vm_started_since_boot(const struct engine_view *view, const char *who, const char *name);

/*
 * What was done with that machine on that node last ("start", "stop" …), if that was a moment ago: the node's own word may not
 * have come yet. "": nothing. Walks the whole audit.
 */
void vm_done_lately(const struct engine_view *view, const char *name, const struct vm_uuid *uuid, const char *node, instant now_wall, char out[OPERATION_WORD_MAX + 1]);
/* Was an operation on it rolled back a moment ago? The node's report may still show what that had defined. */
bool vm_undone_lately(const struct engine_view *view, const char *name, const struct vm_uuid *uuid, const char *node, instant now_wall);

/* The state that the node reported, corrected by a start or stop that it may not have reported yet. */
enum vm_state vm_state_lately(const struct engine_view *view, const struct vm_seen *vm, const char *node, instant now_wall);

#define VM_BY_HOST "its own host" /* the requester of a restart that is not due to a boot */

#endif
