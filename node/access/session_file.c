#include "node/access/session_file.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/body_clock.h"
#include "node/journal.h"
#include "node/upkeep/vm_boot.h"
#include "proto/text/text.h"

#define FILE_NAME "web.sessions"
#define CLOSE_POLL_US 10000
#define CLOSE_POLLS 100

struct session_file *session_file_open(const char *folder, struct web_sessions *out)
{
	char path[FOLDER_PATH_SIZE], boot[BOOT_ID_SIZE];
	struct now now;
	struct session_file *file = calloc(1, sizeof *file);
	if (file == NULL)
		return NULL;
	body_clock_read(&now);
	snprintf(file->folder, sizeof file->folder, "%s", folder);
	file->boot_id = boot_id(boot) ? bytes_hash(text_bytes(boot), 0) : (uint64_t)now.wall;
	data_folder_path(folder, FILE_NAME, path);
	FILE *in = fopen(path, "re");
	if (in == NULL && errno == ENOENT)
		return file;
	if (in != NULL) {
		file->size = fread(file->data, 1, sizeof file->data, in);
		fclose(in);
	}
	if (!session_file_decode((struct bytes){file->data, file->size}, &now, file->boot_id, out))
		journal_say(LEVEL_warning, "cannot read %s; the ledger's web sessions are used",
		            path);
	return file;
}

/* Returns 0 or an errno. */
static int write_synced(const char *path, int flags, const uint8_t *data, size_t size)
{
	int fd = open(path, flags | O_CLOEXEC, 0600);
	if (fd < 0)
		return errno;
	ssize_t written = size > 0 ? write(fd, data, size) : 0;
	int status = written < 0 || fsync(fd) < 0 ? errno : (size_t)written < size ? ENOSPC : 0;
	close(fd);
	return status;
}

static void *write_file(void *context)
{
	struct session_file *file = context;
	char path[FOLDER_PATH_SIZE], fresh[FOLDER_PATH_SIZE];
	data_folder_path(file->folder, FILE_NAME, path);
	data_folder_path(file->folder, FILE_NAME ".new", fresh);
	file->status = write_synced(fresh, O_WRONLY | O_CREAT | O_TRUNC, file->data, file->size);
	if (file->status == 0)
		file->status = rename(fresh, path) < 0
		                   ? errno
		                   : write_synced(file->folder, O_DIRECTORY, NULL, 0);
	else /* A full disk has no room for two files, and the old one would revive ended sessions.
	      */
		file->status = write_synced(path, O_WRONLY | O_TRUNC, file->data, file->size) == 0
		                   ? 0
		                   : file->status;
	return NULL;
}

static void end_write(struct session_file *file, int status)
{
	if (status != 0 && !file->failing)
		journal_say(LEVEL_warning, "cannot write %s/" FILE_NAME ": %s", file->folder,
		            strerror(status));
	file->writing = false;
	file->failing = status != 0;
	file->outdated |= file->failing;
}

/* Signals are for the event loop. */
static void begin_write(struct session_file *file, const struct web_sessions *sessions)
{
	sigset_t all, before;
	struct now now;
	body_clock_read(&now);
	file->size =
	    session_file_encode(sessions, &now, file->boot_id, file->data, sizeof file->data);
	file->outdated = false;
	file->writing = true;
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	int status = pthread_create(&file->thread, NULL, write_file, file);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	if (status != 0)
		end_write(file, status);
}

bool session_file_save(struct session_file *file, const struct web_sessions *sessions)
{
	if (file->writing && pthread_tryjoin_np(file->thread, NULL) == 0)
		end_write(file, file->status);
	if (!file->writing && file->outdated)
		begin_write(file, sessions);
	return !file->writing && !file->outdated;
}

void session_file_close(struct session_file *file, const struct web_sessions *sessions)
{
	for (int i = 0; i < CLOSE_POLLS && !session_file_save(file, sessions); i++) {
		usleep(CLOSE_POLL_US);
		if (file->failing && file->writing && pthread_tryjoin_np(file->thread, NULL) == 0) {
			file->writing = false;
			break;
		}
	}
	/* A thread that hangs on the disk keeps its memory. */
	if (!file->writing)
		free(file);
}
