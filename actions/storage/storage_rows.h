/*
 * storage_rows.h: the ledger's storages, as verbs look at them; and from a command's words to a row.
 */
#ifndef ESSAIM_STORAGE_ROWS_H
#define ESSAIM_STORAGE_ROWS_H

#include "actions/storage/drivers/driver.h"

/* False: there is none of that name. `version` may be NULL. */
bool storage_find(const struct engine_view *view, const char *name, struct storage_row *out,
                  uint64_t *version);
/* Walks them; start with *cursor = 0. */
bool storage_next(const struct engine_view *view, uint32_t *cursor, struct storage_row *out);

/* From the arguments of `storage add`, without its id. 0, or -errno with why not. */
int storage_row_from(const struct engine_view *view, const struct arguments *arguments,
                     struct storage_row *out, struct step_why *why);
/* "a,b" or "all" into the row. 0, or -errno. */
int storage_take_nodes(const struct engine_view *view, const char *list, struct storage_row *out,
                       struct step_why *why);
/* Are its name and its place free, and is there room for one more? 0, or -errno. */
int storage_may_add(const struct engine_view *view, const struct storage_row *row, struct step_why *why);
/* Do two storages claim the same place on one node? */
bool storage_same_place(const struct storage_row *a, const struct storage_row *b);

/* ---- type drbd (drivers/drbd.c); each returns 0, or -errno with the reason ---- */

/* Fills a zeroed row, except for its name, from the arguments nodes, on, network and port. */
int storage_take_mirror(const struct engine_view *view, const struct arguments *arguments,
                        struct storage_row *out, struct step_why *why);
/* Checks the wire version, the two nodes and the storage below. */
int storage_mirror_check(const struct engine_view *view, const struct storage_row *row, struct step_why *why);
/* Can the storage `name` hold DRBD's backing volumes on that node? */
int storage_holds_copies(const struct engine_view *view, const char *name, node_id node, struct step_why *why);
/* May the storage `name` become `changed` (NULL: be removed), given the drbd storages on top of it? */
int storage_mirrors_allow(const struct engine_view *view, const char *name, const struct storage_row *changed,
                          struct step_why *why);

/* ---- verb_storage_access.c; an int is 0, or -errno with the reason ---- */

/* Takes --monitors and the key, which may be empty. */
int storage_take_access(const struct arguments *arguments, struct bytes key, struct storage_row *row, struct step_why *why);
/* If one of them is given, selects the verb's revised steps and a host for them. */
/* Refuses to take a storage on the network away from the host of a guest that uses it. */
int storage_check_clients(const struct engine_view *view, const struct storage_row *row, struct step_why *why);
int storage_plan_access(const struct plan_context *context, const struct storage_row *row, struct operation_plan *out,
                        struct step_why *why);
struct bytes storage_given_key(const struct step_context *context);
extern const struct verb_step storage_access_step;

/* One change of a storage's row; false: no room. `row` NULL: it is deleted. */
bool storage_change(struct verb_changes *changes, const char *name, const struct storage_row *row,
                    uint64_t expected);

/* Steps that find and make the marker of a shared folder (storage_mark.c), and what they need said. */
#define STORAGE_MARK_STEPS 2
extern const struct verb_step storage_mark_steps[STORAGE_MARK_STEPS];
/* The node that marks: one of the storage's that answers, best `from` itself. 0: none does. */
node_id storage_marker_node(const struct engine_view *view, const struct storage_row *row, node_id from);
/* The id that the steps found or made. */
void storage_marked_id(const struct step_context *context, struct storage_id *out);
/* What the plan tells the steps; without it there is nothing to mark. False: it does not fit. */
bool storage_mark_memo(char memo[OPERATION_MEMO_MAX + 1], const struct storage_row *row, bool adopt);
/* Sets the replication network. NULL and "cluster" stand for the hosts' cluster addresses. */
int storage_take_network(const char *network, struct storage_row *out, struct step_why *why);

#endif
