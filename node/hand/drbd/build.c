/*
 * build.c: the words that create and remove a copy of a resource.
 */
#include "node/hand/drbd/drbd_helper.h"

static int link_word(const struct resource *resource, char **arguments)
{
	resource_link(resource);
	return DRBD_EXIT_DONE;
}

const struct helper_word build_words[] = {
    {.name = "link", .run = link_word},
    {0},
};
