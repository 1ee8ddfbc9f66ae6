/* The time limit of a client of the control socket, on a clock that the test sets. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <event2/event.h>
#include <time.h>

#include "node/body.h"
#include "node/control/control_client.h"

static time_t now_seconds = 1;

/* Replaces the C library's function, also for libevent. */
int clock_gettime(clockid_t clock_id, struct timespec *tp)
{
	*tp = (struct timespec){.tv_sec = now_seconds};
	return 0;
}

static void answer_slowly(evutil_socket_t fd, short what, void *client)
{
	now_seconds += 60;
	client_limit(client, 5 * SECOND);
}

static void note_expiry(evutil_socket_t fd, short what, void *expired)
{
	*(bool *)expired = true;
}

static void a_limit_starts_when_it_is_set(void **state)
{
	static struct body body;
	bool expired = false;
	body.base = event_base_new();
	struct client client = {.body = &body,
	                        .limit = evtimer_new(body.base, note_expiry, &expired)};
	event_base_once(body.base, -1, EV_TIMEOUT, answer_slowly, &client, NULL);
	for (int elapsed = 0; elapsed <= 5; elapsed++, now_seconds++) {
		event_base_loop(body.base, EVLOOP_NONBLOCK);
		assert_int_equal(expired, elapsed == 5);
	}
	event_free(client.limit);
	event_base_free(body.base);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_limit_starts_when_it_is_set),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
