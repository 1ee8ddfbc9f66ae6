#include "node/cli/local/password.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "node/commands/fail.h"
#include "node/commands/json.h"
#include "proto/crypto/password.h"
#include "proto/crypto/seal.h"

#define LINE_SIZE (PASSWORD_MAX + 8) /* The daemon refuses a password that fills it. */
#define KEYRING_WORD_SIZE 128
#define BYTE_ORDER_MARK "\xef\xbb\xbf"

/* Each of these returns NULL, or why there is no password. */

static const char *ask_twice(char out[LINE_SIZE])
{
	const char *typed = getpass("Password: ");
	snprintf(out, LINE_SIZE, "%s", typed != NULL ? typed : "");
	typed = getpass("Password again: ");
	return typed != NULL && strncmp(typed, out, LINE_SIZE - 1) == 0
	           ? NULL
	           : "the two passwords differ";
}

static const char *read_line(const char *name, char out[LINE_SIZE])
{
	FILE *file = strcmp(name, "-") == 0 ? stdin : fopen(name, "re");
	if (file == NULL)
		return strerror(errno);
	bool found = fgets(out, LINE_SIZE, file) != NULL;
	if (file != stdin)
		fclose(file);
	if (!found)
		return "the input is empty: use a terminal, a pipe or --password-file";
	out[strcspn(out, "\r\n")] = '\0';
	if (strncmp(out, BYTE_ORDER_MARK, strlen(BYTE_ORDER_MARK)) == 0)
		memmove(out, out + strlen(BYTE_ORDER_MARK), LINE_SIZE - strlen(BYTE_ORDER_MARK));
	return NULL;
}

static int take_password(struct invocation *in, struct failure *f)
{
	char line[LINE_SIZE] = "";
	const char *file = json_string_value(json_member(in->args, "password_file"));
	const char *why = file == NULL && isatty(STDIN_FILENO)
	                      ? ask_twice(line)
	                      : read_line(file != NULL ? file : "-", line);
	if (why == NULL && json_object_set_new(in->args, "password", json_string(line)) < 0)
		why = "it is not UTF-8 text";
	bytes_wipe(line, sizeof line);
	json_object_del(in->args, "password_file");
	if (why == NULL)
		return CODE_DONE;
	failure_set(f, CODE_USAGE, "cannot read the password", why);
	failure_hint(f, "essaim help user %s", in->command->verb);
	return CODE_USAGE;
}

/* Without a role the daemon refuses, so nobody should type a password first. */
int prepare_new_password(struct invocation *in, struct failure *f)
{
	bool needed = json_member(in->args, "role") != NULL && !json_truth(in->args, "dry_run");
	return needed || json_member(in->args, "password_file") != NULL ? take_password(in, f)
	                                                                : CODE_DONE;
}

int prepare_changed_password(struct invocation *in, struct failure *f)
{
	bool wanted =
	    json_truth(in->args, "ask_password") || json_member(in->args, "password_file") != NULL;
	json_object_del(in->args, "ask_password");
	return wanted ? take_password(in, f) : CODE_DONE;
}

static const char *take_file(json_t *args, const char *file_key, const char *key)
{
	char line[LINE_SIZE] = "";
	if (json_member(args, file_key) == NULL)
		return NULL;
	const char *why = read_line(json_text(args, file_key), line);
	/* restic also ignores blanks around the password in a file. */
	for (size_t end = strlen(line); end > 0 && strchr(" \t", line[end - 1]) != NULL;)
		line[--end] = '\0';
	if (why == NULL &&
	    json_object_set_new(args, key, json_string(line + strspn(line, " \t"))) < 0)
		why = "it is not UTF-8 text";
	bytes_wipe(line, sizeof line);
	json_object_del(args, file_key);
	return why;
}

int prepare_repository_passwords(struct invocation *in, struct failure *f)
{
	const char *why = take_file(in->args, "password_file", "password");
	if (why == NULL)
		why = take_file(in->args, "s3_password_file", "s3_password");
	if (why == NULL)
		return CODE_DONE;
	failure_set(f, CODE_USAGE, "cannot read the password", why);
	failure_hint(f, "essaim help repository add");
	return CODE_USAGE;
}

/* A keyring has lines "[client.NAME]" and "key = KEY". Any other file has only the key. */
static const char *read_ceph_key(FILE *file, const char *user, char out[LINE_SIZE])
{
	char line[LINE_SIZE], word[KEYRING_WORD_SIZE], section[KEYRING_WORD_SIZE] = "";
	unsigned found = 0;
	user += strncmp(user, "client.", strlen("client.")) == 0 ? strlen("client.") : 0;
	while (fgets(line, sizeof line, file) != NULL) {
		if (sscanf(line, " [client.%127[^]]]", section) == 1 ||
		    sscanf(line, " [%127[^]]]", section) == 1)
			continue;
		bool wanted = section[0] == '\0' || user[0] == '\0' || strcmp(section, user) == 0;
		if (wanted &&
		    (sscanf(line, " key = %127s", word) == 1 ||
		     (section[0] == '\0' && sscanf(line, " %127[^# \t\r\n]", word) == 1))) {
			snprintf(out, LINE_SIZE, "%s", word);
			found++;
		}
	}
	bytes_wipe(line, sizeof line);
	bytes_wipe(word, sizeof word);
	return found == 1   ? NULL
	       : found == 0 ? "the file has no key of that client: ceph auth get-key prints one"
	                    : "the file has more than one key: ceph auth get-key prints one";
}

int prepare_ceph_key(struct invocation *in, struct failure *f)
{
	char key[LINE_SIZE] = "";
	const char *name = json_string_value(json_member(in->args, "key_file"));
	if (name == NULL)
		return CODE_DONE;
	FILE *file = strcmp(name, "-") == 0 ? stdin : fopen(name, "re");
	const char *why =
	    file == NULL ? strerror(errno) : read_ceph_key(file, json_text(in->args, "user"), key);
	if (file != NULL && file != stdin)
		fclose(file);
	if (why == NULL && json_object_set_new(in->args, "ceph_key", json_string(key)) < 0)
		why = "it is not UTF-8 text";
	bytes_wipe(key, sizeof key);
	json_object_del(in->args, "key_file");
	if (why == NULL)
		return CODE_DONE;
	failure_set(f, CODE_USAGE, "cannot read the key", why);
	failure_hint(f, "essaim help storage %s", in->command->verb);
	return CODE_USAGE;
}
