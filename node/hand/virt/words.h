/*
 * words.h: runs the commands of essaim-virt, as actions/guest_words.inc declares them.
 */
#ifndef ESSAIM_VIRT_WORDS_H
#define ESSAIM_VIRT_WORDS_H

#include "node/hand/virt/virt.h"

enum {
	BY_UUID = 1 << 0,      /* The first argument is `uuid`, and `words` follow it. */
	OPTIONAL = 1 << 1,     /* Likewise, and `domain` is that machine or NULL. */
	EXISTING = 1 << 2,     /* Likewise, and the machine must exist. */
	MORE = 1 << 3,         /* Further arguments are allowed. */
	READS_XML = 1 << 4,    /* `xml` is a definition from standard input. */
	SHOWN = 1 << 5,        /* The machine's state is printed after a success. */
	OBJECTIONS = 1 << 6,   /* The reasons of a refusal are the answer, and it succeeds. */
	EVENT_LOOP = 1 << 7,   /* It runs one, so it can answer libvirtd's keepalives. */
	EVEN_IF_AWAY = 1 << 8, /* `libvirt` is NULL if it does not answer. */
	NO_LIBVIRT = 1 << 9,   /* `libvirt` is always NULL. */
	CEPH_TAGS = 1 << 10,   /* The recorded tags of its images may follow (ceph_disk.h). */
};

unsigned virt_word_flags(const struct guest_word *word);
/* `words` are the command's arguments, and end with NULL. Returns an exit code. */
int virt_perform(virConnectPtr libvirt, const struct guest_word *word, char **words);

#endif
