/*
 * backups.h: a backup is taken at the begin of the fault BACKUP, and every disk is lost at its end.
 * One host restores the backup, and the others join it under new keys.
 *
 * The restore founds a generation, so checks/generations.h judges it: every write up to the
 * backup's index is kept, and nothing else is there.
 */
#ifndef ESSAIM_BACKUPS_H
#define ESSAIM_BACKUPS_H

#include "gossip/gossip.h"
#include "simulator/faults/faults.h"

struct machine;

struct backups {
	struct input head;
	struct input *rows; /* Each owns one block that holds its key and its value. */
	uint32_t count;
	struct machine *restorer; /* NULL until the disks are lost */
	bool restored;
};

void backups_fault(struct world *w, struct fault *f, bool begins);
/* Takes a backup on that running node now, and resets every host in order to restore it. */
void backups_restore_from(struct world *w, const struct machine *source);
/* Repeats the restore if a crash has undone it, and then lets the others join. */
void backups_due(struct world *w);
void backups_finish(struct backups *b);

#endif
