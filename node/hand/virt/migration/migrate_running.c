/*
 * migrate_running.c: what a running guest needs on its target. That can be more than its definition
 * says, after a device was hot-plugged or the definition was edited for the next start.
 */
#include <stdlib.h>
#include <string.h>

#include "actions/vm/definition/vm_needs_xml.h"
#include "node/hand/network/vlan_build.h"
#include "node/hand/virt/migration/migrate.h"
#include "node/hand/virt/screens.h"
#include "node/hand/virt/xpath.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

struct listing {
	const struct vm_seen *vm;
	json_t *needs;
};

/* The form that libvirt sends to the target. It leaves out the bridge behind a network. */
static char *running_xml(virDomainPtr domain)
{
	return virDomainGetXMLDesc(domain, VIR_DOMAIN_XML_MIGRATABLE);
}

static void add_to_hash(void *context, const struct written_need *written)
{
	uint64_t *hash = context;
	*hash += text_hash(written->need.source, text_hash(written->need.label, 0));
}

uint64_t running_devices_hash(virDomainPtr domain)
{
	uint64_t hash = 0;
	char *xml = running_xml(domain);
	if (xml == NULL)
		return 0;
	vm_needs_walk(text_bytes(xml), add_to_hash, &hash);
	free(xml);
	return hash | 1;
}

/* Disks, CDs and state have checks of their own. */
static bool must_exist_on_target(const struct vm_need *need)
{
	return !(need->flags & NEED_OPTIONAL) &&
	       (need->kind == NEED_BRIDGE || need->kind == NEED_NETWORK ||
	        need->kind == NEED_INTERFACE || need->kind == NEED_SECRET ||
	        need->kind == NEED_FILE);
}

static void list_need(void *context, const struct written_need *written)
{
	struct listing *listing = context;
	const struct vm_need *need = &written->need;
	struct vm_need defined;
	if (!must_exist_on_target(need))
		return;
	for (uint32_t cursor = 0; vm_needs_next(&listing->vm->needs, &cursor, &defined);) {
		if (defined.kind == need->kind && vm_need_at_next_start(&defined) &&
		    strcmp(defined.source, need->source) == 0)
			return;
	}
	json_array_append_new(listing->needs, json_pack("[i, s]", need->kind, need->source));
}

json_t *running_describe(virDomainPtr domain, const struct vm_seen *vm)
{
	static struct vm_definition read; /* too large for the stack */
	char devices[17];
	node_id_format(running_devices_hash(domain), devices);
	char *xml = running_xml(domain);
	if (xml == NULL)
		return NULL;
	struct listing listing = {vm, json_array()};
	vm_needs_walk(text_bytes(xml), list_need, &listing);
	uint64_t memory =
	    vm_definition_read(text_bytes(xml), &read) == NULL ? migration_memory(&read) : 0;
	json_t *running =
	    json_pack("{s:o, s:o, s:I, s:s}", "needs", listing.needs, "screens", screens_list(xml),
	              "memory", (json_int_t)memory, "devices", devices);
	free(xml);
	return running;
}

static bool has_needs(virConnectPtr libvirt, const json_t *needs)
{
	bool all = true;
	for (size_t i = 0; i < json_array_size(needs); i++) {
		struct vm_need need = {.label = "", .flags = NEED_READONLY};
		int kind = NEED_UNKNOWN;
		if (json_unpack(json_array_get(needs, i), "[i, s]", &kind, &need.source) < 0)
			continue;
		need.kind = (enum vm_need_kind)kind;
		all =
		    (!must_exist_on_target(&need) || virt_has_need(libvirt, &need) == VIRT_DONE) &&
		    all;
	}
	return all;
}

int running_check(virConnectPtr libvirt, const json_t *running, const char *machine)
{
	char obstacle[SCREEN_OBSTACLE_SIZE] = "the target lacks something that it uses";
	if (screens_can_listen(json_object_get(running, "screens"), true, obstacle) &&
	    has_needs(libvirt, json_object_get(running, "needs")))
		return VIRT_DONE;
	return virt_fail(
	    VIRT_REFUSED,
	    "it cannot migrate live: the running guest differs from its definition, and "
	    "%s\tessaim vm migrate %s --to NODE --offline",
	    obstacle, SHELL_WORD(machine));
}

int running_build_vlans(const json_t *running)
{
	const json_t *needs = json_object_get(running, "needs");
	int code = VIRT_DONE;
	for (size_t i = 0; code == VIRT_DONE && i < json_array_size(needs); i++) {
		const char *source = NULL;
		int kind = NEED_UNKNOWN;
		if (json_unpack(json_array_get(needs, i), "[i, s]", &kind, &source) == 0 &&
		    kind == NEED_BRIDGE)
			code = vlan_build(source);
	}
	return code;
}
