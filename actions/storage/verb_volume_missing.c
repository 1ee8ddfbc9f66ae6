/*
 * verb_volume_missing.c: `volume forget --missing` deletes the record of a volume that was deleted
 * outside essaim. Its host must first find the storage, and no such volume in it.
 */
#include <errno.h>

#include "actions/storage/storage_reported.h"
#include "actions/storage/volume_disks.h"
#include "actions/storage/volume_steps.h"
#include "actions/verbs.h"

#define MISSING_LEVEL 6
#define NOT_MISSING "it is not missing: essaim volume remove deletes it"

static bool applies(const struct plan_context *context)
{
	return arguments_get(context->arguments, "missing") != NULL;
}

static int plan(const struct plan_context *context, struct operation_plan *out,
                struct step_why *why)
{
	struct volume_place place;
	int r = volume_place_of(context, &place, why);
	if (r == 0)
		r = volume_unused(context, &place, why);
	if (r < 0)
		return r;
	if (storage_has(&place.storage, CAPABILITY_REPLICATED_VOLUMES)) {
		verdict_why(why, STEP_FAILED,
		            "--missing does not apply to a storage with the capability "
		            "'replicated-volumes': "
		            "essaim doctor says "
		            "how to replace a lost copy");
		return -EOPNOTSUPP;
	}
	if (volume_found_in_dry_run(context, &place)) {
		verdict_why(why, STEP_FAILED, NOT_MISSING);
		return -EIO;
	}
	say(out->told, sizeof out->told, "forget '%s/%s', if %s confirms that it is missing",
	    place.storage.name, place.volume.name, place.node.name);
	return volume_plan(&place, NULL, place.volume.size, out, why);
}

/* A folder that is not mounted looks empty, and so does one that was not examined yet. */
static CHECK(storage_is_fine)
{
	char name[NAME_MAX_SIZE + 1] = "";
	struct storage_row storage;
	memo_get(context->memo, "storage", name, sizeof name);
	if (!storage_find(context->view, name, &storage, NULL))
		return verdict_why(why, STEP_FAILED, "its storage is no longer declared");
	struct storage_seen seen = storage_reported(context->view, context->self, &storage);
	return seen.state == STORAGE_FINE
	           ? STEP_OK
	           : verdict_why(why, STEP_WAIT, "storage '%s': %s", name, seen.why);
}

static BUILD(look)
{
	return (files_only(context, why) == STEP_OK ? files_look : lvm_look)(context, out, why);
}

static JUDGE(is_missing)
{
	bool files = files_only(context, why) == STEP_OK;
	enum step_verdict verdict = (files ? files_is_missing : lvm_is_gone)(context, result, why);
	if (verdict == STEP_ABSENT)
		verdict_why(why, STEP_FAILED, NOT_MISSING);
	return verdict == STEP_THERE ? STEP_OK : STEP_FAILED;
}

static bool rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                 struct step_why *why)
{
	struct volume_row row;
	uint64_t version = 0;
	return state != OPERATION_DONE || !volume_of(context, &row, &version) ||
	       volume_change(out, &row, true, version);
}

static const struct verb_step steps[] = {
    {.name = "check its storage",
     .check = storage_is_fine,
     .harmless = true,
     .cancellable = true,
     .timeout = LOOKED_AT},
    {.name = "check that it is missing",
     .act = {look, is_missing},
     .repeatable = true,
     .harmless = true,
     .cancellable = true},
};

const struct verb verb_volume_forget_missing = {
    .noun = "volume",
    .verb = "forget",
    .variant = "missing",
    .applies = applies,
    .level = MISSING_LEVEL,
    .steps = steps,
    .step_count = sizeof steps / sizeof steps[0],
    .deadline = 600 * SECOND,
    .plan = plan,
    .rows = rows,
};
