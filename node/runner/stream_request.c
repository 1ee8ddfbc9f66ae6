#include "node/runner/stream_request.h"

#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define REQUEST_MAX 65536

union descriptors {
	struct cmsghdr head;
	char room[CMSG_SPACE(REQUEST_STREAMS * sizeof(int))];
};

bool stream_request_send(int peer, const json_t *request, const int streams[REQUEST_STREAMS])
{
	union descriptors control = {.room = ""};
	char *text = json_dumps(request, JSON_COMPACT);
	struct iovec part = {text, text == NULL ? 0 : strlen(text)};
	struct msghdr message = {.msg_iov = &part,
	                         .msg_iovlen = 1,
	                         .msg_control = &control,
	                         .msg_controllen = sizeof control};
	control.head = (struct cmsghdr){.cmsg_len = CMSG_LEN(REQUEST_STREAMS * sizeof(int)),
	                                .cmsg_level = SOL_SOCKET,
	                                .cmsg_type = SCM_RIGHTS};
	memcpy(CMSG_DATA(&control.head), streams, REQUEST_STREAMS * sizeof(int));
	bool sent = text != NULL && sendmsg(peer, &message, MSG_NOSIGNAL) > 0;
	free(text);
	return sent;
}

bool stream_request_receive(int peer, json_t **out, int streams[REQUEST_STREAMS])
{
	char text[REQUEST_MAX];
	union descriptors control;
	struct iovec part = {text, sizeof text};
	struct msghdr message = {.msg_iov = &part,
	                         .msg_iovlen = 1,
	                         .msg_control = &control,
	                         .msg_controllen = sizeof control};
	ssize_t got = recvmsg(peer, &message, MSG_CMSG_CLOEXEC);
	const struct cmsghdr *head = got > 0 ? CMSG_FIRSTHDR(&message) : NULL;
	if (head == NULL || head->cmsg_len != CMSG_LEN(REQUEST_STREAMS * sizeof(int)))
		return false;
	memcpy(streams, CMSG_DATA(head), REQUEST_STREAMS * sizeof(int));
	*out = json_loadb(text, (size_t)got, 0, NULL);
	return true;
}

void stream_request_close(const int streams[REQUEST_STREAMS])
{
	for (int i = 0; i < REQUEST_STREAMS; i++)
		close(streams[i]);
}

void stream_request_answer(int peer, int code)
{
	send(peer, &code, sizeof code, MSG_NOSIGNAL);
}
