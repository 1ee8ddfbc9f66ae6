#ifndef ESSAIM_VIEWS_KEPT_H
#define ESSAIM_VIEWS_KEPT_H

#include "actions/storage/disk_kept.h"

/* The fields that `volume kept` and `vm history` have in common. The caller owns the object. */
json_t *kept_record_json(const struct engine_view *view, const struct disk_list *kept,
                         instant now_wall);

#endif
