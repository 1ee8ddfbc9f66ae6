/*
 * template.c: makes a root file system from a tar archive.
 *
 * A child process fills it. That process has the new file system as its root, so no path or link
 * can lead outside. The mount allows neither devices nor executable code. The archive is parsed by
 * a further child, which keeps only the capabilities for setting owners and attributes.
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <poll.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <zstd.h>

#include "actions/storage/disk_list.h"
#include "node/hand/lxc/tree/id_names.h"
#include "node/hand/lxc/tree/tree.h"

#define WORK_FOLDER RUN_FOLDER "/unpack"
#define SMALL_TEMPLATE ((size_t)4 << 20) /* Reading its first header may reach its end. */
#define FLUSH_MS 500
#define PIECE ((size_t)1 << 16)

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

/* `whole`: it will be read to its end. */
static int template_open(const char *path, bool whole, struct tree *out)
{
	int code = virt_find_file("the template", path, out->template);
	if (code != VIRT_DONE)
		return code;
	int fd = open(out->template, O_RDONLY | O_CLOEXEC);
	off_t size = fd < 0 ? -1 : lseek(fd, 0, SEEK_END);
	if (size == 0)
		return virt_fail(VIRT_REFUSED, "the template %s is empty", out->template);
	void *data =
	    size < 0 ? MAP_FAILED : mmap(NULL, (size_t)size, PROT_READ, MAP_PRIVATE, fd, 0);
	if (data == MAP_FAILED)
		return fail_errno(VIRT_REFUSED, "read", out->template);
	close(fd);
	out->size_bytes = whole || (size_t)size < SMALL_TEMPLATE
	                      ? without_padding(data, (size_t)size)
	                      : (size_t)size;
	out->archive = archive_read_new();
	archive_read_support_filter_gzip(out->archive);
	archive_read_support_filter_bzip2(out->archive);
	archive_read_support_filter_xz(out->archive);
	archive_read_support_filter_zstd(out->archive);
	archive_read_support_format_tar(out->archive);
	return archive_read_open_memory2(out->archive, data, out->size_bytes, PIECE) == ARCHIVE_OK
	           ? VIRT_DONE
	           : tree_fail_archive(out);
}

int template_check(const char *path)
{
	struct tree t = {0};
	struct archive_entry *entry = NULL;
	int code = template_open(path, false, &t);
	int result = code == VIRT_DONE ? archive_read_next_header(t.archive, &entry) : ARCHIVE_OK;
	if (result != ARCHIVE_OK && result != ARCHIVE_WARN)
		code = tree_fail_archive(&t);
	archive_read_free(t.archive);
	return code;
}

/* ---- unpacking ---- */

static int keep_capabilities(uint32_t more)
{
	struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
	const uint32_t kept = 1U << CAP_CHOWN | 1U << CAP_DAC_OVERRIDE | 1U << CAP_FOWNER |
	                      1U << CAP_FSETID | 1U << CAP_SETFCAP | more;
	struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {
	    {.effective = kept, .permitted = kept}};
	if (syscall(SYS_capset, &header, sets) < 0 || prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0 ||
	    prctl(PR_SET_PDEATHSIG, SIGKILL) < 0)
		return fail_errno(VIRT_REFUSED, "confine", "the process that unpacks");
	return VIRT_DONE;
}

static int confine(uint32_t more_capabilities)
{
	close_range(STDERR_FILENO + 1, ~0U, 0);
	if (unshare(CLONE_NEWNET | CLONE_NEWIPC) < 0 || chroot(WORK_FOLDER) < 0 || chdir("/") < 0)
		return fail_errno(VIRT_REFUSED, "confine", "the process that unpacks");
	umask(022);
	return keep_capabilities(more_capabilities);
}

static int wait_for_child(pid_t child)
{
	if (child < 0)
		return fail_errno(VIRT_REFUSED, "start", "the process that unpacks");
	int code = child_wait(child);
	if (code > VIRT_AWAY)
		return virt_fail(VIRT_FAILED, "the process that unpacks was ended by signal %d",
		                 code - 128);
	return code;
}

static int unpack(struct tree *t)
{
	int code = members_create(t);
	if (code != VIRT_DONE)
		return code;
	pid_t parser = fork();
	if (parser == 0)
		_exit(keep_capabilities(0) == VIRT_DONE ? tree_extract(t) : VIRT_REFUSED);
	code = wait_for_child(parser);
	if (code == VIRT_DONE)
		code = tree_finish(t);
	if (code == VIRT_DONE)
		code = keep_capabilities(0);
	if (code == VIRT_DONE && t->imported)
		code = tree_compare(t);
	fclose(t->members);
	return code == VIRT_DONE && chdir("/") < 0 ? tree_fail(t, "/") : code;
}

/* An import watches the free space of a thin pool, which does not count cached writes.
 * Returns 0, or the errno of the first flush that failed. */
static int flush_until_exit(pid_t child, int root)
{
	int error = 0;
	struct pollfd end = {pidfd_open(child, 0), POLLIN, 0};
	if (end.fd < 0)
		return 0;
	while (error == 0 && poll(&end, 1, FLUSH_MS) == 0)
		error = syncfs(root) < 0 ? errno : 0;
	close(end.fd);
	return error;
}

static int fill_root(const char *uuid, struct tree *t, const json_t *settings)
{
	int root = open(WORK_FOLDER, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	pid_t child = root < 0 || unshare(CLONE_NEWPID) < 0 ? -1 : fork();
	if (child == 0) {
		int code = confine(t->imported ? 1U << CAP_SYS_ADMIN : 0); /* for tree_finish */
		if (code == VIRT_DONE && t->archive != NULL)
			code = unpack(t);
		if (code == VIRT_DONE)
			code = t->imported ? guest_adapt(settings) : guest_setup(uuid, settings);
		_exit(code);
	}
	int error = child > 0 && t->imported ? flush_until_exit(child, root) : 0;
	int code = wait_for_child(child);
	if (code == VIRT_DONE && (error != 0 || syncfs(root) < 0))
		return virt_fail(
		    VIRT_REFUSED,
		    "cannot write the volume: %s; its storage may be full\tessaim storage list",
		    strerror(error != 0 ? error : errno));
	close(root);
	return code;
}

/* nodiscard keeps the space of a volume allocated. ea_inode allows attributes of up to 64 KiB,
 * as ZFS does. */
static int make_root(const char *uuid, struct tree *t, const char *volume, const json_t *settings)
{
	static struct run_record record; /* too large for the stack */
	char said[1024];
	int device = -1, code = volume_attach(volume, &record, &device);
	if (code != VIRT_DONE)
		return code;
	if (t->archive != NULL &&
	    tool_run(WORDS("mkfs.ext4", "-q", "-F", "-b", "4096", "-m", "0", "-E", "nodiscard",
	                   "-O", t->imported ? "ea_inode" : "^ea_inode", record.device),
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
	struct tree t = {0};
	struct stat target;
	const char *suffix = strrchr(volume, '.');
	bool device =
	    source_is_ceph(volume) || (stat(volume, &target) == 0 && S_ISBLK(target.st_mode));
	if (!disk_source_is_legal(volume) ||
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
	struct tree t = {.imported = true,
	                 .from_folders = json_array_size(parts) > 0,
	                 .old_names = {id_names_read(text_at(settings, "old_passwd")),
	                               id_names_read(text_at(settings, "old_group"))},
	                 .shifted = json_is_true(json_object_get(settings, "shifted")),
	                 .size_bytes =
	                     (size_t)json_integer_value(json_object_get(settings, "total_bytes"))};
	if (!disk_source_is_legal(volume) || !json_is_array(parts))
		return virt_fail(VIRT_USAGE, "the settings are malformed");
	differences_begin(uuid);
	int code = t.from_folders ? old_root_read(parts) : VIRT_DONE;
	t.archive = archive_read_new();
	archive_read_support_format_tar(t.archive);
	if (code == VIRT_DONE && !input_open(t.archive))
		code = tree_fail_archive(&t);
	if (code == VIRT_DONE)
		code = mounts_make_private();
	mkdir(WORK_FOLDER, 0700);
	if (code == VIRT_DONE)
		code = make_root(uuid, &t, volume, settings);
	json_decref(settings);
	return code;
}
