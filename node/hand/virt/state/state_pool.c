#include "node/hand/virt/state/state_pool.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "actions/engine/verb.h"
#include "node/hand/ceph/client.h"
#include "proto/text/text.h"

#define NAME_SIZE 64
#define GENERATIONS_MAX 64

struct generations {
	size_t count;
	uint64_t list[GENERATIONS_MAX]; /* the highest ones, in rising order */
};

/* A generation of 0 is left out, and so is a NULL `last`. */
static int rados(const char *pool, const char *word, const char *uuid, uint64_t generation,
                 const char *last, struct bytes input, FILE **out)
{
	char object[NAME_SIZE], key[NAME_SIZE];
	int fd = -1;
	say(object, sizeof object, "essaim.state.%s", uuid);
	say(key, sizeof key, "%020llu", (unsigned long long)generation);
	const struct ceph_command command = {pool,
	                                     CEPH_WORDS("rados", "--pool", CEPH_SPEC(pool), word,
	                                                object, generation != 0 ? key : NULL, last),
	                                     input};
	int error = out != NULL ? ceph_run_for_output(&command, &fd) : ceph_run(&command, NULL);
	if (error == 0 && out != NULL && (*out = fdopen(fd, "r")) == NULL)
		return ENOMEM;
	return error;
}

static int list_generations(const char *pool, const char *uuid, struct generations *out)
{
	char line[NAME_SIZE];
	FILE *in = NULL;
	int error = rados(pool, "listomapkeys", uuid, 0, NULL, text_bytes(""), &in);
	out->count = 0;
	if (error != 0)
		return error == ENOENT ? 0 : error;
	while (fgets(line, sizeof line, in) != NULL) {
		out->count -= out->count == GENERATIONS_MAX;
		out->list[out->count++] = strtoull(line, NULL, 10);
	}
	fclose(in);
	return 0;
}

int state_pool_read(const char *pool, const char *uuid, json_t **out, uint64_t *out_generation)
{
	struct generations all;
	FILE *in = NULL;
	int error = list_generations(pool, uuid, &all);
	*out = NULL;
	*out_generation = all.count > 0 ? all.list[all.count - 1] : 0;
	if (error != 0 || all.count == 0)
		return error;
	error = rados(pool, "getomapval", uuid, *out_generation, "-", text_bytes(""), &in);
	if (error != 0)
		return error;
	*out = json_loadf(in, JSON_DISABLE_EOF_CHECK, NULL);
	fclose(in);
	return 0;
}

int state_pool_write(const char *pool, const char *uuid, uint64_t generation, const json_t *record)
{
	char *text = json_dumps(record, JSON_COMPACT);
	int error = text == NULL
	                ? ENOMEM
	                : rados(pool, "setomapval", uuid, generation, NULL, text_bytes(text), NULL);
	free(text);
	return error;
}

int state_pool_prune(const char *pool, const char *uuid, uint64_t generation)
{
	struct generations all;
	int error = list_generations(pool, uuid, &all);
	for (size_t i = 0; error == 0 && i < all.count && all.list[i] < generation; i++)
		error = rados(pool, "rmomapkey", uuid, all.list[i], NULL, text_bytes(""), NULL);
	return error;
}

int state_pool_remove(const char *pool, const char *uuid)
{
	int error = rados(pool, "rm", uuid, 0, NULL, text_bytes(""), NULL);
	return error == ENOENT ? 0 : error;
}
