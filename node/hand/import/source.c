/*
 * source.c: recognizes a file by its contents, and reads the guest that it describes.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "actions/engine/verb.h"
#include "node/hand/import/import.h"

#define TAR_MEMBERS_MAX 10000
#define ROOT_MEMBERS_MAX 10000000
#define TAR_MAGIC 257

char *source_member_start(const struct source *source, const char *member, size_t *out_size)
{
	struct stream s;
	uint64_t size;
	stream_open(source->request, false, &s);
	for (const char *name = ""; strcmp(name, member) != 0;) {
		name = stream_next_member(&s, &size);
		if (name == NULL)
			stream_fail(&s, "the archive is truncated: it lacks a disk");
	}
	char *data = stream_member_start(&s, IMAGE_HEAD, out_size);
	stream_close(&s, false);
	return data;
}

/* A container can have an OVF file among its own files. macOS adds files that begin with "._". */
static bool is_configuration(const char *name)
{
	return same_word(name, "qemu-server.conf") || same_word(name, "etc/vzdump/pct.conf") ||
	       same_word(name, "etc/vzdump/vps.conf") ||
	       (ends_with(name, ".ovf") && strchr(name, '/') == NULL && !begins_with(name, "._"));
}

static void note_member(struct source *source, const struct stream *s, const char *name,
                        uint64_t size, uint64_t file_bytes)
{
	if (!s->seekable || s->offset == 0 || name[0] == '\0')
		return;
	if (size > file_bytes - s->offset)
		fail("the archive is truncated: it ends within '%s'", name);
	if (json_object_size(source->members) < TAR_MEMBERS_MAX)
		json_object_set_new(source->members, name,
		                    json_pack("{s:I, s:I}", "size_bytes", (json_int_t)size,
		                              "offset", (json_int_t)s->offset));
}

/*
 * Only a plain file can be searched to its end in a moment. The backup of an OpenVZ container
 * begins with a folder, and has its configuration anywhere among the guest's files.
 */
static void read_tar(struct source *source, struct stream *s, uint64_t file_bytes, struct reader *r)
{
	bool found = false;
	uint64_t size;
	size_t count = 0, limit = TAR_MEMBERS_MAX, got;
	for (const char *name; (!found || (s->seekable && !is_container(r->guest))) &&
	                       (name = stream_next_member(s, &size)) != NULL;) {
		if (count == 0 && name[0] == '\0')
			limit = ROOT_MEMBERS_MAX;
		if (++count > limit)
			fail("the tar archive exceeds the limit of %zu members that are searched "
			     "for a configuration",
			     limit);
		note_member(source, s, name, size, file_bytes);
		if (strchr(name, '/') == NULL &&
		    (ends_with(name, ".cert") || ends_with(name, ".fw")))
			guest_unused(r->guest, "%s", name);
		if (found || !is_configuration(name))
			continue;
		char *text = stream_member_start(s, CONFIGURATION_MAX + 1, &got);
		read_configuration(r, (struct bytes){(uint8_t *)text, got},
		                   json_text(source->request, "file"));
		free(text);
		found = true;
	}
	if (!found)
		stream_fail(
		    s,
		    "the tar archive has no qemu-server.conf, OVF file or container configuration");
	/* vzdump puts the firewall rules next, and an empty file if there are none. */
	const char *next = is_container(r->guest) ? stream_next_member(s, &size) : NULL;
	if (next != NULL && same_word(next, "etc/vzdump/pct.fw") && size > 0)
		guest_unused(r->guest, "pct.fw");
}

static void read_vma(struct source *source, struct stream *s, struct reader *r)
{
	static struct vma_header header;
	uint8_t *bytes = stream_vma_header(s, &header);
	struct bytes text = {
	    header.configuration.data,
	    strnlen((const char *)header.configuration.data, header.configuration.size)};
	read_configuration(r, text, json_text(source->request, "file"));
	for (size_t i = 0; i < VMA_DEVICES; i++) {
		if (header.devices[i].name != NULL)
			json_object_set_new(source->members, header.devices[i].name,
			                    json_pack("{s:I}", "size_bytes",
			                              (json_int_t)header.devices[i].size_bytes));
	}
	if (header.has_firewall)
		guest_unused(r->guest, "qemu-server.fw");
	if (json_member(source->members, "vmstate") != NULL)
		guest_unused(r->guest, "vmstate");
	free(bytes);
}

static bool is_image(struct bytes head, const char *file, uint64_t file_bytes)
{
	struct image_header header;
	const char *wrong = image_header_read(head, &header);
	if (!same_word(header.format, "raw"))
		return true;
	if (looks_like_text(head) || ends_with(file, ".conf") || ends_with(file, ".vmx") ||
	    ends_with(file, ".ovf"))
		return false;
	if (wrong != NULL && head.size >= SECTOR)
		fail("%s", wrong);
	/* Anything could be a raw disk, but an archive with a damaged start must not pass for one.
	 */
	if (begins_with(base_name(file), "vzdump-") ||
	    strcasestr(base_name(file), ".vma") != NULL || ends_with(file, ".ova") ||
	    ends_with(file, ".tar") || ends_with(file, "gz") || ends_with(file, ".zst") ||
	    ends_with(file, ".lzo"))
		fail("the start of the archive is damaged or truncated");
	return file_bytes % SECTOR == 0;
}

static enum source_kind recognize(const json_t *request, uint64_t file_bytes)
{
	static uint8_t start[IMAGE_HEAD];
	struct stream s;
	stream_open(request, false, &s);
	struct bytes head = {start, stream_read(&s, start, sizeof start)};
	bool vma = head.size >= 4 && memcmp(start, "VMA", 4) == 0,
	     tar = has_magic(head, TAR_MAGIC, "ustar");
	if (!vma && !tar && s.program != NULL) {
		s.partial = false;
		stream_fail(
		    &s, "it is compressed, but has no VMA or tar archive in it: unpack it first");
	}
	stream_close(&s, false);
	if (vma || tar)
		return vma ? SOURCE_VMA : SOURCE_TAR;
	return is_image(head, json_text(request, "file"), file_bytes) ? SOURCE_IMAGE
	                                                              : SOURCE_CONFIGURATION;
}

/* /etc/pve/firewall/N.fw, from the places where a guest's file is, or a copy beside that. */
static void find_firewall(const struct source *source, json_t *guest)
{
	static const char *const places[] = {"", "firewall/", "../firewall/", "../../../firewall/"};
	char path[PATH_MAX];
	for (size_t i = 0; i < COUNT_OF(places) && has_storages(guest); i++) {
		say(path, sizeof path, "%s%d.fw", places[i], (int)json_number(guest, "id"));
		if (lies_beside(source, path)) {
			guest_unused(guest, "%s", base_name(path));
			return;
		}
	}
}

void source_read(const json_t *request, struct source *out)
{
	const char *file = json_text(request, "file");
	struct reader r;
	struct stream s;
	uint64_t file_bytes;
	size_t size;
	int fd = open_source(file, &file_bytes);
	if (file_bytes == 0 && json_truth(request, "piped"))
		fail("the pipe has delivered nothing: the command before it may have failed");
	*out = (struct source){request, recognize(request, file_bytes), NULL, json_object()};
	reader_begin(&r);
	if (out->kind == SOURCE_IMAGE) {
		read_bare_image(&r, file);
	} else if (out->kind == SOURCE_CONFIGURATION) {
		char *text = read_start(fd, 0, CONFIGURATION_MAX + 1, &size);
		read_configuration(&r, (struct bytes){(uint8_t *)text, size}, file);
		find_firewall(out, r.guest);
		free(text);
	} else {
		stream_open(request, false, &s);
		if (out->kind == SOURCE_VMA)
			read_vma(out, &s, &r);
		else
			read_tar(out, &s, file_bytes, &r);
		stream_close(&s, false);
	}
	close(fd);
	out->guest = reader_end(&r);
	if (out->guest == NULL)
		fail("%s", r.problem);
}
