/*
 * self_signed.c: the certificate that the server makes if it is given none.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "node/web/server/certificate.h"

#define LIFE_S (820 * DAY_S)    /* Apple's systems refuse more than 825 days. */
#define BACKDATED_S (2 * DAY_S) /* for clocks that disagree */
#define ORGANIZATION "essaim-web"
#define NAMES_SIZE 2048
#define HOST_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-"

static const void *address_of(const struct sockaddr *address)
{
	if (address != NULL && address->sa_family == AF_INET)
		return &((const struct sockaddr_in *)address)->sin_addr;
	if (address == NULL || address->sa_family != AF_INET6)
		return NULL;
	const struct in6_addr *v6 = &((const struct sockaddr_in6 *)address)->sin6_addr;
	return IN6_IS_ADDR_LINKLOCAL(v6) ? NULL : v6;
}

/* The host's name and addresses, without asking a name server. */
static void list_names(const char *host, char out[NAMES_SIZE])
{
	struct ifaddrs *all = NULL;
	size_t used = (size_t)snprintf(out, NAMES_SIZE, "DNS:%s,DNS:localhost", host);
	if (getifaddrs(&all) < 0)
		return;
	for (const struct ifaddrs *i = all; i != NULL && used + 64 < NAMES_SIZE; i = i->ifa_next) {
		char text[INET6_ADDRSTRLEN];
		const void *address = address_of(i->ifa_addr);
		if (address != NULL &&
		    inet_ntop(i->ifa_addr->sa_family, address, text, sizeof text) != NULL)
			used += (size_t)snprintf(out + used, NAMES_SIZE - used, ",IP:%s", text);
	}
	freeifaddrs(all);
}

static bool add_extension(X509 *certificate, int id, const char *value)
{
	X509V3_CTX context = {0};
	X509V3_set_ctx(&context, certificate, certificate, NULL, NULL, 0);
	X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, &context, id, value);
	bool added = extension != NULL && X509_add_ext(certificate, extension, -1) == 1;
	X509_EXTENSION_free(extension);
	return added;
}

/* Browsers refuse two certificates with the same issuer and serial number. */
static bool set_serial(X509 *certificate)
{
	BIGNUM *number = BN_new();
	bool done = number != NULL &&
	            BN_rand(number, 127, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
	            BN_to_ASN1_INTEGER(number, X509_get_serialNumber(certificate)) != NULL;
	BN_free(number);
	return done;
}

static bool fill(X509 *certificate, EVP_PKEY *key)
{
	char host[HOST_NAME_MAX + 1] = "", names[NAMES_SIZE];
	if (gethostname(host, sizeof host - 1) < 0 || host[0] == '\0' ||
	    host[strspn(host, HOST_CHARACTERS)] != '\0')
		snprintf(host, sizeof host, "essaim");
	list_names(host, names);
	X509_NAME *subject = X509_get_subject_name(certificate);
	return X509_set_version(certificate, X509_VERSION_3) == 1 && set_serial(certificate) &&
	       X509_gmtime_adj(X509_getm_notBefore(certificate), -BACKDATED_S) != NULL &&
	       X509_gmtime_adj(X509_getm_notAfter(certificate), LIFE_S) != NULL &&
	       X509_NAME_add_entry_by_txt(subject, "O", MBSTRING_ASC,
	                                  (const unsigned char *)ORGANIZATION, -1, -1, 0) == 1 &&
	       X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_ASC, (const unsigned char *)host,
	                                  -1, -1, 0) == 1 &&
	       X509_set_issuer_name(certificate, subject) == 1 &&
	       X509_set_pubkey(certificate, key) == 1 &&
	       add_extension(certificate, NID_subject_alt_name, names) &&
	       add_extension(certificate, NID_basic_constraints, "critical,CA:FALSE") &&
	       add_extension(certificate, NID_ext_key_usage, "serverAuth") &&
	       add_extension(certificate, NID_subject_key_identifier, "hash") &&
	       add_extension(certificate, NID_authority_key_identifier, "keyid:always") &&
	       X509_sign(certificate, key, EVP_sha256()) > 0;
}

static bool write_new(FILE *file, EVP_PKEY *old_key)
{
	EVP_PKEY *key =
	    old_key != NULL ? EVP_PKEY_dup(old_key) : EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256");
	X509 *certificate = X509_new();
	bool written = key != NULL && certificate != NULL && fill(certificate, key) &&
	               PEM_write_X509(file, certificate) == 1 &&
	               PEM_write_PrivateKey(file, key, NULL, NULL, 0, NULL, NULL) == 1 &&
	               fflush(file) == 0 && fsync(fileno(file)) == 0;
	X509_free(certificate);
	EVP_PKEY_free(key);
	return written;
}

int self_signed_write(const char *path, EVP_PKEY *key, struct error *error)
{
	char pending[PATH_MAX + 8];
	snprintf(pending, sizeof pending, "%s.new", path);
	int fd = open(pending, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
	FILE *file = fd < 0 ? NULL : fdopen(fd, "w");
	bool done = file != NULL && write_new(file, key) && rename(pending, path) == 0;
	int cause = errno;
	if (file != NULL)
		fclose(file);
	if (done)
		return 0;
	ERR_clear_error();
	unlink(pending);
	return error_set(error, -EIO,
	                 "cannot write the certificate '%s': %s; choose a folder with --data", path,
	                 strerror(cause));
}

bool self_signed_is_ours(X509 *certificate)
{
	char name[sizeof ORGANIZATION + 1] = "";
	X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_organizationName, name,
	                          sizeof name);
	return strcmp(name, ORGANIZATION) == 0 && X509_self_signed(certificate, 0) == 1;
}
