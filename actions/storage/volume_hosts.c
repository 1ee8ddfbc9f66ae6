#include "actions/storage/volume_hosts.h"

#include <string.h>

#include "actions/storage/volume_disks.h"
#include "proto/text/text.h"

/* These are large, and used for the length of one call. */
static alignas(16) uint8_t scratch[INVENTORY_SCRATCH];
static struct lvm_head head;
static struct lvm_page page;

/* ---- one host's report ---- */

static bool read_head(const struct engine_view *view, node_id host)
{
	struct arena arena = {scratch, sizeof scratch, 0};
	struct fact_view fact;
	return view->fact != NULL &&
	       view->fact(view->context, host, text_bytes(FACT_KEY_LVM), &fact) &&
	       lvm_head_decode(fact.value, &arena, &head);
}

struct volume_walk {
	const struct engine_view *view;
	node_id host;
	const char *group;
	uint32_t next_page, left;
};

/* The next volume of the group, valid until the next call; NULL at the end. */
static const struct lvm_volume *next_volume(struct volume_walk *walk)
{
	char key[FACT_KEY_MAX + 1];
	struct fact_view fact;
	for (;;) {
		while (walk->left > 0) {
			const struct lvm_volume *volume = &page.volumes[--walk->left];
			if (volume->group < page.group_count &&
			    strcmp(page.groups[volume->group].name, walk->group) == 0)
				return volume;
		}
		if (walk->next_page >= head.page_count)
			return NULL;
		struct arena arena = {scratch, sizeof scratch, 0};
		page_key(FACT_KEY_LVM, walk->next_page++, key);
		if (walk->view->fact(walk->view->context, walk->host, text_bytes(key), &fact) &&
		    lvm_page_decode(fact.value, &arena, &page))
			walk->left = page.volume_count;
	}
}

static bool snapshot_family_open(struct volume_walk walk, const char *origin)
{
	bool has_snapshot = false, open = false;
	for (const struct lvm_volume *volume; (volume = next_volume(&walk)) != NULL;) {
		bool snapshot = strcmp(volume->origin, origin) == 0;
		has_snapshot |= snapshot;
		open |= volume->open && (snapshot || strcmp(volume->name, origin) == 0);
	}
	return has_snapshot && open;
}

struct volume_mapping volume_mapping_on(const struct engine_view *view,
                                        const struct engine_member *host, const char *group,
                                        const char *name)
{
	const struct volume_walk start = {view, host->id, group, 0, 0};
	struct volume_walk walk = start;
	struct volume_mapping mapping = {.known = false};
	char origin[VOLUME_NAME_MAX + 1];
	if (!read_head(view, host->id))
		return mapping;
	mapping.known = host->state != UNREACHABLE &&
	                (head.state == INVENTORY_SEEN || head.state == INVENTORY_NONE);
	for (const struct lvm_volume *volume; (volume = next_volume(&walk)) != NULL;) {
		if (strcmp(volume->name, name) != 0)
			continue;
		mapping.active = volume->active;
		mapping.open = volume->open;
		say(origin, sizeof origin, "%s", volume->origin[0] != '\0' ? volume->origin : name);
		mapping.snapshot_open = mapping.active && snapshot_family_open(start, origin);
		return mapping;
	}
	for (uint32_t i = 0; i < head.group_count; i++)
		mapping.behind |= strcmp(head.groups[i].name, group) == 0;
	return mapping;
}

/* ---- all hosts ---- */

static bool has_storage(const struct volume_place *place, const struct engine_member *host)
{
	return host->role != ROLE_WITNESS && storage_on(&place->storage, host->id);
}

static void add_host(struct volume_hosts *hosts, const struct engine_member *host)
{
	if (host->state == UNREACHABLE) {
		memcpy(hosts->unreachable, host->name, sizeof hosts->unreachable);
		return;
	}
	for (uint32_t i = 0; i < hosts->count; i++) {
		if (hosts->list[i] == host->id)
			return;
	}
	if (hosts->count < VOLUME_HOSTS_MAX)
		hosts->list[hosts->count++] = host->id;
}

/* The ledger knows where a machine was just started before that host reports its disks as open. */
static void add_machine_hosts(const struct engine_view *view, const struct volume_place *place,
                              struct volume_hosts *hosts)
{
	node_id found[VOLUME_HOSTS_MAX];
	struct engine_member host;
	uint32_t count = volume_machine_hosts(view, place, found, VOLUME_HOSTS_MAX);
	for (uint32_t i = 0; i < count && i < VOLUME_HOSTS_MAX; i++) {
		if (view_member_by_id(view, found[i], &host) && has_storage(place, &host))
			add_host(hosts, &host);
	}
}

static void add_mapping_hosts(const struct engine_view *view, const struct volume_place *place,
                              bool only_open, struct volume_hosts *hosts)
{
	struct engine_member host;
	if (!storage_is_shared_group(&place->storage))
		return;
	for (uint32_t i = 0; view->member(view->context, i, &host); i++) {
		if (!has_storage(place, &host))
			continue;
		struct volume_mapping mapping =
		    volume_mapping_on(view, &host, place->storage.group, place->volume.name);
		/* A new snapshot is active where its origin is, before any report says so. */
		if (!only_open && mapping.behind && place->volume.origin[0] != '\0')
			mapping = volume_mapping_on(view, &host, place->storage.group,
			                            place->volume.origin);
		if (only_open ? mapping.open : mapping.active && host.state != UNREACHABLE)
			add_host(hosts, &host);
	}
}

void volume_hosts_find(const struct engine_view *view, const struct volume_place *place,
                       struct volume_hosts *out)
{
	memset(out, 0, sizeof *out);
	add_machine_hosts(view, place, out);
	if (storage_is_shared_group(&place->storage) && place->volume.origin[0] != '\0') {
		/* LVM activates a snapshot together with its origin. */
		struct volume_place origin = *place;
		memcpy(origin.volume.name, place->volume.origin, sizeof origin.volume.name);
		add_machine_hosts(view, &origin, out);
	}
	add_mapping_hosts(view, place, true, out);
	out->user_count = out->count;
	add_mapping_hosts(view, place, false, out);
}

static enum step_verdict inactive_on(const struct engine_view *view,
                                     const struct volume_place *place,
                                     const struct engine_member *host, struct step_why *why)
{
	const char *group = place->storage.group, *name = place->volume.name;
	struct volume_mapping mapping = volume_mapping_on(view, host, group, name);
	if (!mapping.known)
		return verdict_why(
		    why, STEP_FAILED,
		    "it may be active on '%s', which does not report its volumes: essaim node show "
		    "%s. "
		    "If that host is off, leave it out: essaim storage set %s --nodes NODE,...",
		    host->name, host->name, place->storage.name);
	if (mapping.active)
		return verdict_why(why, STEP_FAILED,
		                   "it is also active on '%s': if it is not in use there, run on "
		                   "that node: lvchange -an %s/%s",
		                   host->name, group, name);
	if (mapping.behind)
		return verdict_why(
		    why, STEP_WAIT,
		    "'%s' has not reported the volume yet: essaim volume list --node %s",
		    host->name, host->name);
	return STEP_OK;
}

enum step_verdict volume_exclusive(const struct engine_view *view, const struct volume_place *place,
                                   struct step_why *why)
{
	enum step_verdict all = STEP_OK;
	struct engine_member host;
	struct volume_hosts hosts;
	if (!storage_is_shared_group(&place->storage))
		return STEP_OK;
	for (uint32_t i = 0; all != STEP_FAILED && view->member(view->context, i, &host); i++) {
		if (host.id == place->node.id || !has_storage(place, &host))
			continue;
		enum step_verdict one = inactive_on(view, place, &host, why);
		all = one == STEP_OK ? all : one;
	}
	volume_hosts_find(view, place, &hosts);
	for (uint32_t i = 0; all != STEP_FAILED && i < hosts.user_count; i++) {
		if (hosts.list[i] != place->node.id &&
		    view_member_by_id(view, hosts.list[i], &host))
			all = verdict_why(why, STEP_FAILED,
			                  "a virtual machine on '%s' has it as a disk, so this "
			                  "cannot be done on '%s': essaim vm list",
			                  host.name, place->node.name);
	}
	return all;
}
