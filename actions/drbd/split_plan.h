/*
 * split_plan.h: decisions about a split brain, from the reports of its two hosts.
 *
 * DRBD can only overwrite one copy with the other. The host whose copy stays is the *survivor*, and
 * the other is the *victim*. A merge afterwards writes some of the victim's volumes back from its
 * undo copy. The survivor's LVM metadata always stays.
 */
#ifndef ESSAIM_SPLIT_PLAN_H
#define ESSAIM_SPLIT_PLAN_H

#include "actions/drbd/split_report.h"
#include "actions/engine/verb.h"

#define SPLIT_GENERATIONS_TEXT 34

struct split_pair {
	const char *resource;
	const char *nodes[2];
	const struct split_report *reports[2];
};

/* False, with the reason: the pair is not in a split brain that can be repaired. */
bool split_confirmed(const struct split_pair *pair, struct step_why *why);
/* Whether the disk holds one whole version of the data. */
bool split_disk_is_whole(const char *disk);
/* Whether both bitmaps start at the same generation. If not, any block may have changed. */
bool split_has_common_parent(const struct split_pair *pair);
/* The current generations, in an order that does not depend on that of the sides. */
void split_generations(const struct split_pair *pair, char out[SPLIT_GENERATIONS_TEXT]);

enum split_change split_change_of(const struct split_pair *pair, const struct split_part *part);
/* Whether that side has LVM metadata that the other side never had. */
bool split_metadata_changed(const struct split_pair *pair, int side);

struct split_evidence {
	bool outdated; /* according to the ledger */
	uint32_t running_machines;
};

/* The side to keep, or -1 if nothing speaks for either. `why` gets the reason. */
int split_suggest(const struct split_pair *pair, const struct split_evidence evidence[2],
                  struct step_why *why);

/* The side that must survive a merge, which is `preferred` if both can; -1: neither can. */
int split_merge_survivor(const struct split_pair *pair, int preferred, struct step_why *why);

enum split_fate {
	FATE_DISCARD,    /* the survivor's version stays */
	FATE_WRITE_BACK, /* only the victim changed it */
	FATE_REPLACE,    /* both changed it, and the user picked the victim's version */
};

/*
 * Decides the fate of each of the victim's parts. `picks` is a list "VOLUME=NODE,...". A part
 * counts as changed from `threshold` on. False, with the reasons: a conflict is not resolved.
 */
bool split_merge(const struct split_pair *pair, int survivor, const char *picks,
                 enum split_change threshold, enum split_fate out[SPLIT_PARTS_MAX],
                 struct step_why *why);
/* False, with the reason: an item of `picks` is malformed, repeated or names a third node. */
bool split_picks_legal(const char *picks, const char *const nodes[2], struct step_why *why);
/* Returns whether each picked volume exists on at least one side. */
bool split_picks_known(const struct split_pair *pair, const char *picks, struct step_why *why);

#endif
