/*
 * usage.c: the resource use of this host's running guests. It prints {UUID: {"usage": {...},
 * "addresses": [...]}, ...}, and for a single machine also "hardware".
 *
 * A rate needs two samples. The earlier one is that of a previous call, which SAMPLE_PATH keeps, or
 * else it is taken SHORTEST_MS before. A value that libvirt cannot give now is left out.
 */
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/hand/virt/addresses.h"
#include "node/hand/virt/edit/edit.h"
#include "node/hand/virt/edit/passthrough.h"

#define SAMPLE_PATH "/run/libvirt/essaim-usage.json"
#define SHORTEST_MS 100
#define KEEP_MS 2000 /* Frequent calls do not shorten the interval below this. */
#define LONGEST_MS 120000
#define PATIENCE_SECONDS 10
#define STATISTICS                                                                                 \
	(VIR_DOMAIN_STATS_CPU_TOTAL | VIR_DOMAIN_STATS_BALLOON | VIR_DOMAIN_STATS_INTERFACE)

static const struct {
	const char *pattern, *key, *rate_key;
	double unit;
} values[] = {
    {"cpu.time", "cpu_seconds", "cpus", 1e-9},
    {"balloon.rss", "memory", NULL, 1024},
    {NULL, "read_bytes", "read_rate", 1},
    {NULL, "written_bytes", "write_rate", 1},
    {"net.*.rx.bytes", "received_bytes", "receive_rate", 1},
    {"net.*.tx.bytes", "sent_bytes", "send_rate", 1},
};

static double number(const json_t *object, const char *key)
{
	return json_number_value(json_object_get(object, key));
}

/* Only processor time has fractions. */
static void set_number(json_t *object, const char *key, double value)
{
	json_object_set_new(object, key,
	                    strncmp(key, "cpu", 3) == 0 ? json_real(value)
	                                                : json_integer((json_int_t)value));
}

/*
 * For VIR_DOMAIN_STATS_BLOCK, libvirt seeks in each block device while it locks the domain. One
 * disk that hangs would then block every listing of this host's machines.
 */
static void add_disk_counters(virDomainPtr domain, json_t *usage)
{
	virDomainControlInfo monitor;
	virDomainBlockStatsStruct total;
	if (virDomainGetControlInfo(domain, &monitor, 0) < 0 ||
	    monitor.state != VIR_DOMAIN_CONTROL_OK ||
	    virDomainBlockStats(domain, "", &total, sizeof total) < 0)
		return;
	set_number(usage, "read_bytes", (double)total.rd_bytes);
	set_number(usage, "written_bytes", (double)total.wr_bytes);
}

static json_t *sum_up(const virDomainStatsRecord *record)
{
	json_t *usage = json_pack("{s:I}", "run", (json_int_t)virDomainGetID(record->dom));
	for (const virTypedParameter *p = record->params; p < record->params + record->nparams;
	     p++) {
		for (size_t i = 0; i < sizeof values / sizeof values[0]; i++) {
			if (p->type == VIR_TYPED_PARAM_ULLONG && values[i].pattern != NULL &&
			    fnmatch(values[i].pattern, p->field, 0) == 0)
				set_number(usage, values[i].key,
				           number(usage, values[i].key) +
				               (double)p->value.ul * values[i].unit);
		}
	}
	add_disk_counters(record->dom, usage);
	return usage;
}

/* {"at": MILLISECONDS, "guests": {UUID: {...}}}. A guest that is busy with a job delays no other.
 */
static json_t *take_sample(virDomainPtr *domains)
{
	char uuid[VM_UUID_TEXT];
	virDomainStatsRecordPtr *records = NULL;
	json_t *guests = json_object();
	json_int_t began = monotonic_ms();
	int count = domains[0] == NULL
	                ? 0
	                : virDomainListGetStats(domains, STATISTICS, &records,
	                                        VIR_CONNECT_GET_ALL_DOMAINS_STATS_NOWAIT);
	for (int i = 0; i < count; i++) {
		if (virDomainGetUUIDString(records[i]->dom, uuid) == 0)
			json_object_set_new(guests, uuid, sum_up(records[i]));
	}
	virDomainStatsRecordListFree(records);
	return json_pack("{s:I, s:o}", "at", began, "guests", guests);
}

static json_int_t age_ms(const json_t *sample, const json_t *later)
{
	return (json_int_t)(number(later, "at") - number(sample, "at"));
}

static bool can_compare(const json_t *earlier, json_t *sample)
{
	const char *uuid;
	const json_t *usage, *guests = json_object_get(earlier, "guests");
	json_object_foreach(json_object_get(sample, "guests"), uuid, usage)
	{
		if (number(json_object_get(guests, uuid), "run") != number(usage, "run"))
			return false;
	}
	return age_ms(earlier, sample) >= SHORTEST_MS && age_ms(earlier, sample) <= LONGEST_MS;
}

static void keep_sample(const json_t *sample)
{
	char pending[sizeof SAMPLE_PATH + 16];
	say(pending, sizeof pending, SAMPLE_PATH ".%d", (int)getpid());
	if (json_dump_file(sample, pending, JSON_COMPACT) < 0 || rename(pending, SAMPLE_PATH) < 0)
		unlink(pending);
}

/* A sum falls when a device is detached. */
static void add_rates(json_t *usage, const json_t *before, json_int_t interval_ms)
{
	for (size_t i = 0; i < sizeof values / sizeof values[0]; i++) {
		double more = number(usage, values[i].key) - number(before, values[i].key);
		if (values[i].rate_key != NULL && json_object_get(usage, values[i].key) != NULL &&
		    json_object_get(before, values[i].key) != NULL && more >= 0)
			set_number(usage, values[i].rate_key, more * 1000 / (double)interval_ms);
	}
	json_object_set_new(usage, "interval_ms", json_integer(interval_ms));
	json_object_del(usage, "run");
}

static void add_usage(virDomainPtr *domains, bool all, json_t *answer)
{
	const char *uuid;
	json_t *usage, *earlier = json_load_file(SAMPLE_PATH, 0, NULL),
		       *sample = take_sample(domains);
	if (json_object_size(json_object_get(sample, "guests")) > 0 &&
	    !can_compare(earlier, sample)) {
		json_int_t left_ms =
		    (json_int_t)number(sample, "at") + SHORTEST_MS - monotonic_ms();
		json_decref(earlier);
		earlier = sample;
		usleep(left_ms > 0 ? (useconds_t)left_ms * 1000 : 0);
		sample = take_sample(domains);
		if (all)
			keep_sample(earlier);
	} else if (all && age_ms(earlier, sample) >= KEEP_MS) {
		keep_sample(sample);
	}
	json_object_foreach(json_object_get(sample, "guests"), uuid, usage)
	{
		add_rates(usage, json_object_get(json_object_get(earlier, "guests"), uuid),
		          age_ms(earlier, sample));
		json_object_set(json_object_get(answer, uuid), "usage", usage);
	}
	json_decref(earlier);
	json_decref(sample);
}

static int describe(virDomainPtr *running, bool all, json_t *answer)
{
	char uuid[VM_UUID_TEXT];
	for (virDomainPtr *domain = running; *domain != NULL; domain++) {
		if (virDomainGetUUIDString(*domain, uuid) == 0 &&
		    json_object_get(answer, uuid) == NULL)
			json_object_set_new(answer, uuid, json_object());
	}
	add_usage(running, all, answer);
	addresses_add(running, answer);
	return json_dumpf(answer, stdout, JSON_COMPACT | JSON_REAL_PRECISION(12)) == 0
	           ? VIRT_DONE
	           : virt_fail(VIRT_FAILED, "cannot write to standard output");
}

static int describe_one(virConnectPtr libvirt, const char *uuid, json_t *answer)
{
	virDomainPtr domain = virDomainLookupByUUIDString(libvirt, uuid);
	if (domain == NULL)
		return virt_failed();
	virDomainPtr running[2] = {virDomainIsActive(domain) == 1 ? domain : NULL, NULL};
	json_object_set_new(answer, uuid,
	                    json_pack("{s:o*}", "hardware",
	                              passthrough_describe(domain, hardware_describe(domain))));
	int code = describe(running, false, answer);
	virDomainFree(domain);
	return code;
}

static int describe_all_running(virConnectPtr libvirt, json_t *answer)
{
	virDomainPtr *running = NULL;
	int count = virConnectListAllDomains(libvirt, &running, VIR_CONNECT_LIST_DOMAINS_ACTIVE);
	int code = count < 0 ? virt_failed() : describe(running, true, answer);
	for (int i = 0; i < count; i++)
		virDomainFree(running[i]);
	free(running);
	return code;
}

int virt_usage(virConnectPtr libvirt, const char *uuid)
{
	json_t *answer = json_object();
	alarm(PATIENCE_SECONDS);
	int code = uuid != NULL ? describe_one(libvirt, uuid, answer)
	                        : describe_all_running(libvirt, answer);
	json_decref(answer);
	return code;
}
