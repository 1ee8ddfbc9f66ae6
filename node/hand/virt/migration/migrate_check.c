/*
 * migrate_check.c: finds what would make a migration fail or lose something, before it begins.
 */
#include <errno.h>
#include <limits.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "actions/storage/ceph.h"
#include "actions/storage/disk_list.h"
#include "actions/vm/definition/disk_rewrite.h"
#include "node/hand/network/vlan_build.h"
#include "node/hand/virt/describe.h"
#include "node/hand/virt/edit/edit.h"
#include "node/hand/virt/inspect.h"
#include "node/hand/virt/migration/migrate.h"
#include "node/hand/virt/qemu_process.h"
#include "node/hand/virt/screens.h"
#include "node/hand/virt/survey.h"
#include "node/hand/virt/xpath.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

#define DISK "/domain/devices/disk[target/@dev='%s']"
#define DISK_ERRORS_MAX 64

struct departure {
	virDomainPtr domain;
	struct vm_seen vm;
	const char *labels;
	bool live;
	bool stays; /* on this host, so only the copied disks matter */
	char *xml;  /* of the running guest if `live`, else of its next start */
	xmlDocPtr document;
	int code;
};

static const struct {
	const char *expression, *reason;
} live_obstacles[] = {
    {"/domain[@type!='kvm' and @type!='qemu']", "it is not a QEMU guest"},
    {"//devices/disk/mirror", "a block job is running"},
    {"//devices/disk/transient", "it has a transient disk"},
    {"//devices/filesystem", "it has a folder of its host attached"},
    {"//devices/hostdev | //devices/interface[@type='hostdev' or @type='vdpa']",
     "a device of its host is passed through to it"},
    {"//devices/tpm/backend[@type='passthrough']", "it uses its host's TPM"},
    {"//devices/shmem[not(@role='master')]", "it has a shared memory device"},
    {"//devices/video//acceleration[@accel3d='yes']", "it uses 3D acceleration"},
    {"/domain/launchSecurity", "its memory is encrypted"},
    {"/domain[cpu/feature[@name='invtsc' and @policy='require']][not(clock/timer/@frequency)]",
     "its CPU has invtsc without a fixed frequency"},
};

static void refuse_live(struct departure *d, const char *subject, const char *reason)
{
	d->code =
	    virt_fail(VIRT_REFUSED,
	              "it cannot migrate live: %s%s%s\tessaim vm migrate %s --to NODE --offline",
	              subject, subject[0] == '\0' ? "" : " ", reason, SHELL_WORD(d->vm.name));
}

bool migrate_is_shared_file(const struct vm_need *need, const char *labels)
{
	struct stat file;
	return need->kind == NEED_DISK && !(need->flags & (NEED_READONLY | NEED_HISTORY)) &&
	       !disk_labels_have(labels, need->label) && stat(need->source, &file) == 0 &&
	       S_ISREG(file.st_mode);
}

/*
 * When the source's QEMU ends, libvirt takes a file away from QEMU's user, unless it knows the file
 * system to be shared. These are the types that every supported libvirt knows.
 */
static bool keeps_its_owner(const char *path)
{
	static const char known[] =
	    ",nfs,nfs4,gfs2,ocfs2,gpfs,ceph,afs,fuse.glusterfs,fuse.quobyte,";
	FILE *mounts = setmntent("/proc/self/mounts", "re");
	size_t longest = 0;
	bool keeps = false;
	for (const struct mntent *mount; mounts != NULL && (mount = getmntent(mounts)) != NULL;) {
		size_t size = strcmp(mount->mnt_dir, "/") == 0 ? 0 : strlen(mount->mnt_dir);
		if (size < longest || strncmp(path, mount->mnt_dir, size) != 0 ||
		    (path[size] != '/' && path[size] != '\0'))
			continue;
		longest = size;
		/* CIFS sets owners by its mount options. */
		keeps = disk_labels_have(known, mount->mnt_type) ||
		        disk_labels_have(",cifs,smb3,", mount->mnt_type);
	}
	if (mounts != NULL)
		endmntent(mounts);
	return keeps;
}

static bool would_lose_owner(const struct departure *d, const struct vm_need *need)
{
	return migrate_is_shared_file(need, d->labels) && !keeps_its_owner(need->source) &&
	       xpath(d->document, "/domain/seclabel[@model='dac'][@relabel='yes'][label!='+0:+0']")
	           .found &&
	       !xpath(d->document, DISK "/source/seclabel[@model='dac'][@relabel='no']",
	              need->label)
	            .found;
}

bool migrate_has_io_error(virDomainPtr domain)
{
	int state, reason;
	return virDomainGetState(domain, &state, &reason, 0) == 0 && state == VIR_DOMAIN_PAUSED &&
	       reason == VIR_DOMAIN_PAUSED_IOERROR;
}

/* Moving helps only a guest whose full disks are copied. */
static void check_io_errors(struct departure *d)
{
	virDomainDiskError errors[DISK_ERRORS_MAX];
	int count = virDomainGetDiskErrors(d->domain, errors, DISK_ERRORS_MAX, 0);
	if (count < 0)
		d->code = virt_failed();
	for (int i = 0; i < count; i++) {
		if (errors[i].error != VIR_DOMAIN_DISK_ERROR_NO_SPACE ||
		    !disk_labels_have(d->labels, errors[i].disk))
			d->code =
			    virt_fail(VIRT_REFUSED,
			              "it is paused by an I/O error on %s: repair that storage "
			              "first\tessaim vm resume %s",
			              errors[i].disk, SHELL_WORD(d->vm.name));
		free(errors[i].disk);
	}
}

static void check_paused_guest(struct departure *d)
{
	const char *reason = NULL;
	if (migrate_has_io_error(d->domain))
		check_io_errors(d);
	if (qemu_disks_may_be_inactive(d->domain))
		reason = "it has not run since it arrived on its host, and QEMU would crash";
	else if (vm_needs_find(&d->vm.needs, NEED_NVRAM, NULL))
		reason = "QEMU saves the UEFI variables on the target only if the guest runs";
	if (reason != NULL)
		d->code = virt_fail(VIRT_REFUSED, "%s: resume it first\tessaim vm resume %s",
		                    reason, SHELL_WORD(d->vm.name));
}

static void check_live_guest(struct departure *d)
{
	char socket[MIGRATION_SOCKET_SIZE];
	virDomainJobInfo job;
	struct vm_need need;
	for (size_t i = 0; i < sizeof live_obstacles / sizeof live_obstacles[0]; i++) {
		if (xpath(d->document, "%s", live_obstacles[i].expression).found)
			refuse_live(d, "", live_obstacles[i].reason);
	}
	if (virDomainGetJobInfo(d->domain, &job) == 0 && job.type != VIR_DOMAIN_JOB_NONE)
		d->code = virt_fail(VIRT_REFUSED,
		                    "libvirt is running a job for it, such as a backup\ton its "
		                    "host: virsh domjobinfo %s",
		                    SHELL_WORD(d->vm.name));
	if (!migration_socket("memory", d->vm.name, socket) &&
	    xpath(d->document, "/domain/seclabel[@model='apparmor']/label").found)
		refuse_live(d, "", "its name is too long for a socket that AppArmor allows");
	if (d->vm.state == VM_PAUSED)
		check_paused_guest(d);
	for (uint32_t cursor = 0; vm_needs_next(&d->vm.needs, &cursor, &need);) {
		if (would_lose_owner(d, &need))
			refuse_live(
			    d, need.source,
			    "is on a file system that libvirt does not know to be shared, so it "
			    "would reset the file's owner");
	}
}

/* QEMU refuses to mirror a disk into one of another size. */
static void check_unchanged_size(struct departure *d, const struct vm_need *disk)
{
	virDomainBlockInfo sizes;
	struct stat file;
	if (!xpath(d->document, DISK "[driver/@type='raw']", disk->label).found ||
	    stat(disk->source, &file) < 0 || !S_ISREG(file.st_mode) ||
	    virDomainGetBlockInfo(d->domain, disk->label, &sizes, 0) < 0 ||
	    sizes.capacity >= (unsigned long long)file.st_size)
		return;
	d->code =
	    virt_fail(VIRT_REFUSED,
	              "%s has grown under the running guest\ton its host: virsh blockresize %s "
	              "%s %lldB",
	              disk->source, SHELL_WORD(d->vm.name), disk->label, (long long)file.st_size);
}

/* A change of bus renames disks, so a label can mean another disk in the running guest. */
static bool is_renamed(const struct departure *d, const char *label)
{
	xmlDocPtr next = definition_read(d->domain, false);
	xmlNodePtr defined = device_find(next, label);
	xmlNodePtr running = defined == NULL ? NULL : device_counterpart(defined, d->document);
	bool renamed = running != NULL && strcmp(device_name(running), label) != 0;
	xmlFreeDoc(next);
	return renamed;
}

static void check_live_disk(struct departure *d, const struct vm_need *disk, bool copied)
{
	virDomainBlockJobInfo job;
	if ((disk->flags & NEED_LIVE) && !(disk->flags & NEED_REMOVABLE))
		refuse_live(d, disk->source, "is attached only until the guest stops");
	else if (copied && is_renamed(d, disk->label))
		refuse_live(d, disk->source, "has a change of bus that applies at the next start");
	else if (copied && !xpath(d->document, DISK, disk->label).found)
		refuse_live(d, disk->source, "is attached only from the next start on");
	else if (copied && (disk->flags & (NEED_READONLY | NEED_SHAREABLE)))
		refuse_live(d, disk->source, "is a local disk that is read-only or shareable");
	else if (virDomainGetBlockJobInfo(d->domain, disk->label, &job, 0) == 1)
		refuse_live(d, disk->source, "has a block job");
	else if (copied)
		check_unchanged_size(d, disk);
}

static uint64_t hash_chain(virConnectPtr libvirt, const char *xml, const char *label)
{
	struct vm_needs needs;
	struct vm_need need;
	uint64_t hash = 0;
	describe_definition(libvirt, xml, &needs);
	for (uint32_t cursor = 0; vm_needs_next(&needs, &cursor, &need);) {
		if (vm_need_is_disk(&need) && strcmp(need.label, label) == 0)
			hash = text_hash(need.source, hash);
	}
	return hash;
}

/* The offline copy follows the images' headers, which a <backingStore> overrides for the guest. */
static bool headers_agree(const struct departure *d, const struct vm_need *disk)
{
	static char bare[VM_DEFINITION_MAX + 1];
	virConnectPtr libvirt = virDomainGetConnect(d->domain);
	struct disk_changes changes = {1, {{.path = disk->source, .qcow2 = true}}};
	say(changes.list[0].label, sizeof changes.list[0].label, "%s", disk->label);
	return !xpath(d->document, DISK "[driver/@type='qcow2']/backingStore", disk->label).found ||
	       (disk_rewrite(text_bytes(d->xml), &changes, bare, sizeof bare) > 0 &&
	        hash_chain(libvirt, bare, disk->label) == hash_chain(libvirt, d->xml, disk->label));
}

/* Only the offline copy of a single file keeps them. */
static void check_internal_snapshots(struct departure *d, const struct vm_need *disk)
{
	struct inspection image;
	if (!xpath(d->document, DISK "[driver/@type='qcow2']", disk->label).found ||
	    !inspect_path(disk->source, true, &image) || image.format != QCOW2_READ ||
	    image.header.snapshot_count == 0)
		return;
	if (image.header.backing_file[0] != '\0' || image.header.data_file[0] != '\0' ||
	    !S_ISREG(image.status.st_mode))
		d->code =
		    virt_fail(VIRT_REFUSED,
		              "a copy of %s would lose its internal snapshots: delete them\ton "
		              "its host: qemu-img snapshot -U -l %s",
		              disk->source, SHELL_WORD(disk->source));
	else if (d->live)
		refuse_live(d, disk->source, "has internal snapshots");
}

/* The first image of that disk's chain that is gone. A logical volume may just be inactive. */
static bool find_deleted_image(const struct departure *d, const char *label, struct vm_need *out)
{
	for (uint32_t cursor = 0; vm_needs_next(&d->vm.needs, &cursor, out);) {
		if (out->kind == NEED_DISK && !(out->flags & NEED_HISTORY) &&
		    strcmp(out->label, label) == 0 && strncmp(out->source, "/dev/", 5) != 0 &&
		    !source_is_ceph(out->source) && access(out->source, F_OK) < 0 &&
		    errno == ENOENT)
			return true;
	}
	return false;
}

/* A running QEMU still has the file open, so a shutdown would destroy the last copy. */
static int refuse_deleted_image(const struct vm_seen *vm, const struct vm_need *image)
{
	if (!vm_state_alive(vm->state))
		return virt_fail(VIRT_REFUSED, "%s is missing\tessaim vm show %s", image->source,
		                 SHELL_WORD(vm->name));
	if (image->flags & NEED_BACKING)
		return virt_fail(
		    VIRT_REFUSED,
		    "%s was deleted, and only the running guest has its data: merge it "
		    "into the disk\ton its host: virsh blockpull %s %s --wait",
		    image->source, SHELL_WORD(vm->name), image->label);
	return virt_fail(VIRT_REFUSED,
	                 "%s was deleted, and only the running guest has its data: write it out "
	                 "again\ton its host: virsh blockcopy %s %s %s --transient-job --pivot",
	                 image->source, SHELL_WORD(vm->name), image->label,
	                 SHELL_WORD(image->source));
}

static void check_copied_disk(struct departure *d, const struct vm_need *disk)
{
	struct path_user user;
	struct vm_need deleted;
	if (find_deleted_image(d, disk->label, &deleted)) {
		d->code = refuse_deleted_image(&d->vm, &deleted);
		return;
	}
	if (survey_path(virDomainGetConnect(d->domain), disk->source, &d->vm.uuid, &user) !=
	    VIRT_DONE)
		d->code = VIRT_FAILED;
	else if (user.use == DISK_USED)
		d->code = virt_fail(VIRT_REFUSED, "'%s' needs its disk %s too\tessaim vm show %s",
		                    user.name, disk->source, SHELL_WORD(user.name));
	if (xpath(d->document, DISK "[.//encryption or .//slices or @device='lun']", disk->label)
	        .found)
		d->code = virt_fail(VIRT_REFUSED,
		                    "%s is encrypted by QEMU, a slice or a LUN, and must be on a "
		                    "shared storage\tessaim storage list",
		                    disk->source);
	check_internal_snapshots(d, disk);
	if (!d->live && !headers_agree(d, disk))
		d->code = virt_fail(VIRT_REFUSED,
		                    "its definition and the image name different backing files\ton "
		                    "its host: qemu-img info --backing-chain %s",
		                    SHELL_WORD(disk->source));
}

static void check_departure(struct departure *d)
{
	struct vm_need need;
	if (d->live && !d->stays)
		check_live_guest(d);
	if (!d->live && vm_needs_find(&d->vm.needs, NEED_SNAPSHOT, NULL) &&
	    snapshots_check(d->domain, d->labels) != VIRT_DONE)
		d->code = VIRT_REFUSED;
	for (uint32_t cursor = 0; vm_needs_next(&d->vm.needs, &cursor, &need);) {
		bool copied = disk_labels_have(d->labels, need.label);
		if (!vm_need_is_disk(&need) || (need.flags & (NEED_BACKING | NEED_HISTORY)))
			continue;
		if (d->live && (copied || !d->stays))
			check_live_disk(d, &need, copied);
		if (copied)
			check_copied_disk(d, &need);
	}
}

/* Of all files in the chain. For a running guest libvirt would give the highest offset written. */
static unsigned long long allocation_of(const struct departure *d, const char *label)
{
	unsigned long long bytes = 0;
	struct vm_need need;
	struct stat file;
	for (uint32_t cursor = 0; vm_needs_next(&d->vm.needs, &cursor, &need);) {
		if (need.kind == NEED_DISK && strcmp(need.label, label) == 0 &&
		    stat(need.source, &file) == 0)
			bytes += (unsigned long long)file.st_blocks * 512;
	}
	return bytes;
}

/* An inactive logical volume has none. Creating the new disks checks the space again. */
static void print_sizes(const struct departure *d)
{
	struct disk_changes disks;
	disk_labels_parse(d->labels, &disks);
	for (uint32_t i = 0; i < disks.count; i++) {
		virDomainBlockInfo sizes = {0};
		virDomainGetBlockInfo(d->domain, disks.list[i].label, &sizes, 0);
		printf(" %llu %llu", sizes.capacity, allocation_of(d, disks.list[i].label));
	}
	putchar('\n');
}

static void print_guest(struct departure *d, json_t *running)
{
	json_t *guest = json_pack("{s:o, s:O*}", "media", media_list(d->domain, &d->vm, d->live),
	                          "running", running);
	json_dumpf(guest, stdout, JSON_COMPACT);
	putchar('\n');
	json_decref(guest);
}

int virt_departs(virDomainPtr domain, char **words)
{
	char platform[MIGRATION_PLATFORM_SIZE];
	struct departure d = {.domain = domain,
	                      .labels = words[0],
	                      .live = strcmp(words[1], "offline") != 0,
	                      .stays = strcmp(words[1], "mirror") == 0};
	if (describe_domain(domain, &d.vm))
		d.xml = d.live ? virDomainGetXMLDesc(domain, 0) : virt_whole_xml(domain);
	d.document = xpath_parse(d.xml);
	bool with_running = d.document != NULL && d.live && words[2] != NULL;
	json_t *running = with_running ? running_describe(domain, &d.vm) : NULL;
	if (d.document == NULL || (with_running && running == NULL))
		d.code = virt_failed();
	else
		check_departure(&d);
	if (d.code == VIRT_DONE && virt_print(&d.vm) == VIRT_DONE) {
		platform_describe(virDomainGetConnect(domain), d.document, d.live, platform);
		fputs(platform, stdout);
		print_sizes(&d);
		if (words[2] != NULL)
			print_guest(&d, running);
	}
	json_decref(running);
	xmlFreeDoc(d.document);
	free(d.xml);
	return d.code;
}

/* The running guest may have more than its definition gives it at the next start. */
static int check_memory(const char *xml, const json_t *running, const json_t *promised)
{
	static struct vm_definition read; /* too large for the stack */
	if (vm_definition_read(text_bytes(xml), &read) != NULL)
		return VIRT_DONE;
	uint64_t bytes = running != NULL
	                     ? (uint64_t)json_integer_value(json_object_get(running, "memory"))
	                     : migration_memory(&read);
	return bytes == 0 ? VIRT_DONE
	                  : virt_has_memory(bytes, (uint64_t)json_integer_value(promised));
}

static int check_options(virConnectPtr libvirt, const char *xml, xmlDocPtr document,
                         const char *word)
{
	json_t *options = json_loads(word, 0, NULL);
	if (options == NULL)
		return virt_fail(VIRT_USAGE, "the options of 'receives' are malformed");
	const json_t *guest = json_object_get(options, "guest");
	const json_t *running = json_object_get(guest, "running");
	struct xpath_value name = xpath(document, "/domain/name");
	int code = media_check(json_object_get(guest, "media"), name.text);
	if (check_memory(xml, running, json_object_get(options, "promised")) != VIRT_DONE ||
	    virt_check_folders(json_object_get(options, "folders")) != VIRT_DONE)
		code = VIRT_REFUSED;
	/* --offline helps the running guest only if the definition passes. */
	if (screens_check_definition(xml, name.text, true) != VIRT_DONE ||
	    running_check(libvirt, running, name.text) != VIRT_DONE)
		code = VIRT_REFUSED;
	if (json_is_true(json_object_get(options, "live")) &&
	    platform_check_variables(libvirt, document) != VIRT_DONE)
		code = VIRT_REFUSED;
	json_decref(options);
	return code;
}

static int build_vlans(const char *xml, const char *word)
{
	json_t *options = json_loads(word, 0, NULL);
	int code =
	    running_build_vlans(json_object_get(json_object_get(options, "guest"), "running"));
	json_decref(options);
	return code == VIRT_DONE ? vlan_build_for_machine(xml) : code;
}

int virt_receives(virConnectPtr libvirt, const struct vm_uuid *uuid, char **words)
{
	static char given[VM_DEFINITION_MAX + 1], xml[VM_DEFINITION_MAX + 1];
	struct disk_changes removals;
	size_t size = 0;
	for (int c = getchar(); c > 0 && size < VM_DEFINITION_MAX; c = getchar())
		given[size++] = (char)c;
	if (!disk_labels_parse(words[0], &removals) ||
	    disk_rewrite((struct bytes){(const uint8_t *)given, size}, &removals, xml,
	                 sizeof xml) == 0)
		return virt_fail(VIRT_USAGE,
		                 "the target does not have its latest definition yet: try again");
	xmlDocPtr document = xpath_parse(xml);
	int code = platform_check(libvirt, document, words[1]);
	bool builds = false;
	for (char **word = words + 2; *word != NULL; word++) {
		if (strcmp(*word, "vlans") == 0)
			builds = true;
		else if ((**word == '{' ? check_options(libvirt, xml, document, *word)
		                        : virt_check_new_file(*word)) != VIRT_DONE)
			code = VIRT_REFUSED;
	}
	xmlFreeDoc(document);
	if (code == VIRT_DONE && builds)
		code = build_vlans(xml, words[2]);
	return code == VIRT_DONE ? virt_admit(libvirt, uuid, xml, NULL) : code;
}
