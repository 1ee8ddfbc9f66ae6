/*
 * firmware_state.c: the UEFI variables and the TPM state of an imported machine. They are written
 * as PATH.essaim-TAG, and get their names with the disks. An earlier file is kept beside them.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "actions/engine/verb.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "node/hand/import/import.h"
#include "proto/records/vm.h"

#define OVMF "/usr/share/OVMF/OVMF_"
#define SMALL_VARIABLES 131072
#define LARGE_VARIABLES 540672
#define TPM_STATE_MAX (4 << 20)

enum state_file { VARIABLES, TPM_1, TPM_2, STATE_FILES };

static json_t *find_state(const json_t *guest, const char *device, size_t *out_index)
{
	json_t *states = json_member(guest, "firmware_state"), *state;
	for (*out_index = 0; (state = json_array_get(states, *out_index)) != NULL; ++*out_index) {
		if (same_word(json_text(state, "device"), device))
			break;
	}
	return state;
}

static bool is_small(const json_t *variables)
{
	return same_word(json_text(variables, "version"), "2m");
}

void firmware_plan(json_t *guest)
{
	size_t index;
	if (!same_word(json_text(guest, "firmware"), "uefi") ||
	    !is_small(find_state(guest, "efidisk0", &index)) || access(OVMF "CODE.fd", R_OK) == 0)
		return;
	guest_change(guest, "the UEFI variables start empty, because this host lacks the 2 "
	                    "MiB firmware that they belong to");
	guest_lose(guest, DEGRADED, "efidisk0: its boot entries and keys are left out");
	json_array_remove(json_member(guest, "firmware_state"), index);
}

/* Only Proxmox's q35 machines have the firmware that protects its keys. */
static void choose_uefi(json_t *guest)
{
	char path[PATH_MAX];
	size_t index;
	const json_t *state = find_state(guest, "efidisk0", &index);
	bool secure =
	    state != NULL && !is_small(state) && strstr(json_text(guest, "machine"), "q35") != NULL;
	const char *code = is_small(state) ? OVMF "CODE.fd"
	                   : secure        ? OVMF "CODE_4M.secboot.fd"
	                                   : OVMF "CODE_4M.fd";
	if (access(code, R_OK) != 0)
		fail("its host has no UEFI firmware: apt install ovmf");
	if (state != NULL && json_number(state, "size_bytes") <
	                         (is_small(state) ? SMALL_VARIABLES : LARGE_VARIABLES))
		fail("efidisk0 is too small for its efitype");
	do
		say(path, sizeof path, VM_NEW_NVRAM_PATH, json_text(guest, "name"), arc4random());
	while (path_exists(path));
	json_object_set_new(guest, "uefi",
	                    json_pack("{s:s, s:s, s:s, s:b}", "code", code, "template",
	                              is_small(state) ? OVMF "VARS.fd" : OVMF "VARS_4M.fd",
	                              "variables", path, "secure", secure));
}

void firmware_choose(json_t *guest)
{
	size_t index;
	if (same_word(json_text(guest, "firmware"), "uefi"))
		choose_uefi(guest);
	const json_t *tpm = find_state(guest, "tpmstate0", &index);
	if (tpm != NULL && access("/usr/bin/swtpm", X_OK) != 0)
		fail("its host has no TPM emulator: apt install swtpm swtpm-tools");
	if (tpm != NULL)
		put_text(guest, "tpm",
		         same_word(json_text(tpm, "version"), "v2.0") ? "2.0" : "1.2");
}

/* False: the machine has no such file. */
static bool paths_of(enum state_file file, const char *tag, char **words, char out[PATH_MAX],
                     char out_staged[PATH_MAX])
{
	struct vm_uuid uuid;
	bool variables = !same_word(words[0], "none");
	if (!vm_uuid_parse(words[1], &uuid) ||
	    (variables && (strncmp(words[0], VM_NVRAM_FOLDER "/", sizeof VM_NVRAM_FOLDER) != 0 ||
	                   strchr(words[0] + sizeof VM_NVRAM_FOLDER, '/') != NULL)))
		fail("'%s' and '%s' do not name a machine's state", words[0], words[1]);
	if (file == VARIABLES)
		say(out, PATH_MAX, "%s", words[0]);
	else
		say(out, PATH_MAX, VM_TPM_FOLDER "/%s/%s", words[1],
		    file == TPM_2 ? "tpm2/tpm2-00.permall" : "tpm1.2/tpm-00.permall");
	say(out_staged, PATH_MAX, "%s.essaim-%s", out, tag);
	return file != VARIABLES || variables;
}

/* With libvirt's own mode, because swtpm's user must be able to pass through them. */
static void write_file(char *path, struct bytes contents)
{
	for (char *slash = path; (slash = strchr(slash + 1, '/')) != NULL; *slash = '/') {
		*slash = '\0';
		if (!path_exists(path) && (mkdir(path, 0711) < 0 || chmod(path, 0711) < 0))
			fail_errno("create the folder", path);
		sync_folder_of(path);
	}
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
	errno = fd < 0 ? errno : ENOSPC; /* A short write sets none. */
	if (fd < 0 || write(fd, contents.data, contents.size) != (ssize_t)contents.size ||
	    fsync(fd) < 0)
		fail_errno("write", path);
	close(fd);
	sync_folder_of(path);
}

void firmware_stage(const struct target *state, const char *tag, char **words)
{
	char path[PATH_MAX], staged[PATH_MAX];
	size_t size;
	bool uefi = same_word(json_text(state->disk, "device"), "efidisk0");
	char *data = read_start(state->fd, 0,
	                        !uefi                   ? TPM_STATE_MAX
	                        : is_small(state->disk) ? SMALL_VARIABLES
	                                                : LARGE_VARIABLES,
	                        &size);
	struct bytes contents = {(uint8_t *)data, size};
	const char *wrong = uefi ? NULL : tpm_state_read(contents, &contents);
	if (wrong != NULL)
		fail("%s", wrong);
	enum state_file file = uefi                                                   ? VARIABLES
	                       : same_word(json_text(state->disk, "version"), "v2.0") ? TPM_2
	                                                                              : TPM_1;
	if (paths_of(file, tag, words, path, staged) && contents.size > 0)
		write_file(staged, contents);
	free(data);
}

void firmware_install(const char *tag, char **words)
{
	char path[PATH_MAX], staged[PATH_MAX], kept[PATH_MAX];
	for (enum state_file file = VARIABLES; file < STATE_FILES; file++) {
		if (!paths_of(file, tag, words, path, staged) || !path_exists(staged))
			continue;
		say(kept, sizeof kept, "%s.old", staged);
		if ((rename(path, kept) < 0 && errno != ENOENT) || rename(staged, path) < 0)
			fail_errno("write", path);
		sync_folder_of(path);
	}
}

void firmware_unstage(const char *tag, char **words)
{
	char path[PATH_MAX], staged[PATH_MAX];
	for (enum state_file file = VARIABLES; file < STATE_FILES; file++) {
		if (!paths_of(file, tag, words, path, staged) || !path_exists(staged))
			continue;
		if (unlink(staged) < 0)
			fail_errno("remove", staged);
		for (int level = 0; file != VARIABLES && level < 2; level++) {
			*strrchr(staged, '/') = '\0';
			rmdir(staged); /* It stays if it has an earlier state. */
		}
	}
}
