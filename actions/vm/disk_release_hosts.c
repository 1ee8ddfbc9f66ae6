#include "actions/vm/disk_release_hosts.h"

#include <errno.h>
#include <string.h>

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
	alignas(16) uint8_t memory[2 * FACT_VALUE_ROOM];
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
	struct vm_head head = {0};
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
bool host_has_another_disk(const struct host_check *s, const char *path, const char *their_path)
{
	struct bytes ours, theirs;
	if (!disk_source_is_legal(path) || source_is_ceph(path))
		return strcmp(path, their_path) != 0;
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
		if (!vm_need_is_disk(&need) ||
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
	if (s->reach[index] == REACH_POSSIBLE && host_has_another_disk(s, path, path))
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
	return disk->storage[0] == '\0' && !path_is_hypervisor_state(disk->path);
}

static bool must_answer(const struct host_check *s, uint32_t index)
{
	if (s->release->fate == DISK_IS_DELETED && is_undeclared_disk(&s->release->disks[index]))
		return true;
	return s->reach[index] == REACH_CERTAIN && !s->release->leaves;
}

static bool is_assumed_unused(const struct host_check *s)
{
	return s->context->arguments != NULL &&
	       arguments_get(s->context->arguments, ASSUME_UNUSED_KEY) != NULL;
}

/* A DRBD volume is promoted only for a managed guest, so the ledger knows all its users. */
static bool needs_consent(const struct host_check *s, const struct released_disk *disk)
{
	return s->release->fate == DISK_IS_DELETED && !is_assumed_unused(s) &&
	       !disk_path_is_below(disk->path, STORAGE_DRBD_LINKS);
}

static int check_dead_host(const struct host_check *s)
{
	for (uint32_t i = 0; i < s->release->count; i++) {
		if (!must_answer(s, i) || !needs_consent(s, &s->release->disks[i]))
			continue;
		verdict_why(
		    s->why, STEP_FAILED,
		    "'%s' is off and cannot tell whether one of its guests needs %s. Wait "
		    "until it is back, or add --assume-unused if you are sure that none does",
		    s->host.name, s->release->disks[i].path);
		return -EHOSTUNREACH;
	}
	return 0;
}

static int check_without_answer(const struct host_check *s)
{
	if (s->context->preflight != NULL)
		s->context->preflight->incomplete = true;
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
	return check_dead_host(s);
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

static bool is_former_path_missing(const struct host_check *s, uint32_t index)
{
	const char *path = s->release->disks[index].former_path;
	struct bytes answer;
	if (disk_path_is_device(path))
		return false; /* A logical volume that is not active has no path. */
	int status = preflight_identify(
	    s->context, s->host.state != UNREACHABLE ? s->host.id : s->release->node, path,
	    &answer);
	return status == -EIO || (status == 0 && answer.size == 0) ||
	       (status == -EPROTO && s->reach[index] == REACH_POSSIBLE &&
	        s->context->preflight != NULL);
}

/* Can a guest of this host have had the disk when it was renamed, without being noticed? */
static bool may_have_lost_disk(const struct host_check *s, uint32_t index)
{
	struct bytes answer = {0};
	if (!s->release->unchecked || is_assumed_unused(s) ||
	    (s->release->deleted_here && s->host.id == s->release->node))
		return false;
	if (s->reach[index] == REACH_CERTAIN || s->host.state == UNREACHABLE)
		return true;
	int status =
	    preflight_identify(s->context, s->host.id, s->release->disks[index].path, &answer);
	return status == -EIO || (status == 0 && answer.size > 0);
}

/* A guest that could not be seen when the disk was renamed may have no other copy. */
static int check_former_paths(const struct host_check *s, bool asks)
{
	for (uint32_t i = 0; i < s->release->count; i++) {
		const struct released_disk *disk = &s->release->disks[i];
		if (disk->former_path == NULL || s->reach[i] == REACH_NONE ||
		    !may_need_former_path(s, i, asks))
			continue;
		if (is_former_path_missing(s, i))
			return -EBUSY;
		if (!may_have_lost_disk(s, i))
			continue;
		verdict_cause(
		    s->why, STEP_FAILED, CAUSE_IN_USE,
		    "a guest on '%s' uses %s, the former path of a kept disk that was "
		    "renamed without asking every host. If that guest has the right data, "
		    "add --assume-unused",
		    s->host.name, disk->former_path);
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

int host_releases_disks(struct host_check *s)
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
