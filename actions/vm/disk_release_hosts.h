/* disk_release_hosts.h: the part of disks_may_go that looks for users among one host's guests. */
#ifndef ESSAIM_DISK_RELEASE_HOSTS_H
#define ESSAIM_DISK_RELEASE_HOSTS_H

#include "actions/storage/disk_release.h"

enum reach { REACH_NONE, REACH_POSSIBLE, REACH_CERTAIN };

/* The search on one host. */
struct host_check {
	const struct plan_context *context;
	const struct disk_release *release;
	struct step_why *why;
	struct engine_member host;
	enum reach reach[DISKS_MAX];
};

/* Fills `reach`. The result is that of disks_may_go. */
int host_releases_disks(struct host_check *s);
/* Do both hosts show that `their_path` on this host is not `path` on the disks' own host? */
bool host_has_another_disk(const struct host_check *s, const char *path, const char *their_path);

#endif
