#include "actions/storage/ceph.h"

#include <errno.h>
#include <string.h>

#include "actions/engine/verb.h"
#include "actions/programs.h"
#include "proto/text/text.h"
#include "proto/text/value.h"

#define SEPARATORS ",; \t"
#define HOST_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-"
#define IPV6_LETTERS "0123456789abcdefABCDEF:."
#define APPEND(text, size, ...) say((text) + strlen(text), (size) - strlen(text), __VA_ARGS__)

/* ---- images ---- */

bool source_is_ceph(const char *source)
{
	return strncmp(source, CEPH_PREFIX, strlen(CEPH_PREFIX)) == 0;
}

static bool split(const char *name, struct ceph_image *out)
{
	size_t size = strcspn(name, "/");
	const char *image = name + size + (name[size] == '/');
	say(out->pool, sizeof out->pool, "%.*s", (int)size, name);
	say(out->name, sizeof out->name, "%s", image);
	return size < sizeof out->pool && strlen(image) < sizeof out->name &&
	       program_volume_name(out->pool) && (name[size] == '\0' || program_volume_name(image));
}

bool ceph_image_parse(const char *source, struct ceph_image *out)
{
	return source_is_ceph(source) && split(source + strlen(CEPH_PREFIX), out);
}

bool ceph_disk_is_ours(const char *name, const char *secret_usage)
{
	struct ceph_image image;
	size_t size = strlen(CEPH_SECRET_PREFIX);
	return strncmp(secret_usage, CEPH_SECRET_PREFIX, size) == 0 && split(name, &image) &&
	       image.name[0] != '\0' && strcmp(secret_usage + size, image.pool) == 0;
}

/* ---- monitors ---- */

static bool is_ipv6(const char *text)
{
	char endpoint[CEPH_MONITORS_SIZE + 4];
	struct address address;
	struct error ignored;
	say(endpoint, sizeof endpoint, "[%s]:1", text);
	return strchr(text, ':') != NULL && text[strspn(text, IPV6_LETTERS)] == '\0' &&
	       address_parse(endpoint, &address, &ignored) == 0;
}

/* Cuts ":PORT" off `rest`, which must hold nothing else. */
static bool take_port(char *rest, unsigned *out)
{
	uint64_t port = 0;
	bool legal = rest[0] == '\0' ||
	             (rest[0] == ':' && decimal_parse(rest + 1, UINT16_MAX, &port) && port > 0);
	rest[0] = '\0';
	*out = (unsigned)port;
	return legal;
}

bool ceph_monitor_next(const char **list, struct ceph_monitor *out)
{
	const char *start = *list + strspn(*list, SEPARATORS);
	size_t size = strcspn(start, SEPARATORS), bracket = start[0] == '[';
	char *host = out->host;
	if (size == 0 || size >= sizeof out->host)
		return false;
	*out = (struct ceph_monitor){0};
	memcpy(host, start + bracket, size - bracket);
	char *end = bracket ? strchr(host, ']') : host + strspn(host, HOST_LETTERS);
	if (bracket && end != NULL)
		*end = '\0';
	bool legal =
	    bracket ? end != NULL && take_port(end + 1, &out->port) && is_ipv6(host)
		    : is_ipv6(host) || (end > host && host[0] != '-' && take_port(end, &out->port));
	if (legal)
		*list = start + size;
	return legal;
}

bool ceph_monitors_parse(const char *text, char out[CEPH_MONITORS_SIZE])
{
	char all[2 * CEPH_MONITORS_SIZE] = "";
	struct ceph_monitor monitor;
	unsigned count = 0;
	while (ceph_monitor_next(&text, &monitor)) {
		bool bracket = is_ipv6(monitor.host);
		APPEND(all, sizeof all, "%s%s%s%s", count++ > 0 ? "," : "", bracket ? "[" : "",
		       monitor.host, bracket ? "]" : "");
		if (monitor.port != 0)
			APPEND(all, sizeof all, ":%u", monitor.port);
	}
	say(out, CEPH_MONITORS_SIZE, "%s", all);
	return text[strspn(text, SEPARATORS)] == '\0' && count > 0 && count <= CEPH_MONITORS_MAX &&
	       strlen(all) < CEPH_MONITORS_SIZE;
}

/* A monitor listens on both of Ceph's usual ports. */
static bool next_valid_monitor(const char **list, struct ceph_monitor *out)
{
	while (!ceph_monitor_next(list, out)) {
		*list += strspn(*list, SEPARATORS);
		*list += strcspn(*list, SEPARATORS);
		if (**list == '\0')
			return false;
	}
	if (out->port == 3300 || out->port == 6789)
		out->port = 0;
	return true;
}

bool ceph_monitors_overlap(const char *first, const char *second)
{
	struct ceph_monitor a, b;
	while (next_valid_monitor(&first, &a)) {
		for (const char *rest = second; next_valid_monitor(&rest, &b);) {
			if (a.port == b.port && strcmp(a.host, b.host) == 0)
				return true;
		}
	}
	return false;
}

/* ---- errors ---- */

static bool mentions(const char *text, int error)
{
	char forms[2][16];
	say(forms[0], sizeof forms[0], "(%d) ", error);
	say(forms[1], sizeof forms[1], "errno %d]", error);
	return strstr(text, forms[0]) != NULL || strstr(text, forms[1]) != NULL;
}

static bool begins_log_record(const char *text)
{
	for (const char *form = "0000-00-00T00:00:00."; *form != '\0'; form++, text++) {
		if (*form == '0' ? *text < '0' || *text > '9' : *text != *form)
			return false;
	}
	return true;
}

void ceph_without_log(const char *text, char out[CEPH_ERRORS_SIZE])
{
	size_t size = 0;
	while (*text != '\0' && size + 1 < CEPH_ERRORS_SIZE) {
		if (begins_log_record(text)) {
			text += strcspn(text, "\n");
			text += *text == '\n';
		} else {
			out[size++] = *text++;
		}
	}
	out[size] = '\0';
}

/* Only the program's own message counts: its log can mention ENOENT for something else. */
static bool reports_absence(const char *text, const char *phrase)
{
	char own[CEPH_ERRORS_SIZE];
	ceph_without_log(text, own);
	char *line = strstr(own, phrase);
	if (line == NULL)
		return false;
	line[strcspn(line, "\n")] = '\0';
	return mentions(line, ENOENT);
}

/* A monitor without an address and a missing library are reported as ENOENT too. */
int ceph_error_read(const char *text, int code)
{
	static const char *const absences[] = {"error opening image", "failed to remove snapshot",
	                                       "error getting omap", "error removing"};
	if (code == ETIMEDOUT || mentions(text, ETIMEDOUT))
		return ETIMEDOUT;
	if (mentions(text, EDQUOT) || mentions(text, ENOSPC))
		return ENOSPC;
	if (code == EACCES || mentions(text, EACCES) || mentions(text, EPERM) ||
	    strstr(text, "EACCES") != NULL)
		return EACCES;
	if (reports_absence(text, "error opening pool"))
		return ENXIO;
	for (size_t i = 0; i < sizeof absences / sizeof absences[0]; i++) {
		if (reports_absence(text, absences[i]))
			return ENOENT;
	}
	return code == EBUSY ? EBUSY : EIO;
}

bool ceph_reports_missing_key(const char *output)
{
	return strstr(output, "No such key: ") == output;
}

/* ---- access ---- */

json_t *ceph_access_json(const struct ceph_access *access)
{
	return json_pack("{s:s, s:s, s:s}", "monitors", access->monitors, "user", access->user,
	                 "key", access->key);
}

static const char *text_of(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));
	return text != NULL ? text : "";
}

bool ceph_access_read(const json_t *object, struct ceph_access *out)
{
	const char *user = text_of(object, "user"), *key = text_of(object, "key");
	say(out->user, sizeof out->user, "%s", user);
	say(out->key, sizeof out->key, "%s", key);
	return ceph_monitors_parse(text_of(object, "monitors"), out->monitors) &&
	       storage_name_legal(user) && ceph_key_legal(key);
}

/* None of the names can have a character that XML escapes. */
bool ceph_source_xml(const char *source, const struct ceph_access *access,
                     char out[CEPH_SOURCE_XML_SIZE])
{
	struct ceph_image image;
	struct ceph_monitor monitor;
	if (access == NULL || !ceph_image_parse(source, &image) || image.name[0] == '\0')
		return false;
	say(out, CEPH_SOURCE_XML_SIZE, "<source protocol='rbd' name='%s/%s'>", image.pool,
	    image.name);
	for (const char *list = access->monitors; ceph_monitor_next(&list, &monitor);) {
		APPEND(out, CEPH_SOURCE_XML_SIZE, "<host name='%s'", monitor.host);
		if (monitor.port != 0)
			APPEND(out, CEPH_SOURCE_XML_SIZE, " port='%u'", monitor.port);
		APPEND(out, CEPH_SOURCE_XML_SIZE, "/>");
	}
	APPEND(out, CEPH_SOURCE_XML_SIZE,
	       "<auth username='%s'><secret type='ceph' usage='" CEPH_SECRET_PREFIX
	       "%s'/></auth></source>",
	       access->user, image.pool);
	return strlen(out) + 1 < CEPH_SOURCE_XML_SIZE;
}
