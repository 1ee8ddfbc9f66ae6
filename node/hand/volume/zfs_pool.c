#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "actions/programs.h"
#include "actions/storage/dir_probe.h"
#include "node/hand/common/zvol_link.h"
#include "node/hand/volume/zfs.h"
#include "proto/records/inventory.h"

#define LISTING_LIMIT "4s" /* The daemon repeats the probe every 10 s. */

struct space zfs_space(const char *place)
{
	char *text = zfs_run(WORDS(ZFS, "list", "-Hp", "-o", "used,available", DATASET(place)));
	uint64_t used = zfs_number(&text), left = zfs_number(&text);
	return (struct space){left, disks_headroom(used + left)};
}

/* The listing opens each zvol, which takes long in a large or busy pool. That pool still works, so
 * only the presence of its volumes is unknown then. A zvol without a tag is not a volume. */
static void print_volumes(const char *place)
{
	if (!zfs_try(WORDS("timeout", "--foreground", LISTING_LIMIT, ZFS, "get", "-H", "-d", "1",
	                   "-t", "volume", "-s", OWN_VALUES, "-o", "name", TAG_PROPERTY,
	                   DATASET(place))))
		return;
	char *text = zfs_output;
	for (const char *name; (name = strsep(&text, "\n")) != NULL;) {
		if (strrchr(name, '/') != NULL)
			printf("volume %s\n", strrchr(name, '/') + 1);
	}
	puts("listed yes");
}

/* `zfs` may hang on a suspended pool, so `zpool` is asked first. Returns "HEALTH\tGUID",
 * or NULL without the kernel's module. */
static char *pool_state(const char *place)
{
	char pool[ZVOL_NAME_SIZE];
	say(pool, sizeof pool, "%.*s", (int)strcspn(DATASET(place), "/"), DATASET(place));
	if (zfs_try(WORDS(ZPOOL, "list", "-Hp", "-o", "health,guid", pool)))
		return zfs_output;
	if (!zfs_error_has("modules are not loaded") &&
	    !zfs_error_has("modules cannot be auto-loaded"))
		fail_with(zfs_error_has("no such pool") ? FILE_MISSING : FILE_FAILED, "%s",
		          zfs_error);
	return NULL;
}

static bool is_working(const char *health)
{
	return strcmp(health, "ONLINE") == 0 || strcmp(health, "DEGRADED") == 0;
}

void zvol_require_working_pool(const char *place)
{
	if (access(ZPOOL, X_OK) != 0)
		fail("this host has no zpool command: apt install zfsutils-linux");
	char *text = pool_state(place);
	if (text == NULL)
		fail("the kernel's ZFS module is not loaded: modprobe zfs");
	const char *health = zfs_field(&text);
	if (!is_working(health))
		fail("the pool of '%s' is %s: zpool status", DATASET(place), health);
}

static int report_unusable(const char *health)
{
	printf("mounted no\nhealth %s\n", health);
	return FILE_DONE;
}

int zfs_probe(const char *place)
{
	if (access(ZPOOL, X_OK) != 0)
		return report_unusable(DIR_NO_TOOL);
	char *text = pool_state(place);
	if (text == NULL)
		return report_unusable(DIR_NO_MODULE);
	char health[DRBD_WORD_MAX + 1];
	say(health, sizeof health, "%s", zfs_field(&text));
	printf("marker %s\n", zfs_field(&text));
	if (!is_working(health))
		return report_unusable(health);
	if (!zfs_try(WORDS(ZFS, "list", "-Hp", "-o", "used,available,readonly,keystatus",
	                   DATASET(place))))
		fail_with(zfs_error_has("does not exist") ? FILE_MISSING : FILE_FAILED, "%s",
		          zfs_error);
	text = zfs_output;
	unsigned long long used = zfs_number(&text), left = zfs_number(&text);
	bool writable = strcmp(zfs_field(&text), "off") == 0;
	if (strcmp(zfs_field(&text), "unavailable") == 0)
		return report_unusable(DIR_NO_KEY);
	printf("mounted yes\nhealth %s\nsize %llu\nfree %llu\nwritable %s\n", health, used + left,
	       left, writable ? "yes" : "no");
	print_volumes(place);
	return FILE_DONE;
}
