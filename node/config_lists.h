/*
 * config_lists.h: the values of `tags` and `join` in essaim.conf. Each line adds to its list.
 */
#ifndef ESSAIM_CONFIG_LISTS_H
#define ESSAIM_CONFIG_LISTS_H

#include <stdio.h>

#include "proto/records/tag.h"

#define JOIN_HOSTS_MAX 16
#define JOIN_HOST_SIZE 192

/* As written. Names are looked up at each attempt to join. */
struct join_hosts {
	uint32_t count;
	char list[JOIN_HOSTS_MAX][JOIN_HOST_SIZE];
};

/* Splits "NAME" or "NAME:PORT". False for anything else, including a numeric address. */
bool join_host_split(const char *host, char out_name[JOIN_HOST_SIZE], uint16_t *out_port);

/* Both return 0 or a negative errno. */
int config_add_hosts(struct join_hosts *hosts, const char *value, struct error *error);
int config_add_tags(struct tag_set *tags, const char *value, struct error *error);

/* Both continue a line "KEY = ", and repeat the key for each item, since lines are limited in
 * length. */
void config_print_hosts(const struct join_hosts *hosts, FILE *out);
void config_print_tags(const struct tag_set *tags, FILE *out);

#endif
