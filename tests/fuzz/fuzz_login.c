/*
 * The row and the file of sessions survive decoding and encoding, and give no session extra time.
 * Any text is safe as a TOTP code or secret.
 */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/access/sessions.h"
#include "node/access/totp.h"

static void check_stored(struct bytes in)
{
	static struct web_sessions s;
	static struct session_list row;
	static uint8_t value[SESSION_FILE_MAX];
	const struct now now = {.boot = SECOND, .wall = SECOND};
	session_file_decode(in, &now, 0, &s);
	if (!session_list_decode(in, now.boot, &row))
		row = s.shared;
	sessions_merge(&s, &row, 1);
	sessions_update_row(&s, &row, now.boot, 0);
	sessions_add_to_row(&s, &row, now.boot);
	for (size_t i = 0; i < row.count; i++)
		assert(row.sessions[i].expires <= now.boot + SESSION_LIFE);
	size_t count = s.shared.count, size = session_file_encode(&s, &now, 0, value, sizeof value);
	assert(session_file_decode((struct bytes){value, size}, &now, 0, &s));
	assert(s.shared.count == count);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct totp totp = {0};
	struct code_use use = {0};
	char *text = strndup(size > 0 ? (const char *)data : "", size);
	totp_secret_parse(text, totp.secret);
	enum totp_verdict verdict = totp_check(&totp, text, 1000000 * SECOND, &use);
	assert((verdict == TOTP_RIGHT) == (use.step != 0));
	free(text);
	check_stored((struct bytes){data, size});
	return 0;
}
