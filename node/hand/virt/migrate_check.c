/*
 * migrate_check.c: finds what would make a migration fail or lose something, before it begins.
 */
#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include "actions/vm/disk_rewrite.h"
#include "node/hand/virt/describe.h"
#include "node/hand/virt/migrate.h"
#include "node/hand/virt/survey.h"
#include "node/hand/virt/xpath.h"
#include "proto/shell.h"
#include "proto/text.h"

#define DISK "/domain/devices/disk[target/@dev='%s']"
#define GFS2_MAGIC 0x01161970
#define GPFS_MAGIC 0x47504653

struct departure {
	virDomainPtr domain;
	struct vm_seen vm;
	const char *labels;
	bool live;
	char *xml; /* of the running guest if `live`, else of its next start */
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

static bool is_local_file(const char *path)
{
	static const unsigned long networked[] = {
	    NFS_SUPER_MAGIC,  GFS2_MAGIC,       OCFS2_SUPER_MAGIC, GPFS_MAGIC,
	    CEPH_SUPER_MAGIC, FUSE_SUPER_MAGIC, CIFS_SUPER_MAGIC,  SMB2_SUPER_MAGIC};
	struct statfs system;
	struct stat file;
	if (stat(path, &file) < 0 || !S_ISREG(file.st_mode) || statfs(path, &system) < 0)
		return false;
	for (size_t i = 0; i < sizeof networked / sizeof networked[0]; i++) {
		if ((unsigned long)system.f_type == networked[i])
			return false;
	}
	return true;
}

bool migrate_find_exported(const struct vm_seen *vm, const char *labels, struct vm_need *out)
{
	for (uint32_t cursor = 0; vm_needs_next(&vm->needs, &cursor, out);) {
		if (out->kind == NEED_DISK && !(out->flags & NEED_READONLY) &&
		    !disk_labels_have(labels, out->label) && is_local_file(out->source))
			return true;
	}
	return false;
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
	if (d->vm.state == VM_PAUSED && vm_needs_find(&d->vm.needs, NEED_NVRAM, NULL))
		d->code = virt_fail(VIRT_REFUSED,
		                    "QEMU saves the UEFI variables on the target only if the guest "
		                    "runs\tessaim vm resume %s",
		                    SHELL_WORD(d->vm.name));
	/* When the source's QEMU ends, libvirt takes such a file away from QEMU's user. */
	if (migrate_find_exported(&d->vm, d->labels, &need) &&
	    xpath(d->document, "/domain/seclabel[@model='dac'][@relabel='yes'][label!='+0:+0']")
	        .found)
		refuse_live(d, need.source,
		            "is shared from this host's own file system, where libvirt would reset "
		            "its owner");
}

static void check_live_disk(struct departure *d, const struct vm_need *disk, bool copied)
{
	virDomainBlockJobInfo job;
	if ((disk->flags & NEED_LIVE) && !(disk->flags & NEED_REMOVABLE))
		refuse_live(d, disk->source, "is attached only until the guest stops");
	else if (copied && !xpath(d->document, DISK, disk->label).found)
		refuse_live(d, disk->source, "is attached only from the next start on");
	else if (copied && (disk->flags & (NEED_READONLY | NEED_SHAREABLE)))
		refuse_live(d, disk->source, "is a local disk that is read-only or shareable");
	else if (virDomainGetBlockJobInfo(d->domain, disk->label, &job, 0) == 1)
		refuse_live(d, disk->source, "has a block job");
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

static void check_copied_disk(struct departure *d, const struct vm_need *disk)
{
	struct path_user user;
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
	if (!d->live && !headers_agree(d, disk))
		d->code = virt_fail(VIRT_REFUSED,
		                    "its definition names other backing files than the image "
		                    "does\ton its host: qemu-img info --backing-chain %s",
		                    SHELL_WORD(disk->source));
}

static void check_departure(struct departure *d)
{
	struct vm_need need;
	if (d->live)
		check_live_guest(d);
	for (uint32_t cursor = 0; vm_needs_next(&d->vm.needs, &cursor, &need);) {
		bool copied = disk_labels_have(d->labels, need.label);
		if (!vm_need_is_disk(&need) || (need.flags & (NEED_BACKING | NEED_HISTORY)))
			continue;
		if (d->live)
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

int virt_departs(virDomainPtr domain, char **words)
{
	char platform[MIGRATION_PLATFORM_SIZE];
	struct departure d = {
	    .domain = domain, .labels = words[0], .live = strcmp(words[1], "live") == 0};
	if (describe_domain(domain, &d.vm))
		d.xml = virDomainGetXMLDesc(domain, d.live ? 0 : VIRT_WHOLE_XML);
	d.document = xpath_parse(d.xml);
	if (d.document == NULL)
		d.code = virt_failed();
	else
		check_departure(&d);
	if (d.code == VIRT_DONE && virt_print(&d.vm) == VIRT_DONE) {
		platform_describe(virDomainGetConnect(domain), d.document, d.live, platform);
		fputs(platform, stdout);
		print_sizes(&d);
	}
	xmlFreeDoc(d.document);
	free(d.xml);
	return d.code;
}

/* Creating the file checks this again, but a dry run does not get that far. */
static int check_new_file(const char *path)
{
	char copy[PATH_MAX];
	struct stat file;
	if (lstat(path, &file) == 0)
		return virt_fail(VIRT_REFUSED,
		                 "%s exists on the target already: rename it, use --storage, or "
		                 "declare the folder if both hosts share it\tessaim storage list",
		                 path);
	say(copy, sizeof copy, "%s", path);
	const char *folder = dirname(copy);
	if (stat(folder, &file) < 0 && errno == ENOENT)
		return virt_fail(VIRT_REFUSED,
		                 "the target lacks the folder %s\ton the target: mkdir -p %s",
		                 folder, SHELL_WORD(folder));
	return VIRT_DONE;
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
	xmlFreeDoc(document);
	for (char **path = words + 2; *path != NULL; path++) {
		if (check_new_file(*path) != VIRT_DONE)
			code = VIRT_REFUSED;
	}
	return code == VIRT_DONE ? virt_perform(libvirt, "accept", uuid, text_bytes(xml)) : code;
}
