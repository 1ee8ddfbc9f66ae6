#include "node/hand/virt/migration/migrate_pause.h"

#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>

#define EVENT_WAIT_MS 2000

/* The event thread runs until the process ends, so this is not on a stack. */
static struct {
	virDomainPtr domain;
	bool paused; /* after the last event */
	atomic_bool sends_memory, by_user;
	unsigned long long sent_at_pause; /* bytes of memory; 0: the guest was running */
} watch;

static int on_lifecycle(virConnectPtr libvirt, virDomainPtr domain, int event, int detail,
                        void *context)
{
	if (event == VIR_DOMAIN_EVENT_SUSPENDED || event == VIR_DOMAIN_EVENT_RESUMED)
		watch.paused = event == VIR_DOMAIN_EVENT_SUSPENDED;
	return 0;
}

/* Events arrive in QEMU's order, so this finds every pause during the copy of the disks. */
static void on_memory_pass(virConnectPtr libvirt, virDomainPtr domain, int pass, void *context)
{
	if (!watch.sends_memory && watch.paused)
		watch.by_user = true;
	watch.sends_memory = true;
}

static void *run_events(void *context)
{
	while (virEventRunDefaultImpl() == 0)
		continue;
	return NULL;
}

bool pause_watch_begin(virDomainPtr domain)
{
	virConnectPtr libvirt = virDomainGetConnect(domain);
	pthread_t thread;
	int state = VIR_DOMAIN_NOSTATE;
	watch.domain = domain;
	if (virConnectDomainEventRegisterAny(libvirt, domain, VIR_DOMAIN_EVENT_ID_LIFECYCLE,
	                                     VIR_DOMAIN_EVENT_CALLBACK(on_lifecycle), NULL,
	                                     NULL) < 0 ||
	    virConnectDomainEventRegisterAny(
		libvirt, domain, VIR_DOMAIN_EVENT_ID_MIGRATION_ITERATION,
		VIR_DOMAIN_EVENT_CALLBACK(on_memory_pass), NULL, NULL) < 0 ||
	    virDomainGetState(domain, &state, NULL, 0) < 0)
		return false;
	watch.paused = state == VIR_DOMAIN_PAUSED;
	return pthread_create(&thread, NULL, run_events, NULL) == 0 && pthread_detach(thread) == 0;
}

/* Two answers from a paused guest, with progress between them, are not from QEMU's own stop. */
void pause_watch_sample(int state, const virDomainJobInfo *job)
{
	bool paused = state == VIR_DOMAIN_PAUSED;
	if (paused && watch.sent_at_pause != 0 && job->memProcessed > watch.sent_at_pause &&
	    job->memRemaining > 0)
		watch.by_user = true;
	watch.sent_at_pause = paused ? job->memProcessed : 0;
}

bool pause_watch_was_paused(void)
{
	for (int waited = 0; !watch.sends_memory && waited < EVENT_WAIT_MS; waited++)
		usleep(1000);
	return watch.by_user;
}
