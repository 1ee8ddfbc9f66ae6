#include "node/events/history.h"

#include <stdlib.h>
#include <string.h>

static void drop_oldest(struct history *history)
{
	struct history_record *record = &history->ring[history->first++ % HISTORY_RECORDS];
	history->bytes -= record->text != NULL ? strlen(record->text) : 0;
	history->lost_position = record->position;
	free(record->text);
	record->text = NULL;
}

void history_clear(struct history *history)
{
	while (history->first < history->end)
		drop_oldest(history);
}

void history_add(struct history *history, uint64_t position, const json_t *record)
{
	char *text = json_dumps(record, JSON_COMPACT);
	if (history->end - history->first == HISTORY_RECORDS)
		drop_oldest(history);
	history->ring[history->end++ % HISTORY_RECORDS] = (struct history_record){text, position};
	if (text == NULL)
		history_clear(history);
	else
		history->bytes += strlen(text);
	while (history->bytes > HISTORY_BYTES)
		drop_oldest(history);
}
