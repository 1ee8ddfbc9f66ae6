#include "tests/unit/decisions/world.h"

#include <stdlib.h>

#include "actions/drbd/drbd_rows.h"
#include "actions/storage/storage_rows.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/ha/host_rows.h"
#include "proto/codec/codec_registry.h"
#include "proto/records/facts.h"

#define ROWS_MAX (MACHINES_MAX + 64)
#define FACTS_MAX 64

struct world w;
struct world_host hosts[NODES];
struct coupling *coupling;
const struct engine_view *view;
struct step_why why;

static struct kv_view rows[ROWS_MAX];
static struct fact_view facts[FACTS_MAX];
static struct vm_row machines[MACHINES_MAX];
static uint32_t row_count, fact_count, machine_count;
static struct verb_changes pending;
static uint8_t encoded[FACT_VALUE_MAX];
static _Alignas(16) uint8_t scratch[INVENTORY_SCRATCH];
#define SCRATCH (&(struct arena){scratch, sizeof scratch, 0})

/* Keys, values and definitions last until the next world. */
static uint8_t heap[16 * MIB];
static size_t heap_used;

static struct bytes keep(struct bytes in)
{
	if (in.data == NULL)
		return in;
	assert_true(in.size <= sizeof heap - heap_used);
	heap_used += in.size;
	return (struct bytes){memcpy(heap + heap_used - in.size, in.data, in.size), in.size};
}

static bool equal(struct bytes one, struct bytes other)
{
	return one.size == other.size && memcmp(one.data, other.data, one.size) == 0;
}

/* ---- the protocol core ---- */

void gossip_status(const struct gossip *g, const struct now *now, struct status_view *out)
{
	*out = w.status;
	out->master_known = out->master != 0;
	out->self_master = out->master == A;
	for (node_id id = A; id < GONE; id++) {
		out->members_total++;
		out->members_reachable += w.members[id].state == REACHABLE;
	}
}

bool gossip_acts(const struct gossip *g, const struct now *now, uint64_t *epoch)
{
	if (w.status.master == A)
		*epoch = w.status.epoch;
	return w.status.master == A;
}

uint64_t gossip_applied(const struct gossip *g)
{
	return w.status.applied;
}

bool gossip_caught_up(const struct gossip *g)
{
	return w.caught_up;
}

uint64_t gossip_epoch(const struct gossip *g)
{
	return w.status.epoch;
}

uint32_t gossip_level(const struct gossip *g)
{
	return w.status.level;
}

bool gossip_may_start_machines(const struct gossip *g, const struct now *now)
{
	return w.may_start;
}

node_id gossip_known_as(const struct gossip *g, node_id id)
{
	return id < NODES && w.members[id].successor != 0 ? w.members[id].successor : id;
}

bool gossip_member(const struct gossip *g, const struct now *now, node_id id,
                   struct member_view *out)
{
	if (id < A || id >= NODES)
		return false;
	*out = w.members[id];
	return true;
}

/* The former member comes first, so that every walk has to skip it. */
bool gossip_member_at(const struct gossip *g, const struct now *now, uint32_t position,
                      struct member_view *out)
{
	return position < GONE && gossip_member(g, now, position == 0 ? GONE : position, out);
}

const char *gossip_name(const struct gossip *g, node_id id)
{
	return id < NODES ? w.members[id].name : "";
}

void gossip_permit(const struct gossip *g, const struct now *now, struct permit_view *out)
{
	*out = w.permit;
	out->live = !deadline_due(&out->until, now);
}

bool gossip_permit_renewed(const struct gossip *g, const struct now *now, node_id host)
{
	return w.renews[host];
}

duration gossip_permit_wait(const struct gossip *g, const struct now *now, node_id host)
{
	return w.permit_wait[host];
}

bool gossip_fact_at(const struct gossip *g, const struct now *now, uint32_t position,
                    struct fact_view *out)
{
	if (position < fact_count)
		*out = facts[position];
	return position < fact_count;
}

static struct kv_view *find_row(struct bytes key)
{
	for (uint32_t i = row_count; i-- > 0;) {
		if (equal(rows[i].key, key))
			return &rows[i];
	}
	return NULL;
}

bool gossip_registry(const struct gossip *g, struct bytes key, struct kv_view *out)
{
	const struct kv_view *row = find_row(key);
	if (row == NULL || row->value.data == NULL)
		return false;
	*out = *row;
	return true;
}

bool gossip_generation_at(const struct gossip *g, uint32_t position, struct generation_view *out)
{
	return false;
}

bool gossip_registry_of(const struct gossip *g, uint8_t kind, uint32_t *cursor, struct kv_view *out)
{
	while (gossip_registry_at(g, cursor, out)) {
		if (out->key.size > 0 && out->key.data[0] == kind)
			return true;
	}
	return false;
}

bool gossip_registry_at(const struct gossip *g, uint32_t *cursor, struct kv_view *out)
{
	while (*cursor < row_count && rows[*cursor].value.data == NULL)
		(*cursor)++;
	if (*cursor == row_count)
		return false;
	*out = rows[(*cursor)++];
	return true;
}

/* ---- rows ---- */

void store_row(enum registry_kind kind, struct bytes name, struct bytes value)
{
	uint8_t room[REGISTRY_NAME_MAX + 1];
	struct bytes key = registry_row_key(kind, name, room);
	struct kv_view *row = find_row(key);
	if (row == NULL) {
		assert_true(row_count < ROWS_MAX);
		row = &rows[row_count++];
	}
	*row = (struct kv_view){keep(key), keep(value), ++w.status.applied, 0};
	if (w.on_effect != NULL)
		w.on_effect(&(struct effect){.kind = EFFECT_ROW, .row = {.key = row->key}});
}

static void store_encoded(struct registry_row row)
{
	size_t size = registry_row_encode(&row, encoded, sizeof encoded);
	assert_int_not_equal(size, 0);
	store_row(row.kind, row.name, (struct bytes){encoded, size});
}

void commit(struct verb_changes *changes)
{
	for (uint32_t i = 0; i < changes->count; i++) {
		const struct registry_change *change = &changes->list[i];
		struct registry_row old;
		bool there = view->row(view->context, change->row.kind, change->row.name, &old);
		if (change->expected != REGISTRY_ANY)
			assert_int_equal(change->expected, there ? old.version : REGISTRY_ABSENT);
		if (change->deleted)
			store_row(change->row.kind, change->row.name, (struct bytes){0});
		else
			store_encoded(change->row);
	}
	changes->count = changes->used = 0;
}

void store(const struct vm_row *row)
{
	assert_true(vm_change(&pending, row, false, REGISTRY_ANY));
	commit(&pending);
}

void equip(struct vm_row *row, const char *devices)
{
	char text[4096];
	say(text, sizeof text, "<domain><name>%s</name><devices>%s</devices></domain>", row->name,
	    devices);
	row->definition = keep(text_bytes(text));
	store(row);
}

struct vm_row *machine(const char *name, node_id node)
{
	char disk[256];
	struct vm_row *row = &machines[machine_count++];
	*row = (struct vm_row){.uuid = {{(uint8_t)machine_count, (uint8_t)(machine_count >> 8)}},
	                       .node = node,
	                       .restart = true,
	                       .armed = node,
	                       .wanted = VM_WANTED_RUNNING};
	say(row->name, sizeof row->name, "%s", name);
	say(disk, sizeof disk, DISK("/vms/%s"), name);
	equip(row, disk);
	return row;
}

const struct vm_row *stored(const char *name)
{
	static struct vm_kept kept;
	assert_true(vm_find(view, name, &kept, NULL));
	return &kept.row;
}

const char *name_of(const struct vm_uuid *uuid)
{
	uint32_t number = uuid->bytes[0] | (uint32_t)uuid->bytes[1] << 8;
	assert_in_range(number, 1, machine_count);
	return machines[number - 1].name;
}

void store_storage(struct storage_row row)
{
	assert_true(storage_change(&pending, row.name, &row, REGISTRY_ANY));
	commit(&pending);
}

void store_host(struct host_row row)
{
	assert_true(host_change(&pending, &row, REGISTRY_ANY));
	commit(&pending);
}

void store_resource(const struct drbd_row *row)
{
	assert_true(drbd_change(&pending, row, false, REGISTRY_ANY));
	commit(&pending);
}

struct drbd_row mirror(struct vm_row *row, enum drbd_kind kind)
{
	struct storage_row storage = {.name = "mirror",
	                              .type = STORAGE_DRBD,
	                              .shared = true,
	                              .source = "fast",
	                              .node_count = 2,
	                              .nodes = {A, B}};
	struct drbd_row resource = {.name = "r0",
	                            .kind = kind,
	                            .phase = DRBD_READY,
	                            .adopted = true,
	                            .storage = "mirror",
	                            .volume = "disk",
	                            .copies = {{.node = A}, {.node = B}}};
	if (kind == DRBD_CLASSIC) {
		storage.type = STORAGE_DRBD_LVM;
		say(storage.source, sizeof storage.source, "r0");
		say(storage.group, sizeof storage.group, "vg1");
		resource.volume[0] = '\0';
	}
	store_storage(storage);
	store_resource(&resource);
	equip(row, kind == DRBD_CLASSIC ? DISK("/dev/vg1/disk") : DISK("/dev/essaim/mirror/disk"));
	return resource;
}

struct operation_row *operation(const char *verb, const struct vm_row *row)
{
	static struct operation_row made;
	char uuid[VM_UUID_TEXT];
	made = (struct operation_row){.id = {A, 1, w.status.applied},
	                              .number = w.status.applied,
	                              .epoch = w.status.epoch,
	                              .noun = "vm",
	                              .from = A,
	                              .target_count = 2,
	                              .targets = {A, B},
	                              .state = OPERATION_RUNNING};
	say(made.verb, sizeof made.verb, "%s", verb);
	if (row == NULL)
		return &made;
	vm_uuid_text(&row->uuid, uuid);
	assert_true(memo_set(made.memo, "name", row->name) && memo_set(made.memo, "uuid", uuid));
	return &made;
}

void store_operation(const struct operation_row *row)
{
	uint8_t name[OPERATION_NAME_SIZE];
	operation_name(&row->id, name);
	store_encoded((struct registry_row){
	    .kind = REGISTRY_OPERATION, .name = {name, sizeof name}, .operation = row});
}

void end_operations(void)
{
	for (const struct kv_view *row = rows; row < rows + row_count; row++) {
		if (row->key.data[0] == REGISTRY_OPERATION && row->value.data != NULL)
			store_row(REGISTRY_OPERATION,
			          (struct bytes){row->key.data + 1, row->key.size - 1},
			          (struct bytes){0});
	}
}

struct audit_row *audit(const char *verb, const char *name, const char *node)
{
	static struct audit_row made;
	made = (struct audit_row){.number = w.status.applied,
	                          .noun = "vm",
	                          .who = "root",
	                          .ended_wall = w.now.wall,
	                          .state = OPERATION_DONE};
	say(made.verb, sizeof made.verb, "%s", verb);
	say(made.subject, sizeof made.subject, "%s on %s", name, node);
	arguments_add(&made.arguments, "name", name);
	return &made;
}

void store_audit(const struct audit_row *row)
{
	uint8_t name[AUDIT_NAME_SIZE];
	audit_name(row->number, name);
	store_encoded((struct registry_row){
	    .kind = REGISTRY_AUDIT, .name = {name, sizeof name}, .audit = row});
}

/* ---- facts ---- */

struct fact_view *set_fact(node_id owner, const char *key, struct bytes value)
{
	uint32_t i = 0;
	while (i < fact_count && (facts[i].owner != owner || !bytes_are(facts[i].key, key)))
		i++;
	fact_count += i == fact_count;
	assert_true(fact_count <= FACTS_MAX);
	facts[i] = (struct fact_view){.owner = owner,
	                              .key = keep(text_bytes(key)),
	                              .value = keep(value),
	                              .tombstone = value.data == NULL,
	                              .age = 3600 * SECOND};
	return &facts[i];
}

static void set_encoded(node_id owner, const char *key, size_t size)
{
	set_fact(owner, key, (struct bytes){encoded, size});
}

void report(node_id node)
{
	static struct vm_page page;
	const struct world_host *host = &hosts[node];
	vm_page_take(host->guests, host->guest_count, 1, 0, &page);
	set_encoded(node, FACT_KEY_VM "/0",
	            vm_page_encode(&page, SCRATCH, encoded, sizeof encoded));
	set_encoded(node, FACT_KEY_VM, vm_head_encode(&host->libvirt, encoded, sizeof encoded));
}

struct vm_seen *guest(node_id node, const struct vm_row *row, enum vm_state state)
{
	struct world_host *host = &hosts[node];
	struct vm_seen *vm = host->guests;
	while (vm < host->guests + host->guest_count && !vm_uuid_equal(&vm->uuid, &row->uuid))
		vm++;
	host->guest_count += vm == host->guests + host->guest_count;
	assert_true(host->guest_count <= GUESTS_MAX);
	*vm = (struct vm_seen){.uuid = row->uuid,
	                       .state = state,
	                       .memory = 100 * MIB,
	                       .digest = vm_digest(row->definition)};
	memcpy(vm->name, row->name, sizeof vm->name);
	vm_needs_written(row->definition, &vm->needs);
	vm->needs.state = NEEDS_RESOLVED;
	report(node);
	return vm;
}

void set_libvirt(node_id node, enum inventory_state state)
{
	hosts[node].libvirt.state = state;
	report(node);
}

void set_memory(node_id node, uint64_t mib)
{
	const struct host_fact host = {.memory_mib = mib};
	set_encoded(node, FACT_KEY_HOST, host_fact_encode(&host, encoded, sizeof encoded));
}

void set_folder(node_id node, enum inventory_state state)
{
	static struct dirs_seen dirs = {.count = 2, .list = {{.storage = "other"}}};
	dirs.list[1] = (struct dir_seen){.storage = "vms", .path = "/vms", .state = state};
	storage_id_text(&(struct storage_id){0}, dirs.list[1].marker);
	dirs.list[0].kind = dirs.list[1].kind = DIR_FOLDER;
	set_encoded(node, FACT_KEY_DIRS, dirs_encode(&dirs, SCRATCH, encoded, sizeof encoded));
}

struct drbd_resource side_of(const char *role, const char *disk, const char *peer_disk)
{
	struct drbd_resource r = {.name = "r0", .volume_count = 1, .peer_count = 1};
	struct drbd_peer *peer = &r.peers[0];
	bool connected = peer_disk != NULL;
	peer->volume_count = 1;
	say(r.role, sizeof r.role, "%s", role);
	say(r.volumes[0].disk, sizeof r.volumes[0].disk, "%s", disk);
	say(peer->connection, sizeof peer->connection, connected ? "Connected" : "Connecting");
	say(peer->volumes[0].disk, sizeof peer->volumes[0].disk, "%s", connected ? peer_disk : "");
	say(peer->volumes[0].replication, sizeof peer->volumes[0].replication, "Established");
	return r;
}

void report_resource(node_id node, struct drbd_resource resource)
{
	static struct drbd_page page = {.resource_count = 1};
	const struct drbd_head head = {.state = INVENTORY_SEEN, .page_count = 1};
	page.resources[0] = resource;
	set_encoded(node, FACT_KEY_DRBD, drbd_head_encode(&head, SCRATCH, encoded, sizeof encoded));
	set_encoded(node, FACT_KEY_DRBD "/0",
	            drbd_page_encode(&page, SCRATCH, encoded, sizeof encoded));
}

/* ---- the whole ---- */

static bool guarded(void *context, const uint8_t *uuid, struct step_why *out_why)
{
	if (w.unguarded != NULL)
		verdict_why(out_why, STEP_FAILED, "%s", w.unguarded);
	return w.unguarded == NULL;
}

void couple(const char *fence, const struct verb_table *verbs)
{
	static const struct verb_table none;
	struct coupling_settings settings = {.guarded = guarded, .fence = fence};
	settings.engine = (struct engine_settings){.self = A,
	                                           .verbs = verbs != NULL ? verbs : &none,
	                                           .operations_max = 8,
	                                           .executing_max = 4,
	                                           .watchers_max = 8,
	                                           .audit_max = 16,
	                                           .jobs_max = 2};
	if (coupling != NULL)
		coupling_finish(coupling);
	free(coupling);
	coupling = coupling_init(calloc(1, coupling_size(&settings)), &settings);
	view = coupling_view(coupling, &w.now);
}

void advance(duration time)
{
	w.now.boot += time;
	w.now.raw += time;
	w.now.wall += time;
	view = coupling_view(coupling, &w.now);
}

static void add_member(node_id id)
{
	w.members[id] = (struct member_view){.id = id,
	                                     .name = {(char)('a' + id - A)},
	                                     .role = id == WITNESS ? ROLE_WITNESS : ROLE_NODE,
	                                     .self = id == A,
	                                     .voter = id <= C,
	                                     .state = id == GONE ? GONE_REMOVED : REACHABLE,
	                                     .since = 60 * SECOND,
	                                     .incarnation = 1,
	                                     .commit = 1};
	w.permit_wait[id] = PERMIT_LASTS;
	w.renews[id] = true;
	hosts[id].guest_count = 0;
	hosts[id].libvirt = (struct vm_head){.page_count = 1, .describes = true};
	if (id == GONE)
		return;
	set_libvirt(id, INVENTORY_SEEN);
	set_memory(id, 1024);
	set_folder(id, INVENTORY_SEEN);
}

void new_world(void)
{
	const instant start = 1000 * SECOND;
	row_count = fact_count = machine_count = 0;
	heap_used = 0;
	why.text[0] = '\0';
	w = (struct world){.now = {.boot = start, .raw = start, .wall = start},
	                   .status = {.standing = STANDING_MEMBER,
	                              .generation = {.number = 1},
	                              .master = B,
	                              .epoch = 1,
	                              .level = WIRE_VERSION_MAX},
	                   .caught_up = true,
	                   .may_start = true,
	                   .permit = {.until = {start + PERMIT_LASTS, start + PERMIT_LASTS},
	                              .lasts = PERMIT_LASTS,
	                              .watchdog = PERMIT_WATCHDOG,
	                              .known = true}};
	couple(NULL, NULL);
	for (node_id id = A; id < NODES; id++)
		add_member(id);
	store_storage((struct storage_row){
	    .name = "vms", .type = STORAGE_DIR, .shared = true, .path = "/vms"});
}
