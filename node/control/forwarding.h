/*
 * forwarding.h: how essaim-web passes its clients' requests to the daemon.
 *
 * A daemon that does not know these marks refuses the request. It could not check the credential,
 * and would otherwise grant the rights of the web server's Unix account.
 */
#ifndef ESSAIM_FORWARDING_H
#define ESSAIM_FORWARDING_H

#define WEB_PORT 7843
#define WEB_ACCOUNT "essaim-web"

/* HTTP: the path has this prefix. The credential is a bearer token, also for a session. */
#define FORWARDED_PREFIX "/forwarded"
#define FORWARDED_ADDRESS_HEADER "X-Forwarded-For"
#define FORWARDED_ADDRESS_SIZE 48
#define CREDENTIAL_SIZE 513

/* Frames: the verb has this prefix, and the request has "credential" beside "args". */
#define FORWARDED_VERB_PREFIX "forwarded "

/* This field of a result becomes a header, and then a cookie. */
#define SESSION_FIELD "session"
#define SESSION_HEADER "Essaim-Session"
#define SESSION_ENDED "ended"

/* If a request and its response have this header, a NUL byte follows the stream's last line. A
 * closed connection alone could also mean that the daemon has died. */
#define END_MARK_HEADER "Essaim-End-Mark"

#endif
