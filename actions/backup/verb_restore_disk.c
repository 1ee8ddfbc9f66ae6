/*
 * verb_restore_disk.c: `backup restore --disk` writes one disk of a backup to a new volume. The
 * request brings the manifest. No definition is read, and no guest is locked or changed.
 */
#include <errno.h>
#include <string.h>

#include "actions/backup/verb_backup.h"
#include "actions/drbd/drbd_disks.h"
#include "actions/storage/disk_plan.h"
#include "actions/storage/volume_names.h"
#include "actions/vm/history/guest_state.h"
#include "actions/vm/vm_rows.h"

#define REFUSE(code, ...) (verdict_why(why, STEP_FAILED, __VA_ARGS__), (code))

enum { SOURCE, TARGET }; /* Both are the volume's host. */

static struct disk_list list; /* large, and used for the length of one call */

static const char *given(const struct plan_context *context, const char *name)
{
	return arguments_get(context->arguments, name);
}

static bool names_disk(const struct plan_context *context)
{
	return given(context, "disk") != NULL;
}

static const json_t *find_disk(const json_t *disks, const char *target, struct step_why *why)
{
	char others[256] = "";
	for (size_t i = 0; i < json_array_size(disks); i++) {
		const char *other = backup_text(json_array_get(disks, i), "target");
		if (strcmp(other, target) == 0)
			return json_array_get(disks, i);
		say(others + strlen(others), sizeof others - strlen(others), "%s%s",
		    i > 0 ? ", " : "", other);
	}
	verdict_why(why, STEP_FAILED, "the backup has no disk '%.32s', only %s: essaim backup list",
	            target, others);
	return NULL;
}

static int place_on(struct plan_context context, const char *title, const char *node,
                    struct volume_place *out, struct step_why *why)
{
	struct arguments arguments = {0};
	arguments_add(&arguments, "volume", title);
	if (node != NULL)
		arguments_add(&arguments, "node", node);
	context.arguments = &arguments;
	return volume_place_new(&context, out, why);
}

/* The guest's host is preferred, so that the volume can be attached. */
static int place_volume(const struct plan_context *context, const json_t *saved,
                        struct volume_place *out, struct step_why *why)
{
	static struct vm_kept guest; /* too large for the stack */
	char wanted[VOLUME_TITLE_MAX + 1], name[VOLUME_TITLE_MAX + 1], title[2 * VOLUME_TITLE_MAX];
	struct engine_member host;
	struct step_why ignored;
	const char *storage = given(context, "storage") != NULL ? given(context, "storage")
	                                                        : backup_text(saved, "storage");
	if (!storage_find(context->view, storage, &out->storage, NULL))
		return REFUSE(-ENOENT, "the storage for the disk is not declared in this cluster: "
		                       "choose one of essaim storage list with --storage");
	say(wanted, sizeof wanted, "%.40s-%.8s-restored", given(context, "name"),
	    given(context, "disk"));
	volume_name_make_legal(wanted);
	volume_name_choose(context->view, storage, wanted, name);
	say(title, sizeof title, "%s/%s", storage, name);
	if (given(context, "node") == NULL &&
	    vm_find(context->view, given(context, "name"), &guest, NULL) &&
	    view_member_by_id(context->view, guest.row.node, &host) &&
	    place_on(*context, title, host.name, out, &ignored) == 0)
		return 0;
	return place_on(*context, title, given(context, "node"), out, why);
}

static int plan_volume(const struct plan_context *context, const json_t *saved,
                       struct operation_plan *out, struct step_why *why)
{
	struct volume_place place;
	json_int_t size = json_integer_value(json_object_get(saved, "size")),
		   data = json_integer_value(json_object_get(saved, "data"));
	if (size <= 0 || (uint64_t)size > DISK_STREAM_MAX || data < 0 || data > size)
		return REFUSE(-EINVAL, "the backup's list of disks is malformed");
	int status = place_volume(context, saved, &place, why);
	if (status != 0)
		return status;
	const struct disk_request request = {.path = NO_SOURCE,
	                                     .format = "raw",
	                                     .storage = place.storage.name,
	                                     .name = place.volume.name};
	list = (struct disk_list){.source = place.node.id, .target = place.node.id};
	out->target_count = 2;
	out->targets[SOURCE] = out->targets[TARGET] = place.node.id;
	say(list.owner, sizeof list.owner, "%s/%s", request.storage, request.name);
	say(out->subject, sizeof out->subject, "%s on %s", list.owner, place.node.name);
	status = disks_add(context->view, &list, &request, why);
	list.disks[0].size_bytes = (uint64_t)size;
	list.disks[0].data_bytes = (uint64_t)data;
	if (status == 0 && !volume_lock(&place, request.name, out))
		return REFUSE(-ENAMETOOLONG, "the name of the volume is too long");
	return status != 0 ? status : disks_plan(context, &list, out, why);
}

static int plan_manifest(const struct plan_context *context, const json_t *manifest,
                         struct operation_plan *out, struct step_why *why)
{
	struct repository repository;
	struct step_why what;
	const json_t *saved =
	    find_disk(json_object_get(manifest, "disks"), given(context, "disk"), why);
	int status = saved == NULL ? -ENOENT
	                           : repository_find(context->view, given(context, "repository"),
	                                             &repository, why);
	if (status == 0)
		status = plan_volume(context, saved, out, why);
	if (status != 0)
		return status;
	verdict_why(&what, STEP_OK, "%s from the backup %.*s of %.32s as the new volume %s",
	            given(context, "disk"), BACKUP_ID_SIZE - 1, given(context, "backup"),
	            backup_text(manifest, "time"), out->subject);
	if (json_is_true(json_object_get(manifest, "doubtful")))
		say_more(what.text, sizeof what.text,
		         "the backup was read from one of two DRBD copies that may have differed");
	say(out->told, sizeof out->told, "restore %s", what.text);
	if (!memo_set(out->memo, "repository", repository.name) ||
	    !memo_set(out->memo, "outcome", what.text))
		return REFUSE(-EINVAL, "the backup's manifest is malformed");
	return drbd_disks_plan(context, out, why);
}

static int plan(const struct plan_context *context, struct operation_plan *out,
                struct step_why *why)
{
	if (view_level(context->view) < HISTORY_LEVEL)
		return REFUSE(
		    -EPROTO,
		    "--disk needs every member to run this version of essaim: essaim node list");
	json_t *manifest =
	    json_loadb((const char *)context->blob.data, context->blob.size, 0, NULL);
	int status = plan_manifest(context, manifest, out, why);
	json_decref(manifest);
	return status;
}

static BUILD(fill)
{
	return disks_of(context, &list) &&
	       backup_call(context, "fill",
	                   json_pack("{s:s, s:s}", "backup", step_argument(context, "backup"),
	                             "disk", step_argument(context, "disk")),
	                   &list, out, why);
}

static const struct verb_step steps[] = {
    DRBD_CREATE_TARGETS(TARGET),
    DISKS_CREATE(TARGET),
    {.name = "write and verify the disk",
     .where = TARGET,
     .check = disks_storages_ready,
     .act = {fill, disks_done},
     .timeout = DISKS_COPY_TIMEOUT,
     .repeatable = true,
     .harmless = true,
     .cancellable = true},
    DRBD_CLOSE_STEP(TARGET),
    {.name = "keep the volume", .where = TARGET, .harmless = true, .pivot = true},
    DISKS_RELEASE(TARGET),
};

static bool rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                 struct step_why *why)
{
	struct step_why what;
	bool restored = memo_is_committed(context->memo);
	if (restored && memo_get(context->memo, "outcome", what.text, sizeof what.text))
		verdict_why(why, STEP_OK, "restored %s", what.text);
	return drbd_build_rows(context, restored ? OPERATION_DONE : state, out, why) &&
	       (!restored || disks_rows(context, out, why));
}

const struct verb verb_restore_disk = {
    .noun = "backup",
    .verb = "restore",
    .variant = "disk",
    .applies = names_disk,
    .level = HISTORY_LEVEL,
    .steps = steps,
    .step_count = sizeof steps / sizeof steps[0],
    .deadline = DISKS_DEADLINE,
    .plan = plan,
    .leg_rows = drbd_disks_reserve,
    .rows = rows,
    .silence = drbd_silence,
};
