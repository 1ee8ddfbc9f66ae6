#include "proto/records/vm.h"

#include <sodium.h>
#include <string.h>

#include "proto/records/storage.h"
#include "proto/text/text.h"
#include "proto/text/value.h"

#define EACH 64 /* machines a page */

const char *vm_state_name(enum vm_state state)
{
	static const char *const names[VM_STATES] = {"off", "running", "paused", "stopping", "crashed", "asleep"};
	return state < VM_STATES ? names[state] : "?";
}

bool vm_state_alive(enum vm_state state)
{
	return state == VM_RUNNING || state == VM_PAUSED || state == VM_STOPPING || state == VM_ASLEEP;
}

uint64_t vm_digest(struct bytes definition)
{
	static const uint8_t key[crypto_shorthash_KEYBYTES];
	uint8_t hash[crypto_shorthash_BYTES];
	uint64_t digest = 0;
	crypto_shorthash(hash, definition.data, definition.size, key);
	for (size_t i = 0; i < sizeof hash; i++)
		digest = digest << 8 | hash[i];
	return digest | 1;
}

/* ---- uuids ---- */

bool vm_uuid_parse(const char *text, struct vm_uuid *out)
{
	char digits[2 * VM_UUID_SIZE + 1];
	size_t used = 0;
	for (; *text != '\0'; text++) {
		if (*text == '-')
			continue;
		if (used == 2 * VM_UUID_SIZE)
			return false;
		digits[used++] = *text;
	}
	digits[used] = '\0';
	return hex_parse(digits, out->bytes, VM_UUID_SIZE);
}

void vm_uuid_text(const struct vm_uuid *uuid, char out[VM_UUID_TEXT])
{
	char digits[2 * VM_UUID_SIZE + 1];
	hex_format(uuid->bytes, VM_UUID_SIZE, digits);
	for (size_t i = 0; i < 2 * VM_UUID_SIZE; i++) {
		if (i == 8 || i == 12 || i == 16 || i == 20)
			*out++ = '-';
		*out++ = digits[i];
	}
	*out = '\0';
}

bool vm_uuid_equal(const struct vm_uuid *a, const struct vm_uuid *b)
{
	return memcmp(a->bytes, b->bytes, VM_UUID_SIZE) == 0;
}

/* Marked as RFC 4122's version 5 is: made of a hash. */
void vm_uuid_make(const struct operation_row *making, struct vm_uuid *out)
{
	struct storage_id id;
	storage_id_make(making, &id);
	memcpy(out->bytes, id.bytes, VM_UUID_SIZE);
	out->bytes[6] = (uint8_t)((out->bytes[6] & 0x0f) | 0x50);
	out->bytes[8] = (uint8_t)((out->bytes[8] & 0x3f) | 0x80);
}

static const uint8_t container_mark[4] = {'l', 'x', 'c', '1'};

void vm_uuid_mark_container(struct vm_uuid *uuid)
{
	uuid->bytes[6] = (uint8_t)((uuid->bytes[6] & 0x0f) | 0x80);
	uuid->bytes[8] = (uint8_t)((uuid->bytes[8] & 0x3f) | 0x80);
	memcpy(uuid->bytes + VM_UUID_SIZE - sizeof container_mark, container_mark, sizeof container_mark);
}

bool vm_is_container(const struct vm_uuid *uuid)
{
	struct vm_uuid marked = *uuid;
	vm_uuid_mark_container(&marked);
	return vm_uuid_equal(&marked, uuid);
}

bool vm_names_container(const char *uuid_text)
{
	struct vm_uuid uuid;
	return vm_uuid_parse(uuid_text, &uuid) && vm_is_container(&uuid);
}

/* ---- what is legal ---- */

static const char legal[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+_.-";

bool vm_name_legal(const char *name)
{
	size_t size = strspn(name, legal);
	return size > 0 && size <= VM_NAME_MAX && name[0] != '-' && name[0] != '.' && name[size] == '\0';
}

bool vm_name_adoptable(const char *name)
{
	size_t size = strnlen(name, VM_NAME_MAX + 1);
	for (size_t i = 0; i < size; i++) {
		if ((unsigned char)name[i] < ' ' || name[i] == 127 || name[i] == '/')
			return false;
	}
	return size > 0 && size <= VM_NAME_MAX && name[0] != '-';
}

bool vm_tags_legal(const char *tags)
{
	size_t size;
	if (tags[0] == '\0')
		return true;
	for (; (size = strspn(tags, legal)) > 0 && tags[size] == ','; tags += size + 1)
		;
	return size > 0 && tags[size] == '\0';
}

bool vm_placement_clears(const char *word)
{
	uint32_t position;
	return choice_parse("none|any|all", word, &position, NULL) == 0;
}

bool vm_group_parse(const char *text, char out[VM_GROUP_MAX + 1])
{
	char group[VM_GROUP_MAX + 1] = "";
	struct bytes word = {0}, second;
	if (list_next(&text, &word) && (word.size > VM_GROUP_MAX || list_next(&text, &second)))
		return false;
	for (size_t i = 0; i < word.size; i++)
		group[i] = (char)(word.data[i] >= 'A' && word.data[i] <= 'Z' ? word.data[i] - 'A' + 'a' : word.data[i]);
	if (strspn(group, legal) != word.size)
		return false;
	memcpy(out, group, sizeof group);
	if (vm_placement_clears(group))
		out[0] = '\0';
	return true;
}

bool vm_row_legal(const struct vm_row *row)
{
	return vm_name_adoptable(row->name) && vm_tags_legal(row->tags) && vm_tags_legal(row->placement.apart) &&
	       row->order <= VM_ORDER_MAX && row->node != 0 && row->definition.size > 0 &&
	       row->definition.size <= VM_DEFINITION_MAX;
}

/* ---- pages ---- */

uint32_t vm_pages_for(uint32_t count, uint32_t now)
{
	return pages_for(count, now, EACH, VM_PAGES_MAX);
}

uint32_t vm_page_of(const struct vm_uuid *uuid, uint32_t pages)
{
	return pages == 0 ? 0 : page_hash((struct bytes){uuid->bytes, VM_UUID_SIZE}) % pages;
}

void vm_page_take(const struct vm_seen *list, uint32_t count, uint32_t pages, uint32_t page, struct vm_page *out)
{
	out->count = out->more = 0;
	for (uint32_t i = 0; i < count && out->count < VMS_MAX; i++) {
		if (vm_page_of(&list[i].uuid, pages) == page)
			out->list[out->count++] = list[i];
	}
}
