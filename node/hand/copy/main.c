/*
 * main.c: the arguments and the input of essaim-copy (copy.h).
 */
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "node/hand/copy/channel.h"
#include "node/hand/copy/copy.h"
#include "node/hand/import/import.h"
#include "node/hand/volume/pool.h"
#include "proto/text/text.h"
#include "proto/text/value.h"

#define USAGE "usage: essaim-copy WORD ...: a helper of essaim-hand, see essaim-hand(8)"

static const struct {
	const char *word;
	void (*run)(const struct disk_list *list);
} words[] = {
    {"inspect", sources_inspect},
    {"keep", sources_keep},
    {"restore", sources_restore},
    {"delete", sources_delete},
    {"create", targets_create},
    {"remove", targets_remove},
    {"release", targets_release},
    {"pull", copy_pull},
    {"observe", sources_observe},
    {"publish", targets_publish},
    {"update", copy_update},
    {"recover", sources_recover},
    {"unrecover", sources_unrecover},
    {"roll-back", sources_roll_back},
    {"firmware", firmware_replace},
    {"space", space_require},
    {"check-tags", sources_check_tags},
};

static bool read_list(struct disk_list *out)
{
	static char line[DISK_LIST_TEXT_MAX + 2];
	if (fgets(line, sizeof line, stdin) == NULL)
		return false;
	if (!disk_list_decode(text_bytes(line), out) || out->tag[0] == '\0')
		fail("the list of disks is malformed");
	return true;
}

static struct space_guard guard;

static void take_space(size_t size)
{
	space_take(&guard, -1, size);
}

static void forward(const char *path)
{
	static const char folder[] = "/run/libvirt/";
	struct error error;
	if (strncmp(path, folder, sizeof folder - 1) != 0 || strstr(path, "/../") != NULL)
		fail("'%s' is not one of libvirt's sockets", path);
	if (channel_forward_to(path, take_space, &error) < 0)
		fail("%s", error.text);
}

int main(int argc, char **argv)
{
	static struct disk_list list;
	uint64_t index;
	signal(SIGPIPE, SIG_IGN);
	if (argc >= 3 && strcmp(argv[1], "pool") == 0)
		return pool_main(argv + 2);
	if (import_main(argc, argv, read_list))
		return COPY_DONE;
	if (argc >= 3 && strcmp(argv[1], "forward") == 0) {
		if (argc > 3 && read_list(&list))
			guard = (struct space_guard){.disks = list.disks, .count = list.count};
		/* Measuring a pool can take long, and QEMU allows 10 seconds for its handshake. */
		for (uint32_t i = 0; i < guard.count; i++) {
			if (list.disks[i].to.kind == DISK_POOLED)
				take_space(0);
		}
		forward(argv[2]);
		return COPY_DONE;
	}
	if (argc == 3 && strcmp(argv[1], "send") == 0 && read_list(&list) &&
	    decimal_parse(argv[2], DISKS_MAX, &index) && index < list.count) {
		copy_send(&list, (uint32_t)index);
		return COPY_DONE;
	}
	bool feeds = argc == 5 && strcmp(argv[1], "feed") == 0;
	if ((feeds || (argc == 3 && strcmp(argv[1], "fetch") == 0)) && read_list(&list) &&
	    list.count == 1 && list.stream_bytes > 0 &&
	    decimal_parse(argv[feeds ? 3 : 2], list.disks[0].size_bytes, &index)) {
		if (feeds)
			copy_feed(&list, argv[2], index);
		else
			copy_fetch(&list, index);
		return COPY_DONE;
	}
	for (size_t i = 0; argc == 2 && i < sizeof words / sizeof words[0]; i++) {
		if (strcmp(argv[1], words[i].word) != 0 || !read_list(&list))
			continue;
		words[i].run(&list);
		return COPY_DONE;
	}
	fail(USAGE);
}
