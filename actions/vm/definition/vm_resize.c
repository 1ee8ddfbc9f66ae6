#include "actions/vm/definition/vm_resize.h"

#include <stdio.h>
#include <string.h>

#include "actions/vm/definition/vm_definition.h"
#include "actions/vm/definition/xml_walk.h"

#define NUMBER_TEXT 24

struct sizes {
	char memory[NUMBER_TEXT], current[NUMBER_TEXT]; /* as they stand there; "": not at all */
	uint64_t topology; /* how many processors it makes; 0: there is none */
	uint64_t sockets, threads;
	const char *against_memory, *against_cpus;
};

/* Elements that say more than one number could. */
static const struct {
	const char *path, *attribute; /* NULL: the element itself */
	bool memory, cpus;
	const char *why;
} more[] = {
	{"domain/cpu/numa/cell", NULL, true, true, "it has NUMA cells, each with its own memory and CPUs"},
	{"domain/maxMemory", NULL, true, false, "it is configured for memory hotplug (maxMemory)"},
	{"domain/devices/memory", NULL, true, false, "it has memory devices (devices/memory)"},
	{"domain/vcpu", "current", false, true, "it is configured for CPU hotplug (vcpu current)"},
	{"domain/vcpus", NULL, false, true, "its CPUs are configured individually (vcpus)"},
};

static void on_topology(struct sizes *s, const char *attribute, uint64_t count)
{
	s->topology = (s->topology == 0 ? 1 : s->topology) * count;
	if (strcmp(attribute, "sockets") == 0)
		s->sockets = count;
	else if (strcmp(attribute, "threads") == 0)
		s->threads = count;
}

static void on_seen(void *context, const char *path, const char *attribute, const char *value)
{
	struct sizes *s = context;
	for (size_t i = 0; i < sizeof more / sizeof more[0]; i++) {
		bool same = attribute == NULL ? more[i].attribute == NULL : more[i].attribute != NULL && strcmp(attribute, more[i].attribute) == 0;
		if (!same || strcmp(path, more[i].path) != 0)
			continue;
		s->against_memory = more[i].memory ? more[i].why : s->against_memory;
		s->against_cpus = more[i].cpus ? more[i].why : s->against_cpus;
	}
	if (value != NULL && attribute == NULL && strcmp(path, "domain/memory") == 0)
		snprintf(s->memory, sizeof s->memory, "%s", value);
	else if (value != NULL && attribute == NULL && strcmp(path, "domain/currentMemory") == 0)
		snprintf(s->current, sizeof s->current, "%s", value);
	else if (attribute != NULL && strcmp(path, "domain/cpu/topology") == 0)
		on_topology(s, attribute, xml_number(value));
}

/* The number of cores changes. Sockets and threads stay if the CPUs divide among them. */
static bool put_topology(const struct sizes *s, uint32_t cpus, char *xml, size_t *size, size_t room)
{
	char tag[sizeof "<topology sockets='' cores='' threads=''/>" + 3 * NUMBER_TEXT];
	if (s->topology == 0 || s->topology == cpus)
		return true;
	uint32_t sockets = s->sockets > 0 && cpus % s->sockets == 0 ? (uint32_t)s->sockets : 1;
	uint32_t threads = s->threads > 0 && cpus / sockets % s->threads == 0 ? (uint32_t)s->threads : 1;
	snprintf(tag, sizeof tag, "<topology sockets='%u' cores='%u' threads='%u'/>", sockets, cpus / sockets / threads, threads);
	return xml_put_tag(xml, size, room, "domain/cpu/topology", tag);
}

/* Of what the XML says, what is in the way? */
static const char *objection(const struct sizes *s, uint64_t memory, uint32_t cpus)
{
	if (memory > 0 && s->against_memory != NULL)
		return s->against_memory;
	if (memory > 0 && s->current[0] != '\0' && strcmp(s->current, s->memory) != 0)
		return "its current memory differs from its maximum (currentMemory)";
	if (cpus > 0 && s->against_cpus != NULL)
		return s->against_cpus;
	return NULL;
}

const char *vm_resize(struct bytes xml, uint64_t memory, uint32_t cpus, char *out, size_t room, size_t *out_size)
{
	static struct vm_definition read; /* large, and used for the length of one call */
	struct sizes sizes = {.topology = 0};
	char kib[NUMBER_TEXT], count[NUMBER_TEXT];
	size_t size = xml.size;
	uint64_t wanted = (memory + 1023) / 1024;
	const char *wrong = xml_walk(xml, on_seen, &sizes, NULL);
	if (wrong == NULL)
		wrong = objection(&sizes, memory, cpus);
	if (wrong != NULL || size > room)
		return wrong != NULL ? wrong : "its definition is too long";
	memcpy(out, xml.data, size);
	snprintf(kib, sizeof kib, "%llu", (unsigned long long)wanted);
	snprintf(count, sizeof count, "%u", cpus);
	if ((memory > 0 && !xml_put_text(out, &size, room, "domain/memory", kib)) ||
	    (memory > 0 && sizes.current[0] != '\0' && !xml_put_text(out, &size, room, "domain/currentMemory", kib)) ||
	    (cpus > 0 && (!xml_put_text(out, &size, room, "domain/vcpu", count) || !put_topology(&sizes, cpus, out, &size, room))))
		return "its definition has no <memory> or <vcpu> value to change, or is too long";
	if (vm_definition_read((struct bytes){(const uint8_t *)out, size}, &read) != NULL ||
	    (memory > 0 && read.vm.memory != wanted * 1024) || (cpus > 0 && read.vm.cpus != cpus))
		return "its definition does not give <memory> or <vcpu> in libvirt's usual form";
	*out_size = size;
	return NULL;
}
