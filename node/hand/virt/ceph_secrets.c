#include "node/hand/virt/ceph_secrets.h"

#include <glob.h>
#include <stdlib.h>
#include <string.h>

#include "actions/engine/verb.h"
#include "node/hand/ceph/client.h"
#include "proto/text/base64.h"

#define TEXT_SIZE 512

static bool is_ours(const char *usage)
{
	return usage != NULL && strncmp(usage, CEPH_SECRET_PREFIX, strlen(CEPH_SECRET_PREFIX)) == 0;
}

static const struct ceph_access *access_of(const char *usage)
{
	char source[TEXT_SIZE];
	if (!is_ours(usage) || strchr(usage, '/') != NULL)
		return NULL;
	say(source, sizeof source, CEPH_PREFIX "%s", usage + strlen(CEPH_SECRET_PREFIX));
	return ceph_access_of(source);
}

int ceph_secret_ensure(virConnectPtr libvirt, const char *usage)
{
	char xml[TEXT_SIZE];
	uint8_t key[CEPH_KEY_MAX];
	size_t size = 0;
	const struct ceph_access *access = access_of(usage);
	if (access == NULL ||
	    !base64_decode(access->key, strlen(access->key), key, sizeof key, &size))
		return VIRT_DONE;
	say(xml, sizeof xml,
	    "<secret ephemeral='no' private='yes'><usage "
	    "type='ceph'><name>%s</name></usage></secret>",
	    usage);
	virSecretPtr secret = virSecretLookupByUsage(libvirt, VIR_SECRET_USAGE_TYPE_CEPH, usage);
	if (secret == NULL)
		secret = virSecretDefineXML(libvirt, xml, 0);
	if (secret == NULL) /* Another process may have been first. */
		secret = virSecretLookupByUsage(libvirt, VIR_SECRET_USAGE_TYPE_CEPH, usage);
	int code = secret == NULL || virSecretSetValue(secret, key, size, 0) < 0 ? virt_failed()
	                                                                         : VIRT_DONE;
	if (secret != NULL)
		virSecretFree(secret);
	return code;
}

static bool may_name(virDomainPtr domain, unsigned flags, const char *usage, const char *uuid)
{
	char quoted[TEXT_SIZE], *xml = virDomainGetXMLDesc(domain, flags);
	say(quoted, sizeof quoted, "'%s'", usage);
	bool may = xml == NULL || strstr(xml, quoted) != NULL || strstr(xml, uuid) != NULL;
	free(xml);
	return may;
}

static bool may_be_needed(virConnectPtr libvirt, virSecretPtr secret)
{
	char uuid[VIR_UUID_STRING_BUFLEN] = "";
	const char *usage = virSecretGetUsageID(secret);
	virDomainPtr *domains = NULL;
	int count = virConnectListAllDomains(libvirt, &domains, 0);
	bool may = count < 0 || virSecretGetUUIDString(secret, uuid) < 0;
	for (int i = 0; i < count; i++) {
		may = may || may_name(domains[i], 0, usage, uuid) ||
		      may_name(domains[i], VIR_DOMAIN_XML_INACTIVE, usage, uuid);
		virDomainFree(domains[i]);
	}
	free((void *)domains);
	return may;
}

static void remove_former(virConnectPtr libvirt)
{
	virSecretPtr *secrets = NULL;
	int count = virConnectListAllSecrets(libvirt, &secrets, VIR_CONNECT_LIST_SECRETS_PRIVATE);
	for (int i = 0; i < count; i++) {
		const char *usage = virSecretGetUsageID(secrets[i]);
		if (virSecretGetUsageType(secrets[i]) == VIR_SECRET_USAGE_TYPE_CEPH &&
		    is_ours(usage) && access_of(usage) == NULL &&
		    !may_be_needed(libvirt, secrets[i]))
			virSecretUndefine(secrets[i]);
		virSecretFree(secrets[i]);
	}
	free((void *)secrets);
}

int ceph_secrets_update(virConnectPtr libvirt)
{
	char usage[TEXT_SIZE];
	glob_t pools;
	int code = VIRT_DONE;
	glob(CEPH_FOLDER "/*", 0, NULL, &pools);
	for (size_t i = 0; code == VIRT_DONE && i < pools.gl_pathc; i++) {
		say(usage, sizeof usage, CEPH_SECRET_PREFIX "%s", basename(pools.gl_pathv[i]));
		code = ceph_secret_ensure(libvirt, usage);
	}
	globfree(&pools);
	remove_former(libvirt);
	return code;
}
