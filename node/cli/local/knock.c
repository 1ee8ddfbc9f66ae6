#include "node/cli/local/knock.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "proto/text/text.h"

union place {
	struct sockaddr any;
	struct sockaddr_in four;
	struct sockaddr_in6 six;
};

static socklen_t place_of(const struct address *a, union place *out)
{
	memset(out, 0, sizeof *out);
	if (a->family == 4) {
		out->four.sin_family = AF_INET;
		out->four.sin_port = htons(a->port);
		memcpy(&out->four.sin_addr, a->ip, sizeof out->four.sin_addr);
		return sizeof out->four;
	}
	out->six.sin6_family = AF_INET6;
	out->six.sin6_port = htons(a->port);
	memcpy(&out->six.sin6_addr, a->ip, sizeof out->six.sin6_addr);
	return sizeof out->six;
}

/* An address can be bound only where it is. */
static bool is_here(const union place *place, socklen_t size)
{
	union place own = *place;
	if (own.any.sa_family == AF_INET)
		own.four.sin_port = 0;
	else
		own.six.sin6_port = 0;
	int fd = socket(own.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	bool here = fd >= 0 && bind(fd, &own.any, size) == 0;
	if (fd >= 0)
		close(fd);
	return here;
}

static bool connects(const union place *place, socklen_t size, int limit_ms)
{
	int failed = 0, fd = socket(place->any.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd < 0)
		return false;
	bool done = connect(fd, &place->any, size) == 0;
	struct pollfd waited = {.fd = fd, .events = POLLOUT};
	socklen_t length = sizeof failed;
	if (!done && errno == EINPROGRESS && poll(&waited, 1, limit_ms) == 1)
		done = getsockopt(fd, SOL_SOCKET, SO_ERROR, &failed, &length) == 0 && failed == 0;
	close(fd);
	return done;
}

bool knock(const char *text, int limit_ms)
{
	struct address address;
	struct error error;
	union place place;
	if (address_parse(text, &address, &error) < 0)
		return false;
	socklen_t size = place_of(&address, &place);
	return !is_here(&place, size) && connects(&place, size, limit_ms);
}
