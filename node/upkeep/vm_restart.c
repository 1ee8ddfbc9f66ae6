#include "node/upkeep/vm_restart.h"

#include <stdlib.h>

#include "node/body_clock.h"
#include "node/runner/engine_body.h"
#include "node/rounds.h"
#include "node/upkeep/vm_ask.h"
#include "actions/vm/vm_elsewhere.h"

#define LOOKS_EVERY 100 /* ms, who is master or misses somebody */
#define CALM 1000       /* ms */
#define AGAIN (5 * SECOND) /* until the next host is tried */
#define FENCE_AGAIN (30 * SECOND)
#define AT_ONCE 16         /* asked for in one look */
#define ASKS_AS "master, its host being silent"

struct attempt {
	struct vm_uuid uuid;
	uint32_t tried;
	instant again_at; /* 0: free */
};

struct vm_restart {
	struct body *body;
	instant fence_at; /* not before */
	struct attempt list[VMS_MAX];
};

/* Those that are long over make room. NULL: there is none. */
static struct attempt *attempt_of(struct vm_restart *r, const struct vm_uuid *uuid, instant now)
{
	struct attempt *free_one = NULL;
	for (int i = 0; i < VMS_MAX; i++) {
		struct attempt *a = &r->list[i];
		if (a->again_at != 0 && a->again_at + 12 * AGAIN < now)
			a->again_at = 0;
		if (a->again_at != 0 && vm_uuid_equal(&a->uuid, uuid))
			return a;
		if (a->again_at == 0)
			free_one = a;
	}
	if (free_one != NULL)
		*free_one = (struct attempt){.uuid = *uuid};
	return free_one;
}

/* One host after the other: the next one is due when this one is declared dead. */
static void fence(struct vm_restart *r, node_id host, instant now)
{
	if (r->body->config.fence[0] == '\0' || host == 0 || now < r->fence_at)
		return;
	r->fence_at = now + FENCE_AGAIN;
	vm_ask_fence(r->body, ASKS_AS, gossip_name(r->body->gossip, host), AGAIN);
}

static void start_what_is_due(struct vm_restart *r, const struct now *now)
{
	static struct vm_elsewhere due[AT_ONCE];
	char host[AT_ONCE][NAME_MAX_SIZE + 1];
	const struct engine_view *view = engine_body_view(r->body->engine, now);
	uint32_t count = 0;
	node_id running = 0;
	for (uint32_t cursor = 0; count < AT_ONCE && vm_elsewhere_next(view, &cursor, &due[count]);) {
		if (!due[count].free) {
			running = due[count].from;
			continue;
		}
		struct attempt *a = attempt_of(r, &due[count].uuid, now->boot);
		if (a == NULL || a->again_at > now->boot || !vm_elsewhere_host(view, due[count].from, a->tried, host[count]))
			continue;
		if (a->tried == 0) /* the master knows best; after that all have their turn */
			host[count][0] = '\0';
		a->tried++;
		a->again_at = now->boot + AGAIN;
		count++;
	}
	for (uint32_t i = 0; i < count; i++) /* only now: asking is a step of the mind, of which the view tells */
		vm_ask(r->body, ASKS_AS, "start", due[i].name, host[i], AGAIN);
	fence(r, running, now->boot);
}

static uint32_t look(void *context)
{
	struct vm_restart *r = context;
	struct status_view status;
	struct now now;
	body_clock_read(&now);
	gossip_status(r->body->gossip, &now, &status);
	bool silent = status.members_reachable < status.members_total;
	if (status.self_master && silent)
		start_what_is_due(r, &now);
	return status.self_master || silent ? LOOKS_EVERY : CALM;
}

struct vm_restart *vm_restart_create(struct body *body)
{
	struct vm_restart *r = calloc(1, sizeof *r);
	if (r == NULL)
		return NULL;
	r->body = body;
	if (rounds_join(body->rounds, CALM, look, r))
		return r;
	vm_restart_destroy(r);
	return NULL;
}

void vm_restart_destroy(struct vm_restart *r)
{
	free(r);
}
