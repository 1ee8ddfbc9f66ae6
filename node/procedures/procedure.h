/*
 * procedure.h: a command that needs answers from hosts or the master before its operation can
 * start.
 *
 *     client --request--> daemon --thread--> requests to the daemon's own socket --> one operation
 *
 * A procedure is sequential code in a thread of its own. It shares no memory with the event loop.
 *
 * Invariants
 *   1. A procedure that makes several changes hands them to the master as one workflow. Only below
 *      WORKFLOW_LEVEL does it run them itself.
 *   2. If its client goes away, it stops, unless it has changed something.
 *   3. Its requests are audited under the name of its client.
 */
#ifndef ESSAIM_PROCEDURE_H
#define ESSAIM_PROCEDURE_H

#include <stdint.h>

#include "node/commands/commands.h"
#include "node/commands/fail.h"
#include "node/commands/json.h"

#define PROCEDURES_MAX 32

struct procedure {
	const struct command_row *command;
	json_t *args;
	json_t *result;         /* set by a procedure that returns CODE_DONE */
	struct failure failure; /* and this by any other */
	uint32_t level;         /* of the cluster, when it began */
	enum access_role role;  /* of its requests */
	bool has_changed, hands_over;
	char who[64], socket[108];
	int timeout_ms;
	int to_client;
};

/* ---- in the event loop ---- */

struct procedure_link;

void procedure_start(struct client *client, const struct command_row *command, const json_t *args);
/* Its client has gone. May be NULL. */
void procedure_link_free(struct procedure_link *link);

/* ---- in the thread. All return an exit code. The caller owns *out, which may be NULL. ---- */

/* A request that changes nothing. Takes `args`. */
int procedure_ask(struct procedure *p, const char *verb, json_t *args, json_t **out,
                  struct failure *f);
int procedure_change(struct procedure *p, const char *verb, json_t *args, json_t **out,
                     struct failure *f);
/* A dry run of a verb of the engine. `args` is as for operation_request, and is borrowed. */
int procedure_plan(struct procedure *p, const char *noun, const char *verb, const json_t *args,
                   json_t **out, struct failure *f);
/* Starts that verb with the command's dry_run, and makes the answer the result. Takes `args`. */
int procedure_finish(struct procedure *p, const char *verb, json_t *args);
/* Waits for the end of an operation, also through a change of master. */
int procedure_wait(struct procedure *p, json_int_t operation, json_t **out, struct failure *f);
void procedure_progress(struct procedure *p, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* A line for the user's standard error. */
void procedure_notice(struct procedure *p, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* When the procedure returns this, the row's handler gets p->args and answers the client. */
int procedure_hand_over(struct procedure *p);
/* Fills p->failure. `hint` may be NULL. */
int procedure_refuse(struct procedure *p, enum error_code code, const char *why, const char *hint);

/* ---- workflow_start.c ---- */

/* A child for actions/engine/workflow.h. Takes `args`, which is as for operation_request. */
json_t *workflow_child(const char *title, const char *noun, const char *verb, json_t *args);
/* Runs the children as this command's operation, which has the arguments `args`. Takes both. */
int workflow_start(struct procedure *p, const char *subject, json_t *args, json_t *children);
/* Makes the texts of the dry runs in `plans` the result. */
int workflow_describe(struct procedure *p, const json_t *plans);
/* Appends the answer of a dry run to `plans`, unless it is there already. */
int workflow_plan_child(struct procedure *p, const json_t *child, json_t *plans, struct failure *f);

/* Resolves the networks and the node "auto", then runs `create`, which also serves dry runs. */
int procedure_on_chosen_node(struct procedure *p, int (*create)(struct procedure *));

/* Below VM_SYNC_LEVEL: waits for the result's operation, and records what libvirt has added. */
int vm_keep_defined(struct procedure *p, int code, const char *name);

int procedure_repository_add(struct procedure *p);
int procedure_repository_password(struct procedure *p);
int procedure_backup_files(struct procedure *p);
int procedure_backup_list(struct procedure *p);
int procedure_backup_run(struct procedure *p);
int procedure_backup_adopt(struct procedure *p);
int procedure_backup_restore(struct procedure *p);
int procedure_node_evacuate(struct procedure *p);
int procedure_node_restore(struct procedure *p);
int procedure_vm_adopt(struct procedure *p);
int procedure_vm_undefine(struct procedure *p);
int procedure_vm_create(struct procedure *p);
int procedure_ct_create(struct procedure *p);
int procedure_vm_clone(struct procedure *p);
int procedure_vm_import(struct procedure *p);
int procedure_vm_many(struct procedure *p);
int procedure_volume_download(struct procedure *p);
int procedure_volume_upload(struct procedure *p);
int procedure_vm_define(struct procedure *p);
int procedure_vm_set(struct procedure *p);
int procedure_vm_start(struct procedure *p);
int procedure_vm_stop(struct procedure *p);
int procedure_vm_why(struct procedure *p);
int procedure_drbd_recover(struct procedure *p);

#endif
