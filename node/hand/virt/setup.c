#include "node/hand/virt/setup.h"

#include <stdio.h>
#include <string.h>

static int compose_more(virConnectPtr libvirt, char **words)
{
	json_t *more = json_loads(words[6], 0, NULL);
	int code = json_is_object(more)
	               ? virt_compose_more(libvirt, words, more)
	               : virt_fail(VIRT_USAGE, "the options are not a JSON object");
	json_decref(more);
	return code;
}

static int define_with_media(virConnectPtr libvirt, virDomainPtr domain)
{
	static char xml[VM_DEFINITION_MAX + 2];
	struct vm_uuid uuid;
	size_t size = fread(xml, 1, sizeof xml - 1, stdin);
	xml[size] = '\0';
	if (virDomainGetUUID(domain, uuid.bytes) < 0)
		return virt_failed();
	int code = virt_change_media(domain, xml);
	if (code != VIRT_DONE)
		return code;
	return virt_perform(libvirt, "define", &uuid, (struct bytes){(const uint8_t *)xml, size});
}

int virt_setup(virConnectPtr libvirt, int argc, char **argv)
{
	if ((argc == 8 || argc == 9) && strcmp(argv[1], "compose") == 0)
		return argc == 8 ? virt_compose(libvirt, argv + 2)
		                 : compose_more(libvirt, argv + 2);
	if (argc == 4 && strcmp(argv[1], "image") == 0)
		return virt_write_image(argv[2], argv[3]);
	bool media = argc == 3 && strcmp(argv[1], "media") == 0;
	if (!media && (argc < 3 || strcmp(argv[1], "drives") != 0))
		return -1;
	virDomainPtr domain = virDomainLookupByUUIDString(libvirt, argv[2]);
	if (domain == NULL)
		return virt_failed();
	int code = media ? define_with_media(libvirt, domain) : virt_drives(domain, argv + 3);
	virDomainFree(domain);
	return code;
}
