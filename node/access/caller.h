/*
 * caller.h: who a request with a credential is from.
 */
#ifndef ESSAIM_CALLER_H
#define ESSAIM_CALLER_H

#include "node/access/accounts.h"
#include "node/commands/commands.h"

struct caller {
	enum access_role role; /* ACCESS_UNSET: the credential is missing or invalid */
	char tag[ACCOUNT_TAG_MAX + 1];
	char who[WHO_MAX_SIZE + 1]; /* for the audit log */
	struct account_id account;  /* none for a link that a local administrator made */
	uint64_t session;           /* 0: an API token */
	bool read_only;             /* Its TOTP code was checked without a master. */
	/* This node does not know the session with this secret, but the master may. */
	bool unconfirmed;
	struct hash secret;
};

#endif
