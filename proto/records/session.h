/*
 * session.h: web sessions and the use of TOTP codes, as one registry row and as a daemon's file.
 * Both store the time that a session has left, which each reader counts down on its own clock.
 */
#ifndef ESSAIM_RECORDS_SESSION_H
#define ESSAIM_RECORDS_SESSION_H

#include "proto/records/account.h"
#include "proto/records/registry.h"

#define SESSIONS_KEY "esessions" /* REGISTRY_SESSIONS and a name */
#define SESSIONS_MAX 256
#define SESSION_LIFE (12 * 3600 * SECOND)
#define SESSION_ROW_MAX ((size_t)48 * 1024)
#define SESSION_FILE_MAX (2 * SESSION_ROW_MAX)
/* A log-out or the use of a code adds at most this to the row, and a session adds more. */
#define SESSION_ROW_SLACK 40

/* Stored: never renumber. A link is never stored. */
enum session_state {
	SESSION_OPEN = 1,
	SESSION_READ_ONLY = 2,
	SESSION_CLOSED = 3,
	SESSION_LINK = 4,
};

struct web_session {
	struct hash secret;
	instant expires; /* this node's boot clock */
	enum session_state state;
	enum account_role role;
	char who[WHO_MAX_SIZE + 1];
	struct account_id account;
};

struct code_use {
	uint64_t id;              /* of a struct totp */
	uint64_t step;            /* the last one whose code was accepted */
	uint64_t account_version; /* The failures do not count against a later one. */
	uint32_t failures;        /* since that step */
};

struct session_list {
	uint64_t generation; /* identifies the cluster and its generation */
	uint64_t logout;     /* random; identifies the last `web logout` */
	size_t count, code_count;
	struct web_session sessions[SESSIONS_MAX]; /* the oldest first */
	struct code_use codes[ACCOUNTS_MAX];
};

struct web_sessions {
	uint64_t version;           /* of the row that was merged last */
	struct session_list shared; /* that row, with the log-outs on this node */
	struct session_list local;  /* what the row does not have yet, and links */
};

/* The encoders return the size, or 0 if it does not fit. A decoder that fails empties `out`. */
size_t session_list_encode(const struct session_list *in, instant now, uint8_t *out,
                           size_t capacity);
bool session_list_decode(struct bytes in, instant now, struct session_list *out);

/* The time in between is taken from the boot clock, or after a reboot from the wall clock. */
size_t session_file_encode(const struct web_sessions *in, const struct now *now, uint64_t boot_id,
                           uint8_t *out, size_t capacity);
bool session_file_decode(struct bytes in, const struct now *now, uint64_t boot_id,
                         struct web_sessions *out);

#endif
