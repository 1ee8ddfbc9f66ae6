/*
 * The names, monitors and error texts of Ceph: whatever is accepted stays the same when it is read
 * again, and cannot leave its attribute in a definition.
 */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "actions/storage/ceph.h"
#include "actions/vm/definition/xml_walk.h"
#include "proto/text/text.h"

static void count_hosts(void *context, const char *path, const char *attribute, const char *value)
{
	*(unsigned *)context +=
	    strcmp(path, "source/host") == 0 && attribute != NULL && strcmp(attribute, "name") == 0;
}

static void check_source(const char *source, const struct ceph_access *access)
{
	char xml[CEPH_SOURCE_XML_SIZE];
	unsigned found = 0, expected = 1;
	for (const char *at = access->monitors; *at != '\0'; at++)
		expected += *at == ',';
	assert(ceph_source_xml(source, access, xml));
	xml_walk(text_bytes(xml), count_hosts, &found, NULL);
	assert(found == expected);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct ceph_access access = {.monitors = "a", .user = "essaim"};
	struct ceph_image image;
	char again[CEPH_MONITORS_SIZE], *text = strndup((const char *)data, size);
	if (text == NULL)
		return 0;
	if (ceph_image_parse(text, &image) && image.name[0] != '\0')
		check_source(text, &access);
	ceph_monitors_overlap("10.0.0.1", text);
	if (ceph_monitors_parse(text, access.monitors)) {
		assert(ceph_monitors_overlap(access.monitors, text));
		assert(ceph_monitors_parse(access.monitors, again));
		assert(strcmp(again, access.monitors) == 0);
		check_source("rbd:vms/web", &access);
	}
	assert(ceph_error_read(text, 1) != 0);
	free(text);
	return 0;
}
