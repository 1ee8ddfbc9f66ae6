/*
 * scripting_findings.h: the doctor's findings about locks, jobs, event handlers and rooms (a tag).
 */
#ifndef ESSAIM_SCRIPTING_FINDINGS_H
#define ESSAIM_SCRIPTING_FINDINGS_H

#include <jansson.h>

#include "actions/doctor/doctor.h"
#include "node/body.h"

/* Adds to the result of doctor_examine, which stays sorted by severity. */
void scripting_findings(const struct body *body, const struct patient *patient, instant now_wall,
                        struct diagnosis *diagnosis);
/* The finding's sentence. A failed job's reason does not fit in a finding, and is added here. */
json_t *finding_with_reason(const struct gossip *g, const struct finding *finding,
                            const char *sentence);

#endif
