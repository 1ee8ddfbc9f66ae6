#include "actions/vm/definition/vm_needs_xml.h"

#include <string.h>

#include "actions/engine/verb.h"
#include "actions/storage/ceph.h"
#include "actions/storage/decode_cache.h"
#include "actions/vm/definition/xml_walk.h"

#define IMAGES_MAX 64 /* of one disk; more would not fit a description */
#define TEXT_SIZE (XML_VALUE_MAX + 1)
#define WORD_SIZE 32
#define KEEP(field, value) say(field, sizeof(field), "%s", value)

/* One <source> element. */
struct image {
	char path[TEXT_SIZE], name[TEXT_SIZE], pool[TEXT_SIZE], host[TEXT_SIZE];
	char protocol[WORD_SIZE], port[WORD_SIZE], format[WORD_SIZE];
	unsigned flags, hosts;
	bool backing_listed;
};

/* A disk's target and flags follow its sources, so it is reported when it ends. */
struct disk {
	bool open, nvram, too_deep;
	char type[WORD_SIZE], target[WORD_SIZE], format[WORD_SIZE], next_format[WORD_SIZE];
	char secret[TEXT_SIZE];       /* the usage name of its top image's */
	unsigned flags, count, above; /* above: the image that a <backingStore> belongs to */
};

struct reading {
	vm_need_found *found;
	void *context;
	char name[TEXT_SIZE], uuid[TEXT_SIZE], tpm_path[TEXT_SIZE];
	bool uefi, stateless, nvram_named, tpm, direct;
	struct disk disk;
	struct image *images;
};

static bool is(const char *text, const char *wanted)
{
	return text != NULL && strcmp(text, wanted) == 0;
}

/* `words` has a blank on both sides of each word. */
static bool is_one_of(const char *text, const char *words)
{
	char word[TEXT_SIZE + 2];
	if (text == NULL)
		return false;
	say(word, sizeof word, " %s ", text);
	return strstr(words, word) != NULL;
}

static bool ends_with(const char *text, const char *end)
{
	return strlen(text) >= strlen(end) && is(text + strlen(text) - strlen(end), end);
}

/* The rest of `path` if it is `element` or lies inside it, else NULL. */
static const char *inside(const char *path, const char *element)
{
	size_t size = strlen(element);
	bool within =
	    strncmp(path, element, size) == 0 && (path[size] == '\0' || path[size] == '/');
	return within ? path + size : NULL;
}

static void report(struct reading *r, enum vm_need_kind kind, unsigned flags, const char *label,
                   const char *source)
{
	r->found(r->context, &(struct written_need){{kind, flags, label, source}, "raw", false});
}

/* ---- disks ---- */

static bool is_loopback(const char *host)
{
	return host[0] == '\0' || host[0] == '/' || strncmp(host, "127.", 4) == 0 ||
	       is_one_of(host, " localhost ::1 ");
}

static void report_image(struct reading *r, const struct image *image)
{
	char source[3 * TEXT_SIZE];
	const char *format = image->flags == 0 ? r->disk.format : image->format;
	struct written_need written = {
	    {NEED_REMOTE_DISK, r->disk.flags | image->flags, r->disk.target, source},
	    format,
	    image->backing_listed};
	if (image->path[0] != '\0') {
		written.need.kind =
		    r->disk.nvram && !is(r->disk.type, "block") ? NEED_NVRAM : NEED_DISK;
		KEEP(source, image->path);
	} else if (image->pool[0] != '\0') {
		written.need.kind = NEED_POOL_VOLUME;
		say(source, sizeof source, "%s/%s", image->pool, image->name);
	} else if (is(image->protocol, "rbd")) {
		/* Two definitions may list different monitors for the same image. */
		say(source, sizeof source, CEPH_PREFIX "%s", image->name);
		if (image->flags == 0 && !r->disk.nvram &&
		    ceph_disk_is_ours(image->name, r->disk.secret))
			written.need.kind = NEED_DISK;
	} else if (image->protocol[0] != '\0') {
		say(source, sizeof source, "%s://%s%s%s/%s", image->protocol, image->host,
		    image->port[0] != '\0' ? ":" : "", image->port, image->name);
		written.need.flags |= is_loopback(image->host) ? NEED_LOOPBACK : 0;
	} else {
		if (image->flags != 0)
			report(r, NEED_UNKNOWN, r->disk.flags, r->disk.target,
			       "a backing store is of an unknown type");
		return; /* otherwise the drive is empty */
	}
	r->nvram_named |= r->disk.nvram;
	r->found(r->context, &written);
}

static void end_disk(struct reading *r)
{
	struct disk *disk = &r->disk;
	char text[TEXT_SIZE];
	if (!disk->open)
		return;
	disk->open = false;
	for (unsigned i = 0; i < disk->count; i++)
		report_image(r, &r->images[i]);
	if (is(disk->type, "nvme")) {
		report(r, NEED_HOST_DEVICE, 0, disk->target, "nvme");
	} else if (!is_one_of(disk->type, " file block dir volume network ")) {
		say(text, sizeof text, "the disk %s is of type '%s'", disk->target, disk->type);
		report(r, NEED_UNKNOWN, disk->flags, disk->target, text);
	} else if (disk->too_deep) {
		say(text, sizeof text, "the disk %s has more than %d images", disk->target,
		    IMAGES_MAX);
		report(r, NEED_UNKNOWN, disk->flags, disk->target, text);
	}
}

static void begin_image(struct reading *r, const char *path)
{
	struct disk *disk = &r->disk;
	if (disk->count == IMAGES_MAX) {
		disk->too_deep = true;
		return;
	}
	struct image *image = &r->images[disk->count++];
	*image = (struct image){.flags = is(path, "/source") ? 0 : NEED_BACKING};
	if (strstr(path, "/backingStore") != NULL)
		image->flags |= NEED_READONLY;
	if (!ends_with(path, "/dataStore/source"))
		disk->above = disk->count - 1;
	KEEP(image->format, disk->next_format);
	disk->next_format[0] = '\0';
}

static void on_image(struct image *image, const char *path, const char *attribute,
                     const char *value)
{
	if (ends_with(path, "/source/host")) {
		image->hosts += value == NULL;
		if (image->hosts == 1 && is_one_of(attribute, " name socket "))
			KEEP(image->host, value);
		else if (image->hosts == 1 && is(attribute, "port"))
			KEEP(image->port, value);
	} else if (ends_with(path, "/source")) {
		if (is_one_of(attribute, " file dev dir "))
			KEEP(image->path, value);
		else if (is_one_of(attribute, " name volume "))
			KEEP(image->name, value);
		else if (is(attribute, "pool"))
			KEEP(image->pool, value);
		else if (is(attribute, "protocol"))
			KEEP(image->protocol, value);
	}
}

/* `path` is relative to <disk> or <nvram>. */
static void on_disk(struct reading *r, const char *path, const char *attribute, const char *value)
{
	struct disk *disk = &r->disk;
	if (strstr(path, "/reservations") != NULL)
		return; /* its <source> is a helper's socket */
	if (value == NULL && ends_with(path, "/source"))
		begin_image(r, path);
	else if (disk->count > 0 && ends_with(path, "/backingStore"))
		r->images[disk->above].backing_listed = true;
	else if (is_one_of(path, " /auth/secret /source/auth/secret ") && is(attribute, "usage"))
		KEEP(disk->secret, value);
	else if (is(path, "/readonly"))
		disk->flags |= NEED_READONLY;
	else if (is(path, "/shareable") || (is(path, "/transient") && is(value, "yes")))
		disk->flags |= NEED_SHAREABLE;
	else if (is(attribute, "startupPolicy") && is(value, "optional"))
		disk->flags |= NEED_OPTIONAL;
	else if (is(path, "") && is(attribute, "device") && is_one_of(value, " cdrom floppy "))
		disk->flags |= NEED_REMOVABLE;
	else if (is(path, "") && is(attribute, "type"))
		KEEP(disk->type, value);
	else if (is(path, "/target") && is(attribute, "dev"))
		KEEP(disk->target, value);
	else if (is(path, "/driver") && is(attribute, "type"))
		KEEP(disk->format, value);
	else if (ends_with(path, "/format") && is(attribute, "type"))
		KEEP(disk->next_format, value);
	else if (disk->count > 0)
		on_image(&r->images[disk->count - 1], path, attribute, value);
}

/* ---- everything else ---- */

static const struct {
	const char *path, *attribute; /* attribute NULL: the element's text */
	enum vm_need_kind kind;
	unsigned flags;
	const char *label;
} simple[] = {
    {"/os/kernel", NULL, NEED_FILE, NEED_READONLY, ""},
    {"/os/initrd", NULL, NEED_FILE, NEED_READONLY, ""},
    {"/os/dtb", NULL, NEED_FILE, NEED_READONLY, ""},
    {"/os/loader", NULL, NEED_FILE, NEED_READONLY, ""},
    {"/os/acpi/table", NULL, NEED_FILE, NEED_READONLY, ""},
    {"/sysinfo/entry", "file", NEED_FILE, NEED_READONLY, ""},
    {"/os/nvram", NULL, NEED_NVRAM, 0, ""},
    {"/memory", "file", NEED_FILE, NEED_READONLY, ""}, /* of an external snapshot */
    {"/devices/interface/source", "bridge", NEED_BRIDGE, 0, ""},
    {"/devices/interface/source", "network", NEED_NETWORK, 0, ""},
    {"/devices/interface/source/address", "type", NEED_HOST_DEVICE, 0, ""},
    {"/devices/hostdev", "type", NEED_HOST_DEVICE, 0, ""},
    {"/devices/filesystem/source", "dir", NEED_DISK, NEED_SHAREABLE, "filesystem"},
    {"/devices/memory/source/path", NULL, NEED_DISK, 0, "memory"},
    {"/devices/tpm/backend/encryption", "secret", NEED_SECRET, 0, ""},
    {"/devices/serial/log", "file", NEED_LOG, 0, ""},
    {"/devices/console/log", "file", NEED_LOG, 0, ""},
    {"/devices/serial/source", "path", NEED_LOG, 0, ""},
    {"/devices/console/source", "path", NEED_LOG, 0, ""},
};

static void on_state(struct reading *r, const char *path, const char *attribute, const char *value)
{
	if (is(path, "/name"))
		KEEP(r->name, value);
	else if (is(path, "/uuid"))
		KEEP(r->uuid, value);
	else if ((is(path, "/os") && is(value, "efi")) ||
	         (is(path, "/os/loader") && is(value, "pflash")))
		r->uefi = true;
	else if (is(path, "/os/loader") && is(attribute, "stateless"))
		r->stateless = is(value, "yes");
	else if (is(path, "/os/nvram") && attribute == NULL)
		r->nvram_named = true;
	else if (is(path, "/devices/tpm/backend/source") && is(attribute, "path"))
		KEEP(r->tpm_path, value);
	else if (is(path, "/devices/tpm/backend") && is(value, "emulator"))
		r->tpm = true;
	else if (is(path, "/devices/tpm/backend") && is(attribute, "type"))
		report(r, NEED_HOST_DEVICE, 0, "", "tpm");
}

/* What QEMU does with these files is unknown, so they are protected but not required. */
static void on_qemu_argument(struct reading *r, const char *argument)
{
	char file[TEXT_SIZE];
	for (const char *at = strchr(argument, '/'); at != NULL; at = strchr(at + 1, '/')) {
		if (at != argument && at[-1] != '=' && at[-1] != ':')
			continue;
		say(file, sizeof file, "%.*s", (int)strcspn(at, ","), at);
		report(r, NEED_FILE, NEED_OPTIONAL, "", file);
	}
}

static void on_value(struct reading *r, const char *path, const char *attribute, const char *value)
{
	for (size_t i = 0; i < sizeof simple / sizeof simple[0]; i++) {
		if (is(path, simple[i].path) &&
		    (simple[i].attribute == NULL ? attribute == NULL
		                                 : is(attribute, simple[i].attribute)))
			report(r, simple[i].kind, simple[i].flags, simple[i].label, value);
	}
	if (is(path, "/devices/interface") && is(attribute, "type"))
		r->direct = is(value, "direct");
	else if (is(path, "/devices/interface/source") && is(attribute, "dev") && r->direct)
		report(r, NEED_INTERFACE, 0, "", value);
	else if (r->disk.open && ends_with(path, "/secret") && is_one_of(attribute, " uuid usage "))
		report(r, NEED_SECRET, 0, "", value);
	else if (is(path, "/qemu:commandline/qemu:arg") &&
	         is_one_of(value,
	                   " -drive -blockdev -hda -hdb -hdc -hdd -fda -fdb -cdrom -pflash "))
		report(r, NEED_UNKNOWN, 0, "", "a disk is given in <qemu:commandline>");
	else if (is(path, "/qemu:commandline/qemu:arg"))
		on_qemu_argument(r, value);
	else if (ends_with(path, "/rom") && is(attribute, "file") && value[0] == '/')
		report(r, NEED_FILE, NEED_READONLY, "", value);
	else
		on_state(r, path, attribute, value);
}

static void on_seen(void *context, const char *whole_path, const char *attribute, const char *value)
{
	static const char *const roots[] = {"domain", "domainsnapshot/domain",
	                                    "domainsnapshot/inactiveDomain", "domainsnapshot"};
	static const char *const disks[] = {"/devices/disk", "/disks/disk", "/os/nvram"};
	struct reading *r = context;
	const char *path = NULL, *in_disk = NULL;
	for (size_t i = 0; path == NULL && i < sizeof roots / sizeof roots[0]; i++)
		path = inside(whole_path, roots[i]);
	if (path == NULL)
		return;
	for (size_t i = 0; in_disk == NULL && i < sizeof disks / sizeof disks[0]; i++)
		in_disk = inside(path, disks[i]);
	bool begins = is(in_disk, "") && value == NULL;
	if (in_disk == NULL || begins)
		end_disk(r);
	if (begins)
		r->disk = (struct disk){
		    .open = true, .nvram = is(path, "/os/nvram"), .type = "file", .format = "raw"};
	if (in_disk != NULL)
		on_disk(r, in_disk, attribute, value);
	if (value != NULL)
		on_value(r, path, attribute, value);
}

void vm_needs_walk(struct bytes xml, vm_need_found *found, void *context)
{
	static struct image images[IMAGES_MAX]; /* too large for the stack */
	struct reading r = {.found = found, .context = context, .images = images};
	char path[2 * TEXT_SIZE];
	if (xml_walk(xml, on_seen, &r, NULL) != NULL)
		report(&r, NEED_UNKNOWN, 0, "", "its definition cannot be read");
	end_disk(&r);
	if (r.uefi && !r.stateless && !r.nvram_named) {
		say(path, sizeof path, VM_NVRAM_PATH, r.name);
		report(&r, NEED_NVRAM, 0, "", path);
	}
	if (r.tpm) {
		say(path, sizeof path, VM_TPM_FOLDER "/%s", r.uuid);
		report(&r, NEED_TPM, 0, "", r.tpm_path[0] != '\0' ? r.tpm_path : path);
	}
}

static void add_written(void *context, const struct written_need *written)
{
	vm_needs_add(context, &written->need);
}

void vm_needs_written(struct bytes xml, struct vm_needs *out)
{
	static struct decode_cache cache;
	if (decode_cache_get(&cache, xml, out))
		return;
	out->state = NEEDS_WRITTEN;
	out->size = 0;
	vm_needs_walk(xml, add_written, out);
	decode_cache_put(&cache, xml, out, offsetof(struct vm_needs, packed) + out->size);
}
