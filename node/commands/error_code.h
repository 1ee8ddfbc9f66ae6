/*
 * error_code.h: the stable names of errors, with their exit codes and HTTP statuses.
 *
 * Programs compare these names, so a row never changes. docs/openapi.yaml lists them too.
 */
#ifndef ESSAIM_ERROR_CODE_H
#define ESSAIM_ERROR_CODE_H

#include <string.h>

#include "proto/cause.h"

/* The first four have the value of their exit code, and stand for any error without a row of its
 * own. */
enum error_code {
	ERROR_FAILED = 1,
	ERROR_INVALID_REQUEST,
	ERROR_NO_MASTER,
	ERROR_OUTCOME_UNKNOWN,
	ERROR_TOO_LARGE,
	ERROR_ROUTE_NOT_FOUND,
	ERROR_METHOD_NOT_ALLOWED,
	ERROR_PERMISSION_DENIED,
	ERROR_DAEMON_UNAVAILABLE,
	ERROR_NOT_MEMBER,
	ERROR_UPGRADE_REQUIRED,
	ERROR_LIMIT_REACHED,
	ERROR_LEDGER_FULL,
	ERROR_NODE_NOT_FOUND,
	ERROR_KEY_NOT_FOUND,
	ERROR_VERSION_MISMATCH,
	ERROR_HISTORY_LOST,
	ERROR_TOO_SLOW,
	ERROR_LOCK_HELD,
	ERROR_LOCK_LOST,
	ERROR_CHECK_FAILED,
	ERROR_VM_NOT_FOUND,
	ERROR_STORAGE_NOT_FOUND,
	ERROR_VOLUME_NOT_FOUND,
	ERROR_OPERATION_NOT_FOUND,
	ERROR_JOB_NOT_FOUND,
	ERROR_NOT_FOUND,
	ERROR_ALREADY_EXISTS,
	ERROR_OPERATION_CONFLICT,
	ERROR_STATE_CONFLICT,
	ERROR_NO_SPACE,
	ERROR_NODE_UNREACHABLE,
	ERROR_PRECONDITION_FAILED,
	ERROR_UNAUTHENTICATED,
	ERROR_CONSOLE_IN_USE,
	ERROR_LENGTH_REQUIRED,
	ERROR_CODES
};

struct error_code_info {
	const char *name;
	int exit_code, http_status;
};

static inline struct error_code_info error_code_info(enum error_code code)
{
	static const struct error_code_info table[ERROR_CODES] = {
	    [ERROR_FAILED] = {"failed", 1, 422},
	    [ERROR_INVALID_REQUEST] = {"invalid_request", 2, 400},
	    [ERROR_NO_MASTER] = {"no_master", 3, 503},
	    [ERROR_OUTCOME_UNKNOWN] = {"outcome_unknown", 4, 504},
	    [ERROR_TOO_LARGE] = {"too_large", 2, 413},
	    [ERROR_ROUTE_NOT_FOUND] = {"route_not_found", 2, 404},
	    [ERROR_METHOD_NOT_ALLOWED] = {"method_not_allowed", 2, 405},
	    [ERROR_PERMISSION_DENIED] = {"permission_denied", 1, 403},
	    [ERROR_DAEMON_UNAVAILABLE] = {"daemon_unavailable", 1, 503},
	    [ERROR_NOT_MEMBER] = {"not_member", 1, 409},
	    [ERROR_UPGRADE_REQUIRED] = {"upgrade_required", 1, 409},
	    [ERROR_LIMIT_REACHED] = {"limit_reached", 1, 429},
	    [ERROR_LEDGER_FULL] = {"ledger_full", 1, 507},
	    [ERROR_NODE_NOT_FOUND] = {"node_not_found", 1, 404},
	    [ERROR_KEY_NOT_FOUND] = {"key_not_found", 1, 404},
	    [ERROR_VERSION_MISMATCH] = {"version_mismatch", 1, 409},
	    [ERROR_HISTORY_LOST] = {"history_lost", 1, 410},
	    [ERROR_TOO_SLOW] = {"too_slow", 1, 410},
	    [ERROR_LOCK_HELD] = {"lock_held", 1, 409},
	    [ERROR_LOCK_LOST] = {"lock_lost", 1, 410},
	    [ERROR_CHECK_FAILED] = {"check_failed", 1, 409},
	    [ERROR_VM_NOT_FOUND] = {"vm_not_found", 1, 404},
	    [ERROR_STORAGE_NOT_FOUND] = {"storage_not_found", 1, 404},
	    [ERROR_VOLUME_NOT_FOUND] = {"volume_not_found", 1, 404},
	    [ERROR_OPERATION_NOT_FOUND] = {"operation_not_found", 1, 404},
	    [ERROR_JOB_NOT_FOUND] = {"job_not_found", 1, 404},
	    [ERROR_NOT_FOUND] = {"not_found", 1, 404},
	    [ERROR_ALREADY_EXISTS] = {"already_exists", 1, 409},
	    [ERROR_OPERATION_CONFLICT] = {"operation_conflict", 1, 409},
	    [ERROR_STATE_CONFLICT] = {"state_conflict", 1, 409},
	    [ERROR_NO_SPACE] = {"no_space", 1, 507},
	    [ERROR_NODE_UNREACHABLE] = {"node_unreachable", 1, 503},
	    [ERROR_PRECONDITION_FAILED] = {"precondition_failed", 1, 412},
	    [ERROR_UNAUTHENTICATED] = {"unauthenticated", 1, 401},
	    [ERROR_CONSOLE_IN_USE] = {"console_in_use", 1, 409},
	    [ERROR_LENGTH_REQUIRED] = {"length_required", 2, 411},
	};
	return table[code >= ERROR_FAILED && code < ERROR_CODES ? code : ERROR_FAILED];
}

/* ERROR_FAILED for a name that is unknown or NULL. */
static inline enum error_code error_code_named(const char *name)
{
	for (enum error_code code = ERROR_FAILED; name != NULL && code < ERROR_CODES; code++) {
		if (strcmp(error_code_info(code).name, name) == 0)
			return code;
	}
	return ERROR_FAILED;
}

/* `otherwise` is the result for CAUSE_OTHER. */
static inline const char *cause_name(enum refusal_cause cause, const char *otherwise)
{
#define CAUSE_NAME(constant, name) name,
	static const char *const names[] = {CAUSE_TABLE(CAUSE_NAME)};
	return cause == CAUSE_OTHER ? otherwise : names[cause];
}

static inline enum error_code error_code_of(enum refusal_cause cause)
{
	return error_code_named(cause_name(cause, NULL));
}

#endif
