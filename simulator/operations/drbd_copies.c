#include "simulator/operations/drbd_copies.h"

#include <stdlib.h>
#include <string.h>

#include "proto/text/text.h"

struct call {
	struct copies *copies;
	struct hosts *world;
	struct process *process;
	struct drbd_row row;
	int side;
	struct model_copy *copy;
	const char *path, *argument;
};

struct model_copy *copy_on(struct copies *copies, node_id node, const struct drbd_row *row)
{
	return &copies->of[node - HOST_ID(0)][row->minor - DRBD_FIRST_MINOR];
}

struct model_backing *copy_backing(struct model_copy *copy, const char *path)
{
	for (int i = 0; i < COPIES_BACKINGS; i++) {
		if (strcmp(copy->backings[i].path, path) == 0)
			return &copy->backings[i];
	}
	return NULL;
}

static struct model_backing *attached(struct model_copy *copy)
{
	return copy_backing(copy, copy->running.copies[copy->side].backing);
}

bool copy_bring_up(struct copies *copies, const struct drbd_row *row, int side)
{
	struct model_copy *copy = copy_on(copies, row->copies[side].node, row);
	const struct model_backing *backing = copy_backing(copy, row->copies[side].backing);
	copy->configured = true;
	if (!copy->up) {
		/* After an extension with one copy, a small disk is attached as it is. */
		if (backing == NULL || row->size < backing->size ||
		    (row->size > backing->room && row->least_size == 0))
			return false;
		copy->running = *row;
		copy->side = side;
		copy->up = true;
	}
	memcpy(copy->link, row->volume, sizeof copy->link);
	return true;
}

struct model_copy *copy_peer(struct copies *copies, const struct model_copy *copy)
{
	if (!copy->up)
		return NULL;
	struct model_copy *peer =
	    copy_on(copies, copy->running.copies[1 - copy->side].node, &copy->running);
	return peer->up && strcmp(peer->running.secret, copy->running.secret) == 0 ? peer : NULL;
}

static void take_down(struct model_copy *copy)
{
	copy->up = copy->primary = false;
	copy->link[0] = '\0';
}

void copies_crashed(struct copies *copies, const struct host *h)
{
	for (int slot = 0; !copies->keeps_power && slot < COPIES_SLOTS; slot++)
		take_down(&copies->of[h->index][slot]);
}

static void seed_storage(struct hosts *w, const struct storage_row *row)
{
	uint8_t value[STORAGE_ROW_MAX];
	hosts_seed_row(w, REGISTRY_STORAGE, text_bytes(row->name),
	               (struct bytes){value, storage_row_encode(row, value, sizeof value)});
}

void copies_seed_storages(struct hosts *w, uint32_t first, uint32_t second)
{
	seed_storage(w,
	             &(struct storage_row){
			 .name = "fast", .type = STORAGE_LVM_THIN, .group = "vg", .pool = "pool"});
	seed_storage(w, &(struct storage_row){.name = "mirror",
	                                      .type = STORAGE_DRBD,
	                                      .shared = true,
	                                      .source = "fast",
	                                      .node_count = 2,
	                                      .nodes = {HOST_ID(first), HOST_ID(second)},
	                                      .port = DRBD_FIRST_PORT});
}

uint32_t copies_parts(const struct copies *copies)
{
	uint32_t count = 0;
	for (int i = 0; i < HOSTS_MAX * COPIES_SLOTS; i++) {
		const struct model_copy *copy = &copies->of[i / COPIES_SLOTS][i % COPIES_SLOTS];
		count += copy->configured;
		for (int k = 0; k < COPIES_BACKINGS; k++)
			count += copy->backings[k].path[0] != '\0';
	}
	return count;
}

/* ---- the words; false is a failure ---- */

static bool start(struct call *c)
{
	return copy_bring_up(c->copies, &c->row, c->side);
}

/* The peer's backing volume, or NULL if the two cannot connect. */
static struct model_backing *meet_peer(struct call *c)
{
	struct model_copy *peer = start(c) ? copy_peer(c->copies, c->copy) : NULL;
	return peer == NULL ? NULL : attached(peer);
}

static bool create(struct call *c)
{
	struct model_backing *backing = copy_backing(c->copy, c->path);
	if (backing != NULL && backing->data != DATA_NONE)
		hosts_wrong(c->world, "%s was initialized although it holds data", c->path);
	backing = backing != NULL ? backing : copy_backing(c->copy, "");
	*backing = (struct model_backing){.room = c->row.size, .size = c->row.size};
	say(backing->path, sizeof backing->path, "%s", c->path);
	return true;
}

static bool create_replacement(struct call *c)
{
	return (c->process->command->word_count > 2 && copy_backing(c->copy, c->path) != NULL) ||
	       create(c);
}

static bool first_sync(struct call *c)
{
	if (c->row.copies[1 - c->side].missing && start(c)) {
		attached(c->copy)->data = DATA_BLANK;
		return true;
	}
	struct model_backing *other = meet_peer(c);
	if (strcmp(c->argument, "full") != 0)
		hosts_wrong(c->world, "the first sync was skipped although only one pool zeroes");
	if (other != NULL && other->data == DATA_NONE)
		other->data = attached(c->copy)->data = DATA_BLANK;
	return other != NULL;
}

static bool make_primary(struct call *c)
{
	c->copy->primary = meet_peer(c) != NULL;
	return c->copy->primary;
}

static bool make_secondary(struct call *c)
{
	c->copy->primary = false;
	return true;
}

static bool relink(struct call *c)
{
	memcpy(c->copy->link, c->row.volume, sizeof c->copy->link);
	return true;
}

static bool retire(struct call *c)
{
	take_down(c->copy);
	c->copy->configured = false;
	return true;
}

static bool drop(struct call *c, bool current)
{
	for (int i = 0; i < COPIES_BACKINGS; i++) {
		struct model_backing *backing = &c->copy->backings[i];
		if ((strcmp(backing->path, c->path) == 0) != current)
			continue;
		if (c->copy->up && attached(c->copy) == backing)
			return false;
		*backing = (struct model_backing){0};
	}
	return true;
}

static bool drop_new(struct call *c)
{
	return drop(c, true);
}

static bool drop_old(struct call *c)
{
	struct model_copy *heir = copy_on(c->copies, c->row.copies[c->side].node, &c->row);
	const struct model_backing *backing = copy_backing(heir, c->path);
	if (backing == NULL || backing->data != DATA_USERS)
		hosts_wrong(c->world, "an old copy was deleted before the new one was complete");
	return drop(c, false);
}

static bool destroy(struct call *c)
{
	return c->row.phase != DRBD_READY && retire(c) && drop(c, true) && drop(c, false);
}

static bool change_peer(struct call *c)
{
	c->copy->running = c->row;
	return start(c);
}

static bool await_peer(struct call *c)
{
	return meet_peer(c) != NULL;
}

static bool adjust(struct call *c)
{
	struct model_backing *backing = copy_backing(c->copy, c->path);
	if (backing != NULL && backing->size < c->row.least_size)
		backing->size = backing->room = c->row.least_size;
	return change_peer(c);
}

static bool fill(struct call *c)
{
	const struct model_backing *other = meet_peer(c);
	if (other != NULL)
		attached(c->copy)->data = other->data;
	return other != NULL;
}

static bool settled(struct call *c)
{
	struct model_copy *peer = copy_peer(c->copies, c->copy);
	if (peer != NULL)
		say(c->process->out, sizeof c->process->out, "role=%s\ndiffering=%d\n",
		    c->copy->primary ? "Primary" : "Secondary",
		    attached(peer)->data == attached(c->copy)->data ? 0 : 4096);
	return peer != NULL;
}

static bool extend(struct call *c)
{
	if (!start(c))
		return false;
	attached(c->copy)->room = strtoull(c->argument, NULL, 10);
	return true;
}

static bool resize(struct call *c)
{
	struct model_backing *other = meet_peer(c);
	if (other != NULL && !copy_peer(c->copies, c->copy)->primary)
		other->size = attached(c->copy)->size = c->row.size;
	return other != NULL;
}

static bool resized(struct call *c)
{
	return start(c) && attached(c->copy)->size == c->row.size && settled(c);
}

static bool verify(struct call *c)
{
	struct model_copy *peer = copy_peer(c->copies, c->copy);
	if (peer != NULL && attached(peer)->data != attached(c->copy)->data)
		c->process->code = DRBD_EXIT_NO;
	return peer != NULL;
}

static bool verify_source(struct call *c)
{
	struct model_copy *peer = copy_peer(c->copies, c->copy);
	return peer == NULL || attached(peer)->data == attached(c->copy)->data;
}

static bool save_blocks(struct call *c)
{
	if (c->copy->up && c->copy->saved == DATA_NONE)
		c->copy->saved = attached(c->copy)->data;
	return c->copy->up;
}

static bool repair(struct call *c)
{
	struct model_backing *other = meet_peer(c);
	if (other != NULL && other->data != attached(c->copy)->data &&
	    copy_peer(c->copies, c->copy)->saved != other->data)
		hosts_wrong(c->world, "a repair overwrote blocks that were not saved");
	if (other != NULL)
		other->data = attached(c->copy)->data;
	return other != NULL;
}

static const struct {
	const char *name;
	bool (*perform)(struct call *c);
} words[] = {
    {"create", create},
    {"start", start},
    {"first-sync", first_sync},
    {"make-primary", make_primary},
    {"make-secondary", make_secondary},
    {"link", relink},
    {"destroy", destroy},
    {"may-serve", start},
    {"retire", retire},
    {"change-peer", change_peer},
    {"fill", fill},
    {"drop-new", drop_new},
    {"drop-old", drop_old},
    {"settled", settled},
    {"may-extend", settled},
    {"extend", extend},
    {"resize", resize},
    {"resized", resized},
    {"verify", verify},
    {"repair", repair},
    {"receive-repair", start},
    {"save-blocks", save_blocks},
    {"verify-source", verify_source},
    {"create-replacement", create_replacement},
    {"await-peer", await_peer},
    {"may-extend-alone", start},
    {"adjust", adjust},
};

/* Each survey draws another secret. Only n1 has a pool that zeroes. */
static void survey(const struct host *h, struct process *p)
{
	say(p->out, sizeof p->out, "address=10.0.0.%u\nslots=%0*d\nzeroed=%s\nsecret=%x\n",
	    h->index + 1, DRBD_SLOTS / 4, 0, h->index == 1 ? "yes" : "no", h->world->commands);
}

void copies_perform(struct copies *copies, struct host *h, struct process *p)
{
	const struct command_line *command = p->command;
	const char *word = command->words[0];
	struct bytes input = {(const uint8_t *)command->input, command->input_size};
	struct call c = {
	    .copies = copies, .world = h->world, .process = p, .argument = command->words[1]};
	if (strcmp(word, "survey") == 0)
		survey(h, p);
	if (input.size == 0)
		return;
	for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
		if (strcmp(words[i].name, word) != 0 || !drbd_call_take(&input, &c.row, &c.side))
			continue;
		c.copy = copy_on(copies, host_id(h->index), &c.row);
		c.path = c.row.copies[c.side].backing;
		if (!words[i].perform(&c))
			p->code = DRBD_EXIT_FAILED;
		return;
	}
	hosts_wrong(h->world, "'%s' is not a valid call of essaim-drbd", word);
}
