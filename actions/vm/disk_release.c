#include "actions/storage/disk_release.h"

#include <errno.h>
#include <string.h>

#include "actions/storage/disk_kept.h"
#include "actions/storage/volume_disks.h"
#include "actions/vm/disk_release_hosts.h"
#include "actions/vm/history/guest_state.h"
#include "actions/vm/history/release_filter.h"
#include "actions/vm/history/snapshot.h"
#include "actions/vm/vm_preflight.h"
#include "actions/vm/vm_rows.h"
#include "proto/text/text.h"

/* ---- kept states ---- */

/* The host of the search is the state's. A second mount of a folder has the same file names. */
static bool state_loses(const struct host_check *s, const struct state_disk *needed,
                        const struct released_disk *disk)
{
	const struct disk_release *release = s->release;
	bool follows = release->leaves ||
	               (release->fate == DISK_IS_RENAMED && !(needed->flags & NEED_BACKING));
	struct disk_location at;
	if (strcmp(disk->tag, needed->end.tag) == 0)
		return !follows;
	if (!state_locate(s->context->view, needed, &at) ||
	    strcmp(disk_file_name(at.path), disk_file_name(disk->path)) != 0)
		return false;
	if (strcmp(at.path, disk->path) == 0 && (needed->end.shared || s->host.id == release->node))
		return !follows || disk->tag[0] != '\0' || at.record[0] != '\0';
	if (needed->end.storage[0] != '\0' && disk->storage[0] != '\0')
		return false;
	return s->host.state == UNREACHABLE ? !release->leaves
	                                    : !host_has_another_disk(s, disk->path, at.path);
}

static bool is_deleted_too(const struct host_check *s, const struct disk_list *record)
{
	char fate[16];
	const char *title = arguments_get(s->context->arguments, "confirms");
	return (title != NULL && kept_is_confirmed(s->context->view, record, title)) ||
	       (s->release->record != NULL && strcmp(s->release->record, record->tag) == 0) ||
	       (s->context->confirmed != NULL &&
	        memo_get(s->context->confirmed, record->tag, fate, sizeof fate));
}

/* It saves locating the copy. */
static bool is_another_copy(const struct disk_copy *copy, const struct released_disk *disk)
{
	return copy != NULL &&
	       strcmp(disk_file_name(copy->to.path), disk_file_name(disk->path)) != 0;
}

static int check_states(struct host_check *s, const char *except_owner)
{
	static struct disk_list record; /* Both are too large for the stack. */
	static struct guest_state state;
	const struct engine_view *view = s->context->view;
	const struct release_filter *filter = release_filter_of(view, s->release);
	struct step_why objection = {""};
	uint64_t oldest = UINT64_MAX; /* of the states that object, since it can be deleted first */
	for (uint32_t cursor = 0; kept_next_about(view, &cursor, filter->texts, &record);) {
		if (kept_operation(&record) >= oldest || is_deleted_too(s, &record) ||
		    strcmp(record.owner, except_owner) == 0 ||
		    !state_of_record(view, &record, &state))
			continue;
		if (!view_member_by_id(view, record.source, &s->host))
			s->host = (struct engine_member){.id = record.source, .state = UNREACHABLE};
		for (uint32_t i = 0; i < state.count * s->release->count; i++) {
			const struct released_disk *disk = &s->release->disks[i / state.count];
			unsigned long long id = kept_operation(&record);
			const struct state_disk *needed = &state.disks[i % state.count];
			if (!release_filter_matches(filter, needed, disk) ||
			    is_another_copy(snapshot_disk(&record, &state, needed->label), disk) ||
			    !state_loses(s, needed, disk))
				continue;
			verdict_cause(&objection, STEP_FAILED, CAUSE_IN_USE,
			              "the kept state %llu of '%s' needs %s; to delete that state "
			              "with its old disks: essaim volume confirm %llu",
			              id, state.guest.row.name, disk->path, id);
			if (is_snapshot(&record))
				verdict_cause(&objection, STEP_FAILED, CAUSE_IN_USE,
				              "the snapshot '%s' of '%s' needs %s; to delete it: "
				              "essaim vm remove-snapshot %s %llu",
				              record.snapshot, state.guest.row.name, disk->path,
				              record.owner, id);
			oldest = id;
			break;
		}
	}
	if (oldest == UINT64_MAX)
		return 0;
	*s->why = objection;
	return -EBUSY;
}

bool state_of_another_needs(const struct plan_context *context, const struct disk_end *disk,
                            node_id node, const char *owner)
{
	const struct disk_release release = {
	    .node = node,
	    .count = 1,
	    .disks = {{.path = disk->path, .storage = disk->storage, .tag = disk->tag}}};
	struct step_why ignored;
	return check_states(
		   &(struct host_check){.context = context, .release = &release, .why = &ignored},
		   owner) != 0;
}

bool kept_disk_is_needed(const struct plan_context *context, const struct disk_list *kept,
                         uint32_t index, struct step_why *why)
{
	char path[DISK_KEPT_PATH_SIZE], tag[VOLUME_TAG_MAX + 1];
	const struct disk_release release = {
	    .record = kept->tag,
	    .node = kept->source,
	    .count = 1,
	    .disks = {{.path = path, .storage = kept->disks[index].from.storage, .tag = tag}}};
	say(tag, sizeof tag, "%s", state_tag_of(context->view, kept, index));
	return kept_present_path(context->view, kept, index, path) &&
	       check_states(
		   &(struct host_check){.context = context, .release = &release, .why = why}, "") !=
	           0;
}

/* A volume that is renamed as a plain file would leave its record without data. */
static int check_second_mounts(struct host_check *s)
{
	const struct engine_view *view = s->context->view;
	char path[DISK_PATH_SIZE];
	struct volume_row volume;
	struct storage_row storage;
	for (const struct released_disk *disk = s->release->disks;
	     disk < s->release->disks + s->release->count; disk++) {
		for (uint32_t cursor = 0;
		     disk->storage[0] == '\0' && volume_next(view, &cursor, &volume);) {
			if (strncmp(disk_file_name(disk->path), volume.name, strlen(volume.name)) !=
			        0 ||
			    (volume.node != 0 && volume.node != s->release->node) ||
			    !storage_find(view, volume.storage, &storage, NULL) ||
			    !storage_volume_path(&storage, volume.name, path, sizeof path) ||
			    strcmp(disk_file_name(path), disk_file_name(disk->path)) != 0 ||
			    !preflight_same_file(s->context, s->release->node, disk->path, path))
				continue;
			verdict_why(s->why, STEP_FAILED,
			            "%s is the volume %s/%s under another path: detach it, and "
			            "attach the volume by its name",
			            disk->path, volume.storage, volume.name);
			return -EBUSY;
		}
	}
	return 0;
}

/* ---- the decision ---- */

int disks_may_go(const struct plan_context *context, const struct disk_release *release,
                 struct step_why *why)
{
	struct step_why reason;
	struct host_check s = {.context = context, .release = release, .why = &reason};
	int status = 0;
	for (uint32_t i = 0; status == 0 && !release->leaves && i < release->count; i++)
		status = disk_unused(context, release->disks[i].path, release->disks[i].storage,
		                     release->node, release->owner, &reason);
	for (uint32_t i = 0;
	     status == 0 && context->view->member(context->view->context, i, &s.host); i++)
		status = host_releases_disks(&s);
	if (status == 0)
		status = check_states(&s, "");
	if (status == 0 && release->fate == DISK_IS_RENAMED)
		status = check_second_mounts(&s);
	if (status == 0)
		return 0;
	if (context->preflight != NULL)
		context->preflight->refused = true;
	*why = reason;
	return status;
}

bool disks_were_checked(const struct plan_context *context)
{
	return view_level(context->view) >= PREFLIGHT_LEVEL && context->preflight != NULL &&
	       !context->preflight->incomplete;
}

int volume_may_go(const struct plan_context *context, const struct volume_place *place,
                  enum disk_fate fate, struct step_why *why)
{
	char path[1024];
	struct disk_release release = {
	    .fate = fate,
	    .node = place->node.id,
	    .count = 1,
	    .disks = {{.path = path, .storage = place->storage.name, .tag = place->volume.tag}}};
	if (storage_volume_path(&place->storage, place->volume.name, path, sizeof path))
		return disks_may_go(context, &release, why);
	verdict_why(why, STEP_FAILED, "the path of the volume is too long");
	return -ENAMETOOLONG;
}

int sources_may_go(const struct plan_context *context, struct disk_list *list, struct step_why *why)
{
	struct disk_release release = {.fate = DISK_IS_RENAMED,
	                               .node = list->source,
	                               .owner = list->owner,
	                               .leaves = list->deleted[0] == '\0',
	                               .deleted = list->deleted[0] != '\0'};
	for (uint32_t i = 0; i < list->count; i++) {
		const struct disk_end *from = &list->disks[i].from;
		if (from->kind != DISK_DEVICE ||
		    from->volume[0] != '\0') /* Other devices stay as they are. */
			release.disks[release.count++] = (struct released_disk){
			    .path = from->path, .storage = from->storage, .tag = from->tag};
	}
	int status = disks_may_go(context, &release, why);
	list->checked = disks_were_checked(context);
	return status;
}

int kept_may_go(const struct plan_context *context, const struct disk_list *kept,
                struct step_why *why)
{
	static char paths[DISKS_MAX][DISK_KEPT_PATH_SIZE]; /* too large for the stack */
	char tags[DISKS_MAX][VOLUME_TAG_MAX + 1];
	struct disk_release release = {.record = kept->tag,
	                               .node = kept->source,
	                               .former_owner = kept->owner,
	                               .unchecked = !kept->checked,
	                               .deleted_here =
	                                   kept->deleted[0] != '\0' && kept->source == kept->target,
	                               .deleted = kept->deleted[0] != '\0'};
	for (uint32_t i = 0; i < kept->count; i++) {
		const struct disk_end *from = &kept->disks[i].from;
		say(tags[i], sizeof tags[i], "%s", state_tag_of(context->view, kept, i));
		if (kept_present_path(context->view, kept, i, paths[i]))
			release.disks[release.count++] = (struct released_disk){
			    paths[i], from->storage,
			    from->kind == DISK_FILE || !kept->checked ? from->path : NULL, tags[i]};
	}
	return disks_may_go(context, &release, why);
}

json_t *new_volume_removal(uint32_t level, const char *title, const char *node)
{
	return json_pack("{s:s, s:s, s:s*}", "volume", title, "node", node, ASSUME_UNUSED_KEY,
	                 level >= PREFLIGHT_LEVEL ? "yes" : NULL);
}
