/*
 * codec_session.c: the row and the file of web sessions.
 */
#include "proto/codec/codec_registry_inside.h"
#include "proto/records/session.h"

#define LIST_ARENA (3 * SESSION_ROW_MAX)

typedef Essaim__Registry__SessionList WireList;
typedef Essaim__Registry__SessionList__Session WireSession;
typedef Essaim__Registry__SessionList__CodeUse WireCodeUse;

static int64_t lesser(int64_t a, int64_t b)
{
	return a < b ? a : b;
}

static WireSession *put_session(struct arena *scratch, const struct web_session *in, instant now)
{
	WireSession *out = part_new(scratch, &essaim__registry__session_list__session__descriptor);
	out->secret_hash = put_exact(in->secret.bytes, HASH_SIZE);
	out->time_left = in->expires > now ? in->expires - now : 0;
	out->state = in->state;
	out->role = in->role;
	out->who = put_line(in->who, WHO_MAX_SIZE);
	out->account = put_line(in->account.key, sizeof in->account.key - 1);
	out->account_version = in->account.version;
	out->account_changed_wall = in->account.changed_wall;
	return out;
}

static bool take_session(const WireSession *in, instant now, struct web_session *out)
{
	if (in->state < SESSION_OPEN || in->state > SESSION_CLOSED || in->role < ACCOUNT_VIEWER ||
	    in->role > ACCOUNT_ADMIN || in->time_left < 0)
		return false;
	*out = (struct web_session){
	    .expires = now + lesser(in->time_left, SESSION_LIFE),
	    .state = (enum session_state)in->state,
	    .role = (enum account_role)in->role,
	    .account = {.version = in->account_version, .changed_wall = in->account_changed_wall}};
	return take_exact(&in->secret_hash, out->secret.bytes, HASH_SIZE) &&
	       take_line(&in->who, WHO_MAX_SIZE, out->who) &&
	       take_line(&in->account, sizeof out->account.key - 1, out->account.key);
}

static WireCodeUse *put_code_use(struct arena *scratch, const struct code_use *in)
{
	WireCodeUse *out = part_new(scratch, &essaim__registry__session_list__code_use__descriptor);
	out->id = in->id;
	out->step = in->step;
	out->account_version = in->account_version;
	out->failures = in->failures;
	return out;
}

static WireList *put_sessions(struct arena *scratch, const struct session_list *in, instant now)
{
	WireList *out = part_new(scratch, &essaim__registry__session_list__descriptor);
	out->generation = in->generation;
	out->logout = in->logout;
	out->sessions = scratch_take(scratch, SESSIONS_MAX * sizeof(void *));
	out->codes = scratch_take(scratch, ACCOUNTS_MAX * sizeof(void *));
	for (const struct web_session *one = in->sessions; one < in->sessions + in->count; one++) {
		if (one->state != SESSION_LINK)
			out->sessions[out->n_sessions++] = put_session(scratch, one, now);
	}
	for (size_t i = 0; i < in->code_count; i++)
		out->codes[out->n_codes++] = put_code_use(scratch, &in->codes[i]);
	return out;
}

static void empty_list(struct session_list *list)
{
	list->generation = list->logout = 0;
	list->count = list->code_count = 0;
}

static bool take_sessions(const WireList *in, instant now, struct session_list *out)
{
	if (in == NULL || in->n_sessions > SESSIONS_MAX || in->n_codes > ACCOUNTS_MAX)
		return false;
	for (size_t i = 0; i < in->n_sessions; i++) {
		if (!take_session(in->sessions[i], now, &out->sessions[i]))
			return false;
	}
	for (size_t i = 0; i < in->n_codes; i++) {
		const WireCodeUse *use = in->codes[i];
		out->codes[i] =
		    (struct code_use){use->id, use->step, use->account_version, use->failures};
	}
	out->generation = in->generation;
	out->logout = in->logout;
	out->count = in->n_sessions;
	out->code_count = in->n_codes;
	return true;
}

size_t session_list_encode(const struct session_list *in, instant now, uint8_t *out,
                           size_t capacity)
{
	alignas(16) uint8_t memory[LIST_ARENA];
	struct arena scratch = {memory, sizeof memory, 0};
	return part_pack(&put_sessions(&scratch, in, now)->base, out, capacity);
}

bool session_list_decode(struct bytes in, instant now, struct session_list *out)
{
	alignas(16) uint8_t memory[LIST_ARENA];
	struct arena arena = {memory, sizeof memory, 0};
	const WireList *wire =
	    arena_unpack(&arena, &essaim__registry__session_list__descriptor, in.data, in.size);
	empty_list(out);
	return take_sessions(wire, now, out);
}

size_t session_file_encode(const struct web_sessions *in, const struct now *now, uint64_t boot_id,
                           uint8_t *out, size_t capacity)
{
	alignas(16) uint8_t memory[2 * LIST_ARENA];
	struct arena scratch = {memory, sizeof memory, 0};
	Essaim__Registry__SessionFile wire = ESSAIM__REGISTRY__SESSION_FILE__INIT;
	wire.shared = put_sessions(&scratch, &in->shared, now->boot);
	wire.local = put_sessions(&scratch, &in->local, now->boot);
	wire.version = in->version;
	wire.boot_id = boot_id;
	wire.saved_boot = now->boot;
	wire.saved_wall = now->wall;
	return part_pack(&wire.base, out, capacity);
}

/* On the present boot clock. A clock that went back gives no session more time than it had. */
static instant saved_at(const Essaim__Registry__SessionFile *file, const struct now *now,
                        uint64_t boot_id)
{
	if (file->boot_id == boot_id)
		return lesser(take_time(file->saved_boot), now->boot);
	return lesser(now->boot - (take_time(now->wall) - take_time(file->saved_wall)), now->boot);
}

bool session_file_decode(struct bytes in, const struct now *now, uint64_t boot_id,
                         struct web_sessions *out)
{
	alignas(16) uint8_t memory[2 * LIST_ARENA];
	struct arena arena = {memory, sizeof memory, 0};
	const Essaim__Registry__SessionFile *wire =
	    arena_unpack(&arena, &essaim__registry__session_file__descriptor, in.data, in.size);
	if (wire != NULL &&
	    take_sessions(wire->shared, saved_at(wire, now, boot_id), &out->shared) &&
	    take_sessions(wire->local, saved_at(wire, now, boot_id), &out->local)) {
		out->version = wire->version;
		return true;
	}
	out->version = 0;
	empty_list(&out->shared);
	empty_list(&out->local);
	return false;
}
