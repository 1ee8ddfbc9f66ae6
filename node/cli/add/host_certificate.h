/*
 * host_certificate.h: reads and checks an ssh host certificate as `ssh-keygen -L` lists it.
 *
 * libssh does not support host certificates. ssh-keygen lists a certificate only if its signature
 * is valid, so no cryptography is done here.
 */
#ifndef ESSAIM_CLI_HOST_CERTIFICATE_H
#define ESSAIM_CLI_HOST_CERTIFICATE_H

struct host_certificate {
	char key[64], authority[64]; /* fingerprints: "SHA256:..." */
};

/*
 * Returns true if `listing` is a host certificate that is valid for `host` at `now`
 * ("2030-01-31T12:00:00", in the time zone of the listing). The caller must check both
 * fingerprints.
 */
bool host_certificate_read(const char *listing, const char *host, const char *now,
                           struct host_certificate *out);

#endif
