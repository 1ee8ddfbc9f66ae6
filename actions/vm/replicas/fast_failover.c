#include "actions/vm/replicas/fast_failover.h"

#include <errno.h>
#include <string.h>

#include "actions/drbd/drbd_takeover.h"
#include "actions/storage/storage_rows.h"
#include "actions/vm/attachments/attachment.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/replicas/vm_replicas.h"
#include "actions/vm/vm_rows.h"
#include "proto/text/shell.h"

#define NEEDS "fast fail-over needs "

/* The disks, then the state volume. NULL after the last. */
static const struct drbd_row *volume_at(const struct vm_replicas *replicas, uint32_t position)
{
	if (position < replicas->count)
		return &replicas->disks[position];
	return position == replicas->count && replicas->has_state ? &replicas->state : NULL;
}

/* ---- which guests ---- */

static bool is_between(const struct engine_view *view, const struct drbd_row *volume, node_id one,
                       node_id other)
{
	return drbd_side_of(view, volume, one) >= 0 && drbd_side_of(view, volume, other) >= 0;
}

static bool escapes_fencing(const struct engine_view *view, const struct vm_need *need)
{
	struct drbd_row volume;
	if (vm_need_is_state(need))
		return need_is_shared(view, need);
	if ((!vm_need_is_disk(need) && need->kind != NEED_POOL_VOLUME) ||
	    need->flags & (NEED_READONLY | NEED_HISTORY))
		return false;
	return need->kind != NEED_DISK || !drbd_of_path(view, need->source, &volume, NULL);
}

static bool is_read_only_folder(const struct vm_row *row, const struct vm_need *need)
{
	struct attachments all;
	uint32_t readers = 0, writers = 0;
	if (strcmp(need->label, FOLDER_LABEL) != 0 || !attachments_read(row->definition, &all))
		return false;
	for (const struct attachment *a = all.list; a < all.list + all.count; a++)
		*(a->readonly ? &readers : &writers) += strcmp(a->source, need->source) == 0;
	return readers > 0 && writers == 0;
}

static bool object_to_needs(const struct engine_view *view, const struct vm_row *row,
                            const struct vm_needs *needs, struct step_why *why)
{
	struct vm_need need;
	bool found = false;
	for (uint32_t cursor = 0; vm_needs_next(needs, &cursor, &need);) {
		if (!escapes_fencing(view, &need) || is_read_only_folder(row, &need))
			continue;
		found = true;
		step_why_more(why, vm_need_is_state(&need) ? "" : "essaim help vm migrate",
		              NEEDS "all that it writes on a drbd storage, and %s is not",
		              need.source);
	}
	return found;
}

void fast_object(const struct engine_view *view, const struct vm_row *row, struct step_why *why)
{
	char title[DRBD_TITLE_SIZE];
	struct vm_seen vm;
	vm_needs_written(row->definition, &vm.needs);
	if (object_to_needs(view, row, &vm.needs, why) ||
	    (vm_seen_at_home(view, row, &vm) && object_to_needs(view, row, &vm.needs, why)))
		return;
	const struct vm_replicas *replicas = vm_replicas_of(view, row);
	const struct drbd_copy *pair = replicas->disks[0].copies;
	if (replicas->count == 0 || replicas->on_classic_stack)
		step_why_more(why, "essaim help storage add", NEEDS "its disks on a drbd storage");
	const struct drbd_resource *report =
	    replicas->count == 0 ? NULL : drbd_reported(view, row->node, replicas->disks[0].name);
	if (report != NULL && report->trouble.unpausable)
		step_why_more(why, "",
		              NEEDS "a cgroup of version 2 to pause it, and it runs in none");
	const struct drbd_row *volume = NULL;
	for (uint32_t i = 1; (volume = volume_at(replicas, i)) != NULL; i++) {
		if (!is_between(view, volume, pair[0].node, pair[1].node))
			step_why_more(why, "essaim drbd list",
			              NEEDS "all its volumes on the same two hosts, and %s is not",
			              drbd_title(volume, title));
	}
}

int fast_admit_storage(const struct engine_view *view, const struct vm_row *row,
                       const char *storage, struct step_why *why)
{
	struct storage_row found;
	if (row == NULL || !vm_is_fast(row))
		return 0;
	const struct drbd_row *first = volume_at(vm_replicas_of(view, row), 0);
	if (storage_find(view, storage, &found, NULL) &&
	    storage_has(&found, CAPABILITY_REPLICATED_VOLUMES) &&
	    (first == NULL || is_between(view, first, found.nodes[0], found.nodes[1])))
		return 0;
	verdict_why(why, STEP_FAILED,
	            NEEDS "all that it writes on a drbd storage of the same two hosts; to turn it "
	                  "off: essaim vm set %s --failover normal",
	            SHELL_WORD(row->name));
	return -EINVAL;
}

const struct vm_row *fast_guest_of(const struct engine_view *view, const struct drbd_row *resource)
{
	static struct vm_kept kept; /* too large for the stack */
	for (uint32_t cursor = 0; vm_next(view, &cursor, &kept);) {
		if (vm_is_fast(&kept.row) && vm_uses_replica(view, &kept.row, resource))
			return &kept.row;
	}
	return NULL;
}

/* ---- the proof ---- */

/* A host that the others hear may hear nobody, and a new master has no verdict on a dead one. */
static bool is_silent(const struct engine_view *view, node_id host)
{
	struct engine_member member;
	return view_member_by_id(view, host, &member) &&
	       (member.state == UNREACHABLE ||
	        (view->permit_wait != NULL && view->permit_wait(view->context, host) == 0));
}

static bool peer_can_take_over(const struct engine_view *view, const struct drbd_row *volume,
                               node_id host)
{
	struct engine_member peer;
	int side = drbd_side_of(view, volume, host);
	if (side < 0 || !drbd_member(view, volume, 1 - side, &peer) || peer.state == UNREACHABLE)
		return false;
	struct drbd_local local = drbd_local_of(drbd_reported(view, peer.id, volume->name));
	return drbd_may_take_over(volume, 1 - side, &local);
}

enum leave_proof leave_proof_to_start(const struct engine_view *view, const struct vm_row *row)
{
	enum leave_proof proof = leave_proof_of_vm(view, row);
	struct step_why why = {""};
	if (!row->fast_armed || leave_is_sure(proof) || !is_silent(view, row->node))
		return proof;
	const struct vm_replicas *replicas = vm_replicas_of(view, row);
	const struct drbd_row *volume = NULL;
	for (uint32_t i = 0; (volume = volume_at(replicas, i)) != NULL; i++) {
		if (!peer_can_take_over(view, volume, row->node))
			return proof;
	}
	fast_object(view, row, &why);
	return why.text[0] == '\0' ? LEAVE_REPLICA : proof;
}

bool fast_is_paused(const struct engine_view *view, const struct vm_row *row)
{
	if (!vm_is_fast(row))
		return false;
	const struct vm_replicas *replicas = vm_replicas_of(view, row);
	const struct drbd_row *volume = NULL;
	for (uint32_t i = 0; (volume = volume_at(replicas, i)) != NULL; i++) {
		struct drbd_local local =
		    drbd_local_of(drbd_reported(view, row->node, volume->name));
		if (drbd_is_cut_off(&local))
			return true;
	}
	return false;
}

/* ---- the rows ---- */

struct old_copy {
	struct drbd_row row;
	uint64_t version;
	struct drbd_copy *copy;
};

/* Walks that host's copies whose takeover is in that state. Start with *cursor = 0. */
static bool next_copy(const struct engine_view *view, const struct vm_replicas *replicas,
                      node_id host, enum drbd_takeover state, uint32_t *cursor,
                      struct old_copy *out)
{
	for (const struct drbd_row *volume; (volume = volume_at(replicas, (*cursor)++)) != NULL;) {
		int side = drbd_side_of(view, volume, host);
		if (side >= 0 && volume->copies[side].takeover == state &&
		    drbd_find(view, volume->name, &out->row, &out->version)) {
			out->copy = &out->row.copies[side];
			return true;
		}
	}
	return false;
}

bool fast_begin_takeover(const struct engine_view *view, const struct vm_row *row,
                         struct verb_changes *out)
{
	const struct vm_replicas *replicas = vm_replicas_of(view, row);
	struct old_copy old;
	for (uint32_t cursor = 0; !out->more && next_copy(view, replicas, row->node,
	                                                  DRBD_TAKEOVER_NONE, &cursor, &old);) {
		drbd_takeover_begin(old.copy, old.version);
		if (!drbd_change(out, &old.row, false, old.version))
			return false;
		out->more = out->count == VERB_CHANGES_MAX;
	}
	return true;
}

bool fast_end_takeover(const struct engine_view *view, const struct vm_row *row, node_id from,
                       struct verb_changes *out)
{
	bool claimed = !fast_takeover_is_pending(view, row, from);
	const struct vm_replicas *replicas = vm_replicas_of(view, row);
	struct old_copy old;
	for (uint32_t cursor = 0;
	     next_copy(view, replicas, from, DRBD_TAKEOVER_PENDING, &cursor, &old);) {
		out->more = out->count == VERB_CHANGES_MAX;
		if (out->more)
			break;
		drbd_takeover_end(old.copy, claimed);
		if (!drbd_change(out, &old.row, false, old.version))
			return false;
	}
	return true;
}

bool fast_takeover_is_open(const struct engine_view *view)
{
	struct registry_row row;
	for (uint32_t cursor = 0;
	     view->next_row(view->context, REGISTRY_OPERATION, &cursor, &row);) {
		if (leave_read(row.operation->memo).proof == LEAVE_REPLICA)
			return true;
	}
	return false;
}

bool fast_takeover_is_pending(const struct engine_view *view, const struct vm_row *row,
                              node_id from)
{
	struct old_copy old;
	const struct vm_replicas *replicas = vm_replicas_of(view, row);
	return next_copy(view, replicas, from, DRBD_TAKEOVER_PENDING, &(uint32_t){0}, &old) &&
	       !next_copy(view, replicas, from, DRBD_TAKEOVER_DONE, &(uint32_t){0}, &old);
}

bool fast_takeover_may_be_lost(const struct engine_view *view, const struct drbd_row *resource,
                               int side)
{
	struct engine_member peer;
	struct vm_seen vm;
	if (resource->copies[1 - side].outdated != 0 ||
	    drbd_member(view, resource, 1 - side, &peer) || view->was_seized == NULL ||
	    !view->was_seized(view->context))
		return false;
	const struct vm_row *guest = fast_guest_of(view, resource);
	return guest != NULL && vm_seen_at_home(view, guest, &vm) && vm_state_alive(vm.state);
}
