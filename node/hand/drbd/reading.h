/*
 * reading.h: the words of essaim-drbd that let a copy be read in its present role.
 *
 *     allow-read     brings the resource up, and refuses unless its data is good. The caller has
 *                    consulted the ledger
 *     locate MINOR   prints {"backing", "size", "written"} for such a Secondary, or {"obstacle"}
 *
 * A Secondary cannot be opened, and promoting it without its peer would outdate that peer and start
 * a new generation. It is therefore read from its backing volume (node/hand/copy/secondary.h).
 */
#ifndef ESSAIM_DRBD_READING_H
#define ESSAIM_DRBD_READING_H

#include "node/hand/drbd/drbd_helper.h"

extern const struct helper_word reading_words[];

/* Whether it was in sync at the last `allow-read`, and nothing has been written since. */
bool is_unwritten_since_permit(const char *name);

#endif
