/*
 * shared.h: the drivers, and the functions that several of them use.
 */
#ifndef ESSAIM_STORAGE_DRIVERS_SHARED_H
#define ESSAIM_STORAGE_DRIVERS_SHARED_H

#include "actions/storage/drivers/driver.h"

extern const struct storage_driver dir_driver, nfs_driver, zfs_driver, lvm_driver, lvm_thin_driver,
    drbd_lvm_driver, drbd_driver, rbd_driver;

#define NOT_MONITORED "not monitored: essaim-hand is not running, or the DRBD tools are missing"
#define SEEN_AS(out, verdict, ...)                                                                 \
	((out)->state = (verdict), say((out)->why, sizeof((out)->why), __VA_ARGS__))

/* ---- dir.c ---- */

/* Returns whether the probe has found its subject, which `noun` describes. */
bool probe_see(const struct dir_seen *probe, const char *noun, struct storage_seen *out);
void folder_subject(const struct storage_row *row, struct dir_seen *out);
void folder_probe(const struct storage_row *row, struct command_line *out);
void folder_see(const struct storage_row *row, const struct storage_evidence *evidence,
                const struct lvm_uuid *reference, struct storage_seen *out);
int folder_source_of(const struct storage_row *row, const char *volume, char *out, size_t size);
bool folder_holds(const struct storage_row *row, const char *source);

/* ---- pool.c ---- */

/* Builds `essaim-copy pool WORD PLACE`. */
void pool_call(const char *word, const struct storage_row *row, struct command_line *out);
void pool_subject(const struct storage_row *row, struct dir_seen *out);
void pool_probe(const struct storage_row *row, struct command_line *out);
bool pool_holds(const struct storage_row *row, const char *source);

/* ---- lvm.c ---- */

/* LVM_NO_GROUP: the report does not list the storage's group. */
uint32_t group_position(const struct storage_row *row, const struct lvm_head *lvm);
void group_see(const struct storage_row *row, const struct storage_evidence *evidence,
               const struct lvm_uuid *reference, struct storage_seen *out);
int group_source_of(const struct storage_row *row, const char *volume, char *out, size_t size);
bool group_holds(const struct storage_row *row, const char *source);

#endif
