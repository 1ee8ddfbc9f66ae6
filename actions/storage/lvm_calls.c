/*
 * What LVM is told to do, word by word.
 */
#include "actions/storage/lvm.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "actions/programs.h"

#define GROUP_FIELDS                                                                               \
	"vg_name,vg_uuid,vg_attr,vg_size,vg_free,vg_extent_size,vg_missing_pv_count,vg_tags"
#define DEVICE_FIELDS "pv_name,pv_uuid,pv_size,pv_free,pv_attr,pv_missing,pv_duplicate"
#define VOLUME_FIELDS                                                                              \
	"lv_name,lv_uuid,lv_size,lv_attr,origin,pool_lv,data_percent,metadata_percent,lv_tags"

static void begin(enum program program, const char *command, struct command_line *out)
{
	memset(out, 0, sizeof *out);
	out->program = program;
	command_word(out, "%s", command);
}

/* ---- looking ---- */

static void report_of(struct command_line *out, const char *kind, const char *fields)
{
	command_word(out, "--configreport");
	command_word(out, "%s", kind);
	command_word(out, "-o");
	command_word(out, "%s", fields);
}

void lvm_report_call(struct command_line *out)
{
	static const char *const words[] = {"--reportformat", "json", "--units", "b", "--nosuffix"};
	begin(PROGRAM_LVM_READ, "fullreport", out);
	for (size_t i = 0; i < sizeof words / sizeof words[0]; i++)
		command_word(out, "%s", words[i]);
	report_of(out, "vg", GROUP_FIELDS);
	report_of(out, "pv", DEVICE_FIELDS);
	report_of(out, "lv", VOLUME_FIELDS);
	report_of(out, "pvseg", "pvseg_start"); /* cannot be left out, only kept short */
	report_of(out, "seg", "seg_start_pe");
}

/* ---- changing ---- */

void lvm_create_call(const struct lvm_create *create,
                     struct command_line *out)
{
	begin(PROGRAM_LVM_WRITE, "lvcreate", out);
	command_word(out, "--yes");
	const char *const tags[] = {create->tag, create->more_tags[0], create->more_tags[1], NULL};
	for (const char *const *tag = tags; *tag != NULL; tag++) {
		command_word(out, "--addtag");
		command_word(out, "%s", *tag);
	}
	if (create->kept || create->writable)
		command_word(out, create->kept ? "-pr" : "-prw");
	if (create->no_autoactivation) {
		command_word(out, "--setautoactivation");
		command_word(out, "n");
	}
	if (create->inactive) {
		command_word(out, "-an");
		if (create->origin == NULL && create->pool == NULL)
			command_word(out, "-Zn"); /* zeroing needs the device */
	}
	command_word(out, "-n");
	command_word(out, "%s", create->name);
	if (create->origin != NULL)
		command_word(out, "-s");
	if (create->origin != NULL && create->thin) {
		command_word(out, create->kept ? "-ky" : "-kn");
	} else if (create->free_percent > 0) {
		command_word(out, "-l%u%%FREE", create->free_percent);
	} else if (create->pool != NULL) {
		command_word(out, "-V");
		command_word(out, "%llub", (unsigned long long)create->bytes);
		command_word(out, "-T");
	} else if (create->extents == 0) {
		command_word(out, "-L");
		command_word(out, "%llub", (unsigned long long)create->bytes);
	} else {
		command_word(out, "-l");
		command_word(out, "%llu", (unsigned long long)create->extents);
	}
	if (create->origin != NULL)
		command_word(out, "%s/%s", create->group, create->origin);
	else if (create->pool != NULL)
		command_word(out, "%s/%s", create->group, create->pool);
	else
		command_word(out, "%s", create->group);
}

void lvm_extend_call(const char *group, const char *name,
                     uint64_t extents, struct command_line *out)
{
	begin(PROGRAM_LVM_WRITE, "lvextend", out);
	command_word(out, "-l");
	command_word(out, "%llu", (unsigned long long)extents);
	command_word(out, "%s/%s", group, name);
}

void lvm_rename_call(const char *group, const char *from,
                     const char *to, struct command_line *out)
{
	begin(PROGRAM_LVM_WRITE, "lvrename", out);
	command_word(out, "%s", group);
	command_word(out, "%s", from);
	command_word(out, "%s", to);
}

void lvm_remove_call(const char *group, const char *name,
                     struct command_line *out)
{
	begin(PROGRAM_LVM_WRITE, "lvremove", out);
	command_word(out, "--yes");
	command_word(out, "%s/%s", group, name);
}

void lvm_activate_call(const char *group, const char *name,
                       bool active, struct command_line *out)
{
	begin(PROGRAM_LVM_WRITE, "lvchange", out);
	command_word(out, active ? "-ay" : "-an");
	command_word(out, "-K");
	command_word(out, "%s/%s", group, name);
}

void lvm_refresh_call(const char *group, const char *name, struct command_line *out)
{
	begin(PROGRAM_LVM_WRITE, "lvchange", out);
	command_word(out, "--refresh");
	command_word(out, "%s/%s", group, name);
}

/* ---- by tag ---- */

void lvm_tagged_call(const char *group, const char *tag, const char *origin,
                     struct command_line *out)
{
	static const char *const words[] = {"--reportformat", "json", "--units", "b", "--nosuffix", "-o",
		"lv_name,lv_size,lv_tags,origin,lv_device_open", "-S"};
	begin(PROGRAM_LVM_READ, "lvs", out);
	for (size_t i = 0; i < sizeof words / sizeof words[0]; i++)
		command_word(out, "%s", words[i]);
	if (origin == NULL)
		command_word(out, "lv_tags=%s", tag);
	else
		command_word(out, "lv_tags=%s||origin=\"%s\"", tag, origin);
	command_word(out, "%s", group);
}

void lvm_room_call(const char *group, struct command_line *out)
{
	static const char *const words[] = {"--reportformat", "json", "--units", "b", "--nosuffix", "-o",
		"vg_free,vg_extent_size"};
	begin(PROGRAM_LVM_READ, "vgs", out);
	for (size_t i = 0; i < sizeof words / sizeof words[0]; i++)
		command_word(out, "%s", words[i]);
	command_word(out, "%s", group);
}

void lvm_grow_call(const char *group, const char *name, uint64_t bytes,
                   struct command_line *out)
{
	begin(PROGRAM_LVM_WRITE, "lvextend", out);
	command_word(out, "-L");
	command_word(out, "%llub", (unsigned long long)bytes);
	command_word(out, "%s/%s", group, name);
}

void lvm_remove_tagged_call(const char *group, const char *tag,
                            struct command_line *out)
{
	begin(PROGRAM_LVM_WRITE, "lvremove", out);
	command_word(out, "--yes");
	command_word(out, "-S");
	command_word(out, "lv_tags=%s", tag);
	command_word(out, "%s", group);
}

/* ---- sizes and names ---- */

uint64_t lvm_extents(uint64_t bytes, uint64_t extent)
{
	if (extent == 0 || bytes > UINT64_MAX - extent)
		return 0;
	return (bytes + extent - 1) / extent;
}

/* lvm(8), VALID NAMES: what LVM calls its own hidden parts. */
static bool reserved(const char *name)
{
	static const char *const starts[] = {"snapshot", "pvmove"};
	static const char *const parts[] = {"_cdata", "_cmeta", "_corig", "_cpool", "_cvol", "_imeta",
		"_iorig", "_mimage", "_mlog", "_pmspare", "_rimage", "_rmeta", "_tdata", "_tmeta", "_vdata",
		"_vorigin", "_wcorig"};
	for (size_t i = 0; i < sizeof starts / sizeof starts[0]; i++) {
		if (strncmp(name, starts[i], strlen(starts[i])) == 0)
			return true;
	}
	for (const char *at = strchr(name, '_'); at != NULL; at = strchr(at + 1, '_')) {
		for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
			if (strncmp(at, parts[i], strlen(parts[i])) == 0)
				return true;
		}
	}
	return false;
}

int lvm_name_check(const char *name, struct error *error)
{
	static const char legal[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+_.-";
	size_t size = strlen(name);
	if (size == 0 || size > VOLUME_NAME_MAX)
		return error_set(error, -EINVAL, "a volume name must have 1 to %d characters", VOLUME_NAME_MAX);
	for (size_t i = 0; i < size; i++) {
		if (strchr(legal, name[i]) == NULL)
			return error_set(error, -EINVAL,
			                 "'%s' is not a valid volume name: use only letters, digits and + _ . -", name);
	}
	if (name[0] == '-' || strcmp(name, ".") == 0 || strcmp(name, "..") == 0)
		return error_set(error, -EINVAL, "'%s' is not a valid volume name: choose one that begins with a letter",
		                 name);
	if (reserved(name))
		return error_set(error, -EINVAL, "the name '%s' is reserved by LVM", name);
	return 0;
}

/* Copies up to the separator. Device-mapper doubles a hyphen that belongs to a name. */
static const char *take_name(const char *at, char separator, char out[VOLUME_NAME_MAX + 1])
{
	size_t size = 0;
	for (; *at != '\0' && size < VOLUME_NAME_MAX; at++) {
		if (separator == '-' && at[0] == '-' && at[1] == '-')
			at++;
		else if (*at == separator)
			break;
		out[size++] = *at;
	}
	out[size] = '\0';
	return at;
}

void volume_mapped(const char *group, const char *name, char *out, size_t size)
{
	const char *const parts[] = {group, name};
	size_t used = (size_t)snprintf(out, size, "/dev/mapper/");
	for (int i = 0; i < 2; i++) {
		for (const char *at = parts[i]; *at != '\0' && used + 3 < size; at++) {
			out[used++] = *at;
			if (*at == '-')
				out[used++] = '-';
		}
		if (i == 0 && used + 1 < size)
			out[used++] = '-';
	}
	out[used] = '\0';
}

bool lvm_name_from_path(const char *path, struct lvm_name *out)
{
	static const struct {
		const char *prefix;
		char separator;
	} forms[] = {{"/dev/mapper/", '-'}, {"/dev/disk/by-id/dm-name-", '-'}, {"/dev/", '/'}};
	for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++) {
		size_t size = strlen(forms[i].prefix);
		if (strncmp(path, forms[i].prefix, size) != 0)
			continue;
		const char *at = take_name(path + size, forms[i].separator, out->group);
		return *at == forms[i].separator && *take_name(at + 1, forms[i].separator, out->volume) == '\0' &&
		       program_volume_name(out->group) && program_volume_name(out->volume);
	}
	return false;
}
