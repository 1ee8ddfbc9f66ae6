#include "actions/drbd/drbd_build.h"

#include <errno.h>
#include <string.h>

#include "actions/storage/disk_steps.h"
#include "proto/text/text.h"

/* ---- the survey ---- */

bool drbd_survey_plan(char *memo, const struct storage_row *storage, const char *pool)
{
	char port[12];
	say(port, sizeof port, "%u", storage->port);
	return memo_set(memo, "d.network", storage->network) && memo_set(memo, "d.port", port) &&
	       memo_set(memo, "d.pool", pool);
}

bool drbd_survey_pool(const struct engine_view *view, const struct storage_row *storage,
                      char out[DRBD_POOL_SIZE])
{
	struct storage_row below = {0};
	bool on_zfs =
	    storage_find(view, storage->source, &below, NULL) && storage_is_pooled(&below);
	out[0] = '\0';
	if (on_zfs)
		storage_volume_path(&below, "", out, DRBD_POOL_SIZE);
	else if (below.pool[0] != '\0')
		say(out, DRBD_POOL_SIZE, "%s/%s", below.group, below.pool);
	return on_zfs;
}

#define MEMO_ABSENT "d.absent" /* the ID of the host that gets no copy yet */

static bool is_left_out(CONTEXT, node_id node)
{
	char id[17];
	node_id_format(node, id);
	return volume_memo_is(context, MEMO_ABSENT, id);
}

/* A classic stack, which has no storage of type drbd in the ledger, needs both. */
static int plan_hosts(const struct engine_view *view, const struct storage_row *storage,
                      struct operation_plan *plan, struct step_why *why)
{
	struct engine_member host;
	struct storage_row declared;
	char id[17];
	bool one_suffices = storage_find(view, storage->name, &declared, NULL) &&
	                    storage_has(&declared, CAPABILITY_REPLICATED_VOLUMES);
	for (int side = 0; one_suffices && side < 2; side++) {
		if (!drbd_host_is_absent(view, storage->nodes[side]))
			continue;
		node_id_format(storage->nodes[side], id);
		if (!memo_set(plan->memo, MEMO_ABSENT, id))
			return DRBD_REFUSE(why, -E2BIG, "the operation's saved state is too large");
		say_more(plan->told, sizeof plan->told, DRBD_ONE_COPY);
		int r = drbd_require_host(view, storage->nodes[1 - side], &host, why);
		return r < 0 ? r : storage_holds_copies(view, storage->source, host.id, why);
	}
	int r = storage_mirror_check(view, storage, why);
	for (int side = 0; r == 0 && side < 2; side++)
		r = (one_suffices ? drbd_require_host_or_verdict
		                  : drbd_require_host)(view, storage->nodes[side], &host, why);
	return r;
}

int drbd_build_plan(const struct plan_context *context, const struct storage_row *storage,
                    struct operation_plan *plan, struct step_why *why)
{
	char pool[DRBD_POOL_SIZE];
	int r = plan_hosts(context->view, storage, plan, why);
	if (r < 0)
		return r;
	drbd_survey_pool(context->view, storage, pool);
	if (!drbd_survey_plan(plan->memo, storage, pool))
		return DRBD_REFUSE(why, -E2BIG, "the operation's saved state is too large");
	return drbd_enter_storage(context->view, storage->name, false, plan, why);
}

node_id drbd_build_partner(const struct engine_view *view, const struct storage_row *storage,
                           node_id node)
{
	node_id other = storage->nodes[storage->nodes[0] == node];
	return drbd_host_is_absent(view, other) ? node : other;
}

CHECK(drbd_build_planned)
{
	return volume_memo_number(context, "d.port") != 0 ? STEP_OK : STEP_SKIP;
}

CHECK(drbd_builds_both)
{
	char id[17];
	return memo_get(context->memo, MEMO_ABSENT, id, sizeof id)
	           ? STEP_SKIP
	           : drbd_build_planned(context, why);
}

CHECK(drbd_survey_due)
{
	return drbd_build_planned(context, why) == STEP_OK ? drbd_storage_entered(context, why)
	                                                   : STEP_SKIP;
}

/* The network that consists of this node's cluster address alone. */
static void own_network(CONTEXT, char out[IP_NETWORK_TEXT_MAX + 1])
{
	char text[ADDRESS_TEXT_SIZE], ip[ADDRESS_TEXT_SIZE] = "";
	struct engine_member self = {0};
	const char *port;
	view_member_by_id(context->view, context->self, &self);
	address_format(&self.address, text);
	address_split(text, ip, sizeof ip, &port);
	say(out, IP_NETWORK_TEXT_MAX + 1, "%s/%d", ip, self.address.family == 6 ? 128 : 32);
}

BUILD(drbd_survey)
{
	char network[IP_NETWORK_TEXT_MAX + 1] = "", pool[DRBD_POOL_SIZE] = "";
	memo_get(context->memo, "d.network", network, sizeof network);
	memo_get(context->memo, "d.pool", pool, sizeof pool);
	if (network[0] == '\0')
		own_network(context, network);
	drbd_call(context, pool[0] != '\0' ? PROGRAM_DRBD_LVM : PROGRAM_DRBD, "survey", NULL, out,
	          why);
	command_word(out, "%s", network);
	command_word(out, "%llu", (unsigned long long)volume_memo_number(context, "d.port"));
	if (pool[0] != '\0')
		command_word(out, "%s", pool);
	return true;
}

JUDGE(drbd_surveyed_last)
{
	enum step_verdict verdict = drbd_answered(context, result, why);
	if (verdict == STEP_OK && !memo_set(context->memo, "d.stage", "surveyed"))
		return verdict_why(why, STEP_FAILED, "the operation's saved state is too large");
	return verdict;
}

/* ---- reserving a minor and a port ---- */

bool drbd_build_due(CONTEXT)
{
	return !context->operation->undoing && volume_memo_is(context, "d.stage", "surveyed");
}

void drbd_slots_take(struct drbd_slots *slots, uint64_t number, uint32_t first)
{
	if (number >= first && number - first < DRBD_SLOTS)
		slots->taken[(number - first) / 8] |= (uint8_t)(1U << (number - first) % 8);
}

bool drbd_slot_is_taken(const struct drbd_slots *slots, uint32_t slot)
{
	return slots->taken[slot / 8] >> slot % 8 & 1;
}

static void take_row(struct drbd_slots *slots, const struct drbd_row *row, uint32_t first_port)
{
	drbd_slots_take(slots, row->minor, DRBD_FIRST_MINOR);
	drbd_slots_take(slots, row->port, first_port);
}

/* A slot is free if neither host, no row and no change of this transaction uses it. */
static bool find_slot(CONTEXT, const struct storage_row *storage,
                      const struct verb_changes *changes, uint32_t *out)
{
	struct drbd_slots hosts[2] = {0}, ledger = {0};
	char text[2 * sizeof ledger.taken + 1];
	struct drbd_row row;
	for (int side = 0; side < 2; side++) {
		if (is_left_out(context, storage->nodes[side]))
			continue;
		if (!drbd_answer_of(context->memo, storage->nodes[side], "slots", text,
		                    sizeof text) ||
		    !hex_parse(text, hosts[side].taken, sizeof hosts[side].taken))
			return false;
	}
	for (uint32_t cursor = 0; drbd_next(context->view, &cursor, &row, NULL);)
		take_row(&ledger, &row, storage->port);
	for (uint32_t i = 0; i < changes->count; i++) {
		const struct registry_row *change = &changes->list[i].row;
		if (change->kind == REGISTRY_DRBD && drbd_row_decode(change->bytes, &row))
			take_row(&ledger, &row, storage->port);
	}
	for (*out = 0; *out < DRBD_SLOTS; ++*out) {
		if (!drbd_slot_is_taken(&hosts[0], *out) && !drbd_slot_is_taken(&hosts[1], *out) &&
		    !drbd_slot_is_taken(&ledger, *out))
			return true;
	}
	return false;
}

bool drbd_addresses_fit(const char *first, const char *second, struct step_why *why)
{
	return (strcmp(first, second) != 0 && !strchr(first, ':') == !strchr(second, ':')) ||
	       DRBD_REFUSE(why, false,
	                   "DRBD cannot replicate between %s and %s: choose another --network",
	                   first, second);
}

bool drbd_place_copy(CONTEXT, struct drbd_row *row, int side, node_id node, const char *folder,
                     struct step_why *why)
{
	struct drbd_copy *copy = &row->copies[side];
	const char *peer = row->copies[1 - side].address;
	copy->node = node;
	say(copy->backing, sizeof copy->backing, "%sessaim-%u-op%llu", folder, row->minor,
	    (unsigned long long)context->operation->number);
	if (strlen(copy->backing) == DEVICE_PATH_MAX)
		return DRBD_REFUSE(why, false, "the path %s is too long for DRBD's volumes",
		                   folder);
	copy->missing = is_left_out(context, node);
	if (copy->missing) {
		copy->outdated = 1;
		return true;
	}
	if (!drbd_answer_of(context->memo, node, "address", copy->address, sizeof copy->address) ||
	    !drbd_answer_of(context->memo, node, "secret", row->secret, sizeof row->secret))
		return DRBD_REFUSE(why, false, "the storage's nodes changed meanwhile: try again");
	return peer[0] == '\0' || drbd_addresses_fit(peer, copy->address, why);
}

bool drbd_reserve(CONTEXT, const struct storage_row *storage, struct drbd_row *row,
                  struct verb_changes *out, struct step_why *why)
{
	char tag[VOLUME_TAG_MAX + 1], folder[DISK_PATH_SIZE];
	struct storage_row below;
	struct drbd_row other;
	uint32_t slot;
	if (row->size > DRBD_SIZE_MAX)
		return DRBD_REFUSE(why, false, DRBD_TOO_LARGE);
	if (!storage_find(context->view, storage->source, &below, NULL) ||
	    !storage_volume_path(&below, "", folder, sizeof folder))
		return DRBD_REFUSE(why, false, "the storage '%s' was removed", storage->source);
	if (!find_slot(context, storage, out, &slot))
		return DRBD_REFUSE(why, false,
		                   "all DRBD minors from %d to %d, or their ports from %u, are in "
		                   "use: essaim drbd list",
		                   DRBD_FIRST_MINOR, DRBD_FIRST_MINOR + DRBD_SLOTS - 1,
		                   storage->port);
	row->phase = DRBD_BUILDING;
	row->fixed_node_ids = view_level(context->view) >= DRBD_HEALING_LEVEL;
	row->ends_compared = view_level(context->view) >= DRBD_DEGRADED_LEVEL;
	row->operation = context->operation->number;
	row->minor = DRBD_FIRST_MINOR + slot;
	row->port = storage->port + slot;
	/* Operations that pick the same slot at once collide on this name, and one picks again. */
	if (row->name[0] == '\0')
		say(row->name, sizeof row->name, "essaim-%u", row->minor);
	if (drbd_find(context->view, row->name, &other, NULL))
		return DRBD_REFUSE(why, false, "the DRBD resource '%s' exists already", row->name);
	volume_tag(context->operation, tag);
	for (int side = 0; side < 2; side++) {
		struct drbd_copy *copy = &row->copies[side];
		say(copy->pool, sizeof copy->pool, "%s",
		    storage_is_pooled(&below) ? "" : below.pool);
		say(copy->tag, sizeof copy->tag, "%s-%u", tag, row->minor);
		if (!drbd_place_copy(context, row, side, storage->nodes[side], folder, why))
			return false;
	}
	/* The memo is committed only with the last batch of changes. */
	memo_set(context->memo, "d.stage", "reserved");
	return drbd_change(out, row, false, REGISTRY_ABSENT) ||
	       DRBD_REFUSE(why, false, "the DRBD resource '%s' cannot be recorded", row->name);
}

static bool has_room(struct verb_changes *changes, uint32_t count)
{
	changes->more |= changes->count + count > VERB_CHANGES_MAX;
	return !changes->more;
}

bool drbd_reserve_volume(CONTEXT, const char *storage, const char *volume, uint64_t size,
                         struct verb_changes *out, struct step_why *why)
{
	struct drbd_row row = {.kind = DRBD_PER_DISK, .size = size}, other;
	struct storage_row mirror;
	if (drbd_of_volume(context->view, storage, volume, &other, NULL))
		return other.operation == context->operation->number ||
		       DRBD_REFUSE(why, false, "the volume '%s/%s' exists already", storage,
		                   volume);
	if (!storage_find(context->view, storage, &mirror, NULL) ||
	    !storage_has(&mirror, CAPABILITY_REPLICATED_VOLUMES))
		return DRBD_REFUSE(why, false, "the storage '%s' was removed", storage);
	say(row.storage, sizeof row.storage, "%s", storage);
	say(row.volume, sizeof row.volume, "%s", volume);
	return !has_room(out, 1) || drbd_reserve(context, &mirror, &row, out, why);
}

/* ---- building ---- */

static struct disk_list list; /* large, and used for the length of one call */

/* The disk whose blocks the next resource of that word shares, or NULL. */
static const struct disk_copy *next_clone(CONTEXT, const char *word)
{
	struct drbd_row row;
	uint32_t count =
	    drbd_turn(context, word, &row) && disks_of(context, &list) ? list.count : 0;
	for (const struct disk_copy *disk = list.disks; disk < list.disks + count; disk++) {
		if (disk->shares && strcmp(disk->to.storage, row.storage) == 0 &&
		    strcmp(disk->to.volume, row.volume) == 0)
			return disk;
	}
	return NULL;
}

BUILD(drbd_create_copy)
{
	struct drbd_row row, origin;
	const struct disk_copy *clone = next_clone(context, "create");
	if (clone == NULL || !drbd_turn(context, "create", &row))
		return drbd_call_each(context, PROGRAM_DRBD_LVM, "create", out, why);
	if (!drbd_call(context, PROGRAM_DRBD_LVM, "create-clone", &row, out, why))
		return false;
	command_word(out, view_known_as(context->view, list.target) == context->self ? "source"
	                                                                             : "peer");
	if (clone->padded) {
		command_word(out, "%s", clone->from.path);
		command_word(out, "%s", clone->from.tag);
		return true;
	}
	int side = drbd_of_path(context->view, clone->from.path, &origin, NULL)
	               ? drbd_side_of(context->view, &origin, context->self)
	               : -1;
	if (side < 0)
		return DRBD_REFUSE(why, false, "this node has no copy of %s", clone->from.path);
	command_word(out, "%s", origin.copies[side].backing);
	command_word(out, "%s", origin.copies[side].tag);
	command_word(out, "%s", origin.name);
	return true;
}

JUDGE(drbd_copy_created)
{
	char answer[4];
	bool equal = result->out.size > 0 &&
	             memo_get((const char *)result->out.data, "equal", answer, sizeof answer);
	if (!equal && next_clone(context, "create") != NULL &&
	    !memo_set(context->memo, DRBD_CLONES_DIFFER, "yes"))
		return verdict_why(why, STEP_FAILED, "the operation's saved state is too large");
	return drbd_each_done(context, result, why);
}

BUILD(drbd_start_copy)
{
	return drbd_call_each(context, PROGRAM_DRBD, "start", out, why);
}

BUILD(drbd_first_sync)
{
	struct drbd_row row;
	bool zeroed = drbd_turn(context, "first-sync", &row) &&
	              drbd_answer_is(context->memo, row.copies[0].node, "zeroed", "yes") &&
	              drbd_answer_is(context->memo, row.copies[1].node, "zeroed", "yes");
	bool built = drbd_call_each(context, PROGRAM_DRBD_WAIT, "first-sync", out, why);
	if (next_clone(context, "first-sync") != NULL)
		command_word(out,
		             volume_memo_is(context, DRBD_CLONES_DIFFER, "yes") ? "send" : "skip");
	else
		command_word(out, zeroed ? "skip" : "full");
	return built;
}

BUILD(drbd_open_new)
{
	return drbd_call_each(context, PROGRAM_DRBD_WAIT, "make-primary", out, why);
}

/* ---- the outcome ---- */

static bool record_volume(CONTEXT, const struct drbd_row *row, struct verb_changes *out)
{
	struct volume_row volume = {.size = row->size, .operation = row->operation};
	memcpy(volume.storage, row->storage, sizeof volume.storage);
	memcpy(volume.name, row->volume, sizeof volume.name);
	memcpy(volume.tag, row->copies[0].tag, sizeof volume.tag);
	volume.disk_id = disks_inherited_id(context, &volume);
	return row->kind != DRBD_PER_DISK || volume_change(out, &volume, false, REGISTRY_ANY);
}

/* If undoing did not finish, the rest is listed as a volume, so that `volume remove` finds it. */
bool drbd_build_rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                     struct step_why *why)
{
	struct drbd_row row;
	uint64_t version;
	for (uint32_t cursor = 0;
	     drbd_selected(context, &cursor, &row, &version) && has_room(out, 2);) {
		bool left = state != OPERATION_DONE && state != OPERATION_UNDONE;
		bool kept = state == OPERATION_DONE || (left && row.kind == DRBD_PER_DISK);
		if (left && kept)
			verdict_why(why, STEP_OK,
			            "to remove what is left: essaim volume remove %s/%s",
			            row.storage, row.volume);
		else if (left)
			verdict_why(why, STEP_OK,
			            "/etc/drbd.d/%s.res and %s may be left on its hosts", row.name,
			            row.copies[0].backing);
		else if (kept && (row.copies[0].missing || row.copies[1].missing))
			verdict_why(why, STEP_OK, DRBD_ONE_COPY);
		row.phase = left ? DRBD_REMOVING : DRBD_READY;
		if (!drbd_change(out, &row, !kept, version) ||
		    (kept && !record_volume(context, &row, out)))
			return false;
	}
	return true;
}
