/*
 * confirm.h: `vm confirm` and `volume confirm` delete the sources that migrations have kept.
 *
 * The memo maps the tag of each chosen record to "due" or "gone". `observe` names the record whose
 * successor (kept_successor.h) the first target must see before anything is deleted.
 */
#ifndef ESSAIM_CONFIRM_H
#define ESSAIM_CONFIRM_H

#include "actions/vm/history/kept_successor.h"

/* ---- confirm.c: for the plan and the steps ---- */

/* The memo's key for the disks of a record that other states need, as bits. */
const char *confirm_spared_key(const struct disk_list *kept);
/* The memo's key for the host that stands in for the record's own. */
const char *confirm_stand_in_key(const struct disk_list *kept);
void confirm_leave_out(struct disk_list *kept, uint64_t disks);
/* The workflow removes replaced volumes after this child, and relies on its checks. */
bool confirm_releases_volumes(const struct disk_list *kept, const struct arguments *arguments);
/* Always fills `out`. False for a deleted machine, whose disks nothing replaces. */
bool confirm_find_replacement(const struct engine_view *view, const struct disk_list *kept,
                              struct kept_successor *out);
enum step_verdict confirm_refuse_unobserved(const struct disk_list *kept,
                                            const struct kept_successor *successor,
                                            const char *reason, struct step_why *why);

/* ---- confirm_plan.c ---- */

int confirm_plan_volume(const struct plan_context *context, struct operation_plan *out,
                        struct step_why *why);
int confirm_plan_vm(const struct plan_context *context, struct operation_plan *out,
                    struct step_why *why);

#endif
