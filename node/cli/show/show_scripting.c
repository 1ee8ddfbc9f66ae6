#include <string.h>

#include "node/cli/scripting.h"
#include "node/cli/show/show.h"
#include "node/cli/terminal/human.h"
#include "node/cli/terminal/table.h"
#include "node/commands/json.h"
#include "proto/records/tag.h"

const char *show_tags(const json_t *object)
{
	static char text[2 * TAG_SET_MAX];
	json_t *tags = json_member(object, "tags");
	text[0] = '\0';
	for (void *at = json_object_iter(tags); at != NULL; at = json_object_iter_next(tags, at)) {
		const char *key = json_object_iter_key(at);
		size_t used = strlen(text);
		snprintf(text + used, sizeof text - used, "%s%s=%s", used > 0 ? ", " : "", key,
		         json_text(tags, key));
	}
	return text[0] != '\0' ? text : "-";
}

void show_tags_set(const struct invocation *in, const json_t *result)
{
	printf("The tags of %s %s: ", json_text(result, "node"),
	       json_truth(in->args, "dry_run") ? "would be" : "are");
	human_print(stdout,
	            json_object_size(json_member(result, "tags")) > 0 ? show_tags(result) : "none");
	putchar('\n');
}

static void add_contender(struct libscols_table *table, const json_t *lock, const json_t *contender)
{
	bool holds = contender == json_member(lock, "holder");
	char fence[24];
	snprintf(fence, sizeof fence, "%lld", (long long)json_number(lock, "fence"));
	table_row(table, (const char *const[]){json_text(lock, "name"), holds ? "holds" : "waits",
	                                       json_text(contender, "node"),
	                                       json_text(contender, "who"), holds ? fence : "-",
	                                       json_number(contender, "ttl_ms") > 0
	                                           ? show_duration(contender, "ttl_ms")
	                                           : "none",
	                                       json_text(contender, "since")});
}

void show_locks(const struct invocation *in, const json_t *result)
{
	static const struct column columns[] = {{"LOCK", COLUMN_TEXT},    {"STATE", COLUMN_WORD},
	                                        {"NODE", COLUMN_TEXT},    {"WHO", COLUMN_WORD},
	                                        {"FENCE", COLUMN_NUMBER}, {"TTL", COLUMN_NUMBER},
	                                        {"SINCE", COLUMN_WORD},   {0}};
	if (json_array_size(result) == 0) {
		printf("No locks are held.\n");
		return;
	}
	struct libscols_table *table = table_begin(columns);
	for (size_t i = 0; i < json_array_size(result); i++) {
		const json_t *lock = json_array_get(result, i),
			     *waiters = json_member(lock, "waiters");
		add_contender(table, lock, json_member(lock, "holder"));
		for (size_t k = 0; k < json_array_size(waiters); k++)
			add_contender(table, lock, json_array_get(waiters, k));
	}
	table_end(table);
}

void show_cluster_event(const struct invocation *in, const json_t *event)
{
	const json_t *member = json_member(event, "member"),
		     *finding = json_member(event, "finding");
	const json_t *operation = json_member(event, "operation"), *vm = json_member(event, "vm"),
		     *volume = json_member(event, "volume");
	char number[24] = "", size[32] = "";
	if (json_is_object(operation))
		snprintf(number, sizeof number, "%lld",
		         (long long)json_number(operation, "operation"));
	if (json_is_object(volume))
		snprintf(size, sizeof size, "%lld bytes", (long long)json_number(volume, "size"));
	const char *words[] = {
	    json_text(event, "type"),
	    number,
	    json_text(operation, "noun"),
	    json_text(operation, "verb"),
	    json_text(operation, "subject"),
	    json_text(operation, "state"),
	    json_text(event, "change"),
	    json_text(vm, "name"),
	    json_text(vm, "node"),
	    json_text(vm, "state"),
	    json_text(volume, "volume"),
	    json_text(volume, "node"),
	    size,
	    json_text(member, "name"),
	    json_text(event, "reason"),
	    json_object_size(json_member(member, "tags")) > 0 ? show_tags(member) : "",
	    json_is_null(json_object_get(event, "master")) ? "(none)" : json_text(event, "master"),
	    json_text(finding, "code"),
	    json_text(finding, "what"),
	    json_text(json_member(event, "check"), "node"),
	    json_text(json_member(event, "check"), "name"),
	    json_text(json_member(event, "check"), "state"),
	    json_text(event, "name"),
	    json_text(event, "payload"),
	};
	human_print(stdout, json_text(event, "time"));
	for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
		fputs(words[i][0] != '\0' ? "  " : "", stdout);
		human_print(stdout, words[i]);
	}
	putchar('\n');
}

void show_cluster_events(const struct invocation *in, const json_t *result)
{
	for (size_t i = 0; i < json_array_size(result); i++)
		show_cluster_event(in, json_array_get(result, i));
}

void show_lock_dry_run(const struct invocation *in, const json_t *result)
{
	long long ahead = json_number(result, "ahead");
	long long holders = json_member(in->args, "holders") ? json_number(in->args, "holders") : 1;
	if (ahead >= holders)
		printf("The lock is held, and %lld more are waiting for it.\n", ahead - holders);
	else if (json_truth(in->args, "keep"))
		printf("The lock is free.\n");
	else
		printf("The lock is free, so the command would run at once.\n");
}

void show_lock_acquired(const struct invocation *in, const json_t *result)
{
	if (json_truth(in->args, "dry_run"))
		show_lock_dry_run(in, result);
	else
		printf("%lld\n", (long long)json_number(result, "fence"));
}

void show_lock_released(const struct invocation *in, const json_t *result)
{
	bool dry_run = json_truth(in->args, "dry_run");
	if (!dry_run && !json_truth(in->args, "force")) {
		show_done(in, result);
		return;
	}
	printf("The lock of %s with fencing number %lld %s released.\n", json_text(result, "node"),
	       (long long)json_number(result, "fence"), dry_run ? "would be" : "was");
	if (json_truth(in->args, "force"))
		printf("If that holder is still working, only the fencing number protects against "
		       "it.\n");
}

void show_checks(const struct invocation *in, const json_t *result)
{
	static const struct column columns[] = {{"CHECK", COLUMN_WORD},
	                                        {"NODE", COLUMN_TEXT},
	                                        {"STATE", COLUMN_WORD},
	                                        {"REASON", COLUMN_TEXT},
	                                        {0}};
	if (json_array_size(result) == 0) {
		printf("No member has a health check.\n");
		return;
	}
	struct libscols_table *table = table_begin(columns);
	for (size_t i = 0; i < json_array_size(result); i++) {
		const json_t *row = json_array_get(result, i);
		const char *reason = json_text(row, "reason");
		table_row(table,
		          (const char *const[]){json_text(row, "name"), json_text(row, "node"),
		                                json_text(row, "state"), *reason ? reason : "-"});
	}
	table_end(table);
}

void show_keys_deleted(const struct invocation *in, const json_t *result)
{
	if (json_truth(in->args, "prefix"))
		printf("Keys %s: %lld\n",
		       json_truth(in->args, "dry_run") ? "that would be deleted" : "deleted",
		       (long long)json_number(result, "deleted"));
	else
		show_done(in, result);
}

void show_transaction(const struct invocation *in, const json_t *result)
{
	if (json_truth(in->args, "dry_run"))
		printf("The transaction is valid, and its conditions hold now.\n");
	else
		show_put(in, result);
}

void show_event_sent(const struct invocation *in, const json_t *result)
{
	if (json_truth(in->args, "dry_run"))
		printf("The event is valid and would be sent to all members.\n");
	else
		show_done(in, result);
}
