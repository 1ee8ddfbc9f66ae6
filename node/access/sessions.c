#include "node/access/sessions.h"

#include <string.h>

uint64_t session_number(const struct hash *secret)
{
	uint64_t number;
	memcpy(&number, secret->bytes, sizeof number);
	return number | 1;
}

bool session_is_live(const struct web_session *session, instant now)
{
	return session != NULL && session->state != SESSION_CLOSED && session->expires > now;
}

/* ---- lists ---- */

struct web_session *session_list_get(struct session_list *list, uint64_t number)
{
	for (size_t i = 0; i < list->count; i++) {
		if (session_number(&list->sessions[i].secret) == number)
			return &list->sessions[i];
	}
	return NULL;
}

static void list_remove(struct session_list *list, struct web_session *one)
{
	list->count--;
	memmove(one, one + 1, (size_t)(list->sessions + list->count - one) * sizeof *one);
}

/* Among the sessions of `who`, or among all if that is NULL. */
static void make_room(struct session_list *list, const char *who, size_t limit, instant now)
{
	struct web_session *victim = NULL;
	size_t count = 0;
	for (struct web_session *one = list->sessions; one < list->sessions + list->count; one++) {
		if (who != NULL && strcmp(one->who, who) != 0)
			continue;
		count++;
		if (victim == NULL || (session_is_live(victim, now) && !session_is_live(one, now)))
			victim = one;
	}
	if (count >= limit)
		list_remove(list, victim);
}

static void list_add(struct session_list *list, const struct web_session *one, instant now)
{
	make_room(list, one->who, SESSIONS_PER_ACCOUNT, now);
	make_room(list, NULL, SESSIONS_MAX, now);
	list->sessions[list->count++] = *one;
}

/* ---- this node's changes ---- */

uint64_t sessions_open(struct web_sessions *s, const struct web_session *terms, instant now,
                       char out_secret[SECRET_TEXT_SIZE])
{
	struct web_session opened = *terms;
	opened.expires = now + (terms->state == SESSION_LINK ? LINK_LIFE : SESSION_LIFE);
	secret_create(out_secret, &opened.secret);
	list_add(&s->local, &opened, now);
	return session_number(&opened.secret);
}

struct web_session *sessions_get(struct web_sessions *s, uint64_t number)
{
	struct web_session *shared = session_list_get(&s->shared, number);
	return shared != NULL ? shared : session_list_get(&s->local, number);
}

struct web_session *sessions_find(struct web_sessions *s, const struct hash *secret)
{
	struct web_session *one = sessions_get(s, session_number(secret));
	return one != NULL && secret_matches(&one->secret, secret) ? one : NULL;
}

static void close_one(struct web_sessions *s, struct web_session *one)
{
	if (one->state == SESSION_LINK)
		list_remove(&s->local, one);
	else
		one->state = SESSION_CLOSED;
}

void sessions_close(struct web_sessions *s, uint64_t number)
{
	struct web_session *one = sessions_get(s, number);
	if (one != NULL)
		close_one(s, one);
}

static void close_list(struct web_sessions *s, struct session_list *list)
{
	for (size_t i = list->count; i-- > 0;)
		close_one(s, &list->sessions[i]);
}

void sessions_close_all(struct web_sessions *s, uint64_t logout)
{
	close_list(s, &s->shared);
	close_list(s, &s->local);
	s->local.logout = logout;
}

/* ---- codes ---- */

static bool is_later(const struct code_use *a, const struct code_use *b)
{
	if (a->step != b->step)
		return a->step > b->step;
	if (a->account_version != b->account_version)
		return a->account_version > b->account_version;
	return a->failures > b->failures;
}

/* code_count if there is none. */
static size_t code_position(const struct session_list *list, uint64_t id)
{
	size_t at = 0;
	while (at < list->code_count && list->codes[at].id != id)
		at++;
	return at;
}

static struct code_use latest_use(const struct session_list *list, struct code_use use)
{
	size_t at = code_position(list, use.id);
	return at < list->code_count && is_later(&list->codes[at], &use) ? list->codes[at] : use;
}

struct code_use sessions_code_use(const struct web_sessions *s, const struct totp *totp,
                                  uint64_t account_version)
{
	struct code_use use = {.id = totp->id, .step = totp->first_step};
	use = latest_use(&s->local, latest_use(&s->shared, use));
	return use.account_version >= account_version
	           ? use
	           : (struct code_use){use.id, use.step, account_version, 0};
}

bool session_list_note_code(struct session_list *list, const struct code_use *use)
{
	size_t at = code_position(list, use->id);
	if (at == ACCOUNTS_MAX || (at < list->code_count && !is_later(use, &list->codes[at])))
		return false;
	list->code_count += at == list->code_count;
	list->codes[at] = *use;
	return true;
}

/* ---- the row ---- */

/* Returns whether it has closed the session. */
static bool apply_own(struct web_sessions *s, struct web_session *one)
{
	const struct web_session *own = sessions_find(s, &one->secret);
	bool closed = s->local.logout != 0 || (own != NULL && own->state == SESSION_CLOSED);
	if (own != NULL && own->expires < one->expires)
		one->expires = own->expires;
	if (!closed || one->state == SESSION_CLOSED)
		return false;
	one->state = SESSION_CLOSED;
	return true;
}

void sessions_merge(struct web_sessions *s, struct session_list *row, uint64_t version)
{
	if (row->logout == s->local.logout)
		s->local.logout = 0;
	else if (row->logout != 0 && row->logout != s->shared.logout)
		close_list(s, &s->local);
	for (struct web_session *one = row->sessions; one < row->sessions + row->count; one++) {
		struct web_session *local =
		    session_list_get(&s->local, session_number(&one->secret));
		apply_own(s, one);
		if (local != NULL)
			list_remove(&s->local, local);
	}
	s->shared = *row;
	s->version = version;
}

bool sessions_update_row(struct web_sessions *s, struct session_list *row, instant now,
                         duration delay)
{
	bool changed = s->local.logout != 0;
	if (changed)
		row->logout = s->local.logout;
	for (size_t i = row->count; i-- > 0;) {
		struct web_session *one = &row->sessions[i];
		changed |= apply_own(s, one) || one->expires + delay <= now;
		if (one->expires <= now)
			list_remove(row, one);
	}
	for (size_t i = 0; i < s->local.code_count; i++)
		changed |= session_list_note_code(row, &s->local.codes[i]);
	return changed;
}

bool sessions_add_to_row(const struct web_sessions *s, struct session_list *row, instant now)
{
	bool added = false;
	for (size_t i = 0; i < s->local.count; i++) {
		const struct web_session *one = &s->local.sessions[i];
		if (one->state == SESSION_LINK || !session_is_live(one, now))
			continue;
		list_add(row, one, now);
		added = true;
	}
	return added;
}
