#include "proto/montgomery.h"

#include <gmp.h>
#include <string.h>

#define P_LESS 19 /* p = 2^255 - 19 */
#define SIGN_OF_X 0x80
#define CURVE_A 486662 /* v^2 = u^3 + A u^2 + u */

static void number_of(const uint8_t bytes[NODE_KEY_SIZE], mpz_t out)
{
	mpz_import(out, NODE_KEY_SIZE, -1, 1, 0, 0, bytes);
}

/* Has u a v? Else the key is no point at all. */
static bool on_curve(const mpz_t u, const mpz_t p)
{
	mpz_t v2;
	mpz_init(v2);
	mpz_add_ui(v2, u, CURVE_A);
	mpz_mul(v2, v2, u);
	mpz_add_ui(v2, v2, 1);
	mpz_mul(v2, v2, u);
	mpz_mod(v2, v2, p);
	bool good = mpz_legendre(v2, p) == 1;
	mpz_clear(v2);
	return good;
}

/* u = (1 + y) / (1 - y) modulo p. All of it is public: how long it takes tells nobody anything. */
bool montgomery_of(const struct node_key *key, uint8_t out[NODE_KEY_SIZE])
{
	uint8_t bytes[NODE_KEY_SIZE];
	mpz_t p, y, above, below;
	memcpy(bytes, key->bytes, sizeof bytes);
	bytes[NODE_KEY_SIZE - 1] &= (uint8_t)~SIGN_OF_X;
	mpz_inits(p, y, above, below, NULL);
	mpz_setbit(p, 255);
	mpz_sub_ui(p, p, P_LESS);
	number_of(bytes, y);
	mpz_add_ui(above, y, 1);
	mpz_ui_sub(below, 1, y);
	bool good = mpz_cmp(y, p) < 0 && mpz_invert(below, below, p) != 0;
	if (good) {
		mpz_mul(y, above, below);
		mpz_mod(y, y, p);
		good = on_curve(y, p);
		memset(out, 0, NODE_KEY_SIZE);
		mpz_export(out, NULL, -1, 1, 0, 0, y);
	}
	mpz_clears(p, y, above, below, NULL);
	return good;
}
