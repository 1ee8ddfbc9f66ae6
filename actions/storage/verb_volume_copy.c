/*
 * verb_volume_copy.c: `volume copy` and `volume migrate`. Both copy the volume's bytes as they are.
 */
#include <errno.h>
#include <string.h>

#include "actions/storage/disk_plan.h"
#include "actions/storage/disk_release.h"
#include "actions/storage/disk_steps.h"
#include "actions/storage/volume_disks.h"
#include "actions/storage/volume_hosts.h"
#include "actions/verbs.h"

enum { SOURCE, TARGET };

static struct disk_list list; /* large, and used for the length of one call */

static const char *given_or(const struct plan_context *context, const char *name,
                            const char *fallback)
{
	const char *value = arguments_get(context->arguments, name);
	return value != NULL ? value : fallback;
}

static int find_source(const struct plan_context *context, struct volume_place *out,
                       struct step_why *why)
{
	int status = volume_place_of(context, out, why);
	if (status == 0)
		status = list.move ? volume_may_go(context, out, DISK_IS_DELETED, why)
		                   : volume_closed(context, out, why);
	list.checked = list.move && disks_were_checked(context);
	if (status == -EBUSY && list.move)
		say_more(why->text, sizeof why->text,
		         "a machine's disks move with it: essaim help vm migrate");
	if (status < 0)
		return status;
	if (volume_exclusive(context->view, out, why) == STEP_FAILED)
		return -EBUSY;
	why->text[0] = '\0';
	return 0;
}

/* The node, the storage and the name stay unless they are given. */
static int find_target(const struct plan_context *context, const struct volume_place *source,
                       struct volume_place *out, struct step_why *why)
{
	char title[2 * DISK_OWNER_SIZE];
	const char *name = given_or(context, "new", source->volume.name),
		   *node = given_or(context, "to", source->node.name);
	const char *storage = given_or(context, "storage", source->storage.name);
	size_t from = strlen(source->storage.name);
	struct arguments arguments = {0};
	struct plan_context there = *context;
	if (strncmp(storage, source->storage.name, from) == 0 &&
	    storage[from] == '=') /* as for `vm migrate` */
		storage += from + 1;
	if (strchr(name, '/') != NULL && given_or(context, "storage", NULL) == NULL)
		say(title, sizeof title, "%s", name);
	else
		say(title, sizeof title, "%s/%s", storage, name);
	say(list.owner, sizeof list.owner, "%s/%s", source->storage.name, source->volume.name);
	if (strcmp(title, list.owner) == 0 &&
	    (source->storage.shared || strcmp(node, source->node.name) == 0)) {
		verdict_why(why, STEP_FAILED,
		            "'%s' is on '%s' already: give %s--storage STORAGE or a new name",
		            title, node, source->storage.shared ? "" : "--to NODE, ");
		return -EEXIST;
	}
	say(list.owner, sizeof list.owner, "%s", title);
	arguments_add(&arguments, "volume", title);
	arguments_add(&arguments, "node", node);
	there.arguments = &arguments;
	return volume_place_new(&there, out, why);
}

static int plan(const struct plan_context *context, struct operation_plan *out,
                struct step_why *why)
{
	char path[2 * DISK_PATH_SIZE], size[SIZE_SAID];
	struct volume_place source, target;
	list = (struct disk_list){.move = strcmp(context->verb, "migrate") == 0};
	int status = find_source(context, &source, why);
	if (status == 0)
		status = find_target(context, &source, &target, why);
	if (status < 0)
		return status;
	out->target_count = 2;
	out->targets[SOURCE] = list.source = source.node.id;
	out->targets[TARGET] = list.target = target.node.id;
	if (!storage_volume_path(&source.storage, source.volume.name, path, sizeof path) ||
	    !volume_lock(&source, source.volume.name, out) ||
	    (source.storage.shared &&
	     !volume_lock_disk(&source, source.volume.name, &out->locks)) ||
	    !volume_lock(&target, target.volume.name, out)) {
		verdict_why(why, STEP_FAILED, "the names of the volumes are too long");
		return -ENAMETOOLONG;
	}
	say(out->subject, sizeof out->subject, "%s/%s on %s to %s on %s", source.storage.name,
	    source.volume.name, source.node.name, list.owner, target.node.name);
	say(out->told, sizeof out->told, "copy '%s/%s' (%s) on %s to '%s' on %s and verify it%s",
	    source.storage.name, source.volume.name, size_say(source.volume.size, true, size),
	    source.node.name, list.owner, target.node.name,
	    list.move ? ", then keep the source under another name" : "");
	struct disk_request request = {.path = path,
	                               .format = "raw",
	                               .storage = target.storage.name,
	                               .name = target.volume.name};
	status = disks_add(context->view, &list, &request, why);
	return status < 0 ? status : disks_plan(context, &list, out, why);
}

static bool rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                 struct step_why *why)
{
	if (!memo_is_committed(context->memo))
		return true;
	if (disks_of(context, &list) && list.move)
		verdict_why(why, STEP_OK,
		            "the source is kept under another name; to delete it: essaim volume "
		            "confirm %llu",
		            (unsigned long long)context->operation->number);
	return disks_rows(context, out, why);
}

/* Undoing has nothing to do on the source, which may be away: that is often why the copy failed. */
static enum silence_action silence(CONTEXT, node_id node, struct step_why *why)
{
	const uint32_t inspected = 2; /* the hooks are step 0 */
	return context->operation->undoing && context->operation->step <= inspected ? SILENCE_SKIP
	                                                                            : SILENCE_WAIT;
}

#define COPY_STEPS DISKS_INSPECT(SOURCE), DISKS_CREATE(TARGET), DISKS_COPY(TARGET)
#define COMMIT(at)                                                                                 \
	{.name = "commit", .where = (at), .pivot = true, .harmless = true, .cancellable = true}

static const struct verb_step copy_steps[] = {COPY_STEPS, COMMIT(TARGET), DISKS_RELEASE(TARGET)};
static const struct verb_step migrate_steps[] = {COPY_STEPS, DISKS_KEEP(SOURCE), COMMIT(SOURCE),
                                                 DISKS_RELEASE(TARGET)};

static const struct verb_argument arguments[] = {
    {"volume", ARGUMENT_VOLUME, true, "STORAGE/NAME"},
    {"new", ARGUMENT_TEXT, false, "the new NAME or STORAGE/NAME"},
    {"node", ARGUMENT_NODE, false, "the source node, if several have such a volume"},
    {"to", ARGUMENT_NODE, false, "the target node"},
    {"storage", ARGUMENT_TEXT, false, "the target storage"},
    DISKS_ARGUMENTS,
    ASSUME_UNUSED_ARGUMENT,
};

#define VOLUME_VERB(name, text, table)                                                             \
	{.noun = "volume",                                                                         \
	 .verb = (name),                                                                           \
	 .help = (text),                                                                           \
	 .arguments = arguments,                                                                   \
	 .argument_count = sizeof arguments / sizeof arguments[0],                                 \
	 .steps = (table),                                                                         \
	 .step_count = sizeof(table) / sizeof(table)[0],                                           \
	 .plan = plan,                                                                             \
	 .rows = rows,                                                                             \
	 .silence = silence,                                                                       \
	 .far_end = disks_far_end,                                                                 \
	 .deadline = DISKS_DEADLINE,                                                               \
	 .level = DISKS_LEVEL}

const struct verb verb_volume_copy = VOLUME_VERB("copy", "copy a volume", copy_steps);
const struct verb verb_volume_migrate =
    VOLUME_VERB("migrate", "move a volume to another node or storage", migrate_steps);
