/*
 * stream_source.h: opens the data that `essaim-copy feed` sends (actions/drbd/verb_volume_fill.c).
 *
 * For a download the daemon starts curl. For an upload a client waits in the request `volume feed`
 * with its file's stamp. It gets the answer {"offset": N}, and then writes the file from there to
 * the connection, which the helper has taken over. No data passes through the daemon.
 */
#ifndef ESSAIM_STREAM_SOURCE_H
#define ESSAIM_STREAM_SOURCE_H

#include <sys/types.h>

#include "actions/engine/verb.h"
#include "node/body.h"

/*
 * Sends the descriptors that the command needs, if any, to the socket `helper`. *out_curl is a
 * process for curl_stop, or 0. False: `why` says why there is no data now.
 */
bool stream_source_open(struct body *body, const struct command_line *command, int helper,
                        pid_t *out_curl, struct step_why *why);

#endif
