#include "node/upkeep/auto_join.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/body_clock.h"
#include "node/control/control_client.h"
#include "node/net/host_lookup.h"
#include "node/net/resolve_child.h"
#include "node/random_bytes.h"
#include "node/store/data_folder.h"
#include "proto/crypto/token.h"
#include "proto/text/text.h"

#define RETRY_STEP (250 * MILLISECOND) /* The wait grows by this with each failure. */
#define RETRY_MAX (10 * SECOND)
#define YIELD (60 * SECOND)

struct auto_join {
	struct body *body;
	struct event *timer;
	struct resolver *resolver;
	uint32_t failures;
	uint32_t hosts_done; /* in this attempt */
	uint16_t port;       /* of the host that is being looked up */
	struct host_addresses addresses;
	struct input input;
	bool joining, yields, key_kept;
	struct error problem;
};

static void continue_in(struct auto_join *j, duration wait)
{
	struct timeval after;
	duration_timeval(wait, &after);
	event_add(j->timer, &after);
}

static void fail(struct auto_join *j, const struct error *why)
{
	if (strcmp(why->text, j->problem.text) != 0)
		journal_say(LEVEL_warning, "cannot join yet, and will keep trying: %s", why->text);
	j->problem = *why;
	duration wait = ++j->failures * RETRY_STEP;
	if (wait > RETRY_MAX)
		wait = RETRY_MAX;
	/* Nodes that boot together must not stay in step. */
	continue_in(j,
	            j->yields ? YIELD : wait - (duration)(random_number() % (uint64_t)(wait / 2)));
	j->hosts_done = j->addresses.count = 0;
	j->yields = false;
}

static int read_token(struct auto_join *j, struct error *error)
{
	const char *path = j->body->config.token_file;
	char text[4 * TOKEN_TEXT_MAX] = "";
	struct token token = {0};
	struct error why;
	int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	int status = fd < 0 || read(fd, text, sizeof text - 1) < 0
	                 ? error_set(&why, -EIO, "%s", strerror(errno))
	                 : 0;
	if (fd >= 0)
		close(fd);
	if (status == 0)
		status = token_parse(text, &token, &why);
	bytes_wipe(text, sizeof text);
	if (status < 0)
		return error_set(error, status, "cannot read token_file '%s': %s", path, why.text);
	j->input.join.token = token.id;
	j->input.join.cluster = token.cluster;
	token_hash(&token, &j->input.join.token_hash);
	bytes_wipe(&token, sizeof token);
	return 0;
}

/* One file for all nodes names this node too. */
static void add_address(struct auto_join *j, const struct address *address)
{
	const struct addresses *own = &j->body->config.advertise;
	for (uint32_t i = 0; i < own->count; i++) {
		if (address_equal(&own->list[i], address))
			return;
	}
	if (j->addresses.count < HOST_ADDRESSES_MAX)
		j->addresses.list[j->addresses.count++] = *address;
}

static void on_resolved(void *context, const struct resolved *resolved)
{
	struct auto_join *j = context;
	for (uint32_t i = 0; i < resolved->count; i++) {
		struct address address = resolved->list[(i + j->failures) % resolved->count];
		address.port = j->port;
		add_address(j, &address);
	}
	continue_in(j, 0);
}

/* Returns false while a lookup is under way. */
static bool collect_addresses(struct auto_join *j)
{
	const struct join_hosts *hosts = &j->body->config.join;
	while (j->hosts_done < hosts->count) {
		const char *host = hosts->list[(j->hosts_done++ + j->failures) % hosts->count];
		char name[JOIN_HOST_SIZE];
		struct address address;
		if (address_parse(host, &address, NULL) == 0)
			add_address(j, &address);
		else if (join_host_split(host, name, &j->port) && !resolver_busy(j->resolver) &&
		         resolver_start(j->resolver, name, on_resolved, j))
			return false;
	}
	return true;
}

static int begin_join(struct auto_join *j, struct error *error)
{
	struct body *body = j->body;
	if (j->addresses.count == 0)
		return error_set(error, -ENOENT,
		                 "no host of 'join' resolves to the address of another node");
	if (!j->key_kept && node_seed_keep(body->config.data, error) < 0)
		return -EIO;
	j->key_kept = j->joining = body->control->forming = true;
	body->control->forming_client = 0;
	j->input.kind = INPUT_JOIN;
	j->input.join.name = body->config.name;
	j->input.join.role = body->config.witness ? ROLE_WITNESS : ROLE_NODE;
	j->input.join.addresses = j->addresses.list;
	j->input.join.address_count = j->addresses.count;
	body_step(body, &j->input);
	return 0;
}

static void on_timer(evutil_socket_t none, short what, void *context)
{
	struct auto_join *j = context;
	struct status_view status;
	struct error error;
	struct now now;
	body_clock_read(&now);
	gossip_status(j->body->gossip, &now, &status);
	if (j->body->control->forming) /* A manual command is under way, and may fail. */
		continue_in(j, SECOND);
	else if (status.standing == STANDING_BLANK &&
	         (read_token(j, &error) < 0 || (collect_addresses(j) && begin_join(j, &error) < 0)))
		fail(j, &error);
}

void auto_join_outcome(struct auto_join *j, bool done, struct bytes text)
{
	struct error why;
	if (done) {
		j->problem.text[0] = '\0';
	} else if (j->joining) {
		error_set(&why, 0, "%.*s", (int)text.size, (const char *)text.data);
		fail(j, &why);
	}
	j->joining = false;
}

bool auto_join_yield(struct auto_join *j)
{
	j->yields = j->joining;
	return j->joining;
}

const char *auto_join_problem(const struct auto_join *j)
{
	return j->problem.text[0] != '\0' ? j->problem.text : NULL;
}

struct auto_join *auto_join_create(struct body *body)
{
	struct auto_join *j = calloc(1, sizeof *j);
	if (j == NULL || body->config.join.count == 0)
		return j;
	j->body = body;
	j->timer = evtimer_new(body->base, on_timer, j);
	j->resolver = resolver_create(body->base);
	if (j->timer == NULL || j->resolver == NULL) {
		auto_join_destroy(j);
		return NULL;
	}
	continue_in(j, 0);
	return j;
}

void auto_join_destroy(struct auto_join *j)
{
	if (j != NULL && j->timer != NULL)
		event_free(j->timer);
	if (j != NULL && j->resolver != NULL)
		resolver_destroy(j->resolver);
	free(j);
}
