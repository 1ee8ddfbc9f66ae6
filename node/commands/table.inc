/*
 * table.inc: the table of commands. The client and the daemon each include it in their
 * command_table.c, which defines CLIENT() and DAEMON().
 */
#include "actions/vm/definition/vm_options.h"
#include "node/commands/commands.h"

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
#define JOB_DAYS {"days", "DAYS", "days", OPTION_TEXT, NULL, "only on these weekdays: mon-fri, sat,sun or all"}
#define JOB_ZONE API_NUMBER("utc_offset_seconds", "the time zone of the weekdays, east of UTC; default: this node's; once set, it changes only with first_ms")
#define DETACH {"detach", NULL, "detach", OPTION_FLAG, NULL, \
		"print the operation's number and do not wait for it to finish"}
#define ASSUME_UNUSED {"assume-unused", NULL, "assume_unused", OPTION_FLAG, NULL, \
		"go on although a host could not be asked whether a guest needs the data"}
#define HOST_DEVICES_OPTION {"host-devices", NULL, "host_devices", OPTION_FLAG, NULL, "also attach its folders and devices of the host"}
#define DRY_RUN {"dry-run", NULL, "dry_run", OPTION_FLAG, NULL, \
		 "only show what would be done, or why it would be refused"}
#define STORAGE_NAME {.word = "NAME", .key = "name"}
#define VOLUME_NAME {.word = "STORAGE/NAME", .key = "volume"}
#define VOLUME_NODE {"node", "NAME", "node", OPTION_TEXT, NULL, "the node; required if the name is not unique"}
#define VM_NAME {.word = "NAME", .key = "name"}
/* These three expand a row of vm_options.inc. */
#define NEW_MACHINE_OPTION(key, name, value, kind, fallback, field, guests, flags, level, title, write, read, show, help) \
	{name, value, key, kind, fallback, help},
#define NEW_CONTAINER_OPTION(key, name, value, kind, fallback, field, guests, ...) \
	VM_IF_CONTAINERS(guests, NEW_MACHINE_OPTION(key, name, value, kind, fallback, field, guests, __VA_ARGS__))
#define CHANGED_OPTION(key, name, value, kind, fallback, ...) NEW_MACHINE_OPTION(key, name, value, kind, NULL, __VA_ARGS__)
#define RECORD_OPTIONS \
	{"order", "N", "order", OPTION_TEXT, NULL, "the autostart order, 1 to 999, lowest first; 'none' starts last"}, \
	{"tags", "A,B", "tags", OPTION_TEXT, NULL, "your own tags; an empty value removes all"}, \
	{"nodes", "A,B", "nodes", OPTION_TEXT, NULL, "the only nodes it may run on, at most 16; 'any' allows all"}, \
	{"apart", "GROUP", "apart", OPTION_TEXT, NULL, "prefer hosts without guests of this group; 'none' leaves it"}, \
	{"ha", "restart|no", "ha", OPTION_CHOICE, NULL, "restart the guest on another node if its host fails"}
#define CLOUD_INIT_OPTIONS \
	{"cloud-init", "FILE", "cloud_init", OPTION_TEXT, NULL, "cloud-init's user data, at most 16 KiB"}, \
	{"ssh-key", "FILE", "ssh_key", OPTION_MANY, NULL, "public keys for the guest's default user; can be repeated"}, \
	ADDRESS_OPTIONS
#define ADDRESS_OPTIONS \
	{"ip", "CIDR", "ip", OPTION_TEXT, NULL, "a static address for the first card: 192.0.2.10/24"}, \
	{"gateway", "ADDRESS", "gateway", OPTION_TEXT, NULL, "with --ip: the default gateway"}, \
	{"dns", "A,B", "dns", OPTION_TEXT, NULL, "with --ip: the name servers"}
#define CLOUD_INIT_API .cli_only = "cloud_init,ssh_key", \
	.api_only = {API_TEXT("user_data", "cloud-init's user data, at most 16 KiB"), API_TEXT("ssh_keys", "public keys, one on each line")}
#define YES {"yes", NULL, NULL, OPTION_FLAG, NULL, "do not ask for confirmation"}

const struct command_row commands[] = {
#include "node/commands/rows/join.inc"
#include "node/commands/rows/wait.inc"
#include "node/commands/rows/status.inc"
#include "node/commands/rows/node.inc"
#include "node/commands/rows/host.inc"
#include "node/commands/rows/identity.inc"
#include "node/commands/rows/cluster.inc"
#include "node/commands/rows/access.inc"
#include "node/commands/rows/operation.inc"
#include "node/commands/rows/kv.inc"
#include "node/commands/rows/scripting.inc"
#include "node/commands/rows/clock_dns.inc"
#include "node/commands/rows/storage.inc"
#include "node/commands/rows/volume_copy.inc"
#include "node/commands/rows/volume_images.inc"
#include "node/commands/rows/vm_define.inc"
#include "node/commands/rows/vm_edit.inc"
#include "node/commands/rows/vm_import.inc"
#include "node/commands/rows/vm_power.inc"
#include "node/commands/rows/vm_confirm.inc"
#include "node/commands/rows/ct.inc"
#include "node/commands/rows/network.inc"
#include "node/commands/rows/backup.inc"
#include "node/commands/rows/drbd.inc"
#include "node/commands/rows/drbd_override.inc"
#include "node/commands/rows/drbd_stack.inc"
#include "node/commands/rows/doctor.inc"
#include "node/commands/rows/browse.inc"
	{0},
};

const struct command_row internal_commands[] = {
#include "node/commands/rows/internal.inc"
#include "node/commands/rows/internal_web.inc"
	{0},
};
