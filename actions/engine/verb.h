/*
 * verb.h: a verb is a table of steps; everything the engine knows of it stands here.
 *
 *     arguments --plan (master)--> targets, locks, deadline, or why not
 *     each step, where it belongs:
 *
 *       check -> [journal ABOUT] -> do.build -> RUN -> do.judge -> [journal DID] -> next
 *         |                                              |
 *       refuse                       STEP_UNCERTAIN: probe.build -> RUN -> probe.judge
 *
 *     a step failed, or was cancelled: for each step before it, from the last,
 *       [journal ABOUT] -> undo.build -> RUN -> probe (its effect must be gone) -> [journal DID]
 *
 * Invariants that whoever writes a verb keeps
 *   1. All functions are pure: they read the operation, its memo, the view and a command's output.
 *   2. A step changes one thing, by one command. Its probe tells whether *this operation's* effect
 * is there (by the operation's number in a tag, a name or a size), never whether something like it
 * is.
 *   3. `do.judge` says STEP_FAILED only if it is certain that nothing was changed; a command that
 *      ended otherwise than it should is STEP_UNCERTAIN, and the probe decides. A command that
 * hung, was killed or whose result was lost is not shown to `judge` at all: the probe decides.
 *   4. No probe: the step may be done twice (`repeatable`), or its uncertainty ends the operation
 * as UNKNOWN.
 *   5. A step without undo either changes nothing (`harmless`) or is told as left behind.
 *
 * The engine asks the probe only when it must (after a crash, a lost result, an uncertain
 * judgement): a first, clean attempt costs one command.
 */
#ifndef ESSAIM_VERB_H
#define ESSAIM_VERB_H

#include "proto/text/arguments.h"
#include "proto/engine_words.h"
#include "proto/error.h"
#include "proto/records/view.h"

/* ---- what the world looks like from inside a verb: filled by the body, read-only ---- */

struct engine_member {
	node_id id;
	char name[NAME_MAX_SIZE + 1];
	enum role role;
	enum reachability state;
	duration since;       /* how long in this state */
	uint64_t incarnation; /* of its daemon, as last heard; 0: never */
	struct address address;
	bool voter;
};

struct step_why;

struct engine_view {
	void *context;
	/* Index up to which this node's ledger is applied. */
	uint64_t (*applied)(void *context);
	/* False: no such row. Pointers in `out` are valid until the next call of row or next_row.
	 */
	bool (*row)(void *context, enum registry_kind kind, struct bytes name,
	            struct registry_row *out);
	/* Walks a table in any order; start with *cursor = 0. */
	bool (*next_row)(void *context, enum registry_kind kind, uint32_t *cursor,
	                 struct registry_row *out);
	/* Members only (no one who left or was removed); false: no more. */
	bool (*member)(void *context, uint32_t position, struct engine_member *out);
	/* A fact as this node has it; value borrowed until the next call. False: none, or
	 * withdrawn. */
	bool (*fact)(void *context, node_id owner, struct bytes key, struct fact_view *out);
	/* Does this node have hooks for that verb? NULL: never. */
	bool (*hooked)(void *context, const char *noun, const char *verb, bool after);
	/* The name of this node's fence, which switches that host off, and where that is. NULL, also as a pointer: it has none. */
	const char *(*fence)(void *context, node_id host, struct member_view *out);
	/* Is that machine (a uuid) stopped here as soon as no master permits it? Else why not. NULL: none is. */
	bool (*guarded)(void *context, const uint8_t *uuid, struct step_why *why);
	/*
	 * At the master: for how long it has still to wait until no machine runs on that host that would need a permit;
	 * 0: none does; NEVER: waiting proves nothing. NULL: it never does.
	 */
	duration (*permit_wait)(void *context, node_id host);
	/* The id that this node has now, if its key was changed; else the same. NULL: nobody's was. */
	node_id (*known_as)(void *context, node_id id);
	uint32_t weakened; /* simulator's own build: rules switched off (engine_weaken.h) */
	/* See view_level. NULL: every member runs this release. */
	uint32_t (*level)(void *context);
	/* The cluster setting keep-sources. NULL: nothing expires. */
	duration (*keep_sources)(void *context);
	/* Identifies the cluster and its generation, so `cluster restore` and `master seize` change it. NULL: unknown. */
	uint64_t (*generation_id)(void *context);
	/* Walks the hosts that have left after that time; start with *cursor = 0. Returns 0 at the end. NULL: none has. */
	node_id (*next_departed)(void *context, instant after_wall, uint32_t *cursor);
	/* The index of the entry that turned ha-maintenance on. 0, or NULL: it is off. */
	uint64_t (*maintenance)(void *context);
	/* Whether the cluster was ever seized or restored, so that its ledger may lack entries. NULL: never. */
	bool (*was_seized)(void *context);
};

/* The wire version that every member understands, as this node has applied it. It never falls. */
static inline uint32_t view_level(const struct engine_view *view)
{
	return view->level == NULL ? WIRE_VERSION_MAX : view->level(view->context);
}

bool view_member_by_id(const struct engine_view *view, node_id id, struct engine_member *out);
bool view_member_by_name(const struct engine_view *view, const char *name,
                         struct engine_member *out);
/* The id that this node has now: another than `id` if its key was changed (rekeyed_rows.h). */
node_id view_known_as(const struct engine_view *view, node_id id);
/* Whether it was declared dead or fenced, and has not been heard since. */
bool view_is_declared_dead(const struct engine_view *view, node_id id);
/* For a verb that changes rows alone: whose hooks are asked. Who asked, or another if that node is away (a job's may be). */
node_id view_anybody(const struct engine_view *view, node_id from);

/* ---- a command to be run, in memory of its own ---- */

#define COMMAND_WORDS_MAX 136 /* five for each disk of a live migration */
#define COMMAND_TEXT_MAX 12288
#define COMMAND_INPUT_MAX (32 * 1024) /* a virtual machine's definition */

struct command_line {
	uint32_t program; /* enum program (programs.h): argv[0] and the path are its */
	uint32_t word_count;
	const char *words[COMMAND_WORDS_MAX]; /* after argv[0]; into text */
	uint32_t text_size;
	char text[COMMAND_TEXT_MAX];
	bool overflow;       /* something did not fit: it is never run */
	uint32_t input_size; /* what it reads from stdin */
	char input[COMMAND_INPUT_MAX];
	duration timeout;      /* 0: the step's */
	uint32_t output_limit; /* of stdout; 0: 64 KiB */
};

/* Appends one word (printf form). What does not fit sets `overflow`. */
void command_word(struct command_line *command, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

enum command_end {
	COMMAND_EXITED = 1,      /* code: exit status */
	COMMAND_SIGNALED = 2,    /* code: signal, not ours */
	COMMAND_TIMED_OUT = 3,   /* killed at its deadline, and gone */
	COMMAND_KILLED = 4,      /* by DO_KILL, and gone */
	COMMAND_NOT_STARTED = 5, /* certainly never ran: no such program, no room; err says why */
	COMMAND_LOST = 6,        /* nobody knows: the hand went away with it. It is gone */
};

struct command_result {
	enum command_end end;
	int code;
	bool truncated;        /* stdout was cut at the limit */
	struct bytes out, err; /* borrowed; out is followed by a NUL that size does not count */
};

/* ---- steps ---- */

enum step_verdict {
	STEP_OK = 1,        /* do: done. undo: undone. check: go on */
	STEP_FAILED = 2,    /* certainly without effect; explained in `why`. check: refuse */
	STEP_UNCERTAIN = 3, /* ask the probe */
	STEP_SKIP = 4,  /* check: there is nothing to do; do: nothing was done, go on. It counts as done, with nothing to undo */
	STEP_WAIT = 5,  /* check: not yet (a fact is still old); asked again each second */
	STEP_THERE = 6, /* probe: the effect is there */
	STEP_ABSENT = 7, /* probe: it is not */
	STEP_AGAIN = 8,  /* do, undo of a resumable step: run it again at once. STEP_WAIT: in a second */
	STEP_HALT = 9,   /* check, do, undo: neither way is safe. The operation ends as UNKNOWN, and nothing more is undone */
};

struct step_why {
	char text[OPERATION_TEXT_MAX + 1];
	enum refusal_cause cause;
};

/*
 * Why not, in several reasons: "\nREASON\tCOMMAND" for each, the command that helps being left out if there is none.
 * The command line shows such a text as a list.
 */
void step_why_more(struct step_why *why, const char *command, const char *format, ...) __attribute__((format(printf, 3, 4)));

/* Writes (printf form), clears the cause, and returns `verdict`. */
enum step_verdict verdict_why(struct step_why *why, enum step_verdict verdict, const char *format,
                              ...) __attribute__((format(printf, 3, 4)));

/* The same with a cause. */
enum step_verdict verdict_cause(struct step_why *why, enum step_verdict verdict, enum refusal_cause cause,
                                const char *format, ...) __attribute__((format(printf, 4, 5)));

/* Writes (printf form); what does not fit is cut. */
void say(char *out, size_t size, const char *format, ...) __attribute__((format(printf, 3, 4)));
/* One more sentence behind what is there, if there is any. */
void say_more(char *out, size_t size, const char *more);

/* What a step's functions see. `memo` may be written by judges: later steps and the outcome read
 * it. */
struct step_context {
	const struct engine_view *view;
	const struct operation_row *operation;
	node_id self; /* the node that runs it */
	instant now_wall;
	char *memo;            /* memo_set, memo_get */
	uint32_t hook_program; /* the engine's own hook steps */
	uint64_t epoch;        /* rows, leg_rows: the present master's */
	duration unanswered;   /* silence: for how long the node has not answered its order */
};

const char *step_argument(const struct step_context *context,
                          const char *name); /* NULL: not given */

/*
 * The point of no return, noted in the memo. From here on a cancel is ignored and nothing is undone: a step that fails
 * ends the operation as FAILED. Only for a verb with a `level`, whose memo has room for it.
 */
void step_commit(const struct step_context *context);
bool memo_is_committed(const char *memo);

struct step_act {
	/* False: cannot be built (explained): the step fails without effect. NULL: there is no such
	 * act. An undo that leaves `out` empty has nothing to do: the skipped steps of earlier legs are undone too. */
	bool (*build)(const struct step_context *context, struct command_line *out,
	              struct step_why *why);
	/* NULL: exit code 0 is STEP_OK, all else STEP_UNCERTAIN with the tool's own last words. */
	enum step_verdict (*judge)(const struct step_context *context,
	                           const struct command_result *result, struct step_why *why);
};

struct verb_step {
	const char *name; /* "create the volume" */
	uint32_t where;   /* position among the operation's targets; beyond them: the last */
	/* NULL: go on. Asked before every attempt; must not refuse what was begun before and is
	 * done. */
	enum step_verdict (*check)(const struct step_context *context, struct step_why *why);
	struct step_act act, probe, undo; /* act.build NULL: the check is all there is */
	duration timeout;                 /* of each of its commands; 0: 60 s */
	bool cancellable; /* may be killed while it runs (probe and undo clean up), and left before
	                     it begins */
	bool repeatable;  /* without a probe: doing it twice does no harm */
	bool harmless;    /* changes nothing: nothing to undo */
	/*
	 * Without a probe: its act and undo continue their earlier work. They are run again, without limit, after a crash,
	 * after a command that did not exit, and on STEP_AGAIN or STEP_WAIT. Once begun, it is undone even if it failed.
	 */
	bool resumable;
	bool optional; /* a failure is reported, and the operation goes on. So it does if a cancel interrupts a resumable one */
	bool pivot;    /* step_commit is called once it is done or skipped */
	/* At the master, each second while a later step can be cancelled. True cancels the operation, for the reason in `why`. */
	bool (*must_cancel)(const struct step_context *context, struct step_why *why);
};

/* ---- the verb ---- */

enum argument_kind {
	ARGUMENT_TEXT,
	ARGUMENT_NAME,
	ARGUMENT_NODE,
	ARGUMENT_SIZE,
	ARGUMENT_DURATION,
	ARGUMENT_FLAG,
	ARGUMENT_GUEST,  /* the name of one that exists; a job is bound to its ID */
	ARGUMENT_VOLUME, /* likewise */
	ARGUMENT_KEPT,   /* kept disks; a job is bound to their guest or volume */
	ARGUMENT_DEVICE, /* of the guest; a job is bound to its disk */
};

struct verb_argument {
	const char *name;
	enum argument_kind kind;
	bool required;
	const char *help;
};

#define VERB_ARGUMENTS_MAX 16

/* What the master decides before it takes an operation on. Zeroed; plan fills it. */
struct operation_plan {
	uint32_t target_count;
	node_id targets[OPERATION_TARGETS_MAX];
	struct lock_list locks;
	char subject[OPERATION_SUBJECT_MAX + 1];
	duration deadline; /* of the whole; 0: the verb's */
	char memo[OPERATION_MEMO_MAX + 1];
	char told[OPERATION_TEXT_MAX + 1]; /* --dry-run: what would be done */
	uint32_t blob_size;                /* not 0: `blob` is stored instead of the request's */
	uint8_t blob[OPERATION_BLOB_MAX];
};

struct plan_context {
	const struct engine_view *view;
	const char *noun, *verb;
	const struct arguments *arguments;
	struct bytes blob;
	const char *who;
	node_id from;
	instant now_wall;
	struct preflight *preflight; /* preflight.h. NULL: no host can be asked, and no operation follows */
	const char *confirmed; /* a memo whose keys are the kept states that this command deletes; or NULL */
};

#define WHO_DAEMON "essaimd" /* `who` of the requests that a daemon makes on its own */

/* Rows of other tables that change with the outcome, in the same transaction. */
#define VERB_CHANGES_MAX 4

struct verb_changes {
	uint32_t count;
	struct registry_change list[VERB_CHANGES_MAX]; /* names and bytes point into `memory` */
	uint32_t used;
	bool more; /* these are committed alone, and the function is asked again: it must leave out what is so already */
	uint8_t memory[OPERATION_BLOB_MAX + 4096];
};

/* A copy that lives as long as `changes`; data NULL if there is no room. */
struct bytes changes_keep(struct verb_changes *changes, struct bytes in);

enum silence_action {
	SILENCE_WAIT,
	SILENCE_SKIP, /* go on as if the leg were done */
	SILENCE_FAIL, /* the leg failed, and what it did stays */
	SILENCE_UNDO, /* the leg failed, and cannot have changed anything */
};

struct verb {
	const char *noun, *verb, *help;
	const struct verb_argument *arguments;
	uint32_t argument_count;
	const struct verb_step *steps;
	uint32_t step_count; /* 0: nothing is run anywhere; plan and rows are one transaction */
	duration deadline;   /* of the whole; 0: one hour */
	/* When a job is added: refuses arguments with which no run could succeed. NULL: their kinds say it all. */
	int (*validate)(const struct plan_context *context, struct step_why *why);
	/* Before the plan: asks the hosts (preflight.h), and may add arguments. 0, -EINPROGRESS, or refused. Variants share it. */
	int (*preflight)(const struct plan_context *context, struct step_why *why);
	bool destroys; /* It deletes data for good. After a wait in the queue, or under a new master, the hosts are asked again. */
	const char *waits_for_same; /* A key of the memo. A node first lets the command of an abandoned operation with the same value end. */
	bool renames_disks; /* Like `destroys`, it must not run unless the hosts were asked. */
	/* At the master. 0, or -errno: refused, for the reason in `why`. */
	int (*plan)(const struct plan_context *context, struct operation_plan *out,
	            struct step_why *why);
	/*
	 * At the master, when it is to be committed that the operation ended as `state`: what else
	 * changes. NULL: nothing. False: the rows no longer allow it: an operation without steps is
	 * refused; one with steps becomes UNKNOWN, explained by `why`.
	 */
	bool (*rows)(const struct step_context *context, enum operation_state state,
	             struct verb_changes *out, struct step_why *why);
	/*
	 * At the master, when it is to be committed that the steps from operation->step on are begun (the first, or
	 * those of another target): what else changes with that, and is known to who runs them once their ledger has
	 * the operation's row in that state. NULL: nothing. False: they are not begun, and those before them undone.
	 * Asked, too, when the steps below operation->step are to be undone (operation->undoing), at another target than
	 * those that were undone last. False: they are not, and it ends as FAILED.
	 */
	bool (*leg_rows)(const struct step_context *context, struct verb_changes *out, struct step_why *why);
	/*
	 * Journals and orders number the steps, so a released verb's steps never change. `revised` is the same verb with
	 * other steps and rows. An operation uses it if its plan has called plan_revised.
	 */
	const struct verb *revised;
	/*
	 * A variant is listed after the plain verb of the same name and takes its arguments. It replaces that verb for
	 * the requests to which it applies. Its name is stored in the memo.
	 */
	const char *variant;
	bool (*applies)(const struct plan_context *context);
	/* An operation that holds one of its locks and waits for a node that was declared dead is given up for it. */
	bool outranks_dead;
	/* A node that cannot write its journal has it cancelled, unless its steps there have had an effect. Other verbs with
	 * a `silence` can be declined in their first leg, and in one that begins with a cancellable step. */
	bool declinable;
	/* True if all steps of this operation are safe to repeat or forget, so that they go on when a journal write fails. */
	bool (*needs_no_journal)(const struct operation_row *operation);
	bool brief; /* the daemons ask for it and it ends at once: other operations wait for its locks and are not refused */
	/*
	 * A verb that older releases lack: it is refused below this view_level. Its memo may grow to OPERATION_MEMO_MAX and
	 * is passed on while undoing too. The remarks of all its legs reach the outcome.
	 */
	uint32_t level;
	/*
	 * At the master, before each dispatch of a leg to `node`, so every second while that is silent. It may write the
	 * memo. A node that is only cut off goes on with its leg until its ledger shows the decision. NULL: wait.
	 */
	enum silence_action (*silence)(const struct step_context *context, node_id node, struct step_why *why);
	/* At the master. False: `op cancel --abandon` is not safe at this step, and is refused. NULL: it always is. */
	bool (*may_abandon)(const struct operation_row *operation, struct step_why *why);
	/* The command that serves the data channel `name`, which `peer` opens to this node. NULL or false: it is refused. */
	bool (*far_end)(const struct step_context *context, node_id peer, const char *name, struct command_line *out,
	                struct step_why *why);
	/*
	 * Makes the verb a workflow (workflow.h). At the master, before each child: STEP_OK, STEP_SKIP, or a reason against it.
	 * With NULL, after the last child: STEP_OK once the goal is reached. It may write the outcome's text.
	 */
	enum step_verdict (*workflow)(const struct step_context *context, const struct engine_request *child, struct step_why *why);
	/* The nodes to try for a refused child with "any_node", the best at position 0. False: no more. NULL: all members. */
	bool (*alternative)(const struct engine_view *view, const struct engine_request *child, uint32_t position, struct engine_member *out);
};

struct verb_table {
	const struct verb *const *list;
	uint32_t count;
};

const struct verb *verb_find(const struct verb_table *table, const char *noun, const char *verb);
/* Checks the arguments, and runs the plan of that plain verb or of the variant that applies. */
int verb_plan(const struct verb_table *table, const struct verb *verb, const struct plan_context *context,
              struct operation_plan *out, struct step_why *why);
/* Selects the verb's revised steps. False, and nothing is changed: not every member knows them, or the memo is full. */
bool plan_revised(const struct plan_context *context, struct operation_plan *plan);
bool operation_is_revised(const struct operation_row *row);

#define SIZE_SAID 16
/* For people: "124.5 GiB", of 1024. What is needed is rounded up, what is there down, so that the two never lie. */
const char *size_say(uint64_t bytes, bool up, char out[SIZE_SAID]);

/* "20G", "512MiB", "1048576B": of 1024, with a unit; bare numbers, and MB of who knows what, are refused. False: none. */
bool verb_size(const char *text, uint64_t *out_bytes);

/* NULL: it has none of that name. */
const struct verb_argument *verb_argument_find(const struct verb *verb, const char *name);
/* The UUIDs of the guests that it concerns, with commas. A plan notes them in the memo as `uuid`, `guest` or `source`. */
void operation_guests(const struct operation_row *row, char out[AUDIT_GUESTS_MAX + 1]);

/* Are these the verb's arguments: known, required ones there, each of its kind? 0 or -EINVAL. */
int verb_arguments_check(const struct verb *verb, const struct engine_view *view,
                         const struct arguments *arguments, struct step_why *why);

#endif
