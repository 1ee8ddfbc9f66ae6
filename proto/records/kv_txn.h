/*
 * kv_txn.h: the operations of a transaction on keys, as the value of its command holds them.
 *
 *     kind 1, key size 1, value size 2, if_version 8, ttl 8, key, value; big-endian; repeated
 */
#ifndef ESSAIM_KV_TXN_H
#define ESSAIM_KV_TXN_H

#include "proto/words.h"

#define KV_TXN_HEAD 20
#define KV_TXN_PUTS_MAX 64        /* bounds the growth of the ledger by one entry */
#define KV_TXN_OPERATIONS_MAX 512 /* bounds the rows that one entry changes */

enum kv_operation_kind { KV_CHECK = 1, KV_PUT = 2, KV_DELETE = 3 };

struct kv_operation {
	enum kv_operation_kind kind;
	struct bytes key, value;
	uint64_t if_version; /* UINT64_MAX: any; 0: the key must not exist */
	duration ttl;        /* 0: none */
};

/* Appends at `*used`. Returns false, and changes nothing, if the operation does not fit. */
bool kv_txn_add(const struct kv_operation *in, uint8_t out[VALUE_MAX_SIZE], size_t *used);
/* Takes the first operation off `rest`. Returns false at the end, or if it is malformed. */
bool kv_txn_next(struct bytes *rest, struct kv_operation *out);

#endif
