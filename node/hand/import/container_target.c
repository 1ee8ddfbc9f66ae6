/*
 * container_target.c: the definition and the root volume of an imported container. essaim-lxc
 * writes the volume, as it does for a template.
 */
#include <fcntl.h>
#include <fnmatch.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "actions/engine/verb.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "node/hand/import/import.h"
#include "node/hand/lxc/definition.h"
#include "node/hand/lxc/tree/id_names.h"
#include "node/random_bytes.h"
#include "proto/text/text.h"
#include "proto/text/value.h"

#define DEFAULT_MEMORY_MIB 1024
#define ROOT_BYTES_MIN (8 << 20)
#define SPACE_CHECK_MS 200

/* ---- the definition ---- */

/* As in `ct create`, the storage may follow. */
static uint64_t given_size(json_t *root, const char *text)
{
	char size[KEY_SIZE];
	struct error error;
	uint64_t bytes = 0;
	const char *at = strchrnul(text, '@');
	say(size, sizeof size, "%.*s", (int)(at - text), text);
	if (size_parse(size, &bytes, &error) < 0)
		fail("--disk: %s", error.text);
	if (*at == '@')
		put_text(root, "to", at + 1);
	return bytes;
}

static void choose_size(json_t *guest, const json_t *request)
{
	const json_t *disks = json_member(guest, "disks");
	uint64_t total = 0, data = 0;
	for (size_t i = 0; i < json_array_size(disks); i++) {
		const json_t *disk = json_array_get(disks, i);
		uint64_t size = (uint64_t)json_number(disk, "size_bytes");
		if ((size == 0 || size > IMPORT_DISK_MAX) && json_member(request, "disk") == NULL)
			fail("its configuration does not limit the size of %s: give that of the "
			     "new volume with --disk SIZE",
			     json_text(disk, "device"));
		total += size;
		data += (uint64_t)json_number(disk, "data_bytes");
	}
	if (json_member(request, "disk") != NULL)
		total = given_size(json_array_get(disks, 0), json_text(request, "disk"));
	if (total < data || total < ROOT_BYTES_MIN || total > IMPORT_DISK_MAX)
		fail("its volume must hold its files, and have 8 MiB to 64 TiB: give another size "
		     "with --disk SIZE");
	put_number(guest, "root_bytes", total);
	put_number(guest, "data_bytes", data);
}

static void check_names(const json_t *request, const char *key, const char *file)
{
	const char *path = json_text(request, key);
	json_t *names = path[0] == '/' ? id_names_read(path) : NULL;
	if (json_member(request, key) != NULL && names == NULL)
		fail("--old-%s needs a copy of the old host's /etc/%s, of at most %d MiB and "
		     "outside of /tmp and /var/tmp. '%s' is none",
		     file, file, ID_NAMES_BYTES_MAX >> 20, path);
	json_decref(names);
}

void container_complete(json_t *guest, const json_t *request)
{
	if (json_truth(request, "in_place"))
		fail("the files of a container must be copied into a volume: leave out --in-place");
	check_names(request, "old_passwd", "passwd");
	check_names(request, "old_group", "group");
	choose_size(guest, request);
	if (json_member(request, "address") != NULL)
		guest_change(guest, "its network configuration is replaced, and eth0 gets %s",
		             json_text(json_member(request, "address"), "ip"));
	if (json_number(guest, "memory_mib") == 0) {
		put_number(guest, "memory_mib", DEFAULT_MEMORY_MIB);
		guest_change(guest, "its memory becomes 1 GiB, because a container needs a limit: "
		                    "essaim vm set --memory");
	}
	if (json_number(guest, "vcpus") == 0) {
		put_number(guest, "vcpus", (uint64_t)sysconf(_SC_NPROCESSORS_ONLN));
		guest_change(guest, "its CPUs become those of this host, because a container needs "
		                    "a limit: essaim vm set --cpus");
	}
}

static bool is_taken(const json_t *cards, const char *name)
{
	size_t i = 0;
	while (i < json_array_size(cards) &&
	       !same_word(json_text(json_array_get(cards, i), "name"), name))
		i++;
	return i < json_array_size(cards);
}

static void name_card(json_t *guest, json_t *card)
{
	char name[] = "eth0";
	if (fnmatch("eth[0-9]", json_text(card, "name"), 0) == 0)
		return;
	while (name[3] < '9' && is_taken(json_member(guest, "network_cards"), name))
		name[3]++;
	guest_change(guest, "%s is called %s in the guest, because a card's name is eth0 to eth9",
	             json_text(card, "device"), name);
	put_text(card, "name", name);
}

static void add_card(json_t *from, struct container_definition *d)
{
	char mac[sizeof d->cards[0].mac];
	uint8_t random[3];
	const char *device = json_text(from, "device");
	if (d->card_count == VM_BRIDGES_MAX || json_text(from, "bridge")[0] == '\0')
		fail(
		    "%s has no bridge, or is beyond the %d cards that a container can have: choose "
		    "a bridge with --bridge %s=BRIDGE, or leave it out with --bridge %s=none",
		    device, VM_BRIDGES_MAX, device, device);
	struct container_card *card = &d->cards[d->card_count++];
	random_bytes(random, sizeof random);
	say(mac, sizeof mac, VM_MAC_FORMAT, random[0], random[1], random[2]);
	if (json_member(from, "mac") == NULL)
		put_text(from, "mac", mac);
	say(card->mac, sizeof card->mac, "%s", json_text(from, "mac"));
	say(card->bridge, sizeof card->bridge, "%s", json_text(from, "bridge"));
	say(card->name, sizeof card->name, "%s", json_text(from, "name"));
}

char *container_definition(json_t *guest)
{
	static struct container_definition d; /* too large for the stack */
	const json_t *cards = json_member(guest, "network_cards");
	d.memory_bytes = (uint64_t)json_number(guest, "memory_mib") << 20;
	d.cpus = (uint32_t)json_number(guest, "vcpus");
	random_uuid(&d.uuid);
	vm_uuid_mark_container(&d.uuid);
	say(d.name, sizeof d.name, "%s", json_text(guest, "name"));
	say(d.description, sizeof d.description, "%s", json_text(guest, "notes"));
	say(d.disk, sizeof d.disk, "/imported");
	for (size_t i = 0; i < json_array_size(cards); i++) {
		name_card(guest, json_array_get(cards, i));
		add_card(json_array_get(cards, i), &d);
	}
	char *xml = container_definition_write(&d);
	const char *wrong =
	    xml == NULL ? "out of memory" : container_definition_read(text_bytes(xml), &d);
	if (wrong != NULL)
		fail("%s", wrong);
	return xml;
}

/* ---- the volume ---- */

/* See `import` in node/hand/lxc/lxc.h. The caller frees it. */
static char *settings_of(const struct source *source)
{
	const json_t *guest = source->guest, *disks = json_member(guest, "disks");
	json_t *parts = json_array();
	for (size_t i = 0; source->kind != SOURCE_TAR && i < json_array_size(disks); i++)
		json_array_append_new(
		    parts,
		    json_pack("{s:s, s:s}", "path", json_text(json_array_get(disks, i), "path"),
		              "at", json_text(json_array_get(disks, i), "mount_point")));
	/* vzdump runs tar in the guest's user namespace, so a backup has the guest's IDs. */
	bool shifted = source->kind != SOURCE_TAR && json_truth(guest, "unprivileged");
	json_t *settings = json_pack(
	    "{s:o, s:b, s:b, s:I}", "parts", parts, "shifted", shifted, "from_lxc",
	    same_word(json_text(guest, "format"), "lxc"), "total_bytes",
	    json_number(guest, json_number(guest, "data_bytes") > 0 ? "data_bytes" : "root_bytes"));
	json_object_update(settings, json_member(source->request, "address"));
	json_object_set(settings, "old_passwd", json_member(source->request, "old_passwd"));
	json_object_set(settings, "old_group", json_member(source->request, "old_group"));
	char *text = json_dumps(settings, JSON_COMPACT);
	json_decref(settings);
	return text;
}

[[noreturn]] static void run_driver(int archive, int errors, const char *uuid, const char *volume,
                                    const char *settings)
{
	char self[PATH_MAX] = "", driver[PATH_MAX];
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (dup2(archive, STDIN_FILENO) < 0 || dup2(errors, STDERR_FILENO) < 0 ||
	    readlink("/proc/self/exe", self, sizeof self - 1) < 0)
		_exit(COPY_FAILED);
	*strrchr(self, '/') = '\0';
	say(driver, sizeof driver, "%s/essaim-lxc", self);
	execl(driver, "essaim-lxc", "import", uuid, volume, settings, (char *)NULL);
	fail_errno("run", driver);
}

static bool wait_for_driver(pid_t driver, const struct disk_copy *volume)
{
	int status = -1;
	struct pollfd end = {pidfd_open(driver, 0), POLLIN, 0};
	while (end.fd >= 0 && poll(&end, 1, SPACE_CHECK_MS) == 0) {
		struct space_guard guard = {.disks = volume, .count = disk_is_thin(volume)};
		space_take(&guard, -1, 0);
	}
	waitpid(driver, &status, 0);
	close(end.fd);
	return status == 0;
}

void container_unpack(const struct source *source, const struct disk_list *list, const char *uuid)
{
	char volume[DISK_KEPT_PATH_SIZE], said[900] = "", *settings = settings_of(source);
	struct stream s;
	if (list->count != 1 || settings == NULL)
		fail("the list of disks is malformed");
	target_find(list, 0, volume);
	stream_open(source->request, true, &s); /* The driver does not read a configuration. */
	int errors = memfd_create("errors", MFD_CLOEXEC);
	pid_t driver = errors < 0 ? -1 : fork();
	if (driver < 0)
		fail_errno("start", "essaim-lxc");
	if (driver == 0)
		run_driver(s.fd, errors, uuid, volume, settings);
	if (!wait_for_driver(driver, &list->disks[0])) {
		bool explained = pread(errors, said, sizeof said - 1, 0) > 0;
		said[strcspn(said, "\n")] = '\0';
		stream_fail(&s, explained ? said : "essaim-lxc was killed");
	}
	stream_close(&s, true);
	close(errors);
	free(settings);
}
