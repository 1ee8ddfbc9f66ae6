#include "node/body.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "node/body_clock.h"
#include "node/control/control.h"
#include "node/events/cluster_events.h"
#include "node/events/kv_watch.h"
#include "node/store/data_folder.h"
#include "node/runner/engine_body.h"
#include "node/runner/engine_runner.h"
#include "node/journal.h"
#include "node/net/knock.h"
#include "node/loop.h"
#include "node/observe/checkup.h"
#include "node/runner/hand_client.h"
#include "node/observe/usage_history.h"
#include "node/requests/host_query.h"
#include "node/web/http.h"
#include "node/observe/observe_dns.h"
#include "node/observe/observe_links.h"
#include "node/observe/observe_storage.h"
#include "node/observe/observer.h"
#include "node/random_bytes.h"
#include "node/rounds.h"
#include "node/store/host_identity.h"
#include "node/store/store.h"
#include "node/net/stream.h"
#include "node/tell_systemd.h"
#include "proto/text/text.h"
#include "node/net/tunnel.h"
#include "node/net/udp.h"
#include "node/upkeep/drbd_upkeep.h"
#include "node/upkeep/auto_join.h"
#include "node/upkeep/config_tags.h"
#include "node/upkeep/host_back.h"
#include "node/upkeep/backup_sweep.h"
#include "node/upkeep/vlan_repair.h"
#include "node/upkeep/kept_expiry.h"
#include "node/upkeep/vm_boot.h"
#include "node/upkeep/vm_guard.h"
#include "node/upkeep/rekeyed.h"
#include "node/upkeep/vm_permit.h"
#include "node/requests/locate.h"
#include "node/requests/watch.h"
#include "node/upkeep/ceph_upkeep.h"

#define DRAIN_PATIENCE (500 * MILLISECOND)
#define STORE_PATIENCE SECOND

/* ---- key and store ---- */

static int open_folder(struct body *b, struct error *error)
{
	const char *folder = b->config.data;
	b->lock = data_folder_lock(folder, error);
	if (b->lock < 0)
		return b->lock;
	bool had_store = data_folder_has(folder, "store.db");
	int status = 0;
	if (!had_store) /* before the store is made: a key alone must not get a fresh one */
		status = data_folder_check(folder, had_store, false, error);
	if (status == 0)
		status = store_open(folder, &b->store, error);
	if (status == 0)
		status = data_folder_check(folder, true, store_initialised(b->store), error);
	return status;
}

/* Of a change of key that is not known to be over: its id is enough to know it by. */
static int load_next_key(struct body *b, struct error *error)
{
	uint8_t seed[NODE_SEED_SIZE];
	struct node_keys next;
	int status = node_seed_next(b->config.data, false, seed, error);
	if (status <= 0)
		return status;
	node_keys_from_seed(SEAL_REAL, seed, &next);
	b->next_key = node_key_id(&next.public_key);
	bytes_wipe(&next, sizeof next);
	bytes_wipe(seed, sizeof seed);
	return 0;
}

static int load_keys(struct body *b, struct error *error)
{
	uint8_t seed[NODE_SEED_SIZE];
	int status = store_initialised(b->store) ? 0 : node_seed_drop_unused(b->config.data, error);
	if (status == 0)
		status = node_seed_load(b->config.data, seed, error);
	if (status == 0)
		node_keys_from_seed(SEAL_REAL, seed, &b->keys);
	if (status == 0)
		status = load_next_key(b, error);
	bytes_wipe(seed, sizeof seed);
	return status;
}

/* ---- the mind ---- */

static void fill_settings(const struct body *b, struct gossip_settings *out)
{
	*out = (struct gossip_settings){.seal = SEAL_REAL, .keys = b->keys,
	                                .address = b->config.advertise.list[0],
	                                .more = addresses_rest(&b->config.advertise),
	                                .local = b->config.listen,
	                                .next = b->next_key,
	                                .members_max = b->config.members_max,
	                                .ledger_bytes = b->config.ledger_size,
	                                .host = host_identity_read(),
	                                .copy_check = true};
	random_bytes(out->seed, sizeof out->seed);
	random_bytes(out->salt, sizeof out->salt);
	out->nonce = random_number();
}

static bool load_durable(void *context, struct bytes record)
{
	struct body *b = context;
	return gossip_load_durable(b->gossip, record);
}

static bool load_row(void *context, struct bytes key, struct bytes value)
{
	struct body *b = context;
	return gossip_load_row(b->gossip, key, value);
}

static bool load_entry(void *context, uint64_t index, const struct ballot *ballot,
                       struct bytes command)
{
	struct body *b = context;
	return gossip_load_entry(b->gossip, index, ballot, command);
}

static bool load_journal(void *context, struct bytes key, struct bytes value)
{
	struct body *b = context;
	return engine_body_load(b->engine, value);
}

static int make_base(struct body *b, struct error *error)
{
#ifdef __SANITIZE_ADDRESS__
	/* ASan does not see into libevent, whose own checks find an event that is used after it was freed. */
	static bool checks_events;
	if (!checks_events)
		event_enable_debug_mode();
	checks_events = true;
#endif
	struct event_config *config = event_config_new();
	if (config != NULL) {
		event_config_set_flag(config, EVENT_BASE_FLAG_NOLOCK); /* one thread */
		b->base = event_base_new_with_config(config);
		event_config_free(config);
	}
	b->rounds = b->base == NULL ? NULL : rounds_create(b->base);
	return b->rounds != NULL ? 0 : error_set(error, -ENOMEM, "cannot make the event loop");
}

/* Reserved, not touched: a small cluster costs a small part of it. */
static int make_mind(struct body *b, struct error *error)
{
	struct gossip_settings settings;
	fill_settings(b, &settings);
	b->memory_size = gossip_size(&settings);
	b->memory = mmap(NULL, b->memory_size, PROT_READ | PROT_WRITE,
	                 MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
	if (b->memory == MAP_FAILED) {
		b->memory = NULL;
		return error_set(error, -ENOMEM, "out of memory: %zu bytes for members_max and ledger_size",
		                 b->memory_size);
	}
	b->gossip = gossip_init(b->memory, &settings);
	bytes_wipe(&settings, sizeof settings);
	b->engine = engine_body_create(b);
	if (b->engine == NULL)
		return error_set(error, -ENOMEM, "out of memory");
	struct store_reader reader = {b, load_durable, load_row, load_entry, load_journal};
	int status = store_load(b->store, &reader, error);
	if (status < 0 && gossip_load_full(b->gossip))
		return error_set(error, status, "the stored ledger does not fit this node: raise ledger_size in [limits]");
	return status;
}

/* ---- the rest of the body ---- */

static void on_persisted(void *context, uint64_t number, bool failed)
{
	struct body *b = context;
	struct input input = {.kind = INPUT_PERSISTED,
	                      .persisted = {.number = number, .failed = failed}};
	engine_body_persisted(b->engine, number, failed);
	body_step(b, &input);
}

static int open_parts(struct body *b, struct error *error)
{
	int status = loop_open(b, error);
	if (status == 0)
		status = udp_open(b, &b->udp, error);
	if (status == 0)
		status = streams_open(b, &b->streams, error);
	if (status == 0)
		status = store_start(b->store, b->base, on_persisted, b, error);
	if (status == 0)
		status = control_open(b, &b->control, error);
	if (status < 0)
		return status;
	b->events = cluster_events_create(b);
	b->kv_history = kv_history_create();
	b->auto_join = auto_join_create(b);
	b->config_tags = config_tags_create(b);
	if (b->events == NULL || b->kv_history == NULL || b->auto_join == NULL || b->config_tags == NULL)
		return error_set(error, -ENOMEM, "out of memory");
	b->hand = hand_open(b->base, hand_inherited(), b->config.hand);
	b->watch = watch_create(b);
	b->observer = observer_create(b);
	b->dns = dns_watch_create(b);
	b->links = link_watch_create(b);
	b->storage = storage_watch_create(b);
	b->checkup = checkup_create(b);
	b->vm_boot = vm_boot_create(b);
	b->host_back = host_back_create(b);
	if (!kept_expiry_start(b) || !backup_sweep_start(b) || !vlan_repair_start(b) || !ceph_upkeep_start(b))
		return error_set(error, -ENOMEM, "out of memory");
	b->tunnels = tunnels_create(b);
	b->usage_history = usage_history_create(b);
	b->vm_notes = vm_notes_create(b);
	b->vm_guard = vm_guard_create(b);
	b->rekeyed = rekeyed_create(b);
	if (b->hand == NULL || b->watch == NULL || b->observer == NULL || b->dns == NULL || b->links == NULL || b->storage == NULL ||
	    b->checkup == NULL || b->vm_boot == NULL || b->host_back == NULL || b->tunnels == NULL || b->vm_notes == NULL ||
	    b->usage_history == NULL || b->vm_guard == NULL || b->rekeyed == NULL || !drbd_upkeep_start(b))
		return error_set(error, -ENOMEM, "out of memory");
	b->http = http_open(b);
	return 0;
}

int body_open(struct body *b, const struct node_config *config, struct error *error)
{
	struct now now;
	memset(b, 0, sizeof *b);
	b->config = *config;
	b->lock = b->timer_fd = -1;
	body_clock_read(&now);
	b->started = now.boot;
	int status = open_folder(b, error);
	if (status == 0)
		status = load_keys(b, error);
	if (status == 0)
		status = make_base(b, error);
	if (status == 0)
		status = make_mind(b, error);
	if (status == 0)
		status = open_parts(b, error);
	return status;
}

/* ---- running ---- */

const char *body_name(const struct body *b)
{
	const char *name = gossip_name(b->gossip, node_key_id(&b->keys.public_key));
	return name[0] != '\0' ? name : b->config.name;
}

static bool stopped_by_itself(const struct body *b, enum standing as)
{
	return b->stop_seen && b->stop_standing == as && !b->stop_asked && !b->wipe;
}

static int give_up(const struct body *b, struct error *error)
{
	struct status_view status;
	struct now now;
	body_clock_read(&now);
	gossip_status(b->gossip, &now, &status);
	if (status.rolled_back)
		return error_set(error, -ESTALE,
		                 "the data folder is older than this node's last start: start essaimd again to "
		                 "run without a vote, then follow 'essaim doctor'");
	return error_set(error, -ECANCELED, "essaimd cannot go on: see the errors above");
}

static void say_ready(const struct body *b)
{
	char address[ADDRESS_TEXT_SIZE], id[17];
	address_format(&b->config.advertise.list[0], address);
	node_id_format(node_key_id(&b->keys.public_key), id);
	journal_say(LEVEL_info, "essaimd %s: node '%s' with key %s on %s, socket '%s'", ESSAIM_VERSION,
	            body_name(b), id, address, b->config.socket);
	tell_systemd("READY=1");
}

static void say_end(const struct body *b)
{
	if (b->idle || b->again)
		return; /* said at the start */
	const char *what = b->stop_seen ? loop_gone(b->stop_standing) : NULL;
	if (what != NULL && !b->wipe)
		journal_say(LEVEL_notice,
		            "this node %s and stops: start essaimd again and run 'essaim node reset' before it joins anew",
		            what);
}

/* The change of key is committed: what follows is said under the new one. */
static int take_next_key(struct body *b, struct error *error)
{
	journal_say(LEVEL_notice, "this node's key was changed: going on with the new one");
	return node_seed_switch(b->config.data, error);
}

static void keep_store(struct body *b)
{
	struct error error;
	store_close(b->store);
	b->store = NULL;
	if (data_folder_keep_store(b->config.data, &error) < 0)
		journal_say(LEVEL_warning, "%s; copy it yourself before 'essaim node rejoin'", error.text);
	else
		journal_say(LEVEL_notice, "a copy of the store is kept in '%s/" DIVERGED_STORE "'", b->config.data);
}

static int reset_folder(struct body *b, struct error *error)
{
	if (b->reset_keeps_store) {
		int number = data_folder_set_aside(b->config.data, b->reset_keeps_key, error);
		if (number < 0)
			return number;
		journal_say(LEVEL_notice, "the old store is kept as '%s/reset-%d.db'", b->config.data, number);
	}
	return data_folder_wipe(b->config.data, error);
}

int body_run(struct body *b, struct error *error)
{
	say_ready(b);
	loop_run(b);
	bool diverged = stopped_by_itself(b, STANDING_DIVERGED);
	/* In a final standing it reopens idle, to say why and to accept the command that helps. */
	b->again = diverged || stopped_by_itself(b, STANDING_COPY) || stopped_by_itself(b, STANDING_ROLLED_BACK) ||
	           stopped_by_itself(b, STANDING_RESTARTING);
	if (!loop_rekeyed(b) && !b->again)
		tell_systemd("STOPPING=1");
	say_end(b);
	if (stopped_by_itself(b, b->stop_standing) && standing_is_final(b->stop_standing))
		locate_abort(b->control, loop_gone(b->stop_standing));
	control_drain(b->control, DRAIN_PATIENCE);
	if (!store_stop(b->store, STORE_PATIENCE))
		return error_set(error, -EIO, "the disk did not take the last writes");
	if (stopped_by_itself(b, STANDING_STOPPED))
		return give_up(b, error);
	if (diverged)
		keep_store(b);
	bool rekeyed = loop_rekeyed(b) && !b->wipe;
	if (!b->wipe && !rekeyed)
		return 0;
	b->again = rekeyed && !b->stop_asked;
	store_close(b->store);
	b->store = NULL;
	return rekeyed ? take_next_key(b, error) : reset_folder(b, error);
}

void body_close(struct body *b)
{
	host_queries_stop();
	usage_history_destroy(b->usage_history);
	http_close(b->http);
	hand_close(b->hand);
	checkup_destroy(b->checkup);
	vm_boot_destroy(b->vm_boot);
	host_back_destroy(b->host_back);
	tunnels_destroy(b->tunnels);
	vm_notes_destroy(b->vm_notes);
	vm_guard_destroy(b->vm_guard);
	rekeyed_destroy(b->rekeyed);
	dns_watch_destroy(b->dns);
	link_watch_destroy(b->links);
	storage_watch_destroy(b->storage);
	if (b->observer != NULL)
		observer_destroy(b->observer);
	if (b->control != NULL)
		control_close(b->control);
	if (b->watch != NULL)
		watch_destroy(b->watch);
	if (b->streams != NULL)
		streams_close(b->streams);
	knocks_close(b);
	if (b->udp != NULL)
		udp_close(b->udp);
	if (b->store != NULL && store_stop(b->store, 0))
		store_close(b->store);
	runner_close(b);
	engine_body_destroy(b->engine);
	cluster_events_destroy(b->events);
	kv_history_destroy(b->kv_history);
	auto_join_destroy(b->auto_join);
	free(b->config_tags);
	loop_close(b);
	rounds_destroy(b->rounds);
	if (b->base != NULL)
		event_base_free(b->base);
	if (b->memory != NULL)
		munmap(b->memory, b->memory_size);
	bytes_wipe(&b->keys, sizeof b->keys);
	if (b->lock >= 0)
		close(b->lock);
}
