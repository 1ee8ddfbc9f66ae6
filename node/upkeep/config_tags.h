/*
 * config_tags.h: commits the tags of essaim.conf, if they differ from those reported last
 * (gossip/tags.h).
 */
#ifndef ESSAIM_CONFIG_TAGS_H
#define ESSAIM_CONFIG_TAGS_H

#include "node/body.h"

/* The result is released with free(). */
struct config_tags *config_tags_create(struct body *body);

#endif
