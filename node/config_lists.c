#include "node/config_lists.h"

#include <errno.h>
#include <string.h>

#include "node/net/host_lookup.h"
#include "proto/text/text.h"

bool join_host_split(const char *host, char out_name[JOIN_HOST_SIZE], uint16_t *out_port)
{
	const char *port_text;
	uint64_t port = DEFAULT_PORT;
	if (!host_is_name(host) || !address_split(host, out_name, JOIN_HOST_SIZE, &port_text) ||
	    (port_text != NULL && !decimal_parse(port_text, UINT16_MAX, &port)))
		return false;
	*out_port = (uint16_t)port;
	return port != 0;
}

int config_add_hosts(struct join_hosts *hosts, const char *value, struct error *error)
{
	for (struct bytes item; list_next(&value, &item);) {
		char host[JOIN_HOST_SIZE] = "", name[JOIN_HOST_SIZE];
		struct address address;
		if (hosts->count == JOIN_HOSTS_MAX || item.size >= sizeof host)
			return error_set(error, -EINVAL, "the limit is %d hosts of %d bytes each",
			                 JOIN_HOSTS_MAX, JOIN_HOST_SIZE - 1);
		memcpy(host, item.data, item.size);
		if (address_parse(host, &address, NULL) < 0 &&
		    !join_host_split(host, name, &address.port))
			return error_set(error, -EINVAL, "'%s' is not HOST or HOST:PORT", host);
		memcpy(hosts->list[hosts->count++], host, sizeof host);
	}
	return 0;
}

int config_add_tags(struct tag_set *tags, const char *value, struct error *error)
{
	for (struct bytes item, earlier; list_next(&value, &item);) {
		struct tag tag = tag_split(item);
		const char *text = (const char *)item.data;
		if (tag.value.data == NULL || strcspn(text, "\"';") < item.size)
			return error_set(
			    error, -EINVAL,
			    "'%.*s' is not KEY=VALUE without blanks, commas, quotes or ';'",
			    (int)item.size, text);
		if (tag_find(tag_set_bytes(tags), tag.key, &earlier) &&
		    !tag_matches(tag_set_bytes(tags), &tag))
			return error_set(error, -EINVAL,
			                 "'%.*s' is given twice, with different values",
			                 (int)tag.key.size, text);
		if (tag_set_change(tags, &tag, error) < 0)
			return -EINVAL;
	}
	return 0;
}

void config_print_hosts(const struct join_hosts *hosts, FILE *out)
{
	for (uint32_t i = 0; i < hosts->count; i++)
		fprintf(out, "%s%s", i > 0 ? "\njoin = " : "", hosts->list[i]);
}

void config_print_tags(const struct tag_set *tags, FILE *out)
{
	for (size_t i = 0; i + 1 < tags->size; i++) {
		if (tags->text[i] == '\n')
			fputs("\ntags = ", out);
		else
			fputc(tags->text[i], out);
	}
}
