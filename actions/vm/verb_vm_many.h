/*
 * verb_vm_many.h: the power verbs and `vm migrate` for several machines. The master lists them when
 * it plans the request, so a job with a tag finds the machines that have it at that time. They are
 * the children of a workflow, which goes on after a failure.
 *
 * Before a shutdown waits for one guest, `vm signal` presses the power button of the others that
 * have the same order.
 */
#ifndef ESSAIM_VERB_VM_MANY_H
#define ESSAIM_VERB_VM_MANY_H

#include <jansson.h>

#include "actions/engine/verb.h"

/* From this level on, the request's blob can be a JSON array of further names. */
#define VM_MANY_BLOB_LEVEL 7

/* They replace the required argument "name". */
#define VM_MANY_ARGUMENTS                                                                          \
	{"name", ARGUMENT_GUEST, false, "the machine"},                                            \
	    {"more", ARGUMENT_GUEST, false, "another machine; can be repeated"},                   \
	    {"tag", ARGUMENT_TEXT, false, "all machines with this tag"}

/* The table of verbs lists these variants before any other of their verb. */
extern const struct verb verb_many_start, verb_many_shutdown, verb_many_stop, verb_many_reboot,
    verb_many_reset, verb_many_pause, verb_many_resume, verb_many_migrate;
extern const struct verb verb_vm_signal;

/* False if the arguments name exactly one machine. Inline, so that helpers link no verbs. */
static inline bool vm_many_named(const struct arguments *arguments)
{
	return arguments_get(arguments, "name") == NULL ||
	       arguments_get(arguments, "more") != NULL || arguments_get(arguments, "tag") != NULL;
}

/* For a variant of another noun. A finisher may take options from the children, and returns a last
 * child or NULL. */
typedef json_t *vm_many_finisher(const struct engine_view *view, json_t *options);
bool vm_many_applies(const struct plan_context *context);
int vm_many_plan(const struct plan_context *context, vm_many_finisher *finisher,
                 struct operation_plan *out, struct step_why *why);
enum step_verdict vm_many_check(const struct step_context *context,
                                const struct engine_request *child, struct step_why *why);

struct vm_row;

/* Does it have the tag no-backup? `backup run --all` then leaves it out. */
bool backup_is_waived(const struct vm_row *guest);

#endif
