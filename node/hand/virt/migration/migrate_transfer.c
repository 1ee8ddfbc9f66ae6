/*
 * migrate_transfer.c: runs libvirt's peer-to-peer migration over Unix sockets that the cluster's
 * channel connects to the target.
 *
 * The guest arrives paused. Otherwise libvirt would run it twice if the target's last answer were
 * lost. The machine stays defined on both hosts, so libvirt deletes no UEFI variables or TPM state.
 */
#include <errno.h>
#include <libxml/uri.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "actions/vm/definition/disk_rewrite.h"
#include "node/hand/ceph/client.h"
#include "node/hand/copy/channel.h"
#include "node/hand/drbd/fence.h"
#include "node/hand/virt/describe.h"
#include "node/hand/virt/guard/permit.h"
#include "node/hand/virt/migration/migrate.h"
#include "node/hand/virt/migration/migrate_pause.h"
#include "node/hand/virt/power.h"
#include "node/hand/virt/qemu_process.h"
#include "node/hand/virt/xpath.h"
#include "proto/text/text.h"

#define PROGRESS_EVERY (250 * MILLISECOND)
#define URI_SIZE (3 * MIGRATION_SOCKET_SIZE + 32)
#define FLAGS                                                                                      \
	(VIR_MIGRATE_LIVE | VIR_MIGRATE_PEER2PEER | VIR_MIGRATE_PAUSED | VIR_MIGRATE_AUTO_CONVERGE)

enum { LIBVIRT, MEMORY, NBD, SOCKETS };
static const char *const channel_names[SOCKETS] = {"libvirt", "memory", "nbd"};

struct sender {
	virDomainPtr domain, copy; /* on the source and on the target */
	virDomainPtr sent;         /* `domain` on the connection of the migration */
	const char *tag;
	node_id target;
	uint64_t rate_bytes, digest, devices;
	bool resume, must_place;
	struct disk_changes disks;
	bool is_empty[VM_DISKS_MAX]; /* that disk is thin on the target, and reads as zeros */
	char labels[DISK_LABELS_SIZE];
	char uris[SOCKETS][URI_SIZE];
	virTypedParameterPtr parameters;
	int parameter_count, parameter_room;
	unsigned flags;
	int code;
	int returned_fd; /* readable once libvirt's call has returned */
	int qemu_fd;     /* readable once the source's QEMU has ended; -1: not available */
	bool edited, handed_over, slept;
};

static bool read_words(char **words, struct sender *t)
{
	t->tag = words[0];
	t->rate_bytes = strtoull(words[2], NULL, 10);
	t->must_place = strcmp(words[3], "place") == 0;
	t->resume = t->must_place || strcmp(words[3], "resume") == 0;
	for (char **at = words + 6; at[0] != NULL; at += 5) {
		if (at[1] == NULL || at[2] == NULL || at[3] == NULL || at[4] == NULL ||
		    t->disks.count == VM_DISKS_MAX)
			return false;
		struct disk_change *disk = &t->disks.list[t->disks.count++];
		size_t used = strlen(t->labels);
		*disk = disk_change_read(at[0], at[1], at[2], at[4]);
		disk->ceph = ceph_await_access(at[4]);
		t->is_empty[t->disks.count - 1] = strcmp(at[3], "thin") == 0;
		say(t->labels + used, sizeof t->labels - used, "%s,", disk->label);
	}
	return node_id_parse(words[1], &t->target) && node_id_parse(words[4], &t->digest) &&
	       (strcmp(words[5], "0") == 0 || node_id_parse(words[5], &t->devices));
}

/* ---- sockets ---- */

static void socket_path(virDomainPtr domain, int which, char out[MIGRATION_SOCKET_SIZE])
{
	char uuid[VIR_UUID_STRING_BUFLEN] = "";
	virDomainGetUUIDString(domain, uuid);
	if (which == LIBVIRT)
		say(out, MIGRATION_SOCKET_SIZE, "/run/libvirt/essaim-migrate-%s", uuid);
	else
		migration_socket(channel_names[which], virDomainGetName(domain), out);
}

void migrate_remove_sockets(virDomainPtr domain)
{
	char path[MIGRATION_SOCKET_SIZE];
	for (int i = 0; domain != NULL && i < SOCKETS; i++) {
		socket_path(domain, i, path);
		unlink(path);
	}
}

/* libvirtd connects as root. Only the disks' socket is opened by QEMU, whose folder protects it. */
static int listen_on(struct sender *t, int which)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	socket_path(t->domain, which, address.sun_path);
	xmlChar *escaped = xmlURIEscapeStr((const xmlChar *)address.sun_path, (const xmlChar *)"/");
	say(t->uris[which], URI_SIZE, "%s%s",
	    which == LIBVIRT ? "qemu+unix:///system?socket=" : "unix://",
	    escaped == NULL ? "" : (const char *)escaped);
	xmlFree(escaped);
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	mode_t mask = umask(which == NBD ? 0111 : 0177);
	if (fd < 0 || bind(fd, (struct sockaddr *)&address, sizeof address) < 0 ||
	    listen(fd, VM_DISKS_MAX) < 0)
		t->code = virt_fail(VIRT_FAILED, "cannot listen on %s: %s", address.sun_path,
		                    strerror(errno));
	umask(mask);
	return fd;
}

/* libvirt names each export after the alias of its disk. */
static bool find_empty_exports(struct sender *t, struct nbd_filter *out)
{
	out->exports = mmap(NULL, VM_DISKS_MAX * sizeof *out->exports, PROT_READ | PROT_WRITE,
	                    MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	char *xml = virDomainGetXMLDesc(t->domain, 0);
	xmlDocPtr document = xpath_parse(xml);
	bool found = out->exports != MAP_FAILED && document != NULL;
	for (uint32_t i = 0; found && i < t->disks.count; i++) {
		const char *label = t->disks.list[i].label;
		virDomainBlockInfo sizes = {0};
		if (!t->is_empty[i])
			continue;
		struct nbd_export *export = &out->exports[out->export_count++];
		say(export->name, sizeof export->name, "drive-%s",
		    xpath(document, "/domain/devices/disk[target/@dev='%s']/alias/@name", label)
		        .text);
		found = virDomainGetBlockInfo(t->domain, label, &sizes, 0) == 0;
		export->size_bytes = sizes.capacity;
	}
	xmlFreeDoc(document);
	free(xml);
	return found;
}

static pid_t start_forwarder(struct sender *t)
{
	struct channel_listener listeners[SOCKETS];
	migrate_remove_sockets(t->domain);
	for (int i = 0; i < SOCKETS; i++)
		listeners[i] =
		    (struct channel_listener){.fd = listen_on(t, i), .name = channel_names[i]};
	if (t->disks.count > 0 && !find_empty_exports(t, &listeners[NBD].filter))
		t->code = virt_failed();
	pid_t forwarder =
	    t->code == VIRT_DONE ? channel_forward(t->target, listeners, SOCKETS) : -1;
	for (int i = 0; i < SOCKETS; i++) {
		if (listeners[i].fd >= 0)
			close(listeners[i].fd);
	}
	return forwarder;
}

/* ---- parameters ---- */

static bool add_text(struct sender *t, const char *name, const char *value)
{
	return virTypedParamsAddString(&t->parameters, &t->parameter_count, &t->parameter_room,
	                               name, value) == 0;
}

static bool add_disks(struct sender *t)
{
	static char changed[4 * VM_DEFINITION_MAX]; /* a running guest's XML is the longer one */
	char *xml =
	    virDomainGetXMLDesc(t->domain, VIR_DOMAIN_XML_SECURE | VIR_DOMAIN_XML_MIGRATABLE);
	bool added = xml != NULL &&
	             disk_rewrite(text_bytes(xml), &t->disks, changed, sizeof changed) > 0 &&
	             add_text(t, VIR_MIGRATE_PARAM_DEST_XML, changed) &&
	             add_text(t, VIR_MIGRATE_PARAM_DISKS_URI, t->uris[NBD]);
	free(xml);
	for (uint32_t i = 0; added && i < t->disks.count; i++)
		added = add_text(t, VIR_MIGRATE_PARAM_MIGRATE_DISKS, t->disks.list[i].label);
	/* Not SYNCHRONOUS_WRITES: in that mode QEMU 7.2 often aborts with a corrupt heap when the
	 * target goes away, which would kill the guest. */
	t->flags |= VIR_MIGRATE_NON_SHARED_DISK;
	return added;
}

/* libvirt counts in MiB/s, and applies the limit to each disk. */
static bool add_rate(struct sender *t)
{
	uint64_t each = (t->rate_bytes >> 20) / (t->disks.count > 0 ? t->disks.count : 1);
	return virTypedParamsAddULLong(&t->parameters, &t->parameter_count, &t->parameter_room,
	                               VIR_MIGRATE_PARAM_BANDWIDTH, each > 0 ? each : 1) == 0;
}

static bool add_parameters(struct sender *t)
{
	struct vm_seen vm;
	struct vm_need need;
	if (!describe_domain(t->domain, &vm))
		return false;
	/* libvirt trusts only some types of file system. essaim has seen the storage on both hosts.
	 */
	for (uint32_t cursor = 0; vm_needs_next(&vm.needs, &cursor, &need);)
		t->flags |= migrate_is_shared_file(&need, t->labels) ? VIR_MIGRATE_UNSAFE : 0;
	/* A guest that waits for space takes its failed writes along, and repeats them there. */
	if (!migrate_has_io_error(t->domain))
		t->flags |= VIR_MIGRATE_ABORT_ON_ERROR;
	return add_text(t, VIR_MIGRATE_PARAM_URI, t->uris[MEMORY]) &&
	       (t->disks.count == 0 || add_disks(t)) && (t->rate_bytes == 0 || add_rate(t));
}

/* ---- changes during the transfer ---- */

bool migrate_was_edited(virDomainPtr domain, uint64_t digest)
{
	char *xml = virt_whole_xml(domain);
	bool edited = xml != NULL && vm_digest(text_bytes(xml)) != digest;
	free(xml);
	return edited;
}

/* The target has only been checked against the definition from before. */
static bool notice_edit(struct sender *t)
{
	if (!t->edited && migrate_was_edited(t->domain, t->digest)) {
		virt_fail(VIRT_REFUSED, "it was edited during the migration: try again");
		t->edited = true;
	}
	return t->edited;
}

/*
 * QEMU would wake the guest just as it stops it, and libvirt would then wait for that stop for
 * ever. libvirt allows no wake-up during a migration.
 */
static void abort_for_sleep(struct sender *t)
{
	if (virDomainAbortJob(t->domain) == 0 && !t->slept) {
		t->slept = true;
		virt_fail(VIRT_REFUSED, "the guest fell asleep during the migration: turn off its "
		                        "suspend timer, or use --offline");
	}
}

static void look_at_transfer(struct sender *t)
{
	virDomainJobInfo job;
	int state;
	if (notice_edit(t))
		virDomainAbortJob(t->domain);
	if (virDomainGetState(t->domain, &state, NULL, 0) < 0)
		return;
	if (state == VIR_DOMAIN_PMSUSPENDED)
		abort_for_sleep(t);
	if (virDomainGetJobInfo(t->domain, &job) < 0 || job.dataTotal == 0)
		return;
	pause_watch_sample(state, &job);
	printf("progress %llu %llu\n", job.dataProcessed, job.dataProcessed + job.dataRemaining);
	fflush(stdout);
}

/* ---- the migration ---- */

static bool place_on_target(const struct sender *t)
{
	return permit_hand_over(access(FENCE_SOCKET, F_OK) == 0 ? FENCE_SOCKET : PERMIT_SOCKET,
	                        t->tag);
}

/*
 * The target has confirmed the guest's state, and the source's QEMU has ended. Resuming from here
 * spares the guest the following steps. If it fails, a later step does it.
 */
static void hand_over(struct sender *t)
{
	bool suspended = pause_watch_was_paused();
	t->handed_over = handover_record(t->domain, t->tag, suspended);
	if (t->handed_over && t->resume && !suspended && (!t->must_place || place_on_target(t)))
		virDomainResume(t->copy);
}

/* libvirt itself looks for the end of QEMU only every 200 ms, and the guest is paused meanwhile. */
static void *hand_over_early(void *context)
{
	struct sender *t = context;
	struct pollfd ends[] = {{.fd = t->qemu_fd, .events = POLLIN},
	                        {.fd = t->returned_fd, .events = POLLIN}};
	if (poll(ends, 2, -1) > 0 && (ends[0].revents & POLLIN) &&
	    qemu_migration_is_confirmed(t->domain))
		hand_over(t);
	return NULL;
}

static void *migrate(void *context)
{
	struct sender *t = context;
	if (virDomainMigrateToURI3(t->sent, t->uris[LIBVIRT], t->parameters,
	                           (unsigned)t->parameter_count, t->flags) < 0)
		t->code = virt_failed();
	eventfd_write(t->returned_fd, 1);
	return NULL;
}

static bool ends_soon(pthread_t thread)
{
	struct timespec until;
	clock_gettime(CLOCK_REALTIME, &until);
	until.tv_sec += (until.tv_nsec + PROGRESS_EVERY) / SECOND;
	until.tv_nsec = (until.tv_nsec + PROGRESS_EVERY) % SECOND;
	return pthread_timedjoin_np(thread, NULL, &until) == 0;
}

static void run_threads(struct sender *t)
{
	pthread_t migrating, waiting;
	if (t->returned_fd < 0 || pthread_create(&migrating, NULL, migrate, t) != 0) {
		t->code = virt_fail(VIRT_FAILED, "cannot start a thread");
		return;
	}
	bool early = pthread_create(&waiting, NULL, hand_over_early, t) == 0;
	while (!ends_soon(migrating))
		look_at_transfer(t);
	if (early)
		pthread_join(waiting, NULL);
	if (!t->handed_over && t->code == VIRT_DONE && virDomainIsActive(t->domain) == 0)
		hand_over(t);
}

/* The same machine on a new connection, which ends with the result. NULL: libvirt says why. */
static virDomainPtr open_again(virDomainPtr domain, const char *uri)
{
	virConnectPtr libvirt = virConnectOpen(uri);
	if (libvirt == NULL)
		return NULL;
	virDomainPtr same = virDomainLookupByName(libvirt, virDomainGetName(domain));
	if (same != NULL)
		virConnectClose(libvirt); /* This would reset the error. */
	return same;
}

/*
 * The long call has a connection of its own. Before libvirt 10, a call on a connection on which
 * another thread waits can be left unsent until that thread's answer arrives.
 */
static void connect_and_run(struct sender *t)
{
	char *uri = virConnectGetURI(virDomainGetConnect(t->domain));
	t->copy = uri == NULL ? NULL : open_again(t->domain, t->uris[LIBVIRT]);
	t->sent = t->copy == NULL ? NULL : open_again(t->domain, uri);
	virDomainPtr watched = t->sent == NULL || virEventRegisterDefaultImpl() < 0
	                           ? NULL
	                           : open_again(t->domain, uri);
	free(uri);
	if (watched == NULL || !pause_watch_begin(watched)) {
		t->code = virt_failed();
	} else {
		t->returned_fd = eventfd(0, EFD_CLOEXEC);
		t->qemu_fd = qemu_open_pidfd(t->domain);
		run_threads(t);
		close(t->qemu_fd);
		close(t->returned_fd);
	}
	if (t->sent != NULL)
		virDomainFree(t->sent);
	if (t->copy != NULL)
		virDomainFree(t->copy);
}

int virt_transfer(virDomainPtr domain, char **words)
{
	struct sender t = {.domain = domain, .labels = ",", .flags = FLAGS};
	if (!read_words(words, &t))
		return virt_fail(VIRT_USAGE, "the arguments of 'migrate' are malformed");
	if (notice_edit(&t))
		return VIRT_REFUSED;
	/* From here on libvirt refuses such changes. */
	if (t.devices != 0 && running_devices_hash(domain) != t.devices)
		return virt_fail(VIRT_REFUSED,
		                 "a disk, CD or network of the running guest was changed "
		                 "during the migration: try again");
	if (power_wake(domain) != VIRT_DONE)
		return VIRT_REFUSED;
	pid_t forwarder = start_forwarder(&t);
	if (forwarder < 0)
		return virt_fail(VIRT_FAILED, "cannot connect libvirt to the target");
	if (add_parameters(&t))
		connect_and_run(&t);
	else
		t.code = virt_failed();
	virTypedParamsFree(t.parameters, t.parameter_count);
	kill(forwarder, SIGKILL);
	waitpid(forwarder, NULL, 0);
	return t.code;
}
