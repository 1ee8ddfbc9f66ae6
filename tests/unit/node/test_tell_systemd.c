/* What systemd is told, as it listens: at a path, or at a name without a file. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/tell_systemd.h"

static void told_at(const char *name)
{
	struct sockaddr_un at = {.sun_family = AF_UNIX};
	char heard[32] = "";
	memcpy(at.sun_path, name, strlen(name));
	at.sun_path[0] = name[0] == '@' ? '\0' : name[0];
	int fd = socket(AF_UNIX, SOCK_DGRAM, 0);
	socklen_t length = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + strlen(name));
	assert_int_equal(bind(fd, (struct sockaddr *)&at, length), 0);
	setenv("NOTIFY_SOCKET", name, 1);
	tell_systemd("READY=1");
	assert_int_equal(recv(fd, heard, sizeof heard - 1, MSG_DONTWAIT), 7);
	assert_string_equal(heard, "READY=1");
	close(fd);
}

static void who_listens_is_told(void **state)
{
	char path[64], name[64];
	snprintf(path, sizeof path, "/tmp/essaim-notify-%d", getpid());
	snprintf(name, sizeof name, "@essaim-notify-%d", getpid());
	told_at(path);
	unlink(path);
	told_at(name);
}

/* A name that is too long must not be cut: there may be somebody else. */
static void nobody_else_is_told(void **state)
{
	struct sockaddr_un at = {.sun_family = AF_UNIX};
	char longer[sizeof at.sun_path + 1], heard[8];
	memset(at.sun_path, 'x', sizeof at.sun_path - 1);
	memcpy(at.sun_path, "/tmp/", 5);
	snprintf(longer, sizeof longer, "%sx", at.sun_path);
	unlink(at.sun_path);
	int fd = socket(AF_UNIX, SOCK_DGRAM, 0);
	assert_int_equal(bind(fd, (struct sockaddr *)&at, sizeof at), 0);
	const char *names[] = {"", "/", "relative", "/nobody/listens/here", longer};
	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
		setenv("NOTIFY_SOCKET", names[i], 1);
		tell_systemd("READY=1");
		assert_int_equal(recv(fd, heard, sizeof heard, MSG_DONTWAIT), -1);
	}
	close(fd);
	unlink(at.sun_path);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(who_listens_is_told),
		cmocka_unit_test(nobody_else_is_told),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
