#include "actions/storage/drivers/shared.h"

const struct storage_driver *storage_driver(const struct storage_row *row)
{
	static const struct storage_driver none;
	static const struct storage_driver *const drivers[STORAGE_TYPES] = {
	    [STORAGE_DIR] = &dir_driver,           [STORAGE_NFS] = &nfs_driver,
	    [STORAGE_ZFS] = &zfs_driver,           [STORAGE_LVM] = &lvm_driver,
	    [STORAGE_LVM_THIN] = &lvm_thin_driver, [STORAGE_DRBD_LVM] = &drbd_lvm_driver,
	    [STORAGE_DRBD] = &drbd_driver,         [STORAGE_RBD] = &rbd_driver,
	};
	return row->type > 0 && row->type < STORAGE_TYPES ? drivers[row->type] : &none;
}

bool storage_has(const struct storage_row *row, unsigned capabilities)
{
	return (storage_driver(row)->capabilities & capabilities) != 0;
}

const char *storage_capability_name(unsigned capability)
{
#define AS_NAME(bit, symbol, name, meaning) [bit] = (name),
	static const char *const names[] = {STORAGE_CAPABILITIES(AS_NAME)};
	for (size_t bit = 0; bit < sizeof names / sizeof names[0]; bit++) {
		if (capability == 1U << bit)
			return names[bit];
	}
	return NULL;
}

bool storage_lacks(const struct storage_row *row, enum storage_capability capability,
                   const char *advice, struct step_why *why)
{
	if (storage_has(row, capability))
		return false;
	verdict_why(why, STEP_FAILED, "'%s' is of type %s, which lacks the capability '%s'; %s",
	            row->name, storage_type_name(row->type), storage_capability_name(capability),
	            advice);
	return true;
}

bool storage_awaits_upgrade(const struct engine_view *view, const struct storage_row *row,
                            struct step_why *why)
{
	if (view_level(view) >= storage_driver(row)->level)
		return false;
	verdict_cause(why, STEP_FAILED, CAUSE_OLD_MEMBERS,
	              "volumes on a storage of type %s need every member to run this version of "
	              "essaim: essaim node list --wide",
	              storage_type_name(row->type));
	return true;
}

bool storage_is_pooled(const struct storage_row *row)
{
	return storage_driver(row)->disk_kind == DISK_POOLED;
}

bool storage_is_replicated(const struct storage_row *row)
{
	return storage_has(row, CAPABILITY_REPLICATED_VOLUMES | CAPABILITY_REPLICATED_GROUP);
}

bool storage_is_thick(const struct storage_row *row)
{
	return storage_has(row, CAPABILITY_LOGICAL) && !storage_has(row, CAPABILITY_THIN);
}

bool storage_volume_path(const struct storage_row *row, const char *volume, char *out, size_t size)
{
	const struct storage_driver *driver = storage_driver(row);
	out[0] = '\0';
	return driver->source_of == NULL ||
	       (size_t)driver->source_of(row, volume, out, size) < size;
}
