/*
 * Configurations of Proxmox, OpenVZ and VMware: whatever is accepted has a report, and the
 * definition of a machine is well-formed XML without an element that the text has brought in.
 */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "actions/vm/definition/xml_walk.h"
#include "node/hand/import/guest.h"
#include "proto/text/text.h"

static void on_element(void *context, const char *path, const char *attribute, const char *value)
{
	assert(strstr(path, "commandline") == NULL && strstr(path, "books") == NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct reader r;
	reader_begin(&r);
	json_decref(read_manifest_sums(&r, (struct bytes){data, size}));
	json_decref(reader_end(&r));
	reader_begin(&r);
	read_configuration(&r, (struct bytes){data, size}, "/etc/pve/qemu-server/100.conf");
	json_t *guest = reader_end(&r);
	assert((guest == NULL) == (r.problem[0] != '\0'));
	if (guest == NULL)
		return 0;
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
