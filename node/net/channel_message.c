#include "node/net/channel_message.h"

#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "proto/text/value.h"

union one_descriptor {
	struct cmsghdr head;
	char room[CMSG_SPACE(sizeof(int))];
};

size_t channel_request_encode(const struct channel_request *request, char out[CHANNEL_REQUEST_MAX])
{
	return (size_t)snprintf(out, CHANNEL_REQUEST_MAX, "%c%llu %.63s", 0,
	                        (unsigned long long)request->operation, request->name);
}

bool channel_request_decode(struct bytes frame, struct channel_request *out)
{
	char text[CHANNEL_REQUEST_MAX] = "";
	const char *at = text;
	if (frame.size == 0 || frame.size > sizeof text || frame.data[0] != 0)
		return false;
	memcpy(text, frame.data + 1, frame.size - 1);
	if (strlen(text) != frame.size - 1 || !decimal_scan(&at, &out->operation) || *at != ' ' ||
	    strlen(at) > sizeof out->name)
		return false;
	memcpy(out->name, at + 1, strlen(at));
	return true;
}

bool channel_grant(int helper, int fd, const struct stream_keys *keys)
{
	struct channel_grant grant = {.local = keys == NULL};
	union one_descriptor control = {.room = ""};
	struct iovec part = {&grant, sizeof grant};
	struct msghdr message = {.msg_iov = &part,
	                         .msg_iovlen = 1,
	                         .msg_control = &control,
	                         .msg_controllen = sizeof control};
	control.head = (struct cmsghdr){
	    .cmsg_len = CMSG_LEN(sizeof fd), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
	memcpy(CMSG_DATA(&control.head), &fd, sizeof fd);
	if (keys != NULL)
		grant.keys = *keys;
	bool sent = sendmsg(helper, &message, MSG_DONTWAIT | MSG_NOSIGNAL) == sizeof grant;
	bytes_wipe(&grant, sizeof grant);
	return sent;
}

void channel_deny(int helper, const char *why)
{
	struct channel_grant grant = {0};
	snprintf(grant.why, sizeof grant.why, "%s", why);
	send(helper, &grant, sizeof grant, MSG_DONTWAIT | MSG_NOSIGNAL);
}

int channel_await_grant(int daemon, struct channel_grant *out)
{
	union one_descriptor control;
	struct iovec part = {out, sizeof *out};
	struct msghdr message = {.msg_iov = &part,
	                         .msg_iovlen = 1,
	                         .msg_control = &control,
	                         .msg_controllen = sizeof control};
	ssize_t got = recvmsg(daemon, &message, MSG_CMSG_CLOEXEC);
	const struct cmsghdr *head = got > 0 ? CMSG_FIRSTHDR(&message) : NULL;
	int fd = -1;
	if (head != NULL && head->cmsg_level == SOL_SOCKET && head->cmsg_type == SCM_RIGHTS)
		memcpy(&fd, CMSG_DATA(head), sizeof fd);
	out->why[sizeof out->why - 1] = '\0';
	if (got == sizeof *out)
		return fd;
	if (fd >= 0)
		close(fd);
	snprintf(out->why, sizeof out->why, "the local daemon does not answer");
	return -1;
}
