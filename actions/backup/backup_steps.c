#include "actions/backup/backup_steps.h"

#include <errno.h>
#include <string.h>

#include "actions/programs.h"
#include "actions/vm/ha/vm_wanted.h"
#include "proto/text/text.h"
#include "proto/text/value.h"

#define REFUSE(code, ...) (verdict_why(why, STEP_FAILED, __VA_ARGS__), (code))
#define SILENCE_MAX (120 * SECOND) /* Then the next operation gets the repository. */

bool backup_call_plain(uint32_t program, const char *word, json_t *request,
                       const struct disk_list *disks, struct command_line *out)
{
	const size_t room = sizeof out->input - DISK_LIST_TEXT_MAX - 1;
	size_t size = request == NULL ? 0 : json_dumpb(request, out->input, room, JSON_COMPACT);
	json_decref(request);
	if (size == 0 || size > room)
		return false;
	out->input[size++] = '\n';
	if (disks != NULL)
		size += disk_list_encode(disks, out->input + size, DISK_LIST_TEXT_MAX);
	out->input_size = (uint32_t)size;
	out->program = program;
	command_word(out, "%s", word);
	return true;
}

bool backup_repository_of(CONTEXT, struct repository *out, struct step_why *why)
{
	char name[NAME_MAX_SIZE + 1] = "";
	memo_get(context->memo, "repository", name, sizeof name);
	return repository_find(context->view, name, out, why) == 0;
}

json_t *backup_owner(const struct engine_view *view)
{
	return view->generation_id == NULL
	           ? json_string("")
	           : json_sprintf("%016llx",
	                          (unsigned long long)view->generation_id(view->context));
}

bool backup_call(CONTEXT, const char *word, json_t *request, const struct disk_list *disks,
                 struct command_line *out, struct step_why *why)
{
	struct repository repository;
	if (!backup_repository_of(context, &repository, why) ||
	    json_object_set_new(request, "repository", repository_json(&repository)) != 0) {
		json_decref(request);
		return false;
	}
	char node[17];
	node_id_format(context->self, node);
	json_object_set_new(request, "node", json_string(node));
	if (json_object_get(request, "owner") == NULL)
		json_object_set_new(request, "owner", backup_owner(context->view));
	return backup_call_plain(strcmp(word, "save") == 0 ? PROGRAM_BACKUP_SAVE : PROGRAM_BACKUP,
	                         word, request, disks, out);
}

int backup_plan_repository(const struct plan_context *context, struct repository *repository,
                           struct operation_plan *out, struct step_why *why)
{
	bool parent_has_lock = arguments_get(context->arguments, "child") != NULL;
	int r = repository_find(context->view, arguments_get(context->arguments, "repository"),
	                        repository, why);
	if (r == 0 && ((!parent_has_lock && !repository_lock(repository->name, out)) ||
	               !memo_set(out->memo, "repository", repository->name)))
		return REFUSE(-ENAMETOOLONG, "the combined names are too long");
	return r;
}

enum silence_action backup_silence(CONTEXT, node_id node, struct step_why *why)
{
	char name[2];
	if (memo_get(context->memo, "name", name, sizeof name) &&
	    vm_silence(context, node, why) == SILENCE_FAIL)
		return SILENCE_FAIL;
	verdict_why(why, STEP_FAILED, "its node stopped answering: essaim node list");
	return context->unanswered >= SILENCE_MAX ? SILENCE_FAIL : SILENCE_WAIT;
}

enum step_verdict backup_report(const char *text, struct step_why *why)
{
	return verdict_why(why, STEP_OK, "%.*s", (int)strcspn(text, "\n"), text);
}

JUDGE(backup_reported)
{
	if (result->code != 0)
		return volume_failed(result, why, STEP_FAILED);
	return backup_report(result->out.size > 0 ? (const char *)result->out.data : "", why);
}
