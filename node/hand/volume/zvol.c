/*
 * zvol.c: zvols (pool.h). The tag is a user property. etc/59-essaim-zvol.rules keeps udev from
 * reading what a guest has written.
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "actions/engine/verb.h"
#include "actions/programs.h"
#include "node/hand/common/zvol_link.h"
#include "node/hand/volume/pool.h"
#include "node/hand/volume/zfs.h"
#include "proto/text/shell.h"
#include "proto/text/value.h"

#define WORD_SIZE (DISK_KEPT_PATH_SIZE + VOLUME_TAG_MAX + 2)
#define ROUNDING ((uint64_t)128 << 10) /* the largest block size of an adopted zvol */
#define LINK_S 30

/* ---- reading ---- */

static char *copy_of(const char *text)
{
	char *copy = strdup(text);
	if (copy == NULL)
		fail("out of memory");
	return copy;
}

/* A pool that is not imported also makes its datasets "not exist". */
static struct pool_volume look(const char *source)
{
	char parent[DISK_KEPT_PATH_SIZE];
	if (zfs_try(WORDS(ZFS, "list", "-Hp", "-o", "volsize,guid", DATASET(source)))) {
		char *text = zfs_output;
		struct pool_volume volume = {.exists = true, .size_bytes = zfs_number(&text)};
		volume.id = zfs_number(&text) >> 1;
		text = zfs_run(TAG_QUERY(DATASET(source)));
		say(volume.tag, sizeof volume.tag, "%s", zfs_field(&text));
		return volume;
	}
	pool_place_of(source, parent);
	if (!zfs_error_has("does not exist") || !zfs_try(WORDS(ZFS, "list", DATASET(parent))))
		fail_with(LVM_NOT_RUN, "cannot examine %s (%s): zpool status", source, zfs_error);
	return (struct pool_volume){0};
}

static uint64_t data_bytes(const char *source)
{
	char *text = zfs_run(WORDS(ZFS, "list", "-Hp", "-o", "logicalreferenced", DATASET(source)));
	return zfs_number(&text);
}

/* A snapshot of a zvol with a reservation takes this much at once. */
static uint64_t snapshot_bytes(const char *source)
{
	char *text =
	    zfs_run(WORDS(ZFS, "list", "-Hp", "-o", "refreservation,written", DATASET(source)));
	uint64_t reserved = zfs_number(&text), written = zfs_number(&text);
	return reserved < written ? reserved : written;
}

static uint64_t require_snapshot_space(const char *source, uint64_t earlier)
{
	char place[DISK_KEPT_PATH_SIZE], size[SIZE_SAID];
	uint64_t bytes = snapshot_bytes(source);
	if (bytes == 0)
		return 0;
	pool_place_of(source, place);
	struct space space = zfs_space(place);
	if (earlier + bytes + space.headroom_bytes > space.free_bytes)
		fail_with(CAUSE_EXIT(CAUSE_NO_SPACE),
		          "'%s' has a reservation, so its snapshot takes %s, which the pool cannot "
		          "spare: zfs set refreservation=none %s",
		          source, size_say(bytes, true, size), SHELL_WORD(DATASET(source)));
	return bytes;
}

static void require_adoptable(const char *source)
{
	char *text = zfs_run(WORDS(ZFS, "list", "-H", "-o", "encryptionroot", DATASET(source)));
	if (strcmp(zfs_field(&text), DATASET(source)) == 0)
		fail("'%s' has an encryption key of its own, which a revert would move to another "
		     "name: leave out --in-place, or if its dataset is encrypted, use that key "
		     "(zfs change-key -i)",
		     source);
}

static bool is_ours(const char *snapshot)
{
	return strchr(snapshot, '@') != NULL && pool_is_tag(strchr(snapshot, '@') + 1);
}

void zvol_print_tagged(const char *source, const char *tag)
{
	char place[DISK_KEPT_PATH_SIZE];
	pool_place_of(source, place);
	char *text = zfs_run(WORDS(ZFS, "get", "-H", "-d", "1", "-t", "volume", "-s", OWN_VALUES,
	                           "-o", "name,source,value", TAG_PROPERTY, DATASET(place)));
	while (text != NULL && *text != '\0') {
		const char *name = zfs_field(&text);
		bool is_copy =
		    strcmp(zfs_field(&text), "local") != 0 && strcmp(name, DATASET(source)) != 0;
		if (strcmp(zfs_field(&text), tag) == 0 && !is_copy)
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

/* Lines "NAME\tHOLDS\tCLONES", the oldest first. The caller frees them. */
static char *snapshots_of(const char *source)
{
	return copy_of(zfs_run(WORDS(ZFS, "list", "-Hp", "-d", "1", "-t", "snapshot", "-s",
	                             "createtxg", "-o", "name,userrefs,clones", DATASET(source))));
}

/* An unfinished clone may lack its tag, and another operation may have renamed one meanwhile. */
static void require_own_clone(const char *source, const char *clone)
{
	static const char unfinished[] = "/essaim-";
	const char *name = strrchr(clone, '/');
	if (name != NULL && strncmp(name, unfinished, strlen(unfinished)) == 0)
		return;
	if (!zfs_try(TAG_QUERY(clone))) {
		if (!zfs_error_has("does not exist"))
			fail("zfs get failed: %s", zfs_error);
		return;
	}
	if (zfs_output[0] == '\0')
		fail_with(
		    CAUSE_EXIT(CAUSE_IN_USE),
		    "'%s' has a clone that essaim did not make: destroy %s first, or replace it "
		    "with a copy",
		    source, clone);
}

/* `lines` come from snapshots_of. Returns a clone of the newest snapshot that has one, or NULL. */
static const char *check_snapshots(const char *source, char *lines)
{
	const char *heir = NULL;
	while (lines != NULL && *lines != '\0') {
		const char *name = zfs_field(&lines);
		if (!is_ours(name))
			fail_with(CAUSE_EXIT(CAUSE_IN_USE), OTHER_SNAPSHOTS, source,
			          "zfs list -t snapshot");
		if (zfs_number(&lines) != 0)
			fail_with(CAUSE_EXIT(CAUSE_IN_USE),
			          "'%s' has a snapshot with a hold, which zfs release removes: zfs "
			          "holds %s",
			          source, SHELL_WORD(name));
		for (char *clones = zfs_field(&lines);
		     clones != NULL && strchr(clones, '/') != NULL;) {
			heir = strsep(&clones, ",");
			require_own_clone(source, heir);
		}
	}
	return heir;
}

static void require_own_snapshots(const char *source)
{
	char *lines = snapshots_of(source);
	check_snapshots(source, lines);
	free(lines);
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
		zfs_run(WORDS(ZFS, "inherit", TAG_PROPERTY, DATASET(source)));
		return;
	}
	zfs_run(WORDS(ZFS, "set", tag_word(tag, word), DATASET(source)));
}

/* udev must apply its rules again. A change of the mode makes it do so, by replacing the device. */
static void hide_contents(const char *source)
{
	if (strcmp(zfs_run(WORDS(ZFS, "list", "-H", "-o", "volmode", DATASET(source))), "dev\n") !=
	    0)
		zfs_run(WORDS(ZFS, "set", "volmode=dev", DATASET(source)));
	else if (!zfs_try(WORDS("udevadm", "trigger", "--parent-match", source)))
		fail("udevadm trigger failed: %s", zfs_error);
}

void zvol_set_read_only(const char *source, bool read_only)
{
	zfs_run(WORDS(ZFS, "set", read_only ? "readonly=on" : "readonly=off", DATASET(source)));
}

void zvol_honor_flushes(const char *source)
{
	if (strcmp(zfs_run(WORDS(ZFS, "list", "-H", "-o", "sync", DATASET(source))),
	           "disabled\n") == 0)
		zfs_run(WORDS(ZFS, "set", "sync=standard", DATASET(source)));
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
	zfs_run(WORDS(ZFS, "create", "-s", "-V", size, "-b", block, "-o", "volmode=dev", "-o",
	              tag_word(tag, word), DATASET(source)));
}

static void extend(const char *source, uint64_t size_bytes)
{
	char word[WORD_SIZE];
	say(word, sizeof word, "volsize=%llu", rounded(size_bytes, ROUNDING));
	zfs_run(WORDS(ZFS, "set", word, DATASET(source)));
}

static void rename_volume(const char *source, const char *new_source)
{
	await(source);
	zfs_run(WORDS(ZFS, "rename", DATASET(source), DATASET(new_source)));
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
	await(source);
	int fd = open(source, O_RDONLY | O_CLOEXEC);
	if (fd < 0 || fsync(fd) != 0)
		fail_errno("flush", source);
	close(fd);
	zfs_run(WORDS(ZFS, "snapshot", snapshot_name(source, tag, name)));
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
	char *lines = copy_of(zfs_run(
	    WORDS(ZFS, "get", "-H", "-s", OWN_VALUES, "-o", "property", "all", DATASET(source))));
	for (char *text = lines, *name, *word; (name = strsep(&text, "\n")) != NULL;) {
		if (!is_kept_in_clones(name))
			continue;
		const char *line =
		    zfs_run(WORDS(ZFS, "get", "-H", "-o", "value", name, DATASET(source)));
		if (asprintf(&word, "%s=%.*s", name, (int)strlen(line) - 1, line) < 0)
			fail("out of memory");
		zfs_run(WORDS(ZFS, "set", word, DATASET(new_source)));
		free(word);
	}
	free(lines);
}

static void clone_volume(const char *source, const char *tag, const char *new_source)
{
	char name[WORD_SIZE], word[WORD_SIZE];
	zfs_run(WORDS(ZFS, "clone", "-o", "volmode=dev", "-o", tag_word(tag, word),
	              snapshot_name(source, tag, name), DATASET(new_source)));
	copy_properties(source, new_source);
}

static void drop_snapshot(const char *source, const char *tag)
{
	char name[WORD_SIZE];
	if (!zfs_try(WORDS(ZFS, "destroy", "-d", snapshot_name(source, tag, name))) &&
	    !zfs_error_has("could not find any snapshots") && !zfs_error_has("does not exist"))
		fail("zfs destroy failed: %s", zfs_error);
}

void zvol_drop_snapshots(const char *place, const char *tag)
{
	char *lines = copy_of(zfs_run(
	    WORDS(ZFS, "list", "-H", "-d", "2", "-t", "snapshot", "-o", "name", DATASET(place))));
	for (char *text = lines, *name; (name = strsep(&text, "\n")) != NULL;) {
		if (is_ours(name) && strcmp(strchr(name, '@') + 1, tag) == 0)
			zfs_run(WORDS(ZFS, "destroy", "-d", name));
	}
	free(lines);
}

/* The clone of its newest snapshot takes over all of them. Then nothing depends on the volume. */
static void remove_volume(const char *source)
{
	char *lines = snapshots_of(source), *names = copy_of(lines);
	const char *heir = check_snapshots(source, lines);
	for (char *text = names; text != NULL && *text != '\0'; strsep(&text, "\n"))
		zfs_run(WORDS(ZFS, "destroy", "-d", zfs_field(&text)));
	free(names);
	if (heir != NULL)
		zfs_run(WORDS(ZFS, "promote", heir));
	free(lines);
	zfs_run(WORDS(ZFS, "destroy", DATASET(source)));
}

const struct pool_kind zvol_kind = {
    .probe = zfs_probe,
    .space = zfs_space,
    .look = look,
    .data_bytes = data_bytes,
    .require_unused = require_unused,
    .require_adoptable = require_adoptable,
    .require_snapshot_space = require_snapshot_space,
    .require_own_snapshots = require_own_snapshots,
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
