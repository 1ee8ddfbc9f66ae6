/*
 * commands.c: the table. The daemon and the client each compile it, with their own functions.
 */
#include "node/commands/commands.h"

#ifdef ESSAIM_CLIENT
#include "node/cli/command_functions.h"
#define CLIENT(function) function
#define DAEMON(function) NULL
#else
#include "node/control/command_functions.h"
#define CLIENT(function) NULL
#define DAEMON(function) function
#endif

#include <stdio.h>
#include <string.h>

/* clang-format off */
#define HANDLER(function) .handler = DAEMON(function)
#define PROCEDURE(function) .has_procedure = true, .procedure = DAEMON(function)
#define API_TEXT(name, text) {.key = (name), .type = TYPE_TEXT, .help = (text)}
#define API_NUMBER(name, text) {.key = (name), .type = TYPE_NUMBER, .help = (text)}
#define API_FLAG(name, text) {.key = (name), .type = TYPE_FLAG, .help = (text)}
#define API_REQUIRED(name, of_type, text) {.key = (name), .type = (of_type), .required = true, .help = (text)}
#define NODE_NAME {.word = "NAME", .key = "name", .is_node = true}
#define KEY {.word = "KEY", .key = "key"}
#define PREFIX {.word = "PREFIX", .key = "prefix", .count = ARGUMENT_OPTIONAL}
#define LOCAL {"local", NULL, "local", OPTION_FLAG, NULL, \
	       "read this node's copy, which may be stale, without asking the master"}
#define IF_VERSION {"if-version", "N", "if_version", OPTION_NUMBER, NULL, \
		    "only if the key is at version N now; 0: only if it does not exist"}
#define WITNESS(help) {"witness", NULL, "role", OPTION_WORD, "node", help}
#define OPERATION {.word = "OP", .key = "operation", .is_number = true}
#define JOB_NAME {.word = "NAME", .key = "name"}
#define DETACH {"detach", NULL, "detach", OPTION_FLAG, NULL, \
		"print the operation's number and do not wait for it to finish"}
#define DRY_RUN {"dry-run", NULL, "dry_run", OPTION_FLAG, NULL, \
		 "only show what would be done, or why it would be refused"}
#define STORAGE_NAME {.word = "NAME", .key = "name"}
#define VOLUME_NAME {.word = "STORAGE/NAME", .key = "volume"}
#define VOLUME_NODE {"node", "NAME", "node", OPTION_TEXT, NULL, "the node; required if the name is not unique"}
#define VM_NAME {.word = "NAME", .key = "name"}
#define YES {"yes", NULL, NULL, OPTION_FLAG, NULL, "do not ask for confirmation"}

/* clang-format on */

const struct option global_options[] = {
    {"socket", "PATH", NULL, OPTION_TEXT, "/run/essaim/essaim.sock",
     "the daemon's socket; can also be set with ESSAIM_SOCKET"},
    {"timeout", "DURATION", NULL, OPTION_DURATION, "10s", "how long to wait for an answer"},
    {"json", NULL, NULL, OPTION_FLAG, NULL, "print the result, or the error, as JSON"},
    {"help", NULL, NULL, OPTION_FLAG, NULL, "show the command's help and exit"},
    {"version", NULL, NULL, OPTION_FLAG, NULL, "print the version of this program"},
    {0},
};

const struct noun nouns[] = {
    {"node", "the members of the cluster"},
    {"master", "the elected member that coordinates all changes"},
    {"cluster", "voters, settings, backup and restore"},
    {"token", "secrets with which new nodes join"},
    {"clock", "clock offsets between the nodes"},
    {"dns", "name resolution on all nodes"},
    {"storage", "the folders, volume groups and pools that hold volumes"},
    {"volume", "the volumes of all nodes"},
    {"vm", "the virtual machines of all nodes"},
    {"drbd", "disks that are replicated between two nodes"},
    {"doctor", "problems in the cluster, and the commands that fix them"},
    {"op", "running and finished operations"},
    {"job", "scheduled operations"},
    {"hook", "your own executables, run on demand or with every operation"},
    {"kv", "a small replicated key-value store for your own use"},
    {"lock", "cluster-wide locks for your own commands"},
    {"check", "health checks of your own services"},
    {"event", "membership changes and your own events, for handlers and scripts"},
    {0},
};

/* clang-format off */
const struct command_row commands[] = {
#include "node/commands/rows/join.inc"
#include "node/commands/rows/wait.inc"
#include "node/commands/rows/status.inc"
#include "node/commands/rows/node.inc"
#include "node/commands/rows/host.inc"
#include "node/commands/rows/identity.inc"
#include "node/commands/rows/cluster.inc"
#include "node/commands/rows/operation.inc"
#include "node/commands/rows/kv.inc"
#include "node/commands/rows/scripting.inc"
#include "node/commands/rows/clock_dns.inc"
#include "node/commands/rows/storage.inc"
#include "node/commands/rows/volume_copy.inc"
#include "node/commands/rows/vm_define.inc"
#include "node/commands/rows/vm_power.inc"
#include "node/commands/rows/vm_confirm.inc"
#include "node/commands/rows/drbd.inc"
#include "node/commands/rows/drbd_override.inc"
#include "node/commands/rows/drbd_stack.inc"
#include "node/commands/rows/doctor.inc"
	{0},
};

const struct command_row internal_commands[] = {
#include "node/commands/rows/internal.inc"
	{0},
};

/* clang-format on */

static bool same(const char *a, const char *b)
{
	return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

const struct noun *noun_find(const char *word)
{
	for (const struct noun *n = nouns; n->word != NULL; n++)
		if (same(n->word, word))
			return n;
	return NULL;
}

const struct command_row *command_find(const char *noun, const char *verb)
{
	for (const struct command_row *c = commands; c->verb != NULL; c++)
		if (same(c->noun, noun) && same(c->verb, verb))
			return c;
	return NULL;
}

const struct command_row *command_next(const struct command_row *previous)
{
	const struct command_row *next = previous == NULL ? commands : previous + 1;
	if (next == commands + sizeof commands / sizeof commands[0] - 1)
		return internal_commands;
	return next->verb == NULL ? NULL : next;
}

static const struct command_row *find_named(const struct command_row *table, const char *name)
{
	const char *space = strchr(name, ' ');
	size_t size = space == NULL ? 0 : (size_t)(space - name);
	for (const struct command_row *c = table; c->verb != NULL; c++) {
		bool same_noun = c->noun == NULL ? space == NULL : strlen(c->noun) == size && memcmp(c->noun, name, size) == 0;
		if (same_noun && strcmp(c->verb, space == NULL ? name : space + 1) == 0)
			return c;
	}
	return NULL;
}

const struct command_row *command_of_request(const char *name, bool procedure)
{
	const struct command_row *found = procedure ? NULL : find_named(internal_commands, name);
	return found != NULL ? found : find_named(commands, name);
}

const struct command_row *command_bare(const char *noun)
{
	for (const struct command_row *c = commands; c->verb != NULL; c++)
		if (c->bare && same(c->noun, noun))
			return c;
	return NULL;
}

void command_name(const struct command_row *command, char *out, size_t size)
{
	if (command->noun == NULL)
		snprintf(out, size, "%s", command->verb);
	else
		snprintf(out, size, "%s %s", command->noun, command->verb);
}

/* snprintf at the end of what `out` holds. */
static void append(char *out, size_t size, const char *before, const char *text, const char *after)
{
	size_t used = strlen(out);
	snprintf(out + used, size - used, "%s%s%s", before, text, after);
}

void command_usage(const struct command_row *command, char *out, size_t size)
{
	command_name(command, out, size);
	for (const struct argument *a = command->arguments; a->word != NULL; a++) {
		bool optional = a->count == ARGUMENT_OPTIONAL;
		append(out, size, optional ? " [" : " ", a->word,
		       optional                    ? "]"
		       : a->count == ARGUMENT_MANY ? "..."
						   : "");
	}
	for (const struct option *o = command->options; o->name != NULL; o++) {
		bool required = o->kind == OPTION_REQUIRED || o->kind == OPTION_REQUIRED_MANY;
		append(out, size, required ? " --" : " [--", o->name, o->value ? " " : "");
		append(out, size, o->value ? o->value : "", required ? "" : "]", "");
	}
}
