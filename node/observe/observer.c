#include "node/observe/observer.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/body_clock.h"
#include "node/observe/checkup.h"
#include "proto/records/facts.h"
#include "node/observe/observe_clock.h"
#include "node/observe/observe_host.h"
#include "node/observe/observe_peers.h"
#include "node/observe/usage_update.h"
#include "node/rounds.h"
#include "node/store/store.h"

#define PACE_MEMBERS 50 /* up to twice so many, everybody speaks as often as there is news */
#define MINOR_GAP 600 /* s, at least, between minor updates in a cluster above OBSERVER_FEW */
#define BEAT 1000 /* ms */
#define USAGE_EVERY 30 /* s */
#define STEP_LASTS 150 /* s: in a larger cluster a single step is told if it is no passing one */
#define WORST_FOR 600  /* s: one hiccup is news once, and when it is long over */
#define TIME_EVERY 5
#define TIME_FIRST 10 /* the first comparisons are the roughest */
#define TELL_GAP 60   /* s between two time facts, unless something is wrong */
#define JUMP (250 * MILLISECOND) /* no drift, but a clock that was stepped: told in the next round */
#define RATE_NEWS 200000 /* ppb; rounding alone moves it by half of that */

/* The worst of lately. */
struct worst {
	uint32_t ms, at;
};

struct observer {
	struct body *body;
	bool introduced;
	uint32_t seconds; /* as a member */
	struct usage_fact usage; /* as last observed */
	struct usage_update update;
	uint32_t usage_told_at;
	struct worst lag, store;
	struct clock_watch watch;
	struct clock_fact told; /* the time fact as last told */
	struct clock_fact seen;
	bool time_told;
	uint32_t time_at;
	bool usage_seen;
	uint32_t usage_at; /* when it was last looked at */
};

uint32_t observer_pace(uint32_t members)
{
	return members < 2 * PACE_MEMBERS ? 1 : members / PACE_MEMBERS;
}

static void publish(struct body *body, const char *key, const uint8_t *value, size_t size)
{
	struct input input = {.kind = INPUT_PUBLISH};
	input.publish.key = (struct bytes){(const uint8_t *)key, strlen(key)};
	input.publish.value = (struct bytes){value, size};
	body_step(body, &input);
}

static void introduce(struct observer *o)
{
	uint8_t value[FACT_VALUE_ROOM];
	struct host_fact host;
	host_observe(&host);
	host.observes = o->body->config.observe != OBSERVE_NO;
	publish(o->body, "version", (const uint8_t *)ESSAIM_VERSION, strlen(ESSAIM_VERSION));
	publish(o->body, FACT_KEY_HOST, value, host_fact_encode(&host, value, sizeof value));
	o->introduced = true;
}

/* ---- usage ---- */

/* Resident memory in MiB, rounded up to eights; 0 if the kernel does not say. */
static uint32_t rss_mib(void)
{
	long pages = 0;
	FILE *in = fopen("/proc/self/statm", "re");
	if (in == NULL)
		return 0;
	if (fscanf(in, "%*s %ld", &pages) != 1)
		pages = 0;
	fclose(in);
	long bytes = pages * sysconf(_SC_PAGESIZE);
	long step = 8 << 20;
	return (uint32_t)((bytes + step - 1) / step * 8);
}

static uint32_t coarse_ms(duration d)
{
	return fact_step((uint64_t)((d + MILLISECOND - 1) / MILLISECOND), 100);
}

static uint32_t worst_of(struct worst *w, uint32_t seconds, duration latest)
{
	uint32_t ms = coarse_ms(latest);
	if (ms >= w->ms || seconds - w->at >= WORST_FOR)
		*w = (struct worst){ms, seconds};
	return w->ms;
}

static void look_at_usage(struct observer *o)
{
	struct usage_fact usage;
	memset(&usage, 0, sizeof usage); /* compared as bytes */
	if (!usage_observe(o->body->config.data, &usage))
		usage.since_wall = o->usage.unknown ? o->usage.since_wall : body_clock_wall();
	usage.lag_ms = worst_of(&o->lag, o->seconds, o->body->lag_max);
	usage.store_ms = worst_of(&o->store, o->seconds, store_latency(o->body->store, true));
	usage.rss_mib = rss_mib();
	o->body->lag_max = 0;
	o->usage = usage;
}

/* Every member receives and verifies every update, which would otherwise be most of an idle daemon's work. */
static bool minor_update_due(const struct observer *o, uint32_t last, uint32_t members)
{
	uint32_t age = o->seconds - last;
	return members <= OBSERVER_FEW || (age >= MINOR_GAP && age >= STEP_LASTS * observer_pace(members));
}

static void say_usage(struct observer *o, uint32_t members)
{
	uint8_t value[FACT_VALUE_ROOM];
	look_at_usage(o);
	bool due = usage_update_due(&o->update, &o->usage, o->seconds, minor_update_due(o, o->usage_told_at, members));
	bool same = memcmp(&o->usage, &o->update.published, sizeof o->usage) == 0;
	if (o->usage_seen && (same || (!due && members > OBSERVER_FEW)))
		return;
	o->update = (struct usage_update){.published = o->usage};
	o->usage_told_at = o->seconds;
	publish(o->body, FACT_KEY_USAGE, value, usage_fact_encode(&o->usage, value, sizeof value));
}

/* ---- time ---- */

static bool kept_differently(const struct clock_fact *a, const struct clock_fact *b)
{
	return a->unknown != b->unknown || a->synchronised != b->synchronised ||
	       a->stepped_wall != b->stepped_wall || strcmp(a->service, b->service) != 0;
}

static bool worth_telling(const struct clock_fact *told, const struct clock_fact *fresh)
{
	int64_t rate = fresh->rate_ppb - told->rate_ppb;
	return peers_differ(told, fresh) || rate >= RATE_NEWS || -rate >= RATE_NEWS;
}

static void say_time(struct observer *o, const struct now *now, uint32_t members)
{
	uint32_t pace = observer_pace(members);
	uint8_t value[FACT_VALUE_ROOM];
	clock_watch_fact(&o->watch, &o->seen);
	if (o->seen.unknown)
		o->seen.since_wall = o->told.unknown ? o->told.since_wall : now->wall;
	peers_observe(o->body->gossip, now, &o->seen);
	const struct clock_fact fresh = o->seen;
	bool urgent = !o->time_told || kept_differently(&o->told, &fresh);
	bool jumped = peers_moved(&o->told, &fresh) >= JUMP;
	bool turn = pace == 1 || jumped || o->usage_at == o->seconds; /* together: one signature for both (vouch.c) */
	bool due = turn && o->seconds - o->time_at >= (jumped ? TIME_EVERY : TELL_GAP) * pace;
	bool minor = peers_moved(&o->told, &fresh) == 0 && fresh.peer_count <= o->told.peer_count;
	due = due && (!minor || minor_update_due(o, o->time_at, members));
	if (!urgent && !(due && worth_telling(&o->told, &fresh)))
		return;
	o->told = fresh;
	o->time_told = true;
	o->time_at = o->seconds;
	publish(o->body, FACT_KEY_CLOCK, value, clock_fact_encode(&fresh, value, sizeof value));
}

/* ---- the second's round ---- */

static void observe(struct observer *o, const struct now *now, uint32_t members)
{
	uint32_t pace = observer_pace(members);
	if (!o->introduced)
		introduce(o);
	if (!o->usage_seen || o->seconds - o->usage_at >= USAGE_EVERY * pace) { /* by what the cluster is now, not was */
		o->usage_at = o->seconds;
		say_usage(o, members);
		o->usage_seen = true;
	}
	bool look = o->seconds % (TIME_EVERY * pace) == 0 || o->usage_at == o->seconds; /* it compares all clocks */
	if (o->seconds >= TIME_FIRST && look)
		say_time(o, now, members);
	if (pace > 1 && o->usage_at == o->seconds)
		checkup_turn(o->body->checkup, now, members);
	o->seconds++;
}

static uint32_t look(void *context)
{
	struct observer *o = context;
	struct status_view status;
	struct now now;
	body_clock_read(&now);
	clock_watch_tick(&o->watch, &now);
	gossip_status(o->body->gossip, &now, &status);
	/* A node that has just joined cannot publish until its own row has arrived with the first snapshot. */
	if (status.standing == STANDING_MEMBER && gossip_key(o->body->gossip, status.self) != NULL)
		observe(o, &now, status.members_total);
	return BEAT;
}

struct observer *observer_create(struct body *body)
{
	struct observer *o = calloc(1, sizeof *o);
	if (o == NULL)
		return NULL;
	o->body = body;
	if (rounds_join(body->rounds, BEAT, look, o))
		return o;
	observer_destroy(o);
	return NULL;
}

void observer_destroy(struct observer *o)
{
	free(o);
}

const struct usage_fact *observer_usage(const struct observer *o)
{
	return o->usage_seen ? &o->usage : NULL;
}

const struct clock_fact *observer_clock(const struct observer *o)
{
	return o->time_told ? &o->seen : NULL;
}
