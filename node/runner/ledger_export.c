#include "node/runner/ledger_export.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "node/commands/json.h"
#include "node/control/control_frame.h"
#include "node/requests/backup_lines.h"

#define PATIENCE_MS 30000

static bool write_line(int fd, const json_t *value)
{
	char *line = value == NULL ? NULL : backup_line(value);
	bool written = line != NULL && dprintf(fd, "%s\n", line) > 0;
	free(line);
	return written;
}

/* The rows arrive as events, and the result is the file's last line. */
static bool copy_frames(int daemon, int fd)
{
	char *text;
	size_t size;
	bool good = true, ended = false;
	while (good && !ended && control_frame_read(daemon, &text, &size, PATIENCE_MS) == 0) {
		json_t *frame = json_loadb(text, size, 0, NULL);
		const json_t *event = json_member(frame, "event");
		free(text);
		ended = json_member(frame, "code") != NULL;
		if (ended)
			good = json_number(frame, "code") == 0 &&
			       write_line(fd, json_member(frame, "result"));
		else if (event != NULL)
			good = write_line(fd, json_member(event, "row"));
		json_decref(frame);
	}
	return good && ended;
}

bool ledger_export(const char *socket_path, int fd)
{
	static const char request[] = "{\"verb\":\"cluster backup\",\"args\":{}}";
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	snprintf(address.sun_path, sizeof address.sun_path, "%s", socket_path);
	int daemon = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (daemon < 0)
		return false;
	bool written = connect(daemon, (struct sockaddr *)&address, sizeof address) == 0 &&
	               control_frame_write(daemon, request, sizeof request - 1) >= 0 &&
	               copy_frames(daemon, fd);
	close(daemon);
	return written;
}
