/*
 * drbd_copies.h: a model of what essaim-drbd does to the copies of per-disk resources, for the
 * enumeration of crash points. A crash of a node is a power cut: its resources go down.
 */
#ifndef ESSAIM_DRBD_COPIES_MODEL_H
#define ESSAIM_DRBD_COPIES_MODEL_H

#include "actions/drbd/drbd_build.h"
#include "simulator/operations/model.h"

#define COPIES_SLOTS 6
#define COPIES_BACKINGS 2 /* of one resource on one host: an old and a new one */

enum copy_data { DATA_NONE, DATA_BLANK, DATA_USERS, DATA_CORRUPT };

struct model_backing {
	char path[DEVICE_PATH_MAX + 1]; /* "": there is none */
	uint64_t room, size;            /* what it could hold, and DRBD's size on it */
	enum copy_data data;
};

struct model_copy {
	struct model_backing backings[COPIES_BACKINGS];
	bool configured, up, primary;
	struct drbd_row running; /* the row with which it was brought up or connected */
	int side;
	enum copy_data saved; /* by `drbd verify` */
	char link[VOLUME_TITLE_MAX + 1];
};

struct copies {
	struct model_copy of[HOSTS_MAX][COPIES_SLOTS];
	bool keeps_power; /* only daemons crash */
};

struct model_copy *copy_on(struct copies *copies, node_id node, const struct drbd_row *row);
struct model_backing *copy_backing(struct model_copy *copy, const char *path);
/* False: its backing volume is missing, or DRBD would refuse to attach it. */
bool copy_bring_up(struct copies *copies, const struct drbd_row *row, int side);
/* NULL: it is not connected. */
struct model_copy *copy_peer(struct copies *copies, const struct model_copy *copy);

/* Commits the storage `mirror` between those hosts, and the thin pool below it. */
void copies_seed_storages(struct hosts *w, uint32_t first, uint32_t second);
/* Counts resource files and backing volumes: a complete resource has four such parts. */
uint32_t copies_parts(const struct copies *copies);

void copies_perform(struct copies *copies, struct host *h, struct process *p);
void copies_crashed(struct copies *copies, const struct host *h);

#endif
