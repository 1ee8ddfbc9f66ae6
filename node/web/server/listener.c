/*
 * listener.c: accepts connections, and closes idle ones to make room for them.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <sys/resource.h>
#include <unistd.h>

#include "node/web/server/server.h"
#include "proto/text/text.h"

#define IDLE_MAX 512
#define PEER_GROUPS 1024
#define DESCRIPTORS_EACH 4 /* the client, the socket pair, and the daemon or a file */
#define DESCRIPTORS_SPARE 32
#define PROBE_INTERVAL_S 10
#define PROBES 3

union socket_address {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
};

static struct event *acceptable;
static unsigned capacity;

static bool is_idle(const struct connection *c)
{
	return !c->dropped && c->daemon == NULL;
}

/* The host with the most idle connections loses its oldest, so a flood displaces only itself. */
static bool make_room(void)
{
	unsigned idle_in[PEER_GROUPS] = {0}, all = 0, idle = 0, most = 0;
	struct connection *c;
	TAILQ_FOREACH(c, &server.connections, entry)
	{
		all += !c->dropped;
		idle += is_idle(c);
		if (is_idle(c) && ++idle_in[c->peer_group] > most)
			most++;
	}
	if (all < capacity && idle < IDLE_MAX)
		return true;
	TAILQ_FOREACH(c, &server.connections, entry)
	{
		if (is_idle(c) && idle_in[c->peer_group] == most) {
			connection_drop(c);
			return true;
		}
	}
	return false;
}

static unsigned group_of(struct in6_addr peer)
{
	char text[FORWARDED_ADDRESS_SIZE];
	client_address(&server.proxies, peer, "", text);
	uint64_t hash = text_hash(text, server.by_address.seed);
	return (unsigned)((hash ^ hash >> 32) % PEER_GROUPS);
}

void listener_drop_proxies(void)
{
	struct connection *c;
	TAILQ_FOREACH(c, &server.connections, entry)
	{
		if (is_idle(c) && c->request.stage == STAGE_HEAD && c->client != NULL &&
		    buffer_is_empty(bufferevent_get_output(c->client)) &&
		    is_trusted_proxy(&server.proxies, &c->peer))
			connection_drop(c);
	}
}

/* A proxy takes a POST or a WebSocket to another node only if it has not yet sent it to this one.
 */
static bool is_welcome(const struct in6_addr *peer)
{
	return !is_trusted_proxy(&server.proxies, peer) || announce_reaches_daemon();
}

static void on_rested(evutil_socket_t none, short what, void *context)
{
	if (acceptable != NULL)
		event_add(acceptable, NULL);
}

static void on_acceptable(evutil_socket_t listener, short what, void *context)
{
	union socket_address from = {.v6 = {0}};
	socklen_t size = sizeof from;
	int fd = accept4(listener, &from.any, &size, SOCK_NONBLOCK | SOCK_CLOEXEC);
	if (fd < 0) {
		/* Without descriptors or memory, the listener would stay readable. */
		if (errno != EAGAIN && errno != ECONNABORTED &&
		    event_base_once(server.base, -1, EV_TIMEOUT, on_rested, NULL,
		                    &(struct timeval){1, 0}) == 0)
			event_del(acceptable);
		return;
	}
	struct in6_addr peer =
	    from.any.sa_family == AF_INET ? mapped_address(from.v4.sin_addr) : from.v6.sin6_addr;
	if (is_welcome(&peer) && make_room())
		connection_open(fd, &peer, group_of(peer));
	else
		close(fd);
}

/* Raises the limit of descriptors, and returns the number of connections that it allows. */
static unsigned find_capacity(void)
{
	struct rlimit limit = {0};
	getrlimit(RLIMIT_NOFILE, &limit);
	if (setrlimit(RLIMIT_NOFILE, &(struct rlimit){limit.rlim_max, limit.rlim_max}) == 0)
		limit.rlim_cur = limit.rlim_max;
	rlim_t fitting = (limit.rlim_cur - DESCRIPTORS_SPARE) / DESCRIPTORS_EACH;
	return fitting < CONNECTIONS_MAX ? (unsigned)fitting : CONNECTIONS_MAX;
}

static void set_option(int fd, int level, int name, int value)
{
	setsockopt(fd, level, name, &value, sizeof value);
}

/* Connections inherit the options. The probes end a quiet watch whose client has vanished. */
static int open_socket(int family)
{
	int fd = socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return -1;
	if (family == AF_INET6)
		set_option(fd, IPPROTO_IPV6, IPV6_V6ONLY, 0);
	set_option(fd, SOL_SOCKET, SO_REUSEADDR, 1);
	set_option(fd, IPPROTO_TCP, TCP_NODELAY, 1);
	set_option(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
	set_option(fd, IPPROTO_TCP, TCP_KEEPIDLE, 2 * SILENCE_LIMIT_S);
	set_option(fd, IPPROTO_TCP, TCP_KEEPINTVL, PROBE_INTERVAL_S);
	set_option(fd, IPPROTO_TCP, TCP_KEEPCNT, PROBES);
	return fd;
}

static bool listen_on(const char *address)
{
	in_port_t port = htons((uint16_t)server.port);
	union socket_address own = {.v6 = {.sin6_family = AF_INET6, .sin6_port = port}};
	if (inet_pton(AF_INET6, address, &own.v6.sin6_addr) != 1) {
		own.v4 = (struct sockaddr_in){.sin_family = AF_INET, .sin_port = port};
		inet_pton(AF_INET, address, &own.v4.sin_addr);
	}
	int fd = open_socket(own.any.sa_family);
	if (fd >= 0)
		acceptable = event_new(server.base, fd, EV_READ | EV_PERSIST, on_acceptable, NULL);
	return fd >= 0 && acceptable != NULL && bind(fd, &own.any, sizeof own) == 0 &&
	       listen(fd, SOMAXCONN) == 0 && event_add(acceptable, NULL) == 0;
}

bool listener_open(const char *address)
{
	capacity = find_capacity();
	if (address[0] != '\0')
		return listen_on(address);
	return listen_on("::") || (errno == EAFNOSUPPORT && listen_on("0.0.0.0"));
}

void listener_close(void)
{
	int fd = event_get_fd(acceptable);
	event_free(acceptable);
	acceptable = NULL;
	close(fd);
}
