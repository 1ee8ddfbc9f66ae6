/*
 * template.c: makes a root file system from a tar archive.
 *
 * A child process unpacks it. That process has the new file system as its root, so no path or link
 * can lead outside. The mount allows neither devices nor executable code, and the process keeps
 * only the capabilities for setting owners and attributes.
 */
#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <linux/capability.h>
#include <locale.h>
#include <pwd.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/acl.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <zstd.h>

#include "node/hand/lxc/lxc.h"

#define WORK_FOLDER RUN_FOLDER "/unpack"
#define PROGRESS_MS 250
#define NEARLY_FULL ((uint64_t)4 << 20) /* ext4 keeps some blocks for itself */
#define PIECE ((size_t)1 << 16)
/* Proxmox stores the files of an unprivileged container with these IDs. */
#define SHIFTED_FIRST 100000
#define SHIFTED_COUNT 65536

struct template
{
	char path[PATH_MAX];
	struct archive *archive;
	bool imported, shifted;
	size_t size_bytes;
	json_t *acls; /* [PATH, TYPE, TEXT]; their names are known only when /etc is unpacked */
};

/* ---- reading ---- */

/* An uploaded file is padded with zeros, which libarchive takes for a damaged zstd frame. */
static size_t without_padding(const uint8_t *data, size_t size)
{
	size_t end = 0;
	while (end < size) {
		size_t frame = ZSTD_findFrameCompressedSize(data + end, size - end);
		if (ZSTD_isError(frame))
			break;
		end += frame;
	}
	return end > 0 ? end : size;
}

static int bad_template(const struct template *t)
{
	const char *reason = archive_error_string(t->archive);
	reason = reason != NULL ? reason : "it is empty, or its end is missing";
	if (t->imported)
		return virt_fail(VIRT_REFUSED, "the archive is truncated or damaged: %s", reason);
	return virt_fail(VIRT_REFUSED, "the template %s is not a complete tar archive: %s", t->path,
	                 reason);
}

/* `whole`: it will be read to its end. */
static int template_open(const char *path, bool whole, struct template *out)
{
	int code = virt_find_file("the template", path, out->path);
	if (code != VIRT_DONE)
		return code;
	int fd = open(out->path, O_RDONLY | O_CLOEXEC);
	off_t size = fd < 0 ? -1 : lseek(fd, 0, SEEK_END);
	if (size == 0)
		return virt_fail(VIRT_REFUSED, "the template %s is empty", out->path);
	void *data =
	    size < 0 ? MAP_FAILED : mmap(NULL, (size_t)size, PROT_READ, MAP_PRIVATE, fd, 0);
	if (data == MAP_FAILED)
		return fail_errno(VIRT_REFUSED, "read", out->path);
	close(fd);
	out->size_bytes = whole || (size_t)size < NEARLY_FULL ? without_padding(data, (size_t)size)
	                                                      : (size_t)size;
	setlocale(LC_CTYPE, "C.UTF-8"); /* for the names in pax headers */
	out->archive = archive_read_new();
	archive_read_support_filter_gzip(out->archive);
	archive_read_support_filter_bzip2(out->archive);
	archive_read_support_filter_xz(out->archive);
	archive_read_support_filter_zstd(out->archive);
	archive_read_support_format_tar(out->archive);
	return archive_read_open_memory2(out->archive, data, out->size_bytes, PIECE) == ARCHIVE_OK
	           ? VIRT_DONE
	           : bad_template(out);
}

int template_check(const char *path)
{
	struct template t = {0};
	struct archive_entry *entry = NULL;
	int code = template_open(path, false, &t);
	int result = code == VIRT_DONE ? archive_read_next_header(t.archive, &entry) : ARCHIVE_OK;
	if (result != ARCHIVE_OK && result != ARCHIVE_WARN)
		code = bad_template(&t);
	archive_read_free(t.archive);
	return code;
}

/* ---- owners and ACLs ---- */

static int64_t guest_id(const struct template *t, int64_t id)
{
	return t->shifted && id >= SHIFTED_FIRST && id < SHIFTED_FIRST + SHIFTED_COUNT
	           ? id - SHIFTED_FIRST
	           : id;
}

static void keep_acls(struct template *t, struct archive_entry *entry)
{
	static const int types[] = {ARCHIVE_ENTRY_ACL_TYPE_ACCESS, ARCHIVE_ENTRY_ACL_TYPE_DEFAULT};
	for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
		char *text = archive_entry_acl_count(entry, types[i]) > 0
		                 ? archive_entry_acl_to_text(entry, NULL, types[i])
		                 : NULL;
		if (text != NULL)
			json_array_append_new(
			    t->acls, json_pack("[o, i, o]",
			                       json_string_nocheck(archive_entry_pathname(entry)),
			                       i == 0 ? ACL_TYPE_ACCESS : ACL_TYPE_DEFAULT,
			                       json_string_nocheck(text)));
		free(text);
	}
}

/* It reads the guest's files directly, because getpwnam would load the guest's libraries. */
static long id_of(const char *name, bool user)
{
	long id = -1;
	if (name[strspn(name, "0123456789")] == '\0')
		return strtol(name, NULL, 10);
	/* A FIFO in their place must not block us. */
	int fd = open(user ? "/etc/passwd" : "/etc/group", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	FILE *in = fd < 0 ? NULL : fdopen(fd, "r");
	if (in == NULL)
		return -1;
	for (const struct passwd *line; user && id < 0 && (line = fgetpwent(in)) != NULL;)
		id = strcmp(line->pw_name, name) == 0 ? (long)line->pw_uid : -1;
	for (const struct group *line; !user && id < 0 && (line = fgetgrent(in)) != NULL;)
		id = strcmp(line->gr_name, name) == 0 ? (long)line->gr_gid : -1;
	fclose(in);
	return id;
}

/* Copies lines TAG:NAME:PERMISSIONS with numbers for the names. */
static int write_numeric(const struct template *t, const char *path, char *lines, FILE *out)
{
	for (char *line; (line = strsep(&lines, "\n")) != NULL;) {
		const char *tag = strsep(&line, ":"), *name = strsep(&line, ":");
		if (line == NULL)
			continue;
		long id = name[0] == '\0' ? 0 : id_of(name, tag[0] == 'u');
		if (id < 0)
			return virt_fail(VIRT_REFUSED,
			                 "the ACL of %s names '%s', which the guest does not have",
			                 path, name);
		if (name[0] == '\0')
			fprintf(out, "%s::%s\n", tag, line);
		else
			fprintf(out, "%s:%ld:%s\n", tag, (long)guest_id(t, id), line);
	}
	return VIRT_DONE;
}

static int set_acl(const struct template *t, const json_t *kept)
{
	const char *path = json_string_value(json_array_get(kept, 0));
	char *lines = strdup(json_string_value(json_array_get(kept, 2))), *text = NULL;
	size_t size = 0;
	FILE *out = open_memstream(&text, &size);
	int code = out == NULL ? VIRT_FAILED : write_numeric(t, path, lines, out);
	acl_t acl = out != NULL && fclose(out) == 0 ? acl_from_text(text) : NULL;
	if (code == VIRT_DONE &&
	    (acl == NULL ||
	     acl_set_file(path, (acl_type_t)json_integer_value(json_array_get(kept, 1)), acl) < 0))
		code = fail_errno(VIRT_REFUSED, "set the ACL of", path);
	if (acl != NULL)
		acl_free(acl);
	free(text);
	free(lines);
	return code;
}

/* ---- unpacking ---- */

static bool is_full(void)
{
	struct statvfs system;
	return statvfs("/", &system) == 0 &&
	       ((uint64_t)system.f_bfree * system.f_frsize < NEARLY_FULL || system.f_bavail == 0 ||
	        system.f_ffree == 0);
}

/* An unprivileged guest can use neither, and LXC gives it a /dev of its own. */
static bool is_device(struct archive_entry *entry)
{
	const char *link = archive_entry_hardlink(entry);
	return archive_entry_filetype(entry) == AE_IFCHR ||
	       archive_entry_filetype(entry) == AE_IFBLK ||
	       (link != NULL && strncmp(link + strspn(link, "./"), "dev/", strlen("dev/")) == 0);
}

/* Version 3 adds the host's ID of the root that has set it, which will be another. */
static void keep_capability(struct archive_entry *entry, const char *name, const void *value,
                            size_t size)
{
	uint8_t plain[XATTR_CAPS_SZ_2];
	if (size != XATTR_CAPS_SZ_3) {
		archive_entry_xattr_add_entry(entry, name, value, size);
		return;
	}
	memcpy(plain, value, sizeof plain);
	plain[3] = VFS_CAP_REVISION_2 >> VFS_CAP_REVISION_SHIFT;
	archive_entry_xattr_add_entry(entry, name, plain, sizeof plain);
}

/* Others, such as SELinux labels and trusted.*, belong to the host that made the archive. */
static void keep_guest_attributes(struct archive_entry *entry)
{
	struct archive_entry *all =
	    archive_entry_xattr_reset(entry) > 0 ? archive_entry_clone(entry) : NULL;
	const char *name = NULL;
	const void *value = NULL;
	size_t size = 0;
	if (all == NULL)
		return;
	archive_entry_xattr_clear(entry);
	archive_entry_xattr_reset(all);
	while (archive_entry_xattr_next(all, &name, &value, &size) == ARCHIVE_OK) {
		if (strncmp(name, "user.", strlen("user.")) == 0)
			archive_entry_xattr_add_entry(entry, name, value, size);
		else if (strcmp(name, "security.capability") == 0)
			keep_capability(entry, name, value, size);
	}
	archive_entry_free(all);
}

static void show_progress(const struct template *t)
{
	static int64_t shown_ms;
	if (clock_ms() - shown_ms < PROGRESS_MS)
		return;
	shown_ms = clock_ms();
	size_t done = (size_t)archive_filter_bytes(t->archive, -1);
	dprintf(STDOUT_FILENO, "progress %zu %zu\n", done < t->size_bytes ? done : t->size_bytes,
	        t->size_bytes);
}

static int extract_entry(struct template *t, struct archive_entry *entry, struct archive *disk)
{
	const char *name = archive_entry_pathname(entry),
		   *noun = t->imported ? "container" : "template";
	if (name == NULL)
		return bad_template(t);
	if (is_device(entry) ||
	    strncmp(name + strspn(name, "./"), "etc/vzdump/", strlen("etc/vzdump/")) == 0)
		return VIRT_DONE;
	archive_entry_set_uid(entry, guest_id(t, archive_entry_uid(entry)));
	archive_entry_set_gid(entry, guest_id(t, archive_entry_gid(entry)));
	keep_acls(t, entry);
	keep_guest_attributes(entry);
	if (archive_read_extract2(t->archive, entry, disk) == ARCHIVE_OK)
		return VIRT_DONE;
	if (archive_errno(t->archive) == ENOSPC && is_full())
		return virt_fail(VIRT_REFUSED,
		                 "the %s does not fit into the volume: give a larger --disk", noun);
	return virt_fail(VIRT_REFUSED, "cannot unpack %s from the %s: %s",
	                 archive_entry_pathname(entry), noun, archive_error_string(t->archive));
}

/* Without a lookup function, libarchive takes the owners' numbers. */
static int extract(struct template *t)
{
	struct archive_entry *entry = NULL;
	struct archive *disk = archive_write_disk_new();
	int code = VIRT_DONE, result = ARCHIVE_OK;
	archive_write_disk_set_options(disk, ARCHIVE_EXTRACT_OWNER | ARCHIVE_EXTRACT_PERM |
	                                         ARCHIVE_EXTRACT_TIME | ARCHIVE_EXTRACT_XATTR |
	                                         ARCHIVE_EXTRACT_SECURE_NODOTDOT);
	t->acls = json_array();
	/* The warning is about a name that is not UTF-8, which is taken as it is. */
	while (code == VIRT_DONE &&
	       ((result = archive_read_next_header(t->archive, &entry)) == ARCHIVE_OK ||
	        result == ARCHIVE_WARN)) {
		code = extract_entry(t, entry, disk);
		show_progress(t);
	}
	/* libarchive also accepts an archive that is cut off between two members. */
	if (code == VIRT_DONE &&
	    (result != ARCHIVE_EOF ||
	     archive_filter_bytes(t->archive, 0) <= archive_read_header_position(t->archive)))
		code = bad_template(t);
	if (code == VIRT_DONE && archive_write_close(disk) != ARCHIVE_OK)
		code = virt_fail(VIRT_REFUSED, "cannot finish the folders: %s",
		                 archive_error_string(disk));
	for (size_t i = 0; code == VIRT_DONE && i < json_array_size(t->acls); i++)
		code = set_acl(t, json_array_get(t->acls, i));
	return code;
}

static int confine(void)
{
	struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
	const uint32_t kept = 1U << CAP_CHOWN | 1U << CAP_DAC_OVERRIDE | 1U << CAP_FOWNER |
	                      1U << CAP_FSETID | 1U << CAP_SETFCAP;
	struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {
	    {.effective = kept, .permitted = kept}};
	close_range(STDERR_FILENO + 1, ~0U, 0);
	if (unshare(CLONE_NEWNET | CLONE_NEWIPC) < 0 || chroot(WORK_FOLDER) < 0 || chdir("/") < 0 ||
	    syscall(SYS_capset, &header, sets) < 0 || prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0 ||
	    prctl(PR_SET_PDEATHSIG, SIGKILL) < 0)
		return fail_errno(VIRT_REFUSED, "confine", "the process that unpacks");
	umask(022);
	return VIRT_DONE;
}

static int fill_root(const char *uuid, struct template *t, const json_t *settings)
{
	int root = open(WORK_FOLDER, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	pid_t child = root < 0 || unshare(CLONE_NEWPID) < 0 ? -1 : fork();
	if (child < 0)
		return fail_errno(VIRT_REFUSED, "start", "the process that unpacks");
	if (child == 0) {
		int code = confine();
		if (code == VIRT_DONE && t->archive != NULL)
			code = extract(t);
		if (code == VIRT_DONE)
			code = t->imported ? guest_adapt(settings) : guest_setup(uuid, settings);
		_exit(code);
	}
	int code = child_wait(child);
	if (code > VIRT_AWAY)
		return virt_fail(VIRT_FAILED, "the process that unpacks was ended by signal %d",
		                 code - 128);
	if (code == VIRT_DONE && syncfs(root) < 0)
		return virt_fail(
		    VIRT_REFUSED,
		    "cannot write the volume: %s; its storage may be full\tessaim storage list",
		    strerror(errno));
	close(root);
	return code;
}

/* nodiscard keeps the space of a volume allocated. */
static int make_root(const char *uuid, struct template *t, const char *volume,
                     const json_t *settings)
{
	static struct run_record record; /* too large for the stack */
	char said[1024];
	int device = -1, code = volume_attach(volume, &record, &device);
	if (code != VIRT_DONE)
		return code;
	if (t->archive != NULL && tool_run(WORDS("mkfs.ext4", "-q", "-F", "-b", "4096", "-m", "0",
	                                         "-E", "nodiscard", record.device),
	                                   said, sizeof said) != 0)
		return virt_fail(VIRT_REFUSED, "cannot make a file system on %s: %s", volume, said);
	code = volume_mount(&record, WORK_FOLDER, MS_NODEV | MS_NOEXEC | MS_NOSUID);
	if (code == VIRT_DONE)
		code = fill_root(uuid, t, settings);
	if (code == VIRT_DONE && (umount(WORK_FOLDER) < 0 || fsync(device) < 0))
		return fail_errno(VIRT_REFUSED, "finish", volume);
	return code;
}

/* The end of this process releases the mounts and the loop device. */
int template_unpack(const char *uuid, const char *template, const char *volume)
{
	struct template t = {0};
	struct stat target;
	const char *suffix = strrchr(volume, '.');
	bool device = stat(volume, &target) == 0 && S_ISBLK(target.st_mode);
	if (volume[0] != '/' ||
	    (!device && (suffix == NULL || strcmp(suffix, FILE_VOLUME_SUFFIX) != 0)))
		return virt_fail(VIRT_USAGE, "%s is not a volume", volume);
	int code = template != NULL ? template_open(template, true, &t) : VIRT_DONE;
	if (code == VIRT_DONE)
		code = mounts_make_private();
	mkdir(WORK_FOLDER, 0700);
	if (code == VIRT_DONE && mount("tmpfs", WORK_FOLDER, "tmpfs", 0, "mode=0700") < 0)
		code = fail_errno(VIRT_REFUSED, "mount", WORK_FOLDER);
	json_t *settings = json_loadfd(STDIN_FILENO, 0, NULL);
	if (code == VIRT_DONE)
		code = json_is_object(settings)
		           ? guest_make_host_keys(WORK_FOLDER, settings)
		           : virt_fail(VIRT_USAGE, "the settings are malformed");
	if (code == VIRT_DONE)
		code = make_root(uuid, &t, volume, settings);
	json_decref(settings);
	return code;
}

int template_import(const char *uuid, const char *volume, const char *settings_text)
{
	json_t *settings = json_loads(settings_text, 0, NULL),
	       *parts = json_object_get(settings, "parts");
	struct template t = {
	    .imported = true,
	    .shifted = json_is_true(json_object_get(settings, "shifted")),
	    .size_bytes = (size_t)json_integer_value(json_object_get(settings, "total_bytes"))};
	if (volume[0] != '/' || !json_is_array(parts))
		return virt_fail(VIRT_USAGE, "the settings are malformed");
	int code = json_array_size(parts) > 0 ? old_root_read(parts) : VIRT_DONE;
	setlocale(LC_CTYPE, "C.UTF-8");
	t.archive = archive_read_new();
	archive_read_support_format_tar(t.archive);
	if (code == VIRT_DONE && archive_read_open_fd(t.archive, STDIN_FILENO, PIECE) != ARCHIVE_OK)
		code = bad_template(&t);
	if (code == VIRT_DONE)
		code = mounts_make_private();
	mkdir(WORK_FOLDER, 0700);
	if (code == VIRT_DONE)
		code = make_root(uuid, &t, volume, settings);
	json_decref(settings);
	return code;
}
