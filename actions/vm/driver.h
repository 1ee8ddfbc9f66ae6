/*
 * driver.h: the face of whatever runs virtual machines. Verbs and observers know this, and no libvirt.
 *
 *     verbs, observers --driver_ask--> {PROGRAM_VIRT, word, uuid} --> a driver --one line of JSON--> driver_read
 *
 *     drivers: libvirt's, essaim-virt (node/hand/virt/); LXC's, essaim-lxc (node/hand/lxc/); the simulator's model
 *
 * The words stand in programs.h. A line is a machine as its driver sees it; all its values are texts, as
 * {"uuid": "…", "name": "web", "state": "running", "memory": "1073741824", "cpus": "2", "persistent": "yes",
 *  "autostart": "no", "disks": [["vda", "/srv/vms/web.raw", "disk"], …], "bridges": ["br0"],
 *  "digest": "HEX", "described": "STATE", "needs": [["KIND", "FLAGS", "vda", "/srv/vms/web.raw"], …]}
 * with the numbers of proto/records/vm_needs.h.
 */
#ifndef ESSAIM_DRIVER_H
#define ESSAIM_DRIVER_H

#include "actions/engine/verb.h"
#include "proto/records/vm.h"

void driver_ask(struct command_line *out, const char *word, const struct vm_uuid *uuid);

/* `watch` of essaim-lxc prints one of these lines before "end". */
#define DRIVER_HAS_LXC "drivers lxc virt"
#define DRIVER_ONLY_LXC "drivers lxc"
/* And this one while libvirt does not answer: only the containers are current. */
#define DRIVER_VIRT_AWAY "libvirt away"

#define DRIVER_LINE_MAX 8000 /* of one machine: what is longer is not told */

/* One line without its end, NUL-ended; 0: it does not fit. */
size_t driver_write(const struct vm_seen *vm, char *out, size_t room);

enum driver_answer {
	DRIVER_VM,     /* *out is what it is */
	DRIVER_NONE,   /* {}: there is no such machine */
	DRIVER_GARBLED
};
enum driver_answer driver_read(struct bytes line, struct vm_seen *out);

#endif
