/*
 * attachment_change.h: the part of `vm attach` and `vm detach` for a folder or device of the host.
 *
 * Their steps then run the drivers' command `pass UUID attach|detach|plug|unplug JSON`, with the
 * attachment_json in the memo. Each can be repeated. The first two print the guest, and the others
 * print a reason if the running guest stays as it is.
 */
#ifndef ESSAIM_ATTACHMENT_CHANGE_H
#define ESSAIM_ATTACHMENT_CHANGE_H

#include "actions/vm/vm_steps.h"

#define ATTACHMENT_MEMO "attachment"

/* 0 or -errno; 1 if the request is about another kind of device. */
int attachment_change_plan(const struct plan_context *context, const struct vm_place *place,
                           struct operation_plan *out, struct step_why *why);
bool attachment_is_changed(const char *memo);
bool attachment_change_call(CONTEXT, const char *word, struct command_line *out);
void attachment_change_outcome(CONTEXT, struct step_why *why);

bool guest_has_attachments(CONTEXT);
/* As vm_shutdown, but the host refuses if an attachment would prevent the next start. */
BUILD(vm_shutdown_for_restart);
/* Makes that check in a dry run. 0 or -errno. */
int attachments_rehearse_restart(const struct plan_context *context, const struct vm_row *row,
                                 struct step_why *why);

#endif
