/*
 * put_client.c: puts through a daemon's HTTP API, without the cost of starting a program for
 * each. usage: put_client SOCKET COUNT CLIENTS
 *
 * With an IPv4 address in place of the socket's absolute path, it sends the same puts to etcd, over gRPC.
 *
 * CLIENTS children put COUNT values each, one after the other; every put's latency in nanoseconds
 * is one line of the output, and the last line is the wall time of all of it.
 */
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

static int64_t now_ns(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (int64_t)t.tv_sec * 1000000000 + t.tv_nsec;
}

/* One request on the client's kept HTTP connection; exits unless the status is 200. */
static void put(const char *path, int client, int number)
{
	static FILE *answers;
	struct sockaddr_un to = {.sun_family = AF_UNIX};
	char request[256], line[512];
	size_t length = 0;
	int size = snprintf(request, sizeof request,
	                    "PUT /v1/keys/bench/%d/%d HTTP/1.1\r\nHost: essaim\r\nContent-Type: application/json\r\n"
	                    "Content-Length: 76\r\n\r\n{\"value\":\"%064d\"}", client, number % 100, 0);

	if (number == 0) {
		int fd = socket(AF_UNIX, SOCK_STREAM, 0);

		strncpy(to.sun_path, path, sizeof to.sun_path - 1);
		if (fd < 0 || connect(fd, (struct sockaddr *)&to, sizeof to) < 0 || !(answers = fdopen(fd, "r")))
			exit(2);
	}
	if (write(fileno(answers), request, (size_t)size) != size || !fgets(line, sizeof line, answers))
		exit(3);
	if (strncmp(line, "HTTP/1.1 200 ", 13) != 0) {
		fputs(line, stderr);
		exit(5);
	}
	while (fgets(line, sizeof line, answers) && line[0] != '\r')
		if (strncmp(line, "Content-Length:", 15) == 0)
			length = strtoul(line + 15, NULL, 10);
	if (length > sizeof line || fread(line, length, 1, answers) != 1)
		exit(4);
}

/* As much of HTTP/2 (RFC 9113) as one call at a time needs. A gRPC library would cost etcd's side more CPU time. */
enum { DATA = 0, HEADERS = 1, RESET = 3, SETTINGS = 4, PING = 6, GO_AWAY = 7, WINDOW_UPDATE = 8 };
enum { END_STREAM = 1, ACK = 1, END_HEADERS = 4, FRAME_HEADER = 9 };
static FILE *to_etcd, *from_etcd;

static void send_frame(uint8_t type, uint8_t flags, uint32_t stream, const void *payload, uint8_t size)
{
	uint8_t header[FRAME_HEADER] = {0, 0, size, type, flags};

	stream = htonl(stream);
	memcpy(header + 5, &stream, 4);
	fwrite(header, 1, sizeof header, to_etcd);
	fwrite(payload, 1, size, to_etcd);
}

static void etcd_connect(const char *address)
{
	struct sockaddr_in to = {.sin_family = AF_INET, .sin_port = htons(2379)};
	int fd = socket(AF_INET, SOCK_STREAM, 0), one = 1;

	if (inet_pton(AF_INET, address, &to.sin_addr) != 1 || connect(fd, (struct sockaddr *)&to, sizeof to) < 0 ||
	    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one) < 0 ||
	    !(to_etcd = fdopen(fd, "w")) || !(from_etcd = fdopen(dup(fd), "r")))
		exit(2);
	fputs("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", to_etcd);
	send_frame(SETTINGS, 0, 0, "", 0);
	send_frame(WINDOW_UPDATE, 0, 0, "\x40\0\0\0", 4);
}

/* A failed call ends without a response message. Acknowledgements leave with the next request. */
static void etcd_await_response(void)
{
	uint8_t header[FRAME_HEADER], payload[UINT16_MAX];

	for (int answered = 0; fread(header, sizeof header, 1, from_etcd) == 1;) {
		size_t size = (size_t)header[1] << 8 | header[2];
		uint8_t type = header[3], flags = header[4];

		if (fread(payload, 1, size, from_etcd) != size || type == RESET || type == GO_AWAY)
			break;
		if ((type == SETTINGS || type == PING) && !(flags & ACK))
			send_frame(type, ACK, 0, payload, type == PING ? 8 : 0);
		answered |= type == DATA;
		if (type == HEADERS && flags & END_STREAM) {
			if (answered)
				return;
			break;
		}
	}
	exit(5);
}

static void etcd_put(const char *address, int client, int number)
{
	/* HPACK (RFC 7541): POST, http, then four headers, which later calls name by index. */
	static const char first[] = "\x83\x86\x44\x14/etcdserverpb.KV/Put\x41\4etcd\x5f\20application/grpc\x40\2te\10trailers";
	static const char later[] = "\x83\x86\xc1\xc0\xbf\xbe";
	char key[32], message[128] = {0};
	int key_size = snprintf(key, sizeof key, "bench/%d/%d", client, number % 100);
	int size = snprintf(message + 5, sizeof message - 5, "\x0a%c%s\x12\x40%064d", key_size, key, 0);
	uint32_t stream = 2 * (uint32_t)number + 1;

	message[4] = (char)size;
	if (number == 0)
		etcd_connect(address);
	send_frame(HEADERS, END_HEADERS, stream, number == 0 ? first : later, (number == 0 ? sizeof first : sizeof later) - 1);
	send_frame(DATA, END_STREAM, stream, message, (uint8_t)(size + 5));
	fflush(to_etcd);
	etcd_await_response();
}

static void run(const char *path, int client, int count)
{
	int64_t *took = calloc((size_t)count, sizeof *took);

	if (!took)
		exit(6);
	for (int i = 0; i < count; i++) {
		int64_t began = now_ns();

		(path[0] == '/' ? put : etcd_put)(path, client, i);
		took[i] = now_ns() - began;
	}
	for (int i = 0; i < count; i++)
		printf("%lld\n", (long long)took[i]);
	free(took);
	exit(fflush(stdout) ? 7 : 0);
}

int main(int argc, char **argv)
{
	if (argc != 4) {
		fprintf(stderr, "usage: put_client SOCKET COUNT CLIENTS\n");
		return 2;
	}
	int count = atoi(argv[2]), clients = atoi(argv[3]), failed = 0;
	int64_t began = now_ns();

	for (int c = 0; c < clients; c++)
		if (fork() == 0)
			run(argv[1], c, count);
	for (int c = 0; c < clients; c++) {
		int status;

		if (wait(&status) < 0 || status != 0)
			failed = 1;
	}
	printf("%lld\n", (long long)(now_ns() - began));
	return failed;
}
