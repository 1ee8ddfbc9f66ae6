#include "actions/vm/attachments/attachment.h"

#include <string.h>

#include "actions/engine/verb.h"
#include "proto/text/text.h"

#define PCI_SLOT_MAX 0x1f
#define PCI_FUNCTION_MAX 7

const char *attachment_kind_name(enum attachment_kind kind)
{
	static const char *const names[ATTACHMENT_KINDS] = {"mount", "device", "pci", "usb"};
	return names[kind];
}

bool path_is_within(const char *path, const char *folder)
{
	size_t size = strlen(folder);
	return size > 0 && strncmp(path, folder, size) == 0 &&
	       (path[size] == '\0' || path[size] == '/' || folder[size - 1] == '/');
}

uint64_t hex_prefix(const char *text, const char **out_end)
{
	const char *digits = text + (strncmp(text, "0x", 2) == 0 ? 2 : 0);
	size_t count = strspn(digits, "0123456789abcdefABCDEF");
	uint64_t number = 0;
	for (size_t i = 0; i < count; i++)
		number = number << 4 | (uint64_t)(digits[i] <= '9' ? digits[i] - '0'
		                                                   : (digits[i] | ' ') - 'a' + 10);
	if (out_end != NULL)
		*out_end = count > 0 && count <= 2 * sizeof number ? digits + count : text;
	return number;
}

/* ---- the options ---- */

/* Drops repeated and final slashes. */
static const char *parse_path(const char *text, size_t size, char out[ATTACHMENT_PATH_MAX + 1])
{
	char closed[ATTACHMENT_PATH_MAX + 2];
	size_t used = 0;
	if (size == 0 || text[0] != '/')
		return "a path must begin with /";
	for (size_t i = 0; i < size; i++) {
		if ((unsigned char)text[i] < ' ' || text[i] == '\x7f')
			return "a path cannot contain control characters";
		if (text[i] == '/' && (i + 1 < size ? text[i + 1] == '/' : used > 0))
			continue;
		if (used == ATTACHMENT_PATH_MAX)
			return "a path can have at most 200 bytes";
		out[used++] = text[i];
	}
	out[used] = '\0';
	say(closed, sizeof closed, "%s/", out);
	return strstr(closed, "/../") != NULL || strstr(closed, "/./") != NULL ||
	               strstr(closed, ":/") != NULL
	           ? "no part of a path can be . or .., or end with a colon"
	           : NULL;
}

static const char *parse_mount(const char *value, struct attachment *out)
{
	const char *middle = strstr(value, ":/");
	if (middle == NULL)
		return "it must be HOST:GUEST or HOST:GUEST:ro, such as /tank/photos:/photos";
	const char *target = middle + 1, *mode = target + strcspn(target, ":");
	out->readonly = strcmp(mode, ":ro") == 0;
	if (mode[0] != '\0' && !out->readonly && strcmp(mode, ":rw") != 0)
		return "only :ro or :rw can follow the guest's path";
	const char *wrong = parse_path(value, (size_t)(middle - value), out->source);
	if (wrong == NULL)
		wrong = parse_path(target, (size_t)(mode - target), out->target);
	if (wrong == NULL &&
	    (strcmp(out->target, "/") == 0 || path_is_within(out->target, "/proc") ||
	     path_is_within(out->target, "/sys") || path_is_within(out->target, "/dev")))
		return "the guest's path cannot be /, or lie in /dev, /proc or /sys";
	return wrong;
}

static const char *parse_device(const char *value, struct attachment *out)
{
	const char *wrong = parse_path(value, strlen(value), out->source);
	return wrong == NULL && strncmp(out->source, "/dev/", strlen("/dev/")) != 0
	           ? "a device's path begins with /dev/"
	           : wrong;
}

/* Reads hexadecimal numbers with these separators between them. */
static bool parse_numbers(const char *text, const char *separators, unsigned long *out)
{
	for (const char *end = NULL;; text = end + 1, separators++) {
		*out++ = hex_prefix(text, &end);
		if (end == text || *end != *separators)
			return false;
		if (*end == '\0')
			return true;
	}
}

static const char *parse_pci(const char *value, struct attachment *out)
{
	unsigned long n[4] = {0};
	if ((!parse_numbers(value, ":.", n + 1) && !parse_numbers(value, "::.", n)) ||
	    n[0] > UINT32_MAX || n[1] > UINT8_MAX || n[2] > PCI_SLOT_MAX || n[3] > PCI_FUNCTION_MAX)
		return "it must be an address with its function, such as 01:00.0 or 0000:01:00.0";
	say(out->source, sizeof out->source, "%04lx:%02lx:%02lx.%lx", n[0], n[1], n[2], n[3]);
	return NULL;
}

static const char *parse_usb(const char *value, struct attachment *out)
{
	unsigned long n[2] = {0};
	if (!parse_numbers(value, ":", n) || n[0] > UINT16_MAX || n[1] > UINT16_MAX)
		return "it must be VENDOR:PRODUCT, such as 046d:c52b";
	say(out->source, sizeof out->source, "%04lx:%04lx", n[0], n[1]);
	return NULL;
}

const char *attachment_parse(const char *kind, const char *value, struct attachment *out)
{
	static const char *(*const parsers[ATTACHMENT_KINDS])(const char *, struct attachment *) = {
	    parse_mount, parse_device, parse_pci, parse_usb};
	for (*out = (struct attachment){0}; out->kind < ATTACHMENT_KINDS; out->kind++) {
		if (strcmp(kind, attachment_kind_name(out->kind)) == 0)
			return parsers[out->kind](value, out);
	}
	return "its kind is unknown";
}

const char *attachment_value(const struct attachment *a, char out[ATTACHMENT_VALUE_SIZE])
{
	say(out, ATTACHMENT_VALUE_SIZE, "%s%s%s%s", a->source, a->kind == ATTACH_MOUNT ? ":" : "",
	    a->target, a->readonly ? ":ro" : "");
	return out;
}

/* ---- lists ---- */

const struct attachment *attachments_find(const struct attachments *all, const char *id)
{
	for (uint32_t i = 0; i < all->count; i++) {
		if (strcmp(attachment_id(&all->list[i]), id) == 0)
			return &all->list[i];
	}
	return NULL;
}

const struct attachment *attachments_match(const struct attachments *all, const char *typed)
{
	struct attachment read = {0};
	const struct attachment *by_source = NULL;
	uint32_t count = 0;
	if (parse_mount(typed, &read) == NULL)
		return attachments_have(all, &read) ? attachments_find(all, read.target) : NULL;
	if (parse_path(typed, strlen(typed), read.source) != NULL &&
	    parse_pci(typed, &read) != NULL && parse_usb(typed, &read) != NULL)
		return NULL;
	for (const struct attachment *a = all->list; a < all->list + all->count; a++) {
		if (strcmp(attachment_id(a), read.source) == 0)
			return a;
		if (strcmp(a->source, read.source) == 0 && count++ == 0)
			by_source = a;
	}
	return count == 1 ? by_source : NULL;
}

bool attachments_have(const struct attachments *all, const struct attachment *wanted)
{
	const struct attachment *a = attachments_find(all, attachment_id(wanted));
	return a != NULL && strcmp(a->source, wanted->source) == 0 &&
	       a->readonly == wanted->readonly;
}

void attachments_remove(struct attachments *all, const char *id)
{
	const struct attachment *a = attachments_find(all, id);
	if (a == NULL)
		return;
	all->count--;
	for (size_t i = (size_t)(a - all->list); i < all->count; i++)
		all->list[i] = all->list[i + 1];
}

bool attachments_put(struct attachments *all, const struct attachment *a)
{
	attachments_remove(all, attachment_id(a));
	if (all->count == ATTACHMENTS_MAX)
		return false;
	all->list[all->count++] = *a;
	return true;
}

/* ---- JSON ---- */

json_t *attachment_json(const struct attachment *a)
{
	char identity[17];
	node_id_format(a->identity, identity);
	return json_pack("{s:s, s:s, s:s, s:s}", "kind", attachment_kind_name(a->kind), "value",
	                 ATTACHMENT_VALUE(a), "id", attachment_id(a), "identity", identity);
}

bool attachment_from_json(const json_t *object, struct attachment *out)
{
	const char *kind = json_string_value(json_object_get(object, "kind"));
	const char *value = json_string_value(json_object_get(object, "value"));
	const char *identity = json_string_value(json_object_get(object, "identity"));
	if (kind == NULL || value == NULL || attachment_parse(kind, value, out) != NULL)
		return false;
	out->identity = identity != NULL ? hex_prefix(identity, NULL) : 0;
	return true;
}

bool attachment_decode(const char *json, struct attachment *out)
{
	json_t *object = json_loads(json, 0, NULL);
	bool valid = attachment_from_json(object, out);
	json_decref(object);
	return valid;
}

static void add_pending(const struct attachments *all, const struct attachments *other,
                        const char *change, json_t *hardware)
{
	for (const struct attachment *a = all->list; a < all->list + all->count; a++) {
		if (!attachments_have(other, a))
			json_array_append_new(
			    json_object_get(hardware, "pending"),
			    json_pack("{s:s, s:s}", "device", attachment_id(a), "change", change));
	}
}

void attachments_describe(const struct attachments *next, const struct attachments *running,
                          json_t *hardware)
{
	json_t *list = json_array();
	for (uint32_t i = 0; i < next->count; i++)
		json_array_append_new(list, attachment_json(&next->list[i]));
	json_object_set_new(hardware, "host_devices", list);
	add_pending(running, next, "detach", hardware);
	add_pending(next, running, "attach", hardware);
}
