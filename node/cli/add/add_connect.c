#include "node/cli/add/add_inside.h"
#include "node/cli/prepare.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

int add_connect(struct adding *a, struct failure *f)
{
	struct error error;
	int status = remote_open(&a->target, a->in->globals->timeout_ms, &a->remote, &error);
	if (status != 0)
		return add_refuse(f, error.text, status == -ENOENT ? "name an address instead: root@192.0.2.7"
							       : add_ssh_words(a));
	add_say(a, "port %u of %s", remote_target(a->remote)->port, remote_target(a->remote)->host);
	return 0;
}

static int keep_key(struct adding *a)
{
	struct error error;
	if (remote_key_keep(a->remote, &error) != 0)
		add_warn(a, "%s", error.text);
	return 0;
}

static int ask_for_key(struct adding *a, struct failure *f)
{
	fprintf(stderr, "The %s host key of %s is not known here:\n  %s\n", a->key.kind, a->target.host,
		a->key.fingerprint);
	if (a->met == RECORDED_OTHER)
		fprintf(stderr, "As the member '%s', that address had another key:\n  %s\n"
			"The host was reinstalled, or another host answers.\n", a->met_as, a->met_key);
	fprintf(stderr, "Compare it with the output of this command on the host's console:\n"
		"  ssh-keygen -lf /etc/ssh/ssh_host_%s_key.pub\n"
		"Type 'yes' to go on: ",
		strstr(a->key.kind, "rsa") != NULL ? "rsa" : strstr(a->key.kind, "ecdsa") != NULL ? "ecdsa"
		: "ed25519");
	fflush(stderr);
	if (!prepare_typed("yes"))
		return failure_set(f, CODE_FAILED, "", "the host key was not confirmed");
	add_say(a, "%s (%s), confirmed", a->key.fingerprint, a->key.kind);
	return keep_key(a);
}

static int key_changed(const struct adding *a, struct failure *f)
{
	char why[400];
	snprintf(why, sizeof why, "it presents %s (%s), but its known key is %s: another host answers, or "
		 "it was reinstalled", a->key.fingerprint, a->key.kind, a->key.other);
	failure_set(f, CODE_FAILED, "the host key has changed", why);
	const struct target *known_as = remote_target(a->remote);
	if (known_as->port == SSH_PORT)
		failure_hint(f, "ssh-keygen -R %s   # only if its console shows the new key", known_as->host);
	else
		failure_hint(f, "ssh-keygen -R '[%s]:%u'   # only if its console shows the new key",
			     known_as->host, known_as->port);
	return CODE_FAILED;
}

int add_host_key(struct adding *a, struct failure *f)
{
	struct error error;
	char why[400];
	if (remote_key(a->remote, &a->key, &error) != 0)
		return add_refuse(f, error.text, add_ssh_words(a));
	if (a->key.revoked_in != NULL) {
		snprintf(why, sizeof why, "its key %s, or the authority that signed it, is marked @revoked in %.200s",
			 a->key.fingerprint, a->key.revoked_in);
		return add_refuse(f, why, "generate a new host key on that host");
	}
	if (a->key.has_authority && a->key.recorded != RECORDED_SAME && a->given_key == NULL)
		add_warn(a, "no valid certificate of its @cert-authority was found (the check needs openssh-client and no proxy)");
	a->met = RECORDED_NOTHING;
	if (a->given_key == NULL && a->key.recorded == RECORDED_NOTHING)
		add_ask_members(a);
	/* Another key than a member's is no reason to refuse: whoever lost its disk comes back with a new one. */
	enum recorded recorded = a->met == RECORDED_SAME ? RECORDED_SAME : a->key.recorded;
	switch (trust_decide(a->key.fingerprint, a->given_key, recorded, a->somebody_there)) {
	case TRUST_GIVEN:
		add_say(a, "%s (%s), matches --host-key", a->key.fingerprint, a->key.kind);
		return a->key.recorded == RECORDED_NOTHING ? keep_key(a) : 0;
	case TRUST_RECORDED:
		if (a->met == RECORDED_SAME) {
			add_say(a, "%s (%s), the one that '%s' had", a->key.fingerprint, a->key.kind, a->met_as);
			return keep_key(a);
		}
		add_say(a, "%s (%s), %s", a->key.fingerprint, a->key.kind, a->key.certified ? "certified" : "known");
		return 0;
	case TRUST_ASK:
		return ask_for_key(a, f);
	case REFUSE_CHANGED:
		return key_changed(a, f);
	case REFUSE_NOT_GIVEN:
		snprintf(why, sizeof why, "it presents %s (%s), but --host-key is %s", a->key.fingerprint,
			 a->key.kind, a->given_key);
		return add_refuse(f, why, "ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub   # at its console");
	case REFUSE_NOBODY:
		break;
	}
	size_t used = (size_t)snprintf(why, sizeof why, "it presents %s (%s), which is not known here, and there "
				       "is no terminal to confirm it", a->key.fingerprint, a->key.kind);
	if (a->met == RECORDED_OTHER)
		snprintf(why + used, sizeof why - used, "; as the member '%s', that address had %s", a->met_as,
			 a->met_key);
	add_refuse(f, why, "");
	failure_hint(f, "once compared: --host-key %s", a->key.fingerprint);
	return CODE_FAILED;
}

int add_log_in(struct adding *a, struct failure *f)
{
	struct error error;
	char how[64];
	int status = remote_login(a->remote, a->identity, a->somebody_there, how, &error);
	if (status != 0) {
		add_refuse(f, error.text, "");
		failure_hint(f, "ssh-copy-id -p %u %s@%s   # or --identity FILE", remote_target(a->remote)->port,
			     a->target.user, a->target.host);
		return CODE_FAILED;
	}
	add_say(a, "as %s, by %s", a->target.user, how);
	return 0;
}
