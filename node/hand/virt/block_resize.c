/*
 * block_resize.c: QEMU keeps the size that a disk had when it was opened, until it is told another.
 */
#include <errno.h>
#include <fcntl.h>
#include <libxml/parser.h>
#include <libxml/xpath.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/hand/ceph/client.h"
#include "node/hand/virt/qemu_process.h"
#include "node/hand/virt/volumes.h"
#include "proto/text/shell.h"
#include "proto/text/value.h"

#define TEXT_SIZE 4096

struct grown_volume {
	const char *path;
	struct stat identity;
	unsigned long long size_bytes;
};

/* Evaluates `expression` at the context's node; "" if it selects nothing. */
static const char *text_at(xmlXPathContextPtr disk, const char *expression, char out[TEXT_SIZE])
{
	xmlXPathObjectPtr found = xmlXPathEval((const xmlChar *)expression, disk);
	xmlChar *text = xmlXPathCastToString(found);
	snprintf(out, TEXT_SIZE, "%s", text == NULL ? "" : (const char *)text);
	xmlFree(text);
	xmlXPathFreeObject(found);
	return out;
}

/* The caller frees the path. NULL: the disk has none. */
static char *source_path(virConnectPtr libvirt, xmlXPathContextPtr disk)
{
	char text[TEXT_SIZE], *path = NULL;
	if (text_at(disk, "source/@file | source/@dev", text)[0] != '\0')
		return strdup(text);
	if (text_at(disk, "source/@pool", text)[0] == '\0')
		return NULL;
	virStoragePoolPtr pool = virStoragePoolLookupByName(libvirt, text);
	if (pool == NULL)
		return NULL;
	virStorageVolPtr volume =
	    virStorageVolLookupByName(pool, text_at(disk, "source/@volume", text));
	if (volume != NULL) {
		path = virStorageVolGetPath(volume);
		virStorageVolFree(volume);
	}
	virStoragePoolFree(pool);
	return path;
}

static bool source_is(virDomainPtr domain, xmlXPathContextPtr disk,
                      const struct grown_volume *volume)
{
	char name[TEXT_SIZE];
	struct stat file;
	const struct stat *wanted = &volume->identity;
	if (source_is_ceph(volume->path))
		return strcmp(text_at(disk, "source[@protocol='rbd']/@name", name),
		              CEPH_SPEC(volume->path)) == 0;
	char *path = source_path(virDomainGetConnect(domain), disk);
	bool exists = path != NULL && stat(path, &file) == 0;
	free(path);
	if (!exists)
		return false;
	if (S_ISBLK(wanted->st_mode))
		return S_ISBLK(file.st_mode) && file.st_rdev == wanted->st_rdev;
	return file.st_dev == wanted->st_dev && file.st_ino == wanted->st_ino;
}

static int resize_disk(virDomainPtr domain, xmlXPathContextPtr disk,
                       const struct grown_volume *volume)
{
	char target[TEXT_SIZE], format[TEXT_SIZE], text[TEXT_SIZE];
	const char *name = virDomainGetName(domain);
	virDomainBlockInfo info;
	int running = virDomainIsActive(domain);
	if (running < 0)
		return virt_failed();
	text_at(disk, "target/@dev", target);
	text_at(disk, "(.//encryption/@format | driver/@type)[last()]", format);
	bool raw = format[0] == '\0' || strcmp(format, "raw") == 0;
	/* On a block device an image needs room for its own metadata, so the size is the user's
	 * choice. */
	if (!raw &&
	    (!running || strcmp(format, "qcow2") != 0 || S_ISBLK(volume->identity.st_mode))) {
		printf("the %s image in the volume keeps its size; while '%s' runs, grow it with: "
		       "virsh blockresize %s %s SIZE\n",
		       format, name, SHELL_WORD(name), target);
		return VIRT_DONE;
	}
	if (!running)
		return VIRT_DONE;
	if (strcmp(text_at(disk, "boolean(readonly)", text), "true") == 0) {
		printf("'%s' has the volume read-only and gets the new size at its next start\n",
		       name);
		return VIRT_DONE;
	}
	if (virDomainGetBlockInfo(domain, target, &info, 0) < 0)
		return virt_failed();
	/* QEMU's rbd driver reports the new size before the guest has been told. */
	if (info.capacity >= volume->size_bytes + source_is_ceph(volume->path))
		return VIRT_DONE;
	if (qemu_disks_may_be_inactive(domain))
		return virt_fail(
		    VIRT_REFUSED,
		    "'%s' has not run since it arrived on its host, and must be resumed "
		    "first: essaim vm resume %s",
		    name, SHELL_WORD(name));
	return virDomainBlockResize(domain, target, volume->size_bytes,
	                            VIR_DOMAIN_BLOCK_RESIZE_BYTES) < 0
	           ? virt_failed()
	           : VIRT_DONE;
}

/* A disk that has the volume further down its backing chain takes its size from the top image. */
static int resize_layer(virDomainPtr domain, xmlXPathContextPtr layer,
                        const struct grown_volume *volume)
{
	char target[TEXT_SIZE];
	const char *name = virDomainGetName(domain);
	if (!source_is(domain, layer, volume))
		return VIRT_DONE;
	if (xmlStrEqual(layer->node->name, (const xmlChar *)"disk"))
		return resize_disk(domain, layer, volume);
	printf("'%s' uses an overlay on the volume, which keeps its size; while it runs: virsh "
	       "blockresize %s %s SIZE\n",
	       name, SHELL_WORD(name), text_at(layer, "ancestor::disk/target/@dev", target));
	return VIRT_DONE;
}

static int resize_machine(virDomainPtr domain, const struct grown_volume *volume)
{
	static const xmlChar all_layers[] =
	    "/domain/devices/disk | /domain/devices/disk//backingStore";
	char *xml = virDomainGetXMLDesc(domain, 0);
	if (xml == NULL)
		return virGetLastErrorCode() == VIR_ERR_NO_DOMAIN ? VIRT_DONE : virt_failed();
	xmlDocPtr document = xmlReadDoc((const xmlChar *)xml, NULL, NULL, XML_PARSE_NONET);
	xmlXPathContextPtr at = document == NULL ? NULL : xmlXPathNewContext(document);
	xmlXPathObjectPtr layers = at == NULL ? NULL : xmlXPathEval(all_layers, at);
	int code = VIRT_DONE;
	if (layers == NULL)
		code = virt_fail(VIRT_FAILED, "cannot read the definition of '%s'",
		                 virDomainGetName(domain));
	for (int i = 0; layers != NULL && code == VIRT_DONE &&
	                i < xmlXPathNodeSetGetLength(layers->nodesetval);
	     i++) {
		at->node = layers->nodesetval->nodeTab[i];
		code = resize_layer(domain, at, volume);
	}
	xmlXPathFreeObject(layers);
	xmlXPathFreeContext(at);
	xmlFreeDoc(document);
	free(xml);
	return code;
}

/*
 * Uses the real size: LVM rounds up to extents, and a smaller one would make QEMU truncate a file.
 * Opening also makes NFS drop the size that it has cached.
 */
static int measure(struct grown_volume *volume, uint64_t at_least)
{
	if (!S_ISBLK(volume->identity.st_mode) && !S_ISREG(volume->identity.st_mode))
		return virt_fail(VIRT_USAGE, "%s is neither a file nor a block device",
		                 volume->path);
	int fd = open(volume->path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	off_t size = fd < 0 ? -1 : lseek(fd, 0, SEEK_END);
	if (fd >= 0)
		close(fd);
	if (size < 0 || (uint64_t)size < at_least)
		return virt_fail(VIRT_REFUSED, "%s does not have its new size on this host",
		                 volume->path);
	volume->size_bytes = (unsigned long long)size;
	return VIRT_DONE;
}

static int measure_on_ceph(struct grown_volume *volume)
{
	uint64_t size = 0;
	int error = ceph_image_size(volume->path, &size);
	volume->size_bytes = size;
	return error == 0 ? VIRT_DONE : virt_fail(VIRT_REFUSED, "%s", ceph_reason());
}

int virt_grow(virConnectPtr libvirt, const char *path, const char *bytes)
{
	struct grown_volume volume = {.path = path};
	virDomainPtr *domains;
	uint64_t size;
	if (!decimal_scan(&bytes, &size) || *bytes != '\0')
		return virt_fail(VIRT_USAGE, "usage: essaim-virt grow PATH BYTES");
	/* No machine runs on an inactive logical volume. */
	if (!source_is_ceph(path) && stat(path, &volume.identity) < 0)
		return errno == ENOENT ? VIRT_DONE
		                       : virt_fail(VIRT_REFUSED, "%s: %s", path, strerror(errno));
	int code = source_is_ceph(path) ? measure_on_ceph(&volume) : measure(&volume, size);
	if (code != VIRT_DONE)
		return code;
	int count = virConnectListAllDomains(libvirt, &domains, 0);
	if (count < 0)
		return virt_failed();
	for (int i = 0; i < count; i++) {
		int one = resize_machine(domains[i], &volume);
		code = one == VIRT_DONE ? code : one;
		virDomainFree(domains[i]);
	}
	free((void *)domains);
	return code;
}
