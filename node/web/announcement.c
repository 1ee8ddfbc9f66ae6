#include "node/web/announcement.h"

#include "node/commands/json.h"
#include "node/control/control_client.h"

const json_t *web_announcement(const struct control *control)
{
	const struct client *client;
	if (control == NULL)
		return NULL;
	TAILQ_FOREACH_REVERSE(client, &control->clients, client_list, link)
	{
		if (client->state == CLIENT_RUNNING && json_member(client->kept, "web") != NULL)
			return json_member(client->kept, "web");
	}
	return NULL;
}

/* A certificate can last until the year 9999, which an instant cannot hold. */
static instant instant_of(json_int_t seconds)
{
	const json_int_t last = INT64_MAX / SECOND;
	return seconds < 0 ? 0 : (seconds < last ? seconds : last) * SECOND;
}

struct patient_certificate announced_certificate(const json_t *announcement)
{
	return (struct patient_certificate){
	    .known = json_member(announcement, "valid_until") != NULL,
	    .from_wall = instant_of(json_number(announcement, "valid_from")),
	    .until_wall = instant_of(json_number(announcement, "valid_until")),
	    .reload_failed = json_member(announcement, "reload_error") != NULL};
}
