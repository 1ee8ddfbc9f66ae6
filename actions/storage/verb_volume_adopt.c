/*
 * verb_volume_adopt.c: `volume adopt` records a local volume under the node that has it now, after
 * its former node has left the cluster. The node looks for the volume first and changes nothing.
 */
#include <errno.h>
#include <string.h>

#include "actions/storage/volume_steps.h"
#include "actions/verbs.h"
#include "proto/text/text.h"

/* Replaces place->volume, which has only its names so far, by the former node's record. */
static int find_former(const struct plan_context *context, struct volume_place *place,
                       struct step_why *why)
{
	const struct engine_view *view = context->view;
	const char *from = arguments_get(context->arguments, "from");
	struct engine_member member;
	struct volume_row row;
	char id[17], size[SIZE_SAID], choice[64], choices[512] = "";
	uint32_t count = 0;
	for (uint32_t cursor = 0; volume_next(view, &cursor, &row);) {
		if (row.node == 0 || strcmp(row.storage, place->volume.storage) != 0 ||
		    strcmp(row.name, place->volume.name) != 0 ||
		    view_member_by_id(view, view_known_as(view, row.node), &member))
			continue;
		node_id_format(row.node, id);
		if (from != NULL && strcmp(from, id) != 0)
			continue;
		say(choice, sizeof choice, "--from %s (%s)", id, size_say(row.size, true, size));
		say_more(choices, sizeof choices, choice);
		place->volume = row;
		count++;
	}
	if (count == 0)
		verdict_why(why, STEP_FAILED,
		            "no such volume is recorded for %s that has left: essaim volume list",
		            from == NULL ? "a node" : "that node");
	else if (count > 1)
		verdict_why(why, STEP_FAILED,
		            "%u former nodes had a volume of that name, choose one for 'essaim "
		            "volume adopt %s/%s --node %s': %s",
		            count, place->volume.storage, place->volume.name, place->node.name,
		            choices);
	return count == 1 ? 0 : -ENOENT;
}

static int plan_adopt(const struct plan_context *context, struct operation_plan *out,
                      struct step_why *why)
{
	struct volume_place place;
	char id[17], lock[OPERATION_SUBJECT_MAX + 1];
	if (view_level(context->view) < 5) {
		verdict_cause(why, STEP_FAILED, CAUSE_OLD_MEMBERS,
		              "not before every member runs this version of essaim");
		return -EOPNOTSUPP;
	}
	int r = volume_place_new(context, &place, why);
	if (r == 0)
		r = find_former(context, &place, why);
	if (r == 0)
		r = volume_plan(&place, NULL, place.volume.size, out, why);
	if (r < 0)
		return r;
	node_id_format(place.volume.node, id);
	say(out->told, sizeof out->told, "take back the volume %s", out->subject);
	/* `volume forget` takes the same lock. */
	say(lock, sizeof lock, "volume %s/%s of nobody", place.storage.name, place.volume.name);
	if (locks_add(&out->locks, false, lock) && memo_set(out->memo, "former", id))
		return 0;
	verdict_why(why, STEP_FAILED,
	            "the names of the storage and the volume are too long together");
	return -ENAMETOOLONG;
}

static bool rows_adopt(CONTEXT, enum operation_state state, struct verb_changes *out,
                       struct step_why *why)
{
	char storage[NAME_MAX_SIZE + 1] = "", name[VOLUME_TITLE_MAX + 1] = "", id[17] = "";
	struct volume_row row;
	uint64_t version = 0;
	node_id former = 0;
	if (state != OPERATION_DONE)
		return true;
	memo_get(context->memo, "storage", storage, sizeof storage);
	memo_get(context->memo, "name", name, sizeof name);
	memo_get(context->memo, "former", id, sizeof id);
	if (!node_id_parse(id, &former) ||
	    !volume_find(context->view, storage, name, former, &row, &version) ||
	    !volume_change(out, &row, true, version)) {
		verdict_why(why, STEP_FAILED, "the volume is not recorded any more");
		return false;
	}
	row.node = context->operation->targets[0];
	verdict_why(why, STEP_OK, "took back the volume %s", context->operation->subject);
	return volume_change(out, &row, false, REGISTRY_ABSENT);
}

static const struct verb_step steps[] = {SEE_STORAGE, LVM_LOOK, FILES_LOOK};

static const struct verb_argument arguments[] = {
    {"volume", ARGUMENT_TEXT, true, "STORAGE/NAME"},
    {"node", ARGUMENT_NODE, true, "the node that has it now"},
    {"from", ARGUMENT_TEXT, false, "the id of its former node"},
};

const struct verb verb_volume_adopt = {
    .noun = "volume",
    .verb = "adopt",
    .help = "take back a local volume whose node has left",
    .arguments = arguments,
    .argument_count = sizeof arguments / sizeof arguments[0],
    .steps = steps,
    .step_count = sizeof steps / sizeof steps[0],
    .plan = plan_adopt,
    .rows = rows_adopt,
};
