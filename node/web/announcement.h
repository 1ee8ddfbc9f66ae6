/*
 * announcement.h: what essaim-web has told this daemon about itself.
 */
#ifndef ESSAIM_ANNOUNCEMENT_H
#define ESSAIM_ANNOUNCEMENT_H

#include <jansson.h>

#include "actions/doctor/doctor.h"

struct control;

/* The latest one; NULL if no server is running. `control` may be NULL. */
const json_t *web_announcement(const struct control *control);
/* `announcement` may be NULL. */
struct patient_certificate announced_certificate(const json_t *announcement);

#endif
