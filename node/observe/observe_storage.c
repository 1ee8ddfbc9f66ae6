#include "node/observe/observe_storage.h"

#include <stdlib.h>

#include "node/body_clock.h"
#include "node/rounds.h"
#include "proto/text/text.h"

#define LOOK_EVERY 1000 /* ms */
#define LEVEL 3 /* before it, members keep fewer facts of each other than there are pages */

struct storage_watch {
	struct body *body;
	struct lvm_watch *lvm;
	struct drbd_watch *drbd;
	struct dirs_watch *dirs;
	struct vms_watch *vms;
};

void inventory_publish(struct body *body, const char *key, const uint8_t *value, size_t size)
{
	struct input input = {.kind = INPUT_PUBLISH};
	input.publish.key = text_bytes(key);
	input.publish.value = (struct bytes){size == 0 ? NULL : value, size};
	body_step(body, &input);
}

static uint32_t look(void *context)
{
	struct storage_watch *s = context;
	struct status_view status;
	struct now now;
	body_clock_read(&now);
	gossip_status(s->body->gossip, &now, &status);
	if (status.standing != STANDING_MEMBER || status.level < LEVEL ||
	    s->body->config.observe == OBSERVE_NO)
		return LOOK_EVERY;
	drbd_watch_again(s->drbd, now.wall);
	lvm_watch_again(s->lvm, now.wall, drbd_watch_head(s->drbd));
	drbd_watch_configuration(s->drbd, lvm_watch_head(s->lvm));
	dirs_watch_again(s->dirs, now.wall);
	vms_watch_again(s->vms, now.wall);
	return LOOK_EVERY;
}

struct storage_watch *storage_watch_create(struct body *body)
{
	struct storage_watch *s = calloc(1, sizeof *s);
	if (s == NULL)
		return NULL;
	s->body = body;
	s->lvm = lvm_watch_create(body);
	s->drbd = drbd_watch_create(body);
	s->dirs = dirs_watch_create(body);
	s->vms = vms_watch_create(body);
	if (s->lvm == NULL || s->drbd == NULL || s->dirs == NULL || s->vms == NULL || !rounds_join(body->rounds, LOOK_EVERY, look, s)) {
		storage_watch_destroy(s);
		return NULL;
	}
	return s;
}

void storage_watch_destroy(struct storage_watch *s)
{
	if (s == NULL)
		return;
	lvm_watch_destroy(s->lvm);
	drbd_watch_destroy(s->drbd);
	dirs_watch_destroy(s->dirs);
	vms_watch_destroy(s->vms);
	free(s);
}

const struct lvm_head *storage_watch_lvm(const struct storage_watch *s)
{
	return lvm_watch_head(s->lvm);
}

const struct lvm_seen *storage_watch_volumes(const struct storage_watch *s)
{
	return lvm_watch_seen(s->lvm);
}

const struct drbd_head *storage_watch_drbd(const struct storage_watch *s)
{
	return drbd_watch_head(s->drbd);
}

struct drbd_watch *storage_watch_of_drbd(const struct storage_watch *s)
{
	return s->drbd;
}

const char *storage_watch_drbd_error(const struct storage_watch *s)
{
	return drbd_watch_error(s->drbd);
}

uint32_t storage_watch_splits(const struct storage_watch *s)
{
	return drbd_watch_splits(s->drbd);
}
