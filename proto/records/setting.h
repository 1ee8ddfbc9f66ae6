/*
 * setting.h: what a cluster agrees on besides its members: one table of names, legal values and
 * meanings. The mind checks what is asked with it, the command line shows and completes from it.
 *
 * A setting is committed as text (see setting_canonical), and each reader parses it again. A build
 * that does not know a name keeps its row and lets it be.
 *
 *     name            legal            default    read by
 *     voters          auto, 3, 5, 7    auto       gossip/voters: how many vote
 *     voter-patience  1s to 7d         5m         gossip/voters: silence until a voter is replaced
 *     profile         default, lan     of `init`  gossip/voters_terms: times of the lease
 *     clock-…         1ms to 1h        see table  node/checkup: from where on an offset is a finding
 *     ha-permit       10s to 30s       30s        gossip/ledger/permit: how long a permit lasts
 *     ha-watchdog     4s to 10s        10s        gossip/ledger/permit: from its end to the host's reset
 *     forget-after    off, 10s to 3650d  off      gossip/cluster/turnover: until an unreachable member is dropped
 *     admin-totp      optional, required  optional  node/access: whether an admin without TOTP may only read
 *     ha-maintenance  off, on          off        actions/vm/ha/maintenance: suspends fail-over and the guard
 */
#ifndef ESSAIM_SETTING_H
#define ESSAIM_SETTING_H

#include "proto/error.h"
#include "proto/words.h"

enum setting {
	SETTING_VOTERS,
	SETTING_VOTER_PATIENCE,
	SETTING_PROFILE,
	SETTING_CLOCK_INFO,
	SETTING_CLOCK_WARNING,
	SETTING_CLOCK_ERROR,
	SETTING_KEEP_SOURCES,
	SETTING_HA_PERMIT,
	SETTING_HA_WATCHDOG,
	SETTING_FORGET_AFTER,
	SETTING_ADMIN_TOTP,
	SETTING_HA_MAINTENANCE,
	SETTINGS /* how many */
};

#define HA_MAINTENANCE_LEVEL 7
#define SETTING_NAME_MAX 31
#define SETTING_VALUE_MAX 31 /* of any legal value, as text */

struct setting_info {
	const char *name;
	const char *standard; /* the value while nobody set another; "" for profile: what `init` chose */
	const char *legal;    /* for people: "auto, 3, 5 or 7" */
	const char *meaning;  /* one sentence */
};

const struct setting_info *setting_info(enum setting setting);

static inline bool setting_is_ha_time(enum setting setting)
{
	return setting == SETTING_HA_PERMIT || setting == SETTING_HA_WATCHDOG;
}

/* 0, or -ENOENT with a sentence that lists the names. */
int setting_find(struct bytes name, enum setting *out, struct error *error);

/* 0, or -EINVAL with a sentence that says what is legal. */
int setting_check(enum setting setting, struct bytes value, struct error *error);

/* Checks a value as it was typed ("1h30m") and writes the form to store ("90m"). 0 or -EINVAL. */
int setting_canonical(enum setting setting, const char *text, char out[SETTING_VALUE_MAX + 1],
                      struct error *error);

/* The value of a legal text: a number, a duration in ns, enum profile; 0 for `auto` and `off`. */
int64_t setting_value(enum setting setting, struct bytes value);

#endif
