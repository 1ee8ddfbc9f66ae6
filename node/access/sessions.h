/*
 * sessions.h: the sessions and one-time links of one daemon. They live in its memory and expire by
 * its boot clock, so a log-in needs neither a master nor a correct wall clock. Only hashes of their
 * secrets are kept.
 */
#ifndef ESSAIM_SESSIONS_H
#define ESSAIM_SESSIONS_H

#include "node/access/caller.h"

#define SESSIONS_MAX 256
#define SESSIONS_PER_ACCOUNT 16
#define SESSION_LIFE (12 * 3600 * SECOND)
#define LINK_LIFE (600 * SECOND)

enum session_kind { SESSION_LOGIN, SESSION_LINK };

struct session {
	enum session_kind kind;
	struct hash secret;
	instant expires; /* 0: the slot is free */
	struct caller caller;
};

struct sessions {
	struct session slots[SESSIONS_MAX];
	uint64_t last_number;
};

/* At a limit, the oldest one of the same caller, or else of all, is ended. */
const struct caller *sessions_open(struct sessions *s, enum session_kind kind,
                                   const struct caller *caller, instant now,
                                   char out_secret[SECRET_TEXT_SIZE]);
/* NULL if it is unknown or has expired. */
const struct caller *sessions_find(const struct sessions *s, enum session_kind kind,
                                   const char *secret, instant now);
bool sessions_has(const struct sessions *s, uint64_t number, instant now);
void sessions_close(struct sessions *s, uint64_t number);

#endif
