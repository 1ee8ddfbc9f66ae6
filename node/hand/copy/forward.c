/*
 * forward.c: joins a Unix socket to a channel. An empty message ends one direction.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "node/hand/copy/channel.h"

#define PATIENCE (10 * SECOND)
#define RETRY_US 50000

struct link {
	struct channel channel;
	int socket;
	struct nbd_filter filter;
	void (*before_write)(size_t size);
};

/* Wakes both threads. */
static void break_link(struct link *link)
{
	shutdown(link->socket, SHUT_RDWR);
	shutdown(link->channel.fd, SHUT_RDWR);
}

/* Empty: the socket has ended. */
static struct bytes read_socket(struct link *link)
{
	static uint8_t buffer[CHANNEL_DATA_MAX]; /* each link has its own process */
	if (link->filter.export_count > 0)
		return nbd_filter_read(&link->filter, link->socket);
	ssize_t got = read(link->socket, buffer, sizeof buffer);
	return (struct bytes){buffer, got > 0 ? (size_t)got : 0};
}

static bool send_in_pieces(struct link *link, struct bytes data)
{
	for (; data.size > CHANNEL_DATA_MAX; data.size -= CHANNEL_DATA_MAX) {
		if (channel_send(&link->channel, (struct bytes){data.data, CHANNEL_DATA_MAX}) < 0)
			return false;
		data.data += CHANNEL_DATA_MAX;
	}
	return channel_send(&link->channel, data) == 0;
}

static void *carry_out(void *argument)
{
	struct link *link = argument;
	struct bytes data;
	do {
		data = read_socket(link);
		if (!send_in_pieces(link, data)) {
			break_link(link);
			break;
		}
	} while (data.size > 0);
	nbd_filter_free(&link->filter);
	return NULL;
}

static int carry_in(struct link *link)
{
	struct bytes message;
	int status;
	while ((status = channel_receive(&link->channel, &message)) == 0 && message.size > 0) {
		if (link->before_write != NULL)
			link->before_write(message.size);
		if (send(link->socket, message.data, message.size, MSG_NOSIGNAL) !=
		    (ssize_t)message.size)
			return -EPIPE;
	}
	return status;
}

static int carry(struct link *link, struct error *error)
{
	pthread_t sender;
	if (pthread_create(&sender, NULL, carry_out, link) != 0)
		return error_set(error, -ENOMEM, "cannot start a thread");
	int status = carry_in(link);
	if (status < 0)
		break_link(link);
	else
		shutdown(link->socket, SHUT_WR);
	pthread_join(sender, NULL);
	if (status == 0 || status == -EPIPE) /* the local program has closed its socket */
		return 0;
	return error_set(error, status, "the connection to the other node broke: %s",
	                 strerror(-status));
}

/* ---- the listening side ---- */

static pid_t fork_dependent(void)
{
	pid_t parent = getpid(), child = fork();
	if (child == 0 && (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 || getppid() != parent))
		_exit(1);
	return child;
}

static void accept_one(node_id peer, const struct channel_listener *listener)
{
	struct link link = {.socket = accept4(listener->fd, NULL, NULL, SOCK_CLOEXEC),
	                    .filter = listener->filter};
	struct error error;
	instant until = channel_clock() + PATIENCE;
	int status;
	if (link.socket < 0)
		return;
	while ((status = channel_open(peer, listener->name, &link.channel, &error)) == -EAGAIN &&
	       channel_clock() < until)
		usleep(RETRY_US);
	if (status < 0) {
		fprintf(stderr, "%s\n", error.text);
	} else if (fork_dependent() == 0) {
		if (carry(&link, &error) < 0)
			fprintf(stderr, "%s\n", error.text);
		_exit(0);
	}
	channel_close(&link.channel);
	close(link.socket);
}

pid_t channel_forward(node_id peer, const struct channel_listener *listeners, unsigned count)
{
	struct pollfd waiting[CHANNEL_LISTENERS_MAX];
	pid_t child = count <= CHANNEL_LISTENERS_MAX ? fork_dependent() : -1;
	if (child != 0)
		return child;
	signal(SIGCHLD, SIG_IGN);
	signal(SIGTERM, SIG_IGN); /* a cancelled caller needs its connections to abort in order */
	for (unsigned i = 0; i < count; i++)
		waiting[i] = (struct pollfd){.fd = listeners[i].fd, .events = POLLIN};
	while (poll(waiting, count, -1) > 0) {
		for (unsigned i = 0; i < count; i++) {
			if (waiting[i].revents != 0)
				accept_one(peer, &listeners[i]);
		}
	}
	_exit(1);
}

/* ---- the connecting side ---- */

/* QEMU's user owns the folder of its sockets, so a symbolic link there is not followed. */
static int connect_once(int fd, const char *path)
{
	struct sockaddr_un name = {.sun_family = AF_UNIX};
	struct stat file;
	int found = open(path, O_PATH | O_NOFOLLOW | O_CLOEXEC), status = -ENOTSOCK;
	if (found < 0)
		return -errno;
	snprintf(name.sun_path, sizeof name.sun_path, "/proc/self/fd/%d", found);
	if (fstat(found, &file) == 0 && S_ISSOCK(file.st_mode))
		status = connect(fd, (const struct sockaddr *)&name, sizeof name) < 0 ? -errno : 0;
	close(found);
	return status;
}

static int connect_to(int fd, const char *path, struct error *error)
{
	instant until = channel_clock() + PATIENCE;
	for (int status; (status = connect_once(fd, path)) < 0; usleep(RETRY_US)) {
		if ((status != -ENOENT && status != -ECONNREFUSED) || channel_clock() >= until)
			return error_set(error, status, "cannot connect to '%s': %s", path,
			                 strerror(-status));
	}
	return 0;
}

int channel_forward_to(const char *path, void (*before_write)(size_t size), struct error *error)
{
	struct link link = {.before_write = before_write};
	int status = channel_take(&link.channel, error);
	if (status < 0)
		return status;
	link.socket = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	status = connect_to(link.socket, path, error);
	if (channel_answer(&link.channel, status < 0 ? error->text : NULL) == 0 && status == 0)
		status = carry(&link, error);
	channel_close(&link.channel);
	close(link.socket);
	return status;
}
