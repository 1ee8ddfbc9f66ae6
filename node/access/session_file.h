/*
 * session_file.h: keeps a daemon's sessions in its data folder. A restart then neither renews a
 * session's time nor forgets what happened without a master. A thread writes the file.
 */
#ifndef ESSAIM_SESSION_FILE_H
#define ESSAIM_SESSION_FILE_H

#include <pthread.h>

#include "node/store/data_folder.h"
#include "proto/records/session.h"

/* While `writing`, the thread owns `status`, `size` and `data`. */
struct session_file {
	char folder[FOLDER_PATH_SIZE];
	uint64_t boot_id;
	bool outdated; /* The caller sets it after each change. */
	bool writing, failing;
	pthread_t thread;
	int status;
	size_t size;
	uint8_t data[SESSION_FILE_MAX];
};

/* Reads the file into `out`, which stays empty if there is none. NULL: out of memory. */
struct session_file *session_file_open(const char *folder, struct web_sessions *out);
/* Begins a write if one is needed. Returns true once the file is current. */
bool session_file_save(struct session_file *file, const struct web_sessions *sessions);
/* Waits a second at most for the last write. */
void session_file_close(struct session_file *file, const struct web_sessions *sessions);

#endif
