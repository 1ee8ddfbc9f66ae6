/*
 * stream.c: reads an archive through the program that decompresses it. These programs verify their
 * checksums, which libarchive does not for gzip, and they run beside the writing.
 */
#include <archive_entry.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "node/hand/import/import.h"

#define PIPE_BYTES (1 << 20)
#define PIECE (256 * 1024)
#define WRITER_PATIENCE_MS (10 * 60 * 1000)
#define TRUNCATED "the archive is truncated"

static const struct {
	const char *magic, *program, *package;
} decompressors[] = {
    {"\x28\xb5\x2f\xfd", "zstd", "zstd"}, {"\x50\x2a\x4d\x18", "zstd", "zstd"},
    {"\x1f\x8b\x08", "gzip", "gzip"},     {"\x89LZO", "lzop", "lzop"},
    {"\3757zXZ", "xz", "xz-utils"},       {"BZh", "bzip2", "bzip2"},
};

static char piece[PIECE];

int open_source(const char *path, uint64_t *out_size)
{
	struct stat file;
	if (stat(path, &file) < 0) {
		if (begins_with(path, "/dev/shm/essaim-import-"))
			fail("the pipe has ended, or is on another node: run the command on the "
			     "machine's host");
		bool hidden = errno == ENOENT &&
		              (begins_with(path, "/tmp/") || begins_with(path, "/var/tmp/"));
		fail("cannot open '%s': %s%s", path, strerror(errno),
		     hidden ? " (the service does not see /tmp and /var/tmp)" : "");
	}
	if (!S_ISREG(file.st_mode) && !S_ISBLK(file.st_mode))
		fail("'%s' is not a file or a block device", path);
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	off_t size = fd < 0 ? -1 : lseek(fd, 0, SEEK_END);
	if (size < 0 || lseek(fd, 0, SEEK_SET) < 0)
		fail_errno("open", path);
	*out_size = (uint64_t)size;
	return fd;
}

char *read_start(int fd, uint64_t offset, size_t limit, size_t *out_size)
{
	char *data = calloc(1, limit + 1);
	ssize_t got = data == NULL ? -1 : pread(fd, data, limit, (off_t)offset);
	if (got < 0)
		fail_errno("read", "the source");
	*out_size = (size_t)got;
	return data;
}

/* ---- child processes ---- */

/* Returns 0 in the child, whose stdin is the stream so far and whose stdout continues it. */
static pid_t add_stage(struct stream *s)
{
	int ends[2];
	pid_t child = pipe2(ends, O_CLOEXEC) < 0 ? -1 : fork();
	if (child < 0)
		fail_errno("start", "a process");
	fcntl(ends[1], F_SETPIPE_SZ, PIPE_BYTES);
	if (child == 0) {
		signal(SIGPIPE, SIG_DFL);
		if (dup2(s->fd, STDIN_FILENO) < 0 || dup2(ends[1], STDOUT_FILENO) < 0 ||
		    dup2(s->errors, STDERR_FILENO) < 0)
			_exit(COPY_FAILED);
		close(ends[0]);
		return 0;
	}
	close(ends[1]);
	close(s->fd);
	s->fd = ends[0];
	s->seekable = false;
	return child;
}

static void pass_on(int fd)
{
	ssize_t moved = 1;
	while (moved > 0)
		moved = splice(fd, NULL, STDOUT_FILENO, NULL, PIPE_BYTES, 0);
}

/* The client removes the FIFO once it is open, so a repeated step cannot begin in the middle. */
static void add_feeder(struct stream *s, const char *file)
{
	char path[PATH_MAX];
	struct stat found;
	snprintf(path, sizeof path, "%s.rest", file);
	struct pollfd rest = {open(path, O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC), POLLIN,
	                      0};
	if (rest.fd < 0 || fstat(rest.fd, &found) < 0 || !S_ISFIFO(found.st_mode) ||
	    poll(&rest, 1, WRITER_PATIENCE_MS) <= 0 || fcntl(rest.fd, F_SETFL, 0) < 0)
		fail("the pipe was interrupted, and cannot be read again: repeat the command");
	s->feeder = add_stage(s);
	if (s->feeder == 0) {
		pass_on(STDIN_FILENO);
		pass_on(rest.fd);
		_exit(COPY_DONE);
	}
	close(rest.fd);
}

static void add_decompressor(struct stream *s, const char *program, const char *package)
{
	char path[32];
	snprintf(path, sizeof path, "/usr/bin/%s", program);
	if (access(path, X_OK) < 0 && access(path + strlen("/usr"), X_OK) < 0)
		fail("it is compressed with %s, which is not installed: apt install %s", program,
		     package);
	s->program = program;
	s->decompressor = add_stage(s);
	if (s->decompressor != 0)
		return;
	execl(access(path, X_OK) == 0 ? path : path + strlen("/usr"), program, "-dc", (char *)NULL);
	_exit(COPY_FAILED);
}

void stream_open(const json_t *request, bool whole, struct stream *out)
{
	uint64_t size;
	size_t got;
	bool piped = json_truth(request, "piped");
	*out = (struct stream){.fd = open_source(json_text(request, "file"), &size),
	                       .errors = memfd_create("errors", MFD_CLOEXEC),
	                       .seekable = !piped,
	                       .partial = piped && !whole};
	char *start = read_start(out->fd, 0, SECTOR, &got);
	if (piped && whole)
		add_feeder(out, json_text(request, "file"));
	for (size_t i = 0; i < COUNT_OF(decompressors); i++) {
		if (has_magic((struct bytes){(uint8_t *)start, got}, 0, decompressors[i].magic))
			add_decompressor(out, decompressors[i].program, decompressors[i].package);
	}
	free(start);
}

/* ---- reading ---- */

size_t stream_read(struct stream *s, void *out, size_t size)
{
	size_t done = 0;
	for (ssize_t got = 1; got > 0 && done < size; done += (size_t)got) {
		got = read(s->fd, (char *)out + done, size - done);
		if (got < 0)
			fail_errno("read", "the archive");
	}
	s->offset += done;
	return done;
}

void stream_require(struct stream *s, void *out, size_t size)
{
	if (stream_read(s, out, size) < size)
		stream_fail(s, TRUNCATED);
}

/* Fails if the decompressor has. */
static void end_children(struct stream *s, bool judge)
{
	char said[200] = "";
	int status = 0;
	close(s->fd);
	if (s->feeder != 0 && kill(s->feeder, SIGKILL) == 0)
		waitpid(s->feeder, NULL, 0);
	if (s->decompressor != 0)
		waitpid(s->decompressor, &status, 0);
	if (judge && status != 0 && !(WIFSIGNALED(status) && WTERMSIG(status) == SIGPIPE)) {
		bool complained = pread(s->errors, said, sizeof said - 1, 0) > 0;
		fail("the archive is truncated or damaged, says %s: %s", s->program,
		     complained ? said + strspn(said, "\n") : "it was killed");
	}
	close(s->errors);
}

void stream_fail(struct stream *s, const char *reason)
{
	end_children(s, !s->partial);
	fail("%s%s", reason,
	     s->partial ? ", or its description is not within the first 4 MiB of the pipe: import "
	                  "it from a file"
	                : "");
}

void stream_close(struct stream *s, bool verify)
{
	archive_read_free(s->tar);
	while (verify && !s->seekable && stream_read(s, piece, sizeof piece) > 0)
		continue;
	end_children(s, verify);
}

uint8_t *stream_vma_header(struct stream *s, struct vma_header *out)
{
	uint8_t *header = malloc(VMA_HEADER_MAX);
	if (header == NULL)
		fail("out of memory");
	stream_require(s, header, VMA_START);
	size_t size = vma_header_size(header);
	if (size == 0)
		fail("the header of the VMA archive is damaged, or larger than the limit of 2 MiB");
	stream_require(s, header + VMA_START, size - VMA_START);
	const char *wrong = vma_header_read((struct bytes){header, size}, out);
	if (wrong != NULL)
		fail("%s", wrong);
	return header;
}

void stream_fail_tar(struct stream *s)
{
	char reason[200];
	const char *said = archive_error_string(s->tar);
	snprintf(reason, sizeof reason, TRUNCATED " or damaged: %s",
	         said != NULL ? said : "a member is incomplete");
	stream_fail(s, reason);
}

const char *stream_next_member(struct stream *s, uint64_t *out_size)
{
	struct archive_entry *entry;
	if (s->tar == NULL) {
		s->tar = archive_read_new();
		if (s->tar == NULL || archive_read_support_format_tar(s->tar) != ARCHIVE_OK ||
		    archive_read_open_fd(s->tar, s->fd, PIECE) != ARCHIVE_OK)
			stream_fail_tar(s);
	}
	int result = archive_read_next_header(s->tar, &entry);
	if (result == ARCHIVE_EOF)
		return NULL;
	if (result != ARCHIVE_OK && result != ARCHIVE_WARN)
		stream_fail_tar(s);
	const char *name = archive_entry_pathname(entry);
	*out_size = (uint64_t)archive_entry_size(entry);
	if (name == NULL || archive_entry_filetype(entry) != AE_IFREG ||
	    archive_entry_hardlink(entry) != NULL)
		return "";
	s->offset =
	    archive_entry_sparse_count(entry) > 0 ? 0 : (uint64_t)archive_filter_bytes(s->tar, 0);
	return name + (begins_with(name, "./") ? 2 : 0);
}

char *stream_member_start(struct stream *s, size_t limit, size_t *out_size)
{
	char *data = calloc(1, limit + 1);
	la_ssize_t got = data == NULL ? -1 : archive_read_data(s->tar, data, limit);
	if (got < 0)
		stream_fail_tar(s);
	*out_size = (size_t)got;
	return data;
}
