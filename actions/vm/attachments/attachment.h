/*
 * attachment.h: a folder or device of the host that `vm attach` has given to a guest.
 *
 * The definition has libvirt's usual <filesystem> or <hostdev> element. An alias marks it as ours,
 * and holds the identity that the host found when it was attached. Elements without that alias are
 * left alone.
 */
#ifndef ESSAIM_ATTACHMENT_H
#define ESSAIM_ATTACHMENT_H

#include <jansson.h>

#include "proto/records/vm.h"

#define ATTACHMENTS_LEVEL 7
#define ATTACHMENTS_MAX 16
#define ATTACHMENT_PATH_MAX 200 /* All of a guest's must fit its list of needs. */
#define ATTACHMENT_VALUE_SIZE (2 * ATTACHMENT_PATH_MAX + 8)
#define ATTACHMENT_XML_SIZE 2560
#define FOLDER_LABEL "filesystem" /* of a folder's struct vm_need */
#define FOLDER_FIRST_ID 100000U   /* the host's ID of root in a container with folders */

enum attachment_kind { ATTACH_MOUNT, ATTACH_DEVICE, ATTACH_PCI, ATTACH_USB, ATTACHMENT_KINDS };

struct attachment {
	enum attachment_kind kind;
	char source[ATTACHMENT_PATH_MAX + 1]; /* a path, 0000:01:00.0 or 046d:c52b */
	char target[ATTACHMENT_PATH_MAX + 1]; /* of a mount */
	bool readonly;
	uint64_t identity; /* 0: it is not compared */
};

struct attachments {
	uint32_t count;
	struct attachment list[ATTACHMENTS_MAX];
};

/* ---- attachment.c ---- */

/* The name of its option. */
const char *attachment_kind_name(enum attachment_kind kind);
/* Reads the value of that option. Returns NULL, or what is wrong. */
const char *attachment_parse(const char *kind, const char *value, struct attachment *out);
const char *attachment_value(const struct attachment *a, char out[ATTACHMENT_VALUE_SIZE]);
#define ATTACHMENT_VALUE(a) attachment_value(a, (char[ATTACHMENT_VALUE_SIZE]){0})

/* It is unique in a guest, and `vm detach` takes it. */
static inline const char *attachment_id(const struct attachment *a)
{
	return a->kind == ATTACH_MOUNT ? a->target : a->source;
}

static inline bool attachment_is_for_container(const struct attachment *a)
{
	return a->kind == ATTACH_MOUNT || a->kind == ATTACH_DEVICE;
}

/* NULL: none has that ID. */
const struct attachment *attachments_find(const struct attachments *all, const char *id);
/* The same for any spelling of the ID, or for the host's path of only one folder. */
const struct attachment *attachments_match(const struct attachments *all, const char *typed);
bool attachments_have(const struct attachments *all, const struct attachment *wanted);
/* It replaces one with the same ID. False: the list is full. */
bool attachments_put(struct attachments *all, const struct attachment *a);
void attachments_remove(struct attachments *all, const char *id);

/* {"kind", "value", "id", "identity"} */
json_t *attachment_json(const struct attachment *a);
bool attachment_from_json(const json_t *object, struct attachment *out);
bool attachment_decode(const char *json, struct attachment *out);
/* Adds "host_devices" to the hardware of `vm show`, and the differences to its "pending". */
void attachments_describe(const struct attachments *next, const struct attachments *running,
                          json_t *hardware);

/* Reads up to 16 digits, with or without 0x. `*out_end` is `text` if there are none. */
uint64_t hex_prefix(const char *text, const char **out_end);
/* Is `path` that folder, or inside it? */
bool path_is_within(const char *path, const char *folder);

/* ---- attachment_xml.c ---- */

void attachment_xml(const struct attachment *a, char out[ATTACHMENT_XML_SIZE]);
/* False: the XML or one of them is malformed, or there are too many. */
bool attachments_read(struct bytes xml, struct attachments *out);
/* The definition with these in place of its own. Returns its size, or 0 if it does not fit. */
size_t attachments_replace(struct bytes xml, const struct attachments *all, char *out, size_t room);

#endif
