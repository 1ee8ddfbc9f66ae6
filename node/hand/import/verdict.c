/*
 * verdict.c: tells the unused settings that matter from the others, and judges the guest.
 */
#include <fnmatch.h>
#include <stdarg.h>
#include <string.h>

#include "node/hand/import/guest.h"

static const char *const verdicts[] = {
    [COMPLETE] = "complete", [DEGRADED] = "degraded", [CANNOT_WORK] = "cannot work"};

/* Patterns for a key and its value. The first match counts, and other keys only tune a guest. */
static const struct {
	const char *key, *value;
	enum import_verdict verdict;
	const char *text;
} rules[] = {
    {"args", "*applesmc*", CANNOT_WORK, "macOS does not boot without the devices that it adds"},
    {"args", "*", DEGRADED, "the guest lacks what these options of QEMU add"},
    {"hookscript", "*", DEGRADED, "the guest lacks what this script prepares"},
    {"virtiofs[0-9]*", "*", DEGRADED, "a machine cannot share a folder of its host"},
    {"hostusb", "*", DEGRADED, "attach these USB devices yourself"},
    {"serial[0-9]", "/dev/*", DEGRADED, "a machine cannot use a serial port of its host"},
    {"parallel[0-9]", "*", DEGRADED, "a machine cannot use a parallel port of its host"},
    {"audio[0-9]", "*", DEGRADED, "the machine has no sound card"},
    {"ivshmem", "*", DEGRADED, "the machine shares no memory with its host"},
    {"net*.trunks", "*", DEGRADED, "the list of the card's VLANs is not applied"},
    {"ipconfig[0-9]*", "*", DEGRADED, "cloud-init no longer gets this address"},
    {"cicustom", "*", DEGRADED, "cloud-init no longer gets these files"},
    {"amd-sev", "*", DEGRADED, "the machine's memory is not encrypted"},
    {"intel-tdx", "*", DEGRADED, "the machine's memory is not encrypted"},
    {"net*.link_down", "1", DEGRADED, "the card is connected"},
    {"net*.host-managed", "1", DEGRADED, "the guest must configure this card itself"},
    {"entrypoint", "/sbin/init", COMPLETE, NULL},
    {"entrypoint", "*", CANNOT_WORK, "a container always starts /sbin/init"},
    {"env", "*", DEGRADED, "the container does not get these variables"},
    {"pcipassthru*.present", "true", DEGRADED, "attach this PCI device yourself"},
    {"features", "*mount=*", CANNOT_WORK,
     "the container cannot mount NFS, CIFS or disks; mount them on the host, and attach the "
     "folders"},
    {"features", "*mknod=1*", DEGRADED, "the container cannot create devices"},
    {"lxc.id*map", "*", DEGRADED,
     "the container gets the IDs 0 to 65535, and must be imported from a backup"},
    {"lxc.cgroup*", "*", COMPLETE, NULL},
    {"lxc.*", "*", DEGRADED, "this setting of LXC is not applied"},
    {"devnodes", "?*", DEGRADED, "attach these devices yourself"},
    {"*.fw", "*", DEGRADED, "the rules of Proxmox's firewall are not applied"},
    {"vmstate", "*", DEGRADED, "the saved memory is left out"},
    {"\\[pending]", "*", COMPLETE, NULL},
    {"\\[*:*]", "*", COMPLETE, NULL},
    {"\\[*]", "*", DEGRADED, "this snapshot is left out, and no vzdump archive holds it"},
};

void guest_lose(json_t *guest, enum import_verdict verdict, const char *format, ...)
{
	va_list list;
	va_start(list, format);
	json_array_append_new(json_member(guest, "losses"),
	                      json_pack("{s:s, s:o}", "verdict", verdicts[verdict], "text",
	                                json_vsprintf(format, list)));
	va_end(list);
}

json_t *guest_add_data(json_t *guest, const char *list, const char *device, const char *source)
{
	json_t *data = guest_add(guest, list, device);
	put_text(data, "source", source);
	return data;
}

void guest_weigh_unused(json_t *guest, const char *key, const char *value)
{
	size_t i = 0;
	while (i < COUNT_OF(rules) && (fnmatch(rules[i].key, key, FNM_CASEFOLD) != 0 ||
	                               fnmatch(rules[i].value, value, FNM_CASEFOLD) != 0))
		i++;
	if (i < COUNT_OF(rules) && rules[i].verdict != COMPLETE)
		guest_lose(guest, rules[i].verdict, "%s: %s", key, rules[i].text);
	if (fnmatch("unused[0-9]*", key, 0) == 0) { /* a detached volume */
		guest_add_data(guest, "data_left_out", key, value);
		guest_add_data(guest, "not_in_backups", key, value);
	}
}

void guest_judge(json_t *guest)
{
	const json_t *losses = json_member(guest, "losses");
	bool lacks = json_array_size(losses) > 0 ||
	             json_array_size(json_member(guest, "data_left_out")) > 0 ||
	             (json_array_size(json_member(guest, "host_devices")) > 0 &&
	              !json_truth(guest, "attaches"));
	enum import_verdict verdict = lacks ? DEGRADED : COMPLETE;
	for (size_t i = 0; i < json_array_size(losses); i++) {
		if (same_word(json_text(json_array_get(losses, i), "verdict"),
		              verdicts[CANNOT_WORK]))
			verdict = CANNOT_WORK;
	}
	if (json_member(guest, "storages") == NULL)
		put_text(guest, "verdict", verdicts[verdict]);
}
