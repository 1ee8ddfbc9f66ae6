/*
 * ceph.h: how an image of a Ceph pool is named, and how a guest's definition refers to it.
 *
 * Its source is "rbd:POOL/IMAGE". A <disk> belongs to a storage if it authenticates with that
 * storage's libvirt secret. Any other one is a network disk that essaim does not own.
 */
#ifndef ESSAIM_CEPH_H
#define ESSAIM_CEPH_H

#include <jansson.h>

#include "proto/records/storage.h"

#define CEPH_PREFIX "rbd:"
#define CEPH_SECRET_PREFIX "essaim-"       /* and the pool: the usage name of its secret */
#define CEPH_FOLDER "/var/lib/essaim-ceph" /* Each host has a file POOL with the access. */
#define CEPH_TAG_ARGUMENT "tag:"           /* and SOURCE=TAG, for the helpers of guests */
#define CEPH_MONITORS_MAX 9
#define CEPH_SOURCE_XML_SIZE 1536

struct ceph_image {
	char pool[VOLUME_NAME_MAX + 1], name[VOLUME_NAME_MAX + 1];
};

struct ceph_monitor {
	char host[CEPH_MONITORS_SIZE]; /* without brackets */
	unsigned port;                 /* 0: Ceph's default ones */
};

bool source_is_ceph(const char *source);
/* False: it is not such a source. The name of "rbd:POOL" is empty. */
bool ceph_image_parse(const char *source, struct ceph_image *out);
/* Whether a <source> with this name, "POOL/IMAGE", and this secret belongs to a storage. */
bool ceph_disk_is_ours(const char *name, const char *secret_usage);

/* Reads HOST, HOST:PORT, IPV6 or [IPV6]:PORT, and advances. False: the end, or it is malformed. */
bool ceph_monitor_next(const char **list, struct ceph_monitor *out);
/* Accepts commas, semicolons and blanks between monitors, and writes commas. */
bool ceph_monitors_parse(const char *text, char out[CEPH_MONITORS_SIZE]);
/* Whether both lists name one monitor. Malformed entries are skipped, and no name is resolved. */
bool ceph_monitors_overlap(const char *first, const char *second);

#define CEPH_ERRORS_SIZE 4096

/* Leaves out the records that Ceph's library logs to stderr, even in the middle of a line. */
void ceph_without_log(const char *text, char out[CEPH_ERRORS_SIZE]);
/*
 * The errno for what one of Ceph's programs wrote to stderr, and its exit code. ENOENT: the pool
 * has answered, and lacks the image or object. ENXIO: there is no such pool.
 */
int ceph_error_read(const char *text, int code);
/* For the start of what `rados getomapval` wrote to stdout before it failed. */
bool ceph_reports_missing_key(const char *output);

/* With the key. */
json_t *ceph_access_json(const struct ceph_access *access);
bool ceph_access_read(const json_t *object, struct ceph_access *out);
/* The whole <source> element. False: the source is malformed. */
bool ceph_source_xml(const char *source, const struct ceph_access *access,
                     char out[CEPH_SOURCE_XML_SIZE]);

#endif
