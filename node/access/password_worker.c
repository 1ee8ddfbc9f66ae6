#include "node/access/password_worker.h"

#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "node/control/control_client.h"
#include "node/random_bytes.h"
#include "proto/crypto/seal.h"

#define WAITING_MAX 16

struct job {
	uint64_t client;
	password_hashed *done;
	char password[PASSWORD_MAX + 1];
	struct password_hash terms;
	bool succeeded;
};

/* While `busy`, the thread owns the first job. */
struct password_worker {
	struct body *body;
	int fd;
	struct event *finished;
	pthread_t thread;
	bool busy, threaded;
	size_t first, count;
	struct job jobs[WAITING_MAX];
};

static void *run(void *context)
{
	struct password_worker *w = context;
	struct job *job = &w->jobs[w->first];
	struct hash hash;
	job->succeeded = password_derive(job->password, &job->terms, &hash);
	if (job->succeeded)
		job->terms.hash = hash;
	eventfd_write(w->fd, 1);
	return NULL;
}

/* Signals are for the event loop. A job without a thread counts as failed. */
static void start_next(struct password_worker *w)
{
	sigset_t all, before;
	if (w->busy || w->count == 0)
		return;
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	w->busy = true;
	w->threaded = pthread_create(&w->thread, NULL, run, w) == 0;
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	if (!w->threaded)
		eventfd_write(w->fd, 1);
}

static void on_finished(evutil_socket_t fd, short what, void *context)
{
	struct password_worker *w = context;
	eventfd_t count;
	if (eventfd_read(fd, &count) < 0)
		return;
	if (w->threaded)
		pthread_join(w->thread, NULL);
	struct job *first = &w->jobs[w->first];
	bytes_wipe(first->password, sizeof first->password);
	struct job job = *first;
	w->busy = w->threaded = false;
	w->first = (w->first + 1) % WAITING_MAX;
	w->count--;
	start_next(w);
	struct client *client = control_client(w->body->control, job.client);
	if (client != NULL && job.succeeded)
		job.done(client, &job.terms);
	else if (client != NULL)
		client_refuse(client, ERROR_FAILED, NULL, "cannot hash the password",
		              "the daemon is out of memory");
}

void password_worker_hash(struct password_worker *w, struct client *client, const char *password,
                          const struct password_hash *terms, password_hashed *done)
{
	if (w->count == WAITING_MAX) {
		client_refuse(client, ERROR_LIMIT_REACHED, NULL,
		              "the daemon is busy and did nothing",
		              "%d passwords are waiting to be checked; try again", WAITING_MAX);
		return;
	}
	struct job *job = &w->jobs[(w->first + w->count++) % WAITING_MAX];
	*job =
	    (struct job){.client = client->id,
	                 .done = done,
	                 .terms = {.passes = PASSWORD_PASSES, .memory_kib = PASSWORD_MEMORY_KIB}};
	if (terms != NULL)
		job->terms = *terms;
	else
		random_bytes(job->terms.salt, sizeof job->terms.salt);
	snprintf(job->password, sizeof job->password, "%s", password);
	start_next(w);
}

struct password_worker *password_worker_create(struct body *body)
{
	struct password_worker *w = calloc(1, sizeof *w);
	if (w == NULL)
		return NULL;
	w->body = body;
	w->fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
	if (w->fd >= 0)
		w->finished = event_new(body->base, w->fd, EV_READ | EV_PERSIST, on_finished, w);
	if (w->finished != NULL && event_add(w->finished, NULL) == 0)
		return w;
	password_worker_destroy(w);
	return NULL;
}

void password_worker_destroy(struct password_worker *w)
{
	if (w == NULL)
		return;
	if (w->threaded)
		pthread_join(w->thread, NULL);
	if (w->finished != NULL)
		event_free(w->finished);
	if (w->fd >= 0)
		close(w->fd);
	bytes_wipe(w, sizeof *w);
	free(w);
}
