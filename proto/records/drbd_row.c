#include "proto/records/drbd_row.h"

#include <string.h>

#define DIGITS "0123456789"
#define PLAIN "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ" DIGITS "_.+-"

static bool only(const char *text, const char *characters)
{
	return text[strspn(text, characters)] == '\0' && text[0] != '-';
}

bool drbd_name_legal(const char *name)
{
	/* drbdadm reads "all" and "minor-N" as selections. */
	return storage_name_legal(name) && strcmp(name, "all") != 0 &&
	       strncmp(name, "minor-", 6) != 0;
}

static bool copy_legal(const struct drbd_copy *copy, bool adopted)
{
	return copy->node != 0 && only(copy->address, DIGITS "abcdefABCDEF.:") &&
	       only(copy->backing, PLAIN "/:@=") && strstr(copy->backing, "/../") == NULL &&
	       only(copy->pool, PLAIN) && only(copy->tag, PLAIN) &&
	       (!copy->missing || copy->outdated != 0) &&
	       (adopted || ((copy->address[0] != '\0' || copy->missing) && copy->tag[0] != '\0' &&
	                    strncmp(copy->backing, "/dev/", 5) == 0));
}

static bool contents_legal(const struct drbd_row *row)
{
	if (row->kind == DRBD_PER_DISK)
		return storage_name_legal(row->storage) && volume_name_legal(row->volume);
	return row->kind == DRBD_CLASSIC && only(row->storage, PLAIN) && row->volume[0] == '\0';
}

bool drbd_row_legal(const struct drbd_row *row)
{
	return drbd_name_legal(row->name) && row->phase >= DRBD_BUILDING &&
	       row->phase <= DRBD_REMOVING && row->minor <= DRBD_MINOR_MAX &&
	       row->port <= UINT16_MAX && row->recovery_keeps < 2 && row->size % VOLUME_UNIT == 0 &&
	       row->size <= DRBD_SIZE_MAX && only(row->secret, DIGITS "abcdef") &&
	       only(row->group, PLAIN) && contents_legal(row) &&
	       copy_legal(&row->copies[0], row->adopted) &&
	       copy_legal(&row->copies[1], row->adopted) &&
	       (row->retired.node == 0 || copy_legal(&row->retired, false)) &&
	       row->retired_side < 2 && row->least_size <= row->size &&
	       row->copies[0].node != row->copies[1].node;
}

/*
 * The bitmap has one bit per 4 KiB of the whole backing device, itself included: 1/32767 of the
 * data. Half a MiB covers the activity log, the superblock and rounding up to an LVM extent.
 */
uint64_t drbd_backing_size(uint64_t size)
{
	const uint64_t mebibyte = 1U << 20;
	return (size + size / 32767 + mebibyte / 2 + mebibyte - 1) / mebibyte * mebibyte;
}
