/*
 * verb_restore_seeded.c: `backup restore --as` of a machine with a cloud-init disk. The saved seed
 * names the original's MAC address, so a workflow makes a new one, restores the machine with it,
 * and removes the restored seed. The manifest's `seed` has the arguments of `volume seed`.
 */
#include <errno.h>

#include "actions/backup/restore_plan.h"
#include "actions/backup/verb_backup.h"
#include "actions/engine/workflow.h"
#include "actions/storage/disk_plan.h"
#include "actions/storage/disk_release.h"
#include "actions/storage/volume_names.h"
#include "actions/verbs.h"
#include "actions/vm/history/guest_state.h"

static bool has_new_seed(const struct plan_context *context)
{
	return view_level(context->view) >= HISTORY_LEVEL &&
	       arguments_get(context->arguments, "new_seed") != NULL &&
	       arguments_get(context->arguments, "as") != NULL;
}

static json_t *removal(const struct disk_end *seed, const char *node)
{
	char title[DISK_PATH_SIZE], text[DISK_PATH_SIZE + 32];
	say(title, sizeof title, "%s/%s", seed->storage, seed->volume);
	say(text, sizeof text, "the unused volume %s remains", title);
	return workflow_new_child(text, "volume", "remove",
	                          new_volume_removal(HISTORY_LEVEL, title, node));
}

static json_t *creation(const json_t *files, const struct disk_end *seed, const char *node)
{
	json_t *child = workflow_new_child("the cloud-init disk", "volume", "seed",
	                                   json_pack("{s:s++, s:s, s:s}", "volume", seed->storage,
	                                             "/", seed->volume, "node", node, "size",
	                                             backup_text(files, "size")));
	json_object_set(child, "blob", json_object_get(files, "definition"));
	json_object_set_new(child, "undo", removal(seed, node));
	return child;
}

static json_t *restore(const struct plan_context *context, const struct disk_end *seed,
                       const char *node)
{
	char key[NAME_MAX_SIZE + 1];
	const char *value;
	json_t *arguments = json_pack("{s:s, s:s}", "seed", seed->path, "node", node);
	for (uint32_t cursor = 0; arguments_next(context->arguments, &cursor, key, &value);)
		json_object_set_new(arguments, key, json_string(value));
	json_object_del(arguments, "new_seed");
	json_t *child = workflow_new_child(arguments_get(context->arguments, "as"), "backup",
	                                   "restore", arguments);
	/* Without the space, the engine would take the manifest for a nested workflow. */
	json_object_set_new(
	    child, "blob",
	    json_pack("s+%", " ", (const char *)context->blob.data, context->blob.size));
	return child;
}

static int plan_children(const struct plan_context *context, const json_t *manifest,
                         struct operation_plan *out, struct step_why *why)
{
	static struct disk_list seeds; /* too large for the stack */
	char wanted[VOLUME_TITLE_MAX + 1], name[VOLUME_TITLE_MAX + 1];
	const char *guest = arguments_get(context->arguments, "as");
	const struct disk_list *disks = restore_planned_disks();
	struct engine_member host;
	int position = restore_seed_position(manifest);
	if (position < 0 || !view_member_by_id(context->view, disks->target, &host)) {
		verdict_why(why, STEP_FAILED, "the backup has no cloud-init disk");
		return -EINVAL;
	}
	const struct disk_end *saved = &disks->disks[position].to, *seed = &seeds.disks[0].to;
	const struct disk_request request = {
	    .path = NO_SOURCE, .format = "raw", .storage = saved->storage, .name = name};
	say(wanted, sizeof wanted, "%.60s-seed", guest);
	volume_name_make_legal(wanted);
	volume_name_choose(context->view, saved->storage, wanted, name);
	seeds = (struct disk_list){.source = host.id, .target = host.id};
	int status = disks_add(context->view, &seeds, &request, why);
	if (status != 0)
		return status;
	json_t *last = removal(saved, host.name);
	json_object_update_new(last, json_pack("{s:b, s:b}", "optional", true, "final", true));
	json_t *children =
	    json_pack("[o, o, o]", creation(json_object_get(manifest, "seed"), seed, host.name),
	              restore(context, seed, host.name), last);
	status = workflow_plan_children(context, "the registration", guest, children, out, why);
	json_decref(children);
	return status;
}

static int plan(const struct plan_context *context, struct operation_plan *out,
                struct step_why *why)
{
	static struct operation_plan plain; /* too large for the stack */
	struct step_why outcome = {""};
	plain = *out;
	int status = restore_plan(context, &plain, why);
	if (status != 0)
		return status;
	say(out->told, sizeof out->told, "%s; replace its cloud-init disk by a new one",
	    plain.told);
	memo_get(plain.memo, "outcome", outcome.text, sizeof outcome.text);
	memo_set(out->memo, "restored", outcome.text);
	memo_set(out->memo, "repository", arguments_get(context->arguments, "repository"));
	json_t *manifest =
	    json_loadb((const char *)context->blob.data, context->blob.size, 0, NULL);
	status = plan_children(context, manifest, out, why);
	json_decref(manifest);
	return status;
}

static enum step_verdict check_child(CONTEXT, const struct engine_request *child,
                                     struct step_why *why)
{
	if (child != NULL)
		return workflow_check_removal(context, child, why);
	memo_get(context->operation->memo, "restored", why->text, sizeof why->text);
	say_more(why->text, sizeof why->text, "it has a new cloud-init disk");
	struct workflow_state state = workflow_state_of(context->operation);
	if (state.done < state.count)
		say_more(why->text, sizeof why->text, workflow_text(&state).text);
	return STEP_OK;
}

const struct verb verb_restore_seeded = {
    .noun = "backup",
    .verb = "restore",
    WORKFLOW_OF(has_new_seed),
    .plan = plan,
    .workflow = check_child,
};
