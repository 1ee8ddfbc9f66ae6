/*
 * LVM, looked at now and then, by the hand: its commands and the engine's go one at a time.
 */
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/body_clock.h"
#include "node/journal.h"
#include "actions/storage/lvm.h"
#include "node/observe/lvm_parser.h"
#include "node/observe/observe_storage.h"
#include "node/observe/observe_tool.h"
#include "actions/programs.h"

#define LIMIT (10 * SECOND) /* with hundreds of volumes it takes a tenth of one */
#define PATIENCE (30 * SECOND) /* it waits for the engine's LVM commands, and those may take minutes */
#define EVERY_MIN 5 /* s, after a change */
#define EVERY_MAX 30
#define FAILING_MAX 60

struct lvm_watch {
	struct body *body;
	struct tool tool;
	uint32_t wait, every; /* seconds until the next look; and how many after that */
	uint64_t mappings;    /* a digest of the kernel's device-mapper devices */
	struct timespec backup; /* when LVM's backup folder last changed: each change of metadata does */
	struct lvm_seen lists[2], *seen, *fresh; /* as last told; what is being read */
	struct lvm_head head;
	bool told;
	uint8_t *last; /* the report that was parsed last, and its warnings behind it */
	size_t last_size, last_report;
	struct lvm_parser *parser; /* uses `last` and `fresh` while it is busy */
	/* one look's */
	instant wall;
	uint8_t value[FACT_VALUE_MAX];
	struct lvm_page page;
	struct arena scratch;
};

/* ---- telling ---- */

/* Fills wander all day: whole per cents are told, so that a busy pool is no stream of facts. */
static void round_fills(struct lvm_seen *seen)
{
	for (uint32_t i = 0; i < seen->volume_count; i++) {
		struct lvm_volume *v = &seen->volumes[i];
		v->data_fill -= v->data_fill > 0 ? v->data_fill % 100 : 0;
		v->metadata_fill -= v->metadata_fill > 0 ? v->metadata_fill % 100 : 0;
	}
}

static void tell_head(struct lvm_watch *w)
{
	size_t size = lvm_head_encode(&w->head, &w->scratch, w->value, sizeof w->value);
	inventory_publish(w->body, FACT_KEY_LVM, w->value, size);
	w->told = true;
}

static void tell_pages(struct lvm_watch *w)
{
	char key[FACT_KEY_MAX + 1];
	for (uint32_t i = 0; i < LVM_PAGES_MAX; i++) {
		size_t size = 0;
		if (i < w->head.page_count) {
			lvm_page_take(w->seen, w->head.page_count, i, &w->page);
			size = lvm_page_encode(&w->page, &w->scratch, w->value, sizeof w->value);
		} else if (i >= w->head.page_count && !w->told) {
			continue;
		}
		page_key(FACT_KEY_LVM, i, key);
		inventory_publish(w->body, key, w->value, size);
	}
}

/* What was seen last stays, with the word that it is old. */
static void tell_state(struct lvm_watch *w, enum inventory_state state, instant since)
{
	if (w->told && w->head.state == state)
		return;
	w->head.state = state;
	w->head.since_wall = state == INVENTORY_UNKNOWN || state == INVENTORY_STUCK ? since : 0;
	tell_head(w);
}

static void tell_seen(struct lvm_watch *w)
{
	struct lvm_head *h = &w->head;
	uint32_t pages = lvm_pages_for(w->seen->volume_count, h->page_count);
	round_fills(w->seen);
	h->state = INVENTORY_SEEN;
	h->since_wall = 0;
	h->page_count = pages;
	h->volume_count = w->seen->volume_count;
	h->more = w->seen->more;
	h->group_count = w->seen->group_count;
	h->device_count = w->seen->device_count;
	memcpy(h->groups, w->seen->groups, sizeof h->groups);
	memcpy(h->devices, w->seen->devices, sizeof h->devices);
	tell_pages(w);
	tell_head(w);
}

/* ---- looking ---- */

static bool same_report(const struct lvm_watch *w, const struct hand_result *r)
{
	return w->last != NULL && w->last_report == r->out.size &&
	       w->last_size == r->out.size + r->error.size &&
	       memcmp(w->last, r->out.data, r->out.size) == 0 &&
	       memcmp(w->last + r->out.size, r->error.data, r->error.size) == 0;
}

/* False: no memory. */
static bool keep_report(struct lvm_watch *w, const struct hand_result *r)
{
	size_t size = r->out.size + r->error.size;
	uint8_t *more = realloc(w->last, size + 1);
	if (more == NULL)
		return false;
	w->last = more;
	w->last_size = size;
	w->last_report = r->out.size;
	memcpy(more, r->out.data, r->out.size);
	memcpy(more + r->out.size, r->error.data, r->error.size);
	return true;
}

static void slow_down(struct lvm_watch *w, uint32_t most)
{
	w->every = w->every * 2 < most ? w->every * 2 : most;
	w->wait = w->every;
}

/*
 * For how long LVM is stuck, whoever sent the command that does not end: the engine or we. The hand tells
 * its age; what it could not tell yet we know of our own.
 */
static duration stuck_for(struct lvm_watch *w)
{
	struct hand_view hand;
	hand_look(w->body->hand, &hand);
	duration own = tool_stuck_for(&w->tool);
	return hand.lvm_stuck > own ? hand.lvm_stuck : own;
}

static void tell_stuck(struct lvm_watch *w, duration age)
{
	tell_state(w, INVENTORY_STUCK, w->wall - age);
	w->every = w->wait = 1; /* as soon as it ends */
}

static void failed(struct lvm_watch *w)
{
	free(w->last);
	w->last = NULL;
	if (stuck_for(w) > 0) {
		tell_stuck(w, stuck_for(w));
		return;
	}
	tell_state(w, INVENTORY_UNKNOWN, w->wall);
	slow_down(w, FAILING_MAX);
}

static void on_parsed(void *context, int status)
{
	struct lvm_watch *w = context;
	struct lvm_seen *before = w->seen;
	if (status < 0) {
		failed(w);
		return;
	}
	w->seen = w->fresh;
	w->fresh = before;
	tell_seen(w);
	w->every = w->wait = EVERY_MIN;
}

static void on_report(void *context, const struct hand_result *r)
{
	struct lvm_watch *w = context;
	if (!tool_well(r)) {
		if (r->outcome == HAND_EXITED && r->error.size > 0 && w->head.state != INVENTORY_UNKNOWN)
			journal_say(LEVEL_warning, "LVM cannot be queried: %.*s", (int)r->error.size - 1, (const char *)r->error.data);
		failed(w);
		return;
	}
	if (same_report(w, r)) {
		tell_state(w, INVENTORY_SEEN, 0);
		slow_down(w, EVERY_MAX);
		return;
	}
	if (!keep_report(w, r)) {
		failed(w);
		return;
	}
	struct bytes report = {w->last, w->last_report};
	struct bytes warnings = {w->last + w->last_report, w->last_size - w->last_report};
	if (!lvm_parser_start(w->parser, report, warnings, w->fresh))
		failed(w);
}

static void look(struct lvm_watch *w)
{
	struct command_line command;
	lvm_report_call(&command);
	if (tool_ask(&w->tool, &command, LIMIT, on_report, w) < 0)
		failed(w);
}

/* ---- when ---- */

/* Every change of metadata by this node's own tools leaves a copy there. */
static bool metadata_changed(struct lvm_watch *w)
{
	char path[4096];
	struct stat found;
	const char *folder = getenv("LVM_SYSTEM_DIR");
	snprintf(path, sizeof path, "%s/backup", folder == NULL ? "/etc/lvm" : folder);
	if (stat(path, &found) < 0 || (found.st_mtim.tv_sec == w->backup.tv_sec &&
	                               found.st_mtim.tv_nsec == w->backup.tv_nsec))
		return false;
	w->backup = found.st_mtim;
	return true;
}

/* Activation changes no metadata, and other hosts decide by it. Each new device has a new inode in sysfs. */
static bool mappings_changed(struct lvm_watch *w)
{
	uint64_t before = w->mappings;
	DIR *devices = opendir("/sys/block");
	if (devices == NULL)
		return false;
	w->mappings = 0;
	for (const struct dirent *entry; (entry = readdir(devices)) != NULL;)
		w->mappings += strncmp(entry->d_name, "dm-", 3) == 0 ? entry->d_ino : 0;
	closedir(devices);
	return w->mappings != before;
}

/* Can anybody be asked now? What it means if not is told. */
static bool may_look(struct lvm_watch *w, enum hand_standing hand)
{
	duration stuck = stuck_for(w);
	if (hand == HAND_STANDING_NONE)
		tell_state(w, INVENTORY_BLIND, 0);
	else if (!tool_installed(PROGRAM_LVM_REPORT))
		tell_state(w, INVENTORY_NONE, 0);
	else if (stuck > 0)
		tell_stuck(w, stuck);
	else if (hand == HAND_STANDING_GONE)
		tell_state(w, INVENTORY_UNKNOWN, w->wall);
	else if (tool_asked_for(&w->tool) > PATIENCE)
		tell_state(w, INVENTORY_UNKNOWN, w->wall - tool_asked_for(&w->tool));
	else
		return !tool_busy(&w->tool) && !lvm_parser_busy(w->parser);
	return false;
}

void lvm_watch_again(struct lvm_watch *w, instant wall, const struct drbd_head *head)
{
	struct hand_view hand;
	hand_look(w->body->hand, &hand);
	w->wall = wall;
	if (!may_look(w, hand.standing))
		return;
	if (head != NULL && head->state == INVENTORY_BLIND) {
		tell_state(w, INVENTORY_BLIND, 0); /* it could meet what lies below DRBD */
		return;
	}
	bool remapped = mappings_changed(w);
	if (metadata_changed(w) || remapped)
		w->wait = 0;
	if (w->wait > 0 && --w->wait > 0)
		return;
	look(w);
}

/* ---- life ---- */

struct lvm_watch *lvm_watch_create(struct body *body)
{
	struct lvm_watch *w = calloc(1, sizeof *w);
	if (w == NULL)
		return NULL;
	w->body = body;
	w->every = EVERY_MIN;
	w->seen = &w->lists[0];
	w->fresh = &w->lists[1];
	w->parser = lvm_parser_create(body->base, on_parsed, w);
	tool_open(&w->tool, body);
	w->scratch.data = malloc(INVENTORY_SCRATCH);
	w->scratch.size = INVENTORY_SCRATCH;
	if (w->scratch.data == NULL || w->parser == NULL) {
		lvm_watch_destroy(w);
		return NULL;
	}
	return w;
}

void lvm_watch_destroy(struct lvm_watch *w)
{
	if (w == NULL)
		return;
	tool_close(&w->tool);
	lvm_parser_destroy(w->parser);
	free(w->scratch.data);
	free(w->last);
	free(w);
}

const struct lvm_head *lvm_watch_head(const struct lvm_watch *w)
{
	return w->told ? &w->head : NULL;
}

const struct lvm_seen *lvm_watch_seen(const struct lvm_watch *w)
{
	return w->seen;
}
