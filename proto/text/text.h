/*
 * text.h: identifiers and addresses as people write them. Other types of value are in value.h.
 */
#ifndef ESSAIM_TEXT_H
#define ESSAIM_TEXT_H

#include "proto/error.h"
#include "proto/text/value.h"
#include "proto/words.h"

/* "192.0.2.1:7800", "[2001:db8::1]:7800"; "-" for none. Always NUL-ended. */
void address_format(const struct address *address, char out[ADDRESS_TEXT_SIZE]);

/* Numeric addresses only; a missing port means DEFAULT_PORT. 0, or -EINVAL with a sentence. */
int address_parse(const char *text, struct address *out, struct error *error);

/*
 * Splits "ip", "ip:port", "[ip]" and "[ip]:port". Two colons without brackets are a bare IPv6
 * address. `*port` is NULL if there is none.
 */
bool address_split(const char *text, char *ip, size_t capacity, const char **port);

bool address_equal(const struct address *a, const struct address *b);

/* 16 lower-case hex digits and NUL. */
void node_id_format(node_id id, char out[17]);
bool node_id_parse(const char *text, node_id *out);

/* `out` holds 2 * size + 1. */
void hex_format(const uint8_t *data, size_t size, char *out);
/* False unless `text` is exactly 2 * size hex digits. */
bool hex_parse(const char *text, uint8_t *out, size_t size);

/* A node's name: 1-63 of [a-z0-9.-], no leading or trailing '-' or '.'. 0 or -EINVAL. */
int name_check(const char *name, struct error *error);

/* Insertions, deletions and replaced letters from one name to the other. */
uint32_t name_distance(const char *a, const char *b);

/* A kv key: 1-255 bytes of printable UTF-8 without control characters. 0 or -EINVAL. */
int key_check(const uint8_t *key, size_t size, struct error *error);

/* "1.5 s", "250 ms", "3 h": at most 15 characters and NUL. */
void duration_format(duration d, char out[16]);

/* strlen; and a NUL-ended text as bytes, without its NUL. For rooms that may not use libc. */
size_t text_size(const char *text);
struct bytes text_bytes(const char *text);
bool bytes_are(struct bytes bytes, const char *text);

/* A number for a text, the same everywhere (FNV-1a); with another `seed` another. No protection against who wants two alike. */
uint64_t text_hash(const char *text, uint64_t seed);
uint64_t bytes_hash(struct bytes bytes, uint64_t seed);

#endif
