#include "node/cli/terminal/human.h"
#include "node/commands/json.h"
#include "node/cli/request.h"
#include "node/cli/show/show.h"

#include <string.h>

#define QUARANTINE_MOST_MS 3600000 /* longer is for ever: no lease lasts as long */

/* What a standing other than member means, and what to do. NULL: nothing to say. */
static const struct {
	const char *standing, *notice;
} standings[] = {
    {"starting", "this node is starting: it takes part once the start is recorded on its disk"},
    {"joining", "this node is joining: it takes part once a master has committed the join"},
    {"leaving", "this node is leaving"},
    {"left",
     "this node has left its cluster; to use it again: essaim node reset, then essaim join"},
    {"removed",
     "this node was removed from its cluster permanently; to use it again: essaim node reset, "
     "then essaim join with a new token"},
    {"old generation",
     "the cluster was recreated without this node; to bring it back: essaim node "
     "reset, then essaim join with a new token"},
    {"copy",
     "this node runs on a copy of a member's data folder, or on changed hardware, and takes no part in the cluster; "
     "if only its hardware or machine ID has changed: essaim node moved; to make a copy a node of its own: "
     "essaim node reset, then essaim join with a new token"},
    {"diverged",
     "this node's ledger is damaged or differs from the majority's, so it takes no part in the cluster; to bring it back: essaim node "
     "rejoin"},
    {"outdated",
     "this node's data folder is older than the other members, so it takes no part in the cluster; to bring it back: "
     "essaim node reset, then essaim join with a token from 'essaim node replace' on a member. "
     "If no member has a ledger, first run 'essaim cluster backup' here, and restore that"},
    {"stopped", "this daemon is stopping"},
};

void show_node_restarts(const struct invocation *in, const json_t *result)
{
	if (json_is_true(json_object_get(result, "dry_run")))
		puts("the node would return to its cluster; nothing was changed");
	else
		puts("the node is returning to its cluster: see 'essaim status'");
}

static bool is_blank(const json_t *status)
{
	return json_member(status, "cluster") == NULL &&
	       strcmp(json_text(status, "standing"), "uninitialised") == 0;
}

static void show_blank(const json_t *status)
{
	const char *name = json_text(status, "node");
	printf("This node%s%s%s belongs to no cluster yet.\n\n", *name ? " (" : "", name,
	       *name ? ")" : "");
	printf("  essaim init                           create a new cluster\n");
	printf("  essaim join ADDRESS... --token TOKEN  join one; get a token on a member with\n");
	printf("                                        essaim token create\n");
	if (*json_text(status, "join_problem"))
		show_notice("it keeps trying to join, as configured in essaim.conf: %s", json_text(status, "join_problem"));
	if (json_truth(status, "disk_failed"))
		show_notice("its disk is failing: see the daemon's log");
}

static void show_node_line(const json_t *status)
{
	char uptime[HUMAN_SIZE];
	human_duration(json_number(status, "uptime_s") * 1000, uptime);
	show_field("node", "%s, %s, up %s, version %s", json_text(status, "node"),
		   json_truth(status, "self_master") ? "master" : json_text(status, "standing"),
		   uptime, json_text(status, "version"));
	const char *configured = json_text(status, "configured_name");
	if (*configured && strcmp(configured, json_text(status, "node")) != 0)
		show_field("", "the configured name '%s' is ignored: see essaim node rename", configured);
}

static void show_master_line(const json_t *status)
{
	const json_t *master = json_member(status, "master");
	if (master == NULL)
		show_field("master", "none");
	else if (*json_text(status, "relay"))
		show_field("master", "%s, epoch %lld, reached through %s", json_text(master, "name"),
			   (long long)json_number(master, "epoch"), json_text(status, "relay"));
	else
		show_field("master", "%s, epoch %lld, %s of its lease left",
			   json_text(master, "name"), (long long)json_number(master, "epoch"),
			   show_duration(status, "lease_remaining_ms"));
}

/* Why there are not as many as wanted; on two lines, since it is a whole sentence. */
static void show_voters(const json_t *status)
{
	const json_t *voters = json_member(status, "voters");
	long long total = json_number(voters, "total"), wanted = json_number(status, "voters_wanted");
	show_field("voters", "%lld of %lld reachable, %lld needed",
		   (long long)json_number(voters, "reachable"), total,
		   (long long)json_number(voters, "needed"));
	if (json_array_size(json_member(status, "voters_impaired")) > 0)
		show_field("", "only %lld can vote and store writes", (long long)json_number(status, "voters_usable"));
	if (wanted != 0 && wanted != total)
		show_field("", "%lld wanted: %s", wanted, json_text(status, "voters_why"));
}

/* Only while they differ: an upgrade is under way. */
static void show_versions(const json_t *status)
{
	const char *version;
	json_t *count, *versions = json_member(status, "versions");
	char text[256] = "";
	if (json_object_size(versions) < 2)
		return;
	json_object_foreach(versions, version, count)
	{
		size_t used = strlen(text);
		snprintf(text + used, sizeof text - used, "%s%lld on %s", used ? ", " : "",
			 (long long)json_integer_value(count), version);
	}
	show_field("versions", "%s; the cluster works at level %lld (essaim node list --wide)", text,
		   (long long)json_number(status, "level"));
}

static void show_ledger_use(const json_t *ledger)
{
	char used[HUMAN_SIZE], limit[HUMAN_SIZE];
	if (ledger == NULL)
		return;
	human_size(json_number(ledger, "used_bytes"), used);
	human_size(json_number(ledger, "user_limit_bytes"), limit);
	show_field("", "%s of %s used", used, limit);
	if (json_number(ledger, "user_limit_rows") > 0)
		show_field("", "%lld of %lld records used", (long long)json_number(ledger, "rows"),
			   (long long)json_number(ledger, "user_limit_rows"));
}

static void show_counts(const json_t *status)
{
	const json_t *members = json_member(status, "members");
	show_voters(status);
	show_field("members", "%lld of %lld reachable",
		   (long long)json_number(members, "reachable"),
		   (long long)json_number(members, "total"));
	show_field("ledger", "entry %lld committed, %lld applied",
		   (long long)json_number(status, "commit"),
		   (long long)json_number(status, "applied"));
	show_ledger_use(json_member(status, "ledger"));
}

static void show_dropped(const json_t *status)
{
	const char *reason;
	json_t *count;
	char text[512] = "";
	json_object_foreach(json_member(status, "dropped"), reason, count)
	{
		size_t used = strlen(text);
		if (json_integer_value(count) > 0)
			snprintf(text + used, sizeof text - used, "%s%lld %s", used ? ", " : "",
				 (long long)json_integer_value(count), reason);
	}
	if (*text)
		show_field("dropped", "%s", text);
}

/* ---- what needs attention; each returns how many notices it gave ---- */

static int notice_standing(const json_t *status)
{
	for (size_t i = 0; i < sizeof standings / sizeof *standings; i++) {
		if (strcmp(standings[i].standing, json_text(status, "standing")) == 0) {
			show_notice("%s", standings[i].notice);
			return 1;
		}
	}
	return 0;
}

static int notice_clones(const json_t *status)
{
	char names[256];
	const json_t *clones = json_member(status, "clones");
	if (json_array_size(clones) == 0)
		return 0;
	show_names(clones, "", names, sizeof names);
	show_notice("in use in two places: the key of %s (essaim node show NAME)", names);
	return 1;
}

/* What seizures do to this node. */
static int notice_seizures(const json_t *status)
{
	const char *by = json_text(status, "superseded_by");
	const char *consented = json_text(status, "consented_to");
	int given = 0;
	if (*by && json_truth(status, "rival")) {
		show_notice("%s seized the cluster at the same time as this node's side, and takes precedence: "
			    "this side has stopped, and its writes since then are lost", by);
		given++;
	} else if (*by) {
		show_notice("%s created the newer generation", by);
		given++;
	}
	if (*consented) {
		show_notice("%s is seizing the cluster: this node follows it, and does not vote until that "
			    "has ended; if %s is lost: essaim master seize --dead %s", consented,
			    consented, consented);
		given++;
	}
	if (*json_text(status, "seizing")) {
		show_notice("this node is seizing the cluster (%s)", json_text(status, "seizing"));
		given++;
	}
	return given;
}

static int notice_own_trouble(const json_t *status)
{
	int given = 0;
	if (json_truth(status, "disk_failed")) {
		show_notice(
		    "this node's disk is failing: it does not vote until a write succeeds; see the "
		    "daemon's log and the free space");
		given++;
	} else if (json_number(status, "quarantine_ms") > QUARANTINE_MOST_MS) {
		show_notice("this node's data folder is older than its last start or its ledger was discarded, "
			    "so it has no vote until it has rejoined: essaim node rejoin");
		given++;
	} else if (json_number(status, "quarantine_ms") > 0) {
		show_notice("this node does not vote for another %s: quarantine after a restart",
			    show_duration(status, "quarantine_ms"));
		given++;
	}
	/* Failed probes over a cut link raise the health score too. */
	if (json_number(status, "health") > 0 && !*json_text(status, "relay") &&
	    json_array_size(json_member(status, "cut_from")) == 0) {
		show_notice(
		    "this node is slow or overloaded (health %lld; 0 is best, 8 is worst): it waits "
		    "longer before suspecting other nodes",
		    (long long)json_number(status, "health"));
		given++;
	}
	if (json_number(json_member(status, "dropped"), "clone") > 0) {
		show_notice(
		    "the key of one node is in use in two places: look for a copied data folder");
		given++;
	}
	return given;
}

static int notice_links(const json_t *status)
{
	char names[256];
	const char *self = json_text(status, "node"), *relay = json_text(status, "relay");
	show_names(json_member(status, "cut_from"), "", names, sizeof names);
	if (*relay)
		show_notice("%s is master; %s cannot reach it, %s can and relays its requests",
			    json_text(json_member(status, "master"), "name"), self, relay);
	if (*names)
		show_notice("the link from %s to %s is cut", self, names);
	size_t i;
	json_t *link, *others = json_member(status, "cut_elsewhere");
	json_array_foreach(others, i, link)
		show_notice("the link from %s to %s is cut", json_text(link, "from"), json_text(link, "to"));
	return (*relay != '\0') + (*names != '\0') + (int)json_array_size(others);
}

static int notice_voters(const json_t *status)
{
	size_t i;
	json_t *voter, *impaired = json_member(status, "voters_impaired");
	json_array_foreach(impaired, i, voter) show_notice("%s", json_text(voter, "why"));
	return (int)json_array_size(impaired);
}

static int notice_moved(const json_t *status)
{
	const json_t *members = json_member(status, "members");
	if (!*json_text(status, "moved_from") || json_number(members, "reachable") == json_number(members, "total"))
		return 0;
	show_notice("the ledger still has this node at %s; if the others have moved too, give it the new address "
		    "of one of them: essaim join ADDRESS", json_text(status, "moved_from"));
	return 1;
}

static void voters_missing(const json_t *nodes, char *out, size_t size)
{
	size_t i;
	json_t *node;
	*out = '\0';
	json_array_foreach(nodes, i, node)
	{
		size_t used = strlen(out);
		if (json_truth(node, "voter") && strcmp(json_text(node, "state"), "reachable") != 0)
			snprintf(out + used, size - used, "%s%s (%s)", used ? ", " : "",
				 json_text(node, "name"), json_text(node, "state"));
	}
}

static int notice_no_master(const json_t *status, const json_t *nodes)
{
	const json_t *voters = json_member(status, "voters");
	long long reachable = json_number(voters, "reachable"),
		  needed = json_number(voters, "needed");
	char missing[512];
	if (json_member(status, "master") != NULL)
		return 0;
	if (json_array_size(json_member(status, "cut_from")) > 0 && reachable >= needed) {
		show_notice("this node reaches no master and cannot write; other members may have one");
		return 1;
	}
	if (json_array_size(json_member(status, "voters_impaired")) > 0 && reachable >= needed &&
	    json_number(status, "voters_usable") < needed) {
		show_notice("there is no master: too few of the reachable voters can vote");
		return 1;
	}
	if (reachable >= needed) {
		show_notice(
		    "there is no master: enough voters are reachable, an election is under way");
		return 1;
	}
	voters_missing(nodes, missing, sizeof missing);
	show_notice(
	    "there is no master: %lld voter%s reachable, %lld needed%s%s; nothing can be written%s",
	    reachable, reachable == 1 ? " is" : "s are", needed, *missing ? "; missing: " : "",
	    missing, json_number(status, "commit") > 0 ? ", 'essaim kv get KEY --local' still reads" : "");
	return 1;
}

static int notice_members(const json_t *nodes)
{
	size_t i;
	json_t *node;
	int given = 0;
	char why[512];
	json_array_foreach(nodes, i, node)
	{
		show_why(node, why, sizeof why);
		if (*why == '\0')
			continue;
		show_notice("%s", why);
		given++;
	}
	return given;
}

/* What the doctor has to say is told there; here only that there is something. */
static int notice_findings(const struct globals *globals)
{
	size_t i;
	json_t *finding, *examined = request_quietly(globals, "doctor examine");
	int errors = 0, warnings = 0;
	json_array_foreach(json_member(examined, "findings"), i, finding)
	{
		errors += strcmp(json_text(finding, "severity"), "error") == 0;
		warnings += strcmp(json_text(finding, "severity"), "warning") == 0;
	}
	json_decref(examined);
	if (errors + warnings == 0)
		return 0;
	show_notice("the doctor finds %d error%s and %d warning%s: essaim doctor", errors, errors == 1 ? "" : "s",
		    warnings, warnings == 1 ? "" : "s");
	return 1;
}

/* Node list is asked for only if there is a gap to explain. */
static bool all_present(const json_t *status)
{
	const json_t *members = json_member(status, "members");
	return json_member(status, "master") != NULL &&
	       json_number(members, "reachable") == json_number(members, "total");
}

void show_status(const struct invocation *in, const json_t *status)
{
	if (is_blank(status)) {
		show_blank(status);
		return;
	}
	if (json_member(status, "cluster") == NULL)
		show_field("cluster", "none yet");
	else
		show_field("cluster", "%s, generation %lld, profile %s",
			   json_text(status, "cluster"),
			   (long long)json_number(status, "generation"),
			   json_text(status, "profile"));
	show_node_line(status);
	show_master_line(status);
	show_counts(status);
	show_versions(status);
	show_dropped(status);
	putchar('\n');
	json_t *nodes = all_present(status) ? NULL : request_quietly(in->globals, "node list");
	int given = notice_standing(status);
	/* A node that takes no part has no news of the others. */
	if (given == 0) {
		given += notice_moved(status);
		given += notice_no_master(status, nodes);
		given += notice_members(nodes);
		given += notice_links(status);
		given += notice_voters(status);
	}
	given += notice_seizures(status) + notice_clones(status);
	given += notice_own_trouble(status);
	if (strcmp(json_text(status, "standing"), "member") == 0)
		given += notice_findings(in->globals);
	if (given == 0)
		printf("All is well.\n");
	json_decref(nodes);
}
