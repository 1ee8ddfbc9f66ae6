#include "node/requests/backup_files.h"

#include <errno.h>
#include <event2/event.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "node/commands/json.h"
#include "node/control/control_client.h"
#include "node/requests/requests_backups.h"
#include "proto/text/base64.h"
#include "proto/text/shell.h"

#define EXTRACTIONS_MAX 2 /* They may take hours, and must leave room for other queries. */
#define READER_PATIENCE (600 * SECOND)

struct backup_files {
	int fd;
	struct event *readable;
	bool extracts, at_end;
	uint64_t sent_bytes;
	json_t *answer; /* the helper's, until all data is out */
};

void backup_files_free(struct backup_files *files)
{
	if (files == NULL)
		return;
	if (files->readable != NULL)
		event_free(files->readable);
	close(files->fd);
	json_decref(files->answer);
	free(files);
}

static void finish_if_complete(struct client *client)
{
	if (!client->files->at_end || client->files->answer == NULL)
		return;
	client_done(client, json_incref(client->files->answer));
	client_limit(client, READER_PATIENCE);
}

static void read_more(struct client *client)
{
	if (!client->files->at_end)
		event_add(client->files->readable, NULL);
}

static void on_readable(evutil_socket_t fd, short what, void *context)
{
	static uint8_t data[EXTRACT_PART_BYTES];
	static char text[BASE64_SIZE(EXTRACT_PART_BYTES)];
	struct client *client = context;
	ssize_t got = read(fd, data, sizeof data);
	if (got > 0) {
		client->files->sent_bytes += (size_t)got;
		base64_encode(data, (size_t)got, text);
		client_event(client,
		             json_pack("{s:{s:o}}", "row", "data", json_string_nocheck(text)));
	} else if (got < 0 && (errno == EAGAIN || errno == EINTR)) {
		read_more(client);
	} else {
		client->files->at_end = true;
		finish_if_complete(client);
	}
}

static bool tell_progress(struct client *client, char *out, size_t size)
{
	snprintf(out, size, "%llu MiB extracted",
	         (unsigned long long)(client->files->sent_bytes >> 20));
	return client->files->sent_bytes >> 20 > 0;
}

static void refuse(struct client *client, const json_t *answer)
{
	char hint[3 * SHELL_WORD_SIZE + 96], what[64];
	const char *disk = json_text(answer, "disk");
	snprintf(what, sizeof what, "'backup %s' failed", client->command->verb);
	snprintf(hint, sizeof hint, "essaim backup %s %s --id %s --from %s%s%s",
	         disk[0] != '\0' ? "restore" : "files", SHELL_WORD(json_text(client->args, "name")),
	         json_text(answer, "backup"), SHELL_WORD(json_text(answer, "repository")),
	         disk[0] != '\0' ? " --disk " : "", disk[0] != '\0' ? SHELL_WORD(disk) : "");
	client_refuse(client, json_truth(answer, "missing") ? ERROR_NOT_FOUND : ERROR_FAILED, hint,
	              what, "%.1200s", json_text(answer, "error"));
}

static void on_answer(struct client *client, json_t *answer)
{
	client->files->answer = answer;
	if (json_member(answer, "error") != NULL)
		refuse(client, answer);
	else
		finish_if_complete(client);
}

static bool has_room(const struct client *client)
{
	const struct client *other;
	int count = 0;
	TAILQ_FOREACH(other, &client->control->clients, link)
	count += other->files != NULL && other->files->extracts && other->state == CLIENT_RUNNING;
	return count < EXTRACTIONS_MAX;
}

/* Returns the helper's end of the connection, or -1. */
static int connect_helper(struct client *client, bool extracts)
{
	int ends[2];
	struct backup_files *files = malloc(sizeof *files);
	if (files == NULL || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0) {
		free(files);
		return -1;
	}
	*files = (struct backup_files){.fd = ends[0], .extracts = extracts};
	client->files = files;
	if (evutil_make_socket_nonblocking(ends[0]) == 0)
		files->readable =
		    event_new(client->body->base, ends[0], EV_READ, on_readable, client);
	if (files->readable == NULL) {
		close(ends[1]);
		return -1;
	}
	client->drained = read_more;
	read_more(client);
	return ends[1];
}

void verb_backup_files(struct client *client, const json_t *args)
{
	const json_t *backup = json_member(args, "chosen");
	bool lists = !client->command->streams, extracts = !lists && !json_truth(args, "dry_run");
	int output = extracts && !has_room(client) ? -1 : connect_helper(client, extracts);
	if (output < 0) {
		client_refuse(client, ERROR_LIMIT_REACHED, "pgrep -af 'backup extract'",
		              "the daemon is busy and did nothing",
		              "a node extracts files for at most %d commands at once",
		              EXTRACTIONS_MAX);
		return;
	}
	client_tell(client, tell_progress);
	client->args = json_deep_copy(args);
	client->kept =
	    json_pack("{s:s, s:s, s:I, s:s}", "backup", json_text(backup, "id"), "repository",
	              json_text(backup, "repository"), "time_ms", json_number(backup, "time_ms"),
	              "consistency", json_text(backup, "consistency"));
	backup_run_browse(client, json_text(backup, "repository"),
	                  json_pack("{s:s, s:s, s:s}", "backup", json_text(backup, "id"), "action",
	                            lists      ? "list"
	                            : extracts ? "extract"
	                                       : "describe",
	                            "path", json_text(args, "path")),
	                  output, on_answer);
	close(output);
}
