/*
 * rbd.c: images in a pool of an existing Ceph cluster.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "actions/programs.h"
#include "actions/storage/ceph.h"
#include "actions/storage/drivers/shared.h"
#include "actions/storage/storage_rows.h"

#define REFUSE(code, ...) (verdict_why(why, STEP_FAILED, __VA_ARGS__), (code))
#define CLIENT "client."

static int take_monitors(const char *monitors, struct storage_row *row, struct step_why *why)
{
	return ceph_monitors_parse(monitors, row->ceph.monitors)
	           ? 0
	           : REFUSE(-EINVAL,
	                    "--monitors takes 1 to %d names or addresses with an optional port, "
	                    "such as 10.0.0.1,10.0.0.2:6789,[fd00::3], in at most %d characters",
	                    CEPH_MONITORS_MAX, CEPH_MONITORS_SIZE - 1);
}

static int configure(const struct engine_view *view, const struct arguments *arguments,
                     struct storage_row *row, struct step_why *why)
{
	const char *monitors = arguments_get(arguments, "monitors"),
		   *user = arguments_get(arguments, "user");
	if (storage_awaits_upgrade(view, row, why))
		return -ENOTSUP;
	if (monitors == NULL || user == NULL)
		return REFUSE(-EINVAL, "a storage of type 'rbd' needs --monitors, --user and "
		                       "--key-file: essaim help storage add");
	if (strchr(row->pool, '/') != NULL)
		return REFUSE(
		    -EINVAL,
		    "--pool takes the name of a pool; Ceph's namespaces are not supported");
	user += strncmp(user, CLIENT, strlen(CLIENT)) == 0 ? strlen(CLIENT) : 0;
	if (!storage_name_legal(user))
		return REFUSE(-EINVAL,
		              "--user takes the name of a Ceph client, with at most %d letters, "
		              "digits and ._+-",
		              NAME_MAX_SIZE);
	say(row->ceph.user, sizeof row->ceph.user, "%s", user);
	return take_monitors(monitors, row, why);
}

static int change_access(const struct arguments *arguments, struct bytes key,
                         struct storage_row *row, struct step_why *why)
{
	char text[sizeof row->ceph.key + 1] = "";
	const char *monitors = arguments_get(arguments, "monitors");
	if (key.size > 0) {
		memcpy(text, key.data, key.size < sizeof text ? key.size : sizeof text - 1);
		if (!ceph_key_legal(text))
			return REFUSE(-EINVAL,
			              "that is not a key of Ceph; to print it: ceph auth get-key "
			              "client.%s",
			              row->ceph.user);
		memcpy(row->ceph.key, text, sizeof row->ceph.key);
	}
	if (row->ceph.key[0] == '\0')
		return REFUSE(-EINVAL,
		              "a storage of type 'rbd' needs --key-file; to print the key: ceph "
		              "auth get-key client.%s",
		              row->ceph.user);
	return monitors != NULL ? take_monitors(monitors, row, why) : 0;
}

static void verify_access(const struct storage_row *row, struct command_line *out)
{
	json_t *access = ceph_access_json(&row->ceph);
	pool_call("verify", row, out);
	out->input_size = (uint32_t)json_dumpb(access, out->input, sizeof out->input, JSON_COMPACT);
	json_decref(access);
}

static void see(const struct storage_row *row, const struct storage_evidence *evidence,
                const struct lvm_uuid *reference, struct storage_seen *out)
{
	const struct dir_seen *pool = evidence->dir;
	if (pool != NULL && pool->state == INVENTORY_STUCK)
		SEEN_AS(out, STORAGE_STALE, "Ceph does not answer: ceph status");
	else if (!probe_see(pool, "Ceph pool", out) || pool == NULL)
		return;
	else if (strcmp(pool->health, DIR_NO_TOOL) == 0)
		SEEN_AS(out, STORAGE_MISSING,
		        "Ceph's client is missing: apt install ceph-common qemu-block-extra");
	else if (!pool->mounted)
		SEEN_AS(out, STORAGE_MISSING,
		        "Ceph rejects the key, or its writes: ceph auth get client.%s",
		        row->ceph.user);
	else if (pool->size != 0 && pool->free == 0)
		SEEN_AS(out, STORAGE_FINE, "the pool is full: ceph df");
}

static int source_of(const struct storage_row *row, const char *volume, char *out, size_t size)
{
	return snprintf(out, size, CEPH_PREFIX "%s/%s", row->pool, volume);
}

const struct ceph_access *storage_ceph_access(const struct engine_view *view, const char *source)
{
	static struct ceph_access found[DISKS_MAX];
	static unsigned next;
	struct storage_row row;
	for (uint32_t cursor = 0; source_is_ceph(source) && storage_next(view, &cursor, &row);) {
		if (row.type != STORAGE_RBD || !pool_holds(&row, source))
			continue;
		next = (next + 1) % DISKS_MAX;
		found[next] = row.ceph;
		return &found[next];
	}
	return NULL;
}

const struct storage_driver rbd_driver = {
    .capabilities = CAPABILITY_VOLUMES | CAPABILITY_SHARED | CAPABILITY_THIN |
                    CAPABILITY_SNAPSHOTS | CAPABILITY_SHARED_BLOCKS | CAPABILITY_NETWORK,
    .level = POOL_LEVEL,
    .options = "monitors,user",
    .steps = POOL_STEPS,
    .disk_kind = DISK_POOLED,
    .configure = configure,
    .change_access = change_access,
    .verify_access = verify_access,
    .probe_subject = pool_subject,
    .probe = pool_probe,
    .see = see,
    .source_of = source_of,
    .holds = pool_holds,
};
