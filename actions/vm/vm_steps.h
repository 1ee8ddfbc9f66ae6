/*
 * vm_steps.h: what the steps of the machines' verbs do (verb_vm.c puts them in order), by the words of driver.h.
 * Machines are known by the uuid in the memo, never by their name.
 */
#ifndef ESSAIM_VM_STEPS_H
#define ESSAIM_VM_STEPS_H

#include "actions/vm/driver.h"
#include "actions/vm/vm_plan.h"

#define CONTEXT const struct step_context *context
#define CHECK(name) enum step_verdict name(CONTEXT, struct step_why *why)
#define BUILD(name) bool name(CONTEXT, struct command_line *out, struct step_why *why)
#define JUDGE(name) enum step_verdict name(CONTEXT, const struct command_result *result, struct step_why *why)

CHECK(vm_may_start);    /* vm_ready.c: placed here, and its storages are seen to be there; waits for that */
CHECK(vm_guarded);      /* placed here, and stopped as soon as no master permits it */
CHECK(vm_placed_here);  /* by this node's own ledger, and with that uuid; else it is never started. Waits for a ledger that is behind */

CHECK(vm_will_arrive);  /* a start elsewhere, before its old host is asked for anything */
BUILD(vm_accepted);     /* could its definition be started here? */
CHECK(vm_leaves);       /* a start elsewhere: skips all but the host that is asked; waits until its ledger has the operation */
CHECK(vm_is_asked);     /* the same, if it is to be shut down first; */
CHECK(vm_was_alive);    /* ... and runs; */
CHECK(vm_obeyed);       /* ... waits for its guest */
CHECK(vm_arrives);      /* skips a start where it is placed */
CHECK(vm_stays);        /* skips a start elsewhere */
CHECK(vm_is_new);       /* skips one that libvirt had */

BUILD(vm_show);
JUDGE(vm_looked);       /* memo state=, "none" if libvirt has none; auto=yes */
JUDGE(vm_did);          /* a change: done, certainly not done, or who knows */

CHECK(vm_gets_uuid);    /* one whose definition has none */
CHECK(vm_undefined);    /* skips what libvirt has */
CHECK(vm_defined);      /* skips what it has not */
BUILD(vm_define_kept);  /* by the ledger's definition */
BUILD(vm_define_given); /* by the operation's blob */
JUDGE(vm_is_made);      /* probes; it was not there before this operation */
BUILD(vm_forget);
JUDGE(vm_forgotten);    /* as vm_did; libvirt says that it has none now */
JUDGE(vm_is_gone);
CHECK(vm_starts_itself);
BUILD(vm_make_manual);
JUDGE(vm_is_manual);
BUILD(vm_make_automatic);

CHECK(vm_alive);        /* skips what is off */
CHECK(vm_hears);        /* the same; refuses what is paused, as its guest would not hear its power button */
/* libvirt can keep the process of a crashed guest. `vm stop` and `vm shutdown` end it. */
CHECK(vm_alive_or_crashed);
CHECK(vm_hears_or_crashed);
BUILD(vm_shutdown_or_stop);
CHECK(vm_must_be_off);
CHECK(vm_must_run);
CHECK(vm_runs);         /* pause: skips what is paused, refuses what is off */
CHECK(vm_is_paused);    /* resume: skips what runs, refuses what is off */
CHECK(vm_went_off);     /* waits for the guest */
BUILD(vm_start);
JUDGE(vm_started);      /* as vm_did; that libvirt has none is no failure: memo state=none */
CHECK(vm_was_missing);
CHECK(vm_was_held);     /* libvirt went away while it started it, and had not let it run yet */
BUILD(vm_shutdown);
JUDGE(vm_was_asked);    /* as vm_did; memo again=: when it is to be asked again */
BUILD(vm_stop);
BUILD(vm_reboot);
BUILD(vm_reset);
BUILD(vm_pause);
BUILD(vm_resume);
JUDGE(vm_has_started);  /* memo held=yes: it is there, and does not run */
JUDGE(vm_is_off);
JUDGE(vm_has_paused);
JUDGE(vm_has_resumed);

BUILD(vm_rename);       /* to the memo's new=; not while it runs */
BUILD(vm_rename_back);
JUDGE(vm_is_renamed);

/* ---- steps that several verbs have ---- */

#define LOOK {.name = "read the machine's state", .act = {vm_show, vm_looked}, .repeatable = true, .harmless = true, .cancellable = true}
#define PLACED {.name = "check that it is placed here", .check = vm_placed_here, .harmless = true}
#define CHANGE(title, when, how, probe_is) \
	{.name = title, .check = when, .act = {how, vm_did}, .probe = {vm_show, probe_is}, .timeout = CHANGING}
#define VM_FORGET_ON(host) \
	{.name = "remove its definition from a former host", .where = (host), .act = {vm_forget, vm_forgotten}, .timeout = CHANGING, \
	 .repeatable = true, .harmless = true, .cancellable = true, .optional = true}
#define VM_MEMO_WENT_OFF "off" /* "yes" or "no", once a move has waited for its guest */
#define CHANGING (2 * 60 * SECOND)
#define OBEYING (3 * 60 * SECOND) /* a guest that shuts down */

/*
 * A guest that boots does not hear its power button, and while an operation waits for it nobody else can press that: so it is
 * pressed again. `obeyed`: vm_went_off, or in a start elsewhere vm_obeyed.
 * `at_once`: a cancel ends the wait. A move waits on, since it can start the guest again only once that is off.
 */
#define ASK_AGAIN(obeyed, at_once) \
	{.name = "wait for the guest to shut down", .check = obeyed##_soon, .harmless = true, .cancellable = (at_once), .timeout = OBEYING}, \
	{.name = "ask the guest again to shut down", .check = obeyed##_not, .act = {vm_shutdown, vm_was_asked_again}, .repeatable = true, .harmless = true}
CHECK(vm_went_off_soon);
CHECK(vm_obeyed_soon);
CHECK(vm_went_off_not);
CHECK(vm_obeyed_not);
JUDGE(vm_was_asked_again);
/* For the undo of a shutdown: as vm_did, with a warning if a machine may still obey. */
JUDGE(vm_runs_again);

/* Adds the targets for VM_FORGET_ON(1) to (3). */
void vm_add_former_hosts(const struct engine_view *view, const struct vm_row *row, struct operation_plan *plan);
/* Adds to the plan's text each unreachable host that keeps a definition of the guest. */
void vm_name_silent_hosts(const struct engine_view *view, const struct vm_row *row, struct operation_plan *plan);
/* The row of one that was defined by the operation's own definition: verb_vm.c. */
bool vm_defined_rows(const struct step_context *context, enum operation_state state, struct verb_changes *out,
                     struct step_why *why);

/* Has this node's ledger the operation as far as it was sent here, with all that was committed before? */
bool vm_ledger_follows(CONTEXT);

/* The row as it is now, until the next call; NULL, and why: somebody took it away meanwhile. */
struct vm_row *vm_row_now(CONTEXT, uint64_t *version, struct step_why *why);
/* WORD UUID, for the machine in the memo. */
bool vm_ask_driver(CONTEXT, const char *word, struct command_line *out);
/* The uuid in the memo. */
bool vm_memo_uuid(CONTEXT, struct vm_uuid *out);
/* The definition that the operation brought, with a uuid in it; 0: there is none, or it does not fit. */
size_t vm_given_definition(CONTEXT, struct vm_definition *read, char *out, size_t room);

#endif
