/*
 * lvm_parser.h: parses an LVM report in a thread. Building the JSON tree of a thousand volumes
 * takes tens of milliseconds, which is too long for the event loop.
 *
 * Invariants
 *   1. One report is parsed at a time. The thread exists only for that time.
 *   2. The caller leaves the report, the warnings and `out_seen` alone until `done` is called.
 *   3. `done` is called from the event loop, and never after lvm_parser_destroy.
 */
#ifndef ESSAIM_LVM_PARSER_H
#define ESSAIM_LVM_PARSER_H

#include <event2/event.h>

#include "proto/records/inventory.h"

struct lvm_parser;

/* `status` is the result of lvm_report_parse. */
typedef void lvm_parser_done(void *context, int status);

struct lvm_parser *lvm_parser_create(struct event_base *base, lvm_parser_done *done, void *context);
/* Waits for a running thread. */
void lvm_parser_destroy(struct lvm_parser *parser);

bool lvm_parser_busy(const struct lvm_parser *parser);
/* Returns false if no thread could be started; `done` is then not called. */
bool lvm_parser_start(struct lvm_parser *parser, struct bytes report, struct bytes warnings,
                      struct lvm_seen *out_seen);

#endif
