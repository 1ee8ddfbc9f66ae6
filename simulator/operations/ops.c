/*
 * ops.c: the command line of the engine's simulator.
 */
#include "simulator/operations/ops.h"

#include <inttypes.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "simulator/operations/crowd.h"
#include "simulator/operations/failed_disks.h"
#include "simulator/operations/fencing.h"
#include "simulator/operations/model.h"
#include "simulator/operations/takeover.h"

const char ops_usage[] =
    "  essaim-sim ops [enumerate | volumes | vms | model NAME | sweep | thousand | list]... [--seeds A..B] [--weaken RULE] [--verb VERB]\n"
    "      the operation engine among hosts whose tools hang, fail after they worked or lose "
    "their\n"
    "      answers: every crash point of every step for every node, every cancel and change of\n"
    "      master; drawn ones of all kinds; a thousand operations and a killed master; list: the\n"
    "      rules that --weaken can switch off\n"
    "  essaim-sim ops failed-disks\n"
    "  essaim-sim ops takeover\n"
    "      both disks of a DRBD pair fail and return in every order: the guest goes on\n"
    "  essaim-sim ops fencing\n"
    "      every order of link cuts, crashes and late commits on a DRBD pair: no machine starts on a stale copy\n";

static const struct {
	const char *name, *of, *sentence;
} weakenings[] = {
#define WEAK(bit, name, of, sentence) {name, of, sentence},
    ENGINE_WEAKENINGS(WEAK)
#undef WEAK
};

static int print(const char *part, const struct hosts_tally *t)
{
	printf(
	    "{\"part\": \"%s\", \"runs\": %" PRIu64 ", \"violations\": %" PRIu64
	    ", \"crashes\": %" PRIu64 ", \"adopted\": %" PRIu64 ", \"resumed\": %" PRIu64
	    ", \"probes\": %" PRIu64 ", \"job_runs\": %" PRIu64 ", \"found\": %" PRIu64 ", \"permitted\": %" PRIu64 ", \"freed\": %" PRIu64
	    ", \"done\": %u, \"failed\": %u, \"undone\": %u, \"unknown\": %u, \"first\": \"%s\"}\n",
	    part, t->runs, t->violations, t->crashes, t->adopted, t->resumed, t->probes,
	    t->job_runs, t->found, t->permitted, t->freed, t->ended[OPERATION_DONE], t->ended[OPERATION_FAILED],
	    t->ended[OPERATION_UNDONE], t->ended[OPERATION_UNKNOWN], t->first);
	return t->violations != 0;
}

static int misused(const char *what)
{
	fprintf(stderr, "essaim-sim: ops: '%s'?\nusage:\n%s", what, ops_usage);
	return 2;
}

static int weakening_of(const char *name)
{
	for (int i = 0; i < ENGINE_WEAK_COUNT; i++) {
		if (!strcmp(weakenings[i].name, name))
			return i;
	}
	return -1;
}

static int no_rule(const char *name)
{
	fprintf(stderr, "essaim-sim: ops: there is no rule '%s' to weaken; there are:", name);
	for (int i = 0; i < ENGINE_WEAK_COUNT; i++)
		fprintf(stderr, " %s", weakenings[i].name);
	fputc('\n', stderr);
	return 2;
}

struct asked {
	bool enumerate, volumes, vms, sweep, thousand;
	uint64_t first, last;
	uint32_t weakened;
	const char *model; /* a name, or "all" */
	const char *verb; /* of virtual machines: only that one */
};

static int run_models(const struct asked *asked)
{
	bool all = !strcmp(asked->model, "all"), found = all;
	int bad = 0;
	for (const struct hosts_model *const *model = hosts_models; *model; model++) {
		if (!all && strcmp(asked->model, (*model)->name))
			continue;
		struct hosts_tally t = {0};
		struct hosts_plan base = {.model = *model, .verb = asked->verb, .operations = 1, .seed = 1, .weakened = asked->weakened};
		(*model)->enumerate(&base, &t);
		if (!(asked->verb ? t.runs : t.ended[OPERATION_DONE]) && !t.violations++) /* One case may be meant to fail. */
			say(t.first, sizeof(t.first), "no operation succeeded");
		bad |= print((*model)->name, &t);
		found = true;
	}
	return found ? bad : misused(asked->model);
}

static int go(const struct asked *asked)
{
	struct hosts_tally t;
	bool stop = asked->weakened != 0;
	int bad = asked->model ? run_models(asked) : 0;
	if (asked->enumerate) {
		hosts_enumerate(asked->weakened, stop, &t);
		bad |= print("enumerate", &t);
	}
	if (asked->volumes && !(bad && stop)) {
		hosts_enumerate_volumes(true, &t);
		bad |= print("volumes", &t);
	}
	if (asked->vms && !(bad && stop)) {
		hosts_enumerate_vms(asked->verb, asked->weakened, true, &t);
		bad |= print("vms", &t);
	}
	if (asked->sweep && !(bad && stop)) {
		hosts_sweep(asked->first, asked->last, asked->weakened, stop, &t);
		bad |= print("sweep", &t);
	}
	if (asked->thousand && !(bad && stop)) {
		crowd_thousand(asked->first, asked->weakened, &t);
		bad |= print("thousand", &t);
	}
	return bad;
}

static int list(void)
{
	for (int i = 0; i < ENGINE_WEAK_COUNT; i++)
		printf("%-18s %-8s %s\n", weakenings[i].name, weakenings[i].of, weakenings[i].sentence);
	return 0;
}

int verb_ops(int argc, char **argv)
{
	struct asked asked = {.first = 1, .last = 1000};
	/* Each of many thousand runs allocates and frees megabytes. Keep them, or page faults take most of the time. */
	mallopt(M_MMAP_THRESHOLD, 32 << 20);
	mallopt(M_TRIM_THRESHOLD, 256 << 20);
	for (int i = 2; i < argc; i++) {
		if (!strcmp(argv[i], "enumerate"))
			asked.enumerate = true;
		else if (!strcmp(argv[i], "volumes"))
			asked.volumes = true;
		else if (!strcmp(argv[i], "vms"))
			asked.vms = true;
		else if (!strcmp(argv[i], "sweep"))
			asked.sweep = true;
		else if (!strcmp(argv[i], "thousand"))
			asked.thousand = true;
		else if (!strcmp(argv[i], "model") && i + 1 < argc)
			asked.model = argv[++i];
		else if (!strcmp(argv[i], "fencing") && argc == 3)
			return fencing_explore();
		else if (!strcmp(argv[i], "takeover") && argc == 3)
			return takeover_explore();
		else if (!strcmp(argv[i], "failed-disks") && argc == 3)
			return failed_disks_explore();
		else if (!strcmp(argv[i], "list"))
			return list();
		else if (!strcmp(argv[i], "--seeds") && i + 1 < argc &&
		         sscanf(argv[i + 1], "%" SCNu64 "..%" SCNu64, &asked.first, &asked.last) ==
		             2)
			i++;
		else if (!strcmp(argv[i], "--verb") && i + 1 < argc)
			asked.verb = argv[++i];
		else if (!strcmp(argv[i], "--weaken") && i + 1 < argc) {
			int bit = weakening_of(argv[++i]);
			if (bit < 0)
				return no_rule(argv[i]);
			asked.weakened |= 1u << bit;
		} else {
			return misused(argv[i]);
		}
	}
	if (!asked.model && !asked.enumerate && !asked.volumes && !asked.vms && !asked.sweep && !asked.thousand)
		asked.enumerate = asked.volumes = asked.vms = asked.sweep = asked.thousand = true;
	return go(&asked);
}
