/*
 * vm_ask.h: operations that a daemon asks for by itself, for the sake of virtual machines. Nobody waits for the answer.
 */
#ifndef ESSAIM_VM_ASK_H
#define ESSAIM_VM_ASK_H

#include "actions/coupling/ha.h"
#include "node/body.h"

/* Gives the protocol core whatever the last step of `ha` wants. */
void vm_ask_ha(struct body *body, struct ha *ha);
void vm_ask_operation(struct body *body, const char *noun, const char *verb, const struct arguments *arguments, duration patience);
void vm_ask_cancel(struct body *body, uint64_t operation, const char *who);
/* `node carry`: rows that name a node by an id that it had before (actions/vm/rekeyed_rows.h). */
void vm_ask_carry(struct body *body, duration patience);

#endif
