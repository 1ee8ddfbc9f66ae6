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
	VM_OPTION_LIVE = 1,     /* It needs no restart of the guest. */
	VM_OPTION_ARGUMENT = 2, /* Operations and drivers take it by itself, not in "settings". */
};

/* Expands to its other arguments if `guests` includes containers. */
#define VM_IF_CONTAINERS(guests, ...) VM_IF_CONTAINERS_##guests(__VA_ARGS__)
#define VM_IF_CONTAINERS_ALL(...) __VA_ARGS__
#define VM_IF_CONTAINERS_MACHINES(...)

enum vm_option_guests { VM_OPTION_MACHINES, VM_OPTION_ALL };

struct vm_option {
	const char *key; /* NULL ends the list */
	const char *name;
	enum vm_option_guests guests;
	unsigned flags;
	uint32_t level;    /* The hosts of a cluster below it might ignore the option. */
	const char *title; /* follows "change its" */
};

extern const struct vm_option vm_options[];

struct arguments;

/* A new object with the options of `args` that a driver takes in "settings". */
json_t *vm_options_settings(const json_t *args);
/* Whether an operation `vm set` changes an option that has none of the flags `except`. */
bool vm_options_changed(const struct arguments *arguments, unsigned except);
/* Whether a definition has QEMU emulate the CPU. */
bool vm_is_emulated(struct bytes xml);

#endif
