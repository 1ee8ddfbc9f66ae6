/*
 * moves.c: the commands that check and carry out a container's move.
 */
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "actions/vm/definition/disk_rewrite.h"
#include "node/hand/lxc/words.h"

#define SECTOR_BYTES 512

int word_describe(struct task *t)
{
	struct vm_seen vm;
	if (t->defined)
		container_see(&t->container, true, &vm);
	return virt_print(t->defined ? &vm : NULL);
}

int word_observe(struct task *t)
{
	return virt_disk_has_data(t->container.definition.disk);
}

int word_check(struct task *t)
{
	if (run_state(t->uuid) == VM_RUNNING)
		return VIRT_DONE;
	int code = task_require_state(t, VM_OFF);
	return code == VIRT_DONE ? container_ready(&t->container, false) : code;
}

int word_accepts(struct task *t)
{
	int code = task_read_definition(t);
	return code == VIRT_DONE ? container_ready(&t->container, false) : code;
}

static int print_arrival(const struct task *t, const struct container *container)
{
	struct vm_seen vm;
	if (run_state(t->uuid) != VM_OFF)
		return virt_fail(VIRT_REFUSED, "an earlier copy of it is running on the new host");
	container_describe(container, true, &vm);
	return virt_print(&vm);
}

int word_admits(struct task *t)
{
	int code = word_accepts(t);
	return code == VIRT_DONE ? print_arrival(t, &t->container) : code;
}

/* See node/hand/virt/migration/migrate.h. A container has no platform and no CDs. */
int word_departs(struct task *t)
{
	struct stat file = {0};
	if (strcmp(t->words[1], "offline") != 0)
		return virt_fail(VIRT_REFUSED, "a container cannot migrate live");
	int code = word_describe(t);
	if (code != VIRT_DONE || !t->defined)
		return code;
	printf(",");
	if (disk_labels_have(t->words[0], CONTAINER_DISK)) {
		int fd = open(t->container.definition.disk, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
		off_t size = fd < 0 || fstat(fd, &file) < 0 ? 0 : lseek(fd, 0, SEEK_END);
		printf(" %lld %lld", size > 0 ? (long long)size : 0,
		       (long long)file.st_blocks * SECTOR_BYTES);
		if (fd >= 0)
			close(fd);
	}
	printf("\n{}\n");
	return VIRT_DONE;
}

static int check_options(const struct container_definition *d, const char *word)
{
	json_t *options = json_loads(word, 0, NULL);
	json_int_t promised = json_integer_value(json_object_get(options, "promised"));
	int code = options == NULL
	               ? virt_fail(VIRT_USAGE, "the options of 'receives' are malformed")
	               : virt_check_folders(json_object_get(options, "folders"));
	json_decref(options);
	return code == VIRT_DONE ? virt_has_memory(d->memory_bytes, (uint64_t)promised) : code;
}

int word_receives(struct task *t)
{
	int code = task_read_definition(t);
	if (code != VIRT_DONE)
		return code;
	for (char **word = t->words + 2; *word != NULL; word++) {
		if ((**word == '{' ? check_options(&t->container.definition, *word)
		                   : virt_check_new_file(*word)) != VIRT_DONE)
			code = VIRT_REFUSED;
	}
	if (disk_labels_have(t->words[0], CONTAINER_DISK))
		t->container.definition.disk[0] = '\0'; /* The copy does not exist yet. */
	if (code == VIRT_DONE)
		code = container_ready(&t->container, false);
	return code == VIRT_DONE ? print_arrival(t, &t->container) : code;
}

int word_track(struct task *t)
{
	return service_call(WORDS("track", t->uuid, t->words[0], t->words[1]));
}

int word_discard(struct task *t)
{
	int code = t->defined && strcmp(t->words[0], "any") == 0 ? word_stop(t) : VIRT_DONE;
	return code == VIRT_DONE ? word_undefine(t) : code;
}
