/*
 * vmware.c: the nearest QEMU devices for those of a VMX or OVF file.
 */
#include <string.h>

#include "node/hand/import/guest.h"

#define IDE_UNITS 4
#define DEVICES_MAX 256

static const char *const drive_lists[] = {"disks", "cd_drives"};

static bool is_taken(const json_t *guest, const char *bus, uint64_t unit)
{
	for (size_t k = 0; k < COUNT_OF(drive_lists); k++) {
		const json_t *drives = json_member(guest, drive_lists[k]);
		for (size_t i = 0; i < json_array_size(drives); i++) {
			const json_t *drive = json_array_get(drives, i);
			if (same_word(json_text(drive, "bus"), bus) &&
			    (uint64_t)json_number(drive, "unit") == unit)
				return true;
		}
	}
	return false;
}

/* Debian's UEFI firmware cannot boot from VMware's SCSI controllers. */
static const char *choose_bus(struct reader *r, const char *device, const char *controller,
                              uint64_t ide_unit)
{
	static const char *const emulated[] = {
	    "pvscsi",      "vmpvscsi",   "VirtualSCSI", "vmpvscsi",    "lsisas1068", "lsisas1068",
	    "lsilogicsas", "lsisas1068", "virtio",      "virtio-scsi", NULL};
	const char *model = translate(emulated, controller),
		   *chosen = json_text(r->guest, "scsi_controller");
	bool uefi = same_word(json_text(r->guest, "firmware"), "uefi");
	if (same_word(controller, "ide") && ide_unit < IDE_UNITS &&
	    !is_taken(r->guest, "ide", ide_unit))
		return "ide";
	if (model != NULL && !uefi && (chosen[0] == '\0' || same_word(chosen, model))) {
		put_text(r->guest, "scsi_controller", model);
		return "scsi";
	}
	if (!same_word(controller, "sata"))
		guest_change(r->guest, "%s moves to SATA, because %s", device,
		             model == NULL ? "QEMU lacks its controller"
		             : uefi        ? "the UEFI firmware cannot boot from its controller"
		                           : "a machine gets one model of SCSI controller");
	return "sata";
}

json_t *vmware_add_drive(struct reader *r, const char *device, bool cd, const char *controller,
                         uint64_t ide_unit)
{
	if (json_array_size(json_member(r->guest, drive_lists[cd])) >= DEVICES_MAX) {
		reader_refuse(r, "it has more than %d drives", DEVICES_MAX);
		return NULL;
	}
	const char *bus = choose_bus(r, device, controller, ide_unit);
	uint64_t unit = same_word(bus, "ide") ? ide_unit : 0;
	while (is_taken(r->guest, bus, unit))
		unit++;
	json_t *drive = guest_add(r->guest, drive_lists[cd], device);
	put_text(drive, "bus", bus);
	put_number(drive, "unit", unit);
	return drive;
}

void vmware_add_card(struct reader *r, const char *device, const char *model, const char *network,
                     const char *mac)
{
	static const char *const models[] = {
	    "e1000",   "e1000", "e1000e", "e1000e", "vmxnet3",    "vmxnet3", "vlance", "pcnet",
	    "pcnet32", "pcnet", "virtio", "virtio", "virtio-net", "virtio",  NULL};
	size_t index = json_array_size(json_member(r->guest, "network_cards"));
	json_t *card = guest_add(r->guest, "network_cards", device);
	const char *emulated = translate(models, model);
	put_text(card, "model", emulated != NULL ? emulated : "e1000");
	if (emulated == NULL)
		guest_change(r->guest, "%s becomes an e1000, because QEMU lacks its model", device);
	card_put_mac(r, card, mac);
	put_number(card, "index", index);
	put_text(card, "bridge", network != NULL ? network : "bridged");
}

void vmware_finish(struct reader *r, const char *system)
{
	json_t *order = json_member(r->guest, "boot_order");
	bool windows = system != NULL && strcasestr(system, "win") != NULL &&
	               strcasestr(system, "darwin") == NULL;
	bool ordered = json_array_size(order) > 0;
	for (size_t k = 0; !ordered && k < COUNT_OF(drive_lists); k++)
		json_array_append(
		    order, json_member(json_array_get(json_member(r->guest, drive_lists[k]), 0),
		                       "device"));
	put_flag(r->guest, "windows", windows);
	put_flag(r->guest, "localtime", windows || json_truth(r->guest, "localtime"));
	if (json_array_size(json_member(r->guest, "network_cards")) > 0)
		guest_change(r->guest, "Linux names the cards ens18, ens19 and so on, because QEMU "
		                       "lacks the old PCI slots: match them by MAC address");
	if (same_word(json_text(r->guest, "firmware"), "uefi"))
		guest_change(r->guest, "the UEFI variables start empty and Secure Boot is off, "
		                       "because the old firmware has another format");
}
