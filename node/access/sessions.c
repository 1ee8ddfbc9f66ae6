#include "node/access/sessions.h"

#include <string.h>

static struct session *older(struct session *a, struct session *b)
{
	return a == NULL || b->caller.session < a->caller.session ? b : a;
}

static struct session *choose_slot(struct sessions *s, const struct caller *caller, instant now)
{
	struct session *unused = NULL, *oldest = NULL, *oldest_own = NULL;
	int own = 0;
	for (struct session *slot = s->slots; slot < s->slots + SESSIONS_MAX; slot++) {
		if (slot->expires <= now) {
			unused = unused != NULL ? unused : slot;
			continue;
		}
		oldest = older(oldest, slot);
		if (strcmp(slot->caller.who, caller->who) == 0) {
			own++;
			oldest_own = older(oldest_own, slot);
		}
	}
	if (own >= SESSIONS_PER_ACCOUNT)
		return oldest_own;
	return unused != NULL ? unused : oldest;
}

const struct caller *sessions_open(struct sessions *s, enum session_kind kind,
                                   const struct caller *caller, instant now,
                                   char out_secret[SECRET_TEXT_SIZE])
{
	struct session opened = {.kind = kind,
	                         .expires = now + (kind == SESSION_LINK ? LINK_LIFE : SESSION_LIFE),
	                         .caller = *caller};
	struct session *slot = choose_slot(s, caller, now);
	opened.caller.session = ++s->last_number;
	secret_create(out_secret, &opened.secret);
	*slot = opened;
	return &slot->caller;
}

const struct caller *sessions_find(const struct sessions *s, enum session_kind kind,
                                   const char *secret, instant now)
{
	struct hash hash;
	if (!secret_hash(secret, &hash))
		return NULL;
	for (const struct session *slot = s->slots; slot < s->slots + SESSIONS_MAX; slot++) {
		if (slot->expires > now && slot->kind == kind &&
		    secret_matches(&slot->secret, &hash))
			return &slot->caller;
	}
	return NULL;
}

bool sessions_has(const struct sessions *s, uint64_t number, instant now)
{
	for (const struct session *slot = s->slots; slot < s->slots + SESSIONS_MAX; slot++) {
		if (slot->expires > now && slot->caller.session == number)
			return true;
	}
	return false;
}

void sessions_close(struct sessions *s, uint64_t number)
{
	for (struct session *slot = s->slots; slot < s->slots + SESSIONS_MAX; slot++) {
		if (slot->expires != 0 && slot->caller.session == number)
			*slot = (struct session){0};
	}
}
