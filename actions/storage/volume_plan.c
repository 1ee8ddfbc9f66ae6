#include "actions/storage/volume_plan.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "actions/storage/lvm.h"
#include "actions/storage/volume_disks.h"
#include "actions/storage/volume_hosts.h"
#include "actions/vm/rekeyed_rows.h"
#include "actions/view_names.h"

#define SIZE_MAX_BYTES (UINT64_C(1) << 60)

/* ---- names ---- */

/* "STORAGE/NAME" into both. */
static int split(const char *title, struct volume_row *out, struct step_why *why)
{
	size_t size = strcspn(title, "/");
	if (title[size] == '\0' || size == 0 || size > NAME_MAX_SIZE) {
		verdict_why(why, STEP_FAILED, "'%.170s' is not a volume: give STORAGE/NAME", title);
		return -EINVAL;
	}
	memcpy(out->storage, title, size);
	out->storage[size] = '\0';
	if (!volume_name_legal(title + size + 1)) {
		verdict_why(why, STEP_FAILED, "'%.120s' is not a valid volume name: use at most %d letters, digits and ._+-, and do not begin with . or -",
		            title + size + 1, VOLUME_TITLE_MAX);
		return -EINVAL;
	}
	memcpy(out->name, title + size + 1, strlen(title + size + 1) + 1);
	return 0;
}

static int name_fits(const struct storage_row *storage, const char *name, struct step_why *why)
{
	struct error error;
	if (!volume_name_legal(name)) {
		verdict_why(why, STEP_FAILED, "'%.120s' is not a valid volume name: use at most %d letters, digits and ._+-, and do not begin with . or -",
		            name, VOLUME_TITLE_MAX);
		return -EINVAL;
	}
	const char *illegal = storage_driver(storage)->illegal_letters;
	if (illegal != NULL && name[strcspn(name, illegal)] != '\0') {
		verdict_why(why, STEP_FAILED, "the name of a volume on '%s' cannot contain '%c': choose another name than '%s'",
		            storage->name, name[strcspn(name, illegal)], name);
		return -EINVAL;
	}
	if (storage_has(storage, CAPABILITY_LOGICAL) && lvm_name_check(name, &error) < 0) {
		verdict_why(why, STEP_FAILED, "%.400s", error.text);
		return -EINVAL;
	}
	return 0;
}

int volume_name_free(const struct engine_view *view, const struct volume_place *place, const char *name,
                     struct step_why *why)
{
	struct volume_row other;
	int r = name_fits(&place->storage, name, why);
	if (r < 0 || !volume_find(view, place->storage.name, name, place->volume.node, &other, NULL))
		return r;
	verdict_why(why, STEP_FAILED, "the volume '%s/%s' already exists: essaim volume show %s/%s", other.storage, other.name,
	            other.storage, other.name);
	return -EEXIST;
}

/* ---- sizes ---- */

int volume_size(const char *text, uint64_t was, uint64_t *out, struct step_why *why)
{
	uint64_t more, start = was != 0 && text[0] == '+' ? was : 0;
	if (!verb_size(text + (start != 0), &more)) {
		verdict_why(why, STEP_FAILED, "'%.40s' is not a size: use a value such as 20G, 512M or 1048576B%s", text,
		            was != 0 ? ", or +5G to add that much" : "");
		return -EINVAL;
	}
	if (more == 0 || more > SIZE_MAX_BYTES || start > SIZE_MAX_BYTES - more || more % VOLUME_UNIT != 0) {
		verdict_why(why, STEP_FAILED, "'%.40s' is not a valid volume size: it must be a multiple of %d bytes, at most 1024P", text,
		            VOLUME_UNIT);
		return -EINVAL;
	}
	*out = start + more;
	if (*out > was)
		return 0;
	if (*out == was)
		verdict_why(why, STEP_FAILED, "the volume already has %llu bytes", (unsigned long long)was);
	else
		verdict_why(why, STEP_FAILED, "the volume has %llu bytes, and this command cannot shrink it: data at its end would be lost",
		            (unsigned long long)was);
	return -EINVAL;
}

/* ---- nodes ---- */

static bool serves(const struct storage_row *storage, const struct engine_member *member)
{
	return storage_on(storage, member->id) && member->state != UNREACHABLE && member->role != ROLE_WITNESS;
}

static int take_named(const struct engine_view *view, const char *name, struct volume_place *out, struct step_why *why)
{
	if (!view_member_by_name(view, name, &out->node))
		return refuse_unknown_node(view, name, why);
	if (storage_on(&out->storage, out->node.id) && out->node.role != ROLE_WITNESS)
		return 0;
	verdict_why(why, STEP_FAILED, "the storage '%s' is not on '%s': essaim storage show %s", out->storage.name,
	            out->node.name, out->storage.name);
	return -EINVAL;
}

/* Where nobody said which: of a shared storage any that answers; else the only one, or where it was asked. */
static int take_any(const struct plan_context *context, struct volume_place *out, struct step_why *why)
{
	const struct storage_row *storage = &out->storage;
	struct engine_member member;
	uint32_t count = 0;
	bool here = false;
	for (uint32_t i = 0; context->view->member(context->view->context, i, &member); i++) {
		if (!storage_on(storage, member.id) || member.role == ROLE_WITNESS || (storage->shared && !serves(storage, &member)))
			continue;
		if (count++ == 0 || member.id == context->from)
			out->node = member;
		here = here || member.id == context->from;
	}
	if (here || count == 1 || (storage->shared && count > 0))
		return 0;
	if (count == 0) {
		verdict_why(why, STEP_FAILED, "no node of the storage '%s' is reachable: essaim storage show %s", storage->name,
		            storage->name);
		return -EHOSTUNREACH;
	}
	verdict_why(why, STEP_FAILED, "'%s' is local to each of %u nodes: choose one with --node NAME", storage->name, count);
	return -EINVAL;
}

static int answers(const struct volume_place *place, struct step_why *why)
{
	if (place->node.state != UNREACHABLE)
		return 0;
	verdict_why(why, STEP_FAILED, "'%s' is unreachable, and no other node can do this: essaim node show %s", place->node.name,
	            place->node.name);
	return -EHOSTUNREACH;
}

/* ---- which volume ---- */

/* Number of the operation that is about to forget it; 0: none. */
static uint64_t being_forgotten(const struct engine_view *view, const char *storage)
{
	struct registry_row row;
	for (uint32_t cursor = 0; view->next_row(view->context, REGISTRY_OPERATION, &cursor, &row);) {
		const struct operation_row *o = row.operation;
		const char *name = arguments_get(&o->arguments, "name");
		if (strcmp(o->noun, "storage") == 0 && strcmp(o->verb, "remove") == 0 && name != NULL && strcmp(name, storage) == 0)
			return o->number;
	}
	return 0;
}

/* Until all that is recorded of it names its nodes as they are, nobody can say which volumes a node has. */
static int nodes_settled(const struct engine_view *view, const struct storage_row *storage, struct step_why *why)
{
	struct volume_row volume;
	int r = 0;
	for (uint32_t i = 0; r == 0 && i < storage->node_count; i++)
		r = rekeyed_refuse(view, storage->nodes[i], why);
	for (uint32_t cursor = 0; r == 0 && volume_next(view, &cursor, &volume);)
		r = strcmp(volume.storage, storage->name) == 0 ? rekeyed_refuse(view, volume.node, why) : 0;
	return r;
}

static int take_storage(const struct plan_context *context, struct volume_place *out, struct step_why *why)
{
	memset(out, 0, sizeof *out);
	int r = split(arguments_get(context->arguments, "volume"), &out->volume, why);
	if (r < 0)
		return r;
	if (!storage_find(context->view, out->volume.storage, &out->storage, NULL))
		return refuse_unknown_storage(context->view, out->volume.storage, why);
	r = nodes_settled(context->view, &out->storage, why);
	if (r < 0)
		return r;
	unsigned long long number = being_forgotten(context->view, out->volume.storage);
	if (number != 0) {
		verdict_why(why, STEP_FAILED, "operation %llu is removing its storage: essaim op show %llu", number, number);
		return -EBUSY;
	}
	return storage_awaits_upgrade(context->view, &out->storage, why) ? -EOPNOTSUPP : 0;
}

static int take_node(const struct plan_context *context, struct volume_place *out, struct step_why *why)
{
	const char *node = arguments_get(context->arguments, "node");
	int r = node == NULL ? take_any(context, out, why) : take_named(context->view, node, out, why);
	if (r == 0)
		r = answers(out, why);
	if (r == 0)
		r = volume_stack_writable(context->view, out, why);
	out->volume.node = out->storage.shared ? 0 : out->node.id;
	return r;
}

int volume_place_new(const struct plan_context *context, struct volume_place *out, struct step_why *why)
{
	int r = take_storage(context, out, why);
	if (r == 0)
		r = take_node(context, out, why);
	return r < 0 ? r : volume_name_free(context->view, out, out->volume.name, why);
}

/* How many nodes have one of that name; *node is one of them. */
static uint32_t holders(const struct engine_view *view, const struct volume_row *wanted, node_id *node)
{
	struct volume_row row;
	uint32_t count = 0;
	for (uint32_t cursor = 0; volume_next(view, &cursor, &row);) {
		if (strcmp(row.storage, wanted->storage) == 0 && strcmp(row.name, wanted->name) == 0) {
			*node = row.node;
			count++;
		}
	}
	return count;
}

/* The one node that has it, if nobody said which. */
static int take_holder(const struct plan_context *context, struct volume_place *out, struct step_why *why)
{
	const char *title = arguments_get(context->arguments, "volume");
	node_id node = 0;
	uint32_t count = holders(context->view, &out->volume, &node);
	if (count == 0)
		return refuse_unknown_volume(context->view, title, why);
	if (count > 1) {
		verdict_why(why, STEP_FAILED, "%u nodes have a volume '%.170s': choose one with --node NAME", count, title);
		return -EINVAL;
	}
	if (!view_member_by_id(context->view, node, &out->node)) {
		verdict_why(why, STEP_FAILED, "the volume's node is no longer a member: essaim volume adopt %.170s "
		                              "--node NODE, or essaim volume forget %.170s", title, title);
		return -EHOSTUNREACH;
	}
	out->volume.node = node;
	return answers(out, why);
}

int volume_place_of(const struct plan_context *context, struct volume_place *out, struct step_why *why)
{
	bool named = arguments_get(context->arguments, "node") != NULL;
	int r = take_storage(context, out, why);
	if (r == 0)
		r = named || out->storage.shared ? take_node(context, out, why) : take_holder(context, out, why);
	struct volume_row wanted = out->volume;
	if (r == 0 && !volume_find(context->view, wanted.storage, wanted.name, wanted.node, &out->volume, &out->version))
		r = refuse_unknown_volume(context->view, arguments_get(context->arguments, "volume"), why);
	if (r == 0 && !named && out->storage.shared) {
		struct volume_hosts hosts;
		volume_hosts_find(context->view, out, &hosts);
		if (hosts.count > 0)
			view_member_by_id(context->view, hosts.list[0], &out->node);
	}
	return r;
}

bool volume_lost(const struct engine_view *view, const char *title, struct volume_row *out)
{
	char other[NAME_MAX_SIZE + VOLUME_TITLE_MAX + 2];
	struct engine_member node;
	for (uint32_t cursor = 0; volume_next(view, &cursor, out);) {
		snprintf(other, sizeof other, "%s/%s", out->storage, out->name);
		if (out->node != 0 && strcmp(other, title) == 0 &&
		    !view_member_by_id(view, view_known_as(view, out->node), &node))
			return true;
	}
	return false;
}

/* ---- the plan ---- */

bool volume_lock(const struct volume_place *place, const char *name, struct operation_plan *out)
{
	char lock[OPERATION_SUBJECT_MAX + NAME_MAX_SIZE + VOLUME_TITLE_MAX];
	snprintf(lock, sizeof lock, "volume %s/%s%s%s", place->storage.name, name, place->storage.shared ? "" : " on ",
	         place->storage.shared ? "" : place->node.name);
	/* An operation that waits for a dead host must not keep a machine on a shared volume from failing over. So a
	 * migration takes the lock above instead. */
	return locks_add(&out->locks, false, lock) && (place->storage.shared || volume_lock_disk(place, name, &out->locks));
}

/* One at a time changes a group's metadata: on its node, or anywhere if all reach the same. */
static bool lock_group(const struct volume_place *place, struct operation_plan *out)
{
	char lock[NAME_MAX_SIZE + VOLUME_NAME_MAX + 32];
	if (!storage_has(&place->storage, CAPABILITY_LOGICAL))
		return true;
	if (place->storage.shared)
		snprintf(lock, sizeof lock, "volume group %s of %s", place->storage.group, place->storage.name);
	else
		snprintf(lock, sizeof lock, "volume group %s on %s", place->storage.group, place->node.name);
	return locks_add(&out->locks, true, lock);
}

static bool tell_steps(const struct volume_place *place, const char *also, uint64_t size, char memo[OPERATION_MEMO_MAX + 1])
{
	const struct storage_row *s = &place->storage;
	bool thin = storage_has(s, CAPABILITY_THIN), group = storage_has(s, CAPABILITY_LOGICAL);
	char text[24], where[DISK_PATH_SIZE];
	snprintf(text, sizeof text, "%llu", (unsigned long long)size);
	storage_place(s, where);
	return memo_set(memo, "kind", storage_driver(s)->steps) && memo_set(memo, "storage", s->name) &&
	       memo_set(memo, group ? "group" : "path", group ? s->group : where) &&
	       (!thin || !group || memo_set(memo, "pool", s->pool)) && memo_set(memo, "name", place->volume.name) &&
	       (place->volume.tag[0] == '\0' || memo_set(memo, "tag", place->volume.tag)) &&
	       (!place->volume.sparse || memo_set(memo, "sparse", "yes")) && memo_set(memo, "size", text) &&
	       (also == NULL || memo_set(memo, "new", also));
}

int volume_plan(const struct volume_place *place, const char *also, uint64_t size, struct operation_plan *out,
                struct step_why *why)
{
	out->target_count = 1;
	out->targets[0] = place->node.id;
	say(out->subject, sizeof out->subject, "%s/%s on %s", place->storage.name, place->volume.name, place->node.name);
	if (volume_lock(place, place->volume.name, out) && (also == NULL || volume_lock(place, also, out)) &&
	    lock_group(place, out) && tell_steps(place, also, size, out->memo))
		return 0;
	verdict_why(why, STEP_FAILED, "the names of the storage, its group or folder, and the volume are too long together");
	return -ENAMETOOLONG;
}

bool volume_of(const struct step_context *context, struct volume_row *out, uint64_t *version)
{
	char storage[NAME_MAX_SIZE + 1], name[VOLUME_TITLE_MAX + 1];
	struct storage_row row;
	if (!memo_get(context->memo, "storage", storage, sizeof storage) || !memo_get(context->memo, "name", name, sizeof name) ||
	    !storage_find(context->view, storage, &row, NULL))
		return false;
	return volume_find(context->view, storage, name, row.shared ? 0 : context->operation->targets[0], out, version);
}

bool volume_place_here(const struct step_context *context, struct volume_place *out)
{
	return volume_of(context, &out->volume, &out->version) && storage_find(context->view, out->volume.storage, &out->storage, NULL) &&
	       view_member_by_id(context->view, context->self, &out->node);
}

int volume_take_sparse(const struct plan_context *context, struct volume_place *place, struct step_why *why)
{
	place->volume.sparse = arguments_get(context->arguments, "sparse") != NULL;
	return place->volume.sparse && storage_lacks(&place->storage, CAPABILITY_FILES, "--sparse applies only to files: use a "
	                                             "thin pool for sparse LVM volumes", why) ? -EINVAL : 0;
}
