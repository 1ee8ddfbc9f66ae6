/*
 * stream_request.h: a packet of JSON with descriptors for stdin, stdout and stderr. The answer is
 * an exit code, as an int. essaim-backup sends these to essaim-restic and to the daemon, which may
 * be of the previous release.
 */
#ifndef ESSAIM_STREAM_REQUEST_H
#define ESSAIM_STREAM_REQUEST_H

#include <jansson.h>

#define REQUEST_STREAMS 3

bool stream_request_send(int peer, const json_t *request, const int streams[REQUEST_STREAMS]);
/* False: the peer has ended. The caller closes the streams and frees *out, which may be NULL. */
bool stream_request_receive(int peer, json_t **out, int streams[REQUEST_STREAMS]);
void stream_request_close(const int streams[REQUEST_STREAMS]);
void stream_request_answer(int peer, int code);

#endif
