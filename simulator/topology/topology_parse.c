/*
 * topology_parse.c: reads a topology file.
 *
 * Sections may come in any order, so the text is read three times: nodes, then DRBD pairs, then
 * the rest. inih is not used because it skips empty sections and cuts long names and lines.
 */
#include "simulator/topology/topology.h"

#include <string.h>
#include <strings.h>

#include "proto/text/text.h"
#include "proto/text/text_file.h"

#define LINE_SIZE 8192
#define BLANKS " \t"
#define ITEM_SIZE 256 /* longer than any legal name, so that a cut name is refused */

enum pass { PASS_NODES, PASS_PAIRS, PASS_REST, PASSES };
enum section { IN_CLUSTER, IN_ROOM, IN_LINK, IN_DRBD, IN_MACHINE, IN_SETTINGS, IN_EXPECT, IN_NONE };

static const struct {
	const char *form, *keys;
	uint32_t names;
	enum pass pass;
} sections[] = {
    [IN_CLUSTER] = {"[cluster]", "nodes, witness, master, voting and fence", 0, PASS_NODES},
    [IN_ROOM] = {"[room NAME]", "nodes and witness", 1, PASS_NODES},
    [IN_LINK] = {"[link ROOM ROOM]", "delay and loss", 2, PASS_REST},
    [IN_DRBD] = {"[drbd NAME]", "nodes and type", 1, PASS_PAIRS},
    [IN_MACHINE] = {"[machine NAME]", "host, ha, failover, drbd, nodes and apart", 1, PASS_REST},
    [IN_SETTINGS] = {"[settings]", "", 0, PASS_REST},
    [IN_EXPECT] = {"[expect]", "survives", 0, PASS_REST},
};

struct reader {
	struct topology *t;
	enum pass pass;
	enum section section;
	uint32_t line, section_line;
	uint32_t item;          /* the position of the section's room, link, pair or machine */
	uint32_t keys_seen;     /* in this section; one bit for each row of `keys` */
	const struct key *list; /* the last key, if an indented line may continue it */
	struct error why;
};

static bool next_item(const char **list, char out[ITEM_SIZE])
{
	struct bytes item;
	if (!list_next(list, &item))
		return false;
	say(out, ITEM_SIZE, "%.*s", (int)item.size, (const char *)item.data);
	return true;
}

/* ---- values ---- */

static int add_members(struct reader *r, const char *list, bool witness)
{
	struct cast *cast = &r->t->cast;
	for (char name[ITEM_SIZE]; next_item(&list, name);) {
		int node = cast_add_node(cast, name, &r->why);
		if (node < 0)
			return -1;
		cast->witnesses |= (uint64_t)witness << node;
		if (r->section == IN_ROOM)
			cast->rooms[r->item] |= cast_bit((uint32_t)node);
	}
	return 0;
}

static int read_nodes(struct reader *r, const char *value)
{
	return add_members(r, value, false);
}

static int read_witnesses(struct reader *r, const char *value)
{
	return add_members(r, value, true);
}

static int find_nodes(struct reader *r, const char *list, uint64_t *out)
{
	for (char name[ITEM_SIZE]; next_item(&list, name);) {
		int node = cast_node(&r->t->cast, name);
		if (node < 0)
			return error_set(&r->why, -1, "no [room] or [cluster] lists a node '%.70s'",
			                 name);
		*out |= cast_bit((uint32_t)node);
	}
	return 0;
}

static int find_hosts(struct reader *r, const char *list, int count, uint64_t *out)
{
	if (find_nodes(r, list, out) != 0)
		return -1;
	if (*out & r->t->cast.witnesses)
		return error_set(&r->why, -1, "'%s' is a witness, which only votes",
		                 topology_first(r->t, *out & r->t->cast.witnesses));
	if (__builtin_popcountll(*out) != count)
		return error_set(&r->why, -1,
		                 count == 1 ? "expected one node" : "expected two different nodes");
	return 0;
}

static int read_master(struct reader *r, const char *value)
{
	return find_hosts(r, value, 1, &r->t->master);
}

static int read_voting(struct reader *r, const char *value)
{
	if (find_nodes(r, value, &r->t->voting) != 0)
		return -1;
	if (__builtin_popcountll(r->t->voting) > VOTERS_MAX)
		return error_set(&r->why, -1, "at most %d nodes can vote", VOTERS_MAX);
	return 0;
}

static int read_fence(struct reader *r, const char *value)
{
	return boolean_parse(value, &r->t->fence) ? 0
	                                          : error_set(&r->why, -1, "expected yes or no");
}

static int read_delay(struct reader *r, const char *value)
{
	return delay_parse(value, &r->t->links[r->item].delay, &r->why);
}

static int read_loss(struct reader *r, const char *value)
{
	return loss_parse(value, &r->t->links[r->item].loss_ppm, &r->why);
}

static int read_replicas(struct reader *r, const char *value)
{
	return find_hosts(r, value, 2, &r->t->pairs[r->item].hosts);
}

static int read_type(struct reader *r, const char *value)
{
	uint32_t choice = 0;
	int result = choice_parse("managed|classic", value, &choice, &r->why);
	r->t->pairs[r->item].classic = choice == 1;
	return result;
}

static int read_host(struct reader *r, const char *value)
{
	return find_hosts(r, value, 1, &r->t->machines[r->item].host);
}

static int read_ha(struct reader *r, const char *value)
{
	if (boolean_parse(strcasecmp(value, "restart") == 0 ? "yes" : value,
	                  &r->t->machines[r->item].ha))
		return 0;
	return error_set(&r->why, -1, "expected restart or no");
}

static int read_failover(struct reader *r, const char *value)
{
	bool fast = r->t->machines[r->item].fast = strcasecmp(value, "fast") == 0;
	if (fast || strcasecmp(value, "normal") == 0)
		return 0;
	return error_set(&r->why, -1, "expected fast or normal");
}

static int read_allowed(struct reader *r, const char *value)
{
	uint64_t *nodes = &r->t->machines[r->item].nodes;
	char word[ITEM_SIZE] = "";
	const char *rest = value;
	next_item(&rest, word);
	if (*nodes == 0 && *rest == '\0' && cast_node(&r->t->cast, word) < 0 &&
	    vm_placement_clears(word))
		return 0;
	if (find_nodes(r, value, nodes) != 0)
		return -1;
	if (__builtin_popcountll(*nodes) > VM_NODES_MAX)
		return error_set(&r->why, -1, "a rule can name at most %d nodes", VM_NODES_MAX);
	return find_hosts(r, "", __builtin_popcountll(*nodes), nodes);
}

static int read_apart(struct reader *r, const char *value)
{
	if (vm_group_parse(value, r->t->machines[r->item].apart))
		return 0;
	return error_set(&r->why, -1, "expected " VM_GROUP_FORM);
}

static int find_pair(const struct topology *t, const char *name)
{
	for (uint32_t i = 0; i < t->pair_count; i++) {
		if (strcmp(t->pairs[i].name, name) == 0)
			return (int)i;
	}
	return -1;
}

static int read_disk(struct reader *r, const char *value)
{
	int pair = find_pair(r->t, value);
	r->t->machines[r->item].pair = pair;
	return pair >= 0 ? 0 : error_set(&r->why, -1, "there is no section [drbd %.70s]", value);
}

static int read_pattern(struct reader *r, const char *word, struct failure_pattern *out)
{
	uint32_t kind = 0;
	if (strncasecmp(word, "any-", 4) == 0 &&
	    choice_parse(FAILURE_KIND_NAMES "|failure", word + 4, &kind, NULL) == 0) {
		out->kinds = kind == FAILURE_KINDS ? FAILURE_KINDS_ALL : 1U << kind;
		return 0;
	}
	out->kinds = 1U << (cast_node(&r->t->cast, word) >= 0 ? FAILURE_NODE : FAILURE_ROOM);
	out->nodes = cast_group(&r->t->cast, word);
	if (out->nodes != 0)
		return 0;
	return error_set(&r->why, -1,
	                 "expected any-node, any-room, any-link, any-one-way-link, any-pause, "
	                 "any-stalled-disk, any-failure, a node or a room, not '%.70s'",
	                 word);
}

static int read_survives(struct reader *r, const char *value)
{
	struct topology *t = r->t;
	while (*(value += strspn(value, "," BLANKS)) != '\0') {
		char words[2][ITEM_SIZE] = {"", ""};
		struct expectation e = {.line = r->line};
		do {
			value += strspn(value, e.count > 0 ? "+" BLANKS : "");
			size_t size = strcspn(value, "+," BLANKS);
			if (e.count == 2)
				return error_set(&r->why, -1,
				                 "at most two failures can be combined");
			say(words[e.count], ITEM_SIZE, "%.*s", (int)size, value);
			if (read_pattern(r, words[e.count], &e.patterns[e.count]) != 0)
				return -1;
			e.count++;
			value += size + strspn(value + size, BLANKS);
		} while (*value == '+');
		if (t->expectation_count == EXPECTATIONS_MAX)
			return error_set(&r->why, -1, "there can be at most %d expectations",
			                 EXPECTATIONS_MAX);
		say(e.text, sizeof e.text, "%s%s%s", words[0], e.count == 2 ? "+" : "", words[1]);
		t->expectations[t->expectation_count++] = e;
	}
	return 0;
}

static int read_setting(struct reader *r, const char *name, const char *value)
{
	enum setting setting = 0;
	if (setting_find(text_bytes(name), &setting, &r->why) != 0)
		return -1;
	if (r->t->settings[setting][0] != '\0')
		return error_set(&r->why, -1, "'%s' is given twice", name);
	return setting_canonical(setting, value, r->t->settings[setting], &r->why);
}

static const struct key {
	enum section section;
	const char *spellings;
	enum pass pass;
	bool is_list;
	int (*read)(struct reader *r, const char *value);
} keys[] = {
    {IN_CLUSTER, "nodes|node", PASS_NODES, true, read_nodes},
    {IN_CLUSTER, "witness|witnesses", PASS_NODES, true, read_witnesses},
    {IN_CLUSTER, "master", PASS_PAIRS, false, read_master},
    {IN_CLUSTER, "voting", PASS_PAIRS, true, read_voting},
    {IN_CLUSTER, "fence", PASS_NODES, false, read_fence},
    {IN_ROOM, "nodes|node", PASS_NODES, true, read_nodes},
    {IN_ROOM, "witness|witnesses", PASS_NODES, true, read_witnesses},
    {IN_LINK, "delay", PASS_REST, false, read_delay},
    {IN_LINK, "loss", PASS_REST, false, read_loss},
    {IN_DRBD, "nodes", PASS_PAIRS, false, read_replicas},
    {IN_DRBD, "type", PASS_PAIRS, false, read_type},
    {IN_MACHINE, "host|node", PASS_REST, false, read_host},
    {IN_MACHINE, "ha", PASS_REST, false, read_ha},
    {IN_MACHINE, "failover|fail-over", PASS_REST, false, read_failover},
    {IN_MACHINE, "drbd", PASS_REST, false, read_disk},
    {IN_MACHINE, "nodes", PASS_REST, true, read_allowed},
    {IN_MACHINE, "apart", PASS_REST, false, read_apart},
    {IN_EXPECT, "survives", PASS_REST, true, read_survives},
};

static int read_key(struct reader *r, const char *name, const char *value)
{
	if (r->section == IN_NONE)
		return error_set(&r->why, -1, "expected a section first, such as [room NAME]");
	if (r->section == IN_SETTINGS)
		return r->pass == PASS_REST ? read_setting(r, name, value) : 0;
	for (uint32_t i = 0, spelling = 0; i < sizeof keys / sizeof keys[0]; i++) {
		const struct key *key = &keys[i];
		if (key->section != r->section ||
		    choice_parse(key->spellings, name, &spelling, NULL) != 0)
			continue;
		if (r->keys_seen >> i & 1 && !key->is_list)
			return error_set(&r->why, -1, "'%s' is given twice", name);
		r->keys_seen |= 1U << i;
		r->list = key->is_list ? key : NULL;
		return key->pass == r->pass ? key->read(r, value) : 0;
	}
	return error_set(&r->why, -1, "unknown key '%.70s': %s takes %s", name,
	                 sections[r->section].form, sections[r->section].keys);
}

/* ---- sections ---- */

/* Each returns the position of the new item, or -1. */
static int add_link(struct reader *r, const char *one, const char *other)
{
	struct topology *t = r->t;
	if (t->link_count == TOPOLOGY_LINKS_MAX)
		return error_set(&r->why, -1, "there can be at most %d links", TOPOLOGY_LINKS_MAX);
	uint64_t from = cast_group(&t->cast, one), to = cast_group(&t->cast, other);
	for (const struct topology_link *l = t->links; from != 0 && l < t->links + t->link_count;
	     l++) {
		uint64_t a = cast_group(&t->cast, l->ends[0]), b = cast_group(&t->cast, l->ends[1]);
		if ((a == from && b == to) || (a == to && b == from))
			return error_set(
			    &r->why, -1,
			    "[link %s %s] describes this link already; its delay and loss "
			    "apply in both directions",
			    l->ends[0], l->ends[1]);
	}
	for (int end = 0; end < 2; end++) {
		const char *name = end == 0 ? one : other;
		if (cast_group(&t->cast, name) == 0)
			return error_set(&r->why, -1, "there is no room or node '%.70s'", name);
		say(t->links[t->link_count].ends[end], GROUP_NAME_SIZE, "%s", name);
	}
	return (int)t->link_count++;
}

static int add_pair(struct reader *r, const char *name)
{
	struct topology *t = r->t;
	if (t->pair_count == MIRRORS_MAX)
		return error_set(&r->why, -1, "at most %d DRBD pairs can be simulated",
		                 MIRRORS_MAX);
	if (find_pair(t, name) >= 0)
		return error_set(&r->why, -1, "the DRBD pair '%s' is listed twice", name);
	say(t->pairs[t->pair_count].name, sizeof t->pairs[0].name, "%s", name);
	return label_check(name, NAME_MAX_SIZE, &r->why) != 0 ? -1 : (int)t->pair_count++;
}

static int add_machine(struct reader *r, const char *name)
{
	struct topology *t = r->t;
	if (t->machine_count == GUESTS_MAX)
		return error_set(
		    &r->why, -1,
		    "at most %d machines can be simulated; list one for each host and storage",
		    GUESTS_MAX);
	for (uint32_t i = 0; i < t->machine_count; i++) {
		if (strcmp(t->machines[i].name, name) == 0)
			return error_set(&r->why, -1, "the machine '%s' is listed twice", name);
	}
	t->machines[t->machine_count] = (struct topology_machine){.pair = -1, .ha = true};
	say(t->machines[t->machine_count].name, sizeof t->machines[0].name, "%s", name);
	return label_check(name, VM_NAME_MAX, &r->why) != 0 ? -1 : (int)t->machine_count++;
}

static const char *machine_problem(const struct topology *t, const struct topology_machine *machine)
{
	if (machine->host == 0)
		return "the machine needs 'host = NODE'";
	if (machine->nodes != 0 && !(machine->nodes & machine->host))
		return "the machine's host is not among its 'nodes'";
	if (machine->fast && (!machine->ha || machine->pair < 0 || t->pairs[machine->pair].classic))
		return "'failover = fast' needs 'ha = restart', and a DRBD pair that is not "
		       "classic";
	if (machine->pair < 0)
		return NULL;
	if (!(t->pairs[machine->pair].hosts & machine->host))
		return "the machine's host is not a node of its DRBD pair";
	if (t->pairs[machine->pair].classic && machine->ha && !t->fence)
		return "a machine on a classic DRBD pair needs 'ha = no', or 'fence = yes' in "
		       "[cluster]";
	return NULL;
}

static int end_section(struct reader *r)
{
	const struct topology *t = r->t;
	const char *problem = NULL;
	if (r->section == IN_NONE || sections[r->section].pass != r->pass)
		return 0;
	if (r->section == IN_ROOM && t->cast.rooms[r->item] == 0)
		problem = "the room needs 'nodes = ...' or 'witness = ...'";
	else if (r->section == IN_DRBD && t->pairs[r->item].hosts == 0)
		problem = "the DRBD pair needs 'nodes = NODE, NODE'";
	else if (r->section == IN_EXPECT && t->expectation_count == 0)
		problem = "the section needs a line such as 'survives = any-node'";
	else if (r->section == IN_MACHINE)
		problem = machine_problem(t, &t->machines[r->item]);
	if (problem == NULL)
		return 0;
	r->line = r->section_line;
	return error_set(&r->why, -1, "%s", problem);
}

static int begin_section(struct reader *r, const char *title)
{
	char words[4][ITEM_SIZE] = {""};
	uint32_t count = 0;
	uint32_t section = 0;
	int item = 0;
	while (count < 4 && next_item(&title, words[count]))
		count++;
	if (choice_parse("cluster|room|link|drbd|machine|settings|expect", words[0], &section,
	                 NULL) != 0)
		return error_set(
		    &r->why, -1,
		    "unknown section '%.70s': expected cluster, room, link, drbd, machine, "
		    "settings or expect",
		    words[0]);
	if (count != sections[section].names + 1)
		return error_set(&r->why, -1, "expected %s; a name is one word",
		                 sections[section].form);
	r->section = (enum section)section;
	r->section_line = r->line;
	r->keys_seen = 0;
	r->list = NULL;
	if (sections[section].pass != r->pass)
		return 0;
	if (section == IN_ROOM)
		item = cast_add_room(&r->t->cast, words[1], &r->why);
	else if (section == IN_LINK)
		item = add_link(r, words[1], words[2]);
	else if (section == IN_DRBD)
		item = add_pair(r, words[1]);
	else if (section == IN_MACHINE)
		item = add_machine(r, words[1]);
	r->item = (uint32_t)item;
	return item < 0 ? -1 : 0;
}

/* ---- lines ---- */

static char *trim(char *text)
{
	text[text_line_trim(text, strlen(text))] = '\0';
	return text + strspn(text, BLANKS);
}

/* A comment begins after a blank. No name has a quote or a no-break space, so they become blanks.
 */
static void strip(char *line)
{
	for (char *at = line; *at != '\0'; at++) {
		if (strncmp(at, "\xc2\xa0", 2) == 0)
			at[0] = at[1] = ' ';
		if (*at == '"' || *at == '\'')
			*at = ' ';
		if ((*at == '#' || *at == ';') &&
		    (at == line || strchr(BLANKS "]", at[-1]) != NULL)) {
			*at = '\0';
			return;
		}
	}
}

static int read_line(struct reader *r, const uint8_t *bytes, size_t size)
{
	char line[LINE_SIZE];
	if (size >= sizeof line)
		return error_set(&r->why, -1, "the line is longer than %d bytes", LINE_SIZE - 1);
	memcpy(line, bytes, size);
	line[size] = '\0';
	size = text_line_trim(line, size);
	line[size] = '\0';
	if (text_line_problem(line, size) != NULL)
		return error_set(&r->why, -1, "%s", text_line_problem(line, size));
	strip(line);
	char *text = trim(line);
	char *mark = strchr(text, *text == '[' ? ']' : '=');
	if (mark == NULL && *text != '[')
		mark = strstr(text, ": ");
	if (*text == '\0')
		return 0;
	if (mark == NULL && text != line && r->list != NULL)
		return r->list->pass == r->pass ? r->list->read(r, text) : 0;
	if (mark == NULL || (*text == '[' && mark[1] != '\0'))
		return error_set(&r->why, -1, "expected '[section]' or 'key = value'");
	*mark = '\0';
	if (*text == '[')
		return end_section(r) != 0 ? -1 : begin_section(r, text + 1);
	return read_key(r, trim(text), trim(mark + 1));
}

static int read_pass(struct reader *r, struct bytes text)
{
	for (size_t at = 0; at < text.size;) {
		const uint8_t *newline = memchr(text.data + at, '\n', text.size - at);
		size_t end = newline != NULL ? (size_t)(newline - text.data) : text.size;
		r->line++;
		if (read_line(r, text.data + at, end - at) != 0)
			return -1;
		at = end + 1;
	}
	if (end_section(r) != 0)
		return -1;
	r->line = 1;
	if (cast_all(&r->t->cast) == r->t->cast.witnesses)
		return error_set(
		    &r->why, -1,
		    "there is no host: add 'nodes = ...' to a [room NAME] or to [cluster]");
	return 0;
}

int topology_parse(struct bytes text, const char *name, struct topology *out, struct error *error)
{
	*out = (struct topology){.seed = 1};
	for (enum pass pass = 0; pass < PASSES; pass++) {
		struct reader r = {.t = out, .pass = pass, .section = IN_NONE};
		if (read_pass(&r, text) != 0)
			return error_set(error, -1, "%s:%u: %s", name, r.line, r.why.text);
	}
	return 0;
}
