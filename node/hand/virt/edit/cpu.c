/*
 * cpu.c: the model, flags and topology of a machine's CPU.
 */
#include <string.h>
#include <strings.h>

#include "actions/vm/definition/disk_rewrite.h"
#include "actions/vm/definition/xml_walk.h"
#include "node/hand/virt/edit/guest_xml.h"

#define FLAG_SIZE 64

/* The levels of the x86-64 psABI, by Proxmox's names. QEMU has no models for them. */
#define V2 "+cx16;+lahf_lm;+popcnt;+pni;+sse4.1;+sse4.2;+ssse3"
#define V3 V2 ";+aes;+avx;+avx2;+bmi1;+bmi2;+f16c;+fma;+abm;+movbe;+xsave"
#define V4 V3 ";+avx512f;+avx512bw;+avx512cd;+avx512dq;+avx512vl"

static const struct level {
	const char *name, *flags;
} levels[] = {
    {"x86-64-v2", V2}, {"x86-64-v2-AES", V2 ";+aes"}, {"x86-64-v3", V3}, {"x86-64-v4", V4}, {0}};

const char *cpu_level_flags(const char *name)
{
	const struct level *level = levels;
	while (level->name != NULL && strcasecmp(level->name, name) != 0)
		level++;
	return level->flags;
}

void cpu_set_flags(xmlDocPtr document, const char *flags)
{
	char name[FLAG_SIZE];
	xmlNodePtr cpu = section_of(document, "cpu");
	for (const char *at = flags; *at != '\0'; at += *at == ';') {
		int size = (int)strcspn(at + 1, ";");
		say(name, sizeof name, "%.*s", size, at + 1);
		node_set(node_ensure_named(cpu, "feature", name), "policy",
		         *at == '+' ? "require" : "disable");
		at += 1 + size;
	}
}

const char *cpu_set_model(xmlDocPtr document, const char *model)
{
	static const char *const attributes[] = {"match", "check", "migratable"};
	static const char *const children[] = {"model", "vendor", "feature", "cache",
	                                       "maxphysaddr"};
	const char *flags = cpu_level_flags(model);
	xmlNodePtr cpu = section_of(document, "cpu");
	for (size_t i = 0; i < sizeof attributes / sizeof attributes[0]; i++)
		node_set(cpu, attributes[i], NULL);
	for (size_t i = 0; i < sizeof children / sizeof children[0]; i++)
		node_remove_children(cpu, children[i]);
	if (strcmp(model, "host") == 0)
		model = "host-passthrough";
	bool is_mode = disk_labels_have(",host-model,host-passthrough,maximum,", model);
	node_set(cpu, "mode", is_mode ? model : "custom");
	if (!is_mode)
		node_set(node_add(cpu, "model", flags != NULL ? CPU_LEVEL_BASE : model), "fallback",
		         "forbid");
	if (flags != NULL) {
		/* A host below the level must refuse. libvirt's base has svm, which Intel lacks. */
		node_set(cpu, "check", "partial");
		cpu_set_flags(document, flags);
		cpu_set_flags(document, "-svm");
	}
	return NULL;
}

static bool requires_exactly(xmlDocPtr document, const char *flags)
{
	unsigned count = 0;
	for (const char *at = flags; *at != '\0'; at++)
		count += *at == '+';
	return xpath(document,
	             "/domain/cpu[count(feature[@policy='require']) = %u][count(feature"
	             "[@policy='require'][contains('%s;', concat('+', @name, ';'))]) = %u]",
	             count, flags, count)
	    .found;
}

json_t *cpu_get_model(xmlDocPtr document)
{
	struct xpath_value model =
	    xpath(document, "/domain/cpu[not(@mode) or @mode='custom']/model");
	for (const struct level *level = levels; level->name != NULL; level++) {
		if (strcmp(model.text, CPU_LEVEL_BASE) == 0 &&
		    requires_exactly(document, level->flags))
			return json_string(level->name);
	}
	if (!model.found)
		model = xpath(document, "/domain/cpu/@mode");
	return json_string(model.text);
}

void cpu_set_sockets(xmlDocPtr document, uint32_t sockets)
{
	uint64_t count = xml_number(xpath(document, "/domain/vcpu").text);
	xmlNodePtr cpu = section_of(document, "cpu");
	node_remove_children(cpu, "topology");
	NODE(cpu, "topology", "sockets", DECIMAL(sockets), "cores", DECIMAL(count / sockets),
	     "threads", "1");
}
