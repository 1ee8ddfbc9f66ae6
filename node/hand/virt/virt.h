/*
 * virt.h: essaim-virt, a helper of the hand: this node's virtual machines, by libvirt's own library.
 *
 *     essaim-virt WORD UUID          one machine, one change, one line of JSON   (the words: actions/programs.h)
 *     essaim-virt watch              all of them, whenever something changes, without end
 *
 * libvirt's calls block, and for how long depends on what it is at: so each job has a process of its own, which
 * the hand ends at its deadline. The daemon is never linked to libvirt.
 *
 * Invariants
 *   1. A machine is found by its uuid, and only qemu:///system is asked: a URI of the caller's could name a
 *      command to run.
 *   2. VIRT_REFUSED is said only when libvirt itself answered, and said no before it began.
 */
#ifndef ESSAIM_VIRT_H
#define ESSAIM_VIRT_H

#include <libvirt/libvirt.h>
#include <libvirt/virterror.h>

#include "actions/vm/driver.h"
#include "actions/vm/definition/vm_definition.h"
#include "actions/programs.h"
#include "node/hand/virt/host.h"

#ifdef ESSAIM_COMMON_OBJECT
/* The tests link this same object file, so it cannot use the two values: see virt_uri_sources in meson.build. */
#elif !defined(VIRT_URI) /* tests have a build of their own, and the machines there no notes */
#define VIRT_URI "qemu:///system"
#define VIRT_NOTES "/run/libvirt/qemu"
#else
#define VIRT_NOTES "/nonexistent"
#endif

#define VIRT_DEFINITIONS "/etc/libvirt/qemu"

/* The definition for its next start, with its passwords, in a form that every supported libvirt accepts. The caller frees it. */
char *virt_whole_xml(virDomainPtr domain);

/* libvirt's own last error; what it means follows from it. */
int virt_failed(void);

/* False: libvirt does not say; its last error says why. */
bool domain_see(virDomainPtr domain, struct vm_seen *out);
bool domain_see_xml(virDomainPtr domain, const char *xml, struct vm_seen *out); /* with its present XML at hand */
int virt_is_off(virDomainPtr domain); /* else CAUSE_RUNNING */

/* Has this host what it needs? Else it refuses, and "REASON\tCOMMAND" on stderr for each thing that is missing. */
/* `starting`: else a logical volume may still be inactive. *out is the resolved definition. */
int virt_ready(virConnectPtr libvirt, const char *xml, bool starting, struct vm_definition *out);
/* The same for one thing. */
int virt_has_need(virConnectPtr libvirt, const struct vm_need *need);
/* Does every disk of that definition exist on this host? Else it refuses. */
int virt_has_disks(virConnectPtr libvirt, const char *xml);
/* Would its arrival leave alone what this host has: other machines, and an earlier copy of it? Else VIRT_REFUSED. */
int virt_can_replace(virConnectPtr libvirt, const struct vm_seen *vm);

/* The words `describe`, `undefine` and `accept`, with their answers. `media` may be NULL. */
int virt_describe(virConnectPtr libvirt, const struct vm_uuid *uuid);
int virt_undefine(virConnectPtr libvirt, const struct vm_uuid *uuid);
int virt_admit(virConnectPtr libvirt, const struct vm_uuid *uuid, const char *xml, const char *media);

/* As the word `define`, without its answer. */
int virt_define(virConnectPtr libvirt, const struct vm_uuid *uuid, struct bytes xml);
/* False: libvirt's last error says why not. */
bool virt_would_start(virConnectPtr libvirt, const char *xml);

/* Are all of these off (a uuid a line)? `stop`: they are switched off first, side by side. */
int virt_halt(virConnectPtr libvirt, char *uuids, bool stop);
/* The same for the UUIDs on stdin. `libvirt` is NULL if it does not answer. */
int virt_halt_listed(virConnectPtr libvirt, bool stop);

/* Are they off, by what libvirt has noted in that folder? For when it does not answer. */
int virt_noted_off(const char *folder, const char *uuids);

/* ---- what is asked from afar: programs.h; stdin and stdout are a line to whoever asked ---- */

int virt_definition(virConnectPtr libvirt, virDomainPtr domain);
int virt_check(virConnectPtr libvirt, virDomainPtr domain);
/* Could that definition be started here? VIRT_REFUSED, as virt_ready says it, also by libvirt's own judgement. */
int virt_accept(virConnectPtr libvirt, const struct vm_uuid *uuid, const char *xml, struct vm_definition *out);
int virt_serial(virConnectPtr libvirt, virDomainPtr domain);
int virt_vnc(virConnectPtr libvirt, virDomainPtr domain);
/* NAME MEMORY CPUS DISK ISO BRIDGE */
int virt_compose(virConnectPtr libvirt, char **words);

/* Ends only when libvirt does. */
int virt_watch(virConnectPtr libvirt);
/* Once: a line for each, and "end"; if all is as `before` says, nothing. *before is replaced. */
int virt_tell(virConnectPtr libvirt, char **before);

#endif
