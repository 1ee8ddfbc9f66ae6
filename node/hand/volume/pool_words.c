/*
 * pool_words.c: the words of `essaim-copy pool` (pool.h).
 */
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "actions/engine/verb.h"
#include "actions/programs.h"
#include "node/hand/ceph/client.h"
#include "node/hand/common/child.h"
#include "node/hand/volume/pool.h"
#include "proto/text/value.h"

#define USAGE "usage: essaim-copy pool WORD PLACE ...: a helper of essaim-hand, see essaim-hand(8)"

struct call {
	const struct pool_kind *kind;
	const char *place, *own, *recorded;
	char **more; /* after the volume's name */
	char source[DISK_KEPT_PATH_SIZE];
	/* A pending volume has one of these names: it was just made, or was withdrawn. */
	char made[DISK_KEPT_PATH_SIZE], withdrawn[DISK_KEPT_PATH_SIZE];
};

static void name_in(const struct call *c, const char *name, const char *suffix,
                    char out[DISK_KEPT_PATH_SIZE])
{
	if (!program_volume_name(name))
		fail_with(FILE_USAGE, "'%.80s' is not a valid volume name", name);
	say(out, DISK_KEPT_PATH_SIZE, "%s/%s%s", c->place, name, suffix);
}

static uint64_t size_of(const char *word)
{
	uint64_t size = 0;
	if (!decimal_parse(word, INT64_MAX, &size) || size == 0)
		fail_with(FILE_USAGE, "'%.40s' is not a valid size", word);
	return size;
}

static void require_absent(const struct call *c, const char *source)
{
	if (c->kind->look(source).exists)
		fail_with(FILE_EXISTS, "'%s' already exists", source);
}

static const char *pending_name(const struct call *c, struct pool_volume *out)
{
	*out = c->kind->look(c->withdrawn);
	if (out->exists)
		return c->withdrawn;
	*out = c->kind->look(c->made);
	if (out->exists)
		return c->made;
	return pool_is_half_removed(c->withdrawn) ? c->withdrawn : NULL;
}

static struct pool_volume require_ours(const struct call *c)
{
	struct pool_volume volume = pool_require(c->source, "");
	return strcmp(volume.tag, c->own) == 0
	           ? volume
	           : pool_require(c->source, c->recorded[0] != '\0' ? c->recorded : c->own);
}

static void print_volume(const char *kind, const struct pool_volume *volume)
{
	printf("%s %llu 0 0 %llu 1\n", kind, (unsigned long long)volume->size_bytes,
	       (unsigned long long)volume->id);
}

static void state(const struct call *c)
{
	struct pool_volume volume = c->kind->look(c->source);
	if (volume.exists)
		print_volume("volume", &volume);
	if (c->more[0] != NULL && pending_name(c, &volume) != NULL)
		print_volume("pending", &volume);
}

static void drop(const struct call *c)
{
	struct pool_volume volume;
	const char *pending = pending_name(c, &volume);
	if (pending != NULL)
		c->kind->remove(pending);
}

static void require_room(const struct call *c)
{
	struct space space = c->kind->space(c->place);
	if (space.free_bytes < space.headroom_bytes || space.free_bytes == 0)
		fail_with(CAUSE_EXIT(CAUSE_NO_SPACE), "the pool '%s' is full: " DISKS_SPACE_ADVICE,
		          c->place);
}

static void create(const struct call *c)
{
	require_absent(c, c->source);
	require_room(c);
	drop(c);
	c->kind->create(c->made, size_of(c->more[0]), c->own);
}

static void copy(const struct call *c)
{
	char new_source[DISK_KEPT_PATH_SIZE];
	name_in(c, c->more[0], "", new_source);
	require_ours(c);
	require_absent(c, new_source);
	require_room(c);
	drop(c);
	c->kind->drop_snapshot(c->source, c->own);
	if (c->kind->require_snapshot_space != NULL)
		c->kind->require_snapshot_space(c->source, 0);
	c->kind->take_snapshot(c->source, c->own);
	c->kind->clone(c->source, c->own, c->made);
	c->kind->drop_snapshot(c->source, c->own);
	if (c->kind->limit_depth != NULL)
		c->kind->limit_depth(c->made);
}

static void place(const struct call *c)
{
	struct pool_volume volume;
	const char *pending = pending_name(c, &volume);
	if (pending == NULL)
		fail_with(FILE_MISSING, "the new volume '%s' is missing", c->source);
	if (!volume.exists)
		fail("'%s' is half removed: run 'rbd rm %s', and then 'essaim volume forget "
		     "--missing'",
		     c->source, CEPH_SPEC(pending));
	require_absent(c, c->source);
	if (pending == c->made && strcmp(volume.tag, c->own) != 0)
		c->kind->set_tag(pending, c->own);
	c->kind->rename(pending, c->source);
	c->kind->await(c->source);
}

static void withdraw(const struct call *c)
{
	if (!c->kind->look(c->source).exists)
		fail_with(FILE_MISSING, "%s is missing", c->source);
	require_ours(c);
	pool_require_deletable(c->source);
	c->kind->rename(c->source, c->withdrawn);
}

static void extend(const struct call *c)
{
	if (require_ours(c).size_bytes < size_of(c->more[0]))
		c->kind->extend(c->source, size_of(c->more[0]));
}

static void rename_to(const struct call *c)
{
	char new_source[DISK_KEPT_PATH_SIZE];
	name_in(c, c->more[0], "", new_source);
	require_ours(c);
	require_absent(c, new_source);
	c->kind->require_unused(c->source);
	c->kind->rename(c->source, new_source);
	c->kind->await(new_source);
}

static const struct {
	const char *word;
	bool has_more;
	void (*run)(const struct call *c);
} volume_words[] = {
    {"state", false, state},  {"create", true, create},      {"copy", true, copy},
    {"place", false, place},  {"withdraw", false, withdraw}, {"drop", false, drop},
    {"extend", true, extend}, {"rename", true, rename_to},
};

static void perform(char **words, json_t *input)
{
	struct call c = {.kind = pool_kind_of(words[1]), .place = words[1], .more = words + 3};
	if (words[2] == NULL ||
	    json_unpack(input, "{s:s, s:s}", "own", &c.own, "recorded", &c.recorded) != 0)
		fail_with(FILE_USAGE, USAGE);
	name_in(&c, words[2], "", c.source);
	name_in(&c, c.own, ".new", c.made);
	name_in(&c, c.own, ".old", c.withdrawn);
	for (size_t i = 0; i < sizeof volume_words / sizeof volume_words[0]; i++) {
		if (strcmp(words[0], volume_words[i].word) == 0 &&
		    (!volume_words[i].has_more || c.more[0] != NULL)) {
			volume_words[i].run(&c);
			return;
		}
	}
	fail_with(FILE_USAGE, USAGE);
}

static void configure(json_t *pools)
{
	if (!json_is_object(pools))
		fail_with(FILE_USAGE, USAGE);
	if (!ceph_store_access(pools))
		fail_errno("write to", CEPH_FOLDER);
	glob_t links;
	glob(CEPH_STATE_LINK "*", GLOB_NOSORT, NULL, &links);
	for (size_t i = 0; i < links.gl_pathc; i++)
		dprintf(STDOUT_FILENO, "%s\n", links.gl_pathv[i] + strlen(CEPH_STATE_LINK));
	globfree(&links);
	if (access(helper_path("essaim-virt"), X_OK) == 0)
		child_exec(WORDS(helper_path("essaim-virt"), "ceph-secrets", "all"),
		           CHILD_FILES(-1, STDOUT_FILENO, STDERR_FILENO));
}

static void verify(const char *place, const json_t *input)
{
	static struct ceph_access given;
	if (!source_is_ceph(place) || !ceph_access_read(input, &given))
		fail_with(FILE_USAGE, USAGE);
	ceph_assume_access(&given);
	rbd_verify(place);
}

int pool_main(char **words)
{
	struct ceph_image image;
	bool configures = strcmp(words[0], "configure") == 0;
	if (words[1] != NULL && strcmp(words[0], "backing") == 0)
		return zvol_backing_main(words + 1);
	if (!configures &&
	    (words[1] == NULL || !(source_is_zvol(words[1]) || ceph_image_parse(words[1], &image))))
		fail_with(FILE_USAGE, USAGE);
	if (strcmp(words[0], "probe") == 0)
		return pool_kind_of(words[1])->probe(words[1]);
	json_t *input = json_loadf(stdin, 0, NULL);
	if (configures)
		configure(input);
	else if (strcmp(words[0], "verify") == 0)
		verify(words[1], input);
	else
		perform(words, input);
	json_decref(input);
	return FILE_DONE;
}
