/*
 * clone.c: removes from a definition what two machines cannot have in common. The operation gives
 * it a UUID, from which libvirt derives the place of the TPM state, and new disks.
 */
#include <libxml/xpath.h>
#include <string.h>

#include "actions/vm/definition/vm_needs_xml.h"
#include "node/hand/virt/edit/edit.h"
#include "node/hand/virt/setup.h"
#include "node/hand/virt/xpath.h"

static const char removed[] =
    "/domain/uuid | /domain/hwuuid | /domain/genid/text() | //sysinfo/system/entry[@name='uuid']"
    " | //devices/interface/target"
    " | //devices/interface/virtualport/parameters/@interfaceid | //devices/tpm/backend/source"
    " | //devices/channel[@type='unix']/source | //devices/vsock/cid"
    " | //graphics/@tlsPort | //graphics/@websocket | //graphics/@socket | "
    "//graphics/listen/@socket";
static const char own_paths[] =
    "//devices/*/log/@file | //devices/*[self::serial or self::console or self::parallel or "
    "self::channel][@type='file' or (@type='unix' and source/@mode='bind')]/source/@path";
static const char listeners[] =
    "//devices/*[self::serial or self::console or self::parallel or self::channel]"
    "[@type='tcp' or @type='udp'][source/@mode='bind']";

static void for_each(xmlDocPtr document, const char *expression, const char *name,
                     void (*change)(xmlNodePtr node, const char *name))
{
	xmlXPathContextPtr context = xmlXPathNewContext(document);
	xmlXPathObjectPtr found =
	    context == NULL ? NULL : xmlXPathEval((const xmlChar *)expression, context);
	xmlNodeSetPtr set = found == NULL ? NULL : found->nodesetval;
	for (int i = set == NULL ? 0 : set->nodeNr; i-- > 0;) {
		change(set->nodeTab[i], name);
		set->nodeTab[i] = NULL; /* It may have been freed. */
	}
	xmlXPathFreeObject(found);
	xmlXPathFreeContext(context);
}

static void remove_node(xmlNodePtr node, const char *name)
{
	node_remove(node);
}

static void renew_mac(xmlNodePtr card, const char *name)
{
	device_set_random_mac(card);
}

static void choose_port(xmlNodePtr screen, const char *name)
{
	node_set(screen, "port", "-1");
	node_set(screen, "autoport", "yes");
}

/* libvirt cannot choose a free port for these. */
static void use_terminal(xmlNodePtr device, const char *name)
{
	node_set(device, "type", "pty");
	node_remove_children(device, "source");
	node_remove_children(device, "protocol");
}

/* FOLDER/FILE becomes FOLDER/NAME-FILE. */
static void rename_path(xmlNodePtr attribute, const char *name)
{
	char path[PATH_MAX];
	const char *key = (const char *)attribute->name, *old = node_get(attribute->parent, key);
	const char *file = strrchr(old, '/') == NULL ? old : strrchr(old, '/') + 1;
	say(path, sizeof path, "%.*s%s-%s", (int)(file - old), old, name, file);
	node_set(attribute->parent, key, path);
}

/* The attributes name the template and the format, which stay. */
static void renew_variables(xmlDocPtr document, const char *name)
{
	char path[PATH_MAX];
	xmlNodePtr os = node_child(xmlDocGetRootElement(document), "os");
	if (!xpath(document, "/domain/os[nvram or @firmware='efi' or loader/@type='pflash']").found)
		return;
	xmlNodePtr nvram = node_ensure(os, "nvram");
	virt_new_nvram_path(name, path);
	node_set(nvram, "type", NULL);
	xmlNodeSetContent(nvram, NULL);
	xmlNodeAddContent(nvram, (const xmlChar *)path);
}

void edit_identity(xmlDocPtr document, const char *name, bool keeps_seed)
{
	xmlNodePtr root = xmlDocGetRootElement(document);
	node_remove_children(root, "name");
	node_add(root, "name", name);
	for_each(document, removed, name, remove_node);
	if (!keeps_seed)
		for_each(document, "//devices/disk[serial='" VM_SEED_SERIAL "']", name,
		         remove_node);
	for_each(document, own_paths, name, rename_path);
	for_each(document, listeners, name, use_terminal);
	for_each(document, "//devices/interface", name, renew_mac);
	for_each(document, "//devices/graphics[@autoport='no']", name, choose_port);
	renew_variables(document, name);
}
