#include "node/config_checks.h"

#include <errno.h>
#include <event2/util.h>
#include <netinet/in.h>
#include <string.h>
#include <strings.h>

#include "proto/text/value.h"

#define NAME_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."
#define TIME_MIN (100 * MILLISECOND)
#define TIME_MAX (3600 * SECOND)
#define FAILURES_MAX 100

static const char *const kind_keys[] = {
    [CHECK_COMMAND] = "command", [CHECK_TCP] = "tcp", [CHECK_HTTP] = "http"};

const char *config_check_name(const char *section)
{
	if (strncasecmp(section, "check", 5) != 0 || strchr(" \t", section[5]) == NULL)
		return NULL;
	return section + 5 + strspn(section + 5, " \t");
}

/* Names are not looked up, so that a check never depends on a name server. */
bool config_check_endpoint(const struct check_config *check, struct check_endpoint *out)
{
	char text[CHECK_TARGET_SIZE + 16];
	bool http = check->kind == CHECK_HTTP;
	if (http && strncasecmp(check->target, "http://", 7) != 0)
		return false;
	const char *host = check->target + (http ? 7 : 0);
	size_t size = strcspn(host, "/");
	int skipped =
	    strncasecmp(host, "localhost", 9) == 0 && strchr(":/", host[9]) != NULL ? 9 : 0;
	snprintf(text, sizeof text, "%s%.*s",
	         skipped > 0                          ? "127.0.0.1"
	         : strspn(host, "0123456789") == size ? "127.0.0.1:"
	                                              : "",
	         (int)size - skipped, host + skipped);
	*out = (struct check_endpoint){.address_size = sizeof out->address,
	                               .host = {(const uint8_t *)host, size},
	                               .path = host[size] != '\0' ? host + size : "/"};
	if (strpbrk(host, " \t") != NULL || (!http && host[size] != '\0') ||
	    evutil_parse_sockaddr_port(text, (struct sockaddr *)&out->address, &out->address_size) <
	        0)
		return false;
	in_port_t *port = out->address.ss_family == AF_INET
	                      ? &((struct sockaddr_in *)&out->address)->sin_port
	                      : &((struct sockaddr_in6 *)&out->address)->sin6_port;
	if (*port == 0 && http)
		*port = htons(80);
	return *port != 0;
}

static int set_target(struct check_config *check, enum check_kind kind, const char *value,
                      struct error *error)
{
	struct check_endpoint endpoint;
	if (check->kind != CHECK_NO_KIND)
		return error_set(error, -EINVAL,
		                 "the check has '%s' already, and takes only one of "
		                 "command, tcp and http",
		                 kind_keys[check->kind]);
	if (value[0] == '\0')
		return error_set(error, -EINVAL, "the value is missing");
	check->kind = kind;
	snprintf(check->target, sizeof check->target, "%s", value);
	if (kind != CHECK_COMMAND && !config_check_endpoint(check, &endpoint))
		return error_set(error, -EINVAL,
		                 "expected %s, with an IP address or localhost; for names or TLS, "
		                 "use 'command'",
		                 kind == CHECK_TCP ? "PORT or ADDRESS:PORT"
		                                   : "http://ADDRESS[:PORT][/PATH]");
	return 0;
}

static int set_time(duration *out, const char *value, struct error *error)
{
	uint64_t seconds;
	if (decimal_parse(value, TIME_MAX, &seconds))
		*out = seconds <= TIME_MAX / SECOND ? (duration)seconds * SECOND : NEVER;
	else if (duration_parse(value, out, error) < 0)
		return -EINVAL;
	if (*out < TIME_MIN || *out > TIME_MAX)
		return error_set(error, -EINVAL, "'%s' is not between 100ms and 1h", value);
	return 0;
}

static struct check_config *find_or_add(struct check_configs *checks, const char *name,
                                        struct error *error)
{
	for (uint32_t i = 0; i < checks->count; i++) {
		if (strcmp(checks->list[i].name, name) == 0)
			return &checks->list[i];
	}
	if (name[0] == '\0' || strlen(name) > CHECK_NAME_MAX ||
	    name[strspn(name, NAME_LETTERS)] != '\0') {
		error_set(error, 0,
		          "the name in [check NAME] needs 1 to %d letters, digits or - _ .",
		          CHECK_NAME_MAX);
		return NULL;
	}
	if (checks->count == CHECKS_MAX) {
		error_set(error, 0, "a node may have at most %d checks", CHECKS_MAX);
		return NULL;
	}
	struct check_config *check = &checks->list[checks->count++];
	memcpy(check->name, name, strlen(name) + 1);
	check->interval = check->timeout = 2 * SECOND;
	check->failures = 1;
	return check;
}

int config_check_set(struct check_configs *checks, const char *name, const char *key,
                     const char *value, struct error *error)
{
	uint64_t failures;
	struct check_config *check = find_or_add(checks, name, error);
	if (check == NULL)
		return -EINVAL;
	for (enum check_kind kind = CHECK_COMMAND; kind <= CHECK_HTTP; kind++) {
		if (strcasecmp(key, kind_keys[kind]) == 0)
			return set_target(check, kind, value, error);
	}
	if (strcasecmp(key, "interval") == 0)
		return set_time(&check->interval, value, error);
	if (strcasecmp(key, "timeout") == 0)
		return set_time(&check->timeout, value, error);
	if (strcasecmp(key, "failures") != 0)
		return error_set(
		    error, -EINVAL,
		    "a check takes command, tcp, http, interval, timeout and failures");
	if (!decimal_parse(value, FAILURES_MAX, &failures) || failures == 0)
		return error_set(error, -EINVAL, "'%s' is not between 1 and %d", value,
		                 FAILURES_MAX);
	check->failures = (uint32_t)failures;
	return 0;
}

int config_checks_complete(const struct check_configs *checks, struct error *error)
{
	for (uint32_t i = 0; i < checks->count; i++) {
		if (checks->list[i].kind == CHECK_NO_KIND)
			return error_set(error, -EINVAL,
			                 "[check %s] needs one of command, tcp and http",
			                 checks->list[i].name);
	}
	return 0;
}

void config_checks_print(const struct check_configs *checks, FILE *out)
{
	for (const struct check_config *c = checks->list; c < checks->list + checks->count; c++) {
		bool plain =
		    strchr("\"'#", c->target[0]) == NULL && strstr(c->target, " #") == NULL;
		const char *quote = plain ? "" : strchr(c->target, '"') != NULL ? "'" : "\"";
		fprintf(out, "\n[check %s]\n", c->name);
		if (c->kind != CHECK_NO_KIND)
			fprintf(out, "%s = %s%s%s\n", kind_keys[c->kind], quote, c->target, quote);
		fprintf(out, "interval = %lldms\ntimeout = %lldms\nfailures = %u\n",
		        (long long)(c->interval / MILLISECOND),
		        (long long)(c->timeout / MILLISECOND), c->failures);
	}
}
