/*
 * remote_config.c: applies ~/.ssh/config and /etc/ssh/ssh_config. The command line overrides both.
 */
#include "node/cli/add/remote_inside.h"

#include <ctype.h>
#include <errno.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* Uses HOME, like everything else the user starts; libssh would ask the password file. */
static void find_folder(char *out, size_t size)
{
	const char *home = getenv("HOME");
	const struct passwd *self = home != NULL && *home == '/' ? NULL : getpwuid(getuid());
	snprintf(out, size, "%s/.ssh", self != NULL ? self->pw_dir : home != NULL ? home : "");
}

/* `user` may be NULL. It is set first because "Match user" depends on it. */
static bool read_files(ssh_session session, const char *user, const char *host)
{
	char folder[REMOTE_PATH_SIZE];
	find_folder(folder, sizeof folder);
	bool read = ssh_options_set(session, SSH_OPTIONS_SSH_DIR, folder) == 0 &&
	            ssh_options_set(session, SSH_OPTIONS_HOST, host) == 0 &&
	            (user == NULL || ssh_options_set(session, SSH_OPTIONS_USER, user) == 0) &&
	            ssh_options_parse_config(session, NULL) == 0;
	ssh_set_log_level(SSH_LOG_NOLOG);
	return read;
}

bool remote_option(ssh_session session, enum ssh_options_e option, char *out, size_t size)
{
	char *value = NULL;
	if (ssh_options_get(session, option, &value) != SSH_OK)
		return false;
	snprintf(out, size, "%s", value);
	ssh_string_free_char(value);
	return true;
}

bool remote_configured_user(const char *host, char *out, size_t size)
{
	ssh_session session = ssh_new();
	bool found = session != NULL && read_files(session, NULL, host) &&
	             remote_option(session, SSH_OPTIONS_USER, out, size);
	ssh_free(session);
	return found;
}

int remote_configure(struct remote *r, struct error *error)
{
	const long seconds = (r->limit_ms + 999) / 1000;
	const int strict = 1;
	struct target *target = &r->target;
	ssh_session s = r->session;
	char proxy[REMOTE_PATH_SIZE];
	if (!read_files(s, target->user, target->host) ||
	    (target->port_given && ssh_options_set(s, SSH_OPTIONS_PORT, &target->port) != 0) ||
	    ssh_options_set(s, SSH_OPTIONS_USER, target->user) != 0 ||
	    ssh_options_set(s, SSH_OPTIONS_TIMEOUT, &seconds) != 0 ||
	    ssh_options_set(s, SSH_OPTIONS_STRICTHOSTKEYCHECK, &strict) != 0)
		return error_set(error, -EINVAL,
		                 "libssh rejects the target or ~/.ssh/config: %.150s",
		                 ssh_get_error(s));
	remote_option(s, SSH_OPTIONS_HOST, target->host, sizeof target->host);
	ssh_options_get_port(s, &target->port);
	/* known_hosts and certificates have names in lower case; an IPv6 zone keeps its case. */
	for (char *c = target->host; *c != '\0' && *c != '%'; c++)
		*c = (char)tolower((unsigned char)*c);
	r->proxied = remote_option(s, SSH_OPTIONS_PROXYCOMMAND, proxy, sizeof proxy);
	return 0;
}
