/*
 * vm_create.c: `vm create`. One operation makes the machine with its first disk. Further disks are
 * made before it, each by `volume create`, and removed again if the machine is not made.
 */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/cli/client.h"
#include "node/cli/json.h"
#include "node/cli/operation.h"
#include "node/cli/request.h"
#include "node/cli/vm.h"

/* "a/b" means STORAGE/FILE, so only "b" and "./a/b" are relative to the working directory. */
static void make_absolute(json_t *value)
{
	const char *name = json_string_value(value);
	char path[PATH_MAX];
	if (name != NULL && strcmp(name, "none") != 0 &&
	    (name[0] == '.' || strchr(name, '/') == NULL) && realpath(name, path) != NULL)
		json_string_set(value, path);
}

void vm_make_paths_absolute(json_t *args)
{
	json_t *isos = json_object_get(args, "iso");
	make_absolute(json_object_get(args, "image"));
	make_absolute(isos);
	for (size_t i = 0; i < json_array_size(isos); i++)
		make_absolute(json_array_get(isos, i));
}

static json_t *volume_arguments(const struct invocation *in, const json_t *volume, bool with_size)
{
	return json_pack("{s:s, s:s, s:s*}", "volume", json_text(volume, "volume"), "node",
	                 json_text(in->args, "node"), "size",
	                 with_size ? json_text(volume, "size") : NULL);
}

static int plan_all(const struct invocation *in, const json_t *volumes, struct failure *f)
{
	json_t *plans = json_array(), *arguments = operation_arguments(in);
	json_object_set(arguments, "blob", json_object_get(in->args, "blob"));
	int code = operation_plan(in, "vm", "create", arguments, plans, f);
	for (size_t i = 0; code == CODE_DONE && i < json_array_size(volumes); i++)
		code = operation_plan(in, "volume", "create",
		                      volume_arguments(in, json_array_get(volumes, i), true), plans,
		                      f);
	if (code == CODE_DONE && json_truth(in->args, "dry_run"))
		operation_show_plans(in, plans);
	json_decref(plans);
	return code;
}

/* After an unknown outcome the machine may exist, so its volumes stay. */
static void remove_made(const struct invocation *in, const json_t *volumes, size_t made,
                        struct failure *f)
{
	for (size_t i = 0; i < made; i++) {
		const json_t *volume = json_array_get(volumes, i);
		if (f->code == CODE_FAILED &&
		    operation_aside(in, "volume", "remove", volume_arguments(in, volume, false)))
			continue;
		size_t used = strlen(f->why);
		snprintf(f->why + used, sizeof f->why - used, "; the new volume %s remains",
		         json_text(volume, "volume"));
	}
}

static int create_with_volumes(struct invocation *in, const json_t *volumes, struct failure *f)
{
	size_t made = 0;
	int code = plan_all(in, volumes, f);
	if (code != CODE_DONE || json_truth(in->args, "dry_run"))
		return code;
	while (code == CODE_DONE && made < json_array_size(volumes)) {
		code = operation_run_quietly(
		    in, "volume", "create",
		    volume_arguments(in, json_array_get(volumes, made), true), f);
		made += code == CODE_DONE;
	}
	if (code == CODE_DONE)
		code = operation_perform(in, f);
	if (code != CODE_DONE)
		remove_made(in, volumes, made, f);
	return code;
}

int vm_create_perform(struct invocation *in, struct failure *f)
{
	static const char *const keys[] = {"volume", "size", "node", "image", NULL};
	json_t *composed = NULL;
	char name[128];
	struct exchange x = {.verb = "vm compose", .args = in->args};
	snprintf(name, sizeof name, "%s", json_text(in->args, "name"));
	vm_make_paths_absolute(in->args);
	int code = request_exchange(in, &x, &composed, f);
	if (code == CODE_DONE) {
		const json_t *volumes = json_object_get(composed, "more_volumes");
		vm_take_answer(in, composed, keys);
		code = volumes == NULL ? operation_perform(in, f)
		                       : create_with_volumes(in, volumes, f);
	}
	json_decref(composed);
	return vm_keep_defined(in, code, name);
}
