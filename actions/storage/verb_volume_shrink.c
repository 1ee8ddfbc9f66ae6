/*
 * verb_volume_shrink.c: `volume shrink` frees room in a volume group by shrinking an ext3 or ext4
 * file system and then its logical volume. The volume need not be recorded in the ledger.
 * Each step examines the volume again (node/hand/lvm/shrink.c), so each can be repeated.
 */
#include <errno.h>
#include <string.h>

#include "actions/programs.h"
#include "actions/storage/disk_release.h"
#include "actions/storage/volume_steps.h"
#include "actions/verbs.h"
#include "actions/view_names.h"

#define REFUSE(...) (verdict_why(why, STEP_FAILED, __VA_ARGS__), -EINVAL)

/* Valid until the next call. NULL: the node does not report it. */
static const struct lvm_group *group_on(const struct engine_view *view, node_id node,
                                        const char *name)
{
	return lvm_own_group(&(struct step_context){.view = view, .self = node}, name);
}

/* Turns GROUP-NAME into GROUP/NAME. Device-mapper doubles the hyphens within both names. */
static void unescape_mapper_name(const char *name, char *out, size_t size)
{
	size_t used = 0;
	for (; *name != '\0' && used + 1 < size; name++) {
		char next = *name;
		if (next == '-' && name[1] == '-')
			name++;
		else if (next == '-')
			next = '/';
		out[used++] = next;
	}
	out[used] = '\0';
}

/* Takes STORAGE/NAME, GROUP/NAME, /dev/GROUP/NAME or /dev/mapper/GROUP-NAME. */
static int find_names(const struct engine_view *view, const char *title, struct volume_place *out,
                      struct step_why *why)
{
	bool is_device = strncmp(title, "/dev/", 5) == 0;
	const char *start = is_device ? title + 5 : title;
	/* A name that is cut to fit `unescaped` is still too long to be legal. */
	char first[VOLUME_TITLE_MAX + 1], unescaped[NAME_MAX_SIZE + VOLUME_TITLE_MAX + 3];
	if (is_device && strncmp(start, "mapper/", 7) == 0) {
		unescape_mapper_name(start + 7, unescaped, sizeof unescaped);
		start = unescaped;
	}
	const char *slash = strchr(start, '/');
	if (slash != NULL)
		say(first, sizeof first, "%.*s", (int)(slash - start), start);
	if (slash == NULL || slash - start > NAME_MAX_SIZE || !volume_name_legal(first) ||
	    !volume_name_legal(slash + 1))
		return REFUSE("'%.170s' is not a volume: give STORAGE/NAME or GROUP/NAME", title);
	say(out->volume.name, sizeof out->volume.name, "%s", slash + 1);
	if (!is_device && storage_find(view, first, &out->storage, NULL))
		return 0;
	out->storage = storage_of_group(first, "");
	return 0;
}

/* Without --node: the storage's only node, or else the node where the command was given. */
static int find_node(const struct plan_context *context, struct volume_place *out,
                     struct step_why *why)
{
	const struct engine_view *view = context->view;
	const char *name = arguments_get(context->arguments, "node");
	node_id usual = out->storage.node_count == 1 ? out->storage.nodes[0] : context->from;
	if (name != NULL && !view_member_by_name(view, name, &out->node))
		return refuse_unknown_node(view, name, why);
	if ((name == NULL && !view_member_by_id(view, usual, &out->node)) ||
	    !storage_on(&out->storage, out->node.id))
		return REFUSE("name one of the storage's nodes with --node: essaim storage show %s",
		              out->storage.name);
	if (out->node.state == UNREACHABLE)
		return REFUSE("'%s' is unreachable: essaim node show %s", out->node.name,
		              out->node.name);
	return 0;
}

/* A group may be named directly although a storage declares it shared or records the volume. */
static void prefer_declared(const struct engine_view *view, struct volume_place *place)
{
	struct storage_row storage;
	struct volume_row row;
	for (uint32_t cursor = 0;
	     !place->storage.shared && storage_next(view, &cursor, &storage);) {
		if (strcmp(storage.group, place->storage.group) == 0 &&
		    storage_on(&storage, place->node.id) &&
		    (storage.shared || volume_find(view, storage.name, place->volume.name,
		                                   place->node.id, &row, NULL)))
			place->storage = storage;
	}
}

/* One host cannot tell whether another has mounted the file system. */
static int require_local(const struct engine_view *view, const struct volume_place *place,
                         uint64_t *out_extent, struct step_why *why)
{
	struct engine_member other;
	if (storage_lacks(&place->storage, CAPABILITY_SHRINK,
	                  "only thick logical volumes in a group that is not shared can be shrunk",
	                  why))
		return -EINVAL;
	if (place->storage.shared)
		return REFUSE("only thick logical volumes in a group that is not shared can be "
		              "shrunk: essaim storage show %s",
		              place->storage.name);
	const struct lvm_group *group = group_on(view, place->node.id, place->storage.group);
	if (group == NULL || group->extent == 0)
		return REFUSE("'%s' reports no volume group '%s': see 'essaim volume list', and "
		              "name the host with --node",
		              place->node.name, place->storage.group);
	struct lvm_uuid uuid = group->uuid;
	*out_extent = group->extent;
	for (uint32_t i = 0; view->member(view->context, i, &other); i++) {
		group = group_on(view, other.id, place->storage.group);
		if (other.id != place->node.id && group != NULL &&
		    memcmp(&group->uuid, &uuid, sizeof uuid) == 0)
			return REFUSE(
			    "'%s' sees the same volume group and may have the file system "
			    "mounted: essaim storage list",
			    other.name);
	}
	return 0;
}

static int plan_shrink(const struct plan_context *context, struct operation_plan *out,
                       struct step_why *why)
{
	const char *title = arguments_get(context->arguments, "volume");
	struct volume_place place = {0};
	uint64_t size, extent = 1;
	char text[SIZE_SAID];
	if (view_level(context->view) < 5) {
		verdict_why(why, STEP_FAILED,
		            "not before every member runs this version of essaim");
		return -EPROTO;
	}
	if (strcmp(title, arguments_get(context->arguments, "confirm")) != 0)
		return REFUSE("--confirm must repeat the volume's name, '%.170s'", title);
	if (volume_size(arguments_get(context->arguments, "size"), 0, &size, why) < 0 ||
	    find_names(context->view, title, &place, why) < 0 ||
	    find_node(context, &place, why) < 0)
		return -EINVAL;
	prefer_declared(context->view, &place);
	if (require_local(context->view, &place, &extent, why) < 0)
		return -EINVAL;
	size = (size + extent - 1) / extent * extent;
	struct volume_row recorded;
	if (volume_find(context->view, place.storage.name, place.volume.name, place.node.id,
	                &recorded, NULL))
		memcpy(place.volume.tag, recorded.tag, sizeof recorded.tag);
	int r = volume_may_go(context, &place, DISK_IS_DELETED, why);
	if (r == 0)
		r = volume_plan(&place, NULL, size, out, why);
	say(out->told, sizeof out->told,
	    "check that %s holds an unmounted ext3 or ext4 file system that fits, then shrink both "
	    "to %s",
	    out->subject, size_say(size, false, text));
	return r;
}

static bool call(CONTEXT, enum program program, const char *word, struct command_line *out)
{
	char group[VOLUME_NAME_MAX + 1] = "", name[VOLUME_TITLE_MAX + 1] = "";
	memo_get(context->memo, "group", group, sizeof group);
	memo_get(context->memo, "name", name, sizeof name);
	out->program = program;
	command_word(out, "%s", word);
	command_word(out, "%s/%s", group, name);
	command_word(out, "%llu", (unsigned long long)volume_memo_number(context, "size"));
	return true;
}

static BUILD(check_file_system)
{
	return call(context, PROGRAM_SHRINK, "shrink-check", out);
}

static BUILD(shrink_file_system)
{
	return call(context, PROGRAM_SHRINK, "shrink-file-system", out);
}

static BUILD(shrink_volume)
{
	return call(context, PROGRAM_LVM_WRITE, "shrink-volume", out);
}

static JUDGE(helper_done)
{
	if (result->code == 0)
		return STEP_OK;
	return volume_failed(result, why,
	                     helper_refused(result->code) ? STEP_FAILED : STEP_UNCERTAIN);
}

static bool rows_shrink(CONTEXT, enum operation_state state, struct verb_changes *out,
                        struct step_why *why)
{
	struct volume_row row;
	uint64_t version, size = volume_memo_number(context, "size");
	char text[SIZE_SAID];
	if (state != OPERATION_DONE)
		return true;
	verdict_why(why, STEP_OK, "%s now has %s", context->operation->subject,
	            size_say(size, false, text));
	if (!volume_of(context, &row, &version))
		return true;
	row.size = size;
	return volume_change(out, &row, false, version);
}

static const struct verb_step steps[] = {
    {.name = "check the file system",
     .act = {check_file_system, helper_done},
     .timeout = PROGRAM_DEADLINE_MAX,
     .repeatable = true,
     .harmless = true},
    {.name = "shrink the file system",
     .act = {shrink_file_system, helper_done},
     .timeout = PROGRAM_DEADLINE_MAX,
     .repeatable = true},
    {.name = "shrink the volume",
     .act = {shrink_volume, helper_done},
     .timeout = LVM_TIMEOUT,
     .repeatable = true},
};

static const struct verb_argument arguments[] = {
    {"volume", ARGUMENT_TEXT, true, "STORAGE/NAME or GROUP/NAME"},
    {"size", ARGUMENT_SIZE, true, "its new size"},
    {"confirm", ARGUMENT_TEXT, true, "the volume's name again"},
    {"node", ARGUMENT_NODE, false, "the node that has it"},
    ASSUME_UNUSED_ARGUMENT,
};

const struct verb verb_volume_shrink = {
    .noun = "volume",
    .verb = "shrink",
    .destroys = true,
    .help = "shrink an unmounted ext3 or ext4 file system and its logical volume",
    .arguments = arguments,
    .argument_count = sizeof arguments / sizeof arguments[0],
    .steps = steps,
    .step_count = sizeof steps / sizeof steps[0],
    .deadline = 2 * PROGRAM_DEADLINE_MAX,
    .plan = plan_shrink,
    .rows = rows_shrink,
};
