#include "node/access/session_store.h"

#include <stdlib.h>

#include "node/access/access.h"
#include "node/access/session_file.h"
#include "node/body_clock.h"
#include "node/random_bytes.h"
#include "proto/text/text.h"

#define RETRY SECOND
#define EXPIRY_LOOK (60 * SECOND)
#define AWAIT_POLL (5 * MILLISECOND)
#define AWAIT_LIMIT (5 * SECOND)

struct session_store {
	struct body *body;
	struct web_sessions *sessions;
	struct session_file *file;
	struct event *timer;
	duration expiry_delay; /* random, so that not all nodes write the same expiry */
	bool has_master;
	bool owes_logouts, owes_anything; /* to the ledger */
	uint64_t sent_version;
	instant retry_at;
	struct session_list row; /* These two are scratch space. */
	uint8_t value[SESSION_ROW_MAX];
};

/* ---- reading ---- */

static uint64_t read_generation(struct session_store *store)
{
	struct status_view status;
	struct now now;
	body_clock_read(&now);
	gossip_status(store->body->gossip, &now, &status);
	store->has_master = status.master_known;
	return bytes_hash((struct bytes){status.generation.hash.bytes, HASH_SIZE},
	                  bytes_hash((struct bytes){status.cluster.bytes, CLUSTER_ID_SIZE},
	                             status.generation.number));
}

static bool is_shared(const struct session_store *store)
{
	return gossip_level(store->body->gossip) >= LOGIN_LEVEL;
}

static bool find_row(const struct session_store *store, struct kv_view *out)
{
	*out = (struct kv_view){0};
	return gossip_registry(store->body->gossip, text_bytes(SESSIONS_KEY), out);
}

static void empty_list(struct session_list *list, uint64_t generation)
{
	list->generation = generation;
	list->logout = 0;
	list->count = list->code_count = 0;
}

static void decode_row(struct session_store *store, instant now)
{
	struct kv_view view;
	uint64_t generation = store->sessions->shared.generation;
	if (!find_row(store, &view) || !session_list_decode(view.value, now, &store->row) ||
	    store->row.generation != generation)
		empty_list(&store->row, generation);
}

bool session_store_read(struct session_store *store)
{
	struct web_sessions *s = store->sessions;
	struct kv_view view;
	uint64_t generation = read_generation(store);
	if (generation != s->shared.generation) {
		empty_list(&s->shared, generation);
		s->version = 0;
	}
	find_row(store, &view);
	if (view.version == s->version)
		return true;
	if (gossip_applied(store->body->gossip) < s->version && view.version < s->version)
		return false;
	decode_row(store, access_now());
	sessions_merge(s, &store->row, view.version);
	session_store_changed(store);
	return true;
}

/* ---- writing ---- */

/* This bounds the list by the number of users. */
static void drop_unused_codes(const struct gossip *g, struct session_list *list)
{
	struct kv_view view;
	struct account user;
	size_t kept = 0;
	for (uint32_t cursor = 0;
	     kept < list->code_count && gossip_registry_of(g, REGISTRY_USER, &cursor, &view);) {
		if (!account_decode(view.value, &user))
			continue;
		for (size_t i = kept; i < list->code_count; i++) {
			struct code_use use = list->codes[i];
			if (use.id != user.totp.id)
				continue;
			list->codes[i] = list->codes[kept];
			list->codes[kept++] = use;
		}
	}
	list->code_count = kept;
}

static bool draft_row(struct session_store *store, instant now)
{
	decode_row(store, now);
	drop_unused_codes(store->body->gossip, &store->row);
	if (store->has_master && gossip_caught_up(store->body->gossip))
		drop_unused_codes(store->body->gossip, &store->sessions->local);
	return sessions_update_row(store->sessions, &store->row, now, store->expiry_delay);
}

static struct command row_command(struct session_store *store, instant now)
{
	struct kv_view view;
	size_t size = session_list_encode(&store->row, now, store->value, sizeof store->value);
	bool exists = find_row(store, &view);
	return (struct command){.kind = exists ? COMMAND_ACCOUNT_SET : COMMAND_ACCOUNT_ADD,
	                        .key = text_bytes(SESSIONS_KEY),
	                        .value = {store->value, size},
	                        .if_version = view.version};
}

struct command session_store_code_command(struct session_store *store, const struct code_use *use)
{
	instant now = access_now();
	draft_row(store, now);
	session_list_note_code(&store->row, use);
	return row_command(store, now);
}

void session_store_note_code(struct session_store *store, const struct code_use *use)
{
	struct session_list *local = &store->sessions->local;
	if (local->code_count == ACCOUNTS_MAX)
		drop_unused_codes(store->body->gossip, local);
	session_list_note_code(local, use);
	session_store_changed(store);
}

/* The answer is not needed: the next version of the row shows what is still to do. */
static void publish(struct session_store *store)
{
	instant now = access_now();
	store->owes_logouts = draft_row(store, now);
	store->owes_anything =
	    store->owes_logouts || sessions_add_to_row(store->sessions, &store->row, now);
	if (!store->owes_anything || !store->has_master ||
	    (store->sent_version == store->sessions->version && now < store->retry_at))
		return;
	struct command command = row_command(store, now);
	store->sent_version = store->sessions->version;
	store->retry_at = now + RETRY;
	body_step(store->body,
	          &(struct input){.kind = INPUT_REQUEST,
	                          .request = {.command = &command, .patience = RETRY}});
}

static bool save(struct session_store *store)
{
	return session_file_save(store->file, store->sessions);
}

static void look_in(struct session_store *store, duration wait)
{
	struct timeval time;
	duration_timeval(wait, &time);
	event_add(store->timer, &time);
}

static void on_timer(evutil_socket_t none, short what, void *context)
{
	struct session_store *store = context;
	const struct web_sessions *s = store->sessions;
	if (session_store_read(store) && is_shared(store))
		publish(store);
	bool waits = is_shared(store) ? store->owes_anything : s->local.count > 0;
	bool saved = save(store);
	if (!evtimer_pending(store->timer, NULL))
		look_in(store, waits || !saved ? RETRY : EXPIRY_LOOK + store->expiry_delay);
}

void session_store_changed(struct session_store *store)
{
	const struct web_sessions *s = store->sessions;
	store->owes_logouts = store->owes_anything = true;
	if (is_shared(store) &&
	    (s->version != 0 || s->local.count + s->local.code_count > 0 || s->local.logout != 0))
		store->file->outdated = true;
	look_in(store, 0);
}

bool session_store_has_logouts(const struct session_store *store)
{
	return !store->owes_logouts;
}

static void poll_stored(struct client *client)
{
	struct session_store *store = client->control->access->store;
	bool saved = store->file->failing || save(store);
	bool published = !is_shared(store) || !store->has_master || !store->owes_anything;
	if ((saved && published) || body_clock_monotonic() >= client->catch_up_until)
		client->caught_up(client);
	else
		client_later(client, AWAIT_POLL, poll_stored);
}

void session_store_await(struct client *client, client_step *step)
{
	session_store_changed(client->control->access->store);
	client->caught_up = step;
	client->catch_up_until = body_clock_monotonic() + AWAIT_LIMIT;
	client_later(client, AWAIT_POLL, poll_stored);
}

/* ---- life ---- */

struct session_store *session_store_create(struct body *body, struct web_sessions *sessions)
{
	struct session_store *store = calloc(1, sizeof *store);
	if (store == NULL)
		return NULL;
	store->body = body;
	store->sessions = sessions;
	store->expiry_delay = (duration)(random_number() % EXPIRY_LOOK);
	store->file = session_file_open(body->config.data, sessions);
	store->timer = evtimer_new(body->base, on_timer, store);
	if (store->file == NULL || store->timer == NULL) {
		session_store_destroy(store);
		return NULL;
	}
	if (sessions->shared.generation != read_generation(store))
		empty_list(&sessions->local, 0);
	session_store_changed(store);
	return store;
}

void session_store_destroy(struct session_store *store)
{
	if (store == NULL)
		return;
	if (store->file != NULL)
		session_file_close(store->file, store->sessions);
	if (store->timer != NULL)
		event_free(store->timer);
	free(store);
}
