/*
 * The same bytes as a backing disk, as the text of LVM's metadata and as a host's report. As a
 * disk they are both its start and its end, where DRBD's metadata lies.
 */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/hand/drbd/disk_layout.h"
#include "proto/text/text.h"

#define DISK_SIZE (UINT64_C(28) << 20)
#define DATA_SIZE (DISK_SIZE - 40960)

static struct disk_layout layout;

static bool read_input(void *context, uint64_t offset, size_t size, void *out)
{
	const struct bytes *input = context;
	if (offset > DISK_SIZE || size > DISK_SIZE - offset)
		return false;
	uint64_t at = offset >= DATA_SIZE ? offset - (DISK_SIZE - input->size) : offset;
	memset(out, 0, size);
	if (at < input->size)
		memcpy(out, input->data + at, size < input->size - at ? size : input->size - at);
	return true;
}

static void check_layout(bool understood, const struct disk_source *disk)
{
	if (!understood)
		layout_set_whole(&layout, "r0", DATA_SIZE);
	layout.report.changed_bytes = 4096;
	layout_mark_changes(&layout, disk, true);
	for (size_t i = 0; i < layout.range_count; i++) {
		const struct disk_range *range = &layout.ranges[i];
		assert(range->part < layout.report.part_count);
		assert(range->offset <= DATA_SIZE && range->size <= DATA_SIZE - range->offset);
	}
	layout_free(&layout);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct split_report report;
	static char again[SPLIT_REPORT_MAX];
	struct bytes input = {data, size};
	const struct disk_source disk = {read_input, &input, DISK_SIZE, DATA_SIZE};
	char *text = strndup(size > 0 ? (const char *)data : "", size);
	check_layout(layout_read_group(&layout, &disk), &disk);
	check_layout(layout_parse_group(&layout, text, 0, DATA_SIZE), &disk);
	free(text);
	if (split_report_read(input, &report)) {
		bool same = split_report_write(&report, again, sizeof again) &&
		            split_report_read(text_bytes(again), &report);
		assert(same);
	}
	return 0;
}
