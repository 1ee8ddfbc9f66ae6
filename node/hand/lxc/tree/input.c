/*
 * input.c: reads an imported archive from the standard input.
 *
 * A block of zeros ends a tar archive, so a header that was overwritten with zeros would hide all
 * later files. Therefore only zeros may follow the end.
 */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "node/hand/lxc/tree/tree.h"

static la_int64_t bytes_read, data_end; /* data_end follows the last byte that is not zero. */

static la_ssize_t read_piece(struct archive *archive, void *unused, const void **out)
{
	static char piece[TREE_PIECE];
	ssize_t size = TEMP_FAILURE_RETRY(read(STDIN_FILENO, piece, sizeof piece)), end = size;
	if (size < 0) {
		archive_set_error(archive, errno, "%s", strerror(errno));
		return -1;
	}
	while (end > 0 && piece[end - 1] == '\0')
		end--;
	if (end > 0)
		data_end = bytes_read + end;
	bytes_read += size;
	*out = piece;
	return size;
}

bool input_open(struct archive *archive)
{
	return archive_read_open(archive, NULL, NULL, read_piece, NULL) == ARCHIVE_OK;
}

bool input_has_ended(struct archive *archive)
{
	const void *piece = NULL;
	la_int64_t end = archive_read_header_position(archive);
	la_ssize_t size = 1;
	while (size > 0 && data_end <= end)
		size = read_piece(archive, NULL, &piece);
	if (data_end > end)
		archive_set_error(archive, EINVAL, "data follows its end mark at byte %jd",
		                  (intmax_t)end);
	return size == 0;
}
