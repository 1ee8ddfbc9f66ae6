/*
 * remote_inside.h: what remote*.c share.
 */
#ifndef ESSAIM_CLI_REMOTE_INSIDE_H
#define ESSAIM_CLI_REMOTE_INSIDE_H

#include <libssh/callbacks.h>
#include <libssh/libssh.h>

#include "node/cli/add/remote.h"

#define REMOTE_PATH_SIZE 4096
#define KNOWN_HOSTS_FILES 2 /* the user's and the system's */

struct remote {
	ssh_session session;
	struct ssh_callbacks_struct callbacks; /* libssh keeps a pointer to it */
	struct target target;
	char known_hosts[KNOWN_HOSTS_FILES][REMOTE_PATH_SIZE];
	bool proxied; /* by ProxyJump or ProxyCommand */
	int limit_ms;
};

/* Applies the ssh configuration to the session and the target. 0, or -errno with a sentence. */
int remote_configure(struct remote *r, struct error *error);
/* Copies a text option of the session. False: it is not set. */
bool remote_option(ssh_session session, enum ssh_options_e option, char *out, size_t size);
int remote_fingerprint(ssh_key key, char out[FINGERPRINT_SIZE]);
/* Fills in what the @revoked and @cert-authority lines say about key->fingerprint. */
void remote_check_markers(const struct remote *r, struct remote_key *key);

/* A connected socket, or -errno with a sentence. */
int remote_dial(const struct target *target, int limit_ms, struct error *error);

/* Asks on the terminal, without an echo. False: nothing was typed. */
bool remote_ask_secret(const char *prompt, char *out, size_t size);

#endif
