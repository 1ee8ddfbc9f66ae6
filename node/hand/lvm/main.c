/*
 * main.c: essaim-lvm COMMAND ARGUMENT... The hand has checked the arguments (actions/programs.h).
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "actions/programs.h"
#include "node/hand/lvm/lvm_helper.h"

#define ADDED_WORDS_MAX 16

struct lvm_call {
	const char *lvm, *settings;
	const char *words[PROGRAM_ARGUMENTS_MAX + ADDED_WORDS_MAX];
};

/* lvm COMMAND... --config SETTINGS ARGUMENTS...; valid until the next call. */
static const char *const *compose(struct lvm_call *call, const char *const *command,
                                  char *const *arguments)
{
	const char **word = call->words;
	*word++ = call->lvm;
	while (*command != NULL)
		*word++ = *command++;
	*word++ = "--config";
	*word++ = call->settings;
	while (*arguments != NULL)
		*word++ = *arguments++;
	*word = NULL;
	return call->words;
}

/* While a DRBD resource is down nothing holds its logical volume open, so LVM would not object. */
static void refuse_backing_disks(struct lvm_call *call, const struct hidden_devices *hidden,
                                 char *const *selection)
{
	char *text = tool_output(compose(
	    call, WORDS("lvs", "--noheadings", "--separator", " ", "-o", "lv_path,lv_dm_path"),
	    selection));
	for (char *rest = text, *path; (path = strsep(&rest, " \n")) != NULL;) {
		if (path[0] == '/' && hidden_devices_have(hidden, path))
			fail_with(
			    CAUSE_EXIT(CAUSE_IN_USE),
			    "it is in use: %s is the backing disk of a DRBD resource: drbdadm dump",
			    path);
	}
	free(text);
}

static bool is_shrink_step(int argc, char **argv)
{
	return argc == 4 && strncmp(argv[1], "shrink-", 7) == 0;
}

static void protect_backing_disks(struct lvm_call *call, const struct hidden_devices *hidden,
                                  int argc, char **argv)
{
	char volume[512];
	if (hidden->count == 0)
		return;
	if (strcmp(argv[1], "lvremove") == 0)
		refuse_backing_disks(call, hidden, argv + 2);
	if (is_shrink_step(argc, argv))
		refuse_backing_disks(call, hidden, (char *[]){argv[2], NULL});
	if (strcmp(argv[1], "lvrename") == 0 && argc == 5) {
		snprintf(volume, sizeof volume, "%s/%s", argv[2], argv[3]);
		refuse_backing_disks(call, hidden, (char *[]){volume, NULL});
	}
}

/*
 * An existing mapping may be older than the metadata. A refresh corrects its size but keeps a
 * snapshot's table of copied blocks, so the mapping is built anew unless a volume is open.
 */
[[noreturn]] static void activate(struct lvm_call *call, char *const *volumes)
{
	bool deactivated;
	free(tool_run(compose(call, WORDS("lvchange", "--yes", "-an"), volumes), &deactivated));
	if (!deactivated)
		free(tool_output(compose(call, WORDS("lvchange", "--refresh"), volumes)));
	tool_exec(compose(call, WORDS("lvchange", "--yes", "-ay", "-K"), volumes));
}

/* stdin is a socket. The caller pauses a guest between the two bytes, when the settings are ready.
 */
[[noreturn]] static void create_when_told(struct lvm_call *call, char *const *arguments)
{
	char byte = '+';
	if (write(STDIN_FILENO, &byte, 1) != 1 || read(STDIN_FILENO, &byte, 1) != 1)
		refuse("the snapshot was cancelled");
	tool_exec(compose(call, WORDS("lvcreate"), arguments));
}

int main(int argc, char **argv)
{
	struct hidden_devices hidden;
	struct lvm_call call = {.lvm = tool_path(PROGRAM_LVM_REPORT)};
	if (argc < 2 || argc > PROGRAM_ARGUMENTS_MAX + 1)
		refuse(
		    "usage: essaim-lvm COMMAND ...: a helper of essaim-hand, see essaim-hand(8)");
	if (call.lvm == NULL)
		refuse("'lvm' is not installed on this node: apt install lvm2");
	bool backing = argc == 3 && strcmp(argv[1], "activate-backing") == 0;
	hidden_devices_find(!backing, &hidden);
	call.settings = lvm_settings(call.lvm, &hidden);
	protect_backing_disks(&call, &hidden, argc, argv);
	hidden_devices_free(&hidden);
	if (is_shrink_step(argc, argv)) {
		shrink_step(call.lvm, call.settings, argv + 1);
		_exit(0);
	}
	if (backing)
		tool_exec(compose(&call, WORDS("lvchange", "--yes", "-ay", "-K"), argv + 2));
	if (strcmp(argv[1], "activate") == 0)
		activate(&call, argv + 2);
	if (strcmp(argv[1], "lvcreate-when-told") == 0)
		create_when_told(&call, argv + 2);
	tool_exec(compose(&call, WORDS(argv[1]), argv + 2));
}
