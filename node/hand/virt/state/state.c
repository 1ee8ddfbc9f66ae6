#include "node/hand/virt/state/state.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "actions/vm/definition/vm_definition.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "node/hand/virt/describe.h"
#include "node/hand/virt/inspect.h"
#include "node/hand/virt/survey.h"
#include "proto/text/base64.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

#define FILE_MAX (128 << 20) /* the variable store of an ARM guest has 64 MiB */
#define OURS ".essaim-"

static const char *key_of(const struct vm_need *need)
{
	return need->kind == NEED_TPM ? "tpm" : "nvram";
}

static const char *reset_key_of(const struct vm_need *need)
{
	return need->kind == NEED_TPM ? "tpm_reset" : "nvram_reset";
}

static char *reset_note(const char *root, char out[PATH_MAX])
{
	say(out, PATH_MAX, "%s" VM_RESET_SUFFIX, root);
	return out;
}

/* ---- reading ---- */

bool state_is_reset(const char *root)
{
	char note[PATH_MAX];
	return access(root, F_OK) != 0 && errno == ENOENT &&
	       access(reset_note(root, note), F_OK) == 0;
}

/* The contents in base64. NULL: see errno. */
static json_t *read_file(const char *path, size_t size)
{
	if (size > FILE_MAX) {
		errno = EFBIG;
		return NULL;
	}
	FILE *in = fopen(path, "re");
	if (in == NULL)
		return NULL;
	json_t *contents = NULL;
	uint8_t *bytes = malloc(size + 1);
	char *text = malloc(BASE64_SIZE(size));
	errno = EIO;
	if (bytes != NULL && text != NULL && fread(bytes, 1, size + 1, in) == size) {
		base64_encode(bytes, size, text);
		contents = json_string(text);
	}
	free(bytes);
	free(text);
	fclose(in);
	return contents;
}

/* Returns 0 or an errno. */
static int read_entry(const FTSENT *entry, const char *name, json_t *files)
{
	bool never_started =
	    entry->fts_level == 0 && entry->fts_info == FTS_NS && entry->fts_errno == ENOENT;
	if (never_started || entry->fts_info == FTS_D || entry->fts_info == FTS_DP ||
	    strstr(name, OURS) != NULL || strcmp(entry->fts_name, ".lock") == 0)
		return 0;
	if (entry->fts_info != FTS_F)
		return entry->fts_errno != 0 ? entry->fts_errno : EINVAL;
	json_t *contents = read_file(entry->fts_path, (size_t)entry->fts_statp->st_size);
	if (contents == NULL)
		return errno;
	return json_object_set_new(files, name, contents) == 0 ? 0 : EINVAL;
}

/* A file or a folder, as an object from relative names to contents. NULL: the error is printed. */
json_t *read_state(const char *path)
{
	char *const roots[] = {(char *)path, NULL};
	json_t *files = json_object();
	FTS *walk = fts_open(roots, FTS_LOGICAL, NULL);
	int error = walk == NULL ? errno : 0;
	while (error == 0) {
		const FTSENT *entry = fts_read(walk);
		error = entry == NULL ? errno
		                      : read_entry(entry, entry->fts_path + strlen(path), files);
		if (entry == NULL)
			break;
	}
	if (walk != NULL)
		fts_close(walk);
	if (error == 0)
		return files;
	virt_fail(VIRT_FAILED, "cannot read %s: %s", path, strerror(error));
	json_decref(files);
	return NULL;
}

static int describe_fully(virConnectPtr libvirt, const char *xml, struct vm_needs *out)
{
	describe_definition(libvirt, xml, out);
	return out->state == NEEDS_RESOLVED
	           ? VIRT_DONE
	           : virt_fail(VIRT_REFUSED, "cannot locate its state: " VM_PARTIAL_REASON);
}

static void parked_path(const char *xml, char out[PATH_MAX])
{
	struct vm_definition read;
	char uuid[VM_UUID_TEXT];
	vm_definition_read(text_bytes(xml), &read);
	vm_uuid_text(&read.vm.uuid, uuid);
	say(out, PATH_MAX, VM_PARKED_PATH, uuid);
}

int virt_export(virConnectPtr libvirt, virDomainPtr domain)
{
	char parked[PATH_MAX];
	struct vm_needs needs;
	struct vm_need need;
	int code = virt_is_off(domain);
	if (code != VIRT_DONE)
		return code;
	char *xml = virt_whole_xml(domain);
	if (xml == NULL)
		return virt_failed();
	json_t *all = json_pack("{s:s}", "definition", xml);
	code = describe_fully(libvirt, xml, &needs);
	for (uint32_t cursor = 0; code == VIRT_DONE && vm_needs_next(&needs, &cursor, &need);) {
		if (vm_need_is_state(&need) &&
		    json_object_set_new(all, key_of(&need), read_state(need.source)) < 0)
			code = VIRT_FAILED;
		if (vm_need_is_state(&need) && state_is_reset(need.source))
			json_object_set_new(all, reset_key_of(&need), json_true());
	}
	parked_path(xml, parked);
	if (code == VIRT_DONE && access(parked, F_OK) == 0 &&
	    json_object_set_new(all, "snapshots", read_state(parked)) < 0)
		code = VIRT_FAILED;
	if (code == VIRT_DONE && (putchar('+') < 0 || json_dumpf(all, stdout, JSON_COMPACT) < 0))
		code = virt_fail(VIRT_FAILED, "cannot send its state to the other host");
	json_decref(all);
	free(xml);
	return code;
}

/* ---- writing: false means see errno ---- */

static bool sync_folder_of(const char *path)
{
	char folder[PATH_MAX];
	int fd = path_beside(path, ".", folder) ? open(folder, O_RDONLY | O_CLOEXEC) : -1;
	bool synced = fd >= 0 && fsync(fd) == 0;
	if (fd >= 0)
		close(fd);
	return synced;
}

/* With libvirt's own mode, because swtpm's user must be able to pass through them. */
static bool make_folders_of(char *path)
{
	bool made = true;
	for (char *slash = strchr(path + 1, '/'); made && slash != NULL;
	     slash = strchr(slash + 1, '/')) {
		*slash = '\0';
		if (access(path, F_OK) < 0)
			made = mkdir(path, 0711) == 0 && chmod(path, 0711) == 0 &&
			       sync_folder_of(path);
		*slash = '/';
	}
	return made;
}

static const char *kept_name(const char *path, char out[PATH_MAX])
{
	struct timespec now;
	clock_gettime(CLOCK_REALTIME, &now);
	say(out, PATH_MAX, "%s" OURS "%lld.%09ld", path, (long long)now.tv_sec, now.tv_nsec);
	return out;
}

static bool set_aside(const char *path)
{
	char kept[PATH_MAX];
	return link(path, kept_name(path, kept)) == 0 || errno == ENOENT;
}

int state_reset(const char *root)
{
	char note[PATH_MAX], kept[PATH_MAX];
	int fd = make_folders_of(reset_note(root, note))
	             ? open(note, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600)
	             : -1;
	return fd >= 0 && close(fd) == 0 &&
	               (rename(root, kept_name(root, kept)) == 0 || errno == ENOENT) &&
	               sync_folder_of(root)
	           ? VIRT_DONE
	           : virt_fail(VIRT_FAILED, "cannot reset %s: %s", root, strerror(errno));
}

void state_forget_resets(const struct vm_needs *needs)
{
	char note[PATH_MAX];
	struct vm_need need;
	for (uint32_t cursor = 0; vm_needs_next(needs, &cursor, &need);) {
		if (vm_need_is_state(&need))
			unlink(reset_note(need.source, note));
	}
}

static bool write_new(const char *path, const json_t *contents)
{
	size_t size = json_string_length(contents);
	unlink(path);
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return false;
	uint8_t *bytes = malloc(size + 1);
	bool decoded =
	    bytes != NULL && base64_decode(json_string_value(contents), size, bytes, size, &size);
	errno = decoded ? ENOSPC : EINVAL; /* a short write sets none */
	bool written = decoded && write(fd, bytes, size) == (ssize_t)size && fsync(fd) == 0;
	free(bytes);
	return close(fd) == 0 && written;
}

/* `contents` NULL: the file is not part of the state any more. */
static int replace_file(const char *root, const char *name, const json_t *contents)
{
	char path[PATH_MAX], pending[PATH_MAX];
	if ((name[0] != '\0' && name[0] != '/') || strstr(name, "/..") != NULL ||
	    strlen(name) > NAME_MAX || (contents != NULL && !json_is_string(contents)))
		return virt_fail(VIRT_USAGE, "the other host sent a malformed file for %s", root);
	say(path, sizeof path, "%s%s", root, name);
	say(pending, sizeof pending, "%s" OURS "new", path);
	bool done = contents == NULL ? set_aside(path) && unlink(path) == 0
	                             : make_folders_of(path) && write_new(pending, contents) &&
	                                   set_aside(path) && rename(pending, path) == 0;
	return done && sync_folder_of(path)
	           ? VIRT_DONE
	           : virt_fail(VIRT_FAILED, "cannot write %s: %s", path, strerror(errno));
}

int write_state(const char *root, json_t *files)
{
	const char *name;
	json_t *contents;
	if (!json_is_object(files))
		return virt_fail(VIRT_FAILED, "the state for %s is missing", root);
	if (json_object_size(files) == 0)
		return VIRT_DONE;
	char note[PATH_MAX];
	unlink(reset_note(root, note));
	json_t *present = read_state(root);
	int code = present == NULL ? VIRT_FAILED : VIRT_DONE;
	json_object_foreach(files, name, contents)
	{
		if (code == VIRT_DONE && !json_equal(contents, json_object_get(present, name)))
			code = replace_file(root, name, contents);
	}
	json_object_foreach(present, name, contents)
	{
		if (code == VIRT_DONE && json_object_get(files, name) == NULL)
			code = replace_file(root, name, NULL);
	}
	json_decref(present);
	return code;
}

int state_write_text(const char *path, const char *text)
{
	char *encoded = malloc(BASE64_SIZE(strlen(text)));
	if (encoded != NULL)
		base64_encode((const uint8_t *)text, strlen(text), encoded);
	json_t *files = json_pack("{s:s}", "", encoded);
	unlink(path); /* It is ours, so it is not set aside. */
	int code = write_state(path, files);
	json_decref(files);
	free(encoded);
	return code;
}

static int path_is_free(virConnectPtr libvirt, const char *path, const struct vm_uuid *owner)
{
	struct path_user user;
	int code = survey_path(libvirt, path, owner, &user);
	if (code != VIRT_DONE || user.use != DISK_USED)
		return code;
	return virt_fail(VIRT_REFUSED,
	                 "its state would replace %s, which belongs to '%s'\tessaim vm show %s",
	                 path, user.name, SHELL_WORD(user.name));
}

int state_place_is_free(virConnectPtr libvirt, const struct vm_seen *vm)
{
	struct vm_need need;
	int code = VIRT_DONE;
	for (uint32_t cursor = 0; code == VIRT_DONE && vm_needs_next(&vm->needs, &cursor, &need);) {
		if (vm_need_is_state(&need))
			code = path_is_free(libvirt, need.source, &vm->uuid);
	}
	return code;
}

static int import(virConnectPtr libvirt, const struct vm_uuid *uuid, const json_t *all)
{
	struct vm_definition read;
	struct vm_need need;
	const char *xml = json_string_value(json_object_get(all, "definition"));
	if (xml == NULL || vm_definition_read(text_bytes(xml), &read) != NULL ||
	    !vm_uuid_equal(&read.vm.uuid, uuid))
		return virt_fail(VIRT_REFUSED, "its state did not arrive completely");
	int code = describe_fully(libvirt, xml, &read.vm.needs);
	if (code == VIRT_DONE)
		code = virt_can_replace(libvirt, &read.vm);
	for (uint32_t cursor = 0;
	     code == VIRT_DONE && vm_needs_next(&read.vm.needs, &cursor, &need);) {
		if (vm_need_is_state(&need))
			code = json_is_true(json_object_get(all, reset_key_of(&need)))
			           ? state_reset(need.source)
			           : write_state(need.source, json_object_get(all, key_of(&need)));
	}
	char parked[PATH_MAX];
	parked_path(xml, parked);
	return code == VIRT_DONE && json_object_get(all, "snapshots") != NULL
	           ? write_state(parked, json_object_get(all, "snapshots"))
	           : code;
}

int virt_import(virConnectPtr libvirt, const struct vm_uuid *uuid)
{
	json_t *all = json_loadf(stdin, JSON_DISABLE_EOF_CHECK, NULL);
	int code = import(libvirt, uuid, all);
	json_decref(all);
	return code;
}

/* ---- renaming and cloning ---- */

int state_copy_variables(virConnectPtr libvirt, const struct vm_uuid *owner, const char *from,
                         const char *to)
{
	if (strncmp(to, VM_NVRAM_FOLDER "/", strlen(VM_NVRAM_FOLDER "/")) != 0 ||
	    strchr(to + strlen(VM_NVRAM_FOLDER "/"), '/') != NULL)
		return virt_fail(VIRT_USAGE, "%s is not in libvirt's folder for UEFI variables",
		                 to);
	int code = path_is_free(libvirt, to, owner);
	if (code != VIRT_DONE)
		return code;
	json_t *files = read_state(from);
	code = files == NULL ? VIRT_FAILED : write_state(to, files);
	json_decref(files);
	return code;
}

int state_follow_rename(virDomainPtr domain, const char *name)
{
	char path[PATH_MAX];
	struct vm_needs needs;
	struct vm_need nvram;
	char *xml = virt_whole_xml(domain);
	if (xml == NULL)
		return virt_failed();
	vm_needs_written(text_bytes(xml), &needs);
	bool by_name = vm_needs_find(&needs, NEED_NVRAM, &nvram) && strstr(xml, "</nvram>") == NULL;
	free(xml);
	say(path, sizeof path, VM_NVRAM_PATH, name);
	if (!by_name || !vm_name_adoptable(name))
		return VIRT_DONE;
	struct vm_uuid uuid;
	return virDomainGetUUID(domain, uuid.bytes) < 0
	           ? virt_failed()
	           : state_copy_variables(virDomainGetConnect(domain), &uuid, nvram.source, path);
}
