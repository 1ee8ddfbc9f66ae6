/*
 * A repository's record reads back unchanged, and any legal --keep keeps the newest backup.
 */
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>
#include <string.h>

#include "actions/backup/repository.h"
#include "actions/backup/retention.h"

static bool are_equal(const struct repository *a, const struct repository *b)
{
	return strcmp(a->name, b->name) == 0 && strcmp(a->location, b->location) == 0 &&
	       strcmp(a->password, b->password) == 0 && strcmp(a->s3_key, b->s3_key) == 0 &&
	       strcmp(a->s3_password, b->s3_password) == 0 && a->damaged == b->damaged;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct repository first = {0}, second = {0};
	struct retention retention;
	char *text = strndup(size > 0 ? (const char *)data : "", size);
	if (retention_parse(text, &retention) &&
	    !retention_keeps(&retention, (struct backup_date){2027, 0, 0}))
		abort();
	free(text);
	if (repository_decode((struct bytes){data, size}, &first) != NULL)
		return 0;
	json_t *record = repository_json(&first);
	if (repository_read(record, &second) != NULL || !are_equal(&first, &second))
		abort();
	json_decref(record);
	return 0;
}
