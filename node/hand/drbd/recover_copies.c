/*
 * recover_copies.c: undo copies. Each is a whole copy of one part in a local logical volume named
 * PART-undoNUMBER. Unlike a snapshot, it cannot overflow and does not depend on the resource.
 *
 * LVM tags: essaim.undo.RESOURCE marks a copy, essaim.partial one that is not complete, and
 * essaim.copy.NUMBER.POSITION identifies it once `drbd undo` has made it a volume.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "actions/drbd/recover_steps.h"
#include "actions/storage/lvm.h"
#include "node/hand/common/lvcreate.h"
#include "node/hand/drbd/copies.h"
#include "node/hand/drbd/recover.h"
#include "proto/text/text.h"

#define TAG_UNDO "essaim.undo."
#define TAG_PARTIAL "essaim.partial"
#define TAG_COPY "essaim.copy."
#define NAME_KEPT 48 /* characters of a part's name; LVM allows 127 with the group */
#define TEXT_MAX 400
#define ADVICE "name another storage with --undo-on, or do without a copy with --without-undo"
#define REPORT "--noheadings", "--nameprefixes", "--units", "b", "--nosuffix"

/* ---- where they go ---- */

struct place {
	char group[TEXT_MAX], pool[TEXT_MAX];
	uint64_t free_bytes, extent;
};

/* The first LVM2_NAME='VALUE' in a report, which may be mixed with warnings. */
static char *field(const char *report, const char *name, char out[TEXT_MAX])
{
	say(out, TEXT_MAX, "LVM2_%s='", name);
	const char *at = strstr(report, out);
	at = at == NULL ? "" : at + strlen(out);
	say(out, TEXT_MAX, "%.*s", (int)strcspn(at, "'"), at);
	return out;
}

static struct place find_place(const char *given, const char *backing)
{
	struct place place = {0};
	char text[TEXT_MAX];
	bool found;
	if (sscanf(given, "%127[^/]/%127s", place.group, place.pool) < 1) {
		const char *report = run_try(
		    WORDS("lvm", "lvs", REPORT, "-o", "vg_name,pool_lv,segtype", backing), &found);
		if (!found)
			refuse("%s is not a logical volume, so no undo copy can be stored beside "
			       "it: " ADVICE,
			       backing);
		field(report, "VG_NAME", place.group);
		if (strcmp(field(report, "SEGTYPE", text), "thin") == 0)
			field(report, "POOL_LV", place.pool);
	}
	const char *report =
	    run(WORDS("lvm", "vgs", REPORT, "-o", "vg_free,vg_extent_size", place.group));
	place.free_bytes = number_argument(field(report, "VG_FREE", text));
	place.extent = number_argument(field(report, "VG_EXTENT_SIZE", text));
	if (place.pool[0] == '\0')
		return place;
	say(text, sizeof text, "%s/%s", place.group, place.pool);
	report = run(WORDS("lvm", "lvs", REPORT, "-o", "lv_size,data_percent", text));
	/* A full pool would stop its other volumes too. An inactive one does not report its fill.
	 */
	uint64_t used =
	    field(report, "DATA_PERCENT", text)[0] == '\0' ? 100 : strtoull(text, NULL, 10) + 1;
	place.free_bytes =
	    used >= 100 ? 0 : number_argument(field(report, "LV_SIZE", text)) / 100 * (100 - used);
	return place;
}

/* Refuses unless the wanted parts fit. Without any, no place is needed. */
static struct place find_room(const char *given, const struct split_report *report,
                              const bool *wanted)
{
	char needed_text[SIZE_SAID], free_text[SIZE_SAID];
	uint64_t needed = 0;
	if (memchr(wanted, true, report->part_count) == NULL)
		return (struct place){0};
	struct place place = find_place(given, report->backing);
	for (uint32_t i = 0; i < report->part_count; i++) {
		if (wanted[i])
			needed += (report->parts[i].size + place.extent - 1) / place.extent *
			          place.extent;
	}
	if (needed > place.free_bytes)
		refuse("the undo copy needs %s, and '%s' has %s free: free some space, " ADVICE,
		       size_say(needed, true, needed_text),
		       place.pool[0] != '\0' ? place.pool : place.group,
		       size_say(place.free_bytes, false, free_text));
	return place;
}

WORD(word_check_room)
{
	const struct split_report *report = &scan_now(resource)->report;
	bool wanted[SPLIT_PARTS_MAX] = {0};
	for (uint32_t i = 0; i < report->part_count; i++)
		wanted[i] = report->parts[i].change == SPLIT_CHANGED;
	find_room(arguments[0], report, wanted);
	return DRBD_EXIT_DONE;
}

/* ---- creating them ---- */

/* The name of a per-disk resource passes to a later volume, which must not inherit its copies. */
static const char *tag_of_copies(const struct resource *resource)
{
	static char tag[TEXT_MAX];
	const struct drbd_row *row = &resource->row;
	if (row->kind == DRBD_PER_DISK)
		say(tag, sizeof tag, TAG_UNDO "%s.%llu", row->name,
		    (unsigned long long)row->operation);
	else
		say(tag, sizeof tag, TAG_UNDO "%s", row->name);
	return tag;
}

static const char *selection_of_recovery(const struct resource *resource)
{
	static char text[TEXT_MAX];
	say(text, sizeof text, "lv_tags={\"%s\"} && lv_name=~\"-undo%llu$\"",
	    tag_of_copies(resource), (unsigned long long)resource->row.recovery);
	return text;
}

static void drop_copies(const struct resource *resource, json_t *record)
{
	if (json_object_size(json_object_get(record, "copies")) > 0)
		run(WORDS("lvm", "lvremove", "--yes", "-S", selection_of_recovery(resource)));
	json_object_set_new(record, "copies", json_object());
	json_object_del(record, "checked");
	record_save(resource, record);
}

WORD(word_drop)
{
	drop_copies(resource, record_load_unharmed(resource));
	return DRBD_EXIT_DONE;
}

static bool is_listed(const char *identities, const struct split_part *part)
{
	char text[17];
	say(text, sizeof text, "%016llx", (unsigned long long)part->identity);
	return strstr(identities, text) != NULL;
}

static void create_copy(const struct resource *resource, json_t *record, const struct place *place,
                        const struct split_part *part, bool write_back)
{
	char name[TEXT_MAX], path[TEXT_MAX], own_tag[TEXT_MAX];
	json_t *copies = json_object_get(record, "copies");
	unsigned long long number = resource->row.recovery;
	size_t position = json_object_size(copies);
	if (strlen(part->name) <= NAME_KEPT)
		say(name, sizeof name, "%s-undo%llu", part->name, number);
	else
		say(name, sizeof name, "%.*s.%zu-undo%llu", NAME_KEPT, part->name, position,
		    number);
	if (lvm_name_check(name, &(struct error){0}) < 0) /* LVM reserves some names. */
		say(name, sizeof name, "volume.%zu-undo%llu", position, number);
	say(path, sizeof path, "/dev/%s/%s", place->group, name);
	const char *undo_tag = tag_of_copies(resource);
	say(own_tag, sizeof own_tag, TAG_COPY "%llu.%zu", number, position);
	json_object_set_new(copies, part->name,
	                    json_pack("{s:s, s:I, s:b}", "path", path, "identity",
	                              (json_int_t)part->identity, "write_back", write_back));
	record_save(resource, record);
	const struct lvm_create create = {.group = place->group,
	                                  .name = name,
	                                  .pool = place->pool[0] != '\0' ? place->pool : NULL,
	                                  .bytes = part->size,
	                                  .tag = undo_tag,
	                                  .more_tags = {own_tag, TAG_PARTIAL}};
	run(lvcreate_words("lvm", &create));
}

WORD(word_allocate)
{
	bool only_listed = strcmp(arguments[1], "listed") == 0;
	bool use_bitmap = strcmp(arguments[1], "all") != 0, wanted[SPLIT_PARTS_MAX] = {0};
	json_t *record = record_load_unharmed(resource);
	const struct split_report *report = &scan_quiesced(resource, use_bitmap)->report;
	json_object_set_new(record, "use_bitmap", json_boolean(use_bitmap));
	drop_copies(resource, record);
	for (uint32_t i = 0; i < report->part_count; i++)
		wanted[i] = is_listed(arguments[2], &report->parts[i]) ||
		            (!only_listed && report->parts[i].change != SPLIT_UNCHANGED);
	struct place place = find_room(arguments[0], report, wanted);
	for (uint32_t i = 0; i < report->part_count; i++) {
		if (wanted[i])
			create_copy(resource, record, &place, &report->parts[i],
			            !only_listed && is_listed(arguments[2], &report->parts[i]));
	}
	return DRBD_EXIT_DONE;
}

/* ---- filling and checking them ---- */

static const char *active_path(const json_t *copy)
{
	const char *path = json_string_value(json_object_get(copy, "path"));
	if (path == NULL)
		fail("the record of the recovery is damaged");
	if (access(path, F_OK) != 0)
		run(WORDS("lvm", "lvchange", "--yes", "-ay", "-K", path));
	return path;
}

/* Returns whether every copy was equal to its part already. */
static bool transfer_copies(const struct resource *resource, const json_t *record,
                            enum transfer_mode mode)
{
	const json_t *copies = json_object_get(record, "copies");
	const struct disk_layout *layout =
	    scan_quiesced(resource, json_is_true(json_object_get(record, "use_bitmap")));
	const struct split_report *report = &layout->report;
	bool equal = true;
	struct part_transfer transfer = {.mode = mode, .disk = block_open(report->backing, false)};
	for (uint32_t i = 0; i < report->part_count; i++) {
		if (json_object_get(copies, report->parts[i].name) != NULL)
			transfer.total += report->parts[i].size;
	}
	for (uint32_t i = 0; i < report->part_count; i++) {
		const struct split_part *part = &report->parts[i];
		const json_t *copy = json_object_get(copies, part->name);
		bool safe = copy == NULL ? part->change == SPLIT_UNCHANGED
		                         : transfer_part(&transfer, layout, i, active_path(copy));
		if (!safe && mode == TRANSFER_COMPARE)
			refuse("'%s' differs from its undo copy; nothing was discarded",
			       part->name);
		equal &= safe || copy == NULL;
	}
	block_close(&transfer.disk);
	return equal;
}

void check_copies(const struct resource *resource, json_t *record)
{
	transfer_copies(resource, record, TRANSFER_COMPARE);
	json_object_set_new(record, "checked", json_true());
	record_save(resource, record);
}

/*
 * The last pass only reads the copies back. A thin pool that does not zero new chunks can need one
 * more, because a write turns the skipped zeros of its chunk into old data.
 */
WORD(word_save)
{
	const json_t *record = record_load_unharmed(resource);
	for (int pass = 0; pass < 3; pass++) {
		if (transfer_copies(resource, record, TRANSFER_SAVE))
			return DRBD_EXIT_DONE;
	}
	fail("the undo copy does not read back as it was written: see dmesg");
}

/* Prints the paths of the copies. */
WORD(word_seal)
{
	json_t *copies = json_object_get(record_load(resource), "copies"), *copy;
	char selection[TEXT_MAX];
	const char *part;
	say(selection, sizeof selection, "%s && lv_tags={" TAG_PARTIAL "}",
	    selection_of_recovery(resource));
	if (json_object_size(copies) > 0)
		run(WORDS("lvm", "lvchange", "--permission", "r", "--deltag", TAG_PARTIAL, "-S",
		          selection));
	json_object_foreach(copies, part, copy)
	{
		printf("%s ", active_path(copy));
	}
	return DRBD_EXIT_DONE;
}

/* ---- merging ---- */

static uint32_t part_of_copy(const struct split_report *report, const json_t *copy,
                             const char *name)
{
	uint64_t identity = (uint64_t)json_integer_value(json_object_get(copy, "identity"));
	for (uint32_t i = 0; identity != 0 && i < report->part_count; i++) {
		if (report->parts[i].identity == identity)
			return i;
	}
	fail("the volume '%s' was removed or resized during the recovery", name);
}

static void write_back(const struct resource *resource, json_t *copies)
{
	const struct disk_layout *layout = scan_now(resource);
	struct part_transfer transfer = {.mode = TRANSFER_WRITE_BACK,
	                                 .disk = block_open(resource->device, true)};
	const json_t *sources[SPLIT_PARTS_MAX] = {0};
	const char *name;
	json_t *copy;
	json_object_foreach(copies, name, copy)
	{
		if (!json_is_true(json_object_get(copy, "write_back")))
			continue;
		uint32_t part = part_of_copy(&layout->report, copy, name);
		sources[part] = copy;
		transfer.total += layout->report.parts[part].size;
	}
	for (uint32_t i = 0; i < layout->report.part_count; i++) {
		if (sources[i] != NULL)
			transfer_part(&transfer, layout, i, active_path(sources[i]));
	}
	block_close(&transfer.disk);
}

/* Once the machines may have run again, a second write-back would undo their work. */
WORD(word_write_back)
{
	json_t *record = record_load(resource);
	if (json_is_true(json_object_get(record, "merged")))
		return DRBD_EXIT_DONE;
	if (!json_is_true(json_object_get(record, "checked")))
		fail("the split brain ended before its undo copy was complete, so nothing can be "
		     "merged: "
		     "essaim drbd recover %s --abandon",
		     resource->row.name);
	if (wait_until_synchronized(resource, 60 * SECOND).peer_primary)
		fail("the peer was promoted during the merge, so its volumes may be in use");
	run(WORDS("drbdadm", "primary", resource->row.name));
	write_back(resource, json_object_get(record, "copies"));
	json_object_set_new(record, "merged", json_true());
	record_save(resource, record);
	return DRBD_EXIT_DONE;
}

/* ---- drbd undo ---- */

static void publish(const char *line, const char *undo_tag, const char *done_tag)
{
	char group[TEXT_MAX], name[TEXT_MAX], tags[TEXT_MAX], text[TEXT_MAX], path[TEXT_MAX];
	say(path, sizeof path, "%s/%s", field(line, "VG_NAME", group),
	    field(line, "LV_NAME", name));
	const char *own_tag = strstr(field(line, "LV_TAGS", tags), TAG_COPY);
	if (own_tag == NULL)
		return;
	if (strcmp(field(line, "LV_PERMISSIONS", text), "read-only") == 0)
		run(WORDS("lvm", "lvchange", "--permission", "rw", path));
	run(WORDS("lvm", "lvchange", "--yes", "-ay", "-K", path));
	run(WORDS("lvm", "lvchange", "--deltag", undo_tag, "--addtag", done_tag, path));
	printf("%s %s %s %.*s ", group, name, field(line, "LV_SIZE", text),
	       (int)strcspn(own_tag, ","), own_tag);
	puts(field(line, "POOL_LV", text)[0] == '\0' ? "-" : text);
}

WORD(word_publish_copies)
{
	char done_tag[TEXT_MAX], selection[TEXT_MAX];
	int count = 0;
	const char *undo_tag = tag_of_copies(resource);
	say(done_tag, sizeof done_tag, "essaim.restored.%llu",
	    (unsigned long long)number_argument(arguments[0]));
	say(selection, sizeof selection,
	    "lv_tags={\"%s\" || \"%s\"} && !(lv_tags={" TAG_PARTIAL "})", undo_tag, done_tag);
	char *text =
	    allocated(strdup(run(WORDS("lvm", "lvs", REPORT, "-S", selection, "-o",
	                               "vg_name,lv_name,lv_size,lv_tags,pool_lv,lv_permissions"))));
	for (char *rest = text, *line; (line = strsep(&rest, "\n")) != NULL;) {
		if (strstr(line, "LVM2_LV_NAME") != NULL && ++count <= UNDO_VOLUMES_MAX)
			publish(line, undo_tag, done_tag);
	}
	free(text);
	if (count > UNDO_VOLUMES_MAX)
		fprintf(stderr, "%d more copies remain: repeat the command\n",
		        count - UNDO_VOLUMES_MAX);
	return DRBD_EXIT_DONE;
}

WORD(word_remove_copies)
{
	char selection[TEXT_MAX];
	if (resource->row.recovery != 0)
		refuse("the unfinished recovery of '%s' needs its undo copies", resource->row.name);
	say(selection, sizeof selection, "lv_tags={\"%s\"}", tag_of_copies(resource));
	run(WORDS("lvm", "lvremove", "--yes", "-S", selection));
	saved_remove(resource);
	return DRBD_EXIT_DONE;
}
