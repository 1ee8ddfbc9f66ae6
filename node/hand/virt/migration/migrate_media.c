/*
 * migrate_media.c: compares a machine's CD images on two hosts. The same path is often another
 * file, as with the seeds of cloud-init.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#include "actions/vm/definition/vm_needs_xml.h"
#include "node/hand/virt/describe.h"
#include "node/hand/virt/migration/migrate.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

/*
 * An image of up to 64 MiB is read whole. Of a larger one, a dry run can afford the first 32 MiB,
 * which hold its creation time and directories, and as much again spread over the rest.
 */
#define BLOCK ((off_t)256 * 1024)
#define BLOCKS 128 /* at the start, and again in the rest */
#define HASH_TEXT 17

struct listing {
	const struct vm_seen *vm;
	json_t *media;
};

static off_t block_offset(off_t index, off_t size)
{
	off_t head = BLOCKS * BLOCK;
	if (index < BLOCKS || size <= 2 * head)
		return index * BLOCK;
	return head + (size - head - BLOCK) * (index - BLOCKS) / (BLOCKS - 1);
}

/* Returns 0 or an errno. The hash of a drive or another device is "". */
static int hash_image(const char *path, char out[HASH_TEXT])
{
	static uint8_t block[BLOCK];
	struct stat file;
	out[0] = '\0';
	if (stat(path, &file) < 0)
		return errno;
	if (!S_ISREG(file.st_mode))
		return 0;
	int fd = open(path, O_RDONLY | O_CLOEXEC), error = fd < 0 ? errno : 0;
	uint64_t hash = (uint64_t)file.st_size;
	for (off_t i = 0; error == 0 && i < 2 * (off_t)BLOCKS && i * BLOCK < file.st_size; i++) {
		ssize_t got = pread(fd, block, sizeof block, block_offset(i, file.st_size));
		if (got < 0)
			error = errno;
		else
			hash = XXH3_64bits_withSeed(block, (size_t)got, hash);
	}
	if (fd >= 0)
		close(fd);
	if (error == 0)
		node_id_format(hash, out);
	return error;
}

/* The target opens the path as it is written, so links are not resolved. */
static const char *path_of(const struct vm_seen *vm, const struct vm_need *written)
{
	struct vm_need need;
	for (uint32_t cursor = 0;
	     written->kind == NEED_POOL_VOLUME && vm_needs_next(&vm->needs, &cursor, &need);) {
		if (need.kind == NEED_DISK && strcmp(need.label, written->label) == 0)
			return need.source;
	}
	return written->kind == NEED_DISK ? written->source : NULL;
}

static const char *text_at(const json_t *medium, size_t index)
{
	const char *text = json_string_value(json_array_get(medium, index));
	return text == NULL ? "" : text;
}

static void list_medium(void *context, const struct written_need *written)
{
	struct listing *listing = context;
	char hash[HASH_TEXT];
	const char *path = path_of(listing->vm, &written->need);
	if (path == NULL || !(written->need.flags & NEED_REMOVABLE))
		return;
	for (size_t i = 0; i < json_array_size(listing->media); i++) {
		if (strcmp(text_at(json_array_get(listing->media, i), 0), path) == 0)
			return;
	}
	hash_image(path, hash); /* without a hash, the target only has to have the file */
	json_array_append_new(
	    listing->media,
	    json_pack("[s, s, b]", path, hash, (written->need.flags & NEED_OPTIONAL) != 0));
}

static void list_definition(struct listing *listing, char *xml)
{
	if (xml != NULL)
		vm_needs_walk(text_bytes(xml), list_medium, listing);
	free(xml);
}

json_t *media_list(virDomainPtr domain, const struct vm_seen *vm, bool live)
{
	struct listing listing = {vm, json_array()};
	list_definition(&listing, virt_whole_xml(domain));
	if (live)
		list_definition(&listing, virDomainGetXMLDesc(domain, 0));
	return listing.media;
}

int virt_describe_with_media(virConnectPtr libvirt, const struct vm_uuid *uuid)
{
	struct vm_seen vm;
	virDomainPtr domain = virDomainLookupByUUID(libvirt, uuid->bytes);
	if (domain == NULL)
		return virGetLastErrorCode() == VIR_ERR_NO_DOMAIN ? virt_print(NULL)
		                                                  : virt_failed();
	int code = describe_domain(domain, &vm) ? virt_print(&vm) : virt_failed();
	/* Otherwise a file system may hang, and the move is refused for that. */
	json_t *media = code == VIRT_DONE && vm.needs.state == NEEDS_RESOLVED
	                    ? media_list(domain, &vm, false)
	                    : NULL;
	if (json_array_size(media) > 0 && json_dumpf(media, stdout, JSON_COMPACT) == 0)
		putchar('\n');
	json_decref(media);
	virDomainFree(domain);
	return code;
}

static int check_medium(const json_t *medium, const char *machine)
{
	char hash[HASH_TEXT];
	const char *path = text_at(medium, 0), *wanted = text_at(medium, 1);
	int error = hash_image(path, hash);
	if (error == 0 ? wanted[0] == '\0' || strcmp(hash, wanted) == 0
	               : json_is_true(json_array_get(medium, 2)) ||
	                     (wanted[0] == '\0' && strncmp(path, "/dev/", 5) == 0))
		return VIRT_DONE;
	return virt_fail(VIRT_REFUSED,
	                 "its CD image %s is %s on the target: copy the file there, or eject "
	                 "it\tessaim vm set %s --iso none",
	                 path,
	                 error == 0        ? "a different file"
	                 : error == ENOENT ? "missing"
	                                   : "unreadable",
	                 SHELL_WORD(machine));
}

int media_check(const json_t *media, const char *machine)
{
	int code = VIRT_DONE;
	for (size_t i = 0; i < json_array_size(media); i++) {
		if (check_medium(json_array_get(media, i), machine) != VIRT_DONE)
			code = VIRT_REFUSED;
	}
	return code;
}

int virt_has_media(const char *line, const char *xml)
{
	static struct vm_definition read; /* too large for the stack */
	json_t *media = json_loads(line, 0, NULL);
	int code = media == NULL || vm_definition_read(text_bytes(xml), &read) != NULL
	               ? virt_fail(VIRT_USAGE, "the definition or its list of CDs is malformed")
	               : media_check(media, read.vm.name);
	json_decref(media);
	return code;
}
