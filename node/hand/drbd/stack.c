#include "node/hand/drbd/stack.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "node/hand/drbd/recover.h"

/*
 * With LVM's 1 MiB of metadata, the volumes start at 4 MiB. No two of them then share an extent of
 * DRBD's activity log, which keeps their changes apart after a crash.
 */
#define PARTITION_START "3MiB"
#define HEAD_BYTES "4194304"
#define DOS_SIZE_MAX (UINT64_C(1) << 41)
#define DEMOTE_ATTEMPTS 4

void stack_up(const struct resource *resource)
{
	if (resource->row.partition != 0 && !device_has_mapping(resource, "part"))
		run(WORDS("kpartx", "-a", "-s", resource->device));
}

static void remove_layer(const struct resource *resource, const char *uuid_prefix,
                         const char *const *command)
{
	bool succeeded;
	if (!device_has_mapping(resource, uuid_prefix))
		return;
	const char *output = run_try(command, &succeeded);
	if (device_has_mapping(resource, uuid_prefix))
		fail_naming_users(resource, output);
}

/* Unlike vgchange, lvchange goes on past an open volume, so the error names only the open ones. */
void stack_down(const struct resource *resource)
{
	if (resource->row.group[0] != '\0')
		remove_layer(resource, "LVM-",
		             WORDS("lvm", "lvchange", "--yes", "-an", resource->row.group));
	if (resource->row.partition != 0)
		remove_layer(resource, "part", WORDS("kpartx", "-d", "-s", resource->device));
}

void stack_release(const struct resource *resource)
{
	bool demoted = !resource_state(resource->row.name).primary;
	stack_down(resource);
	for (int attempt = 1; !demoted; attempt++) {
		const char *output =
		    run_try(WORDS("drbdadm", "secondary", resource->row.name), &demoted);
		if (!demoted && attempt == DEMOTE_ATTEMPTS)
			fail_naming_users(resource, output);
		if (!demoted)
			sleep_ms(500); /* udev opens a device briefly after each change. */
	}
}

/* ---- building ---- */

static int word_check(const struct resource *none, char **arguments)
{
	bool exists;
	if (access("/sbin/kpartx", X_OK) != 0 || access("/sbin/sfdisk", X_OK) != 0)
		refuse("a classic stack needs kpartx and sfdisk: apt install kpartx fdisk");
	module_version();
	run_try(WORDS("drbdadm", "sh-dev", arguments[1]), &exists);
	if (exists)
		refuse("a resource '%s' is configured already: see 'drbdadm dump %s'", arguments[1],
		       arguments[1]);
	run_try(WORDS("lvm", "vgs", arguments[0]), &exists);
	if (exists)
		refuse("a volume group '%s' exists already: choose another name with --vg",
		       arguments[0]);
	return DRBD_EXIT_DONE;
}

static uint64_t promote_new(const struct resource *resource)
{
	if (resource->row.phase != DRBD_BUILDING || resource->row.adopted ||
	    resource->row.kind != DRBD_CLASSIC)
		refuse("'%s' is not a classic stack under construction", resource->row.name);
	struct resource_state state = wait_until_synchronized(resource, 60 * SECOND);
	run(WORDS("drbdadm", "primary", resource->row.name));
	return state.size;
}

static void write_partition_table(const struct resource *resource, uint64_t size)
{
	int ends[2];
	if (pipe2(ends, O_CLOEXEC) != 0 || dup2(ends[0], STDIN_FILENO) < 0 ||
	    dprintf(ends[1], "label: %s\nstart=" PARTITION_START ", type=lvm\n",
	            size < DOS_SIZE_MAX ? "dos" : "gpt") < 0)
		fail("cannot pass the partition table to sfdisk: %s", strerror(errno));
	close(ends[0]);
	close(ends[1]);
	run(WORDS("sfdisk", "--quiet", "--no-reread", "--no-tell-kernel", "--wipe", "always",
	          resource->device));
}

static int word_format(const struct resource *resource, char **arguments)
{
	char partition[64];
	bool created;
	uint64_t size = promote_new(resource);
	stack_down(resource);
	/* The backing volume may still show an older stack, which udev would activate. */
	run(WORDS("blkdiscard", "--force", "--zeroout", "--length", HEAD_BYTES, resource->device));
	write_partition_table(resource, size);
	stack_up(resource);
	say(partition, sizeof partition, "/dev/mapper/drbd%sp1", resource->minor);
	const char *output = run_try(WORDS("lvm", "vgcreate", "--yes", "--setautoactivation", "n",
	                                   resource->row.group, partition),
	                             &created);
	if (!created)
		fail("cannot create the volume group; the filters in lvm.conf must accept %s: %s",
		     partition, output + strspn(output, " "));
	return DRBD_EXIT_DONE;
}

static int word_join(const struct resource *resource, char **arguments)
{
	bool visible;
	promote_new(resource);
	stack_up(resource);
	run_try(WORDS("lvm", "vgs", resource->row.group), &visible);
	if (!visible)
		fail("LVM does not find '%s'; the filters in lvm.conf must accept "
		     "/dev/mapper/drbd%sp1",
		     resource->row.group, resource->minor);
	return DRBD_EXIT_DONE;
}

/* ---- adopting ---- */

static void check_options(const char *name)
{
	static const struct {
		const char *option, *wanted, *also, *danger;
	} rules[] = {
	    {"protocol", "C", "C", "a write can be lost with its host"},
	    {"after-sb-0pri", "discard-zero-changes", "disconnect",
	     "DRBD silently discards changes"},
	    {"after-sb-1pri", "consensus", "disconnect", "DRBD silently discards changes"},
	    {"after-sb-2pri", "disconnect", "disconnect", "DRBD silently discards changes"},
	};
	const char *value = configured_net_option(name, "allow-two-primaries");
	if (value == NULL || strcmp(value, "no") == 0)
		refuse("'%s' is not a classic stack: its configuration lacks allow-two-primaries",
		       name);
	for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++) {
		value = configured_net_option(name, rules[i].option);
		if (value != NULL && strcmp(value, rules[i].wanted) != 0 &&
		    strcmp(value, rules[i].also) != 0)
			refuse("with '%s %s' %s: change it to '%s' on both hosts, then run "
			       "'drbdadm adjust %s'",
			       rules[i].option, value, rules[i].danger, rules[i].wanted, name);
	}
}

static int word_examine(const struct resource *none, char **arguments)
{
	if (!drbd_name_legal(arguments[0]))
		refuse("'%.70s' is not the name of a resource", arguments[0]);
	check_options(arguments[0]);
	return word_inspect(none, arguments);
}

static int word_up(const struct resource *resource, char **arguments)
{
	stack_up(resource);
	return DRBD_EXIT_DONE;
}

static int word_down(const struct resource *resource, char **arguments)
{
	stack_down(resource);
	return DRBD_EXIT_DONE;
}

static int word_leave(const struct resource *resource, char **arguments)
{
	stack_release(resource);
	return DRBD_EXIT_DONE;
}

const struct helper_word stack_words[] = {
    {"stack-check", word_check, 2, 2, true},     {"stack-format", word_format, 0, 0, false},
    {"stack-join", word_join, 0, 0, false},      {"stack-leave", word_leave, 0, 0, false},
    {"stack-up", word_up, 0, 0, false},          {"stack-down", word_down, 0, 0, false},
    {"stack-examine", word_examine, 1, 1, true}, {0},
};
