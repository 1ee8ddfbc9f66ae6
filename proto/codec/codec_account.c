/*
 * codec_account.c: the rows of users and API tokens.
 */
#include <string.h>

#include "proto/codec/codec_registry_inside.h"
#include "proto/records/account.h"

size_t account_encode(const struct account *in, uint8_t *out, size_t capacity)
{
	struct account copy = *in; /* protobuf-c takes no constant bytes. */
	Essaim__Registry__Account wire = ESSAIM__REGISTRY__ACCOUNT__INIT;
	wire.role = in->role;
	wire.tag = put_line(in->tag, ACCOUNT_TAG_MAX);
	wire.created_wall = in->created_wall;
	wire.expires_wall = in->expires_wall;
	wire.passes = in->password.passes;
	wire.memory_kib = in->password.memory_kib;
	wire.salt = (ProtobufCBinaryData){PASSWORD_SALT_SIZE, copy.password.salt};
	wire.password_hash = (ProtobufCBinaryData){HASH_SIZE, copy.password.hash.bytes};
	wire.token_hash = (ProtobufCBinaryData){HASH_SIZE, copy.token.bytes};
	wire.totp_id = in->totp.id;
	wire.totp_secret = put_exact(in->totp.secret, TOTP_SECRET_SIZE);
	wire.totp_first_step = in->totp.first_step;
	return part_pack(&wire.base, out, capacity);
}

bool account_decode(struct bytes in, struct account *out)
{
	alignas(16) uint8_t memory[4 * ACCOUNT_ROW_MAX];
	struct arena arena = {memory, sizeof memory, 0};
	const Essaim__Registry__Account *wire =
	    arena_unpack(&arena, &essaim__registry__account__descriptor, in.data, in.size);
	if (wire == NULL || wire->role < ACCOUNT_VIEWER || wire->role > ACCOUNT_ADMIN ||
	    wire->salt.len != PASSWORD_SALT_SIZE || wire->password_hash.len != HASH_SIZE ||
	    wire->token_hash.len != HASH_SIZE)
		return false;
	*out =
	    (struct account){.role = (enum account_role)wire->role,
	                     .created_wall = wire->created_wall,
	                     .expires_wall = wire->expires_wall,
	                     .password = {.passes = wire->passes, .memory_kib = wire->memory_kib}};
	memcpy(out->password.salt, wire->salt.data, PASSWORD_SALT_SIZE);
	memcpy(out->password.hash.bytes, wire->password_hash.data, HASH_SIZE);
	memcpy(out->token.bytes, wire->token_hash.data, HASH_SIZE);
	out->totp = (struct totp){.id = wire->totp_id, .first_step = wire->totp_first_step};
	return take_exact(&wire->totp_secret, out->totp.secret, TOTP_SECRET_SIZE) &&
	       take_line(&wire->tag, ACCOUNT_TAG_MAX, out->tag);
}
