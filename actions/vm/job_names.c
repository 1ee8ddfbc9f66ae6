#include "actions/vm/job_names.h"

#include <errno.h>
#include <string.h>

#include "actions/storage/disk_kept.h"
#include "actions/storage/volume_rows.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/history/guest_state.h"
#include "actions/vm/migration/vm_portable.h"
#include "actions/vm/verb_vm_many.h"
#include "actions/vm/vm_preflight.h"
#include "actions/vm/vm_rows.h"
#include "proto/text/text.h"
#include "proto/text/value.h"

#define REFUSE(code, ...) (verdict_why(why, STEP_FAILED, __VA_ARGS__), (code))
#define GONE                                                                                       \
	"the %s '%.170s' that the job was added for no longer exists; add the job again after: "   \
	"essaim job remove %s"

static struct vm_kept guest; /* large, and used for the length of one call */

static uint64_t id_of(const struct vm_uuid *uuid)
{
	return bytes_hash((struct bytes){uuid->bytes, sizeof uuid->bytes}, 0) | 1;
}

static uint64_t guest_id(void)
{
	return id_of(&guest.row.uuid);
}

bool job_may_mean(const struct job_row *job, const struct vm_uuid *uuid)
{
	for (uint32_t i = 0; i < job->id_count; i++) {
		if (job->ids[i] == id_of(uuid))
			return true;
	}
	return job->id_count == 0;
}

/* `*name` becomes its present name, which is valid until the next call. */
static int bind_guest(const struct engine_view *view, const struct job_row *job, bool bound,
                      const char **name, uint64_t *id, struct step_why *why)
{
	if (vm_find(view, *name, &guest, NULL) && (!bound || *id == guest_id())) {
		*id = guest_id();
		return 0;
	}
	if (!bound)
		return refuse_unknown_vm(view, *name, why);
	for (uint32_t cursor = 0; vm_next(view, &cursor, &guest);) {
		if (*id == guest_id()) {
			*name = guest.row.name;
			return 0;
		}
	}
	return REFUSE(-ENOENT, GONE, "machine", *name, job->name);
}

static bool is_run_of_job(const struct engine_view *view, uint64_t operation)
{
	struct registry_row row;
	for (uint32_t cursor = 0; view->next_row(view->context, REGISTRY_JOB, &cursor, &row);) {
		if (operation != 0 &&
		    (row.job->last == operation || row.job->previous == operation))
			return true;
	}
	return false;
}

static int bind_volume(const struct engine_view *view, const struct job_row *job, bool bound,
                       const char *title, uint64_t *id, struct step_why *why)
{
	char other[DISK_OWNER_SIZE];
	const char *node = arguments_get(&job->arguments, "node");
	struct engine_member holder = {0};
	struct volume_row each, found = {0};
	uint32_t count = 0;
	if (node != NULL)
		view_member_by_name(view, node, &holder);
	for (uint32_t cursor = 0; volume_next(view, &cursor, &each);) {
		say(other, sizeof other, "%s/%s", each.storage, each.name);
		if (strcmp(other, title) != 0 ||
		    (node != NULL && each.node != 0 && view_known_as(view, each.node) != holder.id))
			continue;
		found = each;
		count++;
	}
	if (count > 1)
		return REFUSE(-EINVAL,
		              "%u nodes have a volume '%.170s': choose one with --node NAME", count,
		              title);
	if (count == 0 && !bound)
		return refuse_unknown_volume(view, title, why);
	if (count == 0 ||
	    (bound && *id != disk_id_of(&found) && !is_run_of_job(view, found.operation)))
		return REFUSE(-ENOENT, GONE, "volume", title, job->name);
	*id = disk_id_of(&found);
	return 0;
}

/* A guest or volume that has no kept disks yet may have some when the job runs. */
static int bind_kept(const struct engine_view *view, const struct job_row *job, bool bound,
                     const char *title, uint64_t *id, struct step_why *why)
{
	static struct disk_list kept; /* too large for the stack */
	char uuid[VM_UUID_TEXT];
	bool of_volume = strchr(title, '/') != NULL, has_old_record = false;
	if (kept_title_is_ambiguous(view, title, why))
		return -EINVAL;
	for (uint32_t cursor = 0; kept_next_plain(view, &cursor, &kept);) {
		if (!kept_is_meant(view, &kept, title))
			continue;
		uint64_t owner = of_volume ? kept.disks[0].id : disk_id_from(kept.owner);
		has_old_record |= owner == 0; /* 0.2.0 kept it, so it is of no later volume. */
		if (owner == 0)
			continue;
		if (bound && *id != owner &&
		    !(of_volume && is_run_of_job(view, kept_operation(&kept))))
			return REFUSE(-ENOENT, GONE, of_volume ? "volume" : "machine", title,
			              job->name);
		*id = owner;
		bound = true;
	}
	if (bound)
		return *id != 0 || has_old_record
		           ? 0
		           : REFUSE(-ENOENT, GONE, "kept state", title, job->name);
	if (of_volume) {
		int status = bind_volume(view, job, false, title, id, why);
		return has_old_record ? 0 : status;
	}
	if (state_find_guest(view, title, uuid, why) != 0)
		return REFUSE(-ENOENT, "no old disks of '%.170s' are kept: essaim volume kept",
		              title);
	*id = disk_id_from(uuid);
	return 0;
}

/* `device` is a drive or a volume of `guest`. While it means no disk, it is not bound. */
static int bind_device(const struct engine_view *view, const struct job_row *job,
                       const char *device, uint64_t *id, struct step_why *why)
{
	char title[DISK_OWNER_SIZE];
	struct volume_row volume;
	uint64_t present = vm_drive_id(view, &guest.row, device);
	bool made_by_job = false;
	if (*id != 0 && vm_drive_has(view, &guest.row, device, *id))
		return 0;
	for (uint32_t cursor = 0; volume_next(view, &cursor, &volume);) {
		say(title, sizeof title, "%s/%s", volume.storage, volume.name);
		if (strcmp(title, device) == 0 &&
		    (volume.node == 0 ||
		     view_known_as(view, volume.node) == view_known_as(view, guest.row.node)))
			present = disk_id_of(&volume);
		made_by_job |=
		    present == disk_id_of(&volume) && is_run_of_job(view, volume.operation);
	}
	if (present == 0)
		return 0;
	if (*id != 0 && *id != present && !made_by_job)
		return REFUSE(-ENOENT, GONE, "disk", device, job->name);
	*id = present;
	return 0;
}

/* An excluded disk is followed to another drive. A new one in its drive is not excluded. */
static bool bind_excluded(const struct engine_view *view, struct job_row *job, uint32_t *count,
                          struct arguments *present)
{
	char label[VM_TARGET_MAX + 1], labels[OPERATION_ARGUMENTS_MAX] = "";
	const char *given = arguments_get(&job->arguments, "exclude");
	struct vm_needs needs;
	struct vm_need need;
	vm_needs_written(guest.row.definition, &needs);
	uint32_t read = *count;
	for (struct bytes item; read < JOB_IDS_MAX && list_next(&given, &item); read++) {
		say(label, sizeof label, "%.*s", (int)item.size, (const char *)item.data);
		uint64_t id =
		    read < job->id_count ? job->ids[read] : vm_drive_id(view, &guest.row, label);
		const char *found =
		    id == 0 || vm_drive_has(view, &guest.row, label, id) ? label : NULL;
		for (uint32_t cursor = 0; found == NULL && vm_needs_next(&needs, &cursor, &need);)
			found = vm_drive_has(view, &guest.row, need.label, id) ? need.label : NULL;
		if (found == NULL)
			continue;
		job->ids[(*count)++] = id;
		say(labels + strlen(labels), sizeof labels - strlen(labels), "%s%s",
		    labels[0] != '\0' ? "," : "", found);
	}
	return labels[0] == '\0' || arguments_add(present, "exclude", labels);
}

/* A run would be refused for these, whatever the state of the guest. */
static int check_selection(const struct engine_view *view, const struct verb *verb,
                           const struct arguments *arguments, struct step_why *why)
{
	const struct verb_argument *argument = verb_argument_find(verb, "name");
	const char *name = arguments_get(arguments, "name");
	if (argument == NULL || argument->kind != ARGUMENT_GUEST)
		return 0;
	if (name == NULL && arguments_get(arguments, "more") == NULL &&
	    arguments_get(arguments, "tag") == NULL && arguments_get(arguments, "all") == NULL)
		return REFUSE(-EINVAL, "'%s %s' needs the name of a machine, or a tag", verb->noun,
		              verb->verb);
	if (name == NULL || verb_argument_find(verb, "confirm") == NULL ||
	    !vm_find(view, name, &guest, NULL))
		return 0;
	verdict_why(why, STEP_FAILED, "--confirm must repeat its name");
	return vm_check_confirmed(&(struct plan_context){.arguments = arguments}, &guest.row, why);
}

int job_bind_names(const struct engine_view *view, const struct verb *verb, struct job_row *job,
                   struct step_why *why)
{
	char key[NAME_MAX_SIZE + 1], name[VM_NAME_MAX + 1] = "";
	const char *value = NULL, *device = NULL;
	struct arguments present = {0};
	uint32_t count = 0;
	bool fits = true, confirms = verb_argument_find(verb, "name") != NULL &&
	                             arguments_get(&job->arguments, "confirm") != NULL;
	bool excludes =
	    arguments_get(&job->arguments, "exclude") != NULL && !vm_many_named(&job->arguments);
	int status = check_selection(view, verb, &job->arguments, why);
	if (status != 0)
		return status;
	for (uint32_t cursor = 0;
	     count < JOB_IDS_MAX && arguments_next(&job->arguments, &cursor, key, &value);) {
		const struct verb_argument *argument = verb_argument_find(verb, key);
		enum argument_kind kind = argument != NULL ? argument->kind : ARGUMENT_TEXT;
		/* A name that meant nothing during the upgrade is bound later, unless the job
		 * deletes. */
		bool bound =
		    job->id_count > 0 && (job->ids[count] != 0 || verb->destroys || confirms);
		int result = kind == ARGUMENT_GUEST
		                 ? bind_guest(view, job, bound, &value, &job->ids[count++], why)
		             : kind == ARGUMENT_VOLUME
		                 ? bind_volume(view, job, bound, value, &job->ids[count++], why)
		             : kind == ARGUMENT_KEPT
		                 ? bind_kept(view, job, bound, value, &job->ids[count++], why)
		                 : 0;
		device = kind == ARGUMENT_DEVICE ? value : device;
		status = result != 0 ? result : status;
		if (kind == ARGUMENT_GUEST)
			say(name, sizeof name, "%s", value);
		fits = fits && ((confirms && strcmp(key, "confirm") == 0) ||
		                (excludes && strcmp(key, "exclude") == 0) ||
		                arguments_add(&present, key, value));
	}
	if (device != NULL && status == 0 && count < JOB_IDS_MAX)
		status = bind_device(view, job, device, &job->ids[count++], why);
	if (excludes)
		fits = fits &&
		       (status == 0 ? bind_excluded(view, job, &count, &present)
		                    : arguments_add(&present, "exclude",
		                                    arguments_get(&job->arguments, "exclude")));
	job->id_count = status == 0 || count > job->id_count ? count : job->id_count;
	if (count == JOB_IDS_MAX || !fits ||
	    (confirms && !arguments_add(&present, "confirm", name)))
		return REFUSE(-E2BIG, "the names of its machines are too long together: use a tag");
	if (name[0] != '\0')
		job->arguments = present;
	return status;
}
