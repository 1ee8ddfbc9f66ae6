/*
 * DRBD, as its events come; and what they do not say: backing devices, options, generations, how far a
 * resync is, and the kernel's own words. All of it by the hand.
 */
#include <arpa/inet.h>
#include <dirent.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/body_clock.h"
#include "actions/drbd/drbd.h"
#include "node/observe/drbd_backing.h"
#include "node/observe/drbd_held.h"
#include "node/observe/observe_storage.h"
#include "node/observe/observe_tool.h"
#include "actions/programs.h"
#include "proto/records/facts.h"

#define LIMIT (10 * SECOND)
#define ASK_EVERY 60 /* s: show and get-gi, if nothing changed */
#define ASK_AGAIN 5 /* s: an operation may reset options after its last event, which causes none */
#define RESTART_MAX 60
#define KERNEL_AGAIN 60   /* s, if its log cannot be read */
#define URGENT_DELAY_US 100000 /* for the other events of the same change */
#define HOLDERS_EVERY 5   /* s */
#define PROGRESS_EVERY 5  /* s, while the amount out of sync can change: no event reports that */

struct drbd_watch {
	uint32_t splits; /* as last published */
	struct body *body;
	struct tool stream, asker, kernel, parser;
	char error[FACT_DETAIL_MAX + 1]; /* in the configuration; "": none is known */
	uint32_t parse_in;               /* s */
	struct drbd_seen seen, told_of; /* told_of: rounded, as told */
	struct backing_progress disks[DRBD_RESOURCES_MAX][DRBD_VOLUMES_MAX]; /* by their positions in `seen` */
	struct drbd_head head;
	bool told, whole, lost; /* whole: the dump has come to its end; lost: events were left out */
	uint32_t waited;  /* s for the end of the dump */
	bool changed;     /* since it was told */
	struct event *soon; /* A fast fail-over waits for the report of a lost peer. */
	uint32_t ask_in;  /* s until the next round of questions */
	uint32_t ask_at;  /* the next volume whose generation is asked for */
	bool asking;
	bool state_changed; /* since the last round of questions began */
	uint32_t lines;   /* of events so far; what was asked before the last of them is not taken */
	uint32_t lines_asked;
	uint32_t progress_in, holders_in;
	uint32_t restart_in, restart_every, kernel_in;
	instant wall;
	uint8_t value[FACT_VALUE_MAX];
	struct drbd_page page;
	struct arena scratch;
};

/* ---- telling ---- */

/* A resync's counters move all the time: they are told in hundredths of the whole. */
static void round_counts(struct drbd_resource *r)
{
	for (uint32_t i = 0; i < r->peer_count; i++) {
		for (uint32_t k = 0; k < r->peers[i].volume_count; k++) {
			struct drbd_peer_volume *v = &r->peers[i].volumes[k];
			uint64_t size = k < r->volume_count ? r->volumes[k].size : 0, step = size / 100;
			if (v->done < 0)
				continue;
			v->done -= v->done % 100;
			if (step > 0)
				v->out_of_sync = (v->out_of_sync + step - 1) / step * step;
		}
	}
}

static bool take_address(const struct sockaddr *from, char out[ADDRESS_TEXT_SIZE])
{
	const struct in6_addr *six = &((const struct sockaddr_in6 *)from)->sin6_addr;
	if (from->sa_family == AF_INET)
		return inet_ntop(AF_INET, &((const struct sockaddr_in *)from)->sin_addr, out, ADDRESS_TEXT_SIZE) != NULL;
	return from->sa_family == AF_INET6 && !IN6_IS_ADDR_LINKLOCAL(six) &&
	       inet_ntop(AF_INET6, six, out, ADDRESS_TEXT_SIZE) != NULL;
}

/* The other sides know this machine by these. Those of a link, and this machine's own loop, tell nobody apart. */
static void take_addresses(struct drbd_head *head)
{
	struct ifaddrs *all = NULL;
	uint32_t used = 0;
	memset(head->addresses, 0, sizeof head->addresses);
	if (getifaddrs(&all) < 0)
		return;
	for (const struct ifaddrs *a = all; a != NULL && used < DRBD_ADDRESSES_MAX; a = a->ifa_next) {
		if (a->ifa_addr != NULL && (a->ifa_flags & IFF_LOOPBACK) == 0 && take_address(a->ifa_addr, head->addresses[used]))
			used++;
	}
	freeifaddrs(all);
}

static void tell_head(struct drbd_watch *w)
{
	take_addresses(&w->head);
	size_t size = drbd_head_encode(&w->head, &w->scratch, w->value, sizeof w->value);
	inventory_publish(w->body, FACT_KEY_DRBD, w->value, size);
	w->told = true;
	w->splits = 0;
	for (uint32_t i = 0; i < w->seen.resource_count; i++) {
		for (uint32_t k = 0; k < w->seen.resources[i].peer_count; k++)
			w->splits += w->seen.resources[i].peers[k].said == DRBD_SAID_SPLIT_BRAIN;
	}
}

static void take_back_pages(struct drbd_watch *w)
{
	char key[FACT_KEY_MAX + 1];
	for (uint32_t i = 0; i < w->head.page_count; i++) {
		page_key(FACT_KEY_DRBD, i, key);
		inventory_publish(w->body, key, NULL, 0);
	}
	w->head.page_count = w->head.resource_count = w->head.more = 0;
}

static void tell_state(struct drbd_watch *w, enum inventory_state state, instant since)
{
	if (w->told && w->head.state == state)
		return;
	if (state == INVENTORY_NONE)
		take_back_pages(w); /* what it had went with its module */
	w->head.state = state;
	w->head.since_wall = state == INVENTORY_UNKNOWN || state == INVENTORY_STUCK ? since : 0;
	tell_head(w);
}

static void tell_seen(struct drbd_watch *w)
{
	char key[FACT_KEY_MAX + 1];
	uint32_t before = w->head.page_count;
	w->told_of = w->seen;
	for (uint32_t i = 0; i < w->told_of.resource_count; i++)
		round_counts(&w->told_of.resources[i]);
	w->head.page_count = drbd_pages_for(w->seen.resource_count, before);
	w->head.resource_count = w->seen.resource_count;
	w->head.more = w->seen.more;
	w->head.state = INVENTORY_SEEN;
	w->head.since_wall = 0;
	for (uint32_t i = 0; i < w->head.page_count || i < before; i++) {
		size_t size = 0;
		if (i < w->head.page_count) {
			drbd_page_take(&w->told_of, w->head.page_count, i, &w->page);
			size = drbd_page_encode(&w->page, &w->scratch, w->value, sizeof w->value);
		}
		page_key(FACT_KEY_DRBD, i, key);
		inventory_publish(w->body, key, w->value, size);
	}
	tell_head(w);
	w->changed = false;
}

/* ---- the kernel's words ---- */

static void on_kernel_line(void *context, const char *line)
{
	struct drbd_watch *w = context;
	w->changed |= drbd_kernel_line(&w->seen, line);
}

static void on_kernel_end(void *context, const struct hand_result *r)
{
	struct drbd_watch *w = context;
	w->kernel_in = w->whole ? KERNEL_AGAIN : 0;
}

/* From the beginning of what the kernel still holds: begun when the dump has named all resources. */
static void follow_kernel(struct drbd_watch *w)
{
	struct command_line command = {.program = PROGRAM_KERNEL_LOG};
	if (tool_busy(&w->kernel) || (w->kernel_in > 0 && --w->kernel_in > 0))
		return;
	if (tool_follow(&w->kernel, &command, on_kernel_line, on_kernel_end, w) < 0)
		w->kernel_in = KERNEL_AGAIN;
}

/* ---- questions: show, then each volume's generation ---- */

static void ask_next(struct drbd_watch *w);

struct generation_query {
	struct drbd_resource *resource;
	struct drbd_volume *volume;
	uint32_t peer; /* position */
};

/* Counts through all resources, their volumes and their peers. */
static bool query_at(struct drbd_seen *seen, uint32_t position, struct generation_query *out)
{
	for (uint32_t i = 0; i < seen->resource_count; i++) {
		struct drbd_resource *r = &seen->resources[i];
		uint32_t peers = r->peer_count > 0 ? r->peer_count : 1;
		if (position < r->volume_count * peers) {
			*out = (struct generation_query){r, &r->volumes[position / peers], position % peers};
			return true;
		}
		position -= r->volume_count * peers;
	}
	return false;
}

static void keep_generation(struct drbd_watch *w, const char *text, struct drbd_generation *kept)
{
	struct drbd_generation before = *kept;
	if (drbd_generation_parse(text, kept))
		w->changed |= memcmp(&before, kept, sizeof before) != 0;
}

static void on_generation(void *context, const struct hand_result *r)
{
	struct drbd_watch *w = context;
	struct generation_query query;
	if (tool_well(r) && query_at(&w->seen, w->ask_at, &query)) {
		struct drbd_peer *peer = &query.resource->peers[query.peer];
		if (query.peer == 0)
			keep_generation(w, (const char *)r->out.data, &query.volume->generation);
		for (uint32_t i = 0; w->head.version[0] != '8' && i < peer->volume_count; i++) {
			if (peer->volumes[i].number == query.volume->number)
				keep_generation(w, (const char *)r->out.data, &peer->volumes[i].generation);
		}
	}
	w->ask_at++;
	ask_next(w);
}

/* 8.4 goes by minors; DRBD 9 by resource, peer and volume. */
static void generation_call(const struct drbd_watch *w, const struct drbd_resource *r,
                            const struct drbd_volume *v, uint32_t peer, struct command_line *out)
{
	memset(out, 0, sizeof *out);
	out->program = PROGRAM_DRBD_SHOW;
	command_word(out, "get-gi");
	if (w->head.version[0] == '8') {
		command_word(out, "%u", v->minor);
		return;
	}
	command_word(out, "%s", r->name);
	command_word(out, "%u", r->peer_count > 0 ? r->peers[peer].node_id : 0);
	command_word(out, "%u", v->number);
}

static void ask_next(struct drbd_watch *w)
{
	struct command_line command;
	struct generation_query query;
	w->asking = false;
	if (!query_at(&w->seen, w->ask_at, &query))
		return;
	generation_call(w, query.resource, query.volume, query.peer, &command);
	w->asking = tool_ask(&w->asker, &command, LIMIT, on_generation, w) == 0;
}

static void on_show(void *context, const struct hand_result *r)
{
	struct drbd_watch *w = context;
	w->asking = false;
	if (!tool_well(r))
		return;
	w->told_of = w->seen;
	drbd_show_parse((const char *)r->out.data, &w->seen);
	w->changed |= memcmp(&w->told_of, &w->seen, sizeof w->seen) != 0;
	w->ask_at = 0;
	ask_next(w);
}

/* With defaults: an option that one side names and the other leaves to its default is the same. */
static void ask(struct drbd_watch *w)
{
	struct command_line command = {.program = PROGRAM_DRBD_SHOW};
	if (w->asking || tool_busy(&w->asker))
		return;
	command_word(&command, "show");
	command_word(&command, "--show-defaults");
	w->ask_in = w->state_changed ? ASK_AGAIN : ASK_EVERY;
	w->state_changed = false;
	w->asking = tool_ask(&w->asker, &command, LIMIT, on_show, w) == 0;
}

/* ---- how far a resync is ---- */

/* The amount that is out of sync also grows while the peer takes no writes. */
static bool moves(const struct drbd_peer_volume *v)
{
	return v->done >= 0 || strcmp(v->replication, "Established") != 0 || strcmp(v->disk, "UpToDate") != 0;
}

static bool counters_move(const struct drbd_seen *seen)
{
	for (uint32_t i = 0; i < seen->resource_count; i++) {
		const struct drbd_resource *r = &seen->resources[i];
		for (uint32_t k = 0; k < r->peer_count; k++) {
			for (uint32_t n = 0; n < r->peers[k].volume_count; n++) {
				if (moves(&r->peers[k].volumes[n]))
					return true;
			}
		}
	}
	return false;
}

/* Only of a moment since which no event has come: else it may be older than what the event said. */
static void on_now(void *context, const struct hand_result *r)
{
	struct drbd_watch *w = context;
	const char *text = (const char *)r->out.data, *end;
	w->asking = false;
	if (!tool_well(r) || w->lines != w->lines_asked || !w->whole)
		return;
	w->told_of = w->seen;
	for (; (end = strchr(text, '\n')) != NULL; text = end + 1)
		drbd_events_line(&w->seen, text);
	w->changed |= memcmp(&w->told_of, &w->seen, sizeof w->seen) != 0;
}

static void ask_progress(struct drbd_watch *w)
{
	struct command_line command = {.program = PROGRAM_DRBD_SHOW};
	if (!counters_move(&w->seen) || (w->progress_in > 0 && --w->progress_in > 0) || w->asking ||
	    tool_busy(&w->asker))
		return;
	command_word(&command, "events2");
	command_word(&command, "--now");
	command_word(&command, "--statistics");
	w->progress_in = PROGRESS_EVERY;
	w->lines_asked = w->lines;
	w->asking = tool_ask(&w->asker, &command, LIMIT, on_now, w) == 0;
}

/* ---- events ---- */

static void on_soon(evutil_socket_t none, short what, void *context)
{
	struct drbd_watch *w = context;
	if (w->changed && w->whole && !w->lost && w->head.state == INVENTORY_SEEN)
		tell_seen(w);
}

/* A fail-over waits for the first event. The command after `volume create` needs the second. */
static bool is_urgent(const char *line)
{
	return strstr(line, " connection:NetworkFailure") != NULL ||
	       strstr(line, "disk:UpToDate") != NULL;
}

static void on_line(void *context, const char *line)
{
	struct drbd_watch *w = context;
	w->lines++;
	switch (drbd_events_line(&w->seen, line)) {
	case DRBD_LINE_TAKEN:
		w->changed = true;
		/* a state changed: backing devices, options or generations may have, too */
		if (w->whole &&
		    (strstr(line, " connection:") != NULL || strstr(line, " role:") != NULL ||
		     strstr(line, " suspended:") != NULL || strstr(line, "disk:") != NULL ||
		     strncmp(line, "create", 6) == 0)) {
			w->ask_in = 0;
			w->state_changed = true;
		}
		if (is_urgent(line) && !evtimer_pending(w->soon, NULL))
			evtimer_add(w->soon, &((struct timeval){0, URGENT_DELAY_US}));
		return;
	case DRBD_LINE_COMPLETE:
		w->whole = true;
		w->changed = true;
		w->restart_every = 1;
		w->kernel_in = 0;
		follow_kernel(w);
		ask(w);
		return;
	case DRBD_LINE_LOST:
		w->lost = true; /* from within the stream it cannot be ended */
		return;
	case DRBD_LINE_PASSED:
		return;
	}
}

static void ended(struct drbd_watch *w)
{
	w->whole = w->lost = false;
	w->restart_in = w->restart_every;
	w->restart_every = w->restart_every * 2 < RESTART_MAX ? w->restart_every * 2 : RESTART_MAX;
	tool_cancel(&w->kernel); /* it is read anew for what the next dump names */
	tell_state(w, INVENTORY_UNKNOWN, w->wall);
}

static void on_end(void *context, const struct hand_result *r)
{
	ended(context);
}

static void listen_again(struct drbd_watch *w)
{
	struct command_line command = {.program = PROGRAM_DRBD_EVENTS};
	if (w->restart_in > 0 && --w->restart_in > 0)
		return;
	command_word(&command, "events2");
	command_word(&command, "--statistics");
	w->seen.resource_count = w->seen.more = 0; /* all of it is more than a megabyte */
	w->waited = 0;
	if (tool_follow(&w->stream, &command, on_line, on_end, w) < 0)
		tell_state(w, INVENTORY_UNKNOWN, w->wall);
}

/* ---- who uses it: no event tells of that ---- */

/* Nor does one report that a disconnected device has grown. drbdsetup counts in whole KiB. */
static void refresh_size(struct drbd_watch *w, struct drbd_volume *volume)
{
	char path[48];
	unsigned long long sectors;
	snprintf(path, sizeof path, "/sys/block/drbd%u/size", volume->minor);
	FILE *in = fopen(path, "re");
	if (in == NULL)
		return;
	if (fscanf(in, "%llu", &sectors) == 1 && sectors / 2 * 1024 > volume->size) {
		volume->size = sectors / 2 * 1024;
		w->changed = true;
	}
	fclose(in);
}

static void look_who_holds(struct drbd_watch *w)
{
	char holder[DRBD_HOLDER_MAX + 1];
	if (w->holders_in > 0 && --w->holders_in > 0)
		return;
	w->holders_in = HOLDERS_EVERY;
	for (uint32_t i = 0; i < w->seen.resource_count; i++) {
		struct drbd_resource *r = &w->seen.resources[i];
		bool hangs = false;
		for (uint32_t k = 0; k < r->volume_count; k++) {
			hangs |= drbd_backing_hangs(&r->volumes[k], &w->disks[i][k]);
			refresh_size(w, &r->volumes[k]);
			drbd_held_by(r->volumes[k].minor, holder);
			w->changed |= strcmp(holder, r->volumes[k].holder) != 0;
			memcpy(r->volumes[k].holder, holder, sizeof holder);
		}
		w->changed |= hangs != r->disk_hangs;
		r->disk_hangs = hangs;
	}
}

/* ---- the second's round ---- */

/* The kernel's module; its version into the head. */
static bool loaded(struct drbd_watch *w)
{
	char line[128] = "";
	FILE *in = fopen("/proc/drbd", "re");
	if (in == NULL)
		return false;
	if (fgets(line, sizeof line, in) != NULL)
		drbd_version_parse(line, w->head.version);
	fclose(in);
	return true;
}

/* Has the kernel a device of DRBD's, whoever made it? */
static bool any_device(void)
{
	struct dirent *entry;
	bool any = false;
	DIR *folder = opendir("/sys/block");
	while (folder != NULL && !any && (entry = readdir(folder)) != NULL)
		any = strncmp(entry->d_name, "drbd", 4) == 0;
	if (folder != NULL)
		closedir(folder);
	return any;
}

/*
 * Is anybody there who could tell? What it means if not is told. Without the tools nobody knows what lies
 * below a device that there is: that is not the same as no DRBD.
 */
static bool may_listen(struct drbd_watch *w)
{
	struct hand_view hand;
	hand_look(w->body->hand, &hand);
	duration stuck = tool_stuck_for(&w->stream), other = tool_stuck_for(&w->asker);
	bool module = loaded(w), tools = module && tool_installed(PROGRAM_DRBD_EVENTS);
	if (!module || (!tools && !any_device()))
		tell_state(w, INVENTORY_NONE, 0);
	else if (hand.standing == HAND_STANDING_NONE || !tools)
		tell_state(w, INVENTORY_BLIND, 0);
	else if (stuck > 0 || other > 0)
		tell_state(w, INVENTORY_STUCK, w->wall - (stuck > other ? stuck : other));
	else
		return true;
	return false;
}

void drbd_watch_again(struct drbd_watch *w, instant wall)
{
	w->wall = wall;
	if (!may_listen(w))
		return;
	if (w->head.state != INVENTORY_SEEN)
		w->changed = w->whole; /* it goes on: what was seen is told anew */
	if (!tool_busy(&w->stream)) {
		listen_again(w);
		return;
	}
	if (w->lost || (!w->whole && ++w->waited > LIMIT / SECOND)) {
		tool_cancel(&w->stream);
		return;
	}
	if (!w->whole)
		return;
	follow_kernel(w);
	if (w->ask_in == 0 || --w->ask_in == 0)
		ask(w);
	ask_progress(w);
	look_who_holds(w);
	if (w->changed)
		tell_seen(w);
}

/* ---- the configuration: essaim-lvm refuses to run while drbdadm cannot read it ---- */

static void on_parsed(void *context, const struct hand_result *r)
{
	struct drbd_watch *w = context;
	const char *text = r->outcome == HAND_EXITED && !tool_well(r) && r->error.size > 0
	                       ? (const char *)r->error.data
	                       : "";
	if (strstr(text, "resources defined") != NULL)
		text = "";
	snprintf(w->error, sizeof w->error, "%.*s", (int)strcspn(text, "\n"), text);
}

void drbd_watch_configuration(struct drbd_watch *w, const struct lvm_head *lvm)
{
	struct command_line command = {.program = PROGRAM_DRBD_STATUS};
	if (lvm == NULL || lvm->state != INVENTORY_UNKNOWN) {
		w->error[0] = '\0';
		w->parse_in = 0;
		return;
	}
	if (tool_busy(&w->parser) || (w->parse_in > 0 && --w->parse_in > 0) ||
	    !tool_installed(PROGRAM_DRBD_STATUS))
		return;
	w->parse_in = ASK_EVERY;
	command_word(&command, "sh-nop");
	tool_ask(&w->parser, &command, LIMIT, on_parsed, w);
}

const char *drbd_watch_error(const struct drbd_watch *w)
{
	return w->error[0] == '\0' ? NULL : w->error;
}

/* ---- life ---- */

struct drbd_watch *drbd_watch_create(struct body *body)
{
	struct drbd_watch *w = calloc(1, sizeof *w);
	if (w == NULL)
		return NULL;
	w->body = body;
	w->restart_every = 1;
	tool_open(&w->stream, body);
	tool_open(&w->asker, body);
	tool_open(&w->kernel, body);
	tool_open(&w->parser, body);
	w->scratch.data = malloc(INVENTORY_SCRATCH);
	w->scratch.size = INVENTORY_SCRATCH;
	w->soon = evtimer_new(body->base, on_soon, w);
	if (w->scratch.data == NULL || w->soon == NULL) {
		drbd_watch_destroy(w);
		return NULL;
	}
	return w;
}

void drbd_watch_destroy(struct drbd_watch *w)
{
	if (w == NULL)
		return;
	tool_close(&w->stream);
	tool_close(&w->asker);
	tool_close(&w->kernel);
	tool_close(&w->parser);
	if (w->soon != NULL)
		event_free(w->soon);
	free(w->scratch.data);
	free(w);
}

const struct drbd_head *drbd_watch_head(const struct drbd_watch *w)
{
	return w->told ? &w->head : NULL;
}

uint32_t drbd_watch_splits(const struct drbd_watch *w)
{
	return w->splits;
}

const struct drbd_resource *drbd_watch_resource(struct drbd_watch *w, const char *name)
{
	return w->whole && w->head.state == INVENTORY_SEEN ? drbd_resource_named(&w->seen, name) : NULL;
}

void drbd_watch_set_trouble(struct drbd_watch *w, const char *name, const struct drbd_trouble *trouble)
{
	struct drbd_resource *r = drbd_resource_named(&w->seen, name);
	if (r == NULL || (r->trouble.stalled == trouble->stalled && r->trouble.unreadable == trouble->unreadable &&
	                  r->trouble.sector == trouble->sector && r->trouble.write_failed == trouble->write_failed &&
	                  r->trouble.unpausable == trouble->unpausable))
		return;
	r->trouble = *trouble;
	w->changed = true;
}
