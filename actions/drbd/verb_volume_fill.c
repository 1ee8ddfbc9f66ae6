/*
 * verb_volume_fill.c: `volume upload`, `download` and `seed` create a volume on any storage and
 * fill it from a stream.
 *
 *     the user's client, curl --> essaim-copy feed ==channel==> essaim-copy fetch --> the volume
 *
 * The source is the node that was asked. The blob has the list of disks, a NUL, and what the
 * request brought: the URL, or the files of a cloud-init seed. The memo's `offset` is where an
 * interrupted transfer continues.
 */
#include <errno.h>
#include <string.h>

#include "actions/drbd/drbd_disks.h"
#include "actions/storage/disk_plan.h"
#include "actions/verbs.h"
#include "proto/text/value.h"

#define REFUSE(code, ...) (verdict_why(why, STEP_FAILED, __VA_ARGS__), (code))
#define FILL_LEVEL 6
#define RESTARTS_MAX 3 /* if the server cannot resume */

enum { SOURCE, TARGET };

static struct disk_list list; /* large, and used for the length of one call */

/* ---- the plan ---- */

static int read_checksum(const char *given, struct step_why *why)
{
	const size_t digits = sizeof list.sha256 - 1;
	const char *text = given != NULL && strncmp(given, "sha256:", 7) == 0 ? given + 7 : given;
	if (text == NULL)
		return 0;
	if (strlen(text) != digits || strspn(text, "0123456789abcdefABCDEF") != digits)
		return REFUSE(-EINVAL,
		              "--sha256 takes %zu hexadecimal digits, as sha256sum prints them",
		              digits);
	for (size_t i = 0; i < digits; i++)
		list.sha256[i] = (char)(text[i] | 0x20);
	return 0;
}

static int add_target(const struct plan_context *context, const struct volume_place *place,
                      struct step_why *why)
{
	if (!verb_size(arguments_get(context->arguments, "size"), &list.stream_bytes) ||
	    list.stream_bytes == 0 || list.stream_bytes > DISK_STREAM_MAX)
		return REFUSE(-EINVAL, "the file is empty or larger than 512T");
	if (context->blob.size > DISK_STREAM_INPUT_MAX)
		return REFUSE(-EFBIG, "its data is longer than %d bytes", DISK_STREAM_INPUT_MAX);
	struct disk_request request = {.path = "/stream",
	                               .format = "raw",
	                               .storage = place->storage.name,
	                               .name = place->volume.name};
	int r = disks_add(context->view, &list, &request, why);
	struct disk_copy *disk = &list.disks[0];
	disk->size_bytes = disk->data_bytes = disk_whole_sectors(list.stream_bytes);
	disk->allocate = disk->to.kind == DISK_FILE;
	disk->verbatim = true;
	return r;
}

static int plan(const struct plan_context *context, struct operation_plan *out,
                struct step_why *why)
{
	char size[SIZE_SAID];
	struct volume_place place;
	bool seed = strcmp(context->verb, "seed") == 0;
	list = (struct disk_list){0};
	int r = read_checksum(arguments_get(context->arguments, "sha256"), why);
	if (r == 0)
		r = volume_place_new(context, &place, why);
	if (r != 0)
		return r;
	out->target_count = 2;
	out->targets[SOURCE] = list.source = seed ? place.node.id : context->from;
	out->targets[TARGET] = list.target = place.node.id;
	say(list.owner, sizeof list.owner, "%s/%s", place.storage.name, place.volume.name);
	r = add_target(context, &place, why);
	if (r == 0 && !volume_lock(&place, place.volume.name, out))
		r = REFUSE(-ENAMETOOLONG, "the name of the volume is too long");
	if (r == 0)
		r = disks_plan(context, &list, out, why);
	if (r != 0)
		return r;
	if (context->blob.size > 0)
		memcpy(out->blob + out->blob_size, context->blob.data, context->blob.size);
	out->blob_size += (uint32_t)context->blob.size;
	say(out->subject, sizeof out->subject, "%s on %s", list.owner, place.node.name);
	if (seed)
		say(out->told, sizeof out->told, "create the cloud-init disk '%s'", list.owner);
	else
		say(out->told, sizeof out->told, "%s %s to the new volume '%s' on %s and verify it",
		    context->verb, size_say(list.stream_bytes, true, size), list.owner,
		    place.node.name);
	return drbd_disks_plan(context, out, why);
}

/* ---- the steps ---- */

/* The daemon opens the source that the second word names (node/runner/stream_source.h). */
static bool far_end(CONTEXT, node_id peer, const char *name, struct command_line *out,
                    struct step_why *why)
{
	uint64_t offset;
	const char *stamp = step_argument(context, "stamp");
	if (strncmp(name, DISK_STREAM_CHANNEL, strlen(DISK_STREAM_CHANNEL)) != 0 ||
	    context->operation->undoing || !disks_of(context, &list) ||
	    !decimal_parse(name + strlen(DISK_STREAM_CHANNEL), list.stream_bytes, &offset) ||
	    view_known_as(context->view, list.source) != context->self ||
	    view_known_as(context->view, list.target) != peer || !disks_call(&list, "feed", out))
		return false;
	command_word(out, "%s", context->operation->verb);
	command_word(out, "%llu", (unsigned long long)offset);
	command_word(out, "%s", stamp == NULL ? "none" : stamp);
	struct bytes rest = disks_blob_rest(context);
	out->input[out->input_size++] = '\n';
	if (rest.size == 0 || rest.size > sizeof out->input - out->input_size)
		return rest.size == 0;
	memcpy(out->input + out->input_size, rest.data, rest.size);
	out->input_size += (uint32_t)rest.size;
	return true;
}

static BUILD(fetch)
{
	if (!disks_of(context, &list) || !disks_call(&list, "fetch", out))
		return false;
	command_word(out, "%llu", (unsigned long long)volume_memo_number(context, "offset"));
	return true;
}

/* A seed has the time of its making in it, so its halves would not fit together. */
static JUDGE(fetched)
{
	char text[CANONICAL_SIZE];
	uint64_t offset = 0, restarts = volume_memo_number(context, "restarts");
	const char *said =
	    result->out.size > 0 ? strstr((const char *)result->out.data, COPY_OFFSET) : NULL;
	const char *digits = said == NULL ? "" : said + strlen(COPY_OFFSET);
	if (decimal_scan(&digits, &offset) && strcmp(context->operation->verb, "seed") != 0) {
		restarts += offset < volume_memo_number(context, "offset");
		say(text, sizeof text, "%llu", (unsigned long long)restarts);
		memo_set(context->memo, "restarts", text);
		say(text, sizeof text, "%llu", (unsigned long long)offset);
		memo_set(context->memo, "offset", text);
	}
	if (result->out.size > 0 && strstr((const char *)result->out.data, COPY_QCOW2) != NULL)
		memo_set(context->memo, "qcow2", "yes");
	if (restarts > RESTARTS_MAX)
		return verdict_why(
		    why, STEP_FAILED,
		    "the download broke off %d times, and the server cannot resume it",
		    RESTARTS_MAX + 1);
	return disks_pulled(context, result, why);
}

static BUILD(publish)
{
	return disks_of(context, &list) && disks_call(&list, "publish", out);
}

static const struct verb_step steps[] = {
    DRBD_CREATE_TARGETS(TARGET),
    DISKS_CREATE(TARGET),
    DISKS_STEP("transfer and verify", TARGET, .check = disks_storages_ready,
               .act = {fetch, fetched}, .harmless = true, .cancellable = true,
               .timeout = DISKS_COPY_TIMEOUT),
    DRBD_CLOSE_STEP(TARGET),
    DISKS_STEP("give the volume its name", TARGET, .act = {publish, disks_done}, .harmless = true,
               .pivot = true, .timeout = LVM_TIMEOUT),
    DISKS_RELEASE(TARGET),
};

static bool rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                 struct step_why *why)
{
	bool filled = memo_is_committed(context->memo);
	if (filled && volume_memo_is(context, "qcow2", "yes"))
		verdict_why(why, STEP_OK, DISKS_QCOW2_ADVICE);
	return drbd_build_rows(context, filled ? OPERATION_DONE : state, out, why) &&
	       (!filled || disks_rows(context, out, why));
}

static const struct verb_argument arguments[] = {
    {"volume", ARGUMENT_TEXT, true, "STORAGE/NAME"},
    {"size", ARGUMENT_SIZE, true, "of the file"},
    {"node", ARGUMENT_NODE, false, "where the volume is created"},
    {"sha256", ARGUMENT_TEXT, false, "the checksum of the file"},
    {"stamp", ARGUMENT_TEXT, false, "identifies the client's file"},
    DISKS_ARGUMENTS,
};

#define FILL_VERB(name, text)                                                                      \
	{.noun = "volume",                                                                         \
	 .verb = (name),                                                                           \
	 .help = (text),                                                                           \
	 .arguments = arguments,                                                                   \
	 .argument_count = sizeof arguments / sizeof arguments[0],                                 \
	 .steps = steps,                                                                           \
	 .step_count = sizeof steps / sizeof steps[0],                                             \
	 .plan = plan,                                                                             \
	 .rows = rows,                                                                             \
	 .leg_rows = drbd_disks_reserve,                                                           \
	 .far_end = far_end,                                                                       \
	 .deadline = DISKS_DEADLINE,                                                               \
	 .level = FILL_LEVEL,                                                                      \
	 .silence = drbd_silence}

const struct verb verb_volume_upload = FILL_VERB("upload", "create a volume from a client's file");
const struct verb verb_volume_download = FILL_VERB("download", "create a volume from a URL");
const struct verb verb_volume_seed = FILL_VERB("seed", "create a disk with cloud-init data");
