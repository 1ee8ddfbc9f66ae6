/*
 * survey.h: questions about all machines of this host, asked just before something is changed.
 */
#ifndef ESSAIM_VIRT_SURVEY_H
#define ESSAIM_VIRT_SURVEY_H

#include "actions/vm/definition/vm_disks.h"
#include "node/hand/virt/virt.h"

struct path_user {
	enum disk_use use;
	char name[VM_NAME_MAX + 1], reason[VM_NEED_TEXT_MAX + 1];
};

/* A machine that needs that file or device, or else one that may. `except` may be NULL. */
int survey_path(virConnectPtr libvirt, const char *path, const struct vm_uuid *except,
                struct path_user *out);

/*
 * The words `users PATH NODE`, `other-users NODE UUID|none PATH...` and `running all`. `libvirt` is
 * NULL if it does not answer.
 */
int survey_users(virConnectPtr libvirt, char **words);
int survey_other_users(virConnectPtr libvirt, char **words);
int survey_running(virConnectPtr libvirt);

#endif
