/*
 * bitmap.c: QEMU's dirty bitmaps. This uses QMP, because libvirt's checkpoints need qcow2.
 */
#include <libnbd.h>
#include <libvirt/libvirt-qemu.h>
#include <stdlib.h>
#include <string.h>

#include "node/hand/backup/incremental.h"

#define STATUS_SPAN ((uint64_t)1 << 31) /* NBD's lengths have 32 bits. */
#define DIRTY 1

struct reader {
	const struct source *source;
	uint64_t position;
	uint8_t run;
};

/* Takes the arguments. Returns the result, or NULL. */
static json_t *ask(virDomainPtr domain, const char *command, json_t *arguments)
{
	json_t *request = json_pack("{s:s, s:o}", "execute", command, "arguments", arguments);
	char *text = json_dumps(request, JSON_COMPACT), *reply = NULL;
	json_t *answer = text != NULL && virDomainQemuMonitorCommand(domain, text, &reply, 0) == 0
	                     ? json_loads(reply, 0, NULL)
	                     : NULL;
	json_t *result = json_incref(json_object_get(answer, "return"));
	json_decref(answer);
	json_decref(request);
	free(reply);
	free(text);
	return result;
}

static bool order(virDomainPtr domain, const char *command, json_t *arguments)
{
	json_t *result = ask(domain, command, arguments);
	bool done = result != NULL;
	json_decref(result);
	return done;
}

static bool change(virDomainPtr domain, const char *command, const json_t *node, const char *name)
{
	return order(domain, command,
	             json_pack("{s:s, s:s}", "node", backup_text(node, "node-name"), "name", name));
}

static json_t *find(const json_t *list, const char *key, const char *value)
{
	for (size_t i = 0; i < json_array_size(list); i++) {
		if (strcmp(backup_text(json_array_get(list, i), key), value) == 0)
			return json_array_get(list, i);
	}
	return NULL;
}

/* The block node that the guest writes to, or NULL. Newer libvirts give a raw disk no format node.
 */
static json_t *node_of(virDomainPtr domain, const struct source *source)
{
	static const char *const layers[] = {"format", "storage"};
	char name[48];
	json_t *nodes = ask(domain, "query-named-block-nodes", json_pack("{s:b}", "flat", true));
	json_t *node = NULL;
	for (size_t i = 0; node == NULL && i < sizeof layers / sizeof layers[0]; i++) {
		say(name, sizeof name, "libvirt-%s-%s", source->live_index, layers[i]);
		node = json_incref(find(nodes, "node-name", name));
	}
	json_decref(nodes);
	return node;
}

void bitmap_add(virDomainPtr domain, const struct source *source, const char *name)
{
	json_t *node = node_of(domain, source);
	if (!order(domain, "block-dirty-bitmap-add",
	           json_pack("{s:s, s:s, s:i}", "node", backup_text(node, "node-name"), "name",
	                     name, "granularity", (int)PIECE_BYTES)))
		fail("QEMU cannot track the changes of %s: leave out --incremental",
		     source->target);
	json_decref(node);
}

/* NOLINTBEGIN(readability-non-const-parameter): libnbd defines the signature */
static int note_extents(void *reader, const char *context, uint64_t offset, uint32_t *entries,
                        size_t count, int *error)
{
	struct reader *r = reader;
	for (size_t i = 0; i + 1 < count; i += 2) {
		uint64_t end = smaller(r->position + entries[i], r->source->image.size_bytes);
		for (uint64_t n = r->position / PIECE_BYTES;
		     (entries[i + 1] & DIRTY) && n < pieces_in(end); n++)
			r->source->pieces[n].run = r->run;
		r->position = end;
	}
	return 0;
}
/* NOLINTEND(readability-non-const-parameter) */

static bool read_export(const char *export, const char *bitmap, struct reader *r)
{
	char context[BITMAP_NAME_SIZE + 32];
	struct image image;
	say(context, sizeof context, "qemu:dirty-bitmap:%s", bitmap);
	guest_open_export(export, context, &image);
	bool good = image.size_bytes == r->source->image.size_bytes;
	while (good && r->position < image.size_bytes) {
		uint64_t before = r->position;
		good = nbd_block_status(image.nbd, smaller(image.size_bytes - before, STATUS_SPAN),
		                        before, (nbd_extent_callback){note_extents, r}, 0) == 0 &&
		       r->position > before;
	}
	image_close(&image);
	return good;
}

/* The export is on the server of libvirt's job, so it ends with that job at the latest. */
bool bitmap_read(virDomainPtr domain, const struct source *source, const char *name, uint8_t run)
{
	char export[VM_TARGET_MAX + 32];
	json_t *node = node_of(domain, source);
	const json_t *bitmap = find(json_object_get(node, "dirty-bitmaps"), "name", name);
	say(export, sizeof export, "essaim-changes-%s", source->live_target);
	bool exported =
	    json_is_true(json_object_get(bitmap, "recording")) &&
	    change(domain, "block-dirty-bitmap-disable", node, name) &&
	    order(domain, "block-export-add",
	          json_pack("{s:s, s:s, s:s, s:s, s:[s]}", "type", "nbd", "id", export, "name",
	                    export, "node-name", backup_text(node, "node-name"), "bitmaps", name));
	json_decref(node);
	if (!exported)
		return false;
	bool good = read_export(export, name, &(struct reader){.source = source, .run = run});
	order(domain, "block-export-del", json_pack("{s:s, s:s}", "id", export, "mode", "hard"));
	return good;
}

/* The next run removes one that is still busy. */
void bitmap_remove_others(virDomainPtr domain, const struct source *source, const char *prefix,
                          const char *kept)
{
	json_t *node = node_of(domain, source);
	const json_t *bitmaps = json_object_get(node, "dirty-bitmaps");
	for (size_t i = 0; i < json_array_size(bitmaps); i++) {
		const char *name = backup_text(json_array_get(bitmaps, i), "name");
		if (strncmp(name, prefix, strlen(prefix)) == 0 && strcmp(name, kept) != 0)
			change(domain, "block-dirty-bitmap-remove", node, name);
	}
	json_decref(node);
}
