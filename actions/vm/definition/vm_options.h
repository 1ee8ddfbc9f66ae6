/*
 * vm_options.h: the columns of vm_options.inc that every program can use.
 */
#ifndef ESSAIM_VM_OPTIONS_H
#define ESSAIM_VM_OPTIONS_H

#include <jansson.h>

#include "proto/words.h"

#define VM_CREATE_OPTIONS_LEVEL 7 /* from which `vm create` takes the options of `vm set` */
#define VM_EMULATED_TEXT "is emulated without KVM, which is many times slower"

enum vm_option_flag {
	VM_OPTION_LIVE = 1,       /* It needs no restart of the guest. */
	VM_OPTION_CONTAINERS = 2, /* Containers have it too. */
};

struct vm_option {
	const char *key; /* NULL ends the list */
	const char *name;
	unsigned flags;
	uint32_t level;    /* The hosts of a cluster below it might ignore the option. */
	const char *title; /* follows "change its" */
};

extern const struct vm_option vm_options[];

/* A new object with those of `args` that are options. */
json_t *vm_options_given(const json_t *args);
/* `titles` is a list with commas. */
bool vm_options_need_restart(const char *titles);
/* Whether a definition has QEMU emulate the CPU. */
bool vm_is_emulated(struct bytes xml);

#endif
