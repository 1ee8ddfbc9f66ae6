/*
 * output_file.h: a FILE argument that a command writes. Nothing reaches it until the output is
 * complete.
 *
 * A regular file is replaced atomically and gets mode 0600. A symbolic link is followed and stays.
 * "-", pipes and character devices are written into. Block devices and dangling links are refused.
 * A signal that ends the command removes the draft. Only one file may be open at a time.
 */
#ifndef ESSAIM_CLI_OUTPUT_FILE_H
#define ESSAIM_CLI_OUTPUT_FILE_H

#include <limits.h>
#include <stdio.h>

struct output_file {
	FILE *draft;  /* the caller writes here */
	FILE *stream; /* the destination, which may be stdout; NULL for a regular file */
	char path[PATH_MAX];
	char draft_path[PATH_MAX]; /* empty if there is no file to remove */
};

/* Both return NULL, or the reason for the failure. Call output_close in either case. */
const char *output_open(struct output_file *file, const char *name);
const char *output_commit(struct output_file *file);
/* The same for a regular file that must not exist. Its final name is in the same folder. */
const char *output_open_new(struct output_file *file, const char *name);
const char *output_commit_new(struct output_file *file, const char *final_name);
void output_close(struct output_file *file);

/* A temporary file in memory, so that secrets stay out of /tmp. NULL with errno set on failure. */
FILE *memory_file(void);

#endif
