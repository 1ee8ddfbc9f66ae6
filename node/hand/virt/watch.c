/*
 * All machines, whenever something of them has changed: libvirt's events say when to look, and each half minute a
 * look is taken without one, as not everything has an event (autostart has none).
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <unistd.h>

#include "node/hand/virt/describe.h"
#include "node/hand/virt/qemu_process.h"
#include "node/hand/virt/stop_cause.h"

#define SETTLE_MS 15 /* a start is several events; but somebody is told now that it is done, and asks for the list */
#define REST 4       /* ... or so many times as long as the last look took: where there are many machines */
#define REST_MAX_MS 10000 /* One look that libvirt held up must not delay the next beyond what operations wait. */
#define ANYWAY_MS 30000
#define KEEPALIVE_S 5 /* libvirt that hangs is noticed after three of them ... */
#define PATIENCE_S 15 /* ... but while it is asked nobody looks at them: then this ends us */

struct watch {
	virConnectPtr libvirt;
	char *told;
	int timer, code, took_ms;
	bool over, look_due;
};

/* The daemon counts a line that it cannot read as a machine that is not listed. */
static void add_line(void *out, const char *name, const struct vm_seen *vm)
{
	char line[DRIVER_LINE_MAX];
	fprintf(out, "%s\n", vm != NULL && driver_write(vm, line, sizeof line) > 0 ? line : "?");
}

int virt_tell(virConnectPtr libvirt, char **before)
{
	char *text = NULL;
	size_t size = 0;
	FILE *out = open_memstream(&text, &size);
	int code = out == NULL ? VIRT_FAILED : describe_all(libvirt, add_line, out);
	if (out == NULL || fclose(out) != 0)
		code = virt_fail(VIRT_FAILED, "out of memory");
	if (code != VIRT_DONE) {
		free(text);
		return code;
	}
	bool same = *before != NULL && strcmp(*before, text) == 0;
	free(*before);
	*before = text;
	if (!same && (printf("%send\n", text) < 0 || fflush(stdout) != 0))
		return virt_fail(VIRT_FAILED, "cannot write to standard output");
	return VIRT_DONE;
}

static void on_timer(int timer, void *context)
{
	struct watch *w = context;
	int64_t began = monotonic_ms();
	w->look_due = false;
	alarm(PATIENCE_S);
	w->code = virt_tell(w->libvirt, &w->told);
	alarm(0);
	w->took_ms = (int)(monotonic_ms() - began);
	w->over = w->over || w->code != VIRT_DONE;
	virEventUpdateTimeout(timer, ANYWAY_MS);
}

static void look_soon(struct watch *w)
{
	if (w->look_due) /* A stream of events must not keep postponing it. */
		return;
	w->look_due = true;
	int rest_ms = w->took_ms * REST < REST_MAX_MS ? w->took_ms * REST : REST_MAX_MS;
	virEventUpdateTimeout(w->timer, rest_ms > SETTLE_MS ? rest_ms : SETTLE_MS);
}

static int on_event(virConnectPtr libvirt, virDomainPtr domain, int event, int detail, void *context)
{
	if (event == VIR_DOMAIN_EVENT_RESUMED)
		qemu_note_running(domain);
	stop_cause_event(domain, event, detail);
	look_soon(context);
	return 0;
}

static void on_device(virConnectPtr libvirt, virDomainPtr domain, const char *alias, void *context)
{
	look_soon(context);
}

static bool watch_devices(struct watch *w, int event)
{
	return virConnectDomainEventRegisterAny(w->libvirt, NULL, event, VIR_DOMAIN_EVENT_CALLBACK(on_device), w, NULL) >= 0;
}

static void on_file_changed(int handle, int fd, int events, void *context)
{
	char ignored[4096];
	if (read(fd, ignored, sizeof ignored) > 0)
		look_soon(context);
}

/* Many edits, such as `virsh setvcpus --config`, cause no event, but libvirt saves each. If this fails, they are seen later. */
static void watch_files(struct watch *w)
{
	int fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
	if (fd < 0)
		return;
	inotify_add_watch(fd, VIRT_DEFINITIONS, IN_MOVED_TO);
	virEventAddHandle(fd, VIR_EVENT_HANDLE_READABLE, on_file_changed, w, NULL);
}

static void on_close(virConnectPtr libvirt, int reason, void *context)
{
	struct watch *w = context;
	w->code = virt_fail(VIRT_AWAY, reason == VIR_CONNECT_CLOSE_REASON_KEEPALIVE ? "libvirt does not answer any more"
	                                                                            : "libvirt has closed the connection");
	w->over = true;
}

int virt_watch(virConnectPtr libvirt)
{
	struct watch w = {.libvirt = libvirt};
	w.timer = virEventAddTimeout(0, on_timer, &w, NULL);
	if (w.timer < 0 || virConnectRegisterCloseCallback(libvirt, on_close, &w, NULL) < 0 ||
	    virConnectSetKeepAlive(libvirt, KEEPALIVE_S, 3) < 0 ||
	    virConnectDomainEventRegisterAny(libvirt, NULL, VIR_DOMAIN_EVENT_ID_LIFECYCLE,
	                                     VIR_DOMAIN_EVENT_CALLBACK(on_event), &w, NULL) < 0 ||
	    !watch_devices(&w, VIR_DOMAIN_EVENT_ID_DEVICE_ADDED) || !watch_devices(&w, VIR_DOMAIN_EVENT_ID_DEVICE_REMOVED))
		return virt_failed();
	watch_files(&w);
	stop_cause_watch(libvirt);
	while (!w.over) {
		if (virEventRunDefaultImpl() < 0)
			return virt_failed();
	}
	free(w.told);
	return w.code;
}
