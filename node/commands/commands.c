/*
 * commands.c: nouns, global options, and lookups in the table of commands (table.inc).
 */
#include "node/commands/commands.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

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
    {"web", "the web interface of this node"},
    {"user", "people who log in to the web interface"},
    {"api-token", "secrets with which programs use the API over HTTPS"},
    {"clock", "clock offsets between the nodes"},
    {"dns", "name resolution on all nodes"},
    {"storage", "the folders, volume groups and pools that hold volumes"},
    {"volume", "the volumes of all nodes"},
    {"vm", "the virtual machines of all nodes"},
    {"ct", "system containers; the verbs of 'vm' work here too"},
    {"network", "VLANs for machines and containers"},
    {"repository", "the places that hold backups"},
    {"backup", "backups of virtual machines"},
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
	return same(noun, "ct") ? command_find("vm", verb) : NULL;
}

const struct command_row *command_next(const struct command_row *previous)
{
	const struct command_row *next = previous == NULL ? commands : previous + 1;
	if (next->verb != NULL)
		return next;
	const struct command_row *end = commands;
	while (end->verb != NULL)
		end++;
	return next == end ? internal_commands : NULL;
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
	const struct command_row *found = find_named(internal_commands, name);
	return found != NULL && found->has_procedure == procedure ? found : find_named(commands, name);
}

const struct command_row *command_bare(const char *noun)
{
	for (const struct command_row *c = commands; c->verb != NULL; c++)
		if (c->bare && same(c->noun, noun))
			return c;
	return same(noun, "ct") ? command_bare("vm") : NULL;
}

void command_name(const struct command_row *command, char *out, size_t size)
{
	if (command->noun == NULL)
		snprintf(out, size, "%s", command->verb);
	else
		snprintf(out, size, "%s %s", command->noun, command->verb);
}

char *command_usage(const struct command_row *command)
{
	char *text;
	size_t size;
	FILE *out = open_memstream(&text, &size);
	if (out == NULL)
		abort();
	if (command->noun != NULL)
		fprintf(out, "%s ", command->noun);
	fputs(command->verb, out);
	for (const struct argument *a = command->arguments; a->word != NULL; a++) {
		bool optional = a->count == ARGUMENT_OPTIONAL || a->count == ARGUMENT_ANY;
		fprintf(out, "%s%s%s", optional ? " [" : " ", a->word,
		       a->count == ARGUMENT_ANY ? "...]"
		       : optional                    ? "]"
		       : a->count == ARGUMENT_MANY ? "..."
						   : "");
	}
	for (const struct option *o = command->options; o->name != NULL; o++) {
		bool required = o->kind == OPTION_REQUIRED || o->kind == OPTION_REQUIRED_MANY;
		fprintf(out, "%s%s%s", required ? " --" : " [--", o->name, o->value ? " " : "");
		fprintf(out, "%s%s", o->value ? o->value : "", required ? "" : "]");
	}
	if (fclose(out) != 0)
		abort();
	return text;
}
