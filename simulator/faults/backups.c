#include "simulator/faults/backups.h"

#include <stdlib.h>
#include <string.h>

#include "proto/text/text.h"
#include "simulator/world/world.h"

static void add_row(struct backups *b, enum restore_table table, const struct kv_view *row)
{
	uint8_t *block = malloc(row->key.size + row->value.size);
	struct input *rows = realloc(b->rows, (b->count + 1) * sizeof *rows);
	assert(block != NULL && rows != NULL);
	memcpy(block, row->key.data, row->key.size);
	if (row->value.size > 0)
		memcpy(block + row->key.size, row->value.data, row->value.size);
	b->rows = rows;
	b->rows[b->count++] =
	    (struct input){.kind = INPUT_RESTORE,
	                   .restore = {.step = RESTORE_ROW,
	                               .table = table,
	                               .key = {block, row->key.size},
	                               .value = {block + row->key.size, row->value.size},
	                               .version = row->version,
	                               .changed_wall = row->changed_wall}};
}

static void take_backup(struct world *w, const struct machine *m)
{
	struct backups *b = &w->backups;
	struct status_view status;
	struct setting_view setting;
	struct kv_view row;
	operators_status(w, m, &status);
	if (b->head.kind == INPUT_RESTORE || status.applied == 0)
		return;
	b->head = (struct input){.kind = INPUT_RESTORE,
	                         .restore = {.step = RESTORE_BEGIN,
	                                     .who = text_bytes("root"),
	                                     .cluster = status.cluster,
	                                     .generation = status.generation,
	                                     .index = status.applied}};
	for (uint32_t cursor = 0; gossip_kv_at(m->core, &cursor, &row);)
		add_row(b, RESTORE_KV, &row);
	for (uint32_t i = 0; gossip_setting_at(m->core, i, &setting); i++) {
		if (setting.set)
			add_row(b, RESTORE_SETTING,
			        &(struct kv_view){.key = text_bytes(setting.name),
			                          .value = setting.value});
	}
}

static void reset_all(struct world *w, struct machine *restorer)
{
	struct backups *b = &w->backups;
	b->restorer = restorer;
	w->copies.rollbacks++;
	w->faults.changed_at = w->now;
	observe_disturbed(w);
	for (uint32_t i = 0; i < w->count; i++) {
		operators_reinstall(w, &w->machines[i]);
		w->machines[i].outcome_known = false; /* Otherwise its first join counts as done. */
	}
	b->head.restore.name = b->restorer->called;
	for (uint32_t i = 0; i < w->count; i++)
		machine_start(w, &w->machines[i]);
}

void backups_fault(struct world *w, struct fault *f, bool begins)
{
	struct backups *b = &w->backups;
	struct status_view status;
	if (begins && operators_status(w, &w->machines[f->node], &status))
		take_backup(w, &w->machines[f->node]);
	if (begins || b->head.kind != INPUT_RESTORE || b->restorer != NULL ||
	    w->count > ERRANDS_MAX)
		return;
	reset_all(w, &w->machines[f->group % w->count]);
	restores_look_later(w);
}

void backups_restore_from(struct world *w, const struct machine *source)
{
	if (w->backups.restorer != NULL || w->count > ERRANDS_MAX)
		return;
	take_backup(w, source);
	reset_all(w, &w->machines[0]);
}

static void restore(struct world *w, struct machine *m)
{
	const struct backups *b = &w->backups;
	const struct input end = {.kind = INPUT_RESTORE, .restore.step = RESTORE_END};
	for (uint32_t i = 0; i < b->count + 2 && m->state == MACHINE_UP; i++)
		machine_input(w, m, i == 0 ? &b->head : i <= b->count ? &b->rows[i - 1] : &end);
}

void backups_due(struct world *w)
{
	struct backups *b = &w->backups;
	struct machine *m = b->restorer;
	struct status_view status;
	if (m->state == MACHINE_DEAD && m->ended == STANDING_STOPPED && !b->restored)
		machine_start(w, m);
	if (b->restored || m->state != MACHINE_UP)
		return;
	b->restored = operators_status(w, m, &status);
	if (status.standing == STANDING_BLANK) {
		machine_input(
		    w, m, &(struct input){.kind = INPUT_RESTORE, .restore.step = RESTORE_ABANDON});
		restore(w, m);
	}
	for (uint32_t i = 0; b->restored && i < w->count; i++) {
		if (i != m->index)
			people_join(w, &w->machines[i], false);
	}
}

void backups_finish(struct backups *b)
{
	for (uint32_t i = 0; i < b->count; i++)
		free((void *)b->rows[i].restore.key.data);
	free(b->rows);
}
