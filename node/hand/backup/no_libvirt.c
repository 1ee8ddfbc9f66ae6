/*
 * no_libvirt.c: stands in for machine.c and guest.c on a node without the package essaim-virt.
 */
#include "node/hand/snapshot/snapshot.h"

#define MISSING "this node has no essaim-virt, which virtual machines need: use one of their hosts"

void machine_save(struct saver *s)
{
	fail(MISSING);
}

json_t *machine_with_new_identity(const char *xml, const char *name)
{
	fail(MISSING);
}

void machine_restore_state(const json_t *request)
{
	fail(MISSING);
}

const char *machine_release(const char *uuid)
{
	return MISSING;
}

void machine_watch_scratch(void)
{
}

static enum vm_state refuse_state(const char *uuid)
{
	fail(MISSING);
}

static bool cannot_release(const char *uuid)
{
	return false;
}

const struct pause_driver machine_pause_driver = {
    .state = refuse_state, .resume = cannot_release, .thaw = cannot_release};

json_t *machine_read_firmware(const char *path)
{
	fail(MISSING);
}

void machine_write_firmware(const char *path, json_t *files)
{
	fail(MISSING);
}
