/*
 * main.c: essaim-web's options and its event loop.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <getopt.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "node/random_bytes.h"
#include "node/web/server/certificate.h"
#include "proto/text/text.h"
#include "proto/text/value.h"

#ifndef ESSAIM_WEB_ASSETS
#define ESSAIM_WEB_ASSETS "/usr/share/essaim/web"
#endif

#define EXIT_USAGE 2
#define REQUESTS_A_SECOND 100
#define REQUEST_BURST 300
#define DESCRIPTORS_MAX 1100 /* four for each connection */

static const char usage[] =
    "usage: essaim-web [OPTION]...\n"
    "Serves the web interface and the API of an essaim node over HTTPS.\n"
    "\n"
    "  --socket PATH          the daemon's socket (default /run/essaim/essaim.sock)\n"
    "  --listen ADDRESS:PORT  ADDRESS or :PORT alone also work (default: all addresses, 7843)\n"
    "  --data DIR             where its own certificate is kept (default /var/lib/essaim-web)\n"
    "  --certificate FILE     use this certificate and its chain instead, in PEM format\n"
    "  --key FILE             its private key, unless that is in the same file\n"
    "  --assets DIR           the files of the page\n"
    "  --help, --version\n";

struct options {
	const char *listen, *data, *certificate, *key;
	char address[INET6_ADDRSTRLEN]; /* "": all */
	char own_certificate[PATH_MAX], own_assets[PATH_MAX];
};

static volatile sig_atomic_t stopping;

static void on_signal(int number)
{
	stopping = 1;
	lws_cancel_service(server.context); /* It only writes to a pipe. */
}

/* Returns -1 to go on, or an exit code. */
static int read_options(int count, char **words, struct options *o)
{
	static const struct option known[] = {{"socket", required_argument, NULL, 0},
	                                      {"listen", required_argument, NULL, 1},
	                                      {"data", required_argument, NULL, 2},
	                                      {"certificate", required_argument, NULL, 3},
	                                      {"key", required_argument, NULL, 4},
	                                      {"assets", required_argument, NULL, 5},
	                                      {"help", no_argument, NULL, 'h'},
	                                      {"version", no_argument, NULL, 'v'},
	                                      {0}};
	const char **values[] = {&server.socket,  &o->listen, &o->data,
	                         &o->certificate, &o->key,    &server.assets};
	int found;
	while ((found = getopt_long(count, words, "h", known, NULL)) >= 0 &&
	       found < (int)(sizeof values / sizeof values[0]))
		*values[found] = optarg;
	if (found == 'h' || found == 'v')
		return fputs(found == 'h' ? usage : "essaim-web " ESSAIM_VERSION "\n", stdout) < 0;
	if (found < 0 && optind == count)
		return -1;
	fputs(usage, stderr);
	return EXIT_USAGE;
}

static int take_address(struct options *o, struct error *error)
{
	struct in6_addr bytes = {0};
	const char *port = NULL;
	uint64_t number = WEB_PORT;
	bool legal = true;
	if (o->listen[0] == ':' && o->listen[1] != ':')
		port = o->listen + 1;
	else if (o->listen[0] != '\0')
		legal = address_split(o->listen, o->address, sizeof o->address, &port);
	bool v6 = strchr(o->address, ':') != NULL;
	if (!legal ||
	    (o->address[0] != '\0' &&
	     inet_pton(v6 ? AF_INET6 : AF_INET, o->address, &bytes) != 1) ||
	    (port != NULL && (!decimal_parse(port, UINT16_MAX, &number) || number == 0)))
		return error_set(
		    error, -EINVAL,
		    "--listen takes an IP address and a port, such as 192.0.2.1:7843 or "
		    "[::1]:7843, not '%.80s'",
		    o->listen);
	server.port = (int)number;
	if (!IN6_IS_ADDR_UNSPECIFIED(&bytes))
		snprintf(server.host, sizeof server.host, "%s%s%s", v6 ? "[" : "", o->address,
		         v6 ? "]" : "");
	return 0;
}

/* In a build folder, the files are beside the program. */
static const char *find_assets(char path[PATH_MAX])
{
	char *slash = realpath("/proc/self/exe", path) == NULL ? NULL : strrchr(path, '/');
	if (slash != NULL)
		snprintf(slash, PATH_MAX - (size_t)(slash - path), "/assets");
	return slash != NULL && access(path, F_OK) == 0 ? path : ESSAIM_WEB_ASSETS;
}

static int prepare(struct options *o, struct error *error)
{
	int status = take_address(o, error);
	if (status == 0 && strlen(server.socket) >= sizeof((struct sockaddr_un *)NULL)->sun_path)
		status = error_set(error, -EINVAL, "the path of --socket is too long");
	if (status == 0 && o->certificate == NULL && o->key != NULL)
		status = error_set(error, -EINVAL, "--key needs --certificate");
	if (status == 0 && o->certificate == NULL) {
		snprintf(o->own_certificate, sizeof o->own_certificate, "%s/certificate.pem",
		         o->data);
		o->certificate = o->own_certificate;
		mkdir(o->data, 0700);
		status = certificate_ensure(o->certificate, error);
	}
	o->key = o->key != NULL ? o->key : o->certificate;
	if (server.assets == NULL)
		server.assets = find_assets(o->own_assets);
	snprintf(server.cookie_name, sizeof server.cookie_name, "__Host-essaim-%d", server.port);
	server.requests.burst = REQUEST_BURST;
	server.requests.interval = SECOND / REQUESTS_A_SECOND;
	server.requests.seed = random_number();
	return status < 0 ? status
	                  : certificate_check(o->certificate, o->key, server.fingerprint, error);
}

static bool has_ipv6(void)
{
	int fd = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
	return fd >= 0 && close(fd) == 0;
}

static bool open_server(const struct options *o)
{
	static const struct lws_protocols protocols[] = {
	    {.name = PROTOCOL, .callback = server_callback, .rx_buffer_size = PIECE_SIZE}, {0}};
	static const lws_retry_bo_t pings = {.secs_since_valid_ping = SILENCE_LIMIT_S,
	                                     .secs_since_valid_hangup = 3 * SILENCE_LIMIT_S};
	bool v4 = o->address[0] != '\0' ? strchr(o->address, ':') == NULL : !has_ipv6();
	uint64_t options =
	    LWS_SERVER_OPTION_EXPLICIT_VHOSTS | LWS_SERVER_OPTION_DISABLE_OS_CA_CERTS |
	    LWS_SERVER_OPTION_FAIL_UPON_UNABLE_TO_BIND | (v4 ? LWS_SERVER_OPTION_DISABLE_IPV6 : 0);
	/* Together, these two answer plain HTTP only with a redirection. */
	options |= LWS_SERVER_OPTION_ALLOW_NON_SSL_ON_SSL_PORT;
	options |= LWS_SERVER_OPTION_REDIRECT_HTTP_TO_HTTPS;
	struct lws_context_creation_info info = {
	    .port = server.port,
	    .iface = server.host[0] != '\0' ? o->address : NULL,
	    .protocols = protocols,
	    .options = options,
	    .ssl_cert_filepath = o->certificate,
	    .ssl_private_key_filepath = o->key,
	    .ssl_options_set = SSL_OP_NO_TLSv1 | SSL_OP_NO_TLSv1_1 | SSL_OP_NO_RENEGOTIATION,
	    .alpn = "http/1.1", /* Large bodies fail over the library's HTTP/2. */
	    .max_http_header_data = HEAD_MAX,
	    .pt_serv_buf_size = PIECE_SIZE,
	    .fd_limit_per_thread = DESCRIPTORS_MAX,
	    .timeout_secs = SILENCE_LIMIT_S,
	    .retry_and_idle_policy = &pings,
	    .ka_time = 2 * SILENCE_LIMIT_S, /* A quiet watch must notice that its client is gone. */
	    .ka_interval = 10,
	    .ka_probes = 3,
	};
	lws_set_log_level(LLL_ERR, NULL);
	server.context = lws_create_context(&info);
	server.vhost = server.context == NULL ? NULL : lws_create_vhost(server.context, &info);
	lws_set_log_level(0, NULL); /* Anybody on the network could fill the log with its errors. */
	return server.vhost != NULL;
}

int main(int count, char **words)
{
	static struct options o = {.listen = "", .data = "/var/lib/essaim-web"};
	struct error error;
	server.socket = "/run/essaim/essaim.sock";
	int code = read_options(count, words, &o);
	if (code >= 0)
		return code;
	if (prepare(&o, &error) < 0) {
		fprintf(stderr, "essaim-web: %s\n", error.text);
		return EXIT_USAGE;
	}
	signal(SIGPIPE, SIG_IGN);
	if (!open_server(&o)) {
		fprintf(
		    stderr,
		    "essaim-web: cannot listen on %s:%d: the port is in use, or the address is not "
		    "one of this host; see --listen\n",
		    server.host, server.port);
		return EXIT_FAILURE;
	}
	const struct sigaction stop = {.sa_handler = on_signal};
	sigaction(SIGTERM, &stop, NULL);
	sigaction(SIGINT, &stop, NULL);
	fprintf(stderr, "essaim-web: listening on https://%s:%d; certificate SHA-256 %s\n",
	        server.host[0] != '\0' ? server.host : "*", server.port, server.fingerprint);
	announce_start();
	while (stopping == 0 && lws_service(server.context, 0) >= 0)
		continue;
	signal(SIGTERM, SIG_IGN);
	signal(SIGINT, SIG_IGN);
	lws_context_destroy(server.context);
	return stopping != 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
