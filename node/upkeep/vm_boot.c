#include "node/upkeep/vm_boot.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/body_clock.h"
#include "proto/codec_registry.h"
#include "node/journal.h"
#include "node/rounds.h"
#include "node/upkeep/vm_ask.h"
#include "actions/vm/vm_since_boot.h"
#include "node/observe/vms_own.h"

#define AGAIN 5         /* s, until one that is still off is asked for again */
#define TURN 60         /* s, until those of the next order do not wait any longer */
#define BEAT 1000 /* ms */
#define ROUNDS_MAX 600  /* s: then it is left to people */

struct vm_boot {
	struct body *body;
	char path[512], id[BOOT_ID_SIZE]; /* id: of this boot */
	char who[OPERATION_WHO_MAX + 1]; /* in whose name it asks */
	uint32_t rounds, ran_count;
	char ran[VMS_MAX][VM_NAME_MAX + 1]; /* in this boot; whoever has switched them off since is not gainsaid */
	uint32_t due_count;
	struct vm_due due[VMS_MAX]; /* were still off when it looked last */
	uint32_t turn, turn_since;  /* up to which order they are asked for; since which round */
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

static bool has_run(const struct vm_boot *b, const char *name)
{
	for (uint32_t i = 0; i < b->ran_count; i++) {
		if (strcmp(b->ran[i], name) == 0)
			return true;
	}
	return false;
}

static bool among(const struct vm_due *due, int count, const char *name)
{
	for (int i = 0; i < count; i++) {
		if (strcmp(due[i].name, name) == 0)
			return true;
	}
	return false;
}

static void note_run(struct vm_boot *b, const char *name)
{
	if (!has_run(b, name) && b->ran_count < VMS_MAX)
		memcpy(b->ran[b->ran_count++], name, sizeof b->ran[0]);
}

/*
 * By the ledger: one that was switched off at once was perhaps never seen to run, and an earlier life of this daemon
 * may have asked.
 */
static void note_started(struct vm_boot *b, const struct vm_due *due, int count)
{
	static uint8_t memory[ENGINE_ARENA_SIZE];
	static struct registry_room room; /* large, and one thread */
	struct registry_row row;
	struct kv_view view;
	for (uint32_t cursor = 0; count > 0 && gossip_registry_at(b->body->gossip, &cursor, &view);) {
		struct arena arena = {memory, sizeof memory, 0};
		if (view.key.size == 0 || view.key.data[0] != REGISTRY_AUDIT ||
		    !registry_row_decode(view.key, view.value, &arena, &room, &row))
			continue;
		for (int i = 0; i < count; i++) {
			if (vm_started_by(row.audit, b->who, due[i].name))
				note_run(b, due[i].name);
		}
	}
}

/* Whose turn is it? Of those that are left, the lowest; and the next ones, if these do not come up. */
static void take_turn(struct vm_boot *b, const struct vm_due *left, int count)
{
	uint32_t lowest = UINT32_MAX, next = UINT32_MAX;
	for (int i = 0; i < count; i++) {
		lowest = left[i].order < lowest ? left[i].order : lowest;
		next = left[i].order > b->turn && left[i].order < next ? left[i].order : next;
	}
	if (lowest <= b->turn && b->rounds - b->turn_since < TURN)
		return;
	b->turn = lowest > b->turn ? lowest : next;
	b->turn_since = b->rounds;
}

/* Those that did not run yet. */
static int still_left(struct vm_boot *b, struct vm_due *due, int count)
{
	int left = 0;
	for (uint32_t i = 0; i < b->due_count; i++) {
		if (!among(due, count, b->due[i].name))
			note_run(b, b->due[i].name);
	}
	for (int i = 0; i < count; i++) {
		if (!has_run(b, due[i].name))
			due[left++] = due[i];
	}
	memcpy(b->due, due, (size_t)left * sizeof *due);
	b->due_count = (uint32_t)left;
	return left;
}

/* How many are still to be started. */
static int start_due(struct vm_boot *b, const struct now *now)
{
	static struct vm_due due[VMS_MAX];
	int count = vms_due(b->body->gossip, now, node_key_id(&b->body->keys.public_key), due, VMS_MAX);
	if (count < 0)
		return 1;
	count = still_left(b, due, count);
	take_turn(b, due, count);
	if ((b->rounds - b->turn_since) % AGAIN != 0)
		return count;
	note_started(b, due, count);
	for (int i = 0; i < count; i++) {
		if (due[i].order <= b->turn && !has_run(b, due[i].name))
			vm_ask(b->body, b->who, "start", due[i].name, NULL, AGAIN * SECOND);
	}
	return count;
}

static uint32_t look(void *context)
{
	struct vm_boot *b = context;
	struct status_view status;
	struct now now;
	body_clock_read(&now);
	gossip_status(b->body->gossip, &now, &status);
	if (status.standing != STANDING_MEMBER || !status.master_known || b->body->config.observe == OBSERVE_NO)
		return BEAT;
	if (start_due(b, &now) == 0)
		return finish(b);
	if (++b->rounds < ROUNDS_MAX)
		return BEAT;
	journal_say(LEVEL_warning, "not all virtual machines that start by themselves could be started: essaim audit says why");
	return finish(b);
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
	vm_boot_asks(b->id, b->who);
	read_line(b->path, before, sizeof before);
	bool booted = known && strcmp(before, b->id) != 0;
	if (!booted || rounds_join(body->rounds, BEAT, look, b))
		return b;
	vm_boot_destroy(b);
	return NULL;
}

void vm_boot_destroy(struct vm_boot *b)
{
	free(b);
}
