#include "actions/storage/open_backups.h"

#include <errno.h>
#include <string.h>

#include "actions/engine/preflight.h"
#include "actions/engine/workflow.h"
#include "actions/storage/disk_list.h"

#define BY_HAND "(none)"

/* Valid as a row of the view is. NULL: no more. */
static const struct operation_row *next_backup(const struct engine_view *view, uint32_t *cursor)
{
	struct registry_row row;
	while (view->next_row(view->context, REGISTRY_OPERATION, cursor, &row)) {
		if (strcmp(row.operation->noun, "backup") == 0)
			return row.operation;
	}
	return NULL;
}

static bool memo_has(const struct operation_row *row, const char *key, const char *value)
{
	char text[NAME_MAX_SIZE + 1];
	return memo_get(row->memo, key, text, sizeof text) && strcmp(text, value) == 0;
}

static bool is_restore(const struct operation_row *row)
{
	return strcmp(row->verb, "restore") == 0;
}

void backup_note_job(const struct plan_context *context, struct operation_plan *out)
{
	const char *job = arguments_get(context->arguments, "job");
	if (job == NULL && context->preflight != NULL)
		job = context->preflight->request.job;
	if (job != NULL)
		memo_set(out->memo, "job", job[0] != '\0' ? job : BY_HAND);
}

bool backup_run_of(const struct step_context *context, struct backup_run *out)
{
	const struct operation_row *row = context->operation;
	while (workflow_parent(&row->id) != 0) {
		uint64_t parent = workflow_parent(&row->id);
		uint32_t cursor = 0;
		do {
			row = next_backup(context->view, &cursor);
		} while (row != NULL && row->number != parent);
		if (row == NULL)
			return false;
	}
	out->number = row->number;
	out->knows_job = memo_get(row->memo, "job", out->job, sizeof out->job);
	if (!out->knows_job || strcmp(out->job, BY_HAND) == 0)
		out->job[0] = '\0';
	return true;
}

uint64_t backup_open_restore(const struct engine_view *view, const char *repository)
{
	uint32_t cursor = 0;
	for (const struct operation_row *row; (row = next_backup(view, &cursor)) != NULL;) {
		if (is_restore(row) && memo_has(row, "repository", repository))
			return row->number;
	}
	return 0;
}

bool backup_repository_is_busy(const struct engine_view *view, const char *repository)
{
	uint32_t cursor = 0;
	for (const struct operation_row *row; (row = next_backup(view, &cursor)) != NULL;) {
		if (!is_restore(row) && memo_has(row, "repository", repository))
			return true;
	}
	return false;
}

static int refuse(unsigned long long number, struct step_why *why)
{
	verdict_cause(why, STEP_FAILED, CAUSE_IN_USE,
	              "a backup is reading it: essaim op wait %llu, or essaim op cancel %llu",
	              number, number);
	return -EBUSY;
}

int backup_refuse_guest(const struct engine_view *view, const char *uuid, struct step_why *why)
{
	uint32_t cursor = 0;
	for (const struct operation_row *row; (row = next_backup(view, &cursor)) != NULL;) {
		if (strcmp(row->verb, "run") == 0 && memo_has(row, "guest", uuid))
			return refuse(row->number, why);
	}
	return 0;
}

int backup_refuse_volume(const struct engine_view *view, const char *volume_tag,
                         struct step_why *why)
{
	static struct disk_list list; /* too large for the stack */
	uint8_t name[OPERATION_NAME_SIZE];
	struct registry_row blob;
	uint32_t cursor = 0;
	for (const struct operation_row *row;
	     volume_tag[0] != '\0' && (row = next_backup(view, &cursor)) != NULL;) {
		uint64_t number = row->number;
		operation_name(&row->id, name);
		if (strcmp(row->verb, "run") != 0 ||
		    !view->row(view->context, REGISTRY_BLOB, (struct bytes){name, sizeof name},
		               &blob) ||
		    !disk_list_decode(blob.bytes, &list))
			continue;
		for (uint32_t i = 0; i < list.count; i++) {
			if (strcmp(list.disks[i].from.tag, volume_tag) == 0)
				return refuse(number, why);
		}
	}
	return 0;
}
