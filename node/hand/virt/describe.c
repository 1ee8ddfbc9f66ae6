#include "node/hand/virt/describe.h"

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/definition/xml_walk.h"
#include "actions/vm/migration/vm_portable.h"
#include "node/hand/virt/inspect.h"
#include "proto/text/text.h"

#define CHAIN_MAX 200 /* libvirt's own limit; it also ends a loop of backing files */
#define ANY_HISTORY                                                                                \
	(VIR_CONNECT_LIST_DOMAINS_HAS_SNAPSHOT | VIR_CONNECT_LIST_DOMAINS_HAS_CHECKPOINT |         \
	 VIR_CONNECT_LIST_DOMAINS_MANAGEDSAVE)

struct resolver {
	virConnectPtr libvirt;
	struct vm_needs *needs;
	unsigned when;     /* 0, NEED_LIVE or NEED_HISTORY */
	bool history_only; /* touch no file */
};

static bool is(const char *a, const char *b)
{
	return strcmp(a, b) == 0;
}

static bool begins(const char *text, const char *start)
{
	return strncmp(text, start, strlen(start)) == 0;
}

/* The driver's line is JSON, which cannot hold a file name that is not UTF-8. */
static void add(struct resolver *r, struct vm_need need, enum vm_need_kind kind, const char *source)
{
	json_t *valid = json_pack("[s, s]", need.label, source);
	if (valid == NULL)
		r->needs->state = NEEDS_PARTIAL;
	else
		vm_needs_add(r->needs,
		             &(struct vm_need){kind, need.flags | r->when, need.label, source});
	json_decref(valid);
}

static void add_unknown(struct resolver *r, struct vm_need need, const char *what, const char *why)
{
	char text[VM_NEED_TEXT_MAX + 1];
	say(text, sizeof text, "%s %s: %s", what, need.source, why);
	add(r, need, NEED_UNKNOWN, text);
}

/* ---- images ---- */

static bool may_have_backing(const char *format)
{
	return !is(format, "raw") && !is(format, "iso") && !is(format, "fat") &&
	       !is(format, "luks") && !is(format, "vdi") && !is(format, "vpc");
}

/* Such a link appears only when the logical volume is active. */
static bool may_be_inactive_volume(const char *path)
{
	return begins(path, "/dev/disk/by-id/dm-") ||
	       (begins(path, "/dev/disk/") && !begins(path, "/dev/disk/by-id/") &&
	        !begins(path, "/dev/disk/by-path/"));
}

static bool add_path(struct resolver *r, struct vm_need need, bool with_header,
                     struct inspection *out)
{
	bool answered = inspect_path(need.source, with_header, out);
	add(r, need, need.kind, answered ? out->path : need.source);
	if (!answered)
		r->needs->state = NEEDS_PARTIAL;
	else if (out->error != 0 && (out->error != ENOENT || may_be_inactive_volume(out->path)))
		add_unknown(r, need, "cannot examine", strerror(out->error));
	return answered;
}

/* QEMU takes a name with a colon before its first slash for a protocol. */
static bool locate(struct resolver *r, struct vm_need image, const char *name, char out[PATH_MAX])
{
	if (name[strcspn(name, ":/")] != ':' && path_beside(image.source, name, out))
		return true;
	add_unknown(r, image, "cannot follow the backing chain of",
	            "it refers to something that is not a file");
	return false;
}

/* Adds one image. True: `out` names a backing file that is still to be followed. */
static bool add_image(struct resolver *r, const struct written_need *image, struct inspection *out)
{
	struct inspection data;
	char path[PATH_MAX];
	struct vm_need need = image->need;
	/* The first bytes of a raw disk are the guest's, and must never be taken for a header. */
	bool undeclared = is(image->format, ""), qcow2 = undeclared || is(image->format, "qcow2");
	if (!add_path(r, need, qcow2, out) || !may_have_backing(image->format))
		return false;
	if (out->format == QCOW2_READ) {
		if (out->header.data_file[0] != '\0' &&
		    locate(r, need, out->header.data_file, path))
			add_path(r,
			         (struct vm_need){NEED_DISK, need.flags | NEED_BACKING, need.label,
			                          path},
			         false, &data);
		return !image->backing_listed && out->header.backing_file[0] != '\0';
	}
	bool is_raw = undeclared && out->error == 0 && out->format == QCOW2_OTHER_FORMAT;
	bool dispensable =
	    out->error == ENOENT && ((need.flags | r->when) & (NEED_OPTIONAL | NEED_HISTORY));
	if (!image->backing_listed && !is_raw && !dispensable)
		add_unknown(r, need, "cannot follow the backing chain of",
		            out->error != 0 ? strerror(out->error)
		                            : "it has no valid qcow2 header");
	return false;
}

static void add_chain(struct resolver *r, struct written_need image)
{
	struct inspection found;
	char paths[2][PATH_MAX], format[sizeof found.header.backing_format];
	for (int depth = 0; depth < CHAIN_MAX; depth++) {
		if (!add_image(r, &image, &found) ||
		    !locate(r, image.need, found.header.backing_file, paths[depth % 2]))
			return;
		say(format, sizeof format, "%s", found.header.backing_format);
		image.format = format;
		image.need.source = paths[depth % 2];
		image.need.flags |= NEED_BACKING | NEED_READONLY;
	}
	add_unknown(r, image.need, "cannot follow the backing chain of",
	            "it is too long or has a loop");
}

static void add_remote(struct resolver *r, const struct written_need *image)
{
	add(r, image->need, NEED_REMOTE_DISK, image->need.source);
	if (may_have_backing(image->format) && !image->backing_listed)
		add_unknown(r, image->need, "cannot follow the backing chain of",
		            "its definition has no <backingStore>");
}

/* ---- pools ---- */

struct pool {
	char type[32], path[XML_VALUE_MAX + 1], name[XML_VALUE_MAX + 1];
};

static void on_pool(void *context, const char *path, const char *attribute, const char *value)
{
	struct pool *pool = context;
	if (value == NULL)
		return;
	if (is(path, "pool") && attribute != NULL && is(attribute, "type"))
		say(pool->type, sizeof pool->type, "%s", value);
	else if (is(path, "pool/target/path"))
		say(pool->path, sizeof pool->path, "%s", value);
	else if (is(path, "pool/source/name"))
		say(pool->name, sizeof pool->name, "%s", value);
}

/* The pool's definition is preferred, because it also answers while the pool is inactive. */
static void locate_in_pool(virStoragePoolPtr handle, const char *name, char out[PATH_MAX])
{
	struct pool pool = {0};
	char *xml = virStoragePoolGetXMLDesc(handle, 0);
	if (xml != NULL)
		xml_walk(text_bytes(xml), on_pool, &pool, NULL);
	free(xml);
	if (is(pool.type, "dir") || is(pool.type, "fs") || is(pool.type, "netfs") ||
	    is(pool.type, "logical")) {
		say(out, PATH_MAX, "%s/%s", pool.path, name);
	} else if (is(pool.type, "rbd")) {
		say(out, PATH_MAX, "rbd:%s/%s", pool.name, name);
	} else {
		virStorageVolPtr volume = virStorageVolLookupByName(handle, name);
		char *path = volume == NULL ? NULL : virStorageVolGetPath(volume);
		say(out, PATH_MAX, "%s", path == NULL ? "" : path);
		free(path);
		if (volume != NULL)
			virStorageVolFree(volume);
	}
}

static void add_pool_volume(struct resolver *r, const struct written_need *written)
{
	char name[XML_VALUE_MAX + 1], path[PATH_MAX] = "";
	struct written_need image = *written;
	size_t size = strcspn(written->need.source, "/");
	say(name, sizeof name, "%.*s", (int)size, written->need.source);
	virStoragePoolPtr pool = virStoragePoolLookupByName(r->libvirt, name);
	if (pool != NULL) {
		locate_in_pool(pool, written->need.source + size + 1, path);
		virStoragePoolFree(pool);
	}
	add(r, written->need, NEED_POOL_VOLUME, written->need.source);
	image.need.kind = NEED_DISK;
	image.need.source = path;
	if (path[0] == '/')
		add_chain(r, image);
	else if (path[0] != '\0')
		add_remote(r, &image);
	else
		add_unknown(r, written->need, "cannot locate the pool volume",
		            "libvirt does not have it");
}

/* ---- definitions ---- */

static void resolve(void *context, const struct written_need *written)
{
	struct resolver *r = context;
	if (written->need.kind == NEED_POOL_VOLUME)
		add_pool_volume(r, written);
	else if (written->need.kind == NEED_REMOTE_DISK)
		add_remote(r, written);
	else if (vm_need_has_path(&written->need))
		add_chain(r, *written);
	else if (r->when == 0 || written->need.kind == NEED_UNKNOWN)
		add(r, written->need, written->need.kind, written->need.source);
}

void describe_definition(virConnectPtr libvirt, const char *xml, struct vm_needs *out)
{
	out->state = NEEDS_RESOLVED;
	out->size = 0;
	vm_needs_walk(text_bytes(xml), resolve,
	              &(struct resolver){.libvirt = libvirt, .needs = out});
}

/* ---- snapshots, checkpoints and saved memory ---- */

static void add_failure(struct resolver *r, const char *what)
{
	if (virGetLastErrorCode() != VIR_ERR_NO_SUPPORT)
		add_unknown(r, (struct vm_need){.label = "", .source = what}, "cannot read its",
		            virGetLastErrorMessage());
}

/* Going back to it needs the disks that the machine had then. Frees `xml`. */
static void add_earlier_definition(struct resolver *r, char *xml)
{
	struct resolver earlier = {.libvirt = r->libvirt, .needs = r->needs, .when = NEED_HISTORY};
	if (xml == NULL)
		add_failure(r, "earlier definition");
	else if (!r->history_only)
		vm_needs_walk(text_bytes(xml), resolve, &earlier);
	free(xml);
}

/* One name is enough, and with the list in order it is always the same one. */
static void add_snapshots(struct resolver *r, virDomainPtr domain)
{
	virDomainSnapshotPtr *list = NULL;
	int count = virDomainListAllSnapshots(domain, &list, VIR_DOMAIN_SNAPSHOT_LIST_TOPOLOGICAL);
	if (count < 0)
		add_failure(r, "snapshots");
	for (int i = 0; i < count; i++) {
		if (i == 0)
			add(r, (struct vm_need){.label = ""}, NEED_SNAPSHOT,
			    virDomainSnapshotGetName(list[i]));
		add_earlier_definition(r, virDomainSnapshotGetXMLDesc(list[i], 0));
		virDomainSnapshotFree(list[i]);
	}
	free(list);
}

static void add_checkpoints(struct resolver *r, virDomainPtr domain)
{
	virDomainCheckpointPtr *list = NULL;
	int count =
	    virDomainListAllCheckpoints(domain, &list, VIR_DOMAIN_CHECKPOINT_LIST_TOPOLOGICAL);
	if (count < 0)
		add_failure(r, "checkpoints");
	for (int i = 0; i < count; i++) {
		if (i == 0)
			add(r, (struct vm_need){.label = ""}, NEED_CHECKPOINT,
			    virDomainCheckpointGetName(list[i]));
		virDomainCheckpointFree(list[i]);
	}
	free(list);
}

/* `kinds` says which parts of ANY_HISTORY to ask for. */
static void add_history(struct resolver *r, virDomainPtr domain, unsigned kinds)
{
	int saved = kinds & VIR_CONNECT_LIST_DOMAINS_MANAGEDSAVE
	                ? virDomainHasManagedSaveImage(domain, 0)
	                : 0;
	if (saved < 0)
		add_failure(r, "saved memory");
	if (saved > 0) {
		add(r, (struct vm_need){.label = ""}, NEED_SAVED_MEMORY, "");
		add_earlier_definition(r, virDomainManagedSaveGetXMLDesc(domain, 0));
	}
	if (kinds & VIR_CONNECT_LIST_DOMAINS_HAS_CHECKPOINT)
		add_checkpoints(r, domain);
	if (kinds & VIR_CONNECT_LIST_DOMAINS_HAS_SNAPSHOT)
		add_snapshots(r, domain);
}

int refuse_history(virDomainPtr domain)
{
	struct vm_seen vm = {0};
	struct step_why why = {""};
	say(vm.name, sizeof vm.name, "%s", virDomainGetName(domain));
	add_history(&(struct resolver){.needs = &vm.needs, .history_only = true}, domain,
	            ANY_HISTORY);
	vm_object_to_history(&vm, &why);
	if (why.text[0] == '\0')
		return VIRT_DONE;
	fprintf(stderr, "%s\n", why.text + 1);
	return VIRT_REFUSED;
}

/* ---- domains ---- */

static bool describe(virDomainPtr domain, unsigned history, struct vm_seen *out)
{
	struct resolver r = {.libvirt = virDomainGetConnect(domain), .needs = &out->needs};
	char *now = virDomainGetXMLDesc(domain, 0);
	char *next =
	    now != NULL && domain_see_xml(domain, now, out) ? virt_whole_xml(domain) : NULL;
	bool described = next != NULL;
	if (described) {
		out->digest = vm_digest(text_bytes(next));
		describe_definition(r.libvirt, next, &out->needs);
		add_history(&r, domain, history);
		r.when = NEED_LIVE;
		if (!is(now, next))
			vm_needs_walk(text_bytes(now), resolve, &r);
	}
	free(now);
	free(next);
	return described;
}

bool describe_domain(virDomainPtr domain, struct vm_seen *out)
{
	return describe(domain, ANY_HISTORY, out);
}

int describe_all(virConnectPtr libvirt, domain_described *each, void *context)
{
	struct vm_seen vm;
	virDomainPtr *list = NULL;
	unsigned history = 0;
	/* Most hosts have none of it, which saves three calls for each machine. */
	for (unsigned kind = 1; kind <= ANY_HISTORY; kind <<= 1) {
		if ((kind & ANY_HISTORY) && virConnectListAllDomains(libvirt, NULL, kind) != 0)
			history |= kind;
	}
	int count = virConnectListAllDomains(libvirt, &list, 0);
	if (count < 0)
		return virt_failed();
	for (int i = 0; i < count; i++) {
		bool described = describe(list[i], history, &vm);
		if (described || virGetLastErrorCode() != VIR_ERR_NO_DOMAIN)
			each(context, virDomainGetName(list[i]), described ? &vm : NULL);
		virDomainFree(list[i]);
	}
	free(list);
	/* Otherwise the machines would count as unreadable, and replace the host's last report. */
	if (virConnectIsAlive(libvirt) != 1)
		return virt_fail(VIRT_AWAY, "libvirt has closed the connection");
	return VIRT_DONE;
}
