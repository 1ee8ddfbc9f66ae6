/*
 * shrink.c: the three steps of `volume shrink`.
 *
 * Invariant: a volume is reduced only while this process holds it exclusively, after reading from
 * the superblock that a clean file system ends within the new size.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdckdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "actions/programs.h"
#include "node/hand/lvm/lvm_helper.h"
#include "proto/text/text.h"

#define E2FSCK "/sbin/e2fsck"
#define MIB (UINT64_C(1) << 20)
#define QUOTED_MAX 200

struct shrink {
	const char *lvm, *settings, *volume;
	char path[512];
	uint64_t wanted, volume_size, file_system_size, block_size;
	bool in_use, clean;
};

static const char *required_tool(enum program program)
{
	const char *path = tool_path(program);
	if (path == NULL)
		refuse("'%s' is not installed: apt install e2fsprogs util-linux",
		       program_name(program));
	return path;
}

/* The tools give their reason last. */
static const char *end_of(const char *text)
{
	size_t size = strlen(text);
	return size > QUOTED_MAX ? text + size - QUOTED_MAX : text;
}

static const char *field(const char *text, const char *label)
{
	const char *at = strstr(text, label);
	if (at == NULL)
		refuse("'%s' is missing from a tool's output: %s", label, end_of(text));
	at += strlen(label);
	return at + strspn(at, " \t");
}

static uint64_t number(const char *text)
{
	uint64_t value = 0;
	if (!decimal_scan(&text, &value) || value == 0)
		refuse("a size was expected at '%.20s'", text);
	return value;
}

static void examine_volume(struct shrink *s)
{
	char *text = tool_output(WORDS(s->lvm, "lvs", "--config", s->settings, "--noheadings",
	                               "--nameprefixes", "--unquoted", "--units", "b", "-o",
	                               "lv_attr,lv_size", s->volume));
	const char *attributes = field(text, "LVM2_LV_ATTR=");
	if (strlen(attributes) < 6 || strncmp(attributes, "-w", 2) != 0)
		refuse("%s is thin, RAID, read-only, a snapshot or has snapshots: lvs %s", s->path,
		       s->volume);
	if (attributes[4] != 'a')
		refuse("%s is not active: lvchange -ay %s", s->path, s->volume);
	s->volume_size = number(field(text, "LVM2_LV_SIZE="));
	s->in_use = attributes[5] != '-';
	free(text);
}

/* udev opens a device for a moment after each change. */
static void wait_until_unused(struct shrink *s)
{
	for (int attempt = 0; attempt < 4; attempt++) {
		examine_volume(s);
		if (!s->in_use)
			return;
		usleep(500 * 1000);
	}
	fail_with(CAUSE_EXIT(CAUSE_IN_USE), "%s is mounted or otherwise in use: umount %s", s->path,
	          s->path);
}

/* blkid reports DRBD or RAID metadata at the volume's end in place of the file system. */
static void examine_file_system(struct shrink *s)
{
	bool found;
	char *text = tool_run(WORDS(required_tool(PROGRAM_SIGNATURES), "-p", "-o", "value", "-s",
	                            "TYPE", "-s", "PTTYPE", s->path),
	                      &found);
	if (!found || (strcmp(text, "ext3\n") != 0 && strcmp(text, "ext4\n") != 0))
		refuse("only ext3 and ext4 can be shrunk, and %s holds %.40s(see: wipefs %s)",
		       s->path, found ? text : "unknown data ", s->path);
	free(text);
	text = tool_run(WORDS(required_tool(PROGRAM_EXT_HEADER), "-h", s->path), &found);
	if (!found)
		refuse("the file system is damaged: e2fsck -f %s", s->path);
	/* The label and the mount point come first, and are anybody's text. */
	const char *header = text;
	while (strstr(header, "\nFilesystem magic number:") != NULL)
		header = field(header, "\nFilesystem magic number:");
	s->block_size = number(field(header, "\nBlock size:"));
	if (ckd_mul(&s->file_system_size, number(field(header, "\nBlock count:")), s->block_size))
		refuse("the superblock is damaged: e2fsck -f %s", s->path);
	s->clean = strncmp(field(header, "\nFilesystem state:"), "clean\n", 6) == 0 &&
	           strstr(header, "needs_recovery") == NULL;
	free(text);
}

static void check(const struct shrink *s)
{
	bool passed;
	if (s->wanted >= s->volume_size)
		refuse("%s has %" PRIu64 " MiB: give a smaller size", s->path,
		       s->volume_size / MIB);
	/* e2fsck also exits with an error code after a successful repair. */
	char *text = tool_run(WORDS(E2FSCK, "-f", "-p", s->path), &passed);
	if (!passed)
		refuse("the check found errors, and nothing was shrunk. Run 'e2fsck -f %s' and try "
		       "again. It said: %s",
		       s->path, end_of(text));
	free(text);
	text = tool_output(WORDS(required_tool(PROGRAM_EXT_MINIMUM), "-P", s->path));
	uint64_t least = number(field(text, "minimum size of the filesystem:")) * s->block_size;
	if (least > s->wanted)
		refuse("its files need at least %" PRIu64 " MiB: give a larger size",
		       (least + MIB - 1) / MIB);
	free(text);
}

static void shrink_file_system(const struct shrink *s)
{
	char size[24];
	bool done;
	if (s->file_system_size <= s->wanted)
		return;
	snprintf(size, sizeof size, "%" PRIu64, s->wanted / s->block_size);
	char *text = tool_run(WORDS(required_tool(PROGRAM_EXT_MINIMUM), s->path, size), &done);
	if (!done)
		refuse("resize2fs failed, and the volume keeps its size. Run 'e2fsck -f %s' before "
		       "you mount it. It said: %s",
		       s->path, end_of(text));
	free(text);
}

static void shrink_volume(struct shrink *s)
{
	char size[24];
	if (s->volume_size == s->wanted)
		return;
	int held = open(s->path, O_RDONLY | O_EXCL | O_CLOEXEC);
	if (held < 0)
		refuse("cannot open %s exclusively (%s): umount %s", s->path, strerror(errno),
		       s->path);
	examine_file_system(s);
	if (!s->clean || s->file_system_size > s->wanted)
		refuse("the file system has changed meanwhile, so the volume keeps its size: "
		       "repeat the command");
	snprintf(size, sizeof size, "%" PRIu64 "b", s->wanted);
	free(tool_output(
	    WORDS(s->lvm, "lvreduce", "--config", s->settings, "--force", "-L", size, s->volume)));
	close(held);
}

void shrink_step(const char *lvm, const char *settings, char *const words[3])
{
	struct shrink s = {
	    .lvm = lvm, .settings = settings, .volume = words[1], .wanted = number(words[2])};
	if (s.volume[0] == '/' || strchr(s.volume, '/') == NULL ||
	    strchr(s.volume, '/') != strrchr(s.volume, '/'))
		refuse("'%s' is not GROUP/NAME", s.volume);
	snprintf(s.path, sizeof s.path, "/dev/%s", s.volume);
	if (strcmp(words[0], "shrink-volume") == 0) {
		examine_volume(&s);
		shrink_volume(&s);
		return;
	}
	wait_until_unused(&s);
	examine_file_system(&s);
	if (strcmp(words[0], "shrink-check") == 0)
		check(&s);
	else
		shrink_file_system(&s);
}
