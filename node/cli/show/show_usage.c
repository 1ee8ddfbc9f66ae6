/*
 * show_usage.c: the addresses, resource use and hardware of guests.
 */
#include <string.h>

#include "actions/vm/definition/vm_options.h"
#include "node/cli/show/show.h"
#include "node/cli/terminal/human.h"
#include "node/cli/terminal/table.h"
#include "node/commands/json.h"

struct usage_texts {
	char cpu[HUMAN_SIZE], memory[HUMAN_SIZE], rates[4][HUMAN_SIZE + 2];
};

/* "-" stands for a value that is unknown. */
static struct usage_texts usage_texts(const json_t *usage)
{
	static const char *const rates[] = {"read_rate", "write_rate", "receive_rate", "send_rate"};
	struct usage_texts texts = {"-", "-", {"-", "-", "-", "-"}};
	char size[HUMAN_SIZE];
	if (json_member(usage, "cpus") != NULL)
		snprintf(texts.cpu, sizeof texts.cpu, "%.0f%%",
		         json_number_value(json_member(usage, "cpus")) * 100);
	if (json_member(usage, "memory") != NULL)
		human_size(json_number(usage, "memory"), texts.memory);
	for (size_t i = 0; i < sizeof rates / sizeof rates[0]; i++) {
		human_size(json_number(usage, rates[i]), size);
		if (json_member(usage, rates[i]) != NULL)
			snprintf(texts.rates[i], sizeof texts.rates[i], "%s/s", size);
	}
	return texts;
}

#define USAGE_COLUMNS                                                                              \
	{"CPU", COLUMN_NUMBER}, {"RESIDENT", COLUMN_NUMBER}, {"READ", COLUMN_NUMBER},              \
	    {"WRITE", COLUMN_NUMBER}, {"RECEIVE", COLUMN_NUMBER},                                  \
	{                                                                                          \
		"SEND", COLUMN_NUMBER                                                              \
	}
#define USAGE_CELLS(t) (t).cpu, (t).memory, (t).rates[0], (t).rates[1], (t).rates[2], (t).rates[3]

void show_vms_usage(const json_t *rows)
{
	static const struct column columns[] = {{"VM", COLUMN_TEXT},
	                                        {"NODE", COLUMN_WORD},
	                                        USAGE_COLUMNS,
	                                        {"ADDRESSES", COLUMN_TEXT},
	                                        {0}};
	struct libscols_table *table = NULL;
	for (size_t i = 0; i < json_array_size(rows); i++) {
		char addresses[256];
		const json_t *row = json_array_get(rows, i);
		struct usage_texts texts = usage_texts(json_member(row, "usage"));
		if (strcmp(json_text(row, "state"), "off") == 0)
			continue;
		if (table == NULL) {
			putchar('\n');
			table = table_begin(columns);
		}
		show_names(json_member(row, "addresses"), "-", addresses, sizeof addresses);
		table_row(table,
		          (const char *const[]){json_text(row, "name"), json_text(row, "node"),
		                                USAGE_CELLS(texts), addresses});
	}
	if (table != NULL)
		table_end(table);
}

void show_nodes_usage(const json_t *members)
{
	static const struct column columns[] = {
	    {"GUESTS ON", COLUMN_TEXT}, {"RUNNING", COLUMN_NUMBER}, USAGE_COLUMNS, {0}};
	struct libscols_table *table = NULL;
	for (size_t i = 0; i < json_array_size(members); i++) {
		char running[HUMAN_SIZE];
		const json_t *member = json_array_get(members, i),
			     *guests = json_member(member, "guests");
		struct usage_texts texts = usage_texts(guests);
		if (guests == NULL)
			continue;
		if (table == NULL) {
			putchar('\n');
			table = table_begin(columns);
		}
		snprintf(running, sizeof running, "%lld",
		         (long long)json_number(guests, "running"));
		table_row(table, (const char *const[]){json_text(member, "name"), running,
		                                       USAGE_CELLS(texts)});
	}
	if (table != NULL)
		table_end(table);
}

static void show_cards(const json_t *cards)
{
	for (size_t i = 0; i < json_array_size(cards); i++) {
		char vlan[HUMAN_SIZE] = "";
		const json_t *card = json_array_get(cards, i);
		if (json_number(card, "vlan") > 0)
			snprintf(vlan, sizeof vlan, ", VLAN %lld",
			         (long long)json_number(card, "vlan"));
		const char *name = json_member(card, "name") != NULL ? "name" : "model";
		show_field(i == 0 ? "cards" : "", "%s %s, %s %s%s", json_text(card, "mac"),
		           json_text(card, name), json_text(card, "type"),
		           json_text(card, "source"), vlan);
	}
}

static void show_attachments(const json_t *all)
{
	for (size_t i = 0; i < json_array_size(all); i++)
		show_field(i == 0 ? "from host" : "", "%s %s",
		           json_text(json_array_get(all, i), "kind"),
		           json_text(json_array_get(all, i), "value"));
}

static void show_buses(json_t *buses)
{
	char text[512] = "";
	const char *target;
	json_t *bus;
	json_object_foreach(buses, target, bus)
	{
		size_t used = strlen(text);
		snprintf(text + used, sizeof text - used, "%s%s %s", used > 0 ? ", " : "", target,
		         json_is_string(bus) ? json_string_value(bus) : "");
	}
	if (text[0] != '\0')
		show_field("buses", "%s", text);
}

static void show_plain(const json_t *hardware, const char *key)
{
	char label[HUMAN_SIZE];
	snprintf(label, sizeof label, "%s", key);
	for (char *at = label; (at = strchr(at, '_')) != NULL;)
		*at = ' ';
	if (json_text(hardware, key)[0] != '\0')
		show_field(label, "%s", json_text(hardware, key));
}

static void show_boot(const json_t *hardware, const char *key)
{
	char boot[256];
	show_names(json_member(hardware, key), "libvirt's default", boot, sizeof boot);
	show_field(key, "%s", boot);
}

static void show_kvm(const json_t *hardware, const char *key)
{
	show_field(key, "%s", json_truth(hardware, key) ? "yes" : "no: it " VM_EMULATED_TEXT);
}

static void show_clock_base(const json_t *hardware, const char *key)
{
	show_field("clock", "%s", json_truth(hardware, key) ? "local time" : "UTC");
}

static void show_notes(const json_t *hardware, const char *key)
{
	const char *label = "notes";
	for (const char *at = json_text(hardware, key); *at != '\0'; label = "") {
		show_field(label, "%.*s", (int)strcspn(at, "\n"), at);
		at += strcspn(at, "\n");
		at += *at == '\n';
	}
}

/* An older host does not report every option. */
static void show_options(const json_t *hardware, bool container)
{
	static const struct printer {
		const char *key;
		enum vm_option_guests guests;
		void (*show)(const json_t *hardware, const char *key);
	} options[] = {
#define VM_OPTION(key, name, value, kind, fallback, field, guests, flags, level, title, write,     \
                  read, show, help)                                                                \
	{key, VM_OPTION_##guests, show},
#include "actions/vm/definition/vm_options.inc"
	    {0}};
	for (const struct printer *o = options; o->key != NULL; o++) {
		if (o->show != NULL && json_member(hardware, o->key) != NULL &&
		    (!container || o->guests == VM_OPTION_ALL))
			o->show(hardware, o->key);
	}
}

static void show_hardware(const json_t *hardware, bool container)
{
	const json_t *pending = json_member(hardware, "pending");
	show_buses(json_member(hardware, "buses"));
	show_cards(json_member(hardware, "cards"));
	show_attachments(json_member(hardware, "host_devices"));
	for (size_t i = 0; i < json_array_size(pending); i++) {
		const json_t *change = json_array_get(pending, i);
		show_field(i == 0 ? "pending" : "", "%s %s", json_text(change, "device"),
		           strcmp(json_text(change, "change"), "detach") == 0
		               ? "is detached, but the running guest still has it"
		               : "is attached from the next start on");
	}
	show_options(hardware, container);
}

void show_vm_usage(const json_t *row)
{
	char addresses[512];
	struct usage_texts t = usage_texts(json_member(row, "usage"));
	if (json_member(row, "hardware") != NULL)
		show_hardware(json_member(row, "hardware"),
		              strcmp(json_text(row, "kind"), "container") == 0);
	show_names(json_member(row, "addresses"), "none known", addresses, sizeof addresses);
	if (json_member(row, "addresses") != NULL)
		show_field("addresses", "%s", addresses);
	if (json_member(row, "usage") == NULL)
		return;
	show_field("uses", "%s of a CPU, %s of the host's memory", t.cpu, t.memory);
	show_field("", "reads %s, writes %s, receives %s, sends %s", t.rates[0], t.rates[1],
	           t.rates[2], t.rates[3]);
}
