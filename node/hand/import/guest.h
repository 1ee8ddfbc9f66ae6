/*
 * guest.h: readers that turn another product's description of a guest into one JSON object. The
 * schema ImportedGuest in node/commands/results.yaml lists its fields. They do no I/O.
 *
 * Invariants
 *   1. A reader takes each setting that it understands. The rest is listed in "unused", by key
 *      only, because a value can be a password.
 *   2. Whatever the guest will see differently has a sentence in "changes".
 *   3. Whatever it will lack is in "losses", "data_left_out" or "host_devices".
 *   4. Paths are only recorded. locate.c decides which of them may be opened.
 */
#ifndef ESSAIM_IMPORT_GUEST_H
#define ESSAIM_IMPORT_GUEST_H

#include <jansson.h>

#include "node/commands/json.h"
#include "proto/words.h"

#define CONFIGURATION_MAX (1 << 20)
#define SETTINGS_MAX 4096
#define XML_DEPTH_MAX 32
#define MEMORY_MAX_MIB ((uint64_t)16 << 20)
#define VCPUS_MAX 1024
#define KEY_SIZE 96
#define COUNT_OF(list) (sizeof(list) / sizeof((list)[0]))
#define PRINTF(at) __attribute__((format(printf, at, (at) + 1)))

struct reader {
	json_t *guest;
	json_t *settings; /* not yet taken; the keys are in lower case */
	json_t *kept;     /* owns the strings that were handed out */
	size_t lxc_lines;
	char problem[512];
};

/* ---- guest.c ---- */

void reader_begin(struct reader *r);
/* Returns the guest, or NULL if there is a problem. */
json_t *reader_end(struct reader *r);
/* Only the first problem is kept. */
void reader_refuse(struct reader *r, const char *format, ...) PRINTF(2);
/* A copy that lives until reader_end. */
char *reader_copy(struct reader *r, const char *text, size_t size);
/* The values of a repeated key of LXC become lines. */
void setting_add(struct reader *r, const char *key, const char *value);
/* NULL: there is none. */
const char *setting_take(struct reader *r, const char *format, ...) PRINTF(2);
/* These take a setting by its key. */
uint64_t setting_number(struct reader *r, const char *key, uint64_t fallback, uint64_t max);
bool setting_flag(struct reader *r, const char *key, bool fallback);
/* Replaces "KEY: a,b=c" by the settings "KEY.FIRST" and "KEY.b". False: there is no KEY. */
bool setting_split(struct reader *r, const char *key, const char *first);

/* A NULL text sets nothing. */
void put_text(json_t *object, const char *key, const char *text);
void put_number(json_t *object, const char *key, uint64_t number);
void put_flag(json_t *object, const char *key, bool flag);
void guest_change(json_t *guest, const char *format, ...) PRINTF(2);
void guest_unused(json_t *guest, const char *format, ...) PRINTF(2);
/* Appends an object to that list, and returns it. */
json_t *guest_add(json_t *guest, const char *list, const char *device);
bool is_container(const json_t *guest);
void guest_put_uuid(struct reader *r, const char *field, const char *text);
/* Sets "id": "104.conf" and "vzdump-qemu-104-DATE.vma" belong to guest 104. */
void guest_put_number(struct reader *r, const char *file);
void card_put_mac(struct reader *r, json_t *card, const char *text);

/* These ignore the letter case. */
bool same_word(const char *a, const char *b);
bool begins_with(const char *text, const char *prefix);
bool ends_with(const char *text, const char *suffix);
/* The value that follows `word` in a list of pairs that ends with NULL, or NULL. */
const char *translate(const char *const *pairs, const char *word);
const char *base_name(const char *path);
/* Splits off the next line, without blanks around it. NULL at the end. */
char *next_line(char **text);

/* ---- configuration.c ---- */

/* Whether the start of a file is text in UTF-16 or in an encoding that extends ASCII. */
bool looks_like_text(struct bytes head);
/* Recognizes the encoding and the format. `file` gives a Proxmox guest its number. */
void read_configuration(struct reader *r, struct bytes contents, const char *file);
/* The checksums in the manifest of an OVF package, by file name. The caller owns the object. */
json_t *read_manifest_sums(struct reader *r, struct bytes contents);

/* ---- one file for each format; `text` is UTF-8, and is taken apart ---- */

void read_proxmox(struct reader *r, char *text, const char *file);
void read_proxmox_devices(struct reader *r);
void read_lxc(struct reader *r);
void read_openvz(struct reader *r, char *text, const char *file);
/* Makes "rootfs" the first disk, and returns it. */
json_t *container_add_root(json_t *guest);
void read_storages(struct reader *r, char *text);
void read_vmx(struct reader *r, char *text, const char *file);
void read_ovf(struct reader *r, const char *text);
void read_bare_image(struct reader *r, const char *file);

/* ---- labels.c, host_devices.c: they take what read_proxmox has left ---- */

/* Sets "tags", "order" and a container's "notes". */
void read_labels(struct reader *r);
/* Fills "host_devices". A mount point joins them only if the plan does not copy it. */
void read_host_devices(struct reader *r);
void host_mount_add(json_t *guest, const char *device, const char *source, const char *target,
                    bool read_only);
/* The definition, with "host_devices" if the guest "attaches" them. NULL: they do not fit. */
json_t *with_host_devices(const json_t *guest, const char *xml);

/* ---- verdict.c ---- */

enum import_verdict { COMPLETE, DEGRADED, CANNOT_WORK };

void guest_lose(json_t *guest, enum import_verdict verdict, const char *format, ...) PRINTF(3);
/* `list` is "data_left_out" or "not_in_backups". Returns the new item. */
json_t *guest_add_data(json_t *guest, const char *list, const char *device, const char *source);
/* Notes a loss, if the guest depends on that setting. */
void guest_weigh_unused(json_t *guest, const char *key, const char *value);
/* Sets "verdict". */
void guest_judge(json_t *guest);

/* ---- vmware.c: what VMX and OVF share ---- */

/* `controller` is VMware's name of a SCSI controller, or "ide", "sata" or "nvme". */
json_t *vmware_add_drive(struct reader *r, const char *device, bool cd, const char *controller,
                         uint64_t ide_unit);
void vmware_add_card(struct reader *r, const char *device, const char *model, const char *network,
                     const char *mac);
void vmware_finish(struct reader *r, const char *system);

/* ---- definition.c, report.c: the caller frees the text ---- */

/* Gives each drive its "target". A drive without a "path" gets one that the operation replaces. */
char *guest_definition(json_t *guest, const char *domain_type);
char *guest_report(const json_t *guest);

#endif
