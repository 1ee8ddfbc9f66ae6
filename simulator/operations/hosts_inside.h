/*
 * hosts_inside.h: the world of hosts.h, for its own files.
 */
#ifndef ESSAIM_HOSTS_INSIDE_H
#define ESSAIM_HOSTS_INSIDE_H

#include "simulator/operations/hosts.h"
#include "simulator/workload/thing.h"
#include "proto/records/vm.h"

#define LATENCY MILLISECOND
#define DISK_WRITE MILLISECOND
#define ELECTION (120 * MILLISECOND)
#define ASK_AGAIN (1500 * MILLISECOND)
#define RUN_LIMIT (600 * SECOND)

enum event_kind {
	EVENT_TIMER,
	EVENT_START,  /* a node starts again */
	EVENT_ELECT,  /* somebody who is up becomes master */
	EVENT_EPOCH,  /* a node hears of the epoch by its ledger */
	EVENT_COMMIT, /* a proposal reaches the ledger */
	EVENT_APPLY,  /* a node applies up to `number` */
	EVENT_PROPOSED,
	EVENT_DURABLE, /* a journal record */
	EVENT_MESSAGE,
	EVENT_EFFECT,  /* a tool does what it is for */
	EVENT_RESULT,  /* a tool ended */
	EVENT_ASK,     /* client `number` asks the master */
	EVENT_REQUEST, /* ... and this is its request */
	EVENT_ANSWER,
	EVENT_HOST_ANSWER, /* to the question `number` of an engine */
};

struct event {
	instant at;
	uint64_t order;
	enum event_kind kind;
	uint32_t node;
	uint32_t life;   /* of the node; else it is nobody's */
	uint64_t number; /* proposal, index, journal, run, client */
	uint32_t code;
	bool flag;
	void *memory; /* owned */
};

struct kept_row {
	enum registry_kind kind;
	uint8_t name[REGISTRY_NAME_MAX];
	uint32_t name_size;
	uint64_t version;
	const struct registry_row *value; /* in the log */
};

struct row_store {
	uint32_t count, capacity;
	struct kept_row *list;
};

struct log_entry {
	uint64_t epoch;
	uint32_t count;
	struct registry_change changes[REGISTRY_CHANGES_MAX]; /* what they point to is owned */
};

#define MODEL_WORDS_MAX 16
#define MODEL_VOLUMES_MAX 12

/* What lies on a host's disk: hosts_volumes.c. */
struct model_volume {
	bool used, files, snapshot;
	bool old_signatures; /* what lay on its extents before still shows */
	char name[32], tag[48];
	uint64_t size, inode;
	uint64_t pending; /* a file under an operation's number; 0: it has its name */
};

/* The one machine of hosts_vms.c, as a host's driver has it. */
struct model_vm {
	bool defined, autostart, renamed;
	uint64_t memory; /* as it was defined last */
	enum vm_state state;
	bool hooked; /* libvirt is at its start, for somebody who went past us, and its hook asks */
	instant until;
	uint32_t starts;
	uint32_t tpm; /* how often its copy of the TPM state was changed; 0: it has none */
};

struct process {
	bool used, done_effect, ended;
	bool modelled; /* a tool of hosts_volumes.c or hosts_vms.c: */
	uint32_t word_count;
	char words[MODEL_WORDS_MAX][64], out[2048];
	struct command_line *command; /* owned; only with a model */
	uint64_t memory; /* of the machine's definition on its stdin */
	int code;
	uint64_t run;
	uint32_t client, step;
	char what; /* a: act, u: undo, p: probe */
	enum tool_behaviour behaviour;
	enum command_end end;
	instant timeout_at;
};

#define JOB_EVERY (10 * SECOND)
#define JOB_RUNS_MAX 32

#define PROCESSES_MAX 64
#define RECORDS_MAX 128

struct host {
	struct hosts *world;
	uint32_t index, life, points;
	bool up, believes;
	instant died; /* when it was up last */
	struct engine *engine;
	uint64_t applied;
	instant timer_at;
	struct row_store rows;
	uint64_t epoch_told;
	uint32_t record_count;
	struct journal_record *records[RECORDS_MAX]; /* durable */
	struct process processes[PROCESSES_MAX];
	struct model_volume disk[MODEL_VOLUMES_MAX];
	uint64_t inodes;
	struct model_vm vm;
};

struct client {
	struct engine_request request;
	bool answered, starts;
	uint32_t asked;
	enum engine_result result;
	char text[200];
	bool present[HOSTS_STEPS_MAX];
	uint32_t times[HOSTS_STEPS_MAX]; /* how often the effect came about */
	bool abandoned;
	bool ordered[HOSTS_MAX]; /* that node had an order for it from who was master, as far as it
	                            knew */
};

#define REST_MAX 64

struct hosts {
	const struct hosts_plan *plan;
	struct hosts_result *result;
	void *state; /* the model's */
	struct prng dice;
	instant now;
	uint64_t orders, epoch;
	uint32_t master; /* HOSTS_MAX: none */
	uint32_t commands;
	uint32_t event_count, event_capacity;
	struct event *events; /* a heap */
	uint32_t log_count, log_capacity;
	struct log_entry **log; /* [0] is index 1 */
	uint32_t rest_count;
	struct log_entry *rest[REST_MAX]; /* accepted by some voter when the master was lost, in order */
	struct row_store committed;
	struct host hosts[HOSTS_MAX];
	uint32_t client_count;
	struct client *clients;
	struct client runs[JOB_RUNS_MAX]; /* of the job */
	size_t engine_bytes;
	struct engine_settings settings[HOSTS_MAX];
	struct engine_view views[HOSTS_MAX];
	bool mishap_done[MISHAPS_MAX];
};

/* hosts.c */
void hosts_schedule(struct hosts *w, duration in, struct event event);
void host_deliver(struct host *h, const struct engine_input *input);
void host_crash(struct host *h, duration down);
void hosts_elect(struct hosts *w, uint32_t avoid);
void hosts_wrong(struct hosts *w, const char *format, ...) __attribute__((format(printf, 2, 3)));
bool hosts_chance(struct hosts *w, uint32_t percent);

/* hosts_ledger.c */
void hosts_propose(struct host *h, uint64_t number, const struct registry_transaction *t);
void hosts_commit(struct hosts *w, struct event *event);
void hosts_find_rest(struct hosts *w);
void hosts_apply(struct host *h, uint64_t index);
const struct kept_row *hosts_find(const struct row_store *store, enum registry_kind kind,
                                  struct bytes name);
void host_view(struct host *h, struct engine_view *out);
void hosts_forget(struct hosts *w);
/* Committed before anything else. */
void hosts_seed(struct hosts *w, const struct registry_transaction *t);
extern const struct verb_table hosts_verbs;
#define HOST_ID(index) (0x1000 + (index))
node_id host_id(uint32_t index);

/* hosts_tools.c */
struct client *hosts_client(struct hosts *w, uint32_t number);
struct client *hosts_client_of(struct hosts *w, const struct request_id *id);
void host_tool_run(struct host *h, const struct engine_effect *effect);
void host_tools_forget(struct host *h);
void host_tool_kill(struct host *h, uint64_t run);
void host_tool_effect(struct host *h, uint64_t run);
void host_tool_result(struct host *h, uint64_t run);
uint32_t hosts_steps(const char *verb);

/* hosts_questions.c */
void host_ask(struct host *h, const struct engine_effect *effect);
void host_answered(struct host *h, const struct event *event);

/* hosts_wire.c: as another process would read it. */
void hosts_wire_record(struct journal_record *record);
void hosts_wire_operation(struct operation_row *row);
void hosts_wire_message(struct engine_message *message);

/* hosts_volumes.c */
void hosts_volumes_seed(struct hosts *w);
void hosts_volumes_ask(const struct hosts_plan *plan, struct arguments *out);
void hosts_volumes_check(struct hosts *w, enum operation_state state);
void host_volume_tool(struct process *p, const struct command_line *command);
void host_volume_effect(struct host *h, struct process *p);
void host_volume_ended(struct host *h, const struct process *p); /* well: nothing cut it off */
bool host_volume_knows(const char *word);
struct model_volume *host_volume_add(struct host *h, bool files, const char *name, uint64_t size);

/* hosts_vms.c */
void hosts_vms_seed(struct hosts *w);
void hosts_seed_evacuated(struct hosts *w, uint32_t node);
bool hosts_is_evacuated(struct hosts *w, uint32_t node);
duration hosts_vms_ask(struct hosts *w, uint32_t index, struct engine_request *out);
/* Is it a verb that leaves no trace? Then nobody may know whether it was done. */
bool hosts_vms_nudges(const struct hosts *w);
void hosts_vms_check(struct hosts *w, enum operation_state state);
bool hosts_vms_fact(struct hosts *w, uint32_t node, struct bytes key, struct fact_view *out);
void host_vm_effect(struct host *h, struct process *p);
/* A machine's row is committed. */
void hosts_vms_placed(struct hosts *w, const struct registry_row *row);
void hosts_vms_started(struct host *h); /* is it alone, and where it belongs? */

/* hosts_dead.c */
/* Are hosts dead for others when they are silent? Else their daemons only start anew. */
bool hosts_die(const struct hosts *w);
const char *hosts_fence(void *context, node_id host, struct member_view *out);
/* It has switched n1 off. */
void hosts_fenced(struct hosts *w);
/* Something was committed, or started on n1. */
void hosts_fence_check(struct hosts *w);
duration hosts_dead_ask(struct hosts *w, uint32_t index, struct engine_request *out);
/* What the hook of n1 was answered. */
void hosts_vms_permitted(struct hosts *w, bool yes);
/* Its daemon ends; in "dead" the whole host does. */
void host_vm_crashed(struct host *h);
/* Who asks may have to look first; false: not now. */
bool hosts_vms_may_ask(struct hosts *w, struct engine_request *request);
/* It was refused: is that not the last word? */
bool hosts_vms_asks_again(struct hosts *w, const struct engine_request *request);

/* hosts_check.c */
void hosts_check_commit(struct hosts *w, const struct registry_transaction *t);
void hosts_check_act(struct host *h, const struct process *p);
void hosts_check_end(struct hosts *w);
bool hosts_over(const struct hosts *w);

#endif
