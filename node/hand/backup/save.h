/*
 * save.h: writes a guest as one sparse tar into restic.
 *
 *     definition.xml, ledger.jsonl, nvram, tpm/..., vda.raw, vdb.raw, ...
 *
 * The manifest repeats the definition and the state, so a restore takes only the disks from the
 * tar. Call the functions in this order.
 */
#ifndef ESSAIM_BACKUP_SAVE_H
#define ESSAIM_BACKUP_SAVE_H

#include "node/hand/backup/backup.h"

enum consistency {
	DISKS_UNFROZEN, /* no agent has answered, or the guest's host is dead */
	DISKS_FREEZE_FAILED,
	DISKS_FROZEN,
	DISKS_STOPPED,
};

struct source {
	char path[VM_NEED_TEXT_MAX + 1];
	const char *target;
	const char *ceph_tag;                /* "" if none is recorded; NULL if it is not on Ceph */
	char live_target[VM_TARGET_MAX + 1]; /* differs while a new bus awaits the next start */
	char live_index[12];                 /* libvirt's number of the image */
	const char *format;                  /* "raw", "qcow2", or NULL for another one */
	struct image image;
	struct thin_volume thin;
	struct disk_map map;
	struct piece *pieces; /* of an incremental backup */
	bool idle;            /* nothing may write to it, which `stamp` proves */
	uint64_t stamp;
};

struct saver {
	const json_t *request;
	const struct disk_list *list;
	bool incremental;
	json_t *manifest, *disks; /* `disks` is part of the manifest, and parallel to `sources` */
	struct source sources[VM_DISKS_MAX];
	size_t count;
	enum consistency consistency;
	struct step_why remarks;
	struct archive *tar;
	int pipe, ledger;
	XXH3_state_t *checksum;
	uint64_t given_bytes; /* to restic */
	uint64_t done_bytes, total_bytes;
	char backup_id[BACKUP_ID_SIZE];
};

void save_begin(struct saver *s, const char *name, const char *definition);
struct source *save_add_disk(struct saver *s, const char *target, const char *path);
void save_remark(struct saver *s, const char *text);
/* For a disk that nothing uses. The caller opens the image of any other disk. */
void save_open_idle(struct source *source);
/* Also notes the consistency. */
void save_note_time(struct saver *s, int64_t wall_ms);
/* Closes the images. */
void save_write(struct saver *s);
void save_commit(struct saver *s);

/* ---- the parts of save_write that an incremental backup needs ---- */

/* Maps the disks, and writes a tar without them. `pipe` is then a file. */
void save_write_without_disks(struct saver *s);
/* The number of bytes in blocks that are not all zero. */
uint64_t save_used_bytes(const uint8_t *data, size_t size);
void save_close(struct saver *s);

/* ---- machine.c, container.c ---- */

void machine_save(struct saver *s);
void container_save_volume(struct saver *s);

#endif
