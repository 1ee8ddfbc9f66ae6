/*
 * web_requests.c: `web`. essaim-web keeps one request open, which states its address and its
 * certificate's fingerprint.
 */
#include <stdio.h>
#include <string.h>

#include "node/access/access.h"
#include "node/access/requests.h"
#include "node/body_clock.h"
#include "node/commands/json.h"
#include "node/web/announcement.h"
#include "proto/crypto/seal.h"
#include "proto/text/text.h"
#include "proto/text/value.h"

void verb_web_announce(struct client *client, const json_t *args)
{
	if (client->role == ACCESS_ADMIN || (!client->remote && client->role == ACCESS_UNSET))
		client->kept = json_pack("{s:O}", "web", args);
	else
		client_refuse(
		    client, ERROR_PERMISSION_DENIED, NULL, "the announcement was refused",
		    "only the account essaim-web and administrators may serve the web interface");
}

/* A server that listens on all addresses is named by the node's own, which needs no DNS. */
static json_t *base_url(const struct client *client, const json_t *web)
{
	char address[ADDRESS_TEXT_SIZE] = "localhost:";
	struct member_view self;
	struct now now;
	body_clock_read(&now);
	if (json_text(web, "host")[0] != '\0')
		return json_sprintf("https://%s:%lld/", json_text(web, "host"),
		                    json_number(web, "port"));
	if (gossip_member(client->body->gossip, &now, node_key_id(&client->body->keys.public_key),
	                  &self))
		address_format(&self.address, address);
	return json_sprintf("https://%.*s:%lld/", (int)(strrchr(address, ':') - address), address,
	                    web != NULL ? json_number(web, "port") : WEB_PORT);
}

/* NULL if the server is of a release that does not announce the dates. */
static json_t *certificate_json(const json_t *web)
{
	static const char *const states[] = {[CERTIFICATE_VALID] = "valid",
	                                     [CERTIFICATE_EXPIRING] = "expiring",
	                                     [CERTIFICATE_EXPIRED] = "expired",
	                                     [CERTIFICATE_NOT_YET_VALID] = "not yet valid"};
	struct patient_certificate certificate = announced_certificate(web);
	char expires[WALL_TEXT_SIZE];
	struct now now;
	if (!certificate.known)
		return NULL;
	body_clock_read(&now);
	wall_format(certificate.until_wall, expires);
	return json_pack("{s:s, s:s, s:O*}", "state",
	                 states[doctor_certificate_state(&certificate, now.wall)], "expires",
	                 expires, "reload_error", json_member(web, "reload_error"));
}

static json_t *web_json(const struct client *client)
{
	const json_t *web = web_announcement(client->control);
	return json_pack("{s:b, s:o, s:O?, s:o*}", "running", web != NULL, "url",
	                 base_url(client, web), "fingerprint", json_member(web, "fingerprint"),
	                 "certificate", certificate_json(web));
}

void verb_web_show(struct client *client, const json_t *args)
{
	client_done(client, web_json(client));
}

/* A remote caller's link stays tied to its account, so it does not outlast a revocation. */
void verb_web_login(struct client *client, const json_t *args)
{
	char secret[SECRET_TEXT_SIZE], who[WHO_MAX_SIZE + 1];
	struct error error;
	uint32_t position = 0;
	struct caller caller = client->caller;
	if (choice_parse("viewer|operator|admin", json_text(args, "role"), &position, &error) < 0) {
		client_usage(client, &error);
		return;
	}
	caller.role = (enum access_role)(ACCESS_VIEWER + position);
	client_who(client, who);
	if (!client->remote)
		snprintf(caller.who, sizeof caller.who, "link of %.23s", who);
	access_open(client->control->access, SESSION_LINK, &caller, secret);
	json_t *result = web_json(client);
	json_object_set_new(result, "url",
	                    json_sprintf("%s#login=%s", json_text(result, "url"), secret));
	bytes_wipe(secret, sizeof secret);
	client_done(client, result);
}
