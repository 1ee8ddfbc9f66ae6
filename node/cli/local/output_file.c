#include "node/cli/local/output_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/cli/local/signal_cleanup.h"

static const struct output_file *open_file;

static void remove_draft(void)
{
	if (open_file != NULL && open_file->draft_path[0] != '\0')
		unlink(open_file->draft_path);
}

static FILE *stream_of(int fd, const char *mode)
{
	FILE *stream = fd < 0 ? NULL : fdopen(fd, mode);
	if (stream == NULL && fd >= 0)
		close(fd);
	return stream;
}

FILE *memory_file(void)
{
	return stream_of(memfd_create("essaim", MFD_CLOEXEC), "w+");
}

static const char *draft_for_stream(struct output_file *file, FILE *stream)
{
	file->stream = stream;
	file->draft = stream != NULL ? memory_file() : NULL;
	return file->draft != NULL ? NULL : strerror(errno);
}

static const char *draft_beside(struct output_file *file, const char *path)
{
	char draft[PATH_MAX];
	if (snprintf(draft, sizeof draft, "%s.XXXXXX", path) >= (int)sizeof draft)
		return strerror(ENAMETOOLONG);
	signal_cleanup_hold();
	int fd = mkstemp(draft);
	if (fd >= 0) {
		memcpy(file->path, path, strlen(path) + 1);
		memcpy(file->draft_path, draft, strlen(draft) + 1);
		open_file = file;
	}
	signal_cleanup_set(remove_draft);
	file->draft = stream_of(fd, "w");
	return file->draft != NULL ? NULL : strerror(errno);
}

static bool is_standard_output(const struct stat *target)
{
	struct stat out;
	return fstat(STDOUT_FILENO, &out) == 0 && out.st_dev == target->st_dev &&
	       out.st_ino == target->st_ino;
}

const char *output_open(struct output_file *file, const char *name)
{
	char resolved[PATH_MAX];
	struct stat target;
	*file = (struct output_file){0};
	if (strcmp(name, "-") == 0)
		return draft_for_stream(file, stdout);
	if (lstat(name, &target) != 0 || S_ISREG(target.st_mode))
		return draft_beside(file, name);
	/* Unlike realpath, stat applies the kernel's protection against links in /tmp. */
	if (stat(name, &target) != 0)
		return errno == ENOENT ? "it is a symbolic link to a missing file"
		                       : strerror(errno);
	if (S_ISBLK(target.st_mode))
		return "it is a block device, and its contents would be destroyed";
	if (is_standard_output(&target))
		return draft_for_stream(file, stdout);
	if (!S_ISREG(target.st_mode)) /* O_CREAT applies the same protection to FIFOs */
		return draft_for_stream(
		    file,
		    stream_of(open(name, O_WRONLY | O_CREAT | O_NOCTTY | O_CLOEXEC, 0600), "w"));
	return realpath(name, resolved) != NULL ? draft_beside(file, resolved) : strerror(errno);
}

static bool copy_all(FILE *from, FILE *to)
{
	char block[BUFSIZ];
	if (fseek(from, 0, SEEK_SET) != 0)
		return false;
	for (size_t size; (size = fread(block, 1, sizeof block, from)) > 0;) {
		if (fwrite(block, 1, size, to) != size)
			return false;
	}
	return !ferror(from) && fflush(to) == 0;
}

const char *output_commit(struct output_file *file)
{
	if (fflush(file->draft) != 0)
		return strerror(errno);
	if (file->stream != NULL)
		return copy_all(file->draft, file->stream) ? NULL : strerror(errno);
	if (fsync(fileno(file->draft)) != 0 || rename(file->draft_path, file->path) != 0)
		return strerror(errno);
	file->draft_path[0] = '\0';
	return NULL;
}

const char *output_open_new(struct output_file *file, const char *name)
{
	char beside[PATH_MAX];
	const char *slash = strrchr(name, '/');
	*file = (struct output_file){0};
	/* The name itself may be too long for a suffix. */
	snprintf(beside, sizeof beside, "%.*s.essaim", slash != NULL ? (int)(slash + 1 - name) : 0,
	         name);
	return draft_beside(file, beside);
}

const char *output_commit_new(struct output_file *file, const char *final_name)
{
	if (fflush(file->draft) != 0 || fsync(fileno(file->draft)) != 0)
		return strerror(errno);
	if (renameat2(AT_FDCWD, file->draft_path, AT_FDCWD, final_name, RENAME_NOREPLACE) == 0) {
		file->draft_path[0] = '\0';
		return NULL;
	}
	/* NFS lacks that flag. */
	return errno == EINVAL && link(file->draft_path, final_name) == 0 ? NULL : strerror(errno);
}

void output_close(struct output_file *file)
{
	if (file->draft != NULL)
		fclose(file->draft);
	if (file->stream != NULL && file->stream != stdout)
		fclose(file->stream);
	remove_draft();
	open_file = NULL;
}
