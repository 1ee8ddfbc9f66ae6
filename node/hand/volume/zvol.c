/*
 * zvol.c: zvols (pool.h). The tag is a user property. etc/59-essaim-zvol.rules keeps udev from
 * reading what a guest has written.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "actions/engine/verb.h"
#include "actions/programs.h"
#include "actions/storage/dir_probe.h"
#include "node/hand/common/child.h"
#include "node/hand/common/zvol_link.h"
#include "node/hand/volume/pool.h"
#include "proto/records/inventory.h"

#define ZFS "/sbin/zfs"
#define ZPOOL "/sbin/zpool"
#define TAG_PROPERTY "essaim:tag"
#define WORD_SIZE (DISK_KEPT_PATH_SIZE + VOLUME_TAG_MAX + 2)
#define ROUNDING ((uint64_t)128 << 10) /* the largest block size of an adopted zvol */
#define POLL_US 50000
#define BUSY_POLLS 100 /* udev opens a zvol briefly after each change. */
#define LINK_S 30
#define LISTING_LIMIT "4s" /* The daemon allows 10 s for the whole probe. */

#define DATASET(source) ((source) + sizeof ZVOL_PREFIX - 1)
/* An inherited value does not count. One that came with `zfs receive` does. */
#define OWN_VALUES "local,received"
#define TAG_QUERY(name) WORDS(ZFS, "get", "-H", "-s", OWN_VALUES, "-o", "value", TAG_PROPERTY, name)

/* ---- commands ---- */

static char *output, complaint[400];

/* Sets `output`, which lasts until the next call, and `complaint`. */
static bool attempt(const char *const *words)
{
	int out = memfd_create("out", MFD_CLOEXEC), errors = memfd_create("errors", MFD_CLOEXEC);
	int code = child_wait(child_start(words, CHILD_FILES(-1, out, errors)));
	off_t size = lseek(out, 0, SEEK_END);
	free(output);
	output = size < 0 ? NULL : calloc(1, (size_t)size + 1);
	if (output == NULL || pread(out, output, (size_t)size, 0) != size)
		fail_errno("run", words[0]);
	ssize_t got = pread(errors, complaint, sizeof complaint - 1, 0);
	complaint[got > 0 ? got - 1 : 0] = '\0';
	close(out);
	close(errors);
	return code == 0;
}

static bool complains_of(const char *text)
{
	return strstr(complaint, text) != NULL;
}

static char *run(const char *const *words)
{
	for (int polls = 0; !attempt(words); polls++) {
		if (!complains_of("is busy") || polls == BUSY_POLLS)
			fail("zfs %s failed: %s%s", words[1], complaint,
			     complains_of("out of space")
			         ? "; free some, or raise the quota: zfs list -o space,quota"
			         : "");
		usleep(POLL_US);
	}
	return output;
}

static char *copy_of(const char *text)
{
	char *copy = strdup(text);
	if (copy == NULL)
		fail("out of memory");
	return copy;
}

static char *next_field(char **text)
{
	char *field = strsep(text, "\t\n");
	if (field == NULL)
		fail("the output of zfs is malformed");
	return field;
}

static uint64_t next_number(char **text)
{
	return strtoull(next_field(text), NULL, 10);
}

/* ---- the pool ---- */

static struct space space(const char *place)
{
	char *text = run(WORDS(ZFS, "list", "-Hp", "-o", "used,available", DATASET(place)));
	uint64_t used = next_number(&text), left = next_number(&text);
	return (struct space){left, disks_headroom(used + left)};
}

/* The listing opens each zvol, which takes long in a large or busy pool. That pool still works, so
 * only the presence of its volumes is unknown then. */
static void print_volumes(const char *place)
{
	if (!attempt(WORDS("timeout", "--foreground", LISTING_LIMIT, ZFS, "list", "-H", "-d", "1",
	                   "-t", "volume", "-o", "name", DATASET(place))))
		return;
	char *text = output;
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
	if (attempt(WORDS(ZPOOL, "list", "-Hp", "-o", "health,guid", pool)))
		return output;
	if (!complains_of("modules are not loaded") &&
	    !complains_of("modules cannot be auto-loaded"))
		fail_with(complains_of("no such pool") ? FILE_MISSING : FILE_FAILED, "%s",
		          complaint);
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
	const char *health = next_field(&text);
	if (!is_working(health))
		fail("the pool of '%s' is %s: zpool status", DATASET(place), health);
}

static int report_unusable(const char *health)
{
	printf("mounted no\nhealth %s\n", health);
	return FILE_DONE;
}

static int probe(const char *place)
{
	if (access(ZPOOL, X_OK) != 0)
		return report_unusable(DIR_NO_TOOL);
	char *text = pool_state(place);
	if (text == NULL)
		return report_unusable(DIR_NO_MODULE);
	char health[DRBD_WORD_MAX + 1];
	say(health, sizeof health, "%s", next_field(&text));
	printf("marker %s\n", next_field(&text));
	if (!is_working(health))
		return report_unusable(health);
	if (!attempt(WORDS(ZFS, "list", "-Hp", "-o", "used,available,readonly,keystatus",
	                   DATASET(place))))
		fail_with(complains_of("does not exist") ? FILE_MISSING : FILE_FAILED, "%s",
		          complaint);
	text = output;
	unsigned long long used = next_number(&text), left = next_number(&text);
	bool writable = strcmp(next_field(&text), "off") == 0;
	if (strcmp(next_field(&text), "unavailable") == 0)
		return report_unusable(DIR_NO_KEY);
	printf("mounted yes\nhealth %s\nsize %llu\nfree %llu\nwritable %s\n", health, used + left,
	       left, writable ? "yes" : "no");
	print_volumes(place);
	return FILE_DONE;
}

/* ---- reading ---- */

/* A pool that is not imported also makes its datasets "not exist". */
static struct pool_volume look(const char *source)
{
	char parent[DISK_KEPT_PATH_SIZE];
	if (attempt(WORDS(ZFS, "list", "-Hp", "-o", "volsize,guid", DATASET(source)))) {
		char *text = output;
		struct pool_volume volume = {.exists = true, .size_bytes = next_number(&text)};
		volume.id = next_number(&text) >> 1;
		text = run(TAG_QUERY(DATASET(source)));
		say(volume.tag, sizeof volume.tag, "%s", next_field(&text));
		return volume;
	}
	pool_place_of(source, parent);
	if (!complains_of("does not exist") || !attempt(WORDS(ZFS, "list", DATASET(parent))))
		fail_with(LVM_NOT_RUN, "cannot examine %s (%s): zpool status", source, complaint);
	return (struct pool_volume){0};
}

static uint64_t data_bytes(const char *source)
{
	char *text = run(WORDS(ZFS, "list", "-Hp", "-o", "logicalreferenced", DATASET(source)));
	return next_number(&text);
}

uint64_t zvol_snapshot_bytes(const char *source)
{
	char *text =
	    run(WORDS(ZFS, "list", "-Hp", "-o", "refreservation,written", DATASET(source)));
	uint64_t reserved = next_number(&text), written = next_number(&text);
	return reserved < written ? reserved : written;
}

bool zvol_has_own_key(const char *source)
{
	char *text = run(WORDS(ZFS, "list", "-H", "-o", "encryptionroot", DATASET(source)));
	return strcmp(next_field(&text), DATASET(source)) == 0;
}

static bool is_ours(const char *snapshot)
{
	return strchr(snapshot, '@') != NULL && pool_is_tag(strchr(snapshot, '@') + 1);
}

void zvol_print_tagged(const char *source, const char *tag)
{
	char place[DISK_KEPT_PATH_SIZE];
	pool_place_of(source, place);
	char *text = run(WORDS(ZFS, "get", "-H", "-d", "1", "-t", "volume", "-s", OWN_VALUES, "-o",
	                       "name,source,value", TAG_PROPERTY, DATASET(place)));
	while (text != NULL && *text != '\0') {
		const char *name = next_field(&text);
		bool is_copy =
		    strcmp(next_field(&text), "local") != 0 && strcmp(name, DATASET(source)) != 0;
		if (strcmp(next_field(&text), tag) == 0 && !is_copy)
			printf(ZVOL_PREFIX "%s\n", name);
	}
}

static void await(const char *source)
{
	if (zvol_link_await(source, LINK_S))
		return;
	require_right_link(source);
	fail("%s has not appeared: udevadm trigger, or check its volmode", source);
}

static void require_unused(const char *source)
{
	await(source);
	require_no_user(source);
}

/* Lines "NAME\tCLONES", the oldest first. The caller frees them. */
static char *snapshots_of(const char *source)
{
	return copy_of(run(WORDS(ZFS, "list", "-H", "-d", "1", "-t", "snapshot", "-s", "createtxg",
	                         "-o", "name,clones", DATASET(source))));
}

static bool has_other_snapshots(const char *source)
{
	bool found = false;
	char *lines = snapshots_of(source);
	for (char *text = lines; text != NULL && *text != '\0'; next_field(&text))
		found |= !is_ours(next_field(&text));
	free(lines);
	return found;
}

/* ---- changing ---- */

static const char *tag_word(const char *tag, char out[WORD_SIZE])
{
	say(out, WORD_SIZE, TAG_PROPERTY "=%s", tag);
	return out;
}

static void set_tag(const char *source, const char *tag)
{
	char word[WORD_SIZE];
	if (tag == NULL) {
		run(WORDS(ZFS, "inherit", TAG_PROPERTY, DATASET(source)));
		return;
	}
	run(WORDS(ZFS, "set", tag_word(tag, word), DATASET(source)));
}

/* udev must apply its rules again. A change of the mode makes it do so, by replacing the device. */
static void hide_contents(const char *source)
{
	if (strcmp(run(WORDS(ZFS, "list", "-H", "-o", "volmode", DATASET(source))), "dev\n") != 0)
		run(WORDS(ZFS, "set", "volmode=dev", DATASET(source)));
	else if (!attempt(WORDS("udevadm", "trigger", "--parent-match", source)))
		fail("udevadm trigger failed: %s", complaint);
}

void zvol_set_read_only(const char *source, bool read_only)
{
	run(WORDS(ZFS, "set", read_only ? "readonly=on" : "readonly=off", DATASET(source)));
}

void zvol_honor_flushes(const char *source)
{
	if (strcmp(run(WORDS(ZFS, "list", "-H", "-o", "sync", DATASET(source))), "disabled\n") == 0)
		run(WORDS(ZFS, "set", "sync=standard", DATASET(source)));
}

static unsigned long long rounded(uint64_t size_bytes, uint64_t unit)
{
	return (size_bytes + unit - 1) / unit * unit;
}

static void create(const char *source, uint64_t size_bytes, const char *tag)
{
	char size[24], block[24], word[WORD_SIZE];
	say(size, sizeof size, "%llu", rounded(size_bytes, ZVOL_BLOCK_BYTES));
	say(block, sizeof block, "%d", ZVOL_BLOCK_BYTES);
	run(WORDS(ZFS, "create", "-s", "-V", size, "-b", block, "-o", "volmode=dev", "-o",
	          tag_word(tag, word), DATASET(source)));
}

static void extend(const char *source, uint64_t size_bytes)
{
	char word[WORD_SIZE];
	say(word, sizeof word, "volsize=%llu", rounded(size_bytes, ROUNDING));
	run(WORDS(ZFS, "set", word, DATASET(source)));
}

static void rename_volume(const char *source, const char *new_source)
{
	await(source);
	run(WORDS(ZFS, "rename", DATASET(source), DATASET(new_source)));
}

static const char *snapshot_name(const char *source, const char *tag, char out[WORD_SIZE])
{
	say(out, WORD_SIZE, "%s@%s", DATASET(source), tag);
	return out;
}

/* ZFS does not see what the host's page cache still holds. */
static void take_snapshot(const char *source, const char *tag)
{
	char name[WORD_SIZE];
	int fd = open(source, O_RDONLY | O_CLOEXEC);
	if (fd < 0 || fsync(fd) != 0)
		fail_errno("flush", source);
	close(fd);
	run(WORDS(ZFS, "snapshot", snapshot_name(source, tag, name)));
}

/* The name of a user property has a colon. */
static bool is_kept_in_clones(const char *property)
{
	static const char *const native[] = {"checksum", "compression",  "copies",         "dedup",
	                                     "logbias",  "primarycache", "secondarycache", "sync"};
	for (size_t i = 0; i < sizeof native / sizeof *native; i++) {
		if (strcmp(property, native[i]) == 0)
			return true;
	}
	return strchr(property, ':') != NULL && strcmp(property, TAG_PROPERTY) != 0;
}

/* A clone inherits from its parent dataset, and not from its origin. */
static void copy_properties(const char *source, const char *new_source)
{
	char *lines = copy_of(run(
	    WORDS(ZFS, "get", "-H", "-s", OWN_VALUES, "-o", "property", "all", DATASET(source))));
	for (char *text = lines, *name, *word; (name = strsep(&text, "\n")) != NULL;) {
		if (!is_kept_in_clones(name))
			continue;
		const char *line =
		    run(WORDS(ZFS, "get", "-H", "-o", "value", name, DATASET(source)));
		if (asprintf(&word, "%s=%.*s", name, (int)strlen(line) - 1, line) < 0)
			fail("out of memory");
		run(WORDS(ZFS, "set", word, DATASET(new_source)));
		free(word);
	}
	free(lines);
}

static void clone_volume(const char *source, const char *tag, const char *new_source)
{
	char name[WORD_SIZE], word[WORD_SIZE];
	run(WORDS(ZFS, "clone", "-o", "volmode=dev", "-o", tag_word(tag, word),
	          snapshot_name(source, tag, name), DATASET(new_source)));
	copy_properties(source, new_source);
}

static void drop_snapshot(const char *source, const char *tag)
{
	char name[WORD_SIZE];
	if (!attempt(WORDS(ZFS, "destroy", "-d", snapshot_name(source, tag, name))) &&
	    !complains_of("could not find any snapshots") && !complains_of("does not exist"))
		fail("zfs destroy failed: %s", complaint);
}

void zvol_drop_snapshots(const char *place, const char *tag)
{
	char *lines = copy_of(run(
	    WORDS(ZFS, "list", "-H", "-d", "2", "-t", "snapshot", "-o", "name", DATASET(place))));
	for (char *text = lines, *name; (name = strsep(&text, "\n")) != NULL;) {
		if (is_ours(name) && strcmp(strchr(name, '@') + 1, tag) == 0)
			run(WORDS(ZFS, "destroy", "-d", name));
	}
	free(lines);
}

/* The clone of its newest snapshot takes over all of them. Then nothing depends on the volume. */
static void remove_volume(const char *source)
{
	char *lines = snapshots_of(source), *heir = NULL;
	for (char *text = lines; text != NULL && *text != '\0';) {
		const char *name = next_field(&text);
		char *clones = next_field(&text);
		if (!is_ours(name))
			fail("'%s' has a snapshot that essaim did not take: %s", source, name);
		run(WORDS(ZFS, "destroy", "-d", name));
		if (clones[0] != '\0' && strcmp(clones, "-") != 0)
			heir = strsep(&clones, ",");
	}
	if (heir != NULL)
		run(WORDS(ZFS, "promote", heir));
	free(lines);
	run(WORDS(ZFS, "destroy", DATASET(source)));
}

const struct pool_kind zvol_kind = {
    .probe = probe,
    .space = space,
    .look = look,
    .data_bytes = data_bytes,
    .require_unused = require_unused,
    .has_other_snapshots = has_other_snapshots,
    .await = await,
    .create = create,
    .extend = extend,
    .set_tag = set_tag,
    .hide_contents = hide_contents,
    .rename = rename_volume,
    .remove = remove_volume,
    .take_snapshot = take_snapshot,
    .clone = clone_volume,
    .drop_snapshot = drop_snapshot,
};
