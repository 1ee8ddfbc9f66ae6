#include "node/events/scripting_findings.h"

#include <stdlib.h>
#include <string.h>

#include "actions/backup/coverage.h"
#include "actions/backup/last_backup.h"
#include "actions/backup/repository.h"
#include "actions/doctor/doctor_inside.h"
#include "actions/vm/vm_rows.h"
#include "gossip/ledger/locks.h"
#include "node/body_clock.h"
#include "node/control/control_verbs.h"
#include "node/events/cluster_events.h"
#include "node/requests/requests_tags.h"
#include "node/requests/views/views_engine.h"
#include "node/runner/engine_body.h"
#include "proto/text/sentence.h"

#define SOON (30 * SECOND) /* A lock that expires within this time needs nobody's attention. */
#define ROOMS_NEEDED 3     /* With fewer, one room always holds the quorum. */

static bool is_away(const struct patient *patient, node_id id)
{
	for (uint32_t i = 0; i < patient->member_count; i++) {
		const struct member_view *m = &patient->members[i].view;
		if (m->id == id)
			return m->state == UNREACHABLE || m->state == GONE_LEFT ||
			       m->state == GONE_REMOVED;
	}
	return true;
}

static void examine_locks(struct exam *exam, const struct gossip *g)
{
	const struct lock_row *row;
	/* Without a master, this node may be the one that is away. */
	for (uint32_t i = 0;
	     exam->patient->status->master_known && (row = gossip_lock_at(g, i)) != NULL; i++) {
		node_id holder = gossip_known_as(g, row->node);
		if (row->fence != 0 && (row->ttl == 0 || row->ttl > SOON) &&
		    is_away(exam->patient, holder))
			exam_find(exam, DOCTOR_LOCK_HOLDER_AWAY, SEVERITY_WARNING, holder, 0, 0,
			          row->name);
	}
}

static void examine_handlers(struct exam *exam, const struct body *body)
{
	json_t *failures = cluster_events_failures(body->events), *outcome;
	const char *name;
	json_object_foreach(failures, name, outcome)
	{
		char detail[FACT_DETAIL_MAX + 1];
		const char *text = json_string_value(outcome);
		snprintf(detail, sizeof detail, "%s %.*s", name, (int)strcspn(text, ";"), text);
		exam_find(exam, DOCTOR_HANDLER_FAILING, SEVERITY_WARNING, exam_self(exam)->view.id,
		          0, 0, detail);
	}
	json_decref(failures);
}

static void examine_rooms(struct exam *exam, const struct gossip *g)
{
	json_t *rooms = json_object(), *count;
	const char *room;
	const struct status_view *status = exam->patient->status;
	bool settled = true;
	for (uint32_t i = 0; i < exam->patient->member_count; i++) {
		const struct patient_member *m = &exam->patient->members[i];
		json_t *tags = tags_json(gossip_tags(g, m->view.id));
		room = json_string_value(json_object_get(tags, "room"));
		/* While a member is down, the voters move to those that are up. */
		settled = settled && (room == NULL || exam_up(m));
		if (room != NULL)
			json_object_set_new(
			    rooms, room,
			    json_integer(json_integer_value(json_object_get(rooms, room)) +
			                 m->view.voter));
		json_decref(tags);
	}
	json_object_foreach(rooms, room, count)
	{
		if (settled && json_object_size(rooms) >= ROOMS_NEEDED &&
		    status->voters_total > ROOMS_NEEDED &&
		    status->voters_total - json_integer_value(count) < status->voters_needed)
			exam_find(exam, DOCTOR_ROOM_HOLDS_QUORUM, SEVERITY_WARNING, 0,
			          json_integer_value(count), status->voters_total, room);
	}
	json_decref(rooms);
}

static const struct finding *failed_before(const struct exam *exam, const char *job)
{
	const struct diagnosis *before = exam->patient->before;
	for (uint32_t i = 0; before != NULL && i < before->count; i++) {
		if (before->list[i].code == DOCTOR_JOB_FAILED &&
		    strcmp(before->list[i].detail, job) == 0)
			return &before->list[i];
	}
	return NULL;
}

/* An open run decides nothing yet. A run whose audit row is gone does not count as a success. */
static void examine_job(struct exam *exam, const struct gossip *g, const struct job_row *job)
{
	const struct finding *before = failed_before(exam, job->name);
	struct registry_row row;
	uint64_t run = job->last;
	if (views_audit_row(g, run, &row) && operation_open(row.audit->state))
		run = job->previous == 0 && before != NULL ? (uint64_t)before->numbers[0]
		                                           : job->previous;
	/* A run with a lower number than the job belongs to a removed job of the same name. */
	if (run <= job->number ||
	    (views_audit_row(g, run, &row) && row.audit->state == OPERATION_DONE))
		return;
	uint32_t at = exam->out->count;
	exam_find(exam, DOCTOR_JOB_FAILED, SEVERITY_WARNING, 0, (int64_t)run, 0, job->name);
	if (exam->out->count > at) /* exam_find takes the time from any job's finding. */
		exam->out->list[at].since_wall =
		    before != NULL ? before->since_wall : exam->now_wall;
}

/* Every node reads its own ledger, so the finding does not depend on the master. */
static void examine_jobs(struct exam *exam, const struct gossip *g)
{
	struct job_row job;
	size_t count;
	struct kv_view *rows = views_registry(g, (const char[]){REGISTRY_JOB, '\0'}, &count);
	for (size_t i = 0; rows != NULL && i < count; i++) {
		if (views_job_row(g, rows[i].key, &job))
			examine_job(exam, g, &job);
	}
	free(rows);
}

/* One finding of each kind is enough to send the administrator to `backup status`. */
static void examine_backups(struct exam *exam, const struct body *body)
{
	static struct vm_kept machine; /* too large for the stack */
	struct now now;
	bool failed = false, overdue = false, uncovered = false;
	body_clock_read(&now);
	const struct engine_view *view = engine_body_view(body->engine, &now);
	struct repository repository;
	bool any = false;
	for (uint32_t cursor = 0; repository_next(view, &cursor, &repository); any = true) {
		if (repository.damaged != 0)
			exam_find(exam, DOCTOR_BACKUP_DAMAGED, SEVERITY_ERROR, 0,
			          (int64_t)repository.damaged, 0, repository.name);
	}
	if (!any)
		return;
	for (uint32_t cursor = 0; vm_next(view, &cursor, &machine);) {
		uint64_t run = last_backup_of(view, &machine.row.uuid).failed;
		if (!failed && (failed = run != 0))
			exam_find(exam, DOCTOR_BACKUP_FAILED, SEVERITY_WARNING, 0, (int64_t)run, 0,
			          machine.row.name);
		if (!uncovered && (uncovered = backup_is_uncovered(view, &machine.row)))
			exam_find(exam, DOCTOR_BACKUP_UNCOVERED, SEVERITY_WARNING, 0, 0, 0,
			          machine.row.name);
		if (!overdue && (overdue = last_backup_is_overdue(view, &machine.row, now.wall)))
			exam_find(exam, DOCTOR_BACKUP_OVERDUE, SEVERITY_WARNING, 0, 0, 0,
			          machine.row.name);
	}
}

/* Makes one line of a text, which may come from a hook and need not be UTF-8. */
static json_t *as_line(char *text)
{
	json_t *valid = json_string(text);
	for (char *c = text; *c != '\0'; c++) {
		if ((unsigned char)*c < ' ')
			*c = ' ';
		else if ((unsigned char)*c > '~' && valid == NULL)
			*c = '?';
	}
	json_decref(valid);
	return json_string(text);
}

json_t *finding_with_reason(const struct gossip *g, const struct finding *finding,
                            const char *sentence)
{
	char text[SENTENCE_MAX + OPERATION_TEXT_MAX + 64];
	struct registry_row row;
	if (finding->code != DOCTOR_JOB_FAILED)
		return json_string(sentence);
	if (!views_audit_row(g, (uint64_t)finding->numbers[0], &row))
		return json_sprintf("%s, or its result is not in the audit log", sentence);
	const char *reason = row.audit->text + strspn(row.audit->text, "\n");
	snprintf(text, sizeof text, "%s: '%s %s' %s: %s", sentence, row.audit->noun,
	         row.audit->verb,
	         row.audit->state == OPERATION_UNDONE    ? "left nothing changed"
	         : row.audit->state == OPERATION_UNKNOWN ? "has an unknown outcome"
	                                                 : "failed",
	         reason);
	return as_line(text);
}

void scripting_findings(const struct body *body, const struct patient *patient, instant now_wall,
                        struct diagnosis *diagnosis)
{
	struct exam exam = {patient, now_wall, diagnosis};
	struct finding *list = diagnosis->list;
	uint32_t sorted = diagnosis->count;
	examine_locks(&exam, body->gossip);
	examine_handlers(&exam, body);
	examine_rooms(&exam, body->gossip);
	examine_jobs(&exam, body->gossip);
	examine_backups(&exam, body);
	for (; sorted < diagnosis->count; sorted++) {
		for (uint32_t i = sorted; i > 0 && list[i - 1].severity < list[i].severity; i--) {
			struct finding milder = list[i - 1];
			list[i - 1] = list[i];
			list[i] = milder;
		}
	}
}
