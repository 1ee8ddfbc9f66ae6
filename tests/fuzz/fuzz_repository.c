/*
 * A repository's record reads back unchanged, and any legal --keep keeps the newest backup.
 * Whatever restic lists, only backups of this cluster expire.
 */
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>
#include <string.h>

#include "actions/backup/expiry.h"
#include "actions/backup/repository.h"
#include "actions/backup/retention.h"

static bool are_equal(const struct repository *a, const struct repository *b)
{
	return strcmp(a->name, b->name) == 0 && strcmp(a->location, b->location) == 0 &&
	       strcmp(a->password, b->password) == 0 && strcmp(a->s3_key, b->s3_key) == 0 &&
	       strcmp(a->s3_password, b->s3_password) == 0 && a->damaged == b->damaged;
}

static bool same_day(int64_t time_ms, struct backup_date *out)
{
	*out = (struct backup_date){2027, 0, 0};
	return true;
}

static void list_snapshots(const char *text)
{
	struct expiry expiry = {.date_of = same_day};
	json_t *snapshots = json_loads(text, 0, NULL), *backup;
	json_t *backups = listing_backups(snapshots, (struct catalog_reader){"a", "v"});
	size_t i;
	retention_parse("1", &expiry.rules);
	expiry_mark(&expiry, backups, json_array_get(backups, 0));
	json_array_foreach(backups, i, backup)
	{
		if (json_object_get(backup, "expires") != NULL &&
		    (i == 0 || strcmp(backup_text(backup, "owner"), "a") != 0))
			abort();
	}
	json_decref(listing_strays(snapshots, backups));
	json_decref(expiry_snapshots(backups));
	json_decref(backups);
	json_decref(snapshots);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct repository first = {0}, second = {0};
	struct retention retention;
	char *text = strndup(size > 0 ? (const char *)data : "", size);
	if (retention_parse(text, &retention) &&
	    !retention_keeps(&retention, (struct backup_date){2027, 0, 0}))
		abort();
	list_snapshots(text);
	free(text);
	if (repository_decode((struct bytes){data, size}, &first) != NULL)
		return 0;
	json_t *record = repository_json(&first);
	if (repository_read(record, &second) != NULL || !are_equal(&first, &second))
		abort();
	json_decref(record);
	return 0;
}
