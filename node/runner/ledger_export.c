#include "node/runner/ledger_export.h"

#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "node/commands/json.h"
#include "node/control/control_frame.h"
#include "node/requests/backup_lines.h"
#include "node/runner/stream_request.h"

#define PATIENCE_MS 30000

struct exporter {
	int helper;
	struct sockaddr_un address;
};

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

static bool write_ledger(struct sockaddr_un address, int fd)
{
	static const char request[] = "{\"verb\":\"cluster backup\",\"args\":{}}";
	int daemon = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (daemon < 0)
		return false;
	bool written = connect(daemon, (struct sockaddr *)&address, sizeof address) == 0 &&
	               control_frame_write(daemon, request, sizeof request - 1) >= 0 &&
	               copy_frames(daemon, fd);
	close(daemon);
	return written;
}

static void *serve(void *context)
{
	struct exporter *exporter = context;
	int streams[REQUEST_STREAMS];
	json_t *request = NULL;
	while (stream_request_receive(exporter->helper, &request, streams)) {
		bool written = json_member(request, "ledger") != NULL &&
		               write_ledger(exporter->address, streams[STDOUT_FILENO]);
		json_decref(request);
		stream_request_close(streams);
		stream_request_answer(exporter->helper, written ? 0 : 1);
	}
	close(exporter->helper);
	free(exporter);
	return NULL;
}

int ledger_export_start(const char *socket_path)
{
	pthread_t thread;
	sigset_t all, before;
	int pair[2];
	struct exporter *exporter = malloc(sizeof *exporter);
	if (exporter == NULL || socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) < 0) {
		free(exporter);
		return -1;
	}
	*exporter = (struct exporter){.helper = pair[0], .address.sun_family = AF_UNIX};
	snprintf(exporter->address.sun_path, sizeof exporter->address.sun_path, "%s", socket_path);
	sigfillset(&all); /* Signals are for the main thread. */
	pthread_sigmask(SIG_SETMASK, &all, &before);
	bool started = pthread_create(&thread, NULL, serve, exporter) == 0;
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	if (started) {
		pthread_detach(thread);
		return pair[1];
	}
	close(pair[0]);
	close(pair[1]);
	free(exporter);
	return -1;
}
