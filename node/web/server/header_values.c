#include "node/web/server/header_values.h"

#include <string.h>
#include <strings.h>

#include "proto/text/value.h"

#define HTTPS_PORT 443
#define CREDENTIAL_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._@-"

/* One of `enders`, or the end of the text, must follow the credential. */
static bool copy_credential(const char *text, const char *enders, char *out, size_t size)
{
	size_t length = strspn(text, CREDENTIAL_CHARACTERS);
	if (length == 0 || length >= size || strchr(enders, text[length]) == NULL)
		return false;
	memcpy(out, text, length);
	out[length] = '\0';
	return true;
}

const char *request_target(const char *target)
{
	static const char scheme[] = "https://";
	for (const char *at = target; *at != '\0'; at++) {
		if ((unsigned char)*at <= ' ' || *at == '\x7f')
			return NULL;
	}
	if (strncasecmp(target, scheme, strlen(scheme)) == 0)
		target += strlen(scheme) + strcspn(target + strlen(scheme), "/?");
	return target[0] == '/' ? target : NULL;
}

bool has_token(const char *list, const char *token)
{
	while (*list != '\0') {
		size_t size = strcspn(list, ", \t");
		if (size == strlen(token) && strncasecmp(list, token, size) == 0)
			return true;
		list += size > 0 ? size : 1;
	}
	return false;
}

int host_port(const char *host)
{
	const char *colon = strrchr(host, ':');
	uint64_t port;
	return colon != NULL && decimal_parse(colon + 1, UINT16_MAX, &port) ? (int)port
	                                                                    : HTTPS_PORT;
}

bool bearer_token(const char *authorization, char *out, size_t size)
{
	static const char scheme[] = "Bearer ";
	if (strncasecmp(authorization, scheme, strlen(scheme)) != 0)
		return false;
	const char *token = authorization + strlen(scheme);
	if (!copy_credential(token + strspn(token, " "), " ", out, size))
		out[0] = '\0';
	return true;
}

bool cookie_value(const char *cookies, const char *name, char *out, size_t size)
{
	size_t length = strlen(name);
	for (const char *at = cookies; *at != '\0'; at += strcspn(at, ";")) {
		at += strspn(at, "; ");
		if (strncmp(at, name, length) == 0 && at[length] == '=' &&
		    copy_credential(at + length + 1, "; ", out, size))
			return true;
	}
	return false;
}

static size_t without_default_port(const char *host)
{
	size_t length = strlen(host), port = strlen(":443");
	return length > port && strcmp(host + length - port, ":443") == 0 ? length - port : length;
}

bool origin_is_host(const char *origin, const char *host)
{
	static const char scheme[] = "https://";
	size_t length = without_default_port(host);
	return length > 0 && strncmp(origin, scheme, strlen(scheme)) == 0 &&
	       without_default_port(origin + strlen(scheme)) == length &&
	       strncasecmp(origin + strlen(scheme), host, length) == 0;
}
