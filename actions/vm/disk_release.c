#include "actions/storage/disk_release.h"

#include <errno.h>
#include <string.h>

#include "actions/storage/disk_kept.h"
#include "actions/storage/volume_disks.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/history/guest_state.h"
#include "actions/vm/migration/vm_leave.h"
#include "actions/vm/vm_preflight.h"
#include "actions/vm/vm_rows.h"
#include "proto/records/facts.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

enum reach { REACH_NONE, REACH_POSSIBLE, REACH_CERTAIN };

/* The search on one host. */
struct host_check {
	const struct plan_context *context;
	const struct disk_release *release;
	struct step_why *why;
	struct engine_member host;
	enum reach reach[DISKS_MAX];
};

static enum reach reach_of(const struct host_check *s, const struct released_disk *disk)
{
	struct storage_row storage;
	if (s->host.id == s->release->node)
		return REACH_CERTAIN;
	if (!storage_find(s->context->view, disk->storage, &storage, NULL))
		return REACH_POSSIBLE;
	if (!storage.shared)
		return REACH_NONE;
	return storage_on(&storage, s->host.id) ? REACH_CERTAIN : REACH_POSSIBLE;
}

/* Reports are lost when all other daemons restart at once, so a missing one proves nothing. */
static bool lacks_report(const struct engine_view *view, node_id node)
{
	_Alignas(16) uint8_t memory[2 * FACT_VALUE_ROOM];
	struct arena arena = {memory, sizeof memory, 0};
	struct fact_view fact;
	struct host_fact host = {.observes = true};
	struct vm_head head;
	if (view->fact(view->context, node, text_bytes(FACT_KEY_HOST), &fact))
		host_fact_decode(fact.value, &arena, &host);
	return host.observes && !vm_head_of(view, node, &head);
}

static bool may_have_guests(const struct engine_view *view, node_id host)
{
	static struct vm_kept guest; /* too large for the stack */
	struct vm_head head;
	if (vm_head_of(view, host, &head) &&
	    (head.vm_count > 0 || (head.state != INVENTORY_NONE && head.state != INVENTORY_BLIND)))
		return true;
	for (uint32_t cursor = 0; vm_next(view, &cursor, &guest);) {
		if (view_known_as(view, guest.row.node) == host)
			return true;
	}
	return lacks_report(view, host);
}

/* Asks about the disks [from, to) that the host may reach. An empty answer means no user. */
static int ask_users(const struct host_check *s, uint32_t from, uint32_t to, struct bytes *answer)
{
	const char *owner = s->release->owner;
	const char *words[3 + DISKS_MAX] = {"other-users", s->host.name,
	                                    owner != NULL ? owner : "none"};
	uint32_t count = 3;
	for (uint32_t i = from; i < to; i++) {
		if (s->reach[i] != REACH_NONE)
			words[count++] = s->release->disks[i].path;
	}
	const char *const single[] = {"users", words[3], s->host.name};
	*answer = text_bytes("");
	if (count == 4 && owner == NULL && !s->release->leaves)
		return preflight_ask(s->context, (struct host_question){s->host.id, single, 3},
		                     answer, s->why);
	if (count == 3 || view_level(s->context->view) < VM_EDIT_LEVEL)
		return 0;
	return (s->release->leaves ? preflight_ask_briefly : preflight_ask)(
	    s->context, (struct host_question){s->host.id, words, count}, answer, s->why);
}

/* A network file system may change one of the marks, so both must differ. */
static bool is_another_disk(const struct host_check *s, const char *path, const char *their_path)
{
	struct bytes ours, theirs;
	int here = preflight_identify(s->context, s->release->node, path, &ours),
	    there = preflight_identify(s->context, s->host.id, their_path, &theirs);
	if (here == -EPROTO) /* Hosts are evacuated during a rolling upgrade. */
		return s->release->leaves;
	if (here != 0 || there != 0)
		return here == -EINPROGRESS || there == -EINPROGRESS;
	const char *a = (const char *)ours.data, *b = (const char *)theirs.data,
		   *second = strchr(b, ' ');
	size_t first = strcspn(a, " ");
	return ours.size == 0 ||
	       (second != NULL && strncmp(a, b, first + 1) != 0 && strcmp(a + first, second) != 0);
}

struct report_search {
	const struct host_check *check;
	const char *path, *except;
};

static bool names_disk(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	const struct report_search *search = context;
	char uuid[VM_UUID_TEXT];
	struct vm_need need;
	vm_uuid_text(&vm->uuid, uuid);
	if (search->except != NULL && strcmp(search->except, uuid) == 0)
		return false;
	for (uint32_t cursor = 0; vm_needs_next(&vm->needs, &cursor, &need);) {
		if (need.kind != NEED_DISK ||
		    disk_hash(need.source, 0) != disk_hash(search->path, 0))
			continue;
		verdict_cause(search->check->why, STEP_FAILED, CAUSE_IN_USE,
		              "'%s' on '%s' needs its disk %s too: essaim vm show %s", vm->name,
		              node->name, search->path, SHELL_WORD(vm->name));
		return true;
	}
	return false;
}

/* Without a report, the ledger's definitions stand in for it. */
static bool is_in_report(const struct host_check *s, const char *path, const char *except)
{
	static struct vm_kept guest; /* Both are too large for the stack. */
	static struct vm_seen written;
	const struct engine_view *view = s->context->view;
	struct report_search search = {s, path, except};
	if (!lacks_report(view, s->host.id))
		return vm_walk_node(view, &s->host, names_disk, &search);
	for (uint32_t cursor = 0; vm_next(view, &cursor, &guest);) {
		written.uuid = guest.row.uuid;
		memcpy(written.name, guest.row.name, sizeof written.name);
		vm_needs_written(guest.row.definition, &written.needs);
		if (view_known_as(view, guest.row.node) == s->host.id &&
		    names_disk(&search, &s->host, &written))
			return true;
	}
	return false;
}

static bool has_unknown_disks(void *context, const struct engine_member *node,
                              const struct vm_seen *vm)
{
	return vm->needs.state == NEEDS_PARTIAL || vm_needs_find(&vm->needs, NEED_UNKNOWN, NULL);
}

static int check_disk(const struct host_check *s, uint32_t index)
{
	struct bytes answer;
	const char *path = s->release->disks[index].path;
	int status = ask_users(s, index, index + 1, &answer);
	if (status != 0 || answer.size == 0)
		return status == -EINPROGRESS ? 0 : status;
	if (s->reach[index] == REACH_POSSIBLE && is_another_disk(s, path, path))
		return 0;
	if (!is_in_report(s, path, s->release->owner))
		verdict_cause(s->why, STEP_FAILED, CAUSE_IN_USE, "%s", (const char *)answer.data);
	return -EBUSY;
}

/* One question covers all disks, unless it finds a user. */
static int ask_host(const struct host_check *s)
{
	struct bytes answer;
	if (s->context->preflight == NULL)
		return 0;
	int status = ask_users(s, 0, s->release->count, &answer);
	for (uint32_t i = 0; status == 0 && answer.size > 0 && i < s->release->count; i++)
		status = check_disk(s, i);
	return status == -EINPROGRESS ? 0 : status;
}

/* The hypervisors' folders for definitions and firmware state hold no disks of other hosts. */
static bool is_undeclared_disk(const struct released_disk *disk)
{
	return disk->storage[0] == '\0' &&
	       strncmp(disk->path, VM_ARCHIVE_PREFIX, strlen(VM_ARCHIVE_PREFIX)) != 0 &&
	       !disk_path_is_below(disk->path, VM_NVRAM_FOLDER) &&
	       !disk_path_is_below(disk->path, VM_TPM_FOLDER) &&
	       !disk_path_is_below(disk->path, CONTAINER_FOLDER);
}

static bool must_answer(const struct host_check *s, uint32_t index)
{
	if (s->release->fate == DISK_IS_DELETED && is_undeclared_disk(&s->release->disks[index]))
		return true;
	return s->reach[index] == REACH_CERTAIN && !s->release->leaves;
}

static int check_without_answer(const struct host_check *s)
{
	bool away = s->host.state == UNREACHABLE,
	     off = leave_surely_off(s->context->view, s->host.id);
	for (uint32_t i = 0; i < s->release->count; i++) {
		const char *path = s->release->disks[i].path;
		if (must_answer(s, i) && !off) {
			verdict_why(
			    s->why, STEP_FAILED,
			    "'%s' does not report its machines, and one may use %s%s%s",
			    s->host.name, path,
			    away ? ". If you are sure that it is off: essaim node declare-dead "
				 : ": essaim doctor",
			    away ? s->host.name : "");
			return -EHOSTUNREACH;
		}
		if (must_answer(s, i) && s->reach[i] == REACH_POSSIBLE &&
		    disk_unused(s->context, path, "", s->host.id, s->release->former_owner,
		                s->why) != 0)
			return -EBUSY;
		if ((s->reach[i] == REACH_POSSIBLE ||
		     (s->reach[i] == REACH_CERTAIN && s->release->leaves)) &&
		    is_in_report(s, path, s->release->owner)) {
			if (s->release->disks[i].storage[0] == '\0')
				say_more(s->why->text, sizeof s->why->text,
				         "if the hosts do not share that folder, declare it: "
				         "essaim help storage add");
			return -EBUSY;
		}
	}
	return 0;
}

static bool may_need_former_path(const struct host_check *s, uint32_t index, bool asks)
{
	const char *path = s->release->disks[index].former_path, *owner = s->release->former_owner;
	const char *const words[] = {"other-users", s->host.name, owner != NULL ? owner : "none",
	                             path};
	struct bytes answer;
	if (is_in_report(s, path, owner))
		return true;
	if (!asks || s->context->preflight == NULL || view_level(s->context->view) < VM_EDIT_LEVEL)
		return false;
	int status = preflight_ask(s->context, (struct host_question){s->host.id, words, 4},
	                           &answer, s->why);
	if (status != 0 || answer.size == 0)
		return status == -EIO && must_answer(s, index);
	verdict_cause(s->why, STEP_FAILED, CAUSE_IN_USE, "%s", (const char *)answer.data);
	return true;
}

/* A guest that could not be seen when the disk was renamed may have no other copy. */
static int check_former_paths(const struct host_check *s, bool asks)
{
	struct bytes answer;
	for (uint32_t i = 0; i < s->release->count; i++) {
		const struct released_disk *disk = &s->release->disks[i];
		if (disk->former_path == NULL || s->reach[i] == REACH_NONE ||
		    !may_need_former_path(s, i, asks))
			continue;
		int status = preflight_identify(
		    s->context, s->host.state != UNREACHABLE ? s->host.id : s->release->node,
		    disk->former_path, &answer);
		if (status == -EIO || (status == 0 && answer.size == 0) ||
		    (status == -EPROTO && s->reach[i] == REACH_POSSIBLE &&
		     s->context->preflight != NULL))
			return -EBUSY;
	}
	return 0;
}

static bool can_tell(const struct host_check *s, bool required)
{
	const struct engine_view *view = s->context->view;
	bool sound = vm_libvirt_of(view, s->host.id) == INVENTORY_SEEN;
	if (!vm_host_can_be_asked(view, &s->host))
		return false;
	if (required) /* Without libvirt, a host can still see that it has no definitions. */
		return sound || !s->release->deleted || s->host.id == s->release->node;
	return sound && !vm_walk_node(view, &s->host, has_unknown_disks, NULL);
}

static int check_host(struct host_check *s)
{
	const struct engine_view *view = s->context->view;
	struct vm_head head;
	bool reaches = false, required = false;
	for (uint32_t i = 0; i < s->release->count; i++) {
		s->reach[i] = reach_of(s, &s->release->disks[i]);
		reaches = reaches || s->reach[i] != REACH_NONE;
		required = required || must_answer(s, i);
	}
	if (!reaches || !may_have_guests(view, s->host.id))
		return 0;
	if (vm_head_of(view, s->host.id, &head) && !head.describes)
		return 0; /* Its release answers no questions. Any guest in its report has refused
		             already. */
	if (required && s->host.state != UNREACHABLE && s->context->preflight != NULL &&
	    lacks_report(view, s->host.id)) {
		verdict_why(s->why, STEP_FAILED,
		            "'%s' has not reported its machines: essaim doctor", s->host.name);
		preflight_retry(s->context, s->why->text);
		return 0;
	}
	bool asks = can_tell(s, required);
	int status = asks ? ask_host(s) : -EIO;
	if (status == -EIO && !(asks && required))
		status = check_without_answer(s);
	return status != 0 ? status : check_former_paths(s, asks);
}

/* ---- kept states ---- */

static const char *file_name(const char *path)
{
	const char *slash = strrchr(path, '/');
	return slash != NULL ? slash + 1 : path;
}

/* It saves locating every disk of every state. A guest may have been given a kept disk by hand. */
static bool may_be_same(const struct state_disk *needed, const struct released_disk *disk)
{
	if (strstr(file_name(disk->path), ".kept-") != NULL &&
	    (disk->tag[0] == '\0' || disk->storage[0] == '\0'))
		return true;
	return needed->end.volume[0] == '\0'
	           ? strcmp(file_name(state_disk_path(needed)), file_name(disk->path)) == 0
	           : disk->storage[0] == '\0';
}

/* The host of the search is the state's. A second mount of a folder has the same file names. */
static bool state_loses(const struct host_check *s, const struct state_disk *needed,
                        const struct released_disk *disk)
{
	const struct disk_release *release = s->release;
	bool follows = release->leaves ||
	               (release->fate == DISK_IS_RENAMED && !(needed->flags & NEED_BACKING));
	struct disk_location at;
	if (disk->tag == NULL)
		return false;
	if (strcmp(disk->tag, needed->end.tag) == 0)
		return !follows;
	if (!may_be_same(needed, disk) || !state_locate(s->context->view, needed, &at) ||
	    strcmp(file_name(at.path), file_name(disk->path)) != 0)
		return false;
	if (strcmp(at.path, disk->path) == 0 && (needed->end.shared || s->host.id == release->node))
		return !follows || disk->tag[0] != '\0' || at.record[0] != '\0';
	if (needed->end.storage[0] != '\0' && disk->storage[0] != '\0')
		return false;
	return s->host.state == UNREACHABLE ? !release->leaves
	                                    : !is_another_disk(s, disk->path, at.path);
}

static bool is_deleted_too(const struct host_check *s, const struct disk_list *record)
{
	char fate[16];
	const char *title = arguments_get(s->context->arguments, "confirms");
	return (title != NULL && kept_is_confirmed(record, title)) ||
	       (s->release->record != NULL && strcmp(s->release->record, record->tag) == 0) ||
	       (s->context->confirmed != NULL &&
	        memo_get(s->context->confirmed, record->tag, fate, sizeof fate));
}

static int check_states(struct host_check *s, const char *except_owner)
{
	static struct disk_list record; /* Both are too large for the stack. */
	static struct guest_state state;
	const struct engine_view *view = s->context->view;
	for (record.tag[0] = '\0'; kept_next_in_order(view, &record);) {
		if (is_deleted_too(s, &record) || strcmp(record.owner, except_owner) == 0 ||
		    !state_of_record(view, &record, &state))
			continue;
		if (!view_member_by_id(view, record.source, &s->host))
			s->host = (struct engine_member){.id = record.source, .state = UNREACHABLE};
		for (uint32_t i = 0; i < state.count * s->release->count; i++) {
			const struct released_disk *disk = &s->release->disks[i / state.count];
			unsigned long long id = kept_operation(&record);
			if (!state_loses(s, &state.disks[i % state.count], disk))
				continue;
			verdict_cause(s->why, STEP_FAILED, CAUSE_IN_USE,
			              "the kept state %llu of '%s' needs %s; to delete that state "
			              "with its old disks: essaim volume confirm %llu",
			              id, state.guest.row.name, disk->path, id);
			return -EBUSY;
		}
	}
	return 0;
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
			if (strncmp(file_name(disk->path), volume.name, strlen(volume.name)) != 0 ||
			    (volume.node != 0 && volume.node != s->release->node) ||
			    !storage_find(view, volume.storage, &storage, NULL) ||
			    !storage_volume_path(&storage, volume.name, path, sizeof path) ||
			    strcmp(file_name(path), file_name(disk->path)) != 0 ||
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
		status = check_host(&s);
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

int sources_may_go(const struct plan_context *context, const struct disk_list *list,
                   struct step_why *why)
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
	return disks_may_go(context, &release, why);
}

int kept_may_go(const struct plan_context *context, const struct disk_list *kept,
                struct step_why *why)
{
	static char paths[DISKS_MAX][DISK_KEPT_PATH_SIZE]; /* too large for the stack */
	char tags[DISKS_MAX][VOLUME_TAG_MAX + 1];
	struct disk_release release = {.record = kept->tag,
	                               .node = kept->source,
	                               .former_owner = kept->owner,
	                               .deleted = kept->deleted[0] != '\0'};
	for (uint32_t i = 0; i < kept->count; i++) {
		const struct disk_end *from = &kept->disks[i].from;
		say(tags[i], sizeof tags[i], "%s", state_tag_of(context->view, kept, i));
		if (kept_present_path(context->view, kept, i, paths[i]))
			release.disks[release.count++] = (struct released_disk){
			    paths[i], from->storage, from->kind == DISK_FILE ? from->path : NULL,
			    tags[i]};
	}
	return disks_may_go(context, &release, why);
}
