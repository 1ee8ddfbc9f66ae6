#include "node/hand/virt/edit/space_watch.h"

#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "actions/engine/verb.h"
#include "actions/storage/disk_list.h"
#include "node/hand/common/child.h"
#include "node/hand/virt/host.h"

#define QUICK_MS 400 /* A slower measurement starts programs, and is followed by a pause. */
#define PAUSE_MS 1000
#define EXIT_WAIT_MS 30000 /* A child that flushes a hanging disk cannot be killed. */
/* An election of Ceph's monitors must not discard a long copy. */
#define UNMEASURED_MAX_MS 120000

int space_watch_begin(struct space_watch *watch)
{
	static char text[DISK_LIST_TEXT_MAX + 2];
	size_t size;
	*watch = (struct space_watch){.list = memfd_create("disks", MFD_CLOEXEC),
	                              .errors = memfd_create("errors", MFD_CLOEXEC),
	                              .child = -1,
	                              .measured_ms = monotonic_ms()};
	if (watch->list < 0 || watch->errors < 0 || !virt_read_input(text, sizeof text, &size) ||
	    write(watch->list, text, size) != (ssize_t)size)
		return virt_fail(VIRT_REFUSED, "cannot read the list of disks");
	return VIRT_DONE;
}

static void start_child(struct space_watch *watch)
{
	char helper[PATH_MAX];
	const char *const words[] = {helper, "space", NULL};
	watch->started_ms = monotonic_ms();
	if (virt_find_helper("essaim-copy", helper) && lseek(watch->list, 0, SEEK_SET) == 0 &&
	    ftruncate(watch->errors, 0) == 0 && lseek(watch->errors, 0, SEEK_SET) == 0)
		watch->child = child_start(words, CHILD_FILES(watch->list, -1, watch->errors));
}

static void read_reason(struct space_watch *watch)
{
	ssize_t size = pread(watch->errors, watch->reason, sizeof watch->reason - 1, 0);
	watch->reason[size > 0 ? size : 0] = '\0';
	watch->reason[strcspn(watch->reason, "\n")] = '\0';
}

int space_watch_poll(struct space_watch *watch)
{
	int status;
	int64_t now = monotonic_ms();
	if (watch->child > 0 && waitpid(watch->child, &status, WNOHANG) > 0) {
		watch->child = -1;
		read_reason(watch);
		if (WIFEXITED(status) && WEXITSTATUS(status) == CAUSE_EXIT(CAUSE_NO_SPACE))
			return virt_fail(VIRT_REFUSED, "%s", watch->reason);
		if (status == 0) {
			watch->measured_ms = now;
			watch->covered_ms = watch->started_ms;
		}
		if (status != 0 || now - watch->started_ms > QUICK_MS)
			watch->next_ms = now + PAUSE_MS;
	}
	if (now - watch->measured_ms > UNMEASURED_MAX_MS)
		return virt_fail(VIRT_REFUSED,
		                 "the copy was stopped because the free space of its target is "
		                 "unknown: %s\tessaim storage list",
		                 watch->reason[0] != '\0' ? watch->reason
		                                          : "the storage does not answer");
	if (watch->child < 0 && now >= watch->next_ms)
		start_child(watch);
	return VIRT_DONE;
}

/* It waits, because the child may have a target open that is about to be removed. */
void space_watch_end(struct space_watch *watch)
{
	int64_t until = monotonic_ms() + EXIT_WAIT_MS;
	if (watch->child > 0 && kill(watch->child, SIGKILL) == 0) {
		while (waitpid(watch->child, NULL, WNOHANG) == 0 && monotonic_ms() < until)
			usleep(10000);
	}
	close(watch->list);
	close(watch->errors);
}
