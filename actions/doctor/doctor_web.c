/*
 * doctor_web.c: findings about the certificate of this node's essaim-web.
 */
#include "actions/doctor/doctor_inside.h"

#define ONE_DAY (SECOND * 24 * 3600)
#define WARNING_MAX (30 * ONE_DAY)
/* ACME clients renew when a third of the life is left, which must cause no warning. */
#define WARNING_FRACTION 4

enum certificate_state doctor_certificate_state(const struct patient_certificate *c,
                                                instant now_wall)
{
	if (now_wall > c->until_wall)
		return CERTIFICATE_EXPIRED;
	if (now_wall < c->from_wall)
		return CERTIFICATE_NOT_YET_VALID;
	duration left = c->until_wall - now_wall, life = c->until_wall - c->from_wall;
	return left < WARNING_MAX && left < life / WARNING_FRACTION ? CERTIFICATE_EXPIRING
	                                                            : CERTIFICATE_VALID;
}

void doctor_web(struct exam *exam)
{
	const struct patient_certificate *c = &exam->patient->certificate;
	node_id self = exam_self(exam)->view.id;
	if (!c->known)
		return;
	enum certificate_state state = doctor_certificate_state(c, exam->now_wall);
	if (state == CERTIFICATE_EXPIRING)
		exam_find(exam, DOCTOR_CERTIFICATE_EXPIRING, SEVERITY_WARNING, self,
		          (c->until_wall - exam->now_wall) / ONE_DAY + 1, 0, NULL);
	else if (state != CERTIFICATE_VALID)
		exam_find(exam, DOCTOR_CERTIFICATE_INVALID, SEVERITY_ERROR, self, 0, 0,
		          state == CERTIFICATE_EXPIRED ? "has expired" : "is not valid yet");
	if (c->reload_failed)
		exam_find(exam, DOCTOR_CERTIFICATE_RELOAD, SEVERITY_WARNING, self, 0, 0, NULL);
}
