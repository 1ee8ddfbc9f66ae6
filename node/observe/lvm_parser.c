#include "node/observe/lvm_parser.h"

#include <assert.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "actions/storage/lvm.h"

struct lvm_parser {
	lvm_parser_done *done;
	void *context;
	int finished_fd;
	struct event *finished;
	bool busy;
	pthread_t thread;
	/* These belong to the thread until it is joined. */
	struct bytes report, warnings;
	struct lvm_seen *seen;
	int status;
};

static void *parse(void *context)
{
	struct lvm_parser *parser = context;
	parser->status = lvm_report_parse(parser->report, parser->warnings, parser->seen, NULL);
	eventfd_write(parser->finished_fd, 1);
	return NULL;
}

static void on_finished(evutil_socket_t fd, short what, void *context)
{
	struct lvm_parser *parser = context;
	eventfd_t count;
	if (eventfd_read(fd, &count) < 0)
		return;
	pthread_join(parser->thread, NULL);
	parser->busy = false;
	parser->done(parser->context, parser->status);
}

bool lvm_parser_start(struct lvm_parser *parser, struct bytes report, struct bytes warnings,
                      struct lvm_seen *out_seen)
{
	sigset_t all, before;
	assert(!parser->busy);
	parser->report = report;
	parser->warnings = warnings;
	parser->seen = out_seen;
	/* The thread inherits this mask, so signals keep going to the event loop. */
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	parser->busy = pthread_create(&parser->thread, NULL, parse, parser) == 0;
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return parser->busy;
}

bool lvm_parser_busy(const struct lvm_parser *parser)
{
	return parser->busy;
}

struct lvm_parser *lvm_parser_create(struct event_base *base, lvm_parser_done *done, void *context)
{
	struct lvm_parser *parser = calloc(1, sizeof *parser);
	if (parser == NULL)
		return NULL;
	parser->done = done;
	parser->context = context;
	parser->finished_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (parser->finished_fd >= 0)
		parser->finished =
		    event_new(base, parser->finished_fd, EV_READ | EV_PERSIST, on_finished, parser);
	if (parser->finished != NULL && event_add(parser->finished, NULL) == 0)
		return parser;
	lvm_parser_destroy(parser);
	return NULL;
}

void lvm_parser_destroy(struct lvm_parser *parser)
{
	if (parser == NULL)
		return;
	if (parser->busy)
		pthread_join(parser->thread, NULL);
	if (parser->finished != NULL)
		event_free(parser->finished);
	if (parser->finished_fd >= 0)
		close(parser->finished_fd);
	free(parser);
}
