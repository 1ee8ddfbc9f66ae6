/*
 * state.h: copies a machine's UEFI variables and TPM state from one host to another.
 *
 *     export UUID ==the cluster's encrypted stream==> import UUID
 *     {"definition": XML, "nvram": {"": BASE64}, "tpm": {"/tpm2/tpm2-00.permall": BASE64, ...}}
 *
 * "snapshots" has the file of edit/snapshots.c, if there is one. "nvram_reset" and "tpm_reset" are
 * true if a revert has removed that state, and then the importing host sets its own aside.
 *
 * Invariants
 *   1. No state is deleted. The exporting host keeps its files, and a file that the importing host
 *      replaces stays beside the new one as NAME.essaim-TIME.
 *   2. A file that already has the right contents is not touched, so shared state stays as it is.
 *   3. An import that was cut off can be repeated.
 *
 * The files belong to root. libvirt gives them to QEMU and swtpm when it starts the machine.
 */
#ifndef ESSAIM_VIRT_STATE_H
#define ESSAIM_VIRT_STATE_H

#include <jansson.h>

#include "node/hand/virt/virt.h"

/* One file or folder, in the format above. NULL: the error is printed. */
json_t *read_state(const char *path);
int write_state(const char *root, json_t *files);
/* Whether the state is absent because a revert has removed it. */
bool state_is_reset(const char *root);
/* Makes that so here. What was there is kept. */
int state_reset(const char *root);
/* At a start, libvirt makes the state anew. */
void state_forget_resets(const struct vm_needs *needs);
int state_write_text(const char *path, const char *text);
/* The word `variables UUID FROM TO`. A machine that has never run has none to copy. */
int state_copy_variables(virConnectPtr libvirt, const struct vm_uuid *owner, const char *from,
                         const char *to);

int virt_export(virConnectPtr libvirt, virDomainPtr domain);
int virt_import(virConnectPtr libvirt, const struct vm_uuid *uuid);

/* VIRT_REFUSED if another machine of this host keeps something where this one's state would go. */
int state_place_is_free(virConnectPtr libvirt, const struct vm_seen *vm);
/* Where the definition names no file, libvirt looks for the UEFI variables by the machine's name.
 */
int state_follow_rename(virDomainPtr domain, const char *name);

#endif
