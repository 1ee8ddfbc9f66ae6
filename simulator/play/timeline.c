#include "simulator/play/timeline.h"

#include <stdlib.h>
#include <string.h>

#define SAMPLE_EVERY (250 * MILLISECOND)
#define CHANGES_MAX 100000 /* Later changes of a very long play are not drawn. */
#define LABEL_SIZE 8192    /* holds the names of all nodes twice, or of all guests */

static bool is_voter(const struct status_view *status)
{
	for (uint32_t i = 0; i < status->config.voter_count; i++) {
		if (status->config.voters[i] == status->self)
			return true;
	}
	return false;
}

static enum node_activity activity_of(struct timeline *t, struct world *w, const struct machine *m)
{
	struct status_view status;
	if (m->state == MACHINE_DOWN)
		return ACTIVITY_POWERED_OFF;
	if (m->state == MACHINE_PAUSED)
		return ACTIVITY_PAUSED;
	if (!operators_status(w, m, &status))
		return ACTIVITY_STOPPED;
	if (status.config.version > t->config_version) {
		t->config_version = status.config.version;
		t->changed_at = w->now;
	}
	if (status.self_master)
		return ACTIVITY_MASTER;
	if (m->disk.mood != DISK_WELL)
		return ACTIVITY_DISK_TROUBLE;
	if (!status.master_known)
		return ACTIVITY_NO_MASTER;
	return is_voter(&status) ? ACTIVITY_VOTER : ACTIVITY_MEMBER;
}

static void record(struct timeline *t, const struct node_sample *sample)
{
	struct node_sample *last = &t->now[sample->node];
	uint32_t guests = (last->running ^ sample->running) | (last->frozen ^ sample->frozen);
	if (last->activity == sample->activity && guests == 0 && last->cut_to == sample->cut_to &&
	    last->cut_from == sample->cut_from)
		return;
	if ((last->activity == ACTIVITY_MASTER) != (sample->activity == ACTIVITY_MASTER))
		t->changed_at = t->master_since = sample->at;
	for (uint32_t guest = 0; guest < GUESTS_MAX; guest++) {
		if (guests >> guest & 1)
			t->changed_at = t->guest_since[guest] = sample->at;
	}
	*last = *sample;
	if (t->count == CHANGES_MAX)
		return;
	if (t->count % 256 == 0) {
		t->changes = realloc(t->changes, (t->count + 256) * sizeof *t->changes);
		assert(t->changes != NULL);
	}
	t->changes[t->count++] = *sample;
}

void timeline_sample(struct timeline *t, struct world *w)
{
	t->sampled_at = w->now;
	mirrors_step(w);
	for (uint32_t i = 0; i < w->count; i++) {
		const struct machine *m = &w->machines[i];
		struct node_sample sample = {.at = w->now,
		                             .node = i,
		                             .activity = activity_of(t, w, m),
		                             .running = m->guest.runs,
		                             .frozen = mirrors_frozen(w, m)};
		for (uint32_t other = 0; w->network.cuts > 0 && other < w->count; other++) {
			sample.cut_to |= (uint64_t)network_link(&w->network, i, other)->cut
			                 << other;
			sample.cut_from |= (uint64_t)network_link(&w->network, other, i)->cut
			                   << other;
		}
		record(t, &sample);
	}
}

void timeline_after_event(struct timeline *t, struct world *w, uint32_t node)
{
	if (node >= w->count)
		return;
	const struct node_sample *last = &t->now[node];
	if (w->now - t->sampled_at >= SAMPLE_EVERY ||
	    w->machines[node].guest.runs != last->running ||
	    overlap_has(&w->observe.overlap, node) != (last->activity == ACTIVITY_MASTER))
		timeline_sample(t, w);
}

/* ---- lanes ---- */

/* Returns the state of a lane, or NULL if it is empty, and writes its label. */
typedef const char *lane_reader(const struct world *w, const struct node_sample *sample,
                                char label[LABEL_SIZE]);

static void append(char label[LABEL_SIZE], const char *before, const char *name, const char *after)
{
	size_t used = strlen(label);
	say(label + used, LABEL_SIZE - used, "%s%s%s%s", used > 0 ? ", " : "", before, name, after);
}

static const char *read_lease(const struct world *w, const struct node_sample *sample,
                              char label[LABEL_SIZE])
{
	static const char *const words[][2] = {
	    [ACTIVITY_STOPPED] = {"failed", "not running"},
	    [ACTIVITY_POWERED_OFF] = {"failed", "powered off"},
	    [ACTIVITY_PAUSED] = {"failed", "paused"},
	    [ACTIVITY_DISK_TROUBLE] = {"failed", "disk does not write"},
	    [ACTIVITY_NO_MASTER] = {"no-master", "no master"},
	    [ACTIVITY_MEMBER] = {"member", "member"},
	    [ACTIVITY_VOTER] = {"voter", "voter"},
	    [ACTIVITY_MASTER] = {"master", "master"},
	};
	append(label, "", words[sample->activity][1], "");
	return words[sample->activity][0];
}

static const char *read_links(const struct world *w, const struct node_sample *sample,
                              char label[LABEL_SIZE])
{
	static const char *const words[] = {"cut from ", "cannot send to ", "does not hear "};
	const uint64_t sets[] = {sample->cut_to & sample->cut_from,
	                         sample->cut_to & ~sample->cut_from,
	                         sample->cut_from & ~sample->cut_to};
	for (int way = 0; way < 3; way++) {
		for (uint64_t left = sets[way]; left != 0; left &= left - 1)
			append(label, left == sets[way] ? words[way] : "",
			       w->machines[__builtin_ctzll(left)].name, "");
	}
	return label[0] == '\0' ? NULL : "cut";
}

static const char *read_guests(const struct world *w, const struct node_sample *sample,
                               char label[LABEL_SIZE])
{
	for (uint32_t guest = 0; guest < GUESTS_MAX; guest++) {
		if (sample->running >> guest & 1)
			append(label, "", guest_label(w, guest),
			       sample->frozen >> guest & 1 ? " (frozen)" : "");
	}
	if (sample->running == 0)
		return NULL;
	return sample->frozen != 0 ? "frozen" : "running";
}

static void add_span(json_t *lane, json_int_t from, json_int_t to, const char *state,
                     const char *label)
{
	json_t *last = json_array_get(lane, json_array_size(lane) - 1);
	if (state == NULL || to <= from)
		return;
	if (last != NULL && json_integer_value(json_object_get(last, "to_ms")) == from &&
	    strcmp(json_string_value(json_object_get(last, "label")), label) == 0)
		json_object_set_new(last, "to_ms", json_integer(to));
	else
		json_array_append_new(lane, json_pack("{s:I, s:I, s:s, s:s}", "from_ms", from,
		                                      "to_ms", to, "state", state, "label", label));
}

static json_t *lane_json(const struct timeline *t, const struct world *w, uint32_t node,
                         instant from, instant zero, lane_reader *read)
{
	json_t *lane = json_array();
	const struct node_sample *open = NULL;
	char label[LABEL_SIZE];
	for (uint32_t i = 0; i <= t->count; i++) {
		const struct node_sample *next = i < t->count ? &t->changes[i] : NULL;
		if (next != NULL && next->node != node)
			continue;
		label[0] = '\0';
		if (open != NULL)
			add_span(lane, ((open->at > from ? open->at : from) - zero) / MILLISECOND,
			         ((next != NULL ? next->at : w->now) - zero) / MILLISECOND,
			         read(w, open, label), label);
		open = next;
	}
	return lane;
}

json_t *timeline_json(const struct timeline *t, const struct world *w, instant from, instant zero)
{
	json_t *nodes = json_array();
	for (uint32_t i = 0; i < w->count; i++)
		json_array_append_new(
		    nodes, json_pack("{s:s, s:o, s:o, s:o}", "name", w->machines[i].name, "lease",
		                     lane_json(t, w, i, from, zero, read_lease), "links",
		                     lane_json(t, w, i, from, zero, read_links), "machines",
		                     lane_json(t, w, i, from, zero, read_guests)));
	return json_pack("{s:I, s:I, s:o}", "from_ms", (json_int_t)((from - zero) / MILLISECOND),
	                 "to_ms", (json_int_t)((w->now - zero) / MILLISECOND), "nodes", nodes);
}
