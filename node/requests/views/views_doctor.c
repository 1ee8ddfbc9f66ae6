/*
 * The verb `doctor`: what this node found and what the others say they found, a row for each thing.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "node/body_clock.h"
#include "node/observe/checkup.h"
#include "node/observe/findings_told.h"
#include "node/commands/finding_code.h"
#include "node/control/control_client.h"
#include "node/control/control_request.h"
#include "node/control/control_verbs.h"
#include "node/events/scripting_findings.h"
#include "proto/text/sentence.h"
#include "proto/text/text.h"

#define SEEN_MAX 512 /* rows; beyond it the least bad are left out */

struct seen {
	struct finding finding;
	const char *where; /* the first that saw it */
	const char *about; /* its name */
	json_t *witnesses; /* the names of all */
};

struct round {
	const struct body *body;
	struct seen rows[SEEN_MAX];
	uint32_t count;
	uint32_t asked;
	json_t *silent;
};

static void add(struct round *s, const struct finding *f, const char *where)
{
	for (uint32_t i = 0; i < s->count; i++) {
		struct seen *row = &s->rows[i];
		if (!finding_is_same(&row->finding, f))
			continue;
		json_array_append_new(row->witnesses, json_string(where));
		if (f->severity > row->finding.severity) {
			row->finding = *f;
			row->where = where;
		}
		return;
	}
	if (s->count == SEEN_MAX)
		return;
	json_t *witnesses = json_array();
	json_array_append_new(witnesses, json_string(where));
	s->rows[s->count++] = (struct seen){*f, where, gossip_name(s->body->gossip, f->about), witnesses};
}

static void add_own(struct round *s)
{
	const struct diagnosis *d = checkup_diagnosis(s->body->checkup);
	for (uint32_t i = 0; i < d->count; i++)
		add(s, &d->list[i], body_name(s->body));
	s->asked++;
}

/* Of a member that is away nothing is known now: it is named as silent. */
static void add_others(struct round *s, const struct now *now)
{
	const struct gossip *g = s->body->gossip;
	struct findings_fact *fact = malloc(sizeof *fact);
	uint8_t *memory = malloc(ARENA_PACKET_SIZE);
	struct arena arena = {memory, ARENA_PACKET_SIZE, 0};
	struct fact_view view;
	struct member_view owner;
	for (uint32_t i = 0; fact != NULL && memory != NULL && gossip_fact_at(g, now, i, &view); i++) {
		if (!bytes_are(view.key, FACT_KEY_FINDINGS) || view.value.data == NULL ||
		    !gossip_member(g, now, view.owner, &owner) || owner.self ||
		    owner.state != REACHABLE || !findings_fact_decode(view.value, &arena, fact))
			continue;
		for (uint32_t k = 0; k < fact->count; k++)
			add(s, &fact->list[k], gossip_name(g, view.owner));
	}
	for (uint32_t i = 0; gossip_member_at(g, now, i, &owner); i++) {
		if (owner.self || owner.state == GONE_LEFT || owner.state == GONE_REMOVED)
			continue;
		if (owner.state == REACHABLE)
			s->asked++;
		else
			json_array_append_new(s->silent, json_string(owner.name));
	}
	free(memory);
	free(fact);
}

static int worst_first(const void *a, const void *b)
{
	const struct finding *x = &((const struct seen *)a)->finding;
	const struct finding *y = &((const struct seen *)b)->finding;
	if (x->severity != y->severity)
		return y->severity > x->severity ? 1 : -1;
	if (x->code != y->code)
		return x->code < y->code ? -1 : 1;
	int order = strcmp(((const struct seen *)a)->about, ((const struct seen *)b)->about);
	return order != 0 ? order : strcmp(x->detail, y->detail);
}

static json_t *row_json(const struct body *body, const struct seen *row)
{
	const struct code_info *info = code_info(row->finding.code);
	const char *about = gossip_name(body->gossip, row->finding.about);
	char what[SENTENCE_MAX], command[SENTENCE_MAX], since[WALL_TEXT_SIZE];
	finding_sentence(&row->finding, row->where, about, what, sizeof what);
	finding_command(&row->finding, row->where, about, command, sizeof command);
	wall_format(row->finding.since_wall, since);
	return json_pack("{s:s, s:s, s:s, s:s?, s:O, s:o, s:s, s:s, s:s, s:s}", "code",
	                 info == NULL ? "UNKNOWN" : info->name, "severity",
	                 severity_name(row->finding.severity), "area",
	                 info == NULL ? "?" : area_name(info->area), "about",
	                 about[0] == '\0' ? NULL : about, "where", views_sorted(row->witnesses), "what",
	                 finding_with_reason(body->gossip, &row->finding, what), "why",
	                 info == NULL ? "" : info->why, "command", command, "since", since, "detail",
	                 row->finding.detail);
}

/* ---- filters ---- */

struct filter {
	bool by_area;
	enum doctor_area area;
	const char *node;
	const json_t *ignore;
};

static bool ignored(const struct filter *f, const struct code_info *info)
{
	size_t i;
	json_t *code;
	json_array_foreach(f->ignore, i, code)
	{
		if (info != NULL && json_is_string(code) &&
		    strcmp(json_string_value(code), info->name) == 0)
			return true;
	}
	return false;
}

static bool names(const json_t *list, const char *name)
{
	size_t i;
	json_t *text;
	json_array_foreach(list, i, text)
	{
		if (strcmp(json_string_value(text), name) == 0)
			return true;
	}
	return false;
}

static bool passes(const struct body *body, const struct filter *f, const struct seen *row)
{
	const struct code_info *info = code_info(row->finding.code);
	const char *about = gossip_name(body->gossip, row->finding.about);
	if (f->by_area && (info == NULL || info->area != f->area))
		return false;
	if (f->node != NULL && strcmp(about, f->node) != 0 && !names(row->witnesses, f->node))
		return false;
	return !ignored(f, info);
}

static struct round *ask_round(const struct body *body)
{
	struct round *s = calloc(1, sizeof *s);
	struct now now;
	if (s == NULL)
		return NULL;
	body_clock_read(&now);
	s->body = body;
	s->silent = json_array();
	add_own(s);
	add_others(s, &now);
	qsort(s->rows, s->count, sizeof s->rows[0], worst_first);
	return s;
}

static json_t *round_end(struct round *s, const struct filter *filter)
{
	json_t *findings = json_array();
	for (uint32_t i = 0; i < s->count; i++) {
		if (passes(s->body, filter, &s->rows[i]))
			json_array_append_new(findings, row_json(s->body, &s->rows[i]));
		json_decref(s->rows[i].witnesses);
	}
	return findings;
}

json_t *checkup_findings(const struct body *body)
{
	static const struct filter all;
	struct round *s = ask_round(body);
	if (s == NULL)
		return json_array();
	json_t *findings = round_end(s, &all);
	json_decref(s->silent);
	free(s);
	return findings;
}

/* How well a finding explains why a voter is of no use; 0: not at all. */
static int impairment(const struct finding *f)
{
	static const enum doctor_code codes[] = {DOCTOR_VOTER_SILENT, DOCTOR_LEDGER_BEHIND, DOCTOR_STORE_FAILED,
	                                         DOCTOR_ROLLED_BACK};
	for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
		if (f->code == codes[i])
			return (int)i + 1;
	}
	return 0;
}

static void add_impaired(json_t *list, const struct round *s, node_id voter)
{
	const struct seen *best = NULL;
	char why[SENTENCE_MAX];
	for (uint32_t i = 0; i < s->count; i++) {
		const struct finding *f = &s->rows[i].finding;
		if (f->about == voter && impairment(f) > (best == NULL ? 0 : impairment(&best->finding)))
			best = &s->rows[i];
	}
	if (best == NULL)
		return;
	finding_sentence(&best->finding, best->where, best->about, why, sizeof why);
	json_array_append_new(list, json_pack("{s:s, s:s, s:s}", "name", best->about, "code",
	                                      code_info(best->finding.code)->name, "why", why));
}

static void add_cut_links(json_t *list, const struct round *s, const char *self)
{
	for (uint32_t i = 0; i < s->count; i++) {
		const struct seen *row = &s->rows[i];
		if (row->finding.code == DOCTOR_LINK_CUT && strcmp(row->where, self) != 0 && strcmp(row->about, self) != 0)
			json_array_append_new(list, json_pack("{s:s, s:s}", "from", row->where, "to", row->about));
	}
}

json_t *checkup_impaired_voters(const struct body *body, json_t *out_cut_links)
{
	struct round *s = ask_round(body);
	struct status_view status;
	struct member_view voter;
	struct now now;
	json_t *list = json_array();
	if (s == NULL)
		return list;
	body_clock_read(&now);
	gossip_status(body->gossip, &now, &status);
	add_cut_links(out_cut_links, s, status.name);
	for (uint32_t i = 0; i < status.voters_total; i++) {
		if (gossip_member(body->gossip, &now, status.config.voters[i], &voter) &&
		    (voter.state == REACHABLE || voter.state == SUSPECT))
			add_impaired(list, s, voter.id);
	}
	for (uint32_t i = 0; i < s->count; i++)
		json_decref(s->rows[i].witnesses);
	json_decref(s->silent);
	free(s);
	return list;
}

static int take_filter(const json_t *args, struct filter *out, struct error *error)
{
	const char *area = NULL;
	*out = (struct filter){.ignore = json_object_get(args, "ignore")};
	int status = args_text_optional(args, "area", &area, error);
	if (status == 0)
		status = args_text_optional(args, "node", &out->node, error);
	if (status == 0 && area != NULL && !area_parse(area, &out->area))
		status = error_set(error, -EINVAL, "'%s' is not an area of findings: essaim help doctor examine", area);
	out->by_area = area != NULL;
	return status;
}

void verb_doctor(struct client *client, const json_t *args)
{
	struct filter filter;
	struct member_view member;
	struct error error;
	if (take_filter(args, &filter, &error) < 0) {
		client_usage(client, &error);
		return;
	}
	if (filter.node != NULL && !client_find_member(client, filter.node, &member))
		return;
	struct round *s = ask_round(client->body);
	if (s == NULL) {
		client_refuse(client, 1, NULL, "'doctor' failed", "out of memory");
		return;
	}
	json_t *findings = round_end(s, &filter);
	struct status_view status;
	struct now now;
	body_clock_read(&now);
	gossip_status(client->body->gossip, &now, &status);
	client_done(client, json_pack("{s:o, s:i, s:o, s:s}", "findings", findings, "asked", (int)s->asked,
	                              "silent", s->silent, "standing", standing_name(status.standing)));
	free(s);
}

void verb_doctor_explain(struct client *client, const json_t *args)
{
	const char *code = json_string_value(json_object_get(args, "code"));
	if (code != NULL && code_named(code) == NULL) {
		client_refuse(client, ERROR_NOT_FOUND, "essaim doctor explain", "unknown code", "no finding has the code '%.40s'", code);
		return;
	}
	json_t *result = code != NULL ? finding_code_json(code_named(code)) : json_array();
	for (uint32_t i = 0; code == NULL && code_at(i) != NULL; i++)
		json_array_append_new(result, finding_code_json(code_at(i)));
	client_done(client, result);
}
