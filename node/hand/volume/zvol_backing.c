/*
 * zvol_backing.c: the zvols beneath DRBD's copies, and their undo copies, for node/hand/drbd/.
 *
 *     essaim-copy pool backing SOURCE WORD TAG [ARGUMENT]
 *
 *     list            prints the zvols beside SOURCE that have the tag
 *     data            prints the bytes that a copy of it needs
 *     free            prints the bytes that the pool can take
 *     room BYTES      fails unless the pool can take that much
 *     drop            destroys the snapshot that an interrupted `clone` has left
 *     seal NEW_TAG    makes it read-only, and gives it that tag
 *     unseal NEW_TAG  makes it writable, gives it that tag, and prints its size
 *     create BYTES, clone ORIGIN, extend BYTES, remove
 *
 * Unlike other volumes, these get their final name at once, because no other operation uses it.
 */
#include <stdio.h>
#include <string.h>

#include "actions/engine/verb.h"
#include "actions/programs.h"
#include "node/hand/volume/pool.h"
#include "proto/text/value.h"

struct backing {
	const char *source, *tag, *argument;
	char place[DISK_KEPT_PATH_SIZE];
};

static uint64_t bytes_of(const struct backing *b)
{
	uint64_t bytes = 0;
	if (!decimal_parse(b->argument, INT64_MAX, &bytes))
		fail_with(FILE_USAGE, "'%.40s' is not a valid size", b->argument);
	return bytes;
}

static struct pool_volume require_own(const struct backing *b)
{
	if (b->tag[0] == '\0')
		fail("essaim did not create %s", b->source);
	return pool_require(b->source, b->tag);
}

static void list(const struct backing *b)
{
	zvol_print_tagged(b->source, b->tag);
}

static void print_data(const struct backing *b)
{
	printf("%llu\n", (unsigned long long)zvol_kind.data_bytes(b->source));
}

static void print_free(const struct backing *b)
{
	struct space space = zvol_kind.space(b->place);
	unsigned long long usable = space.free_bytes - space.headroom_bytes;
	printf("%llu\n", space.free_bytes > space.headroom_bytes ? usable : 0);
}

static void require_space(const struct backing *b, uint64_t bytes)
{
	char has[SIZE_SAID], needs[SIZE_SAID];
	struct space space = zvol_kind.space(b->place);
	if (space.free_bytes < bytes + space.headroom_bytes)
		fail("not enough space: '%s' has %s free, and %s are needed: zfs list -o space",
		     b->place + strlen(ZVOL_PREFIX), size_say(space.free_bytes, false, has),
		     size_say(bytes + space.headroom_bytes, true, needs));
}

static void room(const struct backing *b)
{
	require_space(b, bytes_of(b));
}

static void finish(const struct backing *b)
{
	require_own(b);
	zvol_honor_flushes(b->source);
	zvol_kind.await(b->source);
}

static void create(const struct backing *b)
{
	if (!zvol_kind.look(b->source).exists) {
		require_space(b, 0);
		zvol_kind.create(b->source, bytes_of(b), b->tag);
	}
	finish(b);
}

static void clone_origin(const struct backing *b)
{
	if (!source_is_zvol(b->argument))
		fail("%s is not a zvol", b->argument);
	require_space(b, 0);
	zvol_kind.await(b->argument);
	zvol_kind.take_snapshot(b->argument, b->tag);
	zvol_kind.clone(b->argument, b->tag, b->source);
	zvol_kind.drop_snapshot(b->argument, b->tag);
	finish(b);
}

static void extend(const struct backing *b)
{
	if (require_own(b).size_bytes < bytes_of(b))
		zvol_kind.extend(b->source, bytes_of(b));
}

static void seal(const struct backing *b)
{
	require_own(b);
	zvol_set_read_only(b->source, true);
	zvol_kind.set_tag(b->source, b->argument);
}

static void unseal(const struct backing *b)
{
	unsigned long long size = require_own(b).size_bytes;
	zvol_set_read_only(b->source, false);
	zvol_kind.set_tag(b->source, b->argument);
	printf("%llu\n", size);
}

static void remove_backing(const struct backing *b)
{
	require_own(b);
	pool_require_deletable(b->source);
	zvol_kind.remove(b->source);
}

static void drop(const struct backing *b)
{
	zvol_drop_snapshots(b->place, b->tag);
}

int zvol_backing_main(char **words)
{
	static const struct {
		const char *word;
		bool has_argument;
		void (*run)(const struct backing *b);
	} table[] = {{"list", false, list},       {"data", false, print_data},
	             {"free", false, print_free}, {"room", true, room},
	             {"seal", true, seal},        {"unseal", true, unseal},
	             {"create", true, create},    {"clone", true, clone_origin},
	             {"extend", true, extend},    {"remove", false, remove_backing},
	             {"drop", false, drop}};
	bool whole = source_is_zvol(words[0]) && words[1] != NULL && words[2] != NULL;
	for (size_t i = 0; whole && i < sizeof table / sizeof table[0]; i++) {
		struct backing b = {.source = words[0], .tag = words[2], .argument = words[3]};
		if (strcmp(words[1], table[i].word) != 0 ||
		    table[i].has_argument != (b.argument != NULL))
			continue;
		pool_place_of(b.source, b.place);
		zvol_require_working_pool(b.place);
		table[i].run(&b);
		return FILE_DONE;
	}
	fail_with(FILE_USAGE, "usage: essaim-copy pool backing ZVOL WORD TAG [ARGUMENT]");
}
