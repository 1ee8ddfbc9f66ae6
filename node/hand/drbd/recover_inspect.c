/*
 * recover_inspect.c: builds this host's split_report. It changes nothing and does not run LVM.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/hand/drbd/recover.h"

#define BITMAP_PATIENCE (15 * SECOND) /* DRBD writes its bitmap just after a demotion */

static struct disk_layout layout;

static const struct drbd_resource *kernel_view(const char *name, bool with_backing)
{
	static struct drbd_seen seen;
	module_version();
	const char *text = run(WORDS("drbdsetup", "events2", "--now", "--statistics", name));
	memset(seen.resources, 0, seen.resource_count * sizeof seen.resources[0]);
	seen.resource_count = 0;
	for (const char *end; (end = strchr(text, '\n')) != NULL; text = end + 1)
		drbd_events_line(&seen, text);
	const struct drbd_resource *found = drbd_resource_named(&seen, name);
	if (found == NULL)
		fail("'%s' is not up: essaim drbd show %s", name, name);
	if (found->volume_count != 1 || found->peer_count != 1 || found->peers[0].volume_count != 1)
		fail("'%s' must have exactly one volume and one peer", name);
	if (with_backing)
		drbd_show_parse(run(WORDS("drbdsetup", "show", name)), &seen);
	if (with_backing && found->volumes[0].backing[0] != '/')
		fail("'%s' has no disk: essaim drbd show %s", name, name);
	return found;
}

static struct drbd_generation generation_of(const struct drbd_resource *seen)
{
	struct drbd_generation generation = {0};
	char minor[12], peer[12], volume[12];
	say(minor, sizeof minor, "%u", seen->volumes[0].minor);
	say(peer, sizeof peer, "%u", seen->peers[0].node_id);
	say(volume, sizeof volume, "%u", seen->volumes[0].number);
	const char *text = module_version() == 8
	                       ? run(WORDS("drbdsetup", "get-gi", minor))
	                       : run(WORDS("drbdsetup", "get-gi", seen->name, peer, volume));
	if (!drbd_generation_parse(text, &generation))
		fail("cannot read the generation identifiers of '%s': %s", seen->name, text);
	return generation;
}

struct drbd_generation generation_now(const struct resource *resource)
{
	struct drbd_resource by_minor = {.volumes = {{.minor = resource->row.minor}}};
	memcpy(by_minor.name, resource->row.name, sizeof by_minor.name);
	return generation_of(module_version() == 8 ? &by_minor : kernel_view(by_minor.name, false));
}

/* A dry run, unlike a dump, includes the options of the `common` section. */
const char *configured_net_option(const char *name, const char *option)
{
	static char value[64], *commands; /* A process serves one resource. */
	char flag[64];
	if (commands == NULL)
		commands = allocated(strdup(run(WORDS("drbdadm", "-d", "up", name))));
	say(flag, sizeof flag, " --%s", option);
	const char *at = strstr(commands, flag);
	if (at == NULL)
		return NULL;
	at += strlen(flag);
	at += strspn(at, "=\"");
	say(value, sizeof value, "%.*s", (int)strcspn(at, "\" \n"), at);
	return value;
}

/* Returns whether the bitmap could be read. `whole`: NULL, or the name of the only part. */
static bool scan(const char *name, const char *whole, bool use_bitmap)
{
	const struct drbd_resource *seen = kernel_view(name, true);
	const struct drbd_volume *volume = &seen->volumes[0];
	struct split_report *report = &layout.report;
	layout_free(&layout);
	*report = (struct split_report){
	    .minor = volume->minor,
	    .primary = strcmp(seen->role, "Primary") == 0,
	    .connected = strcmp(seen->peers[0].connection, "Connected") == 0,
	    .generation = generation_of(seen),
	    .changed_bytes = seen->peers[0].volumes[0].out_of_sync,
	};
	memcpy(report->backing, volume->backing, sizeof report->backing);
	memcpy(report->disk, volume->disk, sizeof report->disk);
	struct block_device backing = block_open(report->backing, false);
	struct disk_source disk = {block_read, &backing, backing.size, device_bytes(volume->minor)};
	if (disk.data_size == 0)
		fail("cannot read the size of /dev/drbd%u", volume->minor);
	if (whole != NULL || !layout_read_group(&layout, &disk))
		layout_set_whole(&layout, whole != NULL ? whole : name, disk.data_size);
	bool known = layout_mark_changes(&layout, &disk, use_bitmap);
	block_close(&backing);
	return known;
}

static bool scan_resource(const struct resource *resource, bool use_bitmap)
{
	const struct drbd_row *row = &resource->row;
	return scan(row->name, row->kind == DRBD_PER_DISK ? row->volume : NULL, use_bitmap);
}

const struct disk_layout *scan_now(const struct resource *resource)
{
	scan_resource(resource, true);
	return &layout;
}

const struct disk_layout *scan_quiesced(const struct resource *resource, bool use_bitmap)
{
	instant deadline = monotonic_now() + BITMAP_PATIENCE;
	for (;;) {
		bool known = scan_resource(resource, use_bitmap && monotonic_now() < deadline);
		if (layout.report.primary || layout.report.connected)
			fail("'%s' was promoted or connected during the recovery",
			     resource->row.name);
		if (!known || layout.report.exact)
			return &layout;
		sleep_ms(200);
	}
}

static int print_report(void)
{
	static char text[SPLIT_REPORT_MAX];
	if (!split_report_write(&layout.report, text, sizeof text))
		fail("the report is too long");
	fputs(text, stdout);
	return DRBD_EXIT_DONE;
}

WORD(word_inspect)
{
	if (!drbd_name_legal(arguments[0]) ||
	    (arguments[1] != NULL && !volume_name_legal(arguments[1])))
		refuse("'%.70s' is not the name of a resource", arguments[0]);
	scan(arguments[0], arguments[1], true);
	return print_report();
}

WORD(word_inspect_quiesced)
{
	record_load_unharmed(resource);
	scan_quiesced(resource, true);
	return print_report();
}
