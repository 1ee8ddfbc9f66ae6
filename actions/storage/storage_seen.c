#include "actions/storage/storage_seen.h"

#include "actions/storage/drivers/shared.h"

const char *storage_state_name(enum storage_state state)
{
	switch (state) {
	case STORAGE_FINE:
		return "fine";
	case STORAGE_STANDBY:
		return "standby";
	case STORAGE_MISSING:
		return "missing";
	case STORAGE_OTHER:
		return "not the same";
	case STORAGE_UNMOUNTED:
		return "not mounted";
	case STORAGE_STALE:
		return "hangs";
	case STORAGE_UNSEEN:
	case STORAGE_STATES:
		break;
	}
	return "unseen";
}

const struct lvm_uuid *storage_uuid(const struct storage_row *row, const struct lvm_head *lvm)
{
	uint32_t at = storage_has(row, CAPABILITY_LOGICAL) ? group_position(row, lvm) : LVM_NO_GROUP;
	return at == LVM_NO_GROUP ? NULL : &lvm->groups[at].uuid;
}

void storage_see(const struct storage_row *row, const struct storage_evidence *e, const struct lvm_uuid *reference,
                 struct storage_seen *out)
{
	const struct storage_driver *driver = storage_driver(row);
	*out = (struct storage_seen){0};
	if (driver->see != NULL)
		driver->see(row, e, reference, out);
	else
		SEEN_AS(out, STORAGE_UNSEEN, "it has not been checked yet");
}
