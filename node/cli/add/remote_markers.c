/*
 * remote_markers.c: the @revoked and @cert-authority lines of known_hosts, which libssh skips.
 */
#include "node/cli/add/remote_inside.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "node/cli/add/host_certificate.h"
#include "proto/text/shell.h"

#define BLANKS " \t\r\n"
#define TEXT_SIZE 32768 /* Holds one certificate of each key type, or the listing of one. */

struct marked_key {
	char *patterns;
	const char *type, *base64;
};

/* libssh knows wildcards and hashed names. A NULL fingerprint matches every key. */
static bool pattern_matches(const char *pattern, const struct marked_key *key, const char *place,
                            const char *fingerprint)
{
	struct ssh_knownhosts_entry *entry = NULL;
	char line[TEXT_SIZE], found[FINGERPRINT_SIZE];
	snprintf(line, sizeof line, "%s %s %s", pattern, key->type, key->base64);
	bool matches = ssh_known_hosts_parse_line(place, line, &entry) == SSH_OK && entry != NULL &&
	               remote_fingerprint(entry->publickey, found) == 0 &&
	               (fingerprint == NULL || strcmp(found, fingerprint) == 0);
	ssh_knownhosts_entry_free(entry);
	return matches;
}

/* As in ssh, a line without a port applies to every port, and a negated pattern wins. */
static bool key_matches(const struct marked_key *key, const struct target *target,
                        const char *fingerprint)
{
	char with_port[TARGET_HOST_SIZE + 16], *rest = NULL;
	bool matches = false;
	snprintf(with_port, sizeof with_port, "[%s]:%u", target->host, target->port);
	for (const char *pattern = strtok_r(key->patterns, ",", &rest); pattern != NULL;
	     pattern = strtok_r(NULL, ",", &rest)) {
		bool negated = pattern[0] == '!';
		if (!pattern_matches(pattern + negated, key, target->host, fingerprint) &&
		    !pattern_matches(pattern + negated, key, with_port, fingerprint))
			continue;
		if (negated)
			return false;
		matches = true;
	}
	return matches;
}

static bool file_marks(const char *path, const struct target *target, const char *marker,
                       const char *fingerprint)
{
	FILE *in = fopen(path, "re");
	char *line = NULL, *rest = NULL;
	size_t room = 0;
	bool found = false;
	if (in == NULL)
		return false;
	while (!found && getline(&line, &room, in) > 0) {
		const char *first = strtok_r(line, BLANKS, &rest);
		if (first == NULL || strcmp(first, marker) != 0)
			continue;
		struct marked_key key = {.patterns = strtok_r(NULL, BLANKS, &rest)};
		key.type = strtok_r(NULL, BLANKS, &rest);
		key.base64 = strtok_r(NULL, BLANKS, &rest);
		found = key.base64 != NULL && key_matches(&key, target, fingerprint);
	}
	free(line);
	fclose(in);
	return found;
}

/* Returns the file that has this marker for the key, or NULL. */
static const char *marked(const struct remote *r, const char *marker, const char *fingerprint)
{
	for (size_t i = 0; i < KNOWN_HOSTS_FILES; i++) {
		if (file_marks(r->known_hosts[i], &r->target, marker, fingerprint))
			return r->known_hosts[i];
	}
	return NULL;
}

static bool read_output(const char *command, char out[TEXT_SIZE])
{
	/* NOLINTNEXTLINE(bugprone-command-processor): every argument is quoted. */
	FILE *in = popen(command, "re");
	if (in == NULL)
		return false;
	out[fread(out, 1, TEXT_SIZE - 1, in)] = '\0';
	return pclose(in) == 0;
}

static bool certifies(const struct remote *r, const char *line, const char *fingerprint,
                      struct host_certificate *out)
{
	char word[TEXT_SIZE], command[TEXT_SIZE + 80], listing[TEXT_SIZE], now[32];
	time_t seconds = time(NULL);
	struct tm utc;
	strftime(now, sizeof now, "%Y-%m-%dT%H:%M:%S", gmtime_r(&seconds, &utc));
	snprintf(command, sizeof command,
	         "printf '%%s\\n' %s | TZ=UTC0 ssh-keygen -L -f - 2>/dev/null",
	         shell_word(line, word, sizeof word));
	return read_output(command, listing) &&
	       host_certificate_read(listing, r->target.host, now, out) &&
	       strcmp(out->key, fingerprint) == 0;
}

/*
 * Certificates come over a second connection. That needs no trust: one counts only if it names the
 * key that the host proved to own on the first.
 */
static void check_certificates(const struct remote *r, struct remote_key *key)
{
	char command[SHELL_WORD_SIZE + 80], lines[TEXT_SIZE], *rest = NULL;
	struct host_certificate certificate;
	snprintf(command, sizeof command, "ssh-keyscan -c -T %d -p %u -- %s 2>/dev/null",
	         r->limit_ms / 1000, r->target.port, SHELL_WORD(r->target.host));
	if (!read_output(command, lines))
		return;
	for (const char *line = strtok_r(lines, "\n", &rest); line != NULL;
	     line = strtok_r(NULL, "\n", &rest)) {
		if (!certifies(r, line, key->fingerprint, &certificate))
			continue;
		key->revoked_in = marked(r, "@revoked", certificate.authority);
		key->certified = marked(r, "@cert-authority", certificate.authority) != NULL;
		return;
	}
}

void remote_check_markers(const struct remote *r, struct remote_key *key)
{
	key->revoked_in = marked(r, "@revoked", key->fingerprint);
	key->has_authority = marked(r, "@cert-authority", NULL) != NULL;
	if (key->revoked_in == NULL && key->has_authority && !r->proxied)
		check_certificates(r, key);
}
