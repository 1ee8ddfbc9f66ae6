#include "node/web/server/certificate.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <string.h>
#include <unistd.h>

#define CLOCK_TOLERANCE_S 300 /* The issuer's clock may be ahead of ours. */

static SSL_CTX *new_context(void)
{
	static char no_password[] = ""; /* It prevents a prompt. */
	SSL_CTX *context = SSL_CTX_new(TLS_server_method());
	if (context == NULL)
		return NULL;
	if (SSL_CTX_get_min_proto_version(context) < TLS1_2_VERSION)
		SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
	SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_CIPHER_SERVER_PREFERENCE);
	SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS);
	SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF); /* Tickets need no memory. */
	SSL_CTX_set_default_passwd_cb_userdata(context, no_password);
	return context;
}

static const char *why_unusable(const char *path)
{
	unsigned long first = ERR_peek_error();
	if (access(path, R_OK) < 0)
		return strerror(errno);
	if (ERR_GET_LIB(first) == ERR_LIB_SSL && ERR_reason_error_string(first) != NULL)
		return ERR_reason_error_string(first);
	return "the file has none in PEM format without a passphrase, or is incomplete";
}

static int read_files(struct certificate *c, SSL_CTX *context)
{
	if (context == NULL)
		return error_set(&c->failure, -ENOMEM, "out of memory");
	if (SSL_CTX_use_certificate_chain_file(context, c->path) != 1)
		return error_set(&c->failure, -EINVAL, "cannot read a certificate from '%s': %s",
		                 c->path, why_unusable(c->path));
	if (SSL_CTX_use_PrivateKey_file(context, c->key_path, SSL_FILETYPE_PEM) != 1 &&
	    ERR_GET_LIB(ERR_peek_last_error()) != ERR_LIB_X509)
		return error_set(
		    &c->failure, -EINVAL,
		    "cannot read a private key from '%s': %s; name its file with --key",
		    c->key_path, why_unusable(c->key_path));
	if (SSL_CTX_check_private_key(context) != 1)
		return error_set(&c->failure, -EINVAL,
		                 "the key in '%s' does not belong to the first certificate in '%s'",
		                 c->key_path, c->path);
	return 0;
}

static time_t seconds_of(const ASN1_TIME *when)
{
	struct tm parts;
	return ASN1_TIME_to_tm(when, &parts) == 1 ? timegm(&parts) : 0;
}

/* An invalid certificate is better than none, but must not replace one that still works. */
static int adopt(struct certificate *c, SSL_CTX *context)
{
	const X509 *leaf = SSL_CTX_get0_certificate(context);
	time_t until = seconds_of(X509_get0_notAfter(leaf)), now = time(NULL);
	time_t from = seconds_of(X509_get0_notBefore(leaf));
	unsigned char digest[EVP_MAX_MD_SIZE];
	unsigned size = 0;
	if (until < now && c->valid_until >= now)
		return error_set(&c->failure, -EINVAL, "the certificate in '%s' has expired",
		                 c->path);
	if (from > now + CLOCK_TOLERANCE_S && c->valid_from <= now && c->valid_until >= now)
		return error_set(&c->failure, -EINVAL, "the certificate in '%s' is not yet valid",
		                 c->path);
	if (X509_digest(leaf, EVP_sha256(), digest, &size) != 1 ||
	    OPENSSL_buf2hexstr_ex(c->fingerprint, sizeof c->fingerprint, NULL, digest, size, ':') !=
	        1)
		return error_set(&c->failure, -ENOMEM, "out of memory");
	SSL_CTX_free(c->context);
	c->context = context;
	c->valid_from = from;
	c->valid_until = until;
	c->failure.text[0] = '\0';
	return 0;
}

bool certificate_load(struct certificate *c)
{
	if (c->in_data_folder && access(c->path, F_OK) < 0 &&
	    self_signed_write(c->path, NULL, &c->failure) < 0)
		return false;
	SSL_CTX *context = new_context();
	bool loaded = read_files(c, context) == 0 && adopt(c, context) == 0;
	if (!loaded)
		SSL_CTX_free(context);
	ERR_clear_error(); /* Otherwise the next read of any connection would fail. */
	return loaded;
}

bool certificate_is_renewable(const struct certificate *c)
{
	return c->in_data_folder && self_signed_is_ours(SSL_CTX_get0_certificate(c->context));
}

bool certificate_renew(struct certificate *c)
{
	return self_signed_write(c->path, SSL_CTX_get0_privatekey(c->context), &c->failure) == 0 &&
	       certificate_load(c);
}
