/*
 * qemu_files.h: what QEMU demands of a machine's files beyond their existence. `needs` are the
 * resolved needs of the definition `xml`.
 */
#ifndef ESSAIM_VIRT_QEMU_FILES_H
#define ESSAIM_VIRT_QEMU_FILES_H

#include "node/hand/virt/virt.h"

/*
 * Prints a reason for each file below a folder that QEMU's user certainly cannot enter. It serves
 * dry runs and explains a failed start. A real start is always tried.
 */
void qemu_files_report_closed(virConnectPtr libvirt, const char *xml, const struct vm_needs *needs);

/*
 * With direct I/O, QEMU refuses to write to a raw file that ends within a sector of the host's
 * disk. This fills that sector with zeros. The machine must be off.
 */
void qemu_files_pad(const char *xml, const struct vm_needs *needs);

#endif
