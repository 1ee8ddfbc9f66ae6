/*
 * fuse_server.h: serves a FUSE file system that essaim-restic has mounted.
 */
#ifndef ESSAIM_BACKUP_FUSE_SERVER_H
#define ESSAIM_BACKUP_FUSE_SERVER_H

#define FUSE_USE_VERSION 31
#include <fuse3/fuse_lowlevel.h>

#define FUSE_CACHE_S 3600.0 /* No file changes behind the kernel's back. */

/* Takes `fuse`. It returns when the launcher's mount namespace ends. */
void fuse_serve(int fuse, const struct fuse_lowlevel_ops *operations);
void fuse_reply_found(fuse_req_t request, struct stat status);

#endif
