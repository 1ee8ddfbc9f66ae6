/*
 * finding_code.h: the result of `doctor explain`, which the client also gives without a daemon.
 */
#ifndef ESSAIM_FINDING_CODE_H
#define ESSAIM_FINDING_CODE_H

#include <jansson.h>

#include "actions/doctor/doctor_table.h"

static inline json_t *finding_code_json(const struct code_info *c)
{
	return json_pack("{s:s, s:s, s:s, s:s, s:s, s:s}", "code", c->name, "area",
	                 area_name(c->area), "severity", severity_name(c->severity), "what",
	                 c->sentence, "why", c->why, "command", c->command);
}

#endif
