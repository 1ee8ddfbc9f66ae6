/*
 * stop_copies.c: the DRBD resources that need the node's copy. The ledger's marks and the kernels
 * must both allow the stop. A resource without a row is judged by the kernels alone.
 */
#include "actions/vm/maintenance/stop_internal.h"

#include <string.h>

#include "actions/drbd/drbd_rows.h"
#include "actions/vm/ha/vm_failover.h"
#include "proto/text/text.h"

uint64_t stop_drbd_hash(const struct engine_view *view, node_id node)
{
	char key[FACT_KEY_MAX + 1];
	uint64_t hash = bytes_hash(vm_fact_of(view, node, FACT_KEY_DRBD), 0);
	for (uint32_t page = 0; page < DRBD_PAGES_MAX; page++) {
		page_key(FACT_KEY_DRBD, page, key);
		hash = bytes_hash(vm_fact_of(view, node, key), hash);
	}
	return hash;
}

const struct drbd_holder *stop_peer_in(const struct drbd_holder *holders,
                                       const struct drbd_pair *pair, node_id node)
{
	for (int side = 0; side < 2 && pair->holders[1] != NO_HOLDER; side++) {
		if (holders[pair->holders[side]].node == node)
			return &holders[pair->holders[1 - side]];
	}
	return NULL;
}

/* False unless we have what that member says of its DRBD now. */
static bool current_head(const struct stop_check *c, node_id node, struct drbd_head *out)
{
	alignas(16) uint8_t memory[8192];
	struct arena arena = {memory, sizeof memory, 0};
	const struct stop_answer *answer = stop_answer_of(c, node);
	char key[FACT_KEY_MAX + 1];
	struct fact_view fact;
	if (answer == NULL || !stop_fact(c, node, FACT_KEY_DRBD, &fact) ||
	    !drbd_head_decode(fact.value, &arena, out))
		return false;
	for (uint32_t page = 0; page < out->page_count; page++) {
		page_key(FACT_KEY_DRBD, page, key);
		if (!stop_fact(c, node, key, &fact))
			return false;
	}
	return answer->is_old || answer->drbd_hash == stop_drbd_hash(c->view, node);
}

static bool knows_all_resources(const struct stop_check *c)
{
	struct drbd_head head;
	struct fact_view fact;
	uint32_t found = 0;
	if (!current_head(c, c->node.id, &head))
		return !stop_expects_reports(c) && !stop_fact(c, c->node.id, FACT_KEY_DRBD, &fact);
	for (uint32_t i = 0; i < c->holder_count; i++)
		found += c->holders[i].node == c->node.id;
	return head.state == INVENTORY_NONE ||
	       (head.state == INVENTORY_SEEN && head.more == 0 && found >= head.resource_count);
}

static uint32_t count_disks(const struct drbd_resource *resource, const char *state)
{
	uint32_t count = 0;
	for (uint32_t i = 0; i < resource->volume_count; i++)
		count += strcmp(resource->volumes[i].disk, state) == 0;
	return count;
}

static bool is_current(const struct drbd_resource *resource)
{
	return resource->volume_count > 0 &&
	       count_disks(resource, "UpToDate") == resource->volume_count &&
	       !resource->incomplete && !resource->trouble.unreadable && !resource->disk_hangs;
}

/* One resource on the node. */
struct copy {
	const struct drbd_holder *holder;
	char title[DRBD_TITLE_SIZE];
	bool is_marked; /* as outdated */
};

/* With more than one peer, even a useless copy may be needed for DRBD's quorum. */
static bool is_behind(const struct copy *copy, enum drbd_verdict verdict)
{
	const struct drbd_resource *own = copy->holder->resource;
	if (own->peer_count > 1 || verdict == DRBD_SPLIT_BRAIN || verdict == DRBD_DIVERGED ||
	    verdict == DRBD_UNRELATED || verdict == DRBD_SUSPENDED || verdict == DRBD_UNKNOWN)
		return false;
	return copy->is_marked ||
	       count_disks(own, "UpToDate") + count_disks(own, "Consistent") == 0;
}

/* Returns whether the connection can be spared. */
static bool check_pair(const struct stop_check *c, const struct copy *copy,
                       const struct drbd_pair *pair)
{
	const struct drbd_holder *peer = stop_peer_in(c->holders, pair, c->node.id);
	const struct stop_advice show = {"drbd show", copy->holder->resource->name};
	enum drbd_verdict verdict = pair->judgement.verdict;
	if (peer == NULL || !peer->known || !current_head(c, peer->node, &(struct drbd_head){0}))
		stop_object(c, STOP_COPY, show,
		            "'%s' may have the last current copy of %s: the other copy is down, or "
		            "has no current report",
		            c->node.name, copy->title);
	else if (verdict == DRBD_FINE || verdict == DRBD_VERIFYING ||
	         (is_current(peer->resource) && is_behind(copy, verdict)))
		return true;
	else if (strcmp(peer->resource->role, "Primary") == 0 && !is_current(peer->resource) &&
	         is_current(copy->holder->resource))
		stop_object(c, STOP_COPY, show,
		            "'%s' uses %s, and reads it through the copy on '%s'", peer->name,
		            copy->title, c->node.name);
	else if (verdict == DRBD_RESYNCING && pair->judgement.done >= 0 &&
	         !is_current(peer->resource))
		stop_object(c, STOP_COPY, show,
		            "'%s' is the source of a resync of %s to '%s' (%d %% done)",
		            c->node.name, copy->title, peer->name, pair->judgement.done / 100);
	else
		stop_object(c, STOP_COPY, show, "'%s' may have the last current copy of %s: %s",
		            c->node.name, copy->title, drbd_verdict_sentence(verdict));
	return false;
}

/* Returns whether the kernels allow the stop. */
static bool check_connections(const struct stop_check *c, const struct copy *copy)
{
	uint32_t own = (uint32_t)(copy->holder - c->holders);
	const struct drbd_resource *resource = copy->holder->resource;
	bool has_spare = false;
	for (const struct drbd_pair *pair = c->pairs; pair < c->pairs + c->pair_count; pair++) {
		if (pair->holders[0] != own && pair->holders[1] != own)
			continue;
		if (pair->judgement.verdict == DRBD_EMPTY &&
		    count_disks(resource, "Inconsistent") == resource->volume_count)
			return true;
		if (!check_pair(c, copy, pair))
			return false;
		has_spare |= is_current(stop_peer_in(c->holders, pair, c->node.id)->resource);
	}
	if (!has_spare)
		stop_object(c, STOP_COPY, ADVICE("drbd show", resource->name),
		            "'%s' has the only copy of %s: its peers have no disk", c->node.name,
		            copy->title);
	return has_spare;
}

static void check_managed(const struct stop_check *c, const struct drbd_row *row, int side)
{
	struct copy copy = {.is_marked = row->copies[side].outdated != 0};
	const struct stop_advice show = {"drbd show", row->name};
	drbd_title(row, copy.title);
	for (uint32_t i = 0; i < c->holder_count; i++) {
		if (c->holders[i].node == c->node.id &&
		    strcmp(c->holders[i].resource->name, row->name) == 0)
			copy.holder = &c->holders[i];
	}
	if (copy.holder != NULL && !check_connections(c, &copy))
		return;
	if (row->copies[1 - side].outdated != 0)
		stop_object(c, STOP_COPY, show,
		            "'%s' has the last current copy of %s: the other is marked as outdated",
		            c->node.name, copy.title);
	else if (copy.holder == NULL && !copy.is_marked)
		stop_object(c, STOP_COPY, show,
		            "'%s' may have the last current copy of %s, which is not up there",
		            c->node.name, copy.title);
}

void stop_check_copies(const struct stop_check *c)
{
	struct drbd_row row;
	if (!knows_all_resources(c)) {
		stop_object(c, STOP_UNKNOWN, ADVICE("drbd list", NULL),
		            "the DRBD resources of '%s' are unknown: its report is missing, old or "
		            "incomplete",
		            c->node.name);
		return;
	}
	for (uint32_t cursor = 0; drbd_next(c->view, &cursor, &row, NULL);) {
		int side = drbd_side_of(c->view, &row, c->node.id);
		if (side >= 0 && row.phase == DRBD_READY)
			check_managed(c, &row, side);
	}
	for (uint32_t i = 0; i < c->holder_count; i++) {
		struct copy copy = {.holder = &c->holders[i]};
		const char *name = copy.holder->resource->name;
		if (copy.holder->node != c->node.id ||
		    (drbd_find(c->view, name, &row, NULL) &&
		     drbd_side_of(c->view, &row, c->node.id) >= 0))
			continue;
		say(copy.title, sizeof copy.title, "%s", name);
		check_connections(c, &copy);
	}
}
