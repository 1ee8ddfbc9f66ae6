#include "actions/vm/given_volumes.h"

#include <errno.h>
#include <string.h>

#include "actions/storage/disk_kept.h"
#include "actions/storage/storage_rows.h"
#include "proto/text/text.h"

int given_volume_check(const struct plan_context *context, const struct volume_place *place,
                       struct step_why *why)
{
	int status = kept_volume_refuse(context->view, &place->volume, why);
	return status < 0 ? status : volume_unused(context, place, why);
}

void given_volume_note(const struct volume_row *volume, char value[GIVEN_VOLUMES_SIZE])
{
	uint64_t hash = text_hash(volume->name, text_hash(volume->storage, volume->operation));
	size_t used = strlen(value);
	say(value + used, GIVEN_VOLUMES_SIZE - used, "%08x", (unsigned)(hash ^ hash >> 32));
}

static bool find(const struct engine_view *view, const char *digits, struct volume_place *place)
{
	char noted[GIVEN_VOLUMES_SIZE];
	for (uint32_t cursor = 0; volume_next(view, &cursor, &place->volume);) {
		noted[0] = '\0';
		given_volume_note(&place->volume, noted);
		if (strncmp(noted, digits, GIVEN_VOLUME_DIGITS) == 0 &&
		    (place->volume.node == 0 ||
		     view_known_as(view, place->volume.node) == place->node.id))
			return storage_find(view, place->volume.storage, &place->storage, NULL);
	}
	return false;
}

int given_volumes_plan(const struct plan_context *context, const struct engine_member *host,
                       struct operation_plan *out, struct step_why *why)
{
	const char *value = arguments_get(context->arguments, GIVEN_VOLUMES);
	for (size_t at = 0; value != NULL && at < strlen(value); at += GIVEN_VOLUME_DIGITS) {
		struct volume_place place = {.node = *host};
		struct step_why reason;
		if (!find(context->view, value + at, &place)) {
			verdict_why(why, STEP_FAILED,
			            "one of its volumes was removed or renamed meanwhile: essaim "
			            "volume list");
			return -ENOENT;
		}
		int status = given_volume_check(context, &place, &reason);
		if (status < 0) {
			verdict_why(why, STEP_FAILED, "%s/%s: %s", place.storage.name,
			            place.volume.name, reason.text);
			return status;
		}
		if (!volume_lock(&place, place.volume.name, out)) {
			verdict_why(why, STEP_FAILED,
			            "the names of its volumes are too long: add some of them later "
			            "with essaim vm attach");
			return -ENAMETOOLONG;
		}
	}
	return 0;
}
