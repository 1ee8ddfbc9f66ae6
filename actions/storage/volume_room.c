/*
 * volume_room.c: where a volume group seems to have too little room, how much is missing, and what would make it.
 *
 *     the node's own facts say "too little" -> vgs (they may be old) -> missing: the largest volume of somebody
 *     else's that holds as much -> what lies on it (blkid) -> how small it could be (resize2fs -P) -> refused, with
 *     the commands in order; if it cannot give so much the next largest is asked, three in all
 *
 * Nothing of this is run where the facts say that there is room, so it costs a usual operation nothing; and nothing
 * is ever made smaller here: the commands are for people. Volumes that were made here are left out: the ledger
 * knows their sizes, and they never shrink.
 */
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "proto/text/value.h"
#include "proto/records/inventory.h"
#include "actions/storage/lvm.h"
#include "actions/programs.h"
#include "actions/storage/volume_steps.h"

#define ROOM_ASKED_MAX 3 /* as many as LVM_ROOMS of verb_volume.c has rounds */

static bool group_of(CONTEXT, char *out, size_t size)
{
	return memo_get(context->memo, "group", out, size);
}

/* More than it has now. */
static uint64_t needed(CONTEXT, uint64_t extent)
{
	uint64_t size = lvm_extents(volume_memo_number(context, "size"), extent) * extent;
	uint64_t actual = volume_memo_number(context, "actual");
	return size > actual ? size - actual : 0;
}

CHECK(room_doubtful)
{
	char name[VOLUME_NAME_MAX + 1];
	bool named = volume_memo_is(context, "kind", "lvm") && group_of(context, name, sizeof name);
	const struct lvm_group *group = named ? lvm_own_group(context, name) : NULL;
	return group == NULL || group->extent == 0 || needed(context, group->extent) <= group->free ? STEP_SKIP : STEP_OK;
}

BUILD(room_ask)
{
	char group[VOLUME_NAME_MAX + 1];
	if (!group_of(context, group, sizeof group))
		return false;
	lvm_room_call(group, out);
	return true;
}

/* ---- who could give it ---- */

static bool could_give(const struct lvm_page *page, const struct lvm_volume *v, const char *group, uint64_t missing)
{
	return v->kind == LV_LINEAR && !v->sick && v->group < page->group_count && v->size > missing &&
	       strcmp(page->groups[v->group].name, group) == 0 && strstr(v->tags, "essaim-") == NULL;
}

/* By size, the largest first; equal ones by name. */
static bool comes_before(const struct lvm_volume *v, uint64_t size, const char *name)
{
	return v->size > size || (v->size == size && strcmp(v->name, name) < 0);
}

/* The largest after the one that was asked last, into the memo. False: there is none. */
static bool choose(CONTEXT, const char *group, uint64_t missing)
{
	char text[24], last[VOLUME_NAME_MAX + 1] = "", best[VOLUME_NAME_MAX + 1] = "";
	uint64_t most = 0, had = volume_memo_number(context, "had");
	memo_get(context->memo, "give", last, sizeof last);
	for (uint32_t i = 0; i < LVM_PAGES_MAX; i++) {
		const struct lvm_page *page = lvm_own_page(context, i);
		for (uint32_t k = 0; page != NULL && k < page->volume_count; k++) {
			const struct lvm_volume *v = &page->volumes[k];
			bool asked = had > 0 && (comes_before(v, had, last) || strcmp(v->name, last) == 0);
			if (asked || !could_give(page, v, group, missing) || !comes_before(v, most, best))
				continue;
			most = v->size;
			memcpy(best, v->name, sizeof best);
		}
	}
	snprintf(text, sizeof text, "%llu", (unsigned long long)most);
	return most > 0 && memo_set(context->memo, "give", best) && memo_set(context->memo, "had", text);
}

/* ---- saying it ---- */

static enum step_verdict say_missing(CONTEXT, const char *more, struct step_why *why)
{
	char group[VOLUME_NAME_MAX + 1] = "";
	uint64_t missing = volume_memo_number(context, "missing"), free = volume_memo_number(context, "free");
	char all[SIZE_SAID], there[SIZE_SAID], less[SIZE_SAID];
	group_of(context, group, sizeof group);
	return verdict_why(why, STEP_FAILED, "'%s' has too little space: %s are needed, %s are free, %s are "
	                   "missing. %sWith another disk of more than %s: pvcreate /dev/DISK; vgextend %s /dev/DISK", group,
	                   size_say(missing + free, true, all), size_say(free, false, there), size_say(missing, true, less), more, less,
	                   group);
}

static bool giver(CONTEXT, char *out, size_t size)
{
	char group[VOLUME_NAME_MAX + 1], name[VOLUME_NAME_MAX + 1];
	out[0] = '\0';
	if (!group_of(context, group, sizeof group) || !memo_get(context->memo, "give", name, sizeof name))
		return false;
	snprintf(out, size, "/dev/%s/%s", group, name);
	return true;
}

/* It cannot, for that reason: the next one is asked, or there is none that could. */
static enum step_verdict pass_on(CONTEXT, const char *reason, struct step_why *why)
{
	char group[VOLUME_NAME_MAX + 1] = "", path[2 * VOLUME_NAME_MAX + 8], tried[OPERATION_MEMO_MAX + 1] = "";
	char all[2 * OPERATION_MEMO_MAX], more[sizeof all + 64], count[2] = "1";
	group_of(context, group, sizeof group);
	giver(context, path, sizeof path);
	memo_get(context->memo, "tried", tried, sizeof tried);
	snprintf(all, sizeof all, "%s%s%s %s", tried, tried[0] == '\0' ? "" : "; ", path, reason);
	count[0] = (char)('1' + volume_memo_number(context, "asked"));
	if (count[0] < '0' + ROOM_ASKED_MAX && memo_set(context->memo, "asked", count) && memo_set(context->memo, "block", "0") &&
	    memo_set(context->memo, "tried", all) && choose(context, group, volume_memo_number(context, "missing")))
		return STEP_OK;
	snprintf(more, sizeof more, "No volume can be shrunk to free enough: %s. ", all);
	return say_missing(context, more, why);
}

static uint64_t json_bytes(const json_t *row, const char *key)
{
	const char *text = json_string_value(json_object_get(row, key));
	uint64_t value = 0;
	return text != NULL && decimal_scan(&text, &value) ? value : 0;
}

JUDGE(room_told)
{
	char group[VOLUME_NAME_MAX + 1] = "", text[24];
	json_error_t error;
	json_t *all = result->code != 0 ? NULL : json_loadb((const char *)result->out.data, result->out.size, 0, &error);
	json_t *row = json_array_get(json_object_get(json_array_get(json_object_get(all, "report"), 0), "vg"), 0);
	uint64_t free = json_bytes(row, "vg_free"), extent = json_bytes(row, "vg_extent_size");
	json_decref(all);
	if (extent == 0 || needed(context, extent) <= free)
		return STEP_OK; /* the facts were old, or nobody can say: LVM itself will */
	uint64_t missing = needed(context, extent) - free;
	snprintf(text, sizeof text, "%llu", (unsigned long long)missing);
	memo_set(context->memo, "missing", text);
	snprintf(text, sizeof text, "%llu", (unsigned long long)free);
	memo_set(context->memo, "free", text);
	group_of(context, group, sizeof group);
	return choose(context, group, missing) ? STEP_OK : say_missing(context, "", why);
}

CHECK(room_missing)
{
	return volume_memo_number(context, "missing") > 0 ? STEP_OK : STEP_SKIP;
}

CHECK(room_resizable)
{
	return volume_memo_number(context, "block") > 0 ? STEP_OK : STEP_SKIP;
}

/* ---- what lies there ---- */

BUILD(room_signature)
{
	char path[2 * VOLUME_NAME_MAX + 8];
	bool good = giver(context, path, sizeof path);
	out->program = PROGRAM_SIGNATURES;
	command_word(out, "-p");
	command_word(out, "-o");
	command_word(out, "export");
	command_word(out, "%s", path);
	return good;
}

/* The value of a line "KEY=VALUE"; "" if there is none. */
static void value_of(const struct command_result *result, const char *key, char *out, size_t size)
{
	const char *at = result->code == 0 && result->out.size > 0 ? (const char *)result->out.data : NULL;
	size_t length = strlen(key);
	out[0] = '\0';
	for (; at != NULL && *at != '\0'; at = strchr(at, '\n'), at = at == NULL ? NULL : at + 1) {
		if (strncmp(at, key, length) == 0 && at[length] == '=')
			snprintf(out, size, "%.*s", (int)strcspn(at + length + 1, "\n"), at + length + 1);
	}
}

JUDGE(room_looked)
{
	char type[24], block[24], reason[80];
	value_of(result, "TYPE", type, sizeof type);
	value_of(result, "BLOCK_SIZE", block, sizeof block);
	if (strncmp(type, "ext", 3) == 0 && block[0] != '\0' && memo_set(context->memo, "block", block))
		return STEP_OK;
	if (strcmp(type, "xfs") == 0)
		return pass_on(context, "holds xfs, which cannot be shrunk", why);
	snprintf(reason, sizeof reason, "holds data that essaim cannot shrink (%s)", type[0] != '\0' ? type : "unknown");
	return pass_on(context, reason, why);
}

BUILD(room_minimum)
{
	char path[2 * VOLUME_NAME_MAX + 8];
	bool good = giver(context, path, sizeof path);
	out->program = PROGRAM_EXT_MINIMUM;
	command_word(out, "-P");
	command_word(out, "%s", path);
	return good;
}

/* "Estimated minimum size of the filesystem: 2052" blocks. 0: it does not say. */
static uint64_t minimum_of(CONTEXT, const struct command_result *result)
{
	static const char before[] = "minimum size of the filesystem: ";
	const char *at = result->code == 0 && result->out.size > 0 ? strstr((const char *)result->out.data, before) : NULL;
	uint64_t blocks = 0;
	at = at == NULL ? "" : at + strlen(before);
	decimal_scan(&at, &blocks);
	return blocks * volume_memo_number(context, "block");
}

JUDGE(room_computed)
{
	char path[2 * VOLUME_NAME_MAX + 8], more[5 * (2 * VOLUME_NAME_MAX + 8) + 200], reason[80];
	char needed[SIZE_SAID], all[SIZE_SAID];
	uint64_t least = minimum_of(context, result), had = volume_memo_number(context, "had");
	uint64_t left = had - volume_memo_number(context, "missing");
	giver(context, path, sizeof path);
	if (least == 0)
		return pass_on(context, "does not report its minimum size", why);
	snprintf(reason, sizeof reason, "needs at least %s of its %s", size_say(least, true, needed), size_say(had, false, all));
	if (least > left)
		return pass_on(context, reason, why);
	snprintf(more, sizeof more, "Shrinking %s would free enough; stop using it, back it up, then run on that "
	         "node: umount %s; essaim volume shrink %s %lluB. ", path, path, path, (unsigned long long)left);
	return say_missing(context, more, why);
}
