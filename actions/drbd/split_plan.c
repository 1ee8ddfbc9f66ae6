#include "actions/drbd/split_plan.h"

#include <string.h>

#include "proto/text/text.h"

#define ROLE_BIT UINT64_C(1) /* of a generation identifier */

bool split_disk_is_whole(const char *disk)
{
	return strcmp(disk, "UpToDate") == 0 || strcmp(disk, "Consistent") == 0 ||
	       strcmp(disk, "Outdated") == 0;
}

bool split_confirmed(const struct split_pair *pair, struct step_why *why)
{
	const struct split_report *const *reports = pair->reports;
	enum drbd_lineage lineage = drbd_compare(&reports[0]->generation, &reports[1]->generation);
	int broken = split_disk_is_whole(reports[0]->disk) ? 1 : 0;
	const char *name = pair->resource;
	if (reports[0]->connected || reports[1]->connected)
		verdict_why(why, STEP_FAILED, "'%s' is not in a split brain: it is connected",
		            name);
	else if (!split_disk_is_whole(reports[broken]->disk))
		verdict_why(
		    why, STEP_FAILED,
		    "'%s' is not in a split brain: its disk on '%s' is %s: essaim drbd show %s",
		    name, pair->nodes[broken], reports[broken]->disk, name);
	else if (lineage == LINEAGE_UNRELATED)
		verdict_why(
		    why, STEP_FAILED,
		    "the copies of '%s' hold unrelated data, so one may be the wrong disk: run "
		    "'drbdadm show-gi %s' on both hosts",
		    name, name);
	else if (lineage != LINEAGE_SPLIT)
		verdict_why(
		    why, STEP_FAILED,
		    "'%s' is not in a split brain: DRBD resynchronizes it by itself once it is "
		    "connected: essaim drbd show %s",
		    name, name);
	else
		return true;
	return false;
}

bool split_has_common_parent(const struct split_pair *pair)
{
	uint64_t parent = pair->reports[0]->generation.bitmap & ~ROLE_BIT;
	return parent != 0 && parent == (pair->reports[1]->generation.bitmap & ~ROLE_BIT);
}

void split_generations(const struct split_pair *pair, char out[SPLIT_GENERATIONS_TEXT])
{
	unsigned long long a = pair->reports[0]->generation.current & ~ROLE_BIT;
	unsigned long long b = pair->reports[1]->generation.current & ~ROLE_BIT;
	say(out, SPLIT_GENERATIONS_TEXT, "%016llX:%016llX", a < b ? a : b, a < b ? b : a);
}

enum split_change split_change_of(const struct split_pair *pair, const struct split_part *part)
{
	if (part->change == SPLIT_UNCHANGED && !split_has_common_parent(pair))
		return SPLIT_POSSIBLY;
	return part->change;
}

bool split_metadata_changed(const struct split_pair *pair, int side)
{
	const struct split_report *own = pair->reports[side], *other = pair->reports[!side];
	for (uint32_t i = 0; i < other->history_count; i++) {
		if (other->history[i] == own->history[0])
			return false;
	}
	return own->history_count > 0;
}

/* ---- the suggestion ---- */

int split_suggest(const struct split_pair *pair, const struct split_evidence evidence[2],
                  struct step_why *why)
{
	uint64_t first = pair->reports[0]->changed_bytes, second = pair->reports[1]->changed_bytes;
	bool counted = split_has_common_parent(pair);
	/* The first criterion that tells the sides apart decides; the higher score is kept. */
	const struct {
		uint64_t scores[2];
		const char *of_victim;
	} criteria[] = {
	    {{counted && first > 0, counted && second > 0}, "has changed nothing"},
	    {{!evidence[0].outdated, !evidence[1].outdated}, "is recorded as outdated"},
	    {{evidence[0].running_machines, evidence[1].running_machines},
	     "runs fewer of the machines"},
	    {{counted ? first : 0, counted ? second : 0}, "has changed less data"},
	};
	for (size_t i = 0; i < sizeof criteria / sizeof criteria[0]; i++) {
		if (criteria[i].scores[0] == criteria[i].scores[1])
			continue;
		int kept = criteria[i].scores[1] > criteria[i].scores[0];
		verdict_why(why, STEP_OK, "'%s' %s", pair->nodes[!kept], criteria[i].of_victim);
		return kept;
	}
	bool idle = counted && first == 0;
	verdict_why(why, STEP_OK, "%s",
	            idle ? "neither side has changed anything"
	                 : "neither the machines nor the amounts of changed data tell them apart");
	return idle ? 0 : -1;
}

/* ---- merging ---- */

int split_merge_survivor(const struct split_pair *pair, int preferred, struct step_why *why)
{
	if (!pair->reports[0]->by_volume || !pair->reports[1]->by_volume) {
		verdict_why(
		    why, STEP_FAILED,
		    "only a volume group with one physical volume and at most %d plain volumes "
		    "(no snapshots or thin pools) can be merged: use --keep NODE",
		    SPLIT_VOLUMES_MAX);
		return -1;
	}
	if (!split_metadata_changed(pair, !preferred))
		return preferred;
	if (!split_metadata_changed(pair, preferred))
		return !preferred;
	verdict_why(
	    why, STEP_FAILED,
	    "both sides changed the LVM metadata, so their volumes may overlap and cannot be "
	    "merged: use --keep NODE, then essaim drbd undo %s",
	    pair->resource);
	return -1;
}

struct pick {
	char volume[VOLUME_NAME_MAX + 1];
	int side; /* -1: the item is malformed */
};

static bool next_pick(const char **list, const char *const nodes[2], struct pick *out)
{
	struct bytes item;
	if (*list == NULL || !list_next(list, &item))
		return false;
	const uint8_t *equals = memchr(item.data, '=', item.size);
	size_t length = equals == NULL ? item.size : (size_t)(equals - item.data);
	say(out->volume, sizeof out->volume, "%.*s", (int)length, (const char *)item.data);
	out->side = -1;
	for (int side = 0; equals != NULL && length > 0 && side < 2; side++) {
		if (bytes_are((struct bytes){equals + 1, item.size - length - 1}, nodes[side]))
			out->side = side;
	}
	return true;
}

static int picked_side(const char *picks, const char *const nodes[2], const char *volume)
{
	for (struct pick pick; next_pick(&picks, nodes, &pick);) {
		if (strcmp(pick.volume, volume) == 0)
			return pick.side;
	}
	return -1;
}

bool split_picks_legal(const char *picks, const char *const nodes[2], struct step_why *why)
{
	for (struct pick pick; next_pick(&picks, nodes, &pick);) {
		if (pick.side >= 0 && picked_side(picks, nodes, pick.volume) < 0)
			continue;
		verdict_why(
		    why, STEP_FAILED,
		    "--pick must name each volume once, as VOLUME=%s or VOLUME=%s: check '%s'",
		    nodes[0], nodes[1], pick.volume);
		return false;
	}
	return true;
}

static const struct split_part *same_volume(const struct split_report *report, uint64_t identity)
{
	for (uint32_t i = 0; i < report->part_count; i++) {
		if (report->parts[i].identity == identity)
			return &report->parts[i];
	}
	return NULL;
}

static bool has_volume(const struct split_report *report, const char *name)
{
	for (uint32_t i = 0; i < report->part_count; i++) {
		if (strcmp(report->parts[i].name, name) == 0)
			return true;
	}
	return false;
}

bool split_picks_known(const struct split_pair *pair, const char *picks, struct step_why *why)
{
	for (struct pick pick; next_pick(&picks, pair->nodes, &pick);) {
		if (has_volume(pair->reports[0], pick.volume) ||
		    has_volume(pair->reports[1], pick.volume))
			continue;
		verdict_why(why, STEP_FAILED, "--pick names '%s', but '%s' has no such volume",
		            pick.volume, pair->resource);
		return false;
	}
	return true;
}

bool split_merge(const struct split_pair *pair, int survivor, const char *picks,
                 enum split_change threshold, enum split_fate out[SPLIT_PARTS_MAX],
                 struct step_why *why)
{
	const struct split_report *victim = pair->reports[!survivor];
	const char *kept = pair->nodes[survivor], *lost = pair->nodes[!survivor];
	why->text[0] = '\0';
	for (uint32_t i = 0; i < victim->part_count; i++) {
		const struct split_part *part = &victim->parts[i];
		out[i] = FATE_DISCARD;
		if (part->identity == 0 || split_change_of(pair, part) < threshold)
			continue;
		const struct split_part *other =
		    same_volume(pair->reports[survivor], part->identity);
		int picked = picked_side(picks, pair->nodes, part->name);
		if (other != NULL && split_change_of(pair, other) < threshold)
			out[i] = FATE_WRITE_BACK;
		else if (picked == survivor)
			continue;
		else if (other == NULL)
			step_why_more(
			    why, "",
			    "'%s' changed the volume '%s', and '%s' removed or resized it: add "
			    "--pick %s=%s",
			    lost, part->name, kept, part->name, kept);
		else if (picked >= 0)
			out[i] = FATE_REPLACE;
		else
			step_why_more(
			    why, "",
			    "both sides changed the volume '%s': add --pick %s=%s or --pick %s=%s",
			    part->name, part->name, kept, part->name, lost);
	}
	return why->text[0] == '\0';
}
