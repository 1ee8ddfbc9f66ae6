#include "node/observe/usage_history.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/body_clock.h"
#include "node/commands/json.h"
#include "node/control/control_verbs.h"
#include "node/net/host_links.h"
#include "node/observe/host_counters.h"
#include "node/requests/usage.h"
#include "node/rounds.h"
#include "proto/records/vm.h"

#define KEPT (3600 * SECOND)
#define SAMPLES (3600 * 1000 / USAGE_PERIOD_MS)
#define FIGURES 6
#define FIRST_HOST_SAMPLE_MS 2000

struct figure {
	const char *measured, *shown;
	float factor;
};

static const struct figure guest_figures[FIGURES] = {
    {"cpus", "cpu_percent", 100},          {"memory", "memory_bytes", 1},
    {"read_rate", "disk_read_bps", 1},     {"write_rate", "disk_write_bps", 1},
    {"receive_rate", "network_in_bps", 1}, {"send_rate", "network_out_bps", 1},
};

static const struct figure host_figures[FIGURES] = {
    {"cpu_percent", "cpu_percent", 1},       {"load", "load", 1},
    {"memory_bytes", "memory_bytes", 1},     {"memory_percent", "memory_percent", 1},
    {"network_in_bps", "network_in_bps", 1}, {"network_out_bps", "network_out_bps", 1},
};

struct sample {
	instant at;            /* boot clock; 0: unused */
	float values[FIGURES]; /* negative: unknown */
};

struct series {
	struct series *next;
	char uuid[VM_UUID_TEXT];
	size_t newest;
	struct sample samples[SAMPLES];
};

struct usage_history {
	struct body *body;
	struct series *guests, host;
	struct host_counters counters;
};

static instant boot_clock(void)
{
	struct now now;
	body_clock_read(&now);
	return now.boot;
}

static struct series *series_of(const struct usage_history *h, const char *uuid)
{
	struct series *s = h->guests;
	while (s != NULL && strcmp(s->uuid, uuid) != 0)
		s = s->next;
	return s;
}

static void append(struct series *s, const struct figure *figures, const json_t *usage)
{
	s->newest = (s->newest + 1) % SAMPLES;
	struct sample *sample = &s->samples[s->newest];
	sample->at = boot_clock();
	for (size_t i = 0; i < FIGURES; i++) {
		const json_t *value = json_member(usage, figures[i].measured);
		sample->values[i] =
		    value == NULL ? -1 : (float)json_number_value(value) * figures[i].factor;
	}
}

static void record(struct usage_history *h, const char *uuid, const json_t *usage)
{
	struct series *s = series_of(h, uuid);
	if (s == NULL) {
		s = calloc(1, sizeof *s);
		if (s == NULL)
			return;
		snprintf(s->uuid, sizeof s->uuid, "%s", uuid);
		s->next = h->guests;
		h->guests = s;
	}
	append(s, guest_figures, usage);
}

static void on_usage(struct body *body, const json_t *answers, void *context)
{
	const char *uuid;
	json_t *guest;
	json_object_foreach(json_member(answers, body_name(body)), uuid, guest)
	{
		if (json_member(guest, "usage") != NULL)
			record(context, uuid, json_member(guest, "usage"));
	}
}

static void forget_before(struct usage_history *h, instant oldest)
{
	for (struct series **link = &h->guests, *s; (s = *link) != NULL;) {
		if (s->samples[s->newest].at >= oldest) {
			link = &s->next;
			continue;
		}
		*link = s->next;
		free(s);
	}
}

static bool runs_guests(struct body *body)
{
	json_t *guests = vms_called(body, body_name(body), NULL);
	bool any = false;
	for (size_t i = 0; i < json_array_size(guests); i++)
		any = any || strcmp(json_text(json_array_get(guests, i), "state"), "running") == 0;
	json_decref(guests);
	return any;
}

static uint32_t take_sample(void *context)
{
	struct usage_history *h = context;
	forget_before(h, boot_clock() - KEPT);
	if (runs_guests(h->body)) {
		json_t *self = json_pack("{s:s}", body_name(h->body), "");
		usage_ask(h->body, self, on_usage, h);
		json_decref(self);
	}
	return USAGE_PERIOD_MS;
}

static struct host_counters read_host(void)
{
	struct host_links links = {0};
	if (host_links_read(0, &links) < 0)
		links.count = 0;
	struct host_counters counters = host_counters_read("/proc", &links, boot_clock());
	free(links.list);
	return counters;
}

static uint32_t sample_host(void *context)
{
	struct usage_history *h = context;
	struct host_counters now = read_host();
	json_t *usage = host_counters_usage(&h->counters, &now);
	append(&h->host, host_figures, usage);
	json_decref(usage);
	h->counters = now;
	return USAGE_PERIOD_MS;
}

static json_t *series_json(const struct series *s, const struct figure *figures, size_t count)
{
	instant now = boot_clock();
	json_t *list = json_array();
	for (size_t i = SAMPLES - count + 1; s != NULL && i <= SAMPLES; i++) {
		const struct sample *sample = &s->samples[(s->newest + i) % SAMPLES];
		if (sample->at == 0 || now - sample->at > KEPT)
			continue;
		json_t *row =
		    json_pack("{s:I}", "age_ms", (json_int_t)((now - sample->at) / MILLISECOND));
		for (size_t k = 0; k < FIGURES; k++)
			json_object_set_new(row, figures[k].shown,
			                    sample->values[k] < 0 ? json_null()
			                                          : json_real(sample->values[k]));
		json_array_append_new(list, row);
	}
	return list;
}

json_t *usage_history_json(const struct usage_history *h, const char *uuid)
{
	return series_json(series_of(h, uuid), guest_figures, SAMPLES);
}

json_t *usage_history_of_host(const struct usage_history *h, bool only_latest)
{
	return series_json(&h->host, host_figures, only_latest ? 1 : SAMPLES);
}

struct usage_history *usage_history_create(struct body *body)
{
	struct usage_history *h = calloc(1, sizeof *h);
	if (h == NULL)
		return NULL;
	h->body = body;
	h->counters = read_host();
	if (rounds_join(body->rounds, USAGE_PERIOD_MS, take_sample, h) &&
	    rounds_join(body->rounds, FIRST_HOST_SAMPLE_MS, sample_host, h))
		return h;
	free(h);
	return NULL;
}

void usage_history_destroy(struct usage_history *h)
{
	if (h != NULL)
		forget_before(h, INT64_MAX);
	free(h);
}
