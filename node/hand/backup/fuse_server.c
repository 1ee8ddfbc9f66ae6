#include "node/hand/backup/fuse_server.h"

#include "node/hand/backup/backup.h"

void fuse_serve(int fuse, const struct fuse_lowlevel_ops *operations)
{
	char program[] = "essaim", *words[] = {program, NULL}, mounted[32];
	struct fuse_args arguments = FUSE_ARGS_INIT(1, words);
	say(mounted, sizeof mounted, "/dev/fd/%d", fuse);
	struct fuse_session *session =
	    fuse_session_new(&arguments, operations, sizeof *operations, NULL);
	if (session == NULL || fuse_session_mount(session, mounted) != 0)
		fail("cannot start a FUSE file system");
	fuse_session_loop(session);
	fuse_session_destroy(session);
	fuse_opt_free_args(&arguments);
}

void fuse_reply_found(fuse_req_t request, struct stat status)
{
	fuse_reply_entry(request, &(struct fuse_entry_param){.ino = status.st_ino,
	                                                     .attr = status,
	                                                     .attr_timeout = FUSE_CACHE_S,
	                                                     .entry_timeout = FUSE_CACHE_S});
}
