#include "node/web/server/certificate.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* A host's clock may be wrong when it makes the certificate, and users pin its fingerprint. */
#define VALID_FROM "20200101000000Z"
#define VALID_UNTIL "20991231235959Z"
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
	X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, NULL, id, value);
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
	       ASN1_TIME_set_string_X509(X509_getm_notBefore(certificate), VALID_FROM) == 1 &&
	       ASN1_TIME_set_string_X509(X509_getm_notAfter(certificate), VALID_UNTIL) == 1 &&
	       X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_ASC, (const unsigned char *)host,
	                                  -1, -1, 0) == 1 &&
	       X509_set_issuer_name(certificate, subject) == 1 &&
	       X509_set_pubkey(certificate, key) == 1 &&
	       add_extension(certificate, NID_subject_alt_name, names) &&
	       add_extension(certificate, NID_basic_constraints, "critical,CA:FALSE") &&
	       add_extension(certificate, NID_ext_key_usage, "serverAuth") &&
	       X509_sign(certificate, key, EVP_sha256()) > 0;
}

static bool write_new(FILE *file)
{
	EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256");
	X509 *certificate = X509_new();
	bool written = key != NULL && certificate != NULL && fill(certificate, key) &&
	               PEM_write_X509(file, certificate) == 1 &&
	               PEM_write_PrivateKey(file, key, NULL, NULL, 0, NULL, NULL) == 1 &&
	               fflush(file) == 0 && fsync(fileno(file)) == 0;
	X509_free(certificate);
	EVP_PKEY_free(key);
	return written;
}

int certificate_ensure(const char *path, struct error *error)
{
	char pending[PATH_MAX + 8];
	if (access(path, F_OK) == 0)
		return 0;
	snprintf(pending, sizeof pending, "%s.new", path);
	int fd = open(pending, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
	FILE *file = fd < 0 ? NULL : fdopen(fd, "w");
	bool done = file != NULL && write_new(file) && rename(pending, path) == 0;
	int cause = errno;
	if (file != NULL)
		fclose(file);
	if (done)
		return 0;
	unlink(pending);
	return error_set(error, -EIO,
	                 "cannot write the certificate '%s': %s; choose a folder with --data", path,
	                 strerror(cause));
}

/* Returns NULL, or what is wrong with the file. The empty password prevents a prompt. */
static const char *read_pem(const char *path, X509 **certificate, EVP_PKEY **key)
{
	char no_password[] = "";
	FILE *file = fopen(path, "re");
	if (file == NULL)
		return strerror(errno);
	bool found = certificate != NULL
	                 ? PEM_read_X509(file, certificate, NULL, no_password) != NULL
	                 : PEM_read_PrivateKey(file, key, NULL, no_password) != NULL;
	fclose(file);
	return found ? NULL : "the file has none in PEM format without a passphrase";
}

int certificate_check(const char *certificate_path, const char *key_path,
                      char out[FINGERPRINT_SIZE], struct error *error)
{
	X509 *certificate = NULL;
	EVP_PKEY *key = NULL;
	unsigned char digest[EVP_MAX_MD_SIZE];
	unsigned size = 0;
	const char *no_certificate = read_pem(certificate_path, &certificate, NULL);
	const char *no_key = read_pem(key_path, NULL, &key);
	int status = 0;
	if (no_certificate != NULL)
		status = error_set(error, -EINVAL, "cannot read a certificate from '%s': %s",
		                   certificate_path, no_certificate);
	else if (no_key != NULL)
		status =
		    error_set(error, -EINVAL,
		              "cannot read a private key from '%s': %s; name its file with --key",
		              key_path, no_key);
	else if (X509_check_private_key(certificate, key) != 1)
		status =
		    error_set(error, -EINVAL,
		              "the key in '%s' does not belong to the first certificate in '%s'",
		              key_path, certificate_path);
	else if (X509_digest(certificate, EVP_sha256(), digest, &size) != 1 ||
	         OPENSSL_buf2hexstr_ex(out, FINGERPRINT_SIZE, NULL, digest, size, ':') != 1)
		status = error_set(error, -ENOMEM, "out of memory");
	X509_free(certificate);
	EVP_PKEY_free(key);
	return status;
}
