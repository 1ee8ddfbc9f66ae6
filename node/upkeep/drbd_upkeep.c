#include "node/upkeep/drbd_upkeep.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "actions/coupling/coupling.h"
#include "actions/drbd/drbd_takeover.h"
#include "actions/vm/replicas/replica_users.h"
#include "actions/vm/replicas/vm_replica_steps.h"
#include "node/body_clock.h"
#include "node/journal.h"
#include "node/observe/observe_storage.h"
#include "node/observe/observe_tool.h"
#include "node/rounds.h"
#include "node/runner/engine_body.h"
#include "node/upkeep/state_volumes.h"
#include "node/upkeep/vm_ask.h"
#include "proto/records/facts.h"
#include "proto/text/value.h"

#define ROUND_MS 1000
#define SLICE_MS 50
#define SLICE 8       /* resources in one turn of the event loop */
#define WATCH_RACES 2 /* failures that an old report of the guest or its disk explains */
#define JOBS 8        /* at a time; operations need the hand too */
#define ATTACH_JOBS 2 /* beside those, because a disk that hangs holds its job for good */

static const struct {
	enum program program;
	const char *word, *action;
} tasks[] = {
    [DRBD_TASK_BRING_UP] = {PROGRAM_DRBD_LVM, "bring-up", "bring it up"},
    [DRBD_TASK_PROMOTE] = {PROGRAM_DRBD, "promote", "promote it"},
    [DRBD_TASK_MAP_STACK] = {PROGRAM_DRBD_LVM, "stack-up", "map its partitions"},
    [DRBD_TASK_RESUME] = {PROGRAM_DRBD, "resume", "resume its I/O"},
    [DRBD_TASK_REPORT] = {PROGRAM_DRBD, "report-peer", "mark the other copy as outdated"},
    [DRBD_TASK_CLEAR] = {PROGRAM_DRBD, "clear-peer", "mark the other copy as current"},
    [DRBD_TASK_FORGET_FAILURE] = {PROGRAM_DRBD, "forget-failure", "note that its disk is current"},
    [DRBD_TASK_FAIL_IO] = {PROGRAM_DRBD, "fail-io", "end its frozen I/O"},
    [DRBD_TASK_DEMOTE] = {PROGRAM_DRBD, "demote", "demote it"},
    [DRBD_TASK_UNSHARE] = {PROGRAM_DRBD, "unshare", "forbid two primaries"},
    [DRBD_TASK_RECONNECT] = {PROGRAM_DRBD, "reconnect", "connect it"},
    [DRBD_TASK_DISCONNECT] = {PROGRAM_DRBD, "disconnect", "disconnect it"},
    [DRBD_TASK_THAW] = {PROGRAM_DRBD, "thaw", "restart its frozen I/O"},
    [DRBD_TASK_THAW_PEER] = {PROGRAM_DRBD, "thaw-peer", "restart the other host's frozen I/O"},
    [DRBD_TASK_ATTACH_DISK] = {PROGRAM_DRBD, "attach", "attach its disk"},
    [DRBD_TASK_CANCEL_ATTACHMENT] = {PROGRAM_DRBD, "cancel-attachment", "detach its refused disk"},
    [DRBD_TASK_ATTACH_STATE] = {PROGRAM_VIRT, NULL, "replicate UEFI variables and TPM state"},
    [DRBD_TASK_DETACH_STATE] = {PROGRAM_VIRT, NULL, "save UEFI variables and TPM state"},
    [DRBD_TASK_HOLD_OFF] = {PROGRAM_DRBD, "hold-off", "disconnect its stalled peer"},
    [DRBD_TASK_REWIND] = {PROGRAM_DRBD, "rewind", "end its split brain"},
    [DRBD_TASK_ADJUST] = {PROGRAM_DRBD_LVM, "adjust", "apply its new disk, peer or size"},
    [DRBD_TASK_ANNOUNCE] = {PROGRAM_DRBD, "announce", "tell the other host its generation"},
    [DRBD_TASK_WATCH_GUEST] = {PROGRAM_DRBD, "watch-guest", "control its guest for fast fail-over"},
    [DRBD_TASK_DISCARD] = {PROGRAM_DRBD, "discard", "end the old instance of its guest"},
};

struct job {
	struct tracked *resource; /* NULL: nothing is running */
	enum drbd_task task;
};

struct tracked {
	char name[DRBD_NAME_MAX + 1];
	uint64_t operation; /* tells it from an earlier resource of that name */
	uint64_t round;     /* in which it was last seen */
	struct drbd_progress progress;
	struct job job, attach_job, adjust_job, watch_job, discard_job;
	bool unpausable;     /* by the last `watch-guest` */
	bool discarded;      /* The task repeats until libvirt reports the guest's end. */
	uint64_t bad_sector; /* if progress.unreadable */
	char failure[FACT_DETAIL_MAX + 1]; /* why it was last not brought up or connected */
};

/* One daemon, one thread. */
static struct {
	struct body *body;
	uint64_t round, rounds_with_master;
	uint32_t cursor, jobs, attach_jobs, watch_jobs, count;
	struct replica_users users;
	struct tracked list[2 * DRBD_SLOTS];
} upkeep;

bool drbd_upkeep_run(struct body *body, const struct command_line *command, hand_done *done,
                     void *context)
{
	const struct hand_request request = {
	    .program = command->program,
	    .count = command->word_count,
	    .arguments = command->words,
	    .input = {(const uint8_t *)command->input, command->input_size},
	};
	return !command->overflow && hand_run(body->hand, &request, done, context) != 0;
}

static struct tracked *track(const struct drbd_row *row)
{
	struct tracked *unused = NULL;
	for (uint32_t i = 0; i < upkeep.count; i++) {
		struct tracked *t = &upkeep.list[i];
		if (t->operation == row->operation && strcmp(t->name, row->name) == 0)
			return t;
		if (t->name[0] == '\0')
			unused = t;
	}
	if (unused == NULL && upkeep.count == sizeof upkeep.list / sizeof upkeep.list[0])
		return NULL;
	if (unused == NULL)
		unused = &upkeep.list[upkeep.count++];
	/* No earlier daemon has left anything behind on a resource that was created just now. */
	*unused = (struct tracked){.operation = row->operation,
	                           .progress = {.had_master = upkeep.rounds_with_master > 1}};
	memcpy(unused->name, row->name, sizeof unused->name);
	return unused;
}

static bool may_hang(enum drbd_task task)
{
	return task == DRBD_TASK_ATTACH_DISK || task == DRBD_TASK_ADJUST;
}

static uint32_t *job_count(enum drbd_task task)
{
	if (task == DRBD_TASK_WATCH_GUEST)
		return &upkeep.watch_jobs;
	return may_hang(task) ? &upkeep.attach_jobs : &upkeep.jobs;
}

static struct job *job_for(struct tracked *t, enum drbd_task task)
{
	switch (task) {
	case DRBD_TASK_ATTACH_DISK:
		return &t->attach_job;
	case DRBD_TASK_ADJUST:
		return &t->adjust_job;
	case DRBD_TASK_WATCH_GUEST:
		return &t->watch_job;
	case DRBD_TASK_DISCARD:
		return &t->discard_job;
	default:
		return &t->job;
	}
}

static void note_disk(struct tracked *t, enum drbd_task task, const struct hand_result *result)
{
	char sector[24];
	/* The helper may have left a guest frozen. */
	t->progress.adjust_due |= task == DRBD_TASK_THAW && !tool_well(result);
	if (task != DRBD_TASK_ATTACH_DISK && task != DRBD_TASK_RECONNECT &&
	    task != DRBD_TASK_BRING_UP)
		return;
	bool answered =
	    result->out.size > 0 &&
	    memo_get((const char *)result->out.data, DRBD_UNREADABLE_KEY, sector, sizeof sector);
	bool reported = answered && decimal_parse(sector, INT64_MAX, &t->bad_sector);
	/* The pause between probes does not apply to a connection that fails for another reason. */
	if (answered || tool_well(result) || task == DRBD_TASK_RECONNECT)
		t->progress.unreadable = reported;
	/* The helper may have left the mappings of node/hand/drbd/bad_request.c behind. */
	t->progress.adjust_due |= task == DRBD_TASK_ATTACH_DISK && !tool_well(result) &&
	                          (reported || result->outcome != HAND_EXITED);
}

static bool has_key(const struct hand_result *result, const char *key)
{
	char value[8];
	return result->out.size > 0 &&
	       memo_get((const char *)result->out.data, key, value, sizeof value);
}

static void note_guest(struct tracked *t, enum drbd_task task, const struct hand_result *result)
{
	if (task == DRBD_TASK_BRING_UP && has_key(result, DRBD_FAST_KEY))
		t->progress.watch_due = t->progress.timeouts_due = true;
	if (task == DRBD_TASK_DISCARD && !t->discarded)
		journal_say(
		    LEVEL_warning,
		    "DRBD resource '%s': its guest has failed over to the other host, so the "
		    "instance on this host was discarded with its unfinished writes",
		    t->name);
	if (task == DRBD_TASK_DISCARD || task == DRBD_TASK_DEMOTE)
		t->discarded = task == DRBD_TASK_DISCARD;
}

static void on_done(void *context, const struct hand_result *result)
{
	struct job *job = context;
	struct tracked *t = job->resource;
	instant now = body_clock_monotonic();
	const char *reason =
	    result->error.size > 0 ? (const char *)result->error.data : result->sentence;
	job->resource = NULL;
	--*job_count(job->task);
	note_disk(t, job->task, result);
	if (job->task == DRBD_TASK_WATCH_GUEST && result->outcome == HAND_EXITED)
		t->unpausable = has_key(result, DRBD_UNPAUSABLE_KEY);
	if (tool_well(result)) {
		note_guest(t, job->task, result);
		drbd_task_done(&t->progress, job->task, now);
		return;
	}
	reason = reason == NULL || reason[0] == '\0' ? "the helper did not finish" : reason;
	int length = (int)strcspn(reason, "\n");
	if (t->progress.failures[job->task] ==
	    (job->task == DRBD_TASK_WATCH_GUEST ? WATCH_RACES : 0))
		journal_say(LEVEL_warning,
		            "DRBD resource '%s': cannot %s, and will try again: %.*s", t->name,
		            tasks[job->task].action, length, reason);
	if (job->task == DRBD_TASK_BRING_UP || job->task == DRBD_TASK_RECONNECT ||
	    job->task == DRBD_TASK_ADJUST || job->task == DRBD_TASK_WATCH_GUEST)
		say(t->failure, sizeof t->failure, "%.*s", length, reason);
	drbd_task_failed(&t->progress, job->task, now);
}

const char *drbd_upkeep_failure(const char *resource)
{
	for (uint32_t i = 0; i < upkeep.count; i++) {
		const struct tracked *t = &upkeep.list[i];
		const struct drbd_progress *p = &t->progress;
		bool down = !p->brought_up || p->down_since != 0;
		if (strcmp(t->name, resource) == 0 &&
		    ((down && p->failures[DRBD_TASK_BRING_UP] > 0) ||
		     (p->standalone_since != 0 && p->failures[DRBD_TASK_RECONNECT] > 0 &&
		      !p->unreadable) ||
		     p->failures[DRBD_TASK_ADJUST] > 0 ||
		     p->failures[DRBD_TASK_WATCH_GUEST] > WATCH_RACES))
			return t->failure;
	}
	return NULL;
}

static void add_guest(const struct drbd_situation *s, enum drbd_task task, struct command_line *out)
{
	bool cut_off = drbd_is_cut_off(&s->local) || !s->local.up;
	if (s->fast_guest[0] == '\0')
		return;
	command_word(out, "%s", s->fast_guest);
	if (task == DRBD_TASK_WATCH_GUEST && (cut_off || s->machine_runs))
		command_word(out, cut_off ? "cut-off" : "running");
}

static bool build(const struct engine_view *view, const struct drbd_situation *s,
                  const struct drbd_progress *progress, enum drbd_task task,
                  struct command_line *out)
{
	char socket[PATH_MAX];
	*out = (struct command_line){.program = tasks[task].program};
	if (tasks[task].word == NULL)
		return state_volumes_call(view, s, task == DRBD_TASK_ATTACH_STATE, out);
	command_word(out, "%s", tasks[task].word);
	drbd_call_add(out, s->row, s->side);
	if (task == DRBD_TASK_BRING_UP && realpath(upkeep.body->config.socket, socket) != NULL)
		command_word(out, "%s", socket);
	if (task == DRBD_TASK_RECONNECT &&
	    (drbd_is_reserved(s) || (s->local.connected && !progress->unreadable)))
		command_word(out, "probe");
	else if (task == DRBD_TASK_RECONNECT && s->migrating)
		command_word(out, "shared");
	else if (task == DRBD_TASK_RECONNECT && (s->peer.primary || !s->peer.up))
		command_word(out, "cautious");
	if (task == DRBD_TASK_FORGET_FAILURE && !drbd_is_proven_current(&s->local))
		command_word(out, "ahead");
	if (task == DRBD_TASK_WATCH_GUEST || task == DRBD_TASK_DISCARD)
		add_guest(s, task, out);
	if (task == DRBD_TASK_FAIL_IO && s->placed_elsewhere)
		command_word(out, "idle");
	if (task == DRBD_TASK_THAW && s->peer_unreadable)
		command_word(out, "damaged");
	if (task == DRBD_TASK_ATTACH_DISK && drbd_needs_peer_data(s))
		command_word(out, "%llx", (unsigned long long)s->peer_bitmap_generation);
	else if (task == DRBD_TASK_ATTACH_DISK && s->migrating && !s->placed_elsewhere)
		command_word(out, "own-guest");
	else if (task == DRBD_TASK_ATTACH_DISK && progress->disk_refused)
		command_word(out, "refused");
	return true;
}

static void request(const struct engine_view *view, const struct drbd_situation *s,
                    enum drbd_task task)
{
	const struct drbd_row *row = s->row;
	struct arguments arguments = {0};
	struct engine_member peer;
	char title[DRBD_TITLE_SIZE];
	drbd_title(row, title);
	if (task == DRBD_TASK_FINISH_REMOVAL) {
		arguments_add(&arguments, "volume", title);
		vm_ask_operation(upkeep.body, "volume", "remove", &arguments, SECOND);
	} else if (task == DRBD_TASK_COMPARE_ENDS) {
		arguments_add(&arguments, "name",
		              row->kind == DRBD_PER_DISK && s->differing == 0 ? row->storage
		                                                              : title);
		arguments_add(&arguments, "end", "yes");
		vm_ask_operation(upkeep.body, "drbd", "verify", &arguments, SECOND);
	} else if (drbd_member(view, row, 1 - s->side, &peer)) {
		arguments_add(&arguments, "name", title);
		arguments_add(&arguments, "node", peer.name);
		arguments_add(&arguments, "with", peer.name);
		arguments_add(&arguments, "missing", "yes");
		vm_ask_operation(upkeep.body, "drbd", "replace", &arguments, SECOND);
	}
}

static void tend(const struct engine_view *view, const struct drbd_row *row, bool has_master)
{
	static struct command_line command; /* too large for the stack */
	struct tracked *t = track(row);
	if (t == NULL)
		return;
	t->round = upkeep.round;
	bool busy = t->job.resource != NULL || t->discard_job.resource != NULL;
	if (busy && t->progress.watched == 0)
		return;
	struct drbd_situation s = replica_situation(view, &upkeep.users, row);
	s.now = body_clock_monotonic();
	s.has_master = has_master;
	s.locked |= upkeep.body->vm_alone != NULL; /* that start is no operation */
	if (s.holds_state)
		state_volumes_watch();
	struct drbd_watch *watch = storage_watch_of_drbd(upkeep.body->storage);
	const struct drbd_resource *seen = drbd_watch_resource(watch, row->name);
	s.flow = drbd_flow_of(seen);
	enum drbd_task task = drbd_next_task(&s, &t->progress);
	if (busy && task != DRBD_TASK_WATCH_GUEST && task != DRBD_TASK_DISCARD)
		return; /* A fast guest's pause must not wait for a helper that hangs. */
	const struct drbd_trouble trouble = {
	    .stalled = t->progress.stall.stalled,
	    .unreadable = t->progress.unreadable,
	    .sector = t->progress.unreadable ? t->bad_sector : 0,
	    .write_failed = seen != NULL && seen->trouble.write_failed,
	    .unpausable =
		t->unpausable && t->progress.failures[DRBD_TASK_WATCH_GUEST] > WATCH_RACES,
	};
	if (seen != NULL)
		drbd_watch_set_trouble(watch, row->name, &trouble);
	if (task >= DRBD_TASK_BUILD_PEER) {
		request(view, &s, task);
		drbd_task_failed(&t->progress, task, s.now); /* unless the row changes */
		return;
	}
	struct job *job = job_for(t, task);
	if (task == DRBD_TASK_NONE || *job_count(task) == (may_hang(task) ? ATTACH_JOBS : JOBS) ||
	    !build(view, &s, &t->progress, task, &command) ||
	    !drbd_upkeep_run(upkeep.body, &command, on_done, job))
		return;
	*job = (struct job){t, task};
	++*job_count(task);
	drbd_task_begun(&t->progress, task);
}

static void on_dropped(void *context, const struct hand_result *result)
{
}

/* `drbd use-copy` has returned to the copy that this host's was to replace. */
static void retire_if_abandoned(const struct engine_view *view, node_id self, struct drbd_row row)
{
	static struct command_line command; /* too large for the stack */
	if (row.retired.node == 0 || view_known_as(view, row.retired.node) != self ||
	    row.retired.outdated != 0)
		return;
	row.copies[row.retired_side] = row.retired;
	command = (struct command_line){.program = PROGRAM_DRBD};
	command_word(&command, "retire");
	drbd_call_add(&command, &row, (int)row.retired_side);
	drbd_upkeep_run(upkeep.body, &command, on_dropped, NULL);
}

/* A round can miss a row while the table changes, so the row is looked up again. */
static void untrack_if_gone(const struct engine_view *view, node_id self, struct tracked *t)
{
	struct drbd_row row;
	if (t->name[0] == '\0' || t->job.resource != NULL || t->attach_job.resource != NULL ||
	    t->adjust_job.resource != NULL || t->watch_job.resource != NULL ||
	    t->discard_job.resource != NULL || t->round == upkeep.round)
		return;
	bool recorded = drbd_find(view, t->name, &row, NULL);
	bool managed = recorded && drbd_side_of(view, &row, self) >= 0;
	if (recorded && !managed)
		retire_if_abandoned(view, self, row);
	const char *const words[] = {"drop-note", t->name};
	const struct hand_request request = {
	    .program = PROGRAM_DRBD, .count = 2, .arguments = words};
	if (!managed)
		hand_run(upkeep.body->hand, &request, on_dropped, NULL);
	if (!managed || row.operation != t->operation)
		t->name[0] = '\0';
}

static uint32_t look(void *context)
{
	struct body *body = context;
	node_id self = node_key_id(&body->keys.public_key);
	struct drbd_row row;
	struct now now;
	uint32_t tended = 0;
	body_clock_read(&now);
	const struct engine_view *view = engine_body_view(body->engine, &now);
	bool has_master = coupling_ledger_current(body->gossip, &now);
	while (drbd_next(view, &upkeep.cursor, &row, NULL)) {
		if (drbd_side_of(view, &row, self) < 0)
			continue;
		if (tended == 0)
			replica_users_find(view, self, &upkeep.users);
		tend(view, &row, has_master);
		if (++tended == SLICE)
			return SLICE_MS;
	}
	for (uint32_t i = 0; i < upkeep.count; i++)
		untrack_if_gone(view, self, &upkeep.list[i]);
	upkeep.cursor = 0;
	upkeep.round++;
	upkeep.rounds_with_master += has_master;
	if (upkeep.count > 0 && has_master)
		state_volumes_create_missing(view, self);
	if (upkeep.users.to_cancel != 0)
		vm_ask_cancel(body, upkeep.users.to_cancel,
		              "essaimd, because the target's DRBD copy is outdated");
	upkeep.users.to_cancel = 0;
	return ROUND_MS;
}

bool drbd_upkeep_start(struct body *body)
{
	upkeep.body = body;
	state_volumes_start(body);
	return body->config.observe == OBSERVE_NO ||
	       rounds_join(body->rounds, ROUND_MS, look, body);
}
