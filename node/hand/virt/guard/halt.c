/*
 * halt.c: many machines are switched off side by side: of some it takes libvirt ten seconds and more, and the watchdog of
 * their host does not wait for the sum of them.
 *
 * Each at a connection of its own, as libvirtd answers few questions of one at a time.
 */
#include <pthread.h>
#include <string.h>

#include "node/hand/virt/virt.h"

#define AT_ONCE 16 /* libvirtd's own standard is 25 calls at a time */

struct halting {
	pthread_mutex_t lock;
	char *rest; /* a uuid a line; NULL: all are taken */
	bool stop;
	int worst;
};

/* One that libvirt does not have does not run, either. */
static int halt_one(virConnectPtr libvirt, const struct vm_uuid *uuid, bool stop)
{
	virDomainPtr domain = virDomainLookupByUUID(libvirt, uuid->bytes);
	if (domain == NULL)
		return virGetLastErrorCode() == VIR_ERR_NO_DOMAIN ? VIRT_DONE : virt_failed();
	int active = virDomainIsActive(domain);
	if (active == 1 && stop)
		active = virDomainDestroy(domain) < 0 ? virDomainIsActive(domain) : 0; /* it may just have ended */
	int code = active == 0 ? VIRT_DONE : virt_fail(VIRT_FAILED, "'%s' is still running", virDomainGetName(domain));
	virDomainFree(domain);
	return code;
}

/* False: there is none left. */
static bool next_line(struct halting *h, char **out)
{
	pthread_mutex_lock(&h->lock);
	do
		*out = strsep(&h->rest, "\n");
	while (*out != NULL && **out == '\0');
	pthread_mutex_unlock(&h->lock);
	return *out != NULL;
}

static void halt_some(struct halting *h, virConnectPtr libvirt)
{
	struct vm_uuid uuid;
	for (char *line; next_line(h, &line);) {
		int code = vm_uuid_parse(line, &uuid) ? halt_one(libvirt, &uuid, h->stop) : virt_fail(VIRT_USAGE, "'%.40s' is not a UUID", line);
		pthread_mutex_lock(&h->lock);
		h->worst = code != VIRT_DONE ? code : h->worst;
		pthread_mutex_unlock(&h->lock);
	}
}

/* Without a connection the others do its share. */
static void *help(void *context)
{
	virConnectPtr libvirt = virConnectOpen(VIRT_URI);
	if (libvirt == NULL)
		return NULL;
	halt_some(context, libvirt);
	virConnectClose(libvirt);
	return NULL;
}

int virt_halt(virConnectPtr libvirt, char *uuids, bool stop)
{
	struct halting h = {.lock = PTHREAD_MUTEX_INITIALIZER, .rest = uuids, .stop = stop, .worst = VIRT_DONE};
	pthread_t helpers[AT_ONCE - 1];
	int lines = 0, count = 0;
	for (const char *at = uuids; stop && (at = strchr(at, '\n')) != NULL; at++)
		lines++;
	while (count < AT_ONCE - 1 && count < lines - 1 && pthread_create(&helpers[count], NULL, help, &h) == 0)
		count++;
	halt_some(&h, libvirt);
	while (count > 0)
		pthread_join(helpers[--count], NULL);
	return h.worst;
}

int virt_halt_listed(virConnectPtr libvirt, bool stop)
{
	static char uuids[VM_DEFINITION_MAX + 1], again[VM_DEFINITION_MAX + 1];
	size_t size = 0;
	if (!virt_read_input(uuids, sizeof uuids, &size))
		return virt_fail(VIRT_USAGE, "too many machines");
	uuids[size] = '\0';
	memcpy(again, uuids, size + 1); /* virt_halt takes its list apart */
	int code = libvirt == NULL ? VIRT_AWAY : virt_halt(libvirt, uuids, stop);
	/* It may be stopped while it is asked. */
	return code != VIRT_DONE && (libvirt == NULL || virConnectIsAlive(libvirt) != 1) ? virt_noted_off(VIRT_NOTES, again) : code;
}
