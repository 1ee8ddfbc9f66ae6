/*
 * migrate_platform.c: compares a guest's machine type and CPU with what a host offers.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/hand/virt/migration/migrate.h"
#include "node/hand/virt/xpath.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

#define X(text) ((const xmlChar *)(text))
#define HOST_MODEL "/domainCapabilities/cpu/mode[@name='host-model']"

struct hypervisor {
	virConnectPtr libvirt;
	struct xpath_value emulator, arch, machine, type;
};

static struct hypervisor hypervisor_of(virConnectPtr libvirt, xmlDocPtr domain)
{
	return (struct hypervisor){libvirt, xpath(domain, "/domain/devices/emulator"),
	                           xpath(domain, "/domain/os/type/@arch"),
	                           xpath(domain, "/domain/os/type/@machine"),
	                           xpath(domain, "/domain/@type")};
}

static const char *or_null(const struct xpath_value *value)
{
	return value->text[0] == '\0' ? NULL : value->text;
}

static char *capabilities_of(const struct hypervisor *h)
{
	return virConnectGetDomainCapabilities(h->libvirt, or_null(&h->emulator), or_null(&h->arch),
	                                       or_null(&h->machine), or_null(&h->type), 0);
}

static void list_cpu(xmlDocPtr document, const char *cpu, char out[MIGRATION_PLATFORM_SIZE])
{
	say(out, MIGRATION_PLATFORM_SIZE, "%s", xpath(document, "%s/model", cpu).text);
	for (int i = 1; xpath(document, "%s/feature[%d]", cpu, i).found; i++) {
		size_t used = strlen(out);
		bool required = xpath(document, "%s/feature[%d][@policy='require']", cpu, i).found;
		say(out + used, MIGRATION_PLATFORM_SIZE - used, ",%c%s", required ? '+' : '-',
		    xpath(document, "%s/feature[%d]/@name", cpu, i).text);
	}
}

static void hash_host_cpu(const struct hypervisor *h, char out[MIGRATION_PLATFORM_SIZE])
{
	char *xml = capabilities_of(h);
	xmlDocPtr document = xpath_parse(xml);
	list_cpu(document, HOST_MODEL, out);
	say(out, MIGRATION_PLATFORM_SIZE, "=%016llx", (unsigned long long)text_hash(out, 0));
	xmlFreeDoc(document);
	free(xml);
}

/* If not, libvirt's last error says why. */
static bool offers_cpu(const struct hypervisor *h, const char *list)
{
	char copy[MIGRATION_PLATFORM_SIZE], *rest = copy;
	say(copy, sizeof copy, "%s", list);
	xmlNodePtr cpu = xmlNewNode(NULL, X("cpu"));
	xmlNewTextChild(cpu, NULL, X("model"), X(strsep(&rest, ",")));
	while (rest != NULL && strspn(rest, "+-") > 0) {
		const char *item = strsep(&rest, ",");
		xmlNodePtr feature = xmlNewChild(cpu, NULL, X("feature"), NULL);
		xmlNewProp(feature, X("policy"), X(item[0] == '+' ? "require" : "disable"));
		xmlNewProp(feature, X("name"), X(item + 1));
	}
	xmlBufferPtr xml = xmlBufferCreate();
	xmlNodeDump(xml, NULL, cpu, 0, 0);
	int result = virConnectCompareHypervisorCPU(
	    h->libvirt, or_null(&h->emulator), or_null(&h->arch), or_null(&h->machine),
	    or_null(&h->type), (const char *)xmlBufferContent(xml),
	    VIR_CONNECT_COMPARE_CPU_FAIL_INCOMPATIBLE);
	xmlBufferFree(xml);
	xmlFreeNode(cpu);
	return result > VIR_CPU_COMPARE_INCOMPATIBLE;
}

void platform_describe(virConnectPtr libvirt, xmlDocPtr domain, bool with_cpu,
                       char out[MIGRATION_PLATFORM_SIZE])
{
	char cpu[MIGRATION_PLATFORM_SIZE] = "";
	struct hypervisor h = hypervisor_of(libvirt, domain);
	if (with_cpu &&
	    xpath(domain, "/domain/cpu[@mode='host-passthrough' or @mode='maximum']").found) {
		hash_host_cpu(&h, cpu);
	} else if (with_cpu) {
		list_cpu(domain, "/domain/cpu", cpu);
		/* A comparison that rejects the guest's own host proves nothing. The target's
		 * libvirt then checks the CPU when it starts QEMU, which is still before the
		 * transfer. */
		if (!offers_cpu(&h, cpu))
			cpu[0] = '\0';
	}
	say(out, MIGRATION_PLATFORM_SIZE, "%s,%s", h.machine.text, cpu);
}

int platform_check(virConnectPtr libvirt, xmlDocPtr domain, const char *platform)
{
	char own[MIGRATION_PLATFORM_SIZE];
	struct hypervisor h = hypervisor_of(libvirt, domain);
	struct xpath_value name = xpath(domain, "/domain/name");
	size_t size = strcspn(platform, ",");
	const char *cpu = platform + size + (platform[size] == ',');
	if (size > 0)
		say(h.machine.text, sizeof h.machine.text, "%.*s", (int)size, platform);
	char *capabilities = capabilities_of(&h);
	if (capabilities == NULL && virGetLastErrorCode() != VIR_ERR_NO_SUPPORT)
		return virt_fail(VIRT_REFUSED,
		                 "the target does not offer its machine type: %s\ton the target: "
		                 "virsh capabilities",
		                 virGetLastErrorMessage());
	free(capabilities);
	if (cpu[0] == '=')
		hash_host_cpu(&h, own);
	if (cpu[0] == '\0' || (cpu[0] == '=' ? strcmp(cpu, own) == 0 : offers_cpu(&h, cpu)))
		return VIRT_DONE;
	return virt_fail(
	    VIRT_REFUSED,
	    "the target does not offer its CPU: %s\tessaim vm migrate %s --to NODE --offline",
	    cpu[0] == '=' ? "it uses host passthrough, and the hosts' CPUs differ"
			  : virGetLastErrorMessage(),
	    SHELL_WORD(name.text));
}

static bool knows_loader(virConnectPtr libvirt, xmlDocPtr domain)
{
	struct hypervisor h = hypervisor_of(libvirt, domain);
	struct xpath_value loader = xpath(domain, "/domain/os/loader"), listed = {.found = true};
	char *xml = capabilities_of(&h);
	xmlDocPtr capabilities = xpath_parse(xml);
	for (int i = 1; listed.found && strcmp(listed.text, loader.text) != 0; i++)
		listed = xpath(capabilities, "/domainCapabilities/os/loader/value[%d]", i);
	xmlFreeDoc(capabilities);
	free(xml);
	return listed.found;
}

int platform_check_variables(virConnectPtr libvirt, xmlDocPtr domain)
{
	struct xpath_value file =
	    xpath(domain, "/domain/os[loader/text()]/nvram[not(@template or source)]/text()");
	if (!file.found || access(file.text, F_OK) == 0 || knows_loader(libvirt, domain))
		return VIRT_DONE;
	return virt_fail(VIRT_REFUSED,
	                 "it cannot migrate live: the target has neither %s nor a template for its "
	                 "firmware\tessaim vm migrate %s --to NODE --offline",
	                 file.text, SHELL_WORD(xpath(domain, "/domain/name").text));
}
