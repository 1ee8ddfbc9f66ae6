/*
 * This node's virtual machines, as their driver tells them: a stream by the hand, a line for each and then "end",
 * whenever something has changed.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "node/body_clock.h"
#include "node/observe/bridges.h"
#include "actions/vm/driver.h"
#include "node/observe/observe_storage.h"
#include "node/observe/observe_tool.h"
#include "node/runner/engine_body.h"
#include "node/upkeep/definition_sync.h"
#include "node/upkeep/vm_guard.h"
#include "actions/programs.h"
#include "proto/text/text.h"

#define RESTART_MAX 300 /* s; each time libvirt's libraries are loaded, in vain where there is none */
#define BRIDGES_EVERY 5 /* s */
#define PATIENCE 20    /* s for the first answer: libvirt may be at its own start */

struct vms_watch {
	struct body *body;
	struct tool stream;
	struct vm_head head;
	bool told, whole; /* whole: this stream has told all of them once */
	uint32_t waited, restart_in, restart_every, bridges_seen; /* s */
	instant wall;
	ino_t listens; /* libvirt's socket when it last ended */
	uint32_t fresh_count, more;
	bool has_lxc, lacks_virt; /* by this stream */
	bool virt_away;           /* by what is being told */
	struct vm_seen *fresh; /* VMS_MAX: what is being told */
	struct vm_page page;
	uint8_t value[FACT_VALUE_MAX];
	struct arena scratch;
};

/* ---- telling ---- */

static void tell_head(struct vms_watch *w)
{
	bridges_see(&w->head);
	w->head.describes = true;
	size_t size = vm_head_encode(&w->head, w->value, sizeof w->value);
	inventory_publish(w->body, FACT_KEY_VM, w->value, size);
	w->told = true;
}

/* What was seen last stays, with the word that it is old. */
static void tell_state(struct vms_watch *w, enum inventory_state state, instant since)
{
	if (w->told && w->head.state == state && !w->head.containers_seen)
		return;
	since = w->head.containers_seen ? w->head.since_wall : since;
	w->head.state = state;
	w->head.containers_seen = false;
	w->head.since_wall = state == INVENTORY_UNKNOWN || state == INVENTORY_STUCK ? since : 0;
	tell_head(w);
}

static void tell_page(struct vms_watch *w, uint32_t page)
{
	char key[FACT_KEY_MAX + 1];
	size_t size = 0;
	if (page < w->head.page_count) {
		vm_page_take(w->fresh, w->fresh_count, w->head.page_count, page, &w->page);
		size = vm_page_encode(&w->page, &w->scratch, w->value, sizeof w->value);
	}
	page_key(FACT_KEY_VM, page, key);
	inventory_publish(w->body, key, w->value, size);
}

static int by_uuid(const void *a, const void *b)
{
	const struct vm_seen *one = a, *other = b;
	return memcmp(one->uuid.bytes, other->uuid.bytes, VM_UUID_SIZE);
}

/* libvirt tells them in no order of its own: a page must not change with it. */
static void tell_all(struct vms_watch *w)
{
	uint32_t before = w->head.page_count;
	instant away_since = w->head.since_wall != 0 ? w->head.since_wall : w->wall;
	qsort(w->fresh, w->fresh_count, sizeof w->fresh[0], by_uuid);
	w->head = (struct vm_head){.state = INVENTORY_SEEN, .page_count = vm_pages_for(w->fresh_count, w->head.page_count),
	                           .vm_count = w->fresh_count, .more = w->more, .has_lxc = w->has_lxc, .lacks_virt = w->lacks_virt};
	if (w->virt_away) {
		w->head.state = INVENTORY_UNKNOWN;
		w->head.since_wall = away_since;
		w->head.containers_seen = true;
	}
	for (uint32_t i = 0; i < w->head.page_count || i < before; i++)
		tell_page(w, i);
	tell_head(w);
	w->whole = true;
	w->restart_every = 1;
	definition_sync_report(w->body, w->fresh, w->fresh_count);
	vm_guard_look(w->body->vm_guard);
	/* A container that migrates is down while a step waits for this report, and steps look only once a second. */
	if (w->has_lxc)
		engine_body_recheck(w->body->engine);
}

/* Nobody says when there is another one. */
static void look_at_bridges(struct vms_watch *w)
{
	struct vm_head now;
	if (!w->whole || ++w->bridges_seen < BRIDGES_EVERY)
		return;
	w->bridges_seen = 0;
	bridges_see(&now);
	if (strcmp(now.bridges, w->head.bridges) != 0 || strcmp(now.uplinks, w->head.uplinks) != 0)
		tell_head(w);
}

/* ---- the stream ---- */

static void on_line(void *context, const char *line)
{
	struct vms_watch *w = context;
	struct vm_seen vm;
	if (strcmp(line, "end") == 0) {
		tell_all(w);
		w->fresh_count = w->more = 0;
		w->virt_away = false;
	} else if (strcmp(line, DRIVER_VIRT_AWAY) == 0) {
		w->virt_away = true;
	} else if (strcmp(line, DRIVER_HAS_LXC) == 0 || strcmp(line, DRIVER_ONLY_LXC) == 0) {
		w->has_lxc = true;
		w->lacks_virt = strcmp(line, DRIVER_ONLY_LXC) == 0;
	} else if (driver_read(text_bytes(line), &vm) == DRIVER_VM && w->fresh_count < VMS_MAX) {
		w->fresh[w->fresh_count++] = vm;
	} else {
		w->more++;
	}
}

/* Its own number for each that was made; 0: there is none. */
static ino_t socket_of_libvirt(void)
{
	struct stat found;
	return stat("/run/libvirt/libvirt-sock", &found) == 0 || stat("/run/libvirt/virtqemud-sock", &found) == 0 ? found.st_ino : 0;
}

/* A helper that is not installed is no fault: this node has no virtual machines to tell of. */
static void on_end(void *context, const struct hand_result *r)
{
	struct vms_watch *w = context;
	w->whole = false;
	w->listens = socket_of_libvirt();
	w->restart_in = w->restart_every;
	w->restart_every = w->restart_every * 2 < RESTART_MAX ? w->restart_every * 2 : RESTART_MAX;
	if (r->outcome == HAND_REFUSED)
		tell_state(w, INVENTORY_NONE, 0);
	else
		tell_state(w, INVENTORY_UNKNOWN, w->wall);
}

static void follow(struct vms_watch *w)
{
	struct command_line command = {.program = PROGRAM_VIRT_WATCH};
	bool anew = w->restart_in > 0 && socket_of_libvirt() != w->listens; /* it has started: it may need another moment */
	if (w->restart_in > 0 && --w->restart_in > 0 && !anew)
		return;
	w->restart_in = 0;
	w->restart_every = anew ? 1 : w->restart_every;
	command_word(&command, "watch");
	w->waited = w->fresh_count = w->more = 0;
	w->has_lxc = w->lacks_virt = w->virt_away = false;
	if (tool_follow(&w->stream, &command, on_line, on_end, w) < 0)
		tell_state(w, INVENTORY_UNKNOWN, w->wall);
}

void vms_watch_again(struct vms_watch *w, instant wall)
{
	struct hand_view hand;
	duration stuck = tool_stuck_for(&w->stream);
	hand_look(w->body->hand, &hand);
	w->wall = wall;
	look_at_bridges(w);
	if (w->whole)
		definition_sync_tick(w->body);
	if (hand.standing == HAND_STANDING_NONE)
		tell_state(w, INVENTORY_BLIND, 0);
	else if (stuck > 0)
		tell_state(w, INVENTORY_STUCK, wall - stuck);
	else if (!tool_busy(&w->stream))
		follow(w);
	else if (!w->whole && ++w->waited == PATIENCE)
		tool_cancel(&w->stream);
}

/* ---- life ---- */

struct vms_watch *vms_watch_create(struct body *body)
{
	struct vms_watch *w = calloc(1, sizeof *w);
	if (w == NULL)
		return NULL;
	w->body = body;
	w->restart_every = 1;
	tool_open(&w->stream, body);
	w->fresh = calloc(VMS_MAX, sizeof *w->fresh);
	w->scratch = (struct arena){malloc(INVENTORY_SCRATCH), INVENTORY_SCRATCH, 0};
	if (w->fresh != NULL && w->scratch.data != NULL)
		return w;
	vms_watch_destroy(w);
	return NULL;
}

void vms_watch_destroy(struct vms_watch *w)
{
	if (w == NULL)
		return;
	tool_close(&w->stream);
	free(w->fresh);
	free(w->scratch.data);
	free(w);
}
