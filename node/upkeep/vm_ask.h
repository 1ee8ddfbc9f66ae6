/*
 * vm_ask.h: operations that a daemon asks for by itself, for the sake of virtual machines. Nobody waits for the answer.
 */
#ifndef ESSAIM_VM_ASK_H
#define ESSAIM_VM_ASK_H

#include "node/body.h"

/* `vm VERB NAME`, and --on `on` if that is not NULL ("": on the host that can take it best), in the name of `who`; given up after `patience`. */
void vm_ask(struct body *body, const char *who, const char *verb, const char *name, const char *on, duration patience);
/* `node declare-dead NAME --fence`, by this node's own fence. */
void vm_ask_fence(struct body *body, const char *who, const char *node, duration patience);
/* `node carry`: rows that name a node by an id that it had before (actions/vm/rekeyed_rows.h). */
void vm_ask_carry(struct body *body, duration patience);
/* `node back`: this node has the row that declared it dead, in that version. */
void vm_ask_back(struct body *body, uint64_t seen, duration patience);

#endif
