#include "node/upkeep/vm_boot.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/body_clock.h"
#include "node/journal.h"
#include "node/rounds.h"
#include "node/runner/engine_body.h"
#include "node/upkeep/vm_ask.h"
#include "node/upkeep/vm_guard.h"

#define BEAT 1000 /* ms */

struct vm_boot {
	struct body *body;
	char path[512], id[BOOT_ID_SIZE]; /* id: of this boot */
	bool pending;
};

static bool read_line(const char *path, char *out, size_t size)
{
	FILE *in = fopen(path, "re");
	bool good = in != NULL && fgets(out, (int)size, in) != NULL;
	if (in != NULL)
		fclose(in);
	if (good)
		out[strcspn(out, "\n")] = '\0';
	return good;
}

bool boot_id(char out[BOOT_ID_SIZE])
{
	return read_line("/proc/sys/kernel/random/boot_id", out, BOOT_ID_SIZE);
}

/* This boot is dealt with: a daemon that starts anew finds nothing to do. */
static uint32_t finish(struct vm_boot *b)
{
	FILE *out = fopen(b->path, "we");
	bool good = out != NULL && fprintf(out, "%s\n", b->id) > 0;
	if (out != NULL)
		good = fclose(out) == 0 && good;
	if (!good)
		journal_say(LEVEL_warning, "'%s' cannot be written: after its next start this daemon may start virtual machines again", b->path);
	return 0;
}

static uint32_t look(void *context)
{
	struct vm_boot *b = context;
	struct ha *ha = vm_guard_ha(b->body->vm_guard);
	struct now now;
	body_clock_read(&now);
	enum ha_boot_state state = ha_boot_step(ha, engine_body_view(b->body->engine, &now), &now);
	vm_ask_ha(b->body, ha);
	if (state == HA_BOOT_GAVE_UP)
		journal_say(LEVEL_warning, "not all autostart virtual machines could be started: see 'essaim audit'");
	return state == HA_BOOT_STARTING ? BEAT : finish(b);
}

const char *vm_boot_pending(const struct vm_boot *b)
{
	return b != NULL && b->pending ? b->id : NULL;
}

struct vm_boot *vm_boot_create(struct body *body)
{
	struct vm_boot *b = calloc(1, sizeof *b);
	char before[64] = "";
	if (b == NULL)
		return NULL;
	b->body = body;
	snprintf(b->path, sizeof b->path, "%s/vm.boot", body->config.data);
	bool known = boot_id(b->id);
	read_line(b->path, before, sizeof before);
	b->pending = known && strcmp(before, b->id) != 0 && body->config.observe != OBSERVE_NO;
	if (!b->pending || rounds_join(body->rounds, BEAT, look, b))
		return b;
	vm_boot_destroy(b);
	return NULL;
}

void vm_boot_destroy(struct vm_boot *b)
{
	free(b);
}
