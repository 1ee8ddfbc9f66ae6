/*
 * rekeyed.h: after a node changed its key the master has its rows carried to the id that it has now.
 *
 *     somebody's id has a successor, and this node is master --any row names the old one--> `node carry` --> looked at again
 *                                                            \--none does--> not until the ledger has gone on
 *
 * Asked by the master, not by that node: it may be off by now, and its machines have to be started elsewhere.
 */
#ifndef ESSAIM_REKEYED_H
#define ESSAIM_REKEYED_H

#include "node/body.h"

struct rekeyed;

/* NULL: no memory. */
struct rekeyed *rekeyed_create(struct body *body);
void rekeyed_destroy(struct rekeyed *rekeyed);

#endif
