#include "actions/vm/replicas/replica_users.h"

#include <string.h>

#include "actions/drbd/split_state.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/vm_rows.h"
#include "proto/text/text.h"

enum use { RUNS = 1, BUSY, MIGRATES, STOPS, ELSEWHERE, LOCKED, REPLACED };

static uint64_t key_of(enum use use, const char *name)
{
	return text_hash(name, 0) << 3 | use;
}

static void add(struct replica_users *users, enum use use, const char *name)
{
	if (users->count == REPLICA_USES_MAX)
		users->unknown = true;
	else
		users->uses[users->count++] = key_of(use, name);
}

static bool has(const struct replica_users *users, enum use use, const char *name)
{
	uint64_t key = key_of(use, name);
	for (uint32_t i = 0; i < users->count; i++) {
		if (users->uses[i] == key)
			return true;
	}
	return false;
}

static bool add_running(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	char uuid[VM_UUID_TEXT];
	struct vm_need need;
	bool replicated = false;
	for (uint32_t cursor = 0;
	     vm_state_alive(vm->state) && vm_needs_next(&vm->needs, &cursor, &need);) {
		if (need.kind == NEED_DISK &&
		    (strstr(need.source, STORAGE_DRBD_LINKS) == need.source ||
		     strstr(need.source, "/dev/drbd") == need.source)) {
			add(context, RUNS, need.source);
			replicated = true;
		}
	}
	vm_uuid_text(&vm->uuid, uuid);
	if (replicated)
		add(context, RUNS, uuid);
	return false;
}

static void add_machine(const struct engine_view *view, const struct operation_row *open,
                        struct replica_users *users)
{
	static struct vm_kept kept; /* too large for the stack */
	char name[VM_NAME_MAX + 1];
	/* Reading other rows invalidates `open`. */
	bool migrates = strcmp(open->verb, "migrate") == 0 && open->targets[0] != open->targets[1];
	bool stops = strcmp(open->verb, "stop") == 0;
	bool proceeds = open->state == OPERATION_RUNNING && !open->undoing;
	node_id target = open->targets[1]; /* of a migration */
	uint64_t number = open->number;
	if (!memo_get(open->memo, "name", name, sizeof name) || !vm_find(view, name, &kept, NULL))
		return;
	const struct vm_replicas *replicas = vm_replicas_of(view, &kept.row);
	for (uint32_t i = 0; i < replicas->count; i++) {
		add(users, migrates ? MIGRATES : BUSY, replicas->disks[i].name);
		if (stops)
			add(users, STOPS, replicas->disks[i].name);
		if (migrates && kept.row.node != users->self)
			add(users, ELSEWHERE, replicas->disks[i].name);
	}
	if (replicas->has_state)
		add(users, BUSY, replicas->state.name);
	if (migrates && proceeds && kept.row.node == users->self && target != users->self &&
	    vm_replicas_outdated_on(view, replicas, target))
		users->to_cancel = number;
}

static void add_operation(const struct engine_view *view, const struct operation_row *open,
                          struct replica_users *users)
{
	char storage[NAME_MAX_SIZE + 1];
	const char *lock;
	bool waits, runs_here = false;
	for (uint32_t cursor = 0; locks_next(&open->locks, &cursor, &waits, &lock);) {
		if (strncmp(lock, "drbd ", 5) == 0)
			add(users, LOCKED, lock + 5);
	}
	if ((strcmp(open->verb, "replace") == 0 || strcmp(open->noun, "storage") == 0) &&
	    memo_get(open->memo, "d.storage", storage, sizeof storage))
		add(users, REPLACED, storage);
	for (uint32_t i = 0; i < open->target_count; i++)
		runs_here |= open->state != OPERATION_QUEUED && open->targets[i] == users->self;
	if (runs_here && (strcmp(open->noun, "vm") == 0 || strcmp(open->verb, "recover") == 0))
		add_machine(view, open, users);
}

static void add_fast_use(struct replica_users *users, const struct vm_row *row, const char *name)
{
	if (users->fast_count < sizeof users->fast / sizeof users->fast[0])
		users->fast[users->fast_count++] = (struct fast_use){
		    text_hash(name, 0), row->uuid, row->fast_armed ? row->node : 0};
}

static void add_fast_guest(const struct vm_row *row, struct replica_users *users)
{
	char uuid[VM_UUID_TEXT];
	struct vm_needs needs;
	struct vm_need need;
	vm_uuid_text(&row->uuid, uuid);
	add_fast_use(users, row, uuid);
	vm_needs_written(row->definition, &needs);
	for (uint32_t cursor = 0; vm_needs_next(&needs, &cursor, &need);) {
		if (need.kind == NEED_DISK && strncmp(need.source, "/dev/", 5) == 0)
			add_fast_use(users, row, need.source);
	}
}

void replica_users_find(const struct engine_view *view, node_id self, struct replica_users *out)
{
	static struct vm_kept kept; /* too large for the stack */
	struct registry_row row;
	out->self = self;
	out->unknown = false;
	out->to_cancel = 0;
	out->count = out->fast_count = 0;
	for (uint32_t cursor = 0; vm_next(view, &cursor, &kept);) {
		if (vm_is_fast(&kept.row))
			add_fast_guest(&kept.row, out);
	}
	vm_walk_node(view, &(struct engine_member){.id = self}, add_running, out);
	for (uint32_t cursor = 0; view->next_row(view->context, REGISTRY_OPERATION, &cursor, &row);)
		add_operation(view, row.operation, out);
}

static void find_guest(const struct replica_users *users, struct drbd_situation *s)
{
	const struct drbd_row *resource = s->row;
	char name[sizeof STORAGE_DRBD_LINKS + DRBD_TITLE_SIZE], device[24];
	struct vm_uuid owner;
	say(device, sizeof device, "/dev/drbd%u", resource->minor);
	if (replica_state_owner(resource, &owner))
		vm_uuid_text(&owner, name);
	else
		say(name, sizeof name, STORAGE_DRBD_LINKS "/%s/%s", resource->storage,
		    resource->volume);
	s->machine_runs = has(users, RUNS, name) || has(users, RUNS, device);
	const uint64_t hashes[] = {text_hash(name, 0), text_hash(device, 0)};
	for (const struct fast_use *use = users->fast; use < users->fast + users->fast_count;
	     use++) {
		if (use->name != hashes[0] && use->name != hashes[1])
			continue;
		vm_uuid_text(&use->guest, s->fast_guest);
		/* Another guest may have the same disk, and run here. */
		bool in_other_use = s->machine_runs && !has(users, RUNS, s->fast_guest);
		s->fast_guest_left =
		    use->armed_on == resource->copies[1 - s->side].node && !in_other_use;
		if (has(users, RUNS, s->fast_guest))
			break;
	}
}

static uint64_t bitmap_generation_of(const struct drbd_resource *seen)
{
	return seen != NULL && drbd_local_of(seen).went_alone ? seen->volumes[0].generation.bitmap
	                                                      : 0;
}

struct drbd_situation replica_situation(const struct engine_view *view,
                                        const struct replica_users *users,
                                        const struct drbd_row *resource)
{
	struct vm_uuid owner;
	const struct drbd_resource *own = drbd_reported(view, users->self, resource->name);
	/* The report keeps the last generations of a disk that has failed. */
	uint64_t parted_at =
	    own != NULL && own->volume_count > 0 && own->volumes[0].generation.known
		? own->volumes[0].generation.bitmap
		: 0;
	struct drbd_situation s = {
	    .row = resource,
	    .side = drbd_side_of(view, resource, users->self),
	    .local = drbd_local_of(own),
	    .bitmap_generation = bitmap_generation_of(own),
	    .differing = drbd_differing(own),
	    .locked = users->unknown || has(users, LOCKED, resource->name),
	    .being_replaced = has(users, REPLACED, resource->storage),
	    .peer_is_orphan = drbd_orphans(view, resource) > 0,
	    .holds_state = replica_state_owner(resource, &owner),
	    .migrating = has(users, MIGRATES, resource->name),
	    .stopping = has(users, STOPS, resource->name),
	    .placed_elsewhere = has(users, ELSEWHERE, resource->name),
	};
	find_guest(users, &s);
	/* QEMU holds a disk open, but nothing else shows that a state volume is in use. */
	s.machine_busy = s.migrating || has(users, BUSY, resource->name) ||
	                 (s.holds_state && vm_libvirt_of(view, users->self) != INVENTORY_SEEN);
	s.split = resource->recovery != 0;
	struct engine_member host;
	s.may_request = view_level(view) >= DRBD_DEGRADED_LEVEL &&
	                drbd_member(view, resource, 1 - s.side, &host) && host.state == REACHABLE &&
	                !view_is_declared_dead(view, host.id);
	const struct drbd_resource *peer = drbd_reported(
	    view, view_known_as(view, resource->copies[1 - s.side].node), resource->name);
	s.peer_unreadable = peer != NULL && peer->trouble.unreadable;
	if (!s.local.connected) {
		s.peer = drbd_local_of(peer);
		s.peer_bitmap_generation = bitmap_generation_of(peer);
		s.peer_is_behind = peer != NULL && s.peer.up && !s.peer.diskless &&
		                   !s.peer.primary && parted_at > 1 &&
		                   peer->volumes[0].generation.known &&
		                   (peer->volumes[0].generation.current | 1) == (parted_at | 1);
		enum drbd_split split = drbd_split_of(view, resource);
		s.split |= split >= DRBD_SPLIT_DETECTED;
		s.diverged = split == DRBD_SPLIT_DIVERGED || split == DRBD_SPLIT_DETECTED;
	}
	return s;
}
