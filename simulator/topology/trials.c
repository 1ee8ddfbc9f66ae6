#include "simulator/topology/trials.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "simulator/play/play.h"
#include "simulator/play/stage.h"

#define LEAD_IN (2 * SECOND)  /* of a timeline, before the failure */
#define LOG_PROGRESS_EVERY 10 /* seconds, if standard error is no terminal */

struct job {
	pid_t pid;
	FILE *output;
};

/* Plays the scenario, or brings the topology up if there is none. */
static int play(struct stage *stage, const struct topology *t, const struct scenario *scenario)
{
	struct play_text text;
	char *steps = NULL;
	size_t size = 0;
	FILE *file = open_memstream(&steps, &size);
	assert(file != NULL);
	if (scenario != NULL)
		scenario_write_play(scenario, file);
	else
		topology_write_play(t, file);
	fclose(file);
	file = fmemopen(steps, size, "r");
	assert(file != NULL);
	int result = play_read_stream(file, "the generated play", &text, stage->error);
	fclose(file);
	free(steps);
	if (result == 0)
		result = play_on_stage(stage, &text, NULL);
	play_text_finish(&text);
	return result;
}

[[noreturn]] static void run_child(struct stage *stage, const struct trials *trials, uint32_t index,
                                   int fd)
{
	instant zero = stage->world->now;
	FILE *out = fdopen(fd, "w");
	stage->disturbed_at = zero;
	bool passed = play(stage, NULL, &trials->scenarios[index]) == 0;
	json_t *row = outcome_json(stage);
	assert(passed == json_is_true(json_object_get(row, "survives")));
	if (index < trials->timelines)
		json_object_set_new(
		    row, "timeline",
		    timeline_json(&stage->timeline, stage->world, zero - LEAD_IN, zero));
	_exit(out == NULL || json_dumpf(row, out, JSON_COMPACT) != 0 || fclose(out) != 0);
}

static int start_job(struct stage *stage, const struct trials *trials, uint32_t index,
                     struct job *out)
{
	int ends[2];
	if (pipe(ends) != 0) {
		error_set(stage->error, -1, "cannot make a pipe: %s; try fewer --jobs",
		          strerror(errno));
		return -1;
	}
	out->pid = fork();
	if (out->pid == 0) {
		close(ends[0]);
		run_child(stage, trials, index, ends[1]);
	}
	close(ends[1]);
	if (out->pid < 0) {
		close(ends[0]);
		error_set(stage->error, -1, "cannot fork: %s; try fewer --jobs", strerror(errno));
		return -1;
	}
	out->output = fdopen(ends[0], "r");
	assert(out->output != NULL);
	return 0;
}

static json_t *finish_job(const struct job *job, const struct scenario *scenario)
{
	char name[SCENARIO_NAME_SIZE];
	json_t *outcome = json_loadf(job->output, 0, NULL);
	fclose(job->output);
	waitpid(job->pid, NULL, 0);
	if (outcome == NULL)
		outcome = json_pack("{s:b, s:s, s:s}", "survives", false, "cause", "violation",
		                    "reason", "the simulation crashed");
	scenario_name(scenario, name);
	json_t *row = json_pack("{s:s}", "name", name);
	json_object_update_new(row, outcome);
	return row;
}

static void show_progress(const struct trials *trials, uint32_t done, time_t *shown_at)
{
	bool terminal = isatty(STDERR_FILENO);
	if (done == trials->count) {
		fputs(terminal ? "\r\033[K" : "", stderr);
	} else if (time(NULL) - *shown_at >= (terminal ? 1 : LOG_PROGRESS_EVERY)) {
		fprintf(stderr, "%s: %u of %u%c", trials->activity, done, trials->count,
		        terminal ? '\r' : '\n');
		*shown_at = time(NULL);
	}
}

static json_t *run_all(struct stage *stage, const struct trials *trials)
{
	struct job jobs[TRIAL_JOBS_MAX] = {0};
	json_t *rows = json_array();
	time_t shown_at = time(NULL);
	for (uint32_t done = 0, started = 0; done < trials->count; done++) {
		while (started < trials->count && started - done < trials->jobs &&
		       start_job(stage, trials, started, &jobs[started % TRIAL_JOBS_MAX]) == 0)
			started++;
		if (started == done) {
			json_decref(rows);
			return NULL;
		}
		json_array_append_new(
		    rows, finish_job(&jobs[done % TRIAL_JOBS_MAX], &trials->scenarios[done]));
		show_progress(trials, done + 1, &shown_at);
	}
	return rows;
}

static json_t *voters_json(const struct world *w)
{
	json_t *names = json_array();
	for (const struct machine *m = w->machines; m < w->machines + w->count; m++) {
		struct now now = machine_now(w, m);
		struct member_view self;
		if (m->core != NULL && gossip_member(m->core, &now, m->id, &self) && self.voter)
			json_array_append_new(names, json_string(m->name));
	}
	return names;
}

json_t *trials_run(const struct topology *t, const struct trials *trials, struct error *error)
{
	struct stage stage;
	json_t *result = NULL;
	stage_init(&stage, NULL, error);
	json_t *rows = play(&stage, t, NULL) == 0 ? run_all(&stage, trials) : NULL;
	if (rows != NULL)
		result = json_pack("{s:o, s:o}", "voters", voters_json(stage.world), "rows", rows);
	stage_finish(&stage);
	return result;
}
