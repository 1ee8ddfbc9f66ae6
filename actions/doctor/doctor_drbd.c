#include "actions/doctor/doctor_drbd.h"

#include <string.h>

#include "actions/doctor/doctor_inside.h"
#include "actions/drbd/drbd_fence.h"
#include "actions/vm/replicas/vm_replicas.h"
#include "actions/vm/vm_rows.h"

/* ---- names ---- */

/* Commands are built from it, so a title that would be cut gives way to the resource's name. */
static void short_title(const struct drbd_row *row, char out[FACT_DETAIL_MAX + 1])
{
	char title[DRBD_TITLE_SIZE];
	drbd_title(row, title);
	say(out, FACT_DETAIL_MAX + 1, "%s", strlen(title) <= FACT_DETAIL_MAX ? title : row->name);
}

/* NULL if no machine has it as a disk. Valid until the next call. */
static const char *machine_of(const struct engine_view *view, const struct drbd_row *row)
{
	static struct vm_kept kept; /* too large for the stack */
	for (uint32_t cursor = 0; row->kind == DRBD_PER_DISK && vm_next(view, &cursor, &kept);) {
		if (vm_uses_replica(view, &kept.row, row))
			return kept.row.name;
	}
	return NULL;
}

static void title_with_machine(const struct engine_view *view, const struct drbd_row *row,
                               char out[FACT_DETAIL_MAX + 1])
{
	const char *machine = machine_of(view, row);
	short_title(row, out);
	size_t used = strlen(out);
	if (machine != NULL)
		say(out + used, FACT_DETAIL_MAX + 1 - used, " (machine %s)", machine);
}

/* `drbd reclaim` takes a whole storage. */
static const char *reclaim_name(const struct drbd_row *row)
{
	return row->kind == DRBD_PER_DISK ? row->storage : row->name;
}

/* ---- problems ---- */

struct problems {
	const struct patient_drbd *drbd;
	const struct drbd_row *row;
	struct finding *list;
	uint32_t count;
};

static void add(struct problems *p, enum doctor_code code, node_id about)
{
	struct finding *finding = &p->list[p->count++];
	*finding =
	    (struct finding){.code = code, .severity = code_info(code)->severity, .about = about};
	if (code == DOCTOR_DRBD_ORPHANED)
		say(finding->detail, sizeof finding->detail, "%s", reclaim_name(p->row));
	else if (code == DOCTOR_DRBD_MACHINE_WAITS)
		say(finding->detail, sizeof finding->detail, "%s",
		    machine_of(p->drbd->view, p->row));
	else
		title_with_machine(p->drbd->view, p->row, finding->detail);
}

/* A name that would be cut could be another machine's. */
static bool machine_waits(const struct problems *p, const struct drbd_local *local)
{
	if (!local->primary || !local->suspended || drbd_reaches_data(local))
		return false;
	const char *machine = machine_of(p->drbd->view, p->row);
	return machine != NULL && strlen(machine) <= FACT_DETAIL_MAX;
}

/* `side` is -1 for a host that has the resource under an earlier node ID. */
static void add_of_host(struct problems *p, node_id host, int side)
{
	const struct drbd_row *row = p->row;
	struct drbd_local local = drbd_local_of(drbd_reported(p->drbd->view, host, row->name));
	bool unmarked = side >= 0 && row->copies[side].outdated == 0;
	bool no_claim = side < 0 || drbd_is_uncompared(row) || (unmarked && !p->drbd->has_master);
	if (row->kind == DRBD_PER_DISK && drbd_is_frozen(&local) && no_claim)
		add(p, DOCTOR_DRBD_FROZEN, host);
	else if ((local.primary || (local.diskless && local.peer_diskless)) &&
	         !drbd_reaches_data(&local))
		add(p, DOCTOR_DRBD_NO_DATA, host);
	if (machine_waits(p, &local))
		add(p, DOCTOR_DRBD_MACHINE_WAITS, host);
	if (local.diskless)
		add(p, DOCTOR_DRBD_DISK_FAILED, host);
}

uint32_t drbd_problems(const struct patient_drbd *drbd, const struct drbd_row *row,
                       struct finding out[DRBD_PROBLEMS_MAX])
{
	struct problems p = {drbd, row, out, 0};
	struct engine_member host;
	bool has_copy = drbd_side_of(drbd->view, row, drbd->self) >= 0;
	node_id holder = has_copy ? drbd->self : 0;
	if (row->phase != DRBD_READY)
		return 0;
	for (int side = 0; side < 2; side++) {
		if (!drbd_member(drbd->view, row, side, &host) || host.state == UNREACHABLE)
			continue;
		add_of_host(&p, host.id, side);
		holder = holder == 0 ? host.id : holder;
	}
	if (drbd_orphans(drbd->view, row) > 0) {
		if (!has_copy)
			add_of_host(&p, drbd->self, -1);
		add(&p, DOCTOR_DRBD_ORPHANED, 0);
	}
	if (drbd_is_uncompared(row) && holder != 0)
		add(&p, DOCTOR_DRBD_UNCOMPARED, holder);
	if (row->disconnected)
		add(&p, DOCTOR_DRBD_DISCONNECTED, holder);
	return p.count;
}

/* ---- the examination ---- */

void doctor_drbd_pair(struct exam *exam, const char *resource, char out[FACT_DETAIL_MAX + 1])
{
	const struct patient_drbd *drbd = exam->patient->drbd;
	struct finding found[DRBD_PROBLEMS_MAX];
	struct drbd_row row;
	say(out, FACT_DETAIL_MAX + 1, "%s", resource);
	if (drbd == NULL || !drbd_find(drbd->view, resource, &row, NULL))
		return;
	short_title(&row, out);
	uint32_t count = exam->out->count == DIAGNOSIS_MAX ? 0 : drbd_problems(drbd, &row, found);
	for (uint32_t i = 0; i < count; i++) {
		if (found[i].about == drbd->self)
			exam_find(exam, found[i].code, found[i].severity, drbd->self, 0, 0,
			          found[i].detail);
	}
}

static bool orphan_is_found(const struct exam *exam, const char *name)
{
	for (uint32_t i = 0; i < exam->out->count; i++) {
		const struct finding *finding = &exam->out->list[i];
		if (finding->code == DOCTOR_DRBD_ORPHANED && strcmp(finding->detail, name) == 0)
			return true;
	}
	return false;
}

void doctor_drbd_rows(struct exam *exam)
{
	const struct patient_drbd *drbd = exam->patient->drbd;
	char title[FACT_DETAIL_MAX + 1], detail[FACT_DETAIL_MAX + 1];
	struct drbd_row row;
	for (uint32_t cursor = 0; drbd != NULL && drbd_next(drbd->view, &cursor, &row, NULL);) {
		const char *failure = drbd->failure(row.name);
		if (failure != NULL) {
			short_title(&row, title);
			say(detail, sizeof detail, "%s: %s", title, failure);
			exam_find(exam, DOCTOR_DRBD_CANNOT_START, SEVERITY_ERROR, drbd->self, 0, 0,
			          detail);
		}
		/* After a restore no host knows that it has a copy, so the master reports these. */
		if (exam->patient->status->self_master && drbd_orphans(drbd->view, &row) > 0 &&
		    !orphan_is_found(exam, reclaim_name(&row)))
			exam_find(exam, DOCTOR_DRBD_ORPHANED, SEVERITY_ERROR, drbd->self, 0, 0,
			          reclaim_name(&row));
	}
}
