/*
 * essaim-sim: the daemon's own libraries under virtual time.
 */
#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "simulator/faults/faults.h"
#include "simulator/operations/ops.h"
#include "simulator/play/play.h"
#include "simulator/report.h"
#include "simulator/faults/schedule.h"
#include "proto/crypto/seal.h"
#include "simulator/shrink/shrink.h"
#include "simulator/swarm/swarm_accident.h"
#include "simulator/swarm/swarm_report.h"
#include "simulator/sweep.h"
#include "simulator/topology/check.h"
#include "proto/text/text.h"
#include "simulator/weakening.h"

#ifdef NDEBUG
#define ASSERTIONS_ON 0
#else
#define ASSERTIONS_ON 1
#endif

static const char usage[] =
	"usage:\n"
	"  essaim-sim check FILE [--depth 2] [--only KIND,...] [--seed S] [--jobs N] [--write-plays FOLDER]\n"
	"                        [--sequential] [--json] [--junit FILE] [--html FILE]\n"
	"      simulates every failure of the cluster that FILE describes; `essaim cluster topology`\n"
	"      writes such a file; exit code 0 if its expectations hold, 1 if not, 2 for a bad file\n"
	"  essaim-sim play FILE... [--report] [--json] [--junit FILE] [--html FILE]\n"
	"                  [--exact | --rewrite] [--weaken RULE[,RULE]]\n"
	"      runs scripted scenarios and checks their `expect` lines; narration that differs is a\n"
	"      warning, or an error with --exact or --weaken\n"
	"  essaim-sim run [--nodes N] [--duration 1h] [--seed S] [--no-faults]\n"
	"                 [--trace | --trace-all] [--weaken RULE[,RULE]]\n"
	"                 [--beyond] [--kinds KIND,... | --without KIND,...] [--faults FILE] [--write-faults FILE]\n"
	"      one run; its result as JSON, exit code 1 if a check fails; --faults replays a list\n"
	"      that --write-faults or shrink wrote, with its nodes, duration and seed\n"
	"  essaim-sim run --membership [--nodes N] [--duration 60s] [--seed S] [--no-facts] [--trace]\n"
	"      simulates only membership, for large clusters: all nodes meet, one dies, ten die at once;\n"
	"      --no-facts: the nodes publish no facts\n"
	"  essaim-sim run --accident NAME [--nodes N] [--duration 60s] [--seed S] [--cores C] [--weaken RULE[,RULE]]\n"
	"      the same until the cluster is stable, then a failure known from other large clusters;\n"
	"      --accident-list lists these failures and their effects there; with --cores all daemons share\n"
	"      C processors, and --trace prints their load and the traffic every 5 s\n"
	"  essaim-sim sweep --seeds A..B [--jobs N] [--nodes N] [--duration D] [--no-faults]\n"
	"                   [--twice] [--keep-going] [--budget D] [--beyond] [--resume FILE]\n"
	"      many runs; stops at the first failed check and prints the command that replays it;\n"
	"      --budget bounds the CPU time; --beyond lets clocks drift beyond the bound: authority\n"
	"      may overlap then, which is counted, but the ledger must stay consistent; --resume keeps\n"
	"      the totals in FILE and continues from there, even after Ctrl-C: each seed is counted once\n"
	"  essaim-sim sweep --weaken RULE[,RULE] [--stored LIST] [--seeds A..B] ...\n"
	"      the same with rules switched off: the runs stored for them come first\n"
	"  essaim-sim sweep --weaken list\n"
	"      the rules that can be switched off\n"
	"  essaim-sim shrink [--nodes N] [--duration D] [--seed S] [--faults FILE] [--weaken RULE[,RULE]]\n"
	"                    [--write-faults FILE] [--write-play FILE] [--budget D]\n"
	"      removes faults, nodes, time and message losses or delays from a failing run for as\n"
	"      long as it fails, and writes what is left as a list or a play; --budget bounds the CPU\n"
	"      time (default 60s); if no file is named, both go to the current folder, named by seed\n";

struct options {
	struct run_settings run;
	struct sweep_settings sweep;
	enum play_narration narration;
	bool seeds_given, list;
	const char *faults_from, *faults_to, *play_to;
	const char *stored; /* NULL: those of the sources */
	struct check_options check;
	struct report_options reports;
	bool report; /* of plays, as a table */
	char **files; /* in argv */
	int file_count;
};

static _Noreturn void misused(const char *what, const char *subject)
{
	fprintf(stderr, "essaim-sim: %s '%s'\n%s", what, subject, usage);
	exit(2);
}

static uint64_t number_of(const char *text, const char *option)
{
	uint64_t value;
	if (!decimal_parse(text, UINT64_MAX, &value)) {
		fprintf(stderr, "essaim-sim: %s needs a number, not '%s'\n", option, text);
		exit(2);
	}
	return value;
}

static duration duration_of(const char *text)
{
	duration out;
	struct error error;
	if (duration_parse(text, &out, &error)) {
		fprintf(stderr, "essaim-sim: %s\n", error.text);
		exit(2);
	}
	return out;
}

static void seeds_of(const char *text, struct sweep_settings *out)
{
	char first[32];
	const char *dots = strstr(text, "..");
	if (!dots || (size_t)(dots - text) >= sizeof(first)) {
		fprintf(stderr, "essaim-sim: --seeds needs A..B, not '%s'\n", text);
		exit(2);
	}
	snprintf(first, sizeof(first), "%.*s", (int)(dots - text), text);
	out->first = number_of(first, "--seeds");
	out->last = number_of(dots + 2, "--seeds");
	if (out->first > out->last) {
		fprintf(stderr, "essaim-sim: --seeds '%s' is empty\n", text);
		exit(2);
	}
}

static void accident_of(const char *text, struct run_settings *run)
{
	enum swarm_accident accident;
	if (!swarm_accident_parse(text, &accident)) {
		fprintf(stderr, "essaim-sim: unknown accident '%s'; the accidents are:\n", text);
		swarm_accident_list(stderr);
		exit(2);
	}
	run->accident = accident;
	run->membership_only = true;
}

static fault_set kinds_of(const char *text)
{
	fault_set kinds;
	if (fault_kinds_parse(text, &kinds))
		return kinds;
	fprintf(stderr, "essaim-sim: --kinds '%s' names an unknown fault; the faults are:", text);
	for (int kind = 0; kind < FAULT_COUNT; kind++)
		fprintf(stderr, " %s", fault_name((enum fault_kind)kind));
	fputc('\n', stderr);
	exit(2);
}

static void weaken_of(const char *names, struct options *o)
{
	struct error error;
	o->list = !strcmp(names, "list");
	if (o->list || !weakening_parse(names, &o->run.weakened, &error))
		return;
	fprintf(stderr, "essaim-sim: %s\n", error.text);
	exit(2);
}

static bool flag(struct options *o, const char *word)
{
	if (!strcmp(word, "--no-faults"))
		o->run.faults = false;
	else if (!strcmp(word, "--membership"))
		o->run.membership_only = true;
	else if (!strcmp(word, "--accident-list"))
		swarm_accident_list(stdout), exit(0);
	else if (!strcmp(word, "--no-facts"))
		o->run.facts_off = true;
	else if (!strcmp(word, "--beyond"))
		o->run.beyond = true;
	else if (!strcmp(word, "--trace"))
		o->run.trace = stderr;
	else if (!strcmp(word, "--trace-all"))
		o->run.trace = stderr, o->run.trace_all = true;
	else if (!strcmp(word, "--twice"))
		o->sweep.twice = true;
	else if (!strcmp(word, "--keep-going"))
		o->sweep.keep_going = true;
	else if (!strcmp(word, "--rewrite"))
		o->narration = NARRATION_REWRITE;
	else if (!strcmp(word, "--exact"))
		o->narration = NARRATION_EXACT;
	else if (!strcmp(word, "--sequential"))
		o->check.sequential = true;
	else if (!strcmp(word, "--json"))
		o->reports.json = true;
	else if (!strcmp(word, "--report"))
		o->report = true;
	else if (!strcmp(word, "--help") || !strcmp(word, "-h"))
		fputs(usage, stdout), exit(0);
	else
		return false;
	return true;
}

static bool valued(struct options *o, const char *word, const char *value)
{
	if (!strcmp(word, "--nodes"))
		o->run.nodes = (uint32_t)number_of(value, word);
	else if (!strcmp(word, "--duration"))
		o->run.length = duration_of(value);
	else if (!strcmp(word, "--kinds"))
		o->run.kinds = kinds_of(value);
	else if (!strcmp(word, "--without"))
		o->run.kinds = FAULTS_ALL & ~kinds_of(value);
	else if (!strcmp(word, "--seed"))
		o->run.seed = number_of(value, word);
	else if (!strcmp(word, "--seeds"))
		seeds_of(value, &o->sweep), o->seeds_given = true;
	else if (!strcmp(word, "--jobs"))
		o->sweep.jobs = (uint32_t)number_of(value, word);
	else if (!strcmp(word, "--weaken"))
		weaken_of(value, o);
	else if (!strcmp(word, "--faults"))
		o->faults_from = value;
	else if (!strcmp(word, "--write-faults"))
		o->faults_to = value;
	else if (!strcmp(word, "--write-play"))
		o->play_to = value;
	else if (!strcmp(word, "--accident"))
		accident_of(value, &o->run);
	else if (!strcmp(word, "--cores"))
		o->run.cores = (uint32_t)number_of(value, word);
	else if (!strcmp(word, "--stored"))
		o->stored = value;
	else if (!strcmp(word, "--resume"))
		o->sweep.resume = value;
	else if (!strcmp(word, "--budget"))
		o->sweep.budget = duration_of(value);
	else if (!strcmp(word, "--depth"))
		o->check.depth = number_of(value, word);
	else if (!strcmp(word, "--only"))
		o->check.only = value;
	else if (!strcmp(word, "--write-plays"))
		o->check.plays = value;
	else if (!strcmp(word, "--junit"))
		o->reports.junit = value;
	else if (!strcmp(word, "--html"))
		o->reports.html = value;
	else
		return false;
	return true;
}

static bool is_among(const char *word, const char *choices)
{
	char name[32];
	uint32_t position;
	snprintf(name, sizeof(name), "%.*s", (int)strcspn(word, "="), word);
	return !choice_parse(choices, name, &position, NULL);
}

/* An option that is silently ignored would let a CI job pass without doing what was asked. */
static bool applies(const char *option, const char *verb)
{
	if (is_among(option, "--depth|--sequential|--only|--write-plays"))
		return is_among(verb, "check");
	if (is_among(option, "--json|--junit|--html|--report"))
		return is_among(verb, "check|play");
	return !is_among(verb, "check") || is_among(option, "--seed|--jobs|--help|-h");
}

static void parse(int argc, char **argv, struct options *o)
{
	long cores = sysconf(_SC_NPROCESSORS_ONLN);
	*o = (struct options){.files = argv + 2, .check.depth = 1};
	o->run = (struct run_settings){
		.nodes = 5, .length = 600 * SECOND, .seed = 1, .faults = true};
	o->sweep.jobs = cores > 256 ? 256 : cores > 0 ? (uint32_t)cores : 1;
	o->sweep.first = 1, o->sweep.last = 100; /* when rules are weakened; else they must be given */
	for (int i = 2; i < argc; i++) {
		if (argv[i][0] != '-' || argv[i][1] == '\0') {
			o->files[o->file_count++] = argv[i];
			continue;
		}
		if (!applies(argv[i], argv[1]))
			misused("this command has no option", argv[i]);
		if (flag(o, argv[i]))
			continue;
		char *value = strchr(argv[i], '=');
		if (value != NULL) { /* --weaken=RULE */
			*value++ = '\0';
			if (!valued(o, argv[i], value))
				misused("unknown option", argv[i]);
			continue;
		}
		if (i + 1 >= argc || !valued(o, argv[i], argv[i + 1]))
			misused("unknown or incomplete option", argv[i]);
		i++;
	}
	if (o->run.nodes < 1 || o->run.nodes > MEMBERS_MAX)
		misused("expected 1 to 4096 for", "--nodes");
	if (o->sweep.jobs < 1 || o->sweep.jobs > 256)
		misused("expected 1 to 256 for", "--jobs");
	o->sweep.run = o->run;
	o->sweep.run.trace = NULL;
}

/* What --faults names, into the run's settings. */
static void take_schedule(struct options *o, struct schedule *schedule)
{
	struct error error;
	if (!o->faults_from)
		return;
	if (schedule_read(o->faults_from, schedule, &error)) {
		fprintf(stderr, "essaim-sim: %s\n", error.text);
		exit(2);
	}
	o->run.nodes = schedule->nodes;
	o->run.length = schedule->length;
	o->run.seed = schedule->seed;
	o->run.schedule = schedule;
	o->run.schedule_path = o->faults_from;
}

static FILE *data_output; /* the real standard output, if an output file is "-" */

static bool is_dash(const char *path)
{
	return path && !strcmp(path, "-");
}

/* A file on standard output must not be mixed with the report, which then goes to standard error. */
static void reserve_stdout(const struct options *o)
{
	if (is_dash(o->faults_to) && is_dash(o->play_to))
		misused("only one output file can be", "-");
	if (!is_dash(o->faults_to) && !is_dash(o->play_to))
		return;
	data_output = fdopen(dup(STDOUT_FILENO), "w");
	dup2(STDERR_FILENO, STDOUT_FILENO);
}

static FILE *open_faults(const char *path)
{
	FILE *file = is_dash(path) ? data_output : path ? fopen(path, "w") : NULL;
	if (path && !file) {
		fprintf(stderr, "essaim-sim: cannot write '%s': %s\n", path, strerror(errno));
		exit(1);
	}
	return file;
}

static void close_faults(const char *path, FILE *file)
{
	if (!file || !fclose(file))
		return;
	fprintf(stderr, "essaim-sim: cannot write '%s': %s\n", path, strerror(errno));
	exit(1);
}

static int run_membership(const struct run_settings *run)
{
	struct swarm_settings settings = {run->nodes, run->length, run->seed,
	                                  run->facts_off, run->trace, run->accident, run->weakened, run->cores};
	if (run->accident == ACCIDENT_STARVED && settings.cores == 0)
		settings.cores = (run->nodes + 499) / 500;
	bool leaves = run->accident == ACCIDENT_CROWDED || run->accident == ACCIDENT_STALLED;
	if (leaves && settings.cores == 0)
		settings.cores = SWARM_CROWDED_CORES;
	struct swarm_result result;
	if (run->nodes <= 3 * SWARM_VICTIMS)
		misused("too few nodes for", "--membership");
	swarm_run(&settings, &result);
	swarm_report(&result, stdout);
	return swarm_good(&result) ? 0 : 1;
}

static int verb_run(struct options *o)
{
	if (o->run.membership_only)
		return run_membership(&o->run);
	struct run_result result;
	struct schedule used = {0};
	take_schedule(o, &used);
	reserve_stdout(o);
	o->run.kept = open_faults(o->faults_to);
	run(&o->run, &result);
	report_run(&result, stdout);
	close_faults(o->faults_to, o->run.kept);
	schedule_finish(&used);
	return result.violations.count ? 1 : 0;
}

#define SHRUNK_NAME_MAX 48

/* So that the command that replays it can be used as it is told. */
static void name_shrunk(struct options *o, char list[SHRUNK_NAME_MAX], char play[SHRUNK_NAME_MAX])
{
	if (o->faults_to)
		return;
	snprintf(list, SHRUNK_NAME_MAX, "shrunk-%" PRIu64 ".faults", o->run.seed);
	snprintf(play, SHRUNK_NAME_MAX, "shrunk-%" PRIu64 ".play", o->run.seed);
	o->faults_to = list;
	if (!o->play_to)
		o->play_to = play;
}

static int verb_shrink(struct options *o)
{
	struct schedule used = {0}, kept = {0};
	char list[SHRUNK_NAME_MAX], play[SHRUNK_NAME_MAX];
	take_schedule(o, &used);
	name_shrunk(o, list, play);
	reserve_stdout(o);
	struct shrink_settings settings = {.run = o->run, .budget = o->sweep.budget,
	                                   .path = o->faults_to};
	if (!settings.budget)
		settings.budget = 60 * SECOND;
	int code = shrink(&settings, &kept);
	FILE *file = code ? NULL : open_faults(o->faults_to);
	if (file)
		schedule_write(&kept, file);
	close_faults(o->faults_to, file);
	file = code ? NULL : open_faults(o->play_to);
	if (file) {
		shrink_write_play(&kept, file);
		printf("play: %s, for tests/plays; `essaim-sim play --rewrite` narrates it once the cause is fixed\n",
		       o->play_to);
	}
	close_faults(o->play_to, file);
	schedule_finish(&used);
	schedule_finish(&kept);
	return code;
}

/* An installed simulator may be far from its sources. 1: noticed; -1: the list is wrong. */
static int try_stored(const struct options *o)
{
	struct error error;
	if (!o->stored && access(WEAKENINGS_STORED, F_OK)) {
		fprintf(stderr, "essaim-sim: cannot read the stored runs in '%s': only seeds are tried\n",
		        WEAKENINGS_STORED);
		return 0;
	}
	int noticed = weakening_try_stored(o->stored ? o->stored : WEAKENINGS_STORED, o->run.weakened,
	                                   stderr, &error);
	if (noticed < 0)
		fprintf(stderr, "essaim-sim: %s\n", error.text);
	return noticed;
}

static int verb_sweep(const struct options *o)
{
	if (o->list) {
		weakening_list(stdout);
		return 0;
	}
	int noticed = weakened_any(&o->run.weakened) ? try_stored(o) : 0;
	if (noticed)
		return noticed < 0 ? 2 : 1;
	if (!o->seeds_given && !weakened_any(&o->run.weakened))
		misused("sweep needs", "--seeds A..B");
	return sweep(&o->sweep);
}

static int verb_play(const struct options *o)
{
	int worst = 0;
	json_t *report = NULL;
	if (!o->file_count)
		misused("play needs a", "FILE");
	for (int i = 0; i < o->file_count; i++)
		if (reports_check(&o->reports, o->files[i]))
			return 2;
	if (o->report || o->reports.json || o->reports.junit || o->reports.html)
		report = json_pack("{s:s, s:[]}", "command", "play", "rows");
	for (int i = 0; i < o->file_count; i++) {
		int code = play_file(o->files[i], o->narration, o->run.weakened, json_object_get(report, "rows"));
		worst = code > worst ? code : worst;
	}
	if (report && reports_write(&o->reports, report))
		worst = 2;
	json_decref(report);
	return worst;
}

static int verb_check(struct options *o)
{
	if (o->file_count != 1)
		misused("check needs exactly one", "FILE");
	o->check.seed = o->run.seed;
	o->check.jobs = o->sweep.jobs;
	return check_topology(o->files[0], &o->check, &o->reports);
}

int main(int argc, char **argv)
{
	struct options o;
	if (!ASSERTIONS_ON) {
		fprintf(stderr, "essaim-sim: built without assertions: a run would prove nothing; "
		                "build with -Db_ndebug=false\n");
		return 2;
	}
	if (argc < 2)
		misused("expected a command, such as", "run");
	if (!strcmp(argv[1], "--help") || !strcmp(argv[1], "help")) {
		fputs(usage, stdout);
		fputs(ops_usage, stdout);
		return 0;
	}
	if (seal_start()) {
		fprintf(stderr, "essaim-sim: cannot initialize libsodium\n");
		return 1;
	}
	if (!strcmp(argv[1], "ops"))
		return verb_ops(argc, argv);
	parse(argc, argv, &o);
	if (!strcmp(argv[1], "play"))
		return verb_play(&o);
	if (!strcmp(argv[1], "check"))
		return verb_check(&o);
	if (o.file_count) /* `shrink LIST` would shrink seed 1 */
		misused("only check and play take a file without an option, not", o.files[0]);
	if (!strcmp(argv[1], "run"))
		return verb_run(&o);
	if (!strcmp(argv[1], "sweep"))
		return verb_sweep(&o);
	if (!strcmp(argv[1], "shrink"))
		return verb_shrink(&o);
	misused("unknown command", argv[1]);
}
