/*
 * words.c: the commands about one container.
 */
#include "node/hand/lxc/words.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "actions/vm/definition/disk_rewrite.h"
#include "actions/vm/definition/vm_definition.h"
#include "node/hand/virt/ceph_disk.h"
#include "node/hand/virt/guard/permit.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

#define POLL_US 5000

static int show(struct task *t)
{
	return VIRT_DONE;
}

int task_require_state(const struct task *t, enum vm_state wanted)
{
	enum vm_state state = run_state(t->uuid);
	if (state == wanted)
		return VIRT_DONE;
	return virt_fail(VIRT_REFUSED, "it is %s\tessaim vm %s %s", vm_state_name(state),
	                 state == VM_OFF      ? "start"
	                 : state == VM_PAUSED ? "resume"
	                                      : "show",
	                 SHELL_WORD(t->container.definition.name));
}

/* ---- definitions ---- */

int task_read_definition(struct task *t)
{
	size_t size = 0;
	if (!virt_read_input(t->xml, sizeof t->xml, &size))
		return virt_fail(VIRT_USAGE, "the definition is longer than %d bytes",
		                 VM_DEFINITION_MAX);
	return container_parse(t->uuid, t->xml, &t->container);
}

static int save_xml(struct task *t)
{
	int code = container_parse(t->uuid, t->xml, &t->container);
	return code == VIRT_DONE ? container_save(&t->container) : code;
}

static int define(struct task *t)
{
	int code = task_read_definition(t);
	return code == VIRT_DONE ? container_save(&t->container) : code;
}

int word_undefine(struct task *t)
{
	int code = t->defined ? task_require_state(t, VM_OFF) : VIRT_DONE;
	return t->defined && code == VIRT_DONE ? container_remove(&t->container) : code;
}

static int release(struct task *t)
{
	uint64_t digest = 0;
	if (!node_id_parse(t->words[0], &digest))
		return virt_fail(VIRT_USAGE, "a digest has 16 hexadecimal digits");
	if (t->defined && vm_digest(text_bytes(t->container.xml)) != digest)
		return virt_fail(VIRT_REFUSED, "it was edited just now: try again");
	return word_undefine(t);
}

static int change_name(struct task *t)
{
	int code = task_require_state(t, VM_OFF);
	if (code != VIRT_DONE)
		return code;
	size_t size = vm_name_legal(t->words[0])
	                  ? vm_definition_renamed(text_bytes(t->container.xml), t->words[0], t->xml,
	                                          VM_DEFINITION_MAX)
	                  : 0;
	t->xml[size] = '\0';
	return size > 0 ? save_xml(t)
	                : virt_fail(VIRT_REFUSED, "a container cannot have that name");
}

/* The words are LABEL file|block|stack raw|qcow2 PATH. */
static int repoint(struct task *t)
{
	struct disk_changes changes = {
	    1, {disk_change_read(CONTAINER_DISK, t->words[1], t->words[2], t->words[3])}};
	int code = task_require_state(t, VM_OFF);
	if (code == VIRT_DONE &&
	    disk_rewrite(text_bytes(t->container.xml), &changes, t->xml, sizeof t->xml) == 0)
		return virt_fail(VIRT_REFUSED, "its definition cannot take the new disk");
	return code == VIRT_DONE ? save_xml(t) : code;
}

static int archive(struct task *t)
{
	char path[PATH_MAX];
	say(path, sizeof path, CONTAINER_ARCHIVE_PATH, t->uuid);
	return file_replace(path, t->container.xml, true) ? VIRT_DONE
	                                                  : fail_errno(VIRT_FAILED, "write", path);
}

static int print_definition(struct task *t)
{
	fputs(t->container.xml, stdout);
	return VIRT_DONE;
}

static int compose_from(struct task *t, const json_t *options)
{
	json_int_t cpus = json_integer_value(json_object_get(options, "cpus"));
	struct container_definition d = {
	    .memory_bytes = (uint64_t)json_integer_value(json_object_get(options, "memory")),
	    .cpus = cpus > CONTAINER_CPUS_MAX ? 0 : (uint32_t)cpus};
	vm_uuid_parse(t->uuid, &d.uuid);
	say(d.name, sizeof d.name, "%s", text_at(options, "name"));
	if (snprintf(d.disk, sizeof d.disk, "%s", text_at(options, "disk")) > VM_PATH_MAX)
		return virt_fail(VIRT_REFUSED, "the path of its volume is longer than %d bytes",
		                 VM_PATH_MAX);
	const json_t *bridges = json_object_get(options, "bridges");
	int code = VIRT_DONE;
	for (size_t i = 0; code == VIRT_DONE && i < json_array_size(bridges); i++)
		code = card_add(&d, json_string_value(json_array_get(bridges, i)), NULL);
	t->container.definition = d;
	if (code == VIRT_DONE)
		code = container_edit(&t->container, json_object_get(options, "settings"));
	for (uint32_t i = 0; code == VIRT_DONE && i < d.card_count; i++)
		code = virt_has_link(&(struct vm_need){NEED_BRIDGE, 0, "", d.cards[i].bridge});
	if (code == VIRT_DONE)
		code = template_check(text_at(options, "template"));
	return code == VIRT_DONE ? print_definition(t) : code;
}

static int compose(struct task *t)
{
	json_t *options = json_loads(t->words[0], 0, NULL);
	int code = compose_from(t, options);
	json_decref(options);
	return code;
}

static int unpack(struct task *t)
{
	return service_call(WORDS("unpack", t->uuid, t->words[0], t->words[1]));
}

static int import(struct task *t)
{
	return service_call(WORDS("import", t->uuid, t->words[0], t->words[1]));
}

static int personalize(struct task *t)
{
	return service_call(WORDS("personalize", t->uuid, t->words[0]));
}

/* ---- power ---- */

/*
 * A shutdown cannot be withdrawn. The supervisor reads the mark after lxc-start has ended, so it
 * will see it if the cgroup still has processes. If not, the run is about to be off or to boot
 * again.
 */
static void outlast_shutdown(const char *uuid)
{
	struct run_record record;
	if (!run_has(uuid, RUN_ENDING) || !file_write(run_path(uuid, RUN_AGAIN), ""))
		return;
	while (run_state(uuid) == VM_RUNNING &&
	       (!run_record_read(uuid, &record) || run_cgroup_is_empty(&record)))
		usleep(POLL_US);
}

static int start(struct task *t)
{
	outlast_shutdown(t->uuid);
	if (run_state(t->uuid) == VM_RUNNING)
		return VIRT_DONE;
	int code = task_require_state(t, VM_OFF);
	if (code == VIRT_DONE)
		code = container_ready(&t->container, true);
	if (code != VIRT_DONE)
		return code;
	int refused = permit_ask(PERMIT_SOCKET, t->uuid, false);
	if (refused < 0)
		return virt_fail(VIRT_REFUSED, "essaimd does not answer at " PERMIT_SOCKET
		                               "\tsystemctl status essaimd");
	if (refused > 0)
		return VIRT_REFUSED;
	unlink(run_path(t->uuid, RUN_THIN));
	if (t->words[0] != NULL && strcmp(t->words[0], "thin") == 0)
		file_write(run_path(t->uuid, RUN_THIN), "");
	unlink(run_path(t->uuid, RUN_RESERVED));
	if (t->words[0] != NULL && strcmp(t->words[0], "reserved") == 0)
		file_write(run_path(t->uuid, RUN_RESERVED), "");
	return service_call(WORDS("start", t->uuid));
}

int word_stop(struct task *t)
{
	json_t *uuids = json_pack("[s]", t->uuid);
	int code = containers_stop(uuids);
	json_decref(uuids);
	return code;
}

static int signal_supervisor(const struct task *t, int number)
{
	int code = task_require_state(t, VM_RUNNING);
	pid_t supervisor = run_supervisor(t->uuid);
	if (code == VIRT_DONE && (supervisor <= 0 || kill(supervisor, number) < 0))
		return virt_fail(VIRT_FAILED, "its supervisor cannot be reached");
	return code;
}

static int shut_down(struct task *t)
{
	unlink(run_path(t->uuid, RUN_AGAIN));
	file_write(run_path(t->uuid, RUN_ENDING), "");
	return signal_supervisor(t, SIGNAL_SHUT_DOWN);
}

static int interrupt(struct task *t)
{
	if (run_state(t->uuid) == VM_OFF)
		return VIRT_DONE;
	int code = word_restartable(t);
	return code == VIRT_DONE ? shut_down(t) : code;
}

static int ask_reboot(struct task *t)
{
	return signal_supervisor(t, SIGNAL_REBOOT);
}

static int reset(struct task *t)
{
	struct run_record record;
	int code = task_require_state(t, VM_RUNNING);
	if (code != VIRT_DONE)
		return code;
	if (!run_record_read(t->uuid, &record) || !file_write(run_path(t->uuid, RUN_RESET), ""))
		return virt_fail(VIRT_FAILED, "it is just starting or stopping");
	run_cgroup_kill(&record);
	return VIRT_DONE;
}

static int freeze(struct task *t)
{
	return run_freeze(t->uuid, true);
}

static int thaw(struct task *t)
{
	return run_freeze(t->uuid, false);
}

/* ---- devices and settings ---- */

static int with_json(struct task *t, int (*change)(struct container *, const json_t *))
{
	json_t *value = json_loads(t->words[0], 0, NULL);
	int code = change(&t->container, value);
	json_decref(value);
	return code;
}

static int edit(struct task *t)
{
	int code = with_json(t, container_edit);
	return code == VIRT_DONE ? print_definition(t) : code;
}

static int draft(struct task *t)
{
	int code = task_read_definition(t);
	return code == VIRT_DONE ? edit(t) : code;
}

static int refuse_drives(struct task *t)
{
	return virt_fail(VIRT_REFUSED, "a container has no CD drives");
}

static int try_change(struct task *t)
{
	return with_json(t, container_try);
}

static int save_and_describe(struct task *t, int code)
{
	if (code == VIRT_DONE)
		code = container_save(&t->container);
	return code == VIRT_DONE ? word_describe(t) : code;
}

static int attach(struct task *t)
{
	return save_and_describe(t, with_json(t, container_attach));
}

static int detach(struct task *t)
{
	return save_and_describe(t, container_detach(&t->container, t->words[0]));
}

static int change_if_alive(const struct task *t, const char *word)
{
	return run_state(t->uuid) == VM_OFF ? VIRT_DONE
	                                    : service_call(WORDS(word, t->uuid, t->words[0]));
}

static int plug(struct task *t)
{
	return change_if_alive(t, "plug");
}

static int unplug(struct task *t)
{
	return change_if_alive(t, "unplug");
}

/* ---- sessions ---- */

static int console(struct task *t)
{
	int code = task_require_state(t, VM_RUNNING);
	return code == VIRT_DONE ? service_call(WORDS("serial", t->uuid)) : code;
}

static int execute(struct task *t)
{
	int code = task_require_state(t, VM_RUNNING);
	return code == VIRT_DONE ? service_call(WORDS("exec", t->uuid, t->words[0])) : code;
}

static int usage(struct task *t)
{
	return run_state(t->uuid) == VM_OFF ? usage_print(t->uuid)
	                                    : service_call(WORDS("usage", t->uuid));
}

static int refuse_screen(struct task *t)
{
	return virt_fail(VIRT_REFUSED, "a container has no screen: omit --vnc");
}

/* ---- dispatch ---- */

enum {
	EXISTING = 1,   /* this host must have the container */
	SHOWN = 2,      /* the command ends as `show` does */
	OBJECTIONS = 4, /* its reasons are the answer, and it succeeds with them */
	CEPH_TAGS = 8   /* the recorded tag of its image may follow (ceph_disk.h) */
};

static int print_state(struct task *t)
{
	struct vm_seen vm;
	int code = container_load(t->uuid, &t->container);
	if (code != VIRT_DONE)
		return code == VIRT_MISSING ? virt_print(NULL) : code;
	container_see(&t->container, false, &vm);
	return virt_print(&vm);
}

static int perform(unsigned flags, int (*function)(struct task *), struct task *t)
{
	int code = container_load(t->uuid, &t->container);
	t->defined = code == VIRT_DONE;
	if (code == VIRT_MISSING && (flags & EXISTING))
		return virt_fail(VIRT_MISSING, "its host does not have the container");
	if (code != VIRT_DONE && code != VIRT_MISSING && function != define)
		return code;
	if (flags & CEPH_TAGS)
		ceph_disk_take_tags(t->words);
	if (flags & OBJECTIONS)
		dup2(STDOUT_FILENO, STDERR_FILENO);
	code = function(t);
	if (flags & OBJECTIONS)
		return VIRT_DONE;
	return code == VIRT_DONE && (flags & SHOWN) ? print_state(t) : code;
}

int container_perform(const struct guest_word *word, const char *uuid, char **words)
{
	static struct task task; /* too large for the stack */
	task.uuid = uuid;
	task.words = words;
	switch (word->line) {
#define WORD(name, programs, count, virt, lxc) lxc
#define CT(flags, function)                                                                        \
	case __LINE__:                                                                             \
		return perform(flags, function, &task);
#define ALL(call)
#include "actions/guest_words.inc"
	}
	return virt_fail(VIRT_REFUSED, "'%s' is not available for containers", word->name);
}
