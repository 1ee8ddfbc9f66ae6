/*
 * commands.h: the table of commands, which the client and the daemon share. Parsing, help, the man page,
 * completion, HTTP routes, access checks and docs/openapi.yaml all come from it.
 *
 * A row is served in one of four ways:
 *
 *     handler     the daemon answers it
 *     operation   it names a verb of the engine, and its arguments are the verb's
 *     procedure   the daemon first asks hosts or the master, and then starts one operation (node/procedures/)
 *     local       it needs the caller's terminal, processes or ssh keys, and has no route
 *
 * Invariants
 *   1. Names, order and JSON keys are an interface: programs drive them.
 *   2. Rows of one noun are adjacent; rows without a noun (top-level verbs) come first.
 *   3. A noun without a verb means its row with `bare` set; no words at all mean `status`.
 *   4. `writes` is set for every verb that may change something: if its answer is lost, the
 *      outcome is unknown (exit code 4), never "failed".
 *   5. The placeholder of a text argument or option selects its reader (proto/text/value.h): SIZE, PATH,
 *      or a list if it begins with "A,B". Repeated lists add up.
 */
#ifndef ESSAIM_COMMANDS_H
#define ESSAIM_COMMANDS_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

struct client;
struct failure;
struct invocation;
struct procedure;

/* Exit codes; the daemon answers with the same numbers. */
enum { CODE_DONE = 0, CODE_FAILED = 1, CODE_USAGE = 2, CODE_NO_MASTER = 3, CODE_UNKNOWN = 4 };

enum argument_count { ARGUMENT_ONE, ARGUMENT_OPTIONAL, ARGUMENT_MANY, ARGUMENT_ANY /* many or none */ };

struct argument {
	const char *word; /* as people see it: "NAME"; NULL ends the list */
	const char *key;  /* in the request's args */
	enum argument_count count;
	bool is_node; /* completed with the names of members */
	bool is_number;  /* in the API */
	bool is_setting; /* a name of proto/records/setting.h: completed and explained from that table */
};

enum option_kind {
	OPTION_FLAG,     /* always sent, true or false */
	OPTION_REQUIRED, /* text that must be given */
	OPTION_TEXT,     /* sent if given, or if there is a default */
	OPTION_CHOICE,   /* the same, one of `value`'s words */
	OPTION_NUMBER,   /* the same, as an integer */
	OPTION_DURATION, /* the same, as milliseconds */
	OPTION_LIST,     /* the same, as an array: "A,B" */
	OPTION_WORD,     /* a flag that sends its own name, or else the default */
	OPTION_MANY,     /* text; if it is given more than once, an array of the texts */
	OPTION_REQUIRED_MANY, /* the same, and it must be given */
};

struct option {
	const char *name;  /* without "--"; NULL ends the list */
	const char *value; /* as people see it: "DURATION", "default|lan"; NULL for a flag */
	const char *key;   /* in the request's args; NULL: a flag for the command line itself */
	enum option_kind kind;
	const char *fallback; /* used when it is not given; NULL: nothing is sent */
	const char *help;
};

struct example {
	const char *line; /* NULL ends the list */
	const char *means;
};

#define COMMAND_OPTIONS_MAX 40

/* Each role may do what the ones before it may. */
enum access_role { ACCESS_UNSET, ACCESS_VIEWER, ACCESS_OPERATOR, ACCESS_ADMIN };

enum command_need {
	NEEDS_MEMBERSHIP,
	NEEDS_LEDGER,  /* a former member may still read what it has */
	NEEDS_NOTHING, /* works on a node without a cluster */
};

enum parameter_type { TYPE_TEXT, TYPE_NUMBER, TYPE_FLAG, TYPE_TEXTS, TYPE_OBJECT, TYPE_OBJECTS };

/* An argument or an option, as the API takes it. */
struct parameter {
	const char *key; /* NULL ends a list */
	enum parameter_type type;
	bool required;
	const char *help;
	const struct option *option; /* for its choices and its default; may be NULL */
	const char *items;           /* TYPE_OBJECTS: their schema in results.yaml */
};

#define API_ONLY_MAX 6
#define PARAMETERS_MAX (5 + COMMAND_OPTIONS_MAX + API_ONLY_MAX)

struct route {
	const char *method;
	const char *path; /* with at most one {KEY}, whose value may contain slashes */
	const char *id;   /* OpenAPI's operationId; NULL: the command's words */
};

struct command_row {
	const char *noun; /* NULL: a top-level verb */
	const char *verb;
	struct argument arguments[5];
	struct option options[COMMAND_OPTIONS_MAX];
	const char *summary; /* one line, lower case, no full stop */
	const char *help;    /* paragraphs, with an empty line between; wrapped when printed */
	struct example examples[5];
	const char *verify; /* the command that tells what became of it (a key is added); or NULL */
	bool bare;
	bool bare_takes; /* ... and a word after the noun that is no verb is its argument */
	bool writes;
	bool follows; /* what it prints arrives as events; the final answer is empty */

	enum access_role role; /* the least one that may use it */
	const char *operator_keys; /* in a row for operators, the options that they may pass: "on,shutdown" */
	bool anonymous;         /* It needs no credential, and decides by itself. */
	bool websocket;         /* essaim-web may forward it as a frame. */
	enum command_need needs;
	struct route route;
	const char *result;   /* the name of a schema in results.yaml; "Name[]" for an array of it */
	const char *cli_only; /* the keys that the API does not take: "file,identity" */
	struct parameter api_only[API_ONLY_MAX];
	bool streams, uploads; /* in the API, the answer or the body is a file of JSON lines */
	bool operation;
	const char *local; /* why it runs in the client */

	/* Only in the daemon: DAEMON(function). */
	void (*handler)(struct client *, const json_t *args);
	int (*procedure)(struct procedure *);
	bool has_procedure;

	/* Only in the client: CLIENT(function). */
	/* Runs without the daemon. NULL: the row is a request. */
	int (*run)(const struct invocation *);
	/* More than one question and its answer (files, confirmations that need a look first): does
	 * all of it. Returns an exit code, with *failure filled unless it is 0. That of an operation changes
	 * things only through operation_perform, because `job add` calls it too. */
	int (*perform)(struct invocation *, struct failure *);
	/* Completes the request; may ask the user. Returns 0, or an exit code with *failure filled.
	 */
	int (*prepare)(struct invocation *, struct failure *);
	/* Draws a result (or, if `follows`, one event) for people. */
	void (*show)(const struct invocation *, const json_t *);
};

/* Ended by a row without a verb. */
extern const struct command_row commands[];
/* Requests that no user types. One hides a command of the same name, except for that command's procedure. */
extern const struct command_row internal_commands[];
/* Walks both tables, starting with NULL. */
const struct command_row *command_next(const struct command_row *previous);
/* The row of a request such as "kv put"; NULL if there is none. */
const struct command_row *command_of_request(const char *name, bool procedure);
/* Follows a request's name if it is for the row's procedure. A daemon of 0.1.0 refuses that. */
#define PROCEDURE_SUFFIX " --procedure"
/* It follows the verb if a daemon of 0.2.0 would ignore an argument, and makes that refuse. */
#define LEVEL_7_MARK "/7"

/* Returns their number. */
size_t command_parameters(const struct command_row *command, struct parameter out[PARAMETERS_MAX]);
/* A new reference, or NULL if it has no default. */
json_t *parameter_default(const struct parameter *parameter);
/* A new array, or NULL if it takes any value. */
json_t *parameter_choices(const struct parameter *parameter);
bool route_has_parameter(const struct route *route, const char *key);
/* Whether `args` has one of the row's `cli_only` keys. */
bool command_has_cli_only(const struct command_row *command, const json_t *args);
/* The first of these arguments that the operation would ignore without its procedure; NULL if there is none. */
const char *operation_procedure_key(const json_t *args);
/* False, with the reason: the master could not run it from these arguments alone. `command` may be NULL. */
bool command_can_be_job(const struct command_row *command, const json_t *args, char *reason, size_t size);
/* The name of an option in `args` that an operator may not pass to a row of that role, or NULL. */
const char *command_admin_option(const struct command_row *command, const json_t *args);
/* The arguments of a row as the engine takes them: {"NAME": "VALUE" | ["VALUE", ...]}. The caller owns them. */
json_t *operation_arguments(const json_t *args);
/* The arguments of the request `op start` for a row that is an operation. The caller owns them. */
json_t *operation_request(const char *noun, const char *verb, const json_t *args);
const char *access_role_name(enum access_role role);

/* Options that every command takes; ended like a row's. Their key is unused. */
extern const struct option global_options[];

struct noun {
	const char *word; /* NULL ends the list */
	const char *summary;
};

extern const struct noun nouns[];

const struct noun *noun_find(const char *word);

/* NULL if there is none. `noun` may be NULL. */
const struct command_row *command_find(const char *noun, const char *verb);

/* The row a bare noun stands for; NULL if there is no such noun. */
const struct command_row *command_bare(const char *noun);

/* "kv put": as in requests and in help. */
void command_name(const struct command_row *command, char *out, size_t size);

/* "kv put KEY VALUE [--if-version N]" without the program's name. The caller frees it. */
char *command_usage(const struct command_row *command);

/* What was typed, understood. */
struct globals {
	const char *socket;
	int timeout_ms;
	bool timeout_given; /* Some commands wait without a limit by default. */
	bool json, help, version;
};

struct invocation {
	const struct command_row *command;
	const struct globals *globals;
	json_t *args; /* owned */
	bool yes;     /* --yes: do not ask */
	bool wide;    /* --wide: more columns */
	const struct invocation *job; /* the `job add` that names this command; NULL: it runs now */
};

#endif
