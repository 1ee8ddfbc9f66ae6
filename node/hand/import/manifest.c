/*
 * manifest.c: compares the disks of an OVF package with the checksums in its manifest.
 */
#include <nettle/nettle-meta.h>
#include <nettle/sha1.h>
#include <nettle/sha2.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "actions/engine/verb.h"
#include "node/hand/import/import.h"
#include "proto/text/text.h"

#define PIECE (1 << 20)

static const struct nettle_hash *const algorithms[] = {&nettle_sha1, &nettle_sha256,
                                                       &nettle_sha512};

static json_t *wanted, *found; /* by file: a checksum, and the list of those that were computed */

static struct {
	bool used[COUNT_OF(algorithms)];
	union {
		struct sha1_ctx sha1;
		struct sha256_ctx sha256;
		struct sha512_ctx sha512;
	} states[COUNT_OF(algorithms)];
	json_t *sums; /* NULL: no file is being hashed */
	uint64_t offset;
} file;

bool is_manifest(const char *name)
{
	return ends_with(name, ".mf") && !begins_with(base_name(name), "._");
}

void manifest_read(struct bytes text)
{
	struct reader r;
	reader_begin(&r);
	json_decref(wanted);
	wanted = read_manifest_sums(&r, text);
	json_decref(reader_end(&r));
	if (r.problem[0] != '\0')
		fail("%s", r.problem);
}

/* The manifest may come after the disks, and then any algorithm can be needed. */
void manifest_hash_begin(const char *member)
{
	if (found == NULL)
		found = json_object();
	file.sums = json_array();
	file.offset = 0;
	json_object_set_new(found, base_name(member), file.sums);
	for (size_t i = 0; i < COUNT_OF(algorithms); i++) {
		file.used[i] = wanted == NULL || strlen(json_text(wanted, base_name(member))) ==
		                                     2 * (size_t)algorithms[i]->digest_size;
		algorithms[i]->init(&file.states[i]);
	}
}

static void update(const uint8_t *data, size_t size)
{
	for (size_t i = 0; i < COUNT_OF(algorithms); i++) {
		if (file.used[i])
			algorithms[i]->update(&file.states[i], size, data);
	}
	file.offset += size;
}

void manifest_hash(const void *data, size_t size, uint64_t offset)
{
	static const uint8_t zeros[VMA_BLOCK];
	if (file.sums == NULL)
		return;
	while (file.offset < offset)
		update(zeros,
		       offset - file.offset < sizeof zeros ? offset - file.offset : sizeof zeros);
	if (size > 0)
		update(data, size);
}

void manifest_hash_end(uint64_t size_bytes)
{
	uint8_t digest[SHA512_DIGEST_SIZE];
	char text[2 * sizeof digest + 1];
	manifest_hash(NULL, 0, size_bytes);
	for (size_t i = 0; file.sums != NULL && i < COUNT_OF(algorithms); i++) {
		algorithms[i]->digest(&file.states[i], algorithms[i]->digest_size, digest);
		hex_format(digest, algorithms[i]->digest_size, text);
		json_array_append_new(file.sums, json_string(text));
	}
	file.sums = NULL;
}

void manifest_compare(void)
{
	for (void *at = json_object_iter(found); at != NULL;
	     at = json_object_iter_next(found, at)) {
		const char *name = json_object_iter_key(at), *sum = json_text(wanted, name);
		const json_t *sums = json_object_iter_value(at);
		bool fits = sum[0] == '\0';
		for (size_t i = 0; i < json_array_size(sums); i++)
			fits |= same_word(json_string_value(json_array_get(sums, i)), sum);
		if (!fits)
			fail("'%s' is damaged: its checksum is not the one in the manifest. Copy "
			     "or export it again",
			     name);
	}
}

/* ---- files ---- */

static void hash_file(const char *name, const json_t *disk)
{
	uint64_t size;
	int fd = open_source(json_text(disk, "path"), &size);
	uint64_t start = (uint64_t)json_number(disk, "offset");
	if (json_member(disk, "length") != NULL)
		size = (uint64_t)json_number(disk, "length");
	manifest_hash_begin(name);
	for (size_t got = 1; got > 0 && file.offset < size;) {
		uint64_t left = size - file.offset;
		char *data = read_start(fd, start + file.offset, left < PIECE ? left : PIECE, &got);
		update((uint8_t *)data, got);
		free(data);
	}
	manifest_hash_end(0);
	close(fd);
}

static void read_from(const char *path, uint64_t offset, uint64_t limit)
{
	uint64_t bytes;
	size_t size;
	int fd = open_source(path, &bytes);
	char *text =
	    read_start(fd, offset, limit < CONFIGURATION_MAX ? limit : CONFIGURATION_MAX, &size);
	manifest_read((struct bytes){(uint8_t *)text, size});
	free(text);
	close(fd);
}

void manifest_check_files(const struct source *source)
{
	char beside[PATH_MAX];
	const char *path = json_text(source->request, "file");
	const json_t *disks = json_member(source->guest, "disks");
	if (!same_word(json_text(source->guest, "format"), "ovf"))
		return;
	say(beside, sizeof beside, "%.*s.mf", (int)(strlen(path) - strlen(".ovf")), path);
	if (ends_with(path, ".ovf") && path_exists(beside))
		read_from(beside, 0, CONFIGURATION_MAX);
	for (void *at = json_object_iter(source->members); at != NULL;
	     at = json_object_iter_next(source->members, at)) {
		const json_t *member = json_object_iter_value(at);
		if (is_manifest(json_object_iter_key(at)))
			read_from(path, (uint64_t)json_number(member, "offset"),
			          (uint64_t)json_number(member, "size_bytes"));
	}
	for (size_t i = 0; i < json_array_size(disks); i++) {
		const json_t *disk = json_array_get(disks, i);
		const char *name = base_name(json_text(disk, "source"));
		if (json_member(disk, "path") != NULL && json_member(wanted, name) != NULL)
			hash_file(name, disk);
	}
	manifest_compare();
}
