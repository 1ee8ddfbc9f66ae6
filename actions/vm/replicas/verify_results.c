/*
 * verify_results.c: reads the results of `drbd verify`, records them in the rows and reports them.
 */
#include "actions/vm/replicas/verify_results.h"

#include <string.h>

#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/replicas/vm_replicas.h"
#include "actions/vm/vm_rows.h"
#include "proto/text/text.h"

#define MACHINES_SIZE 120
#define REPORT_MAX 600 /* then the remaining resources are only counted */

bool verify_includes(const char *name, const struct drbd_row *row)
{
	char title[DRBD_TITLE_SIZE];
	return name == NULL || strcmp(name, row->name) == 0 || strcmp(name, row->storage) == 0 ||
	       strcmp(name, drbd_title(row, title)) == 0;
}

bool verify_next(CONTEXT, uint32_t *cursor, struct drbd_row *out, uint64_t *out_version)
{
	char text[2 * DRBD_SLOTS / 8 + 1] = "";
	struct drbd_slots ready = {0};
	memo_get(context->memo, "ready", text, sizeof text);
	hex_parse(text, ready.taken, sizeof ready.taken);
	while (drbd_next(context->view, cursor, out, out_version)) {
		if (verify_includes(step_argument(context, "name"), out) &&
		    out->phase == DRBD_READY && out->operation < context->operation->number &&
		    drbd_slot_is_taken(&ready, out->minor % DRBD_SLOTS))
			return true;
	}
	return false;
}

node_id verify_host_among(const struct engine_view *view, const struct drbd_row *row,
                          const node_id *targets, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++) {
		if (drbd_side_of(view, row, targets[i]) >= 0)
			return targets[i];
	}
	return 0;
}

const char *verify_result_key(const struct drbd_row *row, char out[KEY_SIZE])
{
	say(out, KEY_SIZE, "r.%s", row->name);
	return out;
}

const char *verify_position_key(node_id node, char out[KEY_SIZE])
{
	say(out, KEY_SIZE, "at.%llx", (unsigned long long)node);
	return out;
}

node_id verify_host(CONTEXT, const struct drbd_row *row)
{
	return verify_host_among(context->view, row, context->operation->targets,
	                         context->operation->target_count);
}

bool verify_has_passed(CONTEXT, const struct drbd_row *row)
{
	char key[KEY_SIZE], position[DRBD_NAME_MAX + 1] = "";
	memo_get(context->memo, verify_position_key(verify_host(context, row), key), position,
	         sizeof position);
	return strcmp(row->name, position) <= 0;
}

static uint64_t bytes_in(const char *detail)
{
	uint64_t bytes = 0;
	detail += strspn(detail, " ");
	decimal_scan(&detail, &bytes);
	return bytes;
}

struct result verify_result(CONTEXT, const struct drbd_row *row)
{
	char key[KEY_SIZE], text[RESULT_SIZE];
	struct result result = {UNVERIFIED, "its host is unreachable, or the run ended early"};
	if (!verify_has_passed(context, row))
		return result;
	result = (struct result){EQUAL, "0"};
	if (memo_get(context->memo, verify_result_key(row, key), text, sizeof text) &&
	    text[0] >= '0' && text[0] < '0' + OUTCOMES) {
		result.outcome = (enum outcome)(text[0] - '0');
		say(result.detail, sizeof result.detail, "%s", text + 1);
	}
	return result;
}

struct saved verify_saved(CONTEXT, const struct drbd_row *row)
{
	char key[KEY_SIZE], text[RESULT_SIZE];
	struct saved saved = {0};
	say(key, sizeof key, "s.%s", row->name);
	if (memo_get(context->memo, key, text, sizeof text) && text[0] != '\0') {
		saved.count = text[0] - '0';
		say(saved.text, sizeof saved.text, "%s", text + 1);
	}
	return saved;
}

/* ---- the report ---- */

/* `volumes`: " NAME NAME" of that group, or "" for all. */
static bool uses_any(const struct engine_view *view, const struct vm_row *machine,
                     const char *group, const char *volumes)
{
	char path[2 * VOLUME_NAME_MAX + 8];
	const char *reason;
	struct vm_seen vm = {0};
	if (!vm_seen_at_home(view, machine, &vm))
		vm_needs_written(machine->definition, &vm.needs);
	for (const char *at = volumes; *at == ' '; at += 1 + strcspn(at + 1, " ")) {
		say(path, sizeof path, "/dev/%s/%.*s", group, (int)strcspn(at + 1, " "), at + 1);
		if (disk_use_by(&vm, path, &reason) != DISK_UNUSED)
			return true;
	}
	return volumes[0] == '\0';
}

static void name_machines(const struct engine_view *view, const struct drbd_row *row,
                          const char *volumes, char out[MACHINES_SIZE])
{
	static struct vm_kept machine; /* large, and used for the length of one call */
	out[0] = '\0';
	for (uint32_t cursor = 0; vm_next(view, &cursor, &machine);) {
		size_t used = strlen(out);
		if (vm_replicas_include(vm_replicas_of(view, &machine.row), row->name) &&
		    uses_any(view, &machine.row, row->group, volumes))
			say(out + used, MACHINES_SIZE - used, "%s%s", used == 0 ? "machine " : ", ",
			    machine.row.name);
	}
	if (out[0] == '\0')
		say(out, MACHINES_SIZE, "no machine");
}

/* Appends where the blocks are and whether they were saved. Returns whether saving failed. */
static bool describe_saved(CONTEXT, const struct drbd_row *row, char *out, size_t size)
{
	struct saved saved = verify_saved(context, row);
	out[0] = '\0';
	if (saved.count == SAVES_NEEDED)
		say(out, size, " at byte %s; both versions are saved", saved.text);
	else if (saved.count < 0)
		say(out, size, "; they were not saved: %s", saved.text);
	else if (volume_memo_is(context, "variant", SAVING))
		say(out, size, "; they were not saved");
	return saved.count < 0;
}

static void report_one(CONTEXT, const struct drbd_row *row, const struct result *result,
                       struct step_why *why)
{
	char title[DRBD_TITLE_SIZE], machines[MACHINES_SIZE], size[SIZE_SAID], saved[RESULT_SIZE],
	    command[DRBD_TITLE_SIZE + 2 * NAME_MAX_SIZE];
	struct engine_member loser = {0};
	const char *volumes =
	    result->outcome == DIFFERENT ? result->detail + strcspn(result->detail, " ") : "";
	name_machines(context->view, row, volumes, machines);
	drbd_title(row, title);
	size_say(bytes_in(result->detail), true, size);
	bool unsaved = describe_saved(context, row, saved, sizeof saved);
	if (result->outcome == DIFFERENT) {
		say(command, sizeof command, "essaim drbd verify %s --repair --keep NODE%s", title,
		    unsaved ? " --without-undo" : "");
		step_why_more(why, command, "%s (%s): %s differ%s%s%s", title, machines, size,
		              volumes[0] != '\0' ? " in" : "", volumes, saved);
	} else if (result->outcome == UNVERIFIED) {
		step_why_more(why, "", "%s (%s): not verified: %s", title, machines,
		              result->detail);
	} else if (result->outcome == REPAIRED) {
		step_why_more(why, "", "%s (%s): %s repaired%s", title, machines, size, saved);
		if (verify_saved(context, row).count == SAVES_NEEDED &&
		    row->kind == DRBD_PER_DISK &&
		    view_member_by_id(context->view, context->operation->targets[1], &loser))
			step_why_more(why, "", "to undo it: essaim drbd undo %s --keep %s", title,
			              loser.name);
	} else {
		step_why_more(why, "", "%s (%s): %s", title, machines,
		              step_argument(context, "end") != NULL ? "the ends are equal"
		                                                    : "equal");
	}
}

/* The worst results come first. */
static void report(CONTEXT, struct step_why *why)
{
	struct drbd_row row;
	uint32_t omitted = 0;
	for (enum outcome outcome = 0; outcome < OUTCOMES; outcome++) {
		for (uint32_t cursor = 0; verify_next(context, &cursor, &row, NULL);) {
			struct result result = verify_result(context, &row);
			if (result.outcome == outcome && strlen(why->text) < REPORT_MAX)
				report_one(context, &row, &result, why);
			else
				omitted += result.outcome == outcome;
		}
	}
	if (omitted > 0)
		step_why_more(why, "essaim drbd list", "and %u more", omitted);
	if (why->text[0] == '\0')
		verdict_why(why, STEP_OK, "there is no managed DRBD resource to verify");
}

/* Only the text of a failure is shown as a list. */
static void join_lines(struct step_why *why)
{
	struct step_why list = *why;
	char line[OPERATION_TEXT_MAX + 1];
	why->text[0] = '\0';
	for (const char *at = list.text; *at != '\0'; at += strcspn(at, "\n")) {
		at += *at == '\n';
		size_t size = strcspn(at, "\t\n");
		memcpy(line, at, size);
		line[size] = '\0';
		say_more(why->text, sizeof why->text, line);
	}
}

bool verify_record(CONTEXT, enum operation_state state, struct verb_changes *out,
                   struct step_why *why)
{
	struct drbd_row row;
	uint64_t version;
	for (uint32_t cursor = 0; !out->more && verify_next(context, &cursor, &row, &version);) {
		struct result result = verify_result(context, &row);
		bool only_end = step_argument(context, "end") != NULL;
		bool saved = verify_saved(context, &row).count == SAVES_NEEDED;
		bool recorded = result.outcome != DIFFERENT ||
		                (row.differing == bytes_in(result.detail) &&
		                 (!saved || row.saved_blocks == context->operation->number));
		if (result.outcome == UNVERIFIED ||
		    (only_end ? row.ends_compared && recorded
		              : row.verified_wall == context->operation->started_wall))
			continue;
		if (!only_end)
			row.verified_wall = context->operation->started_wall;
		if (!only_end || result.outcome == DIFFERENT)
			row.differing = result.outcome == DIFFERENT ? bytes_in(result.detail) : 0;
		row.ends_compared |= only_end || volume_memo_is(context, "variant", SAVING);
		if (saved)
			row.saved_blocks = context->operation->number;
		if (!drbd_change(out, &row, false, version))
			return false;
		out->more = out->count == VERB_CHANGES_MAX;
	}
	if (!out->more)
		report(context, why);
	if (state == OPERATION_DONE)
		join_lines(why);
	return true;
}
