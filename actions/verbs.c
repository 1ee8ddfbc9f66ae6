#include "actions/verbs.h"

#include "actions/vm/verb_drbd_fence.h"
#include "actions/vm/verb_vm_sync.h"

static const struct verb *const list[] = {
	&verb_hook_run,
	&verb_storage_add,
	&verb_storage_set,
	&verb_storage_remove,
	&verb_volume_create,
	&verb_volume_extend,
	&verb_volume_rename,
	&verb_volume_snapshot,
	&verb_volume_remove,
	&verb_volume_forget,
	&verb_vm_define,
	&verb_vm_adopt,
	&verb_vm_undefine,
	&verb_vm_start,
	&verb_vm_shutdown,
	&verb_vm_stop,
	&verb_vm_reboot,
	&verb_vm_reset,
	&verb_vm_pause,
	&verb_vm_resume,
	&verb_vm_create,
	&verb_vm_set,
	&verb_vm_keep,
	&verb_vm_sync,
	&verb_vm_rename,
	&verb_vm_may_start,
	&verb_node_declare_dead,
	&verb_node_back,
	&verb_drbd_outdate,
	&verb_drbd_resynced,
	&verb_drbd_use_copy,
	&verb_node_evacuate,
	&verb_node_restore,
	&verb_vm_arm,
	&verb_node_carry,
	&verb_vm_reclaim,
	&verb_vm_forget,
	&verb_volume_shrink,
	&verb_volume_adopt,
};

const struct verb_table verbs = {list, sizeof list / sizeof list[0]};
