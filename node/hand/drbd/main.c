/*
 * main.c: essaim-drbd WORD ARGUMENT...: finds the word and runs it for each resource on stdin.
 */
#include <stdio.h>
#include <string.h>

#include "node/hand/drbd/drbd_helper.h"
#include "node/hand/drbd/fence.h"
#include "node/hand/drbd/reading.h"
#include "node/hand/drbd/recover.h"
#include "node/hand/drbd/stack.h"

static const struct helper_word *const tables[] = {
    adjust_words, saved_words, build_words,   fence_words,   role_words,
    upkeep_words, stack_words, recover_words, reading_words, connection_words,
};

static const struct helper_word *find_word(const char *name)
{
	for (size_t i = 0; i < sizeof tables / sizeof(const struct helper_word *); i++) {
		for (const struct helper_word *word = tables[i]; word->name != NULL; word++) {
			if (strcmp(word->name, name) == 0)
				return word;
		}
	}
	return NULL;
}

static int run_for_each(const struct helper_word *word, char **arguments, struct bytes input)
{
	struct resource resource;
	int side, status = DRBD_EXIT_DONE;
	if (word->after != NULL)
		status = run_for_each(find_word(word->after), arguments, input);
	while (status == DRBD_EXIT_DONE && input.size > 0) {
		if (!drbd_call_take(&input, &resource.row, &side))
			refuse("essaim-drbd needs a valid resource on its standard input");
		resource.own = &resource.row.copies[side];
		resource.peer = &resource.row.copies[1 - side];
		snprintf(resource.minor, sizeof resource.minor, "%u", resource.row.minor);
		snprintf(resource.device, sizeof resource.device, "/dev/drbd%u",
		         resource.row.minor);
		run_isolate(&resource);
		status = word->run(&resource, arguments);
		fflush(stdout);
	}
	return status;
}

int main(int argc, char **argv)
{
	const struct helper_word *word = argc < 2 ? NULL : find_word(argv[1]);
	if (word == NULL || argc - 2 < word->arguments_min || argc - 2 > word->arguments_max)
		refuse("usage: essaim-drbd WORD ...: a helper of essaim-hand, see essaim-hand(8)");
	if (word->without_resource)
		return word->run(NULL, argv + 2);
	static uint8_t text[PROGRAM_INPUT_MAX];
	return run_for_each(word, argv + 2,
	                    (struct bytes){text, fread(text, 1, sizeof text, stdin)});
}
