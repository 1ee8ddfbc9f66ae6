/*
 * seed.c: writes the file system in which cloud-init's NoCloud source looks for its data.
 */
#include <archive.h>
#include <archive_entry.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#include "node/hand/copy/copy.h"

static void check(struct archive *image, bool done)
{
	if (!done)
		fail("cannot write the cloud-init disk: %s", archive_error_string(image));
}

static void add_file(struct archive *image, const json_t *file)
{
	const json_t *name = json_array_get(file, 0), *text = json_array_get(file, 1);
	struct archive_entry *entry = archive_entry_new();
	if (entry == NULL || !json_is_string(name) || !json_is_string(text))
		fail("the files of the cloud-init disk are malformed");
	la_ssize_t size = (la_ssize_t)json_string_length(text);
	archive_entry_set_pathname(entry, json_string_value(name));
	archive_entry_set_filetype(entry, AE_IFREG);
	archive_entry_set_perm(entry, 0600);
	archive_entry_set_size(entry, size);
	check(image, archive_write_header(image, entry) == ARCHIVE_OK &&
	                 archive_write_data(image, json_string_value(text), (size_t)size) == size);
	archive_entry_free(entry);
}

int seed_make(uint64_t size_bytes)
{
	json_t *files = json_loadf(stdin, 0, NULL);
	struct archive *image = archive_write_new();
	int fd = memfd_create("seed", MFD_CLOEXEC);
	if (json_array_size(files) == 0 || image == NULL || fd < 0)
		fail("the files of the cloud-init disk are missing");
	check(image, archive_write_set_format_iso9660(image) == ARCHIVE_OK &&
	                 archive_write_set_options(image, "volume-id=cidata") == ARCHIVE_OK &&
	                 archive_write_open_fd(image, fd) == ARCHIVE_OK);
	for (size_t i = 0; i < json_array_size(files); i++)
		add_file(image, json_array_get(files, i));
	check(image, archive_write_close(image) == ARCHIVE_OK);
	archive_write_free(image);
	json_decref(files);
	if (lseek(fd, 0, SEEK_END) > (off_t)size_bytes || ftruncate(fd, (off_t)size_bytes) < 0 ||
	    lseek(fd, 0, SEEK_SET) < 0)
		fail("the files do not fit on the cloud-init disk");
	return fd;
}
