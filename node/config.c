#include "node/config.h"

#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "node/net/host_lookup.h"
#include "node/net/net_address.h"
#include "actions/programs.h"
#include "proto/text/text.h"

#define HTTP_PORT 7801

enum key_type {
	TYPE_NAME,
	TYPE_HOOK, /* a file of run.d */
	TYPE_PATH,
	TYPE_TAGS,
	TYPE_HOSTS,
	TYPE_ADDRESSES,
	TYPE_WINDOW, /* one address, or "off" */
	TYPE_CHOICE,
	TYPE_COUNT,
	TYPE_SECONDS,
	TYPE_SIZE
};

struct key {
	const char *section, *name;
	enum key_type type;
	size_t offset;      /* in struct node_config */
	uint64_t min, max;  /* counts and sizes; max of a path: its buffer */
	const char *choices; /* "a|b|c": the value is the position */
	const char *value;  /* default, as a file would say it; "" leaves it unset */
	const char *help;
};

#define AT(field) offsetof(struct node_config, field)

static const struct key keys[] = {
	{"node", "name", TYPE_NAME, AT(name), 0, 0, NULL, "", "this node's name in the cluster"},
	{"node", "data", TYPE_PATH, AT(data), 0, CONFIG_PATH_SIZE, NULL, "/var/lib/essaim",
	 "folder for the node's key and store; one daemon per folder"},
	{"node", "listen", TYPE_ADDRESSES, AT(listen), 0, 0, NULL, "",
	 "ADDRESS:PORT for UDP and TCP; up to 4, comma-separated, all with the same port"},
	{"node", "advertise", TYPE_ADDRESSES, AT(advertise), 0, 0, NULL, "",
	 "ADDRESS:PORT at which other nodes reach this one; up to 4; default: same as listen"},
	{"node", "socket", TYPE_PATH, AT(socket), 0, SOCKET_PATH_SIZE, NULL,
	 "/run/essaim/essaim.sock", "control socket for the essaim command"},
	{"node", "hand", TYPE_PATH, AT(hand), 0, SOCKET_PATH_SIZE, NULL, "",
	 "socket of essaim-hand, which runs commands as root for this daemon; default: none"},
	{"node", "hooks", TYPE_PATH, AT(hooks), 0, CONFIG_PATH_SIZE, NULL, "/etc/essaim/hooks",
	 "folder for hooks: before.d and after.d (operations), run.d (by name), event.d (events), timer.d (periodic)"},
	{"node", "fence", TYPE_HOOK, AT(fence), 0, 0, NULL, "",
	 "executable in run.d that powers off a failed host and exits with 0 once it is off; default: none"},
	{"node", "tags", TYPE_TAGS, AT(tags), 0, 0, NULL, "", "this node's tags: KEY=VALUE, comma-separated"},
	{"node", "join", TYPE_HOSTS, AT(join), 0, 0, NULL, "",
	 "HOST[:PORT] of up to 16 members, comma-separated; a node without a cluster tries them until it is admitted"},
	{"node", "token_file", TYPE_PATH, AT(token_file), 0, CONFIG_PATH_SIZE, NULL, "",
	 "file with the token for 'join'; the daemon's user must be able to read it"},
	{"node", "witness", TYPE_CHOICE, AT(witness), 0, 0, "no|yes", "no", "yes or no: 'join' as a witness"},
	{"events", "timeout", TYPE_SECONDS, AT(handler_timeout), 1, 3600, NULL, "30",
	 "time after which an event handler is killed, in seconds or with a unit"},
	{"events", "interval", TYPE_SECONDS, AT(handler_interval), 1, 3600, NULL, "15",
	 "time between two runs of the handlers in timer.d, in seconds or with a unit"},
	{"http", "listen", TYPE_WINDOW, AT(http), 0, 0, NULL, "127.0.0.1:7801",
	 "ADDRESS:PORT of the web page, the JSON API and the metrics (all read-only), or off"},
	{"http", "token", TYPE_PATH, AT(http_token), 0, CONFIG_PATH_SIZE, NULL, "",
	 "file with the bearer token that HTTP clients must send; required unless listening on loopback"},
	{"kv", "readers", TYPE_CHOICE, AT(kv_readers), 0, 0, "all|group", "all",
	 "who may read kv values on this node: all, or group (root and the group essaim)"},
	{"storage", "observe", TYPE_CHOICE, AT(observe), 0, 0, "no|yes", "yes",
	 "yes or no: monitor LVM and DRBD, and report their state to the cluster"},
	{"dns", "observe", TYPE_CHOICE, AT(observe_dns), 0, 0, "no|yes", "yes",
	 "yes or no: look up the members' names in DNS, and report the results to the cluster"},
	{"log", "format", TYPE_CHOICE, AT(format), 0, 0, "text|json", "text", "text or json"},
	{"log", "level", TYPE_CHOICE, AT(level), 0, 0, "debug|info|notice|warning|error", "info",
	 "debug, info, notice, warning or error"},
	/* Memory is reserved by it at start but touched only as members come. */
	{"limits", "members_max", TYPE_COUNT, AT(members_max), 1, MEMBERS_MAX, NULL, "1000",
	 "maximum number of present members"},
	/* Less than 1M would not hold the largest values; 1G is far beyond a small ledger. */
	{"limits", "ledger_size", TYPE_SIZE, AT(ledger_size), 1u << 20, 1u << 30, NULL, "16M",
	 "capacity of the ledger, in bytes or with K, M, G"},
	{"limits", "console_idle", TYPE_SECONDS, AT(console_idle), 10, 7 * 24 * 3600, NULL, "900",
	 "idle time after which a virtual machine's console is closed, in seconds or with a unit"},
};
#define KEY_COUNT (sizeof keys / sizeof keys[0])
static_assert(KEY_COUNT <= CONFIG_KEYS_MAX, "raise CONFIG_KEYS_MAX");

/* ---- values ---- */

/* What a line of the file could not say again: inih cuts blanks and takes ';' for a comment. */
static bool prints_back(const char *value, size_t length)
{
	for (size_t i = 0; i < length; i++) {
		if ((unsigned char)value[i] < 0x20 || value[i] == 0x7f || value[i] == ';')
			return false;
	}
	return value[0] != ' ' && value[length - 1] != ' ';
}

static bool needs_quotes(const char *path)
{
	return strspn(path, "\"'#") > 0 || strstr(path, " #") != NULL || strstr(path, "\xc2\xa0") != NULL;
}

static int set_path(char *out, size_t capacity, const char *value, struct error *error)
{
	size_t length = strlen(value);
	if (length == 0)
		return error_set(error, -EINVAL, "a path is missing");
	if (length >= capacity)
		return error_set(error, -EINVAL, "'%s' is longer than %zu bytes", value, capacity - 1);
	if (!prints_back(value, length))
		return error_set(error, -EINVAL, "a path must not contain ';' or control characters, or begin or end with a space");
	if (needs_quotes(value) && strchr(value, '"') != NULL && strchr(value, '\'') != NULL)
		return error_set(error, -EINVAL, "a path that needs quotes cannot contain both kinds of quote");
	memset(out, 0, capacity); /* equal configs are equal bytes */
	memcpy(out, value, length);
	return 0;
}

static int set_name(char *out, const char *value, struct error *error)
{
	int status = name_check(value, error);
	if (status < 0)
		return status;
	memset(out, 0, NAME_MAX_SIZE + 1);
	memcpy(out, value, strlen(value));
	return 0;
}

static int set_hook(char *out, const char *value, struct error *error)
{
	if (value[0] != '\0' && (strlen(value) > NAME_MAX_SIZE || !program_hook_name(value)))
		return error_set(error, -EINVAL, "'%.80s' is not a valid hook name: use letters, digits and . - _", value);
	memset(out, 0, NAME_MAX_SIZE + 1);
	memcpy(out, value, strlen(value));
	return 0;
}

static int look_up(const struct node_config *config, const char *text, uint16_t port,
                   struct host_addresses *out, struct error *error)
{
	out->count = 0;
	if (host_is_name(text) && !config->looks_up_names)
		return error_set(error, -EINVAL, "'%.64s' is not an IP address", text);
	return host_lookup(text, port, out, error);
}

static bool has_address(const struct addresses *list, const struct address *address)
{
	for (uint32_t i = 0; i < list->count; i++) {
		if (address_equal(&list->list[i], address))
			return true;
	}
	return false;
}

/* Adds the addresses of one word to `list`, except those that `earlier` lines gave. */
static int add_host(const struct node_config *config, const struct addresses *earlier, const char *word,
                    struct addresses *list, struct error *error)
{
	struct host_addresses found;
	int status = look_up(config, word, DEFAULT_PORT, &found, error);
	for (uint32_t i = 0; status == 0 && i < found.count; i++) {
		/* Debian's installer maps the host's own name to 127.0.1.1. */
		if (host_is_name(word) && address_is_loopback(&found.list[i]) && strncmp(word, "localhost", 9) != 0)
			return error_set(error, -EINVAL,
			                 "'%.64s' resolves to a loopback address, which other nodes cannot reach: "
			                 "give the IP address, or correct /etc/hosts", word);
		if (has_address(earlier, &found.list[i]))
			continue;
		if (list->count == LISTEN_MAX)
			return error_set(error, -EINVAL, "more than %d addresses", LISTEN_MAX);
		list->list[list->count++] = found.list[i];
	}
	return status;
}

static int add_addresses(const struct node_config *config, struct addresses *out, const char *value,
                         struct error *error)
{
	struct addresses list = *out;
	for (struct bytes item; list_next(&value, &item);) {
		char *word = strndup((const char *)item.data, item.size);
		int status = word != NULL ? add_host(config, out, word, &list, error)
		                          : error_set(error, -ENOMEM, "out of memory");
		free(word);
		if (status < 0)
			return status;
	}
	*out = list;
	return 0;
}

/* The web server has one socket, so a name stands for its first address. */
static int set_window(const struct node_config *config, struct address *out, const char *value,
                      struct error *error)
{
	struct host_addresses found = {0};
	bool on;
	if (boolean_parse(value, &on))
		value = on ? "127.0.0.1" : NULL;
	int status = value != NULL ? look_up(config, value, HTTP_PORT, &found, error) : 0;
	if (status == 0)
		*out = found.list[0];
	return status;
}

/* A number without a unit means bytes or seconds. */
static int read_count(const struct key *key, const char *value, uint64_t *out, struct error *error)
{
	duration length;
	if (decimal_parse(value, UINT64_MAX, out))
		return 0;
	if (key->type == TYPE_SIZE)
		return size_parse(value, out, error);
	if (key->type != TYPE_SECONDS)
		return error_set(error, -EINVAL, "'%s' is not a number", value);
	if (duration_parse(value, &length, error) < 0)
		return -EINVAL;
	if (length % SECOND != 0)
		return error_set(error, -EINVAL, "'%s' is not a whole number of seconds", value);
	*out = (uint64_t)(length / SECOND);
	return 0;
}

static int set_count(uint32_t *out, const struct key *key, const char *value, struct error *error)
{
	uint64_t number = 0;
	if (read_count(key, value, &number, error) < 0)
		return -EINVAL;
	if (number < key->min || number > key->max)
		return error_set(error, -EINVAL, "'%s' is not between %llu and %llu%s", value,
		                 (unsigned long long)key->min, (unsigned long long)key->max,
		                 key->type == TYPE_SIZE ? " bytes" : key->type == TYPE_SECONDS ? " seconds" : "");
	*out = (uint32_t)number;
	return 0;
}

static int set_key(struct node_config *config, const struct key *key, const char *value,
                   struct error *error)
{
	void *field = (char *)config + key->offset;
	switch (key->type) {
	case TYPE_NAME:
		return set_name(field, value, error);
	case TYPE_HOOK:
		return set_hook(field, value, error);
	case TYPE_PATH:
		if (value[0] == '\0' && key->value[0] == '\0') {
			memset(field, 0, (size_t)key->max);
			return 0;
		}
		return set_path(field, (size_t)key->max, value, error);
	case TYPE_ADDRESSES:
		return add_addresses(config, field, value, error);
	case TYPE_TAGS:
		return config_add_tags(field, value, error);
	case TYPE_HOSTS:
		return config_add_hosts(field, value, error);
	case TYPE_WINDOW:
		return set_window(config, field, value, error);
	case TYPE_CHOICE:
		return choice_parse(key->choices, value, field, error);
	case TYPE_COUNT:
	case TYPE_SECONDS:
	case TYPE_SIZE:
		return set_count(field, key, value, error);
	}
	assert(!"a key type outside its enum");
	return -EINVAL;
}

int node_config_find(const char *section, const char *key, struct error *error)
{
	for (size_t i = 0; i < KEY_COUNT; i++) {
		if (strcasecmp(keys[i].section, section) == 0 && strcasecmp(keys[i].name, key) == 0)
			return (int)i;
	}
	return error_set(error, -EINVAL, "unknown key '%s' in section '%s'", key, section);
}

/* The size of a list's field; 0 for other types. */
static size_t list_size(enum key_type type)
{
	if (type == TYPE_TAGS)
		return sizeof(struct tag_set);
	if (type == TYPE_HOSTS)
		return sizeof(struct join_hosts);
	return type == TYPE_ADDRESSES ? sizeof(struct addresses) : 0;
}

bool node_config_is_list(int index)
{
	return list_size(keys[index].type) > 0;
}

int node_config_set_at(struct node_config *config, int index, const char *value, bool again,
                       struct error *error)
{
	if (node_config_is_list(index) && !again)
		memset((char *)config + keys[index].offset, 0, list_size(keys[index].type));
	return set_key(config, &keys[index], value, error);
}

int node_config_set(struct node_config *config, const char *section, const char *key,
                    const char *value, struct error *error)
{
	int index = node_config_find(section, key, error);
	return index < 0 ? index : node_config_set_at(config, index, value, false, error);
}

void node_config_defaults(struct node_config *out)
{
	memset(out, 0, sizeof *out);
	for (size_t i = 0; i < KEY_COUNT; i++) {
		if (keys[i].value[0] == '\0')
			continue;
		int status = set_key(out, &keys[i], keys[i].value, NULL);
		assert(status == 0); /* the table's own defaults are legal */
	}
}

/* ---- checking ---- */

static int check_no_twins(const char *key, const struct addresses *in, struct error *error)
{
	char text[ADDRESS_TEXT_SIZE];
	for (uint32_t i = 0; i < in->count; i++) {
		for (uint32_t k = 0; k < i; k++) {
			if (!address_equal(&in->list[i], &in->list[k]))
				continue;
			address_format(&in->list[i], text);
			return error_set(error, -EINVAL, "%s: '%s' is given twice", key, text);
		}
	}
	return 0;
}

static bool has_family(const struct addresses *in, uint8_t family)
{
	for (uint32_t i = 0; i < in->count; i++) {
		if (in->list[i].family == family)
			return true;
	}
	return false;
}

/* One that means every address leaves nothing of its family for another. */
static int check_wildcard(const struct addresses *in, const struct address *one,
                          struct error *error)
{
	char all[ADDRESS_TEXT_SIZE], text[ADDRESS_TEXT_SIZE];
	for (uint32_t i = 0; address_is_wildcard(one) && i < in->count; i++) {
		if (&in->list[i] == one || in->list[i].family != one->family)
			continue;
		address_format(one, all);
		address_format(&in->list[i], text);
		return error_set(error, -EINVAL,
		                 "listen: '%s' is a wildcard address that includes '%s': give only one of them", all,
		                 text);
	}
	return 0;
}

static int check_listen(const struct addresses *listen, struct error *error)
{
	if (listen->count == 0)
		return error_set(error, -EINVAL,
		                 "no address to listen on: give --listen ADDRESS:PORT, or 'listen' in [node]");
	int status = check_no_twins("listen", listen, error);
	for (uint32_t i = 0; status == 0 && i < listen->count; i++) {
		if (listen->list[i].port == 0)
			return error_set(error, -EINVAL, "listen: port 0 cannot be advertised to other nodes");
		if (listen->list[i].port != listen->list[0].port)
			return error_set(error, -EINVAL,
			                 "listen: all addresses need the same port, not %u and %u",
			                 (unsigned)listen->list[0].port,
			                 (unsigned)listen->list[i].port);
		status = check_wildcard(listen, &listen->list[i], error);
	}
	return status;
}

static int check_advertise(const struct node_config *config, struct error *error)
{
	const struct addresses *out = &config->advertise;
	for (uint32_t i = 0; i < out->count; i++) {
		char text[ADDRESS_TEXT_SIZE];
		const struct address *one = &out->list[i];
		address_format(one, text);
		if (address_is_wildcard(one))
			return error_set(error, -EINVAL,
			                 "'%s' is a wildcard address: set --advertise, or 'advertise' in [node], to the addresses that other nodes use",
			                 text);
		if (one->port == 0)
			return error_set(error, -EINVAL, "advertise: port 0 cannot be reached");
		if (!has_family(&config->listen, one->family))
			return error_set(error, -EINVAL,
			                 "advertise: '%s' is IPv%u, but no address of 'listen' is", text,
			                 (unsigned)one->family);
	}
	return check_no_twins("advertise", out, error);
}

static int check_window(const struct node_config *config, struct error *error)
{
	char text[ADDRESS_TEXT_SIZE];
	const struct address *at = &config->http;
	if (at->family == 0 || address_is_loopback(at) || config->http_token[0] != '\0')
		return 0;
	address_format(at, text);
	return error_set(error, -EINVAL,
	                 "http: '%s' is not a loopback address, so 'token' in [http] must name a token file",
	                 text);
}

int node_config_check(struct node_config *config, struct error *error)
{
	if (config->name[0] == '\0')
		return error_set(error, -EINVAL, "the node has no name: give --name, or 'name' in [node]");
	if (config->join.count > 0 && config->token_file[0] == '\0')
		return error_set(error, -EINVAL, "'join' needs 'token_file' in [node]: see 'essaim help token create'");
	int status = config_checks_complete(&config->checks, error);
	if (status == 0)
		status = check_listen(&config->listen, error);
	if (status < 0)
		return status;
	if (config->advertise.count == 0)
		config->advertise = config->listen;
	status = check_advertise(config, error);
	return status < 0 ? status : check_window(config, error);
}

/* ---- printing ---- */

static void print_addresses(const struct addresses *addresses, FILE *out)
{
	for (uint32_t i = 0; i < addresses->count; i++) {
		char text[ADDRESS_TEXT_SIZE];
		address_format(&addresses->list[i], text);
		fprintf(out, "%s%s", i == 0 ? "" : ", ", text);
	}
}

static void print_window(const struct address *address, FILE *out)
{
	char text[ADDRESS_TEXT_SIZE];
	address_format(address, text);
	fputs(address->family == 0 ? "off" : text, out);
}

static void print_choice(const char *choices, uint32_t position, FILE *out)
{
	struct bytes choice = choice_at(choices, position);
	fwrite(choice.data, 1, choice.size, out);
}

static void print_text(const char *text, FILE *out)
{
	const char *quote = !needs_quotes(text) ? "" : strchr(text, '"') != NULL ? "'" : "\"";
	fprintf(out, "%s%s%s", quote, text, quote);
}

static void print_size(uint32_t size, FILE *out)
{
	if (size % (1u << 20) == 0)
		fprintf(out, "%uM", size >> 20);
	else if (size % (1u << 10) == 0)
		fprintf(out, "%uK", size >> 10);
	else
		fprintf(out, "%u", size);
}

static void print_value(const struct node_config *config, const struct key *key, FILE *out)
{
	const void *field = (const char *)config + key->offset;
	switch (key->type) {
	case TYPE_NAME:
	case TYPE_HOOK:
	case TYPE_PATH:
		print_text(field, out);
		break;
	case TYPE_ADDRESSES:
		print_addresses(field, out);
		break;
	case TYPE_TAGS:
		config_print_tags(field, out);
		break;
	case TYPE_HOSTS:
		config_print_hosts(field, out);
		break;
	case TYPE_WINDOW:
		print_window(field, out);
		break;
	case TYPE_CHOICE:
		print_choice(key->choices, *(const uint32_t *)field, out);
		break;
	case TYPE_COUNT:
	case TYPE_SECONDS:
		fprintf(out, "%u", *(const uint32_t *)field);
		break;
	case TYPE_SIZE:
		print_size(*(const uint32_t *)field, out);
		break;
	}
}

void node_config_print(const struct node_config *config, FILE *out)
{
	const char *section = "";
	for (size_t i = 0; i < KEY_COUNT; i++) {
		if (strcmp(section, keys[i].section) != 0) {
			fprintf(out, "%s[%s]\n", i == 0 ? "" : "\n", keys[i].section);
			section = keys[i].section;
		}
		fprintf(out, "# %s\n%s = ", keys[i].help, keys[i].name);
		print_value(config, &keys[i], out);
		fputc('\n', out);
	}
	config_checks_print(&config->checks, out);
}
