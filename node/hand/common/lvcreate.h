/*
 * lvcreate.h: every helper creates logical volumes with the command of the volume verbs.
 */
#ifndef ESSAIM_HAND_LVCREATE_H
#define ESSAIM_HAND_LVCREATE_H

#include <string.h>

#include "actions/storage/lvm.h"

/* The argv of `program`, valid until the next call. If it overflows, LVM gets no arguments. */
static inline const char **lvcreate_words(const char *program, const struct lvm_create *create)
{
	static struct command_line command;
	static const char *words[COMMAND_WORDS_MAX + 2];
	lvm_create_call(create, &command);
	size_t count = command.overflow ? 1 : command.word_count;
	words[0] = program;
	memcpy(words + 1, command.words, count * sizeof words[0]);
	words[count + 1] = NULL;
	return words;
}

#endif
