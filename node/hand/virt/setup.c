#include "node/hand/virt/setup.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

int virt_find_file(const char *what, const char *path, char out[PATH_MAX])
{
	struct stat found;
	if (path[0] != '/')
		return virt_fail(VIRT_USAGE, "%s, %s, is not an absolute path", what, path);
	bool missing = stat(path, &found) != 0 && errno == ENOENT;
	bool temporary = strncmp(path, "/tmp/", 5) == 0 || strncmp(path, "/var/tmp/", 9) == 0;
	snprintf(out, PATH_MAX, "%s%s", path, missing ? FILE_VOLUME_SUFFIX : "");
	if (stat(out, &found) != 0)
		return virt_fail(VIRT_REFUSED, "%s, %s, cannot be used on its host: %s%s", what,
		                 path, strerror(errno),
		                 temporary ? " (the service does not see /tmp and /var/tmp)"
		                 : missing ? " (if it is on another node, create the machine there "
		                             "with --node, or use essaim volume copy)"
		                           : "");
	if (!S_ISREG(found.st_mode) && !S_ISBLK(found.st_mode))
		return virt_fail(VIRT_REFUSED, "%s, %s, is not a file or a block device", what,
		                 path);
	return VIRT_DONE;
}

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
