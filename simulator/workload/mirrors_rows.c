/*
 * mirrors_rows.c: the storage and the resources that a new guest brings into the ledger.
 */
#include <string.h>

#include "actions/storage/drivers/driver.h"
#include "proto/codec/codec_registry.h"
#include "proto/text/text.h"
#include "simulator/workload/mirrors_internal.h"

static void add_storage(const struct machine *master, const struct storage_row *storage,
                        struct command *transaction)
{
	static uint8_t key[REGISTRY_NAME_MAX + 1];
	static uint8_t value[STORAGE_ROW_MAX];
	struct kv_view existing;
	struct row_change change = {
	    .key = registry_row_key(REGISTRY_STORAGE, text_bytes(storage->name), key),
	    .value = {value, storage_row_encode(storage, value, sizeof value)}};
	assert(storage_row_legal(storage));
	if (!gossip_registry(master->core, change.key, &existing))
		transaction->changes[transaction->change_count++] = change;
}

static void add_resource(const struct storage_row *storage, uint32_t guest, uint32_t disk,
                         struct command *transaction)
{
	static uint8_t keys[MIRROR_DISKS_MAX][REGISTRY_NAME_MAX + 1];
	static uint8_t values[MIRROR_DISKS_MAX][DRBD_ROW_MAX];
	struct drbd_row row = {
	    .kind = DRBD_PER_DISK,
	    .phase = DRBD_READY,
	    .adopted = true, /* so it needs no addresses and backing volumes */
	    .minor = mirror_minor(guest, disk),
	    .copies = {{.node = storage->nodes[0]}, {.node = storage->nodes[1]}}};
	say(row.name, sizeof row.name, "%s", mirror_disk_name(guest, disk));
	say(row.volume, sizeof row.volume, "%s", mirror_disk_name(guest, disk));
	say(row.storage, sizeof row.storage, "%s", storage->name);
	assert(drbd_row_legal(&row));
	transaction->changes[transaction->change_count++] = (struct row_change){
	    .key = registry_row_key(REGISTRY_DRBD, text_bytes(row.name), keys[disk]),
	    .value = {values[disk], drbd_row_encode(&row, values[disk], DRBD_ROW_MAX)}};
}

bool mirrors_add_disk(const struct world *w, const struct machine *master, uint32_t guest,
                      struct command *transaction, char *xml, size_t size)
{
	const struct mirror *pair = mirror_of(w, guest);
	char path[DEVICE_PATH_MAX + 1];
	if (pair == NULL)
		return true;
	struct storage_row storage = {
	    .type = pair->classic ? STORAGE_DRBD_LVM : STORAGE_DRBD,
	    .shared = true,
	    .port = pair->classic ? 0 : DRBD_FIRST_PORT,
	    .node_count = 2,
	    .nodes = {w->machines[pair->hosts[0]].id, w->machines[pair->hosts[1]].id}};
	if (gossip_key(master->core, storage.nodes[0]) == NULL ||
	    gossip_key(master->core, storage.nodes[1]) == NULL)
		return false;
	say(storage.name, sizeof storage.name, "pair%d", (int)(pair - w->mirrors.list));
	say(storage.group, sizeof storage.group, "%s", pair->classic ? storage.name : "");
	say(storage.source, sizeof storage.source, "below");
	add_storage(master, &storage, transaction);
	say(xml, size, "<devices>");
	for (uint32_t disk = 0; disk <= w->mirrors.more_disks[guest]; disk++) {
		struct drbd_row kept; /* `vm undefine` keeps the disk */
		if (!pair->classic && !mirror_row(master, guest, disk, &kept))
			add_resource(&storage, guest, disk, transaction);
		storage_volume_path(&storage, mirror_disk_name(guest, disk), path, sizeof path);
		say(xml + strlen(xml), size - strlen(xml),
		    "<disk type='block' device='disk'><driver name='qemu' type='raw'/>"
		    "<source dev='%s'/><target dev='vd%c'/></disk>",
		    path, 'a' + disk);
	}
	say(xml + strlen(xml), size - strlen(xml), "</devices>");
	return true;
}
