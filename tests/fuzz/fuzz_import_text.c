/*
 * Configurations of Proxmox, OpenVZ and VMware: whatever is accepted has a report, and the
 * definition of a machine is well-formed XML without an element that the text has brought in.
 */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "actions/import/comparison.h"
#include "actions/vm/definition/xml_walk.h"
#include "node/hand/import/ceph_conf.h"
#include "node/hand/import/guest.h"
#include "proto/text/text.h"

static void on_element(void *context, const char *path, const char *attribute, const char *value)
{
	assert(strstr(path, "commandline") == NULL && strstr(path, "books") == NULL);
}

/* No path can break the form of a comparison. */
static void check_comparison(const char *text)
{
	char summary[COMPARISON_SIZE];
	struct comparison_row rows[] = {{.kind = "one"}, {.kind = "two"}};
	json_decref(comparison_read(text));
	for (unsigned i = 0; i < 4 * COMPARISON_PATHS; i++)
		comparison_count(&rows[i % 2], text);
	comparison_write(1, rows, COUNT_OF(rows), "/list", summary);
	json_t *read = comparison_read(summary),
	       *last = json_array_get(json_member(read, "kinds"), 1);
	assert(json_number(last, "count") == 2 * COMPARISON_PATHS);
	assert(json_array_size(json_member(last, "first")) > 0);
	assert(strcmp(json_text(read, "list"), "/list") == 0);
	json_decref(read);
}

static void check_ceph_conf(const uint8_t *data, size_t size)
{
	FILE *in = size > 0 ? fmemopen((void *)data, size, "r") : NULL;
	if (in == NULL)
		return;
	char *monitors = ceph_conf_monitors(in);
	assert(monitors == NULL || strpbrk(monitors, "#;\"'\n") == NULL);
	free(monitors);
	fclose(in);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct reader r;
	check_ceph_conf(data, size);
	reader_begin(&r);
	check_comparison(size > 0 ? reader_copy(&r, (const char *)data, size) : "");
	json_decref(read_manifest_sums(&r, (struct bytes){data, size}));
	json_decref(reader_end(&r));
	reader_begin(&r);
	read_configuration(&r, (struct bytes){data, size}, "/etc/pve/qemu-server/100.conf");
	json_t *guest = reader_end(&r);
	assert((guest == NULL) == (r.problem[0] != '\0'));
	if (guest == NULL)
		return 0;
	guest_judge(guest);
	free(guest_report(guest));
	if (same_word(json_text(guest, "kind"), "machine")) {
		assert(json_number(guest, "memory_mib") > 0 && json_number(guest, "vcpus") > 0);
		char *xml = guest_definition(guest, "kvm");
		assert(xml_walk(text_bytes(xml), on_element, NULL, NULL) == NULL);
		free(xml);
	}
	json_decref(guest);
	return 0;
}
