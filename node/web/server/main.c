/*
 * main.c: essaim-web's options and its event loop.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <getopt.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "node/random_bytes.h"
#include "node/web/server/server.h"
#include "proto/text/text.h"
#include "proto/text/value.h"

#ifndef ESSAIM_WEB_ASSETS
#define ESSAIM_WEB_ASSETS "/usr/share/essaim/web"
#endif

#define EXIT_USAGE 2
#define REQUESTS_A_SECOND 100
#define REQUEST_BURST 300
#define ALLOWANCES_PER_ADDRESS 3 /* of requests that are not authenticated */
/* Clients may have pinned the self-signed certificate. The doctor therefore warns first, and the
 * administrator can choose the moment of its renewal by a reload. */
#define RENEW_ON_RELOAD_S (30 * DAY_S)
#define RENEW_UNASKED_S (7 * DAY_S)
#define RENEWAL_CHECK_S 3600

static const char usage[] =
    "usage: essaim-web [OPTION]...\n"
    "Serves the web interface and the API of an essaim node over HTTPS.\n"
    "\n"
    "  --socket PATH          the daemon's socket (default /run/essaim/essaim.sock)\n"
    "  --listen ADDRESS:PORT  ADDRESS or :PORT alone also work (default: all addresses, 7843)\n"
    "  --data DIR             where its own certificate is kept (default /var/lib/essaim-web)\n"
    "  --certificate FILE     use this certificate and its chain instead, in PEM format\n"
    "  --key FILE             its private key, unless that is in the same file\n"
    "  --trusted-proxy LIST   believe X-Forwarded-For from these addresses or networks\n"
    "  --assets DIR           the files of the page\n"
    "  --help, --version\n"
    "\n"
    "SIGHUP reloads the certificate.\n";

struct options {
	const char *listen, *data, *certificate, *key;
	char address[INET6_ADDRSTRLEN]; /* "": all */
	char own_certificate[PATH_MAX], own_assets[PATH_MAX];
};

struct server server = {.socket = "/run/essaim/essaim.sock",
                        .connections = TAILQ_HEAD_INITIALIZER(server.connections)};

static bool take_proxies(const char *list)
{
	if (trusted_proxies_add(&server.proxies, list))
		return true;
	fprintf(stderr,
	        "essaim-web: --trusted-proxy takes up to %d IP addresses or networks, such as "
	        "192.0.2.9,2001:db8::/64, not '%.80s'\n",
	        TRUSTED_PROXIES_MAX, list);
	return false;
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
	                                      {"trusted-proxy", required_argument, NULL, 'p'},
	                                      {"help", no_argument, NULL, 'h'},
	                                      {"version", no_argument, NULL, 'v'},
	                                      {0}};
	const char **values[] = {&server.socket,  &o->listen, &o->data,
	                         &o->certificate, &o->key,    &server.assets};
	int found;
	while ((found = getopt_long(count, words, "h", known, NULL)) >= 0) {
		if (found < (int)(sizeof values / sizeof values[0]))
			*values[found] = optarg;
		else if (found != 'p')
			break;
		else if (!take_proxies(optarg))
			return EXIT_USAGE;
	}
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
		server.certificate.in_data_folder = true;
	}
	server.certificate.path = o->certificate;
	server.certificate.key_path = o->key != NULL ? o->key : o->certificate;
	if (server.assets == NULL)
		server.assets = find_assets(o->own_assets);
	server.by_address.burst = REQUEST_BURST;
	server.by_address.interval = SECOND / REQUESTS_A_SECOND;
	server.by_address.seed = random_number();
	server.by_credential = server.by_address;
	server.by_address.burst *= ALLOWANCES_PER_ADDRESS;
	server.by_address.interval /= ALLOWANCES_PER_ADDRESS;
	if (status == 0 && !certificate_load(&server.certificate))
		status = error_set(error, -EINVAL, "%s", server.certificate.failure.text);
	return status;
}

/* ---- the certificate ---- */

static void log_certificate(void)
{
	const struct certificate *c = &server.certificate;
	char until[32];
	struct tm parts;
	strftime(until, sizeof until, "%F %R UTC", gmtime_r(&c->valid_until, &parts));
	if (c->failure.text[0] != '\0')
		fprintf(stderr, "essaim-web: the old certificate stays in use: %s\n",
		        c->failure.text);
	fprintf(stderr, "essaim-web: the certificate %s on %s; SHA-256 %s\n",
	        c->valid_until < time(NULL) ? "expired" : "expires", until, c->fingerprint);
}

/* If the certificate is not valid yet, the clock may be wrong, so only a reload replaces it. */
static bool is_renewal_due(bool asked)
{
	const struct certificate *c = &server.certificate;
	time_t now = time(NULL);
	return certificate_is_renewable(c) &&
	       (c->valid_until - now < (asked ? RENEW_ON_RELOAD_S : RENEW_UNASKED_S) ||
	        (asked && now < c->valid_from));
}

/* The file is read before a renewal too, because it may have been replaced by another. */
static void on_reload(evutil_socket_t number, short what, void *context)
{
	bool asked = (what & EV_SIGNAL) != 0;
	if (!asked && !is_renewal_due(false))
		return;
	if (certificate_load(&server.certificate) && is_renewal_due(asked))
		certificate_renew(&server.certificate);
	log_certificate();
	announce_again();
}

/* ---- the event loop ---- */

static void on_stop(evutil_socket_t number, short what, void *context)
{
	event_base_loopbreak(server.base);
}

static bool open_loop(void)
{
	static struct event *terminate, *interrupt, *reload;
	server.base = event_base_new();
	if (server.base == NULL)
		return false;
	terminate = evsignal_new(server.base, SIGTERM, on_stop, NULL);
	interrupt = evsignal_new(server.base, SIGINT, on_stop, NULL);
	reload = evsignal_new(server.base, SIGHUP, on_reload, NULL);
	return terminate != NULL && interrupt != NULL && reload != NULL &&
	       event_add(terminate, NULL) == 0 && event_add(interrupt, NULL) == 0 &&
	       event_add(reload, &(struct timeval){RENEWAL_CHECK_S, 0}) == 0 &&
	       exchange_start_library() && announce_start();
}

static void shut_down(void)
{
	struct connection *c;
	listener_close();
	TAILQ_FOREACH(c, &server.connections, entry)
	{
		connection_drop(c);
	}
	while (!TAILQ_EMPTY(&server.connections) && event_base_loop(server.base, EVLOOP_ONCE) == 0)
		continue;
	announce_stop();
	http_library_close(&server.library);
}

int main(int count, char **words)
{
	static struct options o = {.listen = "", .data = "/var/lib/essaim-web"};
	struct error error;
	signal(SIGPIPE, SIG_IGN);
	int code = read_options(count, words, &o);
	if (code >= 0)
		return code;
	if (!open_loop()) {
		fputs("essaim-web: out of memory or descriptors\n", stderr);
		return EXIT_FAILURE;
	}
	if (prepare(&o, &error) < 0) {
		fprintf(stderr, "essaim-web: %s\n", error.text);
		return EXIT_USAGE;
	}
	const char *host = server.host[0] != '\0' ? server.host : "*";
	if (!listener_open(o.address)) {
		fprintf(stderr, "essaim-web: cannot listen on %s:%d: %s; see --listen\n", host,
		        server.port, strerror(errno));
		return EXIT_FAILURE;
	}
	if (is_renewal_due(false))
		certificate_renew(&server.certificate);
	log_certificate();
	fprintf(stderr, "essaim-web: listening on https://%s:%d\n", host, server.port);
	code = event_base_dispatch(server.base) == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
	shut_down();
	return code;
}
