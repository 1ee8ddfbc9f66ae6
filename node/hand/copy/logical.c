/*
 * logical.c: logical volumes, through essaim-lvm, which hides DRBD's disks from LVM.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "actions/storage/lvm.h"
#include "node/hand/copy/copy.h"
#include "proto/text/value.h"

static struct command_line command;

static void run_command(void)
{
	const char *words[COMMAND_WORDS_MAX + 2] = {helper_path("essaim-lvm")};
	memcpy(words + 1, command.words, command.word_count * sizeof words[0]);
	run_tool(words);
}

static struct lvm_name name_of(const char *path)
{
	struct lvm_name name;
	if (!lvm_name_from_path(path, &name))
		fail("'%s' is not the path of a logical volume", path);
	return name;
}

static const char *field(const json_t *row, const char *name)
{
	const char *text = json_string_value(json_object_get(row, name));
	if (text == NULL)
		fail("LVM's report lacks the field %s", name);
	return text;
}

static bool has_tag(const char *tags, const char *tag)
{
	for (struct bytes item; list_next(&tags, &item);) {
		if (item.size == strlen(tag) && memcmp(item.data, tag, item.size) == 0)
			return true;
	}
	return false;
}

static struct logical_volume look(const char *group, const char *name, const char *tag)
{
	struct logical_volume found = {0};
	json_t *report = run_tool_for_json(WORDS(
	    helper_path("essaim-lvm"), "lvs", "--reportformat", "json", "--units", "b",
	    "--nosuffix", "-o", "lv_name,lv_attr,lv_tags,origin,lv_size,data_percent", group));
	const json_t *rows =
	    json_object_get(json_array_get(json_object_get(report, "report"), 0), "lv");
	if (!json_is_array(rows))
		fail("LVM's report on '%s' lists no volumes", group);
	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);
		const char *attributes = field(row, "lv_attr"),
			   *percent = field(row, "data_percent");
		bool thin = attributes[0] == 'V' || attributes[0] == 't';
		found.has_snapshots |= !thin && strcmp(field(row, "origin"), name) == 0;
		if (strcmp(field(row, "lv_name"), name) != 0)
			continue;
		found.exists = true;
		found.tagged = has_tag(field(row, "lv_tags"), tag);
		found.open = strlen(attributes) > 5 && attributes[5] == 'o';
		found.zeroes = strlen(attributes) > 7 && attributes[7] == 'z';
		found.size_bytes = found.data_bytes = strtoull(field(row, "lv_size"), NULL, 10);
		if (thin && percent[0] != '\0')
			found.data_bytes =
			    (uint64_t)((double)found.size_bytes * strtod(percent, NULL) / 100);
	}
	json_decref(report);
	return found;
}

struct logical_volume logical_look(const char *path, const char *tag)
{
	struct lvm_name name = name_of(path);
	return look(name.group, name.volume, tag);
}

struct logical_volume logical_pool(const struct disk_end *end)
{
	return look(name_of(end->path).group, end->pool, "");
}

void logical_create(const struct disk_end *end, uint64_t size_bytes, const char *tag)
{
	struct lvm_name name = name_of(end->path);
	struct lvm_create create = {
	    .group = name.group,
	    .name = name.volume,
	    .pool = end->pool[0] != '\0' ? end->pool : NULL,
	    .bytes = disk_whole_sectors(size_bytes),
	    .tag = tag,
	    .no_autoactivation = end->shared,
	};
	lvm_create_call(&create, &command);
	run_command();
}

void logical_activate(const struct disk_end *end, bool anew)
{
	char title[sizeof(struct lvm_name)];
	if (end->kind != DISK_LVM || (!anew && access(end->path, F_OK) == 0))
		return;
	struct lvm_name name = name_of(end->path);
	snprintf(title, sizeof title, "%s/%s", name.group, name.volume);
	run_tool(WORDS(helper_path("essaim-lvm"), "activate", title));
}

void logical_deactivate(const char *path)
{
	struct lvm_name name = name_of(path);
	lvm_activate_call(name.group, name.volume, false, &command);
	run_command();
}

void logical_rename(const char *path, const char *new_path)
{
	struct lvm_name name = name_of(path), new_name = name_of(new_path);
	lvm_rename_call(name.group, name.volume, new_name.volume, &command);
	run_command();
}

void logical_remove(const char *path)
{
	struct lvm_name name = name_of(path);
	lvm_remove_call(name.group, name.volume, &command);
	run_command();
}
