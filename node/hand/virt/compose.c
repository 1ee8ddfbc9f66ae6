/*
 * The definition of a new machine, as libvirt of this host can run it: what is not said is left to libvirt.
 */
#include <errno.h>
#include <libxml/xmlwriter.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "proto/text.h"
#include "node/hand/virt/virt.h"
#include "actions/vm/xml_walk.h"

/* ---- what this host can run ---- */

struct host {
	char arch[32], type[16]; /* of its own architecture: "kvm" if it can, else what it names first */
	bool hvm, same;          /* the guest that is being read: whole machines, of that architecture */
};

static void keep(const char *text, char *out, size_t room)
{
	snprintf(out, room, "%s", text);
}

static void on_seen(void *context, const char *path, const char *attribute, const char *value)
{
	struct host *h = context;
	if (value == NULL)
		return;
	if (strcmp(path, "capabilities/host/cpu/arch") == 0)
		keep(value, h->arch, sizeof h->arch);
	else if (strcmp(path, "capabilities/guest/os_type") == 0)
		h->hvm = strcmp(value, "hvm") == 0;
	else if (strcmp(path, "capabilities/guest/arch") == 0 && attribute != NULL)
		h->same = strcmp(value, h->arch) == 0;
	else if (strcmp(path, "capabilities/guest/arch/domain") == 0 && attribute != NULL && h->hvm && h->same &&
	         (h->type[0] == '\0' || strcmp(value, "kvm") == 0))
		keep(value, h->type, sizeof h->type);
}

static int look(virConnectPtr libvirt, struct host *out)
{
	char *text = virConnectGetCapabilities(libvirt);
	if (text == NULL)
		return virt_failed();
	const char *wrong = xml_walk(text_bytes(text), on_seen, out, NULL);
	free(text);
	if (wrong != NULL || out->type[0] == '\0')
		return virt_fail(VIRT_REFUSED, "libvirt of this host runs no machines of its own architecture: virsh capabilities");
	return VIRT_DONE;
}

/* ---- writing ---- */

#define X(text) ((const xmlChar *)(text))

/* <NAME A="…" B="…">: names and values in turn, ended by NULL; `closed`: with its end. */
static void element(xmlTextWriterPtr w, bool closed, const char *name, const char *const *attributes)
{
	xmlTextWriterStartElement(w, X(name));
	for (; attributes[0] != NULL; attributes += 2)
		xmlTextWriterWriteAttribute(w, X(attributes[0]), X(attributes[1]));
	if (closed)
		xmlTextWriterEndElement(w);
}
#define OPEN(w, name, ...) element(w, false, name, (const char *const[]){__VA_ARGS__})
#define LEAF(w, name, ...) element(w, true, name, (const char *const[]){__VA_ARGS__})
#define TEXT(w, name, text) xmlTextWriterWriteElement(w, X(name), X(text))
#define END(w) xmlTextWriterEndElement(w)

static void write_disk(xmlTextWriterPtr w, const char *path, bool iso)
{
	bool device = strncmp(path, "/dev/", 5) == 0;
	OPEN(w, "disk", "type", device ? "block" : "file", "device", iso ? "cdrom" : "disk", NULL);
	if (iso)
		LEAF(w, "driver", "name", "qemu", "type", "raw", NULL);
	else /* past the host's own cache: another host may go on with it */
		LEAF(w, "driver", "name", "qemu", "type", "raw", "cache", "none", "discard", "unmap", NULL);
	LEAF(w, "source", device ? "dev" : "file", path, NULL);
	LEAF(w, "target", "dev", iso ? "sda" : "vda", "bus", iso ? "sata" : "virtio", NULL);
	if (iso)
		LEAF(w, "readonly", NULL);
	END(w);
}

static void write_devices(xmlTextWriterPtr w, const char *disk, const char *iso, const char *bridge)
{
	OPEN(w, "devices", NULL);
	write_disk(w, disk, false);
	if (iso[0] != '\0')
		write_disk(w, iso, true);
	if (bridge[0] != '\0') {
		OPEN(w, "interface", "type", "bridge", NULL);
		LEAF(w, "source", "bridge", bridge, NULL);
		LEAF(w, "model", "type", "virtio", NULL);
		END(w);
	}
	LEAF(w, "serial", "type", "pty", NULL); /* `vm console` */
	LEAF(w, "graphics", "type", "vnc", "port", "-1", "autoport", "yes", "listen", "127.0.0.1", NULL);
	END(w);
}

static void write_domain(xmlTextWriterPtr w, const struct host *host, char **words)
{
	OPEN(w, "domain", "type", host->type, NULL);
	TEXT(w, "name", words[0]);
	OPEN(w, "memory", "unit", "b", NULL);
	xmlTextWriterWriteString(w, X(words[1]));
	END(w);
	TEXT(w, "vcpu", words[2]);
	OPEN(w, "os", NULL);
	OPEN(w, "type", "arch", host->arch, NULL);
	xmlTextWriterWriteString(w, X("hvm"));
	END(w);
	LEAF(w, "boot", "dev", "hd", NULL);
	LEAF(w, "boot", "dev", "cdrom", NULL); /* an empty disk boots nothing: then its installer */
	END(w);
	OPEN(w, "features", NULL);
	LEAF(w, "acpi", NULL);
	END(w);
	if (strcmp(host->type, "kvm") == 0)
		LEAF(w, "cpu", "mode", "host-model", NULL);
	LEAF(w, "clock", "offset", "utc", NULL);
	write_devices(w, words[3], words[4], words[5]);
	END(w);
}

int virt_compose(virConnectPtr libvirt, char **words)
{
	struct host host = {.hvm = false};
	if (words[4][0] != '\0' && access(words[4], F_OK) < 0)
		return virt_fail(VIRT_REFUSED, "what is to be in its CD drive, %s, cannot be used: %s", words[4], strerror(errno));
	int code = look(libvirt, &host);
	xmlBufferPtr out = code == VIRT_DONE ? xmlBufferCreate() : NULL;
	xmlTextWriterPtr w = out == NULL ? NULL : xmlNewTextWriterMemory(out, 0);
	if (code != VIRT_DONE)
		return code;
	if (w == NULL)
		return virt_fail(VIRT_FAILED, "out of memory");
	xmlTextWriterSetIndent(w, 1);
	write_domain(w, &host, words);
	bool whole = xmlTextWriterEndDocument(w) >= 0;
	xmlFreeTextWriter(w);
	whole = whole && fputs((const char *)xmlBufferContent(out), stdout) >= 0;
	xmlBufferFree(out);
	return whole ? VIRT_DONE : virt_fail(VIRT_FAILED, "the definition cannot be written");
}
