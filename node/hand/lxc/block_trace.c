#include "node/hand/lxc/block_trace.h"

#include <errno.h>
#include <linux/perf_event.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "node/hand/lxc/lxc.h"

#define TRACEFS "/sys/kernel/tracing"
#define FORMAT TRACEFS "/events/block/block_bio_queue/format"
#define BUFFER_BYTES ((size_t)1 << 20) /* of each CPU: about 13,000 events */
#define KERNEL_MINOR_BITS 20
#define SECTOR_BYTES 512
/* A sample is its header, the size of the event in four bytes, and the event. */
#define EVENT_AT (sizeof(struct perf_event_header) + sizeof(uint32_t))

/* 0: the text does not have it. */
static uint32_t number_after(const char *text, const char *label)
{
	const char *at = strstr(text, label);
	return at == NULL ? 0 : (uint32_t)strtoul(at + strlen(label), NULL, 10);
}

static int read_format(struct block_trace *trace, uint32_t *out_id)
{
	char text[4096];
	int code = mounts_make_private();
	if (code != VIRT_DONE)
		return code;
	if (access(FORMAT, F_OK) < 0)
		mount("tracefs", TRACEFS, "tracefs", 0, NULL);
	if (!file_read(FORMAT, text, sizeof text))
		return fail_errno(VIRT_REFUSED, "read", FORMAT);
	*out_id = number_after(text, "\nID: ");
	trace->sector_at = number_after(text, ":sector_t sector;\toffset:");
	trace->length_at = number_after(text, ":unsigned int nr_sector;\toffset:");
	if (*out_id == 0 || trace->sector_at == 0 || trace->length_at == 0)
		return virt_fail(VIRT_REFUSED, "%s is not as expected", FORMAT);
	return VIRT_DONE;
}

static bool watch_cpu(struct block_trace *trace, uint32_t id, int cpu, const char *filter)
{
	struct perf_event_attr event = {.type = PERF_TYPE_TRACEPOINT,
	                                .size = sizeof event,
	                                .config = id,
	                                .sample_period = 1,
	                                .sample_type = PERF_SAMPLE_RAW,
	                                .disabled = 1,
	                                .watermark = 1,
	                                .wakeup_watermark = BUFFER_BYTES / 16};
	int fd = (int)syscall(SYS_perf_event_open, &event, -1, cpu, -1, PERF_FLAG_FD_CLOEXEC);
	if (fd < 0)
		return errno == ENODEV; /* The CPU is offline. */
	void *buffer = mmap(NULL, (size_t)getpagesize() + BUFFER_BYTES, PROT_READ | PROT_WRITE,
	                    MAP_SHARED, fd, 0);
	trace->fds[trace->count] = (struct pollfd){.fd = fd, .events = POLLIN};
	trace->buffers[trace->count++] = buffer;
	return buffer != MAP_FAILED && ioctl(fd, PERF_EVENT_IOC_SET_FILTER, filter) == 0 &&
	       ioctl(fd, PERF_EVENT_IOC_ENABLE, 0) == 0;
}

int block_trace_open(dev_t device, struct block_trace *out)
{
	char filter[96];
	uint32_t id = 0;
	int cpus = (int)sysconf(_SC_NPROCESSORS_CONF);
	*out = (struct block_trace){.fds = calloc((size_t)cpus + 1, sizeof *out->fds),
	                            .buffers = calloc((size_t)cpus, sizeof *out->buffers)};
	if (out->fds == NULL || out->buffers == NULL)
		return virt_fail(VIRT_REFUSED, "out of memory");
	say(filter, sizeof filter, "dev == %u && nr_sector > 0 && !(rwbs ~ \"R*\")",
	    major(device) << KERNEL_MINOR_BITS | minor(device));
	int code = read_format(out, &id);
	for (int cpu = 0; code == VIRT_DONE && cpu < cpus; cpu++) {
		if (!watch_cpu(out, id, cpu, filter))
			code = fail_errno(VIRT_REFUSED, "use", "the tracepoint block_bio_queue");
	}
	return code;
}

/* A record may wrap around the end of the buffer. */
static void fetch(const struct perf_event_mmap_page *page, uint64_t position, void *out,
                  size_t size)
{
	const uint8_t *data = (const uint8_t *)page + page->data_offset;
	for (size_t i = 0; i < size; i++)
		((uint8_t *)out)[i] = data[(position + i) % BUFFER_BYTES];
}

static void read_buffer(struct block_trace *trace, struct perf_event_mmap_page *page,
                        block_trace_visit *visit, void *context)
{
	struct perf_event_header header;
	uint64_t head = __atomic_load_n(&page->data_head, __ATOMIC_ACQUIRE);
	for (uint64_t at = page->data_tail; at < head; at += header.size) {
		uint64_t sector = 0;
		uint32_t length = 0;
		fetch(page, at, &header, sizeof header);
		if (header.type != PERF_RECORD_SAMPLE) {
			trace->lost = true;
			break;
		}
		fetch(page, at + EVENT_AT + trace->sector_at, &sector, sizeof sector);
		fetch(page, at + EVENT_AT + trace->length_at, &length, sizeof length);
		trace->sectors += length;
		visit(context, sector * SECTOR_BYTES, (uint64_t)length * SECTOR_BYTES);
	}
	__atomic_store_n(&page->data_tail, head, __ATOMIC_RELEASE);
}

void block_trace_read(struct block_trace *trace, block_trace_visit *visit, void *context)
{
	for (uint32_t i = 0; i < trace->count; i++)
		read_buffer(trace, trace->buffers[i], visit, context);
}
