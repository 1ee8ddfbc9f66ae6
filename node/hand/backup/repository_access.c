/*
 * repository_access.c: creates, locks and checks a repository.
 */
#include <dirent.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/hand/backup/catalog.h"
#include "proto/text/shell.h"

#define LOCK_POLL_MAX_S 30

static bool is_empty(const char *folder)
{
	DIR *entries = opendir(folder);
	bool empty = true;
	if (entries == NULL)
		fail_errno("read", folder);
	for (const struct dirent *entry; (entry = readdir(entries)) != NULL;)
		empty =
		    empty && (entry->d_name[0] == '.' || strcmp(entry->d_name, "lost+found") == 0);
	closedir(entries);
	return empty;
}

void catalog_open(const json_t *request)
{
	const char *location = backup_text(json_object_get(request, "repository"), "location");
	bool given = json_is_true(json_object_get(request, "password_given"));
	struct stat folder;
	if (location[0] == '/' && (stat(location, &folder) < 0 || !S_ISDIR(folder.st_mode)))
		fail("this node has no folder %s: mount or create it first", SHELL_WORD(location));
	json_t *config = restic_json(WORDS("--no-lock", "cat", "config"));
	if (restic_was_silent())
		restic_fail("open");
	if (config == NULL && strstr(restic_errors(), "wrong password") != NULL)
		fail(given ? "the password does not open the repository at that location"
		           : "that location has a repository already: give its password with "
		             "--password-file");
	if (config == NULL && given && !json_is_true(json_object_get(request, "create")))
		fail("no repository was found there: is it mounted, and the location right? To "
		     "make a "
		     "new one with your password, add --create. restic says: %.200s",
		     restic_errors());
	if (config == NULL && location[0] == '/' && !is_empty(location))
		fail("%s has other files: choose an empty folder", SHELL_WORD(location));
	if (config == NULL)
		restic_run(WORDS("init"), "create");
	print_json(json_pack("{s:b}", "created", config == NULL));
	json_decref(config);
}

/* ---- locks ---- */

static bool errors_mention(const char *const *phrases)
{
	for (; *phrases != NULL; phrases++) {
		if (strstr(restic_errors(), *phrases) != NULL)
			return true;
	}
	return false;
}

static bool succeeds(const char *const *words)
{
	restic_start(words, -1, -1);
	return restic_wait();
}

static bool was_locked_out(void)
{
	return errors_mention(WORDS("already locked"));
}

bool repository_run_locked(const char *const *words)
{
	return succeeds(words) ||
	       (was_locked_out() && succeeds(WORDS("unlock")) && succeeds(words));
}

void catalog_reach(const json_t *request)
{
	int64_t until = clock_ms(CLOCK_MONOTONIC) + (int64_t)BACKUP_LOCK_MINUTES * 60 * 1000;
	progress(0, 0);
	for (unsigned pause = 1; !repository_run_locked(WORDS("cat", "config"));
	     pause += pause < LOCK_POLL_MAX_S) {
		if (!was_locked_out() || clock_ms(CLOCK_MONOTONIC) >= until)
			restic_fail("open");
		progress(0, 0);
		sleep(pause);
	}
}

/* ---- checks ---- */

/* restic counts what it could not fetch as an error of the repository. */
static bool has_found_damage(void)
{
	if (errors_mention(WORDS("verification failed", "ID does not match", "invalid data",
	                         "unexpected pack id", "too short")))
		return true;
	return errors_mention(
		   WORDS("does not exist", "not found", "no such file", "unexpected file size")) &&
	       !errors_mention(WORDS("connection", "ssh command", "timeout", "broken pipe",
	                             "input/output", "permission denied")) &&
	       errors_mention(WORDS("contains errors")) &&
	       succeeds(WORDS("--no-lock", "cat", "config"));
}

static void check(const char *const *words, const char *consequence)
{
	char errors[200];
	if (repository_run_locked(words))
		return;
	if (!errors_mention(WORDS("contains errors", "returned errors")))
		restic_fail("check");
	say(errors, sizeof errors, "%s", restic_errors());
	if (!has_found_damage())
		fail("the repository '%s' could not be checked%s: try again. restic says: %s",
		     restic_repository(), consequence, errors);
	dprintf(STDOUT_FILENO, BACKUP_DAMAGED);
	fail("the repository '%s' is damaged%s. New backups would reuse the damaged data, so "
	     "write them to another repository. restic says: %s",
	     restic_repository(), consequence, errors);
}

void catalog_check(const json_t *request)
{
	check(WORDS("check", "--read-data"), "");
	puts("all data was read back, and is intact");
}

void repository_verify(void)
{
	check(WORDS("check"), ", so nothing expires");
}
