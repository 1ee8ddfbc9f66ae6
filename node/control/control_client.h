/*
 * control_client.h: one connection of the control socket, as its verb sees it.
 */
#ifndef ESSAIM_CONTROL_CLIENT_H
#define ESSAIM_CONTROL_CLIENT_H

#include <jansson.h>
#include <sys/queue.h>

#include "node/access/caller.h"
#include "node/commands/commands.h"
#include "node/control/client_pools.h"
#include "node/control/control.h"
#include "node/control/control_frame.h"
#include "node/control/forwarding.h"
#include "node/commands/error_code.h"

#define CLIENTS_HINT "pgrep -ax essaim   # lists the commands that are running"
#define REQUEST_LIMIT (5 * SECOND)
#define FINISH_LIMIT (5 * SECOND)
#define CATCH_UP_LIMIT SECOND
#define ANSWER_GRACE SECOND               /* the mind answers by its own deadline first */
#define FOLLOW_QUEUE_MAX (1024 * 1024)
#define PROGRESS_PERIOD (250 * MILLISECOND)
#define READ_ONLY_REASON \
	"this node has no master, so it cannot know whether your access was revoked, and allows only reading"

enum client_state {
	CLIENT_READING,
	CLIENT_WAITING, /* with its request, until this node's ledger has what clients here were told */
	CLIENT_UPLOADING, /* the verb wants further frames: client_upload */
	CLIENT_RUNNING,
	CLIENT_FOLLOWING,
	CLIENT_FINISHING
};
enum follow_kind { FOLLOW_NOTHING, FOLLOW_EVENTS, FOLLOW_KV, FOLLOW_CLUSTER };

struct access;
struct api_connection;
struct api_server;
struct lock_wait;
struct backup;
struct backup_files;
struct evbuffer;
struct client;
struct inquiry;
struct procedure_link;
struct restore;
struct tunnel;

/* Makes the result of a request that was done; NULL becomes {}. */
typedef json_t *answer_render(struct client *client, const struct answer *answer);
/* Takes a further frame of an upload: `size` bytes of text. */
typedef void upload_take(struct client *client, const char *text, size_t size);
/* What a long request waits for now, for its user; false: nothing to say. */
typedef bool progress_tell(struct client *client, char *out, size_t size);
/* The next step of a request that takes several. */
typedef void client_step(struct client *client);

struct client {
	TAILQ_ENTRY(client) link;
	struct control *control;
	struct body *body;
	uint64_t id;
	enum client_state state;
	bool may_write; /* its Unix account does */
	enum client_pool pool, connection_pool;
	char account[WHO_MAX_SIZE + 1]; /* whose share of the pool it uses */
	enum access_role role;
	char who[WHO_MAX_SIZE + 1]; /* "": see client_who */
	/* node/access/access.h */
	bool remote, awaits_revocations;
	struct caller caller;
	char address[FORWARDED_ADDRESS_SIZE];
	const struct command_row *command;
	void (*granted)(struct client *, const struct command_row *, const json_t *args);
	int fd;
	struct event *readable, *writable, *limit;
	struct api_connection *api; /* NULL unless it speaks HTTP */
	struct procedure_link *procedure; /* owned */
	/* the request */
	uint8_t length[CONTROL_LENGTH_SIZE];
	size_t used; /* of length and request together */
	uint32_t size;
	char *request;
	json_t *parsed; /* the request, until it starts; owned */
	duration patience;
	char verb[32];
	/* while it runs */
	bool abandon; /* the mind works for it */
	bool asks_host; /* client_limit_question */
	answer_render *render;
	char key[KEY_MAX_SIZE + 1]; /* These two: of the last command, for its error. */
	uint64_t if_version;
	/* If set, it takes every answer instead. It runs inside a step of the core: see client_later. */
	void (*on_answer)(struct client *client, const struct answer *answer);
	struct deferred_command *deferred; /* client_ask, while the daemon is starting; owned */
	client_step *later;
	client_step *fresh; /* client_read_fresh */
	client_step *caught_up; /* These three: client_catch_up. */
	uint64_t position;
	instant catch_up_until;
	struct lock_wait *lock_wait; /* `lock acquire`; owned */
	json_t *kept; /* what the result needs from the request; owned */
	json_t *args; /* the request's arguments, for later steps; owned */
	json_t *held_back; /* FOLLOW_KV: the last change, until it is known whether its entry has more; owned */
	instant reported_at; /* FOLLOW_KV */
	bool masterless;     /* FOLLOW_KV: as it was last reported */
	struct backup *backup;   /* `cluster backup`; owned */
	struct backup_files *files; /* `backup files` and `extract`; owned */
	client_step *drained;    /* Queues more of a long answer when `out` is empty. */
	struct restore *restore; /* `cluster restore`; owned */
	struct inquiry *inquiry; /* `doctor auth`; owned */
	struct tunnel *tunnel;   /* `vm console`: takes the connection over when the answer is out; owned */
	bool tunnel_text;
	bool follow_operation; /* `op wait`: progress is told as events */
	uint64_t awaited;      /* its operation */
	instant waiting_since; /* monotonic */
	upload_take *upload;
	progress_tell *progress;
	char told[160]; /* the last progress */
	enum follow_kind follow;
	char *prefix; /* FOLLOW_KV; owned */
	size_t prefix_size;
	struct evbuffer *out;
	enum refusal_cause cause; /* for client_refuse; CAUSE_OTHER repeats the error code */
};

TAILQ_HEAD(client_list, client);

struct control {
	struct body *body;
	int fd;
	struct api_server *api;
	struct access *access;
	struct event *acceptable;
	struct event *accept_again; /* after the process ran out of descriptors */
	struct client_list clients;
	uint32_t in_pool[CLIENT_POOLS];
	uint32_t surplus_count; /* connections beyond the limits that have not been refused yet */
	uint64_t last_id;
	instant quiet_until;     /* refusals at a limit are not logged before this (monotonic) */
	uint64_t told;           /* the last operation whose end somebody here was told; 0: none */
	instant told_at;
	bool behind;             /* this node's ledger may lack it */
	bool forming;            /* an init or join is under way */
	uint64_t forming_client; /* who asked for it */
	int group;               /* gid of `essaim`, or -1 */
	int64_t web_account;     /* uid of WEB_ACCOUNT, or -1 */
	struct event *ticker;    /* tells those with `progress`, as long as there are some */
};

/* The client of that number, if it still waits for its answer; NULL. */
struct client *control_client(struct control *control, uint64_t id);

/* For api_connection.c: runs client->request, or feeds it to the upload. */
void client_run_request(struct client *client);
/* Takes `request`, which is NULL if it was not JSON. */
void client_run_json(struct client *client, json_t *request);
/* Ends the client. With `keep`, its HTTP connection gets a new one for the next request. */
void client_end(struct client *client, bool keep);

/* Logs why a client was turned away, at most once a minute. */
void control_log_limit(struct control *control, const char *why);
/* Tells a connection beyond the limits why it is refused, in its own protocol, and closes it. */
void control_turn_away(struct control *control, int fd);

json_t *error_frame(int code, enum refusal_cause cause, const char *what, const char *why, const char *hint);
/* The final frame. Takes `result` over; NULL means {}. */
void client_done(struct client *client, json_t *result);
/* `code` is an exit code or an enum error_code. */
void client_refuse(struct client *client, int code, const char *hint, const char *what,
                   const char *why, ...) __attribute__((format(printf, 5, 6)));
/* For a bad argument. The status -E2BIG means that it is beyond a limit. */
void client_invalid(struct client *client, int status, const struct error *error);
/* control_refusal.c: for an answer other than ANSWER_DONE. */
void client_refuse_answer(struct client *client, const struct answer *answer);
/* The cause of a member's refusal. During an upgrade, that may have only its sentence. */
enum refusal_cause member_cause(const struct client *client, enum refusal_cause sent, struct bytes text);
enum error_code refusal_code(const struct client *client, const struct answer *answer);

/* An intermediate frame {"event": …}; takes `event` over. A follower that is too slow gets an error. */
void client_event(struct client *client, json_t *event);
void client_follow(struct client *client, enum follow_kind kind);

/* An intermediate frame {"progress": {"text"}}: for people who wait. */
void client_progress(struct client *client, const char *text);
/* A frame {"notice": TEXT} for a follower's standard error. Only for clients that asked. */
void client_notice(struct client *client, const char *text);
/* From now on `tell` is asked every PROGRESS_PERIOD, until the client is finished. */
void client_tell(struct client *client, progress_tell *tell);

/* Further frames go to `take`, until that finishes the client or calls client_uploaded. Each must
 * arrive within REQUEST_LIMIT. */
void client_upload(struct client *client, upload_take *take);
void client_uploaded(struct client *client);

/* Who it is, as the kernel says: "root", "uid 1000". Names are not looked up: the name service might block. */
void client_who(const struct client *client, char out[WHO_MAX_SIZE + 1]);

/* It must be finished by then: else its outcome is unknown. */
void client_limit(struct client *client, duration in);
/* The same while it waits for a host's answer to a question, which changes nothing. */
void client_limit_question(struct client *client, duration in);

/* Hands the command to the mind, in the client's name; `render` (may be NULL) makes the result of an ANSWER_DONE. */
void client_ask(struct client *client, const struct command *command, answer_render *render);

/* The same with `kept` as the result, which waits until this node's own views show the write. */
void client_ask_visible(struct client *client, const struct command *command);

/* Calls `step` from the event loop after that time. */
void client_later(struct client *client, duration in, client_step *step);
/* Calls `step` once this node has applied that ledger position, or after CATCH_UP_LIMIT. */
void client_catch_up(struct client *client, uint64_t position, client_step *step);

/*
 * Calls `step` once this node has applied all that the master had applied after this call, or refuses
 * the client. Keeps `args` in the client.
 */
void client_read_fresh(struct client *client, const json_t *args, client_step *step);

/* Runs a reading verb that answers at once, without a connection. Takes `args` over. NULL if it is refused. */
json_t *control_view(struct body *body, void (*verb)(struct client *, const json_t *), json_t *args);

/* control_verbs.c: runs the verb of a whole request. */
void control_dispatch(struct client *client, const json_t *root);
/* Is it answered by the master alone? Then this node's ledger need not have followed. */
bool control_asks_master(const json_t *root);

#endif
