#include "simulator/checks/orders.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

void orders_init(struct orders *o, uint32_t nodes)
{
	*o = (struct orders){nodes, calloc(nodes, sizeof(*o->list))};
	assert(o->list);
}

void orders_finish(struct orders *o)
{
	free(o->list);
	*o = (struct orders){0};
}

static struct order *taken(struct orders_of_node *n, uint64_t operation)
{
	for (uint32_t i = 0; i < ORDERS_KEPT; i++)
		if (n->taken[i].epoch && n->taken[i].operation == operation)
			return &n->taken[i];
	return NULL;
}

void orders_taken(struct orders *o, struct violations *v, instant at, uint32_t node,
                  uint64_t operation, uint64_t epoch)
{
	struct orders_of_node *n = &o->list[node];
	struct order *order = taken(n, operation);
	if (order && order->epoch == epoch)
		return;
	if (epoch < n->highest)
		violation_add(v, at, "orders",
		              "node %u takes an order of epoch %" PRIu64 " after it acted on one of epoch %" PRIu64,
		              node, epoch, n->highest);
	if (!order)
		order = &n->taken[n->next++ % ORDERS_KEPT];
	*order = (struct order){operation, epoch};
}

void orders_acted(struct orders *o, uint32_t node, uint64_t operation)
{
	struct orders_of_node *n = &o->list[node];
	const struct order *order = taken(n, operation);
	if (order && order->epoch > n->highest)
		n->highest = order->epoch;
}

void orders_given(struct orders *o, uint32_t node, uint64_t epoch)
{
	if (epoch < o->list[node].highest)
		o->list[node].stale = epoch;
}

void orders_refused(struct orders *o, uint32_t node)
{
	o->list[node].stale = 0;
}

void orders_seen(struct orders *o, struct violations *v, instant at, uint32_t node)
{
	struct orders_of_node *n = &o->list[node];
	if (n->stale)
		violation_add(v, at, "orders",
		              "node %u obeys an order of epoch %" PRIu64 " after it acted on one of epoch %" PRIu64,
		              node, n->stale, n->highest);
	n->stale = 0;
}

void orders_ended(struct orders *o, uint32_t node)
{
	o->list[node].stale = 0;
	memset(o->list[node].taken, 0, sizeof(o->list[node].taken));
}

void orders_forget(struct orders *o, uint32_t node)
{
	memset(&o->list[node], 0, sizeof(o->list[node]));
}
