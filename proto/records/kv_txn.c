#include "proto/records/kv_txn.h"

#include <string.h>

static void put_number(uint8_t *out, uint64_t number, int size)
{
	for (int i = 0; i < size; i++)
		out[i] = (uint8_t)(number >> (8 * (size - 1 - i)));
}

static uint64_t get_number(const uint8_t *in, int size)
{
	uint64_t number = 0;
	for (int i = 0; i < size; i++)
		number = number << 8 | in[i];
	return number;
}

bool kv_txn_add(const struct kv_operation *in, uint8_t out[VALUE_MAX_SIZE], size_t *used)
{
	size_t size = KV_TXN_HEAD + in->key.size + in->value.size;
	if (in->key.size == 0 || in->key.size > KEY_MAX_SIZE || size > VALUE_MAX_SIZE - *used)
		return false;
	uint8_t *at = out + *used;
	at[0] = (uint8_t)in->kind;
	at[1] = (uint8_t)in->key.size;
	put_number(at + 2, in->value.size, 2);
	put_number(at + 4, in->if_version, 8);
	put_number(at + 12, (uint64_t)in->ttl, 8);
	memcpy(at + KV_TXN_HEAD, in->key.data, in->key.size);
	if (in->value.size > 0)
		memcpy(at + KV_TXN_HEAD + in->key.size, in->value.data, in->value.size);
	*used += size;
	return true;
}

bool kv_txn_next(struct bytes *rest, struct kv_operation *out)
{
	const uint8_t *at = rest->data;
	if (rest->size < KV_TXN_HEAD || at[0] < KV_CHECK || at[0] > KV_DELETE || at[1] == 0)
		return false;
	size_t value_size = get_number(at + 2, 2), size = KV_TXN_HEAD + (size_t)at[1] + value_size;
	if (size > rest->size)
		return false;
	*out = (struct kv_operation){.kind = (enum kv_operation_kind)at[0],
	                             .key = {at + KV_TXN_HEAD, at[1]},
	                             .value = {at + KV_TXN_HEAD + at[1], value_size},
	                             .if_version = get_number(at + 4, 8),
	                             .ttl = (duration)get_number(at + 12, 8)};
	*rest = (struct bytes){at + size, rest->size - size};
	return true;
}
