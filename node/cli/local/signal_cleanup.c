#include "node/cli/local/signal_cleanup.h"

#include <errno.h>
#include <signal.h>
#include <stddef.h>

static const int ending[] = {SIGINT, SIGTERM, SIGHUP};
static void (*current)(void);
static sigset_t mask_before;

static void clean_and_end(int number)
{
	if (current != NULL)
		current();
	signal(number, SIG_DFL);
	raise(number);
}

void signal_cleanup_hold(void)
{
	sigset_t held;
	sigemptyset(&held);
	for (size_t i = 0; i < sizeof ending / sizeof *ending; i++)
		sigaddset(&held, ending[i]);
	sigprocmask(SIG_BLOCK, &held, &mask_before);
}

void signal_cleanup_set(void (*cleanup)(void))
{
	int error = errno;
	current = cleanup;
	for (size_t i = 0; i < sizeof ending / sizeof *ending; i++) {
		struct sigaction present;
		if (sigaction(ending[i], NULL, &present) == 0 && present.sa_handler != SIG_IGN)
			signal(ending[i], clean_and_end);
	}
	sigprocmask(SIG_SETMASK, &mask_before, NULL);
	errno = error;
}
