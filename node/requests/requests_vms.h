/*
 * requests_vms.h: what the requests about virtual machines share.
 */
#ifndef ESSAIM_REQUESTS_VMS_H
#define ESSAIM_REQUESTS_VMS_H

#include "node/control/control_client.h"

#define VM_CD_GAPS_LEVEL 7 /* An older host would look for a file called "none". */
#define VM_CDS_MAX 4       /* of one command; a SATA controller has six ports */
#define VM_NEW_CARDS_MAX 8 /* of `vm create` */

/* Asks a node's helper for XML, and answers with c->kept and that "definition". */
void vm_ask_definition(struct client *c, const char *node, const char *const *words,
                       uint32_t count);

/* The row of `vm show` for the argument "name". The caller owns it. NULL: the client was refused.
 */
json_t *vm_take_machine(struct client *c, const json_t *args);
/* Checks the name of a new machine. False: the client was refused. */
bool vm_take_name(struct client *c, const char *name, const char *help);
/*
 * Appends the machine's cloud-init disk to `devices`, and sets "seed" and "seed_path" in `result`.
 * `storage` may be followed by "/NAME". False: the client was refused.
 */
bool vm_take_seed(struct client *c, const char *storage, const char *name, json_t *devices,
                  json_t *result);

/* Reads --memory and --cpus, 0 if not given. False: the client was refused. */
bool vm_take_sizes(struct client *c, const json_t *args, const char *help, uint64_t *out_memory,
                   uint32_t *out_cpus);

/* Appends the path of each --iso to `out`; "none" alone has none. With `gaps`, "none" among
 * others stays, for an empty drive. False: the client was refused. */
bool vm_take_isos(struct client *c, const json_t *args, bool gaps, json_t *out);

/*
 * Answers `vm adopt` if it names no machine, or one whose node has left. False: it names another.
 *   without a name: {"orphans": [NAME...], "unseen": [NAME...]}, on that node and on none
 *   with a name:    {"name", "node", "former": ID, "volumes": [{"volume", "required"}...]}
 */
bool vm_answer_orphans(struct client *c, const json_t *args);

#endif
