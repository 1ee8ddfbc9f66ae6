/*
 * views_engine.h: operations, the audit and jobs as this node's ledger has them; nothing is asked of the
 * master. And how far an operation is, if it runs here.
 */
#ifndef ESSAIM_VIEWS_ENGINE_H
#define ESSAIM_VIEWS_ENGINE_H

#include <jansson.h>

#include "gossip/gossip.h"
#include "proto/records/registry.h"

/* "1f3c…-7-12": as in JSON. `out` holds 64. */
void views_operation_id(const struct request_id *id, char out[64]);

/* The last `most` audit rows of the engine, by number: a list of objects; caller frees. */
json_t *views_operations_asked(const struct gossip *g, size_t most);

/* "volume create" of that number, or "operation 12" if it is not known here. */
void views_operation_name(const struct gossip *g, uint64_t number, char *out, size_t size);

/* What is recorded of it; false: nothing. Until the next call of any of these. */
bool views_audit_row(const struct gossip *g, uint64_t number, struct registry_row *out);
/* `key` is one of views_registry. */
bool views_job_row(const struct gossip *g, struct bytes key, struct job_row *out);

/* The open operation that holds this lock, as `op show` has it; NULL: none does. */
json_t *views_holder(const struct gossip *g, const char *lock);
/* The last operation that has ended and was about "NOUN … NAME", as `audit` has it; NULL: none is remembered. */
json_t *views_last(const struct gossip *g, const char *noun, const char *name);

#endif
