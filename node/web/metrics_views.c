#include "node/web/metrics_views.h"

#include <event2/buffer.h>
#include <stdlib.h>
#include <string.h>

#include "node/body_clock.h"
#include "node/control/control_verbs.h"
#include "node/events/cluster_events.h"
#include "node/events/health_checks.h"
#include "node/observe/checkup.h"
#include "node/requests/requests_backups.h"
#include "node/requests/usage.h"

struct view_metric {
	struct metric_info info;
	const char *view;
	const char *labels[6]; /* fields of a row; ended by NULL */
	const char *value; /* a field; a row without it has no series. NULL: the rows are counted */
};

static const struct view_metric metrics[] = {
    {{"essaim_member_reachable", "gauge", "",
      "by node: 1 while that member is reachable from here, or only suspect"},
     "members",
     {"node"},
     "reachable"},
    {{"essaim_finding_open", "gauge", "",
      "open findings in the whole cluster, by code, severity and the node that they are about"},
     "findings",
     {"code", "severity", "about"},
     NULL},
    {{"essaim_check_passing", "gauge", "",
      "by name: 1 while that health check of this node passes"},
     "checks",
     {"name"},
     "passing"},
    {{"essaim_handler_failing", "gauge", "",
      "1 for each event handler of this node whose last run failed, by name"},
     "handlers",
     {"name"},
     NULL},
    {{"essaim_vm_state", "gauge", "",
      "1 for each virtual machine on this node, by name, state and ha"},
     "vms",
     {"name", "state", "ha"},
     NULL},
    {{"essaim_vm_protected", "gauge", "",
      "by name and ha_status: 1 if a machine with ha = restart would start elsewhere if this node "
      "died now"},
     "vms",
     {"name", "ha_status"},
     "protected"},
    {{"essaim_vm_cpu_seconds", "counter", "seconds",
      "by name: the processor time of a guest on this node since its start there"},
     "usage",
     {"name"},
     "cpu_seconds"},
    {{"essaim_vm_resident_bytes", "gauge", "bytes",
      "by name: the memory that a guest occupies on this node"},
     "usage",
     {"name"},
     "memory"},
    {{"essaim_vm_disk_read_bytes", "counter", "bytes",
      "by name: what a guest has read from its disks"},
     "usage",
     {"name"},
     "read_bytes"},
    {{"essaim_vm_disk_written_bytes", "counter", "bytes",
      "by name: what a guest has written to its disks"},
     "usage",
     {"name"},
     "written_bytes"},
    {{"essaim_vm_network_received_bytes", "counter", "bytes",
      "by name: what a guest has received on its cards"},
     "usage",
     {"name"},
     "received_bytes"},
    {{"essaim_vm_network_sent_bytes", "counter", "bytes",
      "by name: what a guest has sent on its cards"},
     "usage",
     {"name"},
     "sent_bytes"},
    {{"essaim_vm_address", "gauge", "",
      "1 for each known IP address of a guest on this node, by name and address"},
     "addresses",
     {"name", "address"},
     NULL},
    {{"essaim_backup_age_seconds", "gauge", "seconds",
      "by name: the age of a machine's last complete backup, for all machines of the cluster"},
     "backups",
     {"name"},
     "age_seconds"},
    {{"essaim_backup_failed", "gauge", "", "by name: 1 if a machine's last backup run has failed"},
     "backups",
     {"name"},
     "failed"},
    {{"essaim_backup_overdue", "gauge", "",
      "by name: 1 if a job should have made two backups of a machine since its last one"},
     "backups",
     {"name"},
     "overdue"},
    {{"essaim_storage_state", "gauge", "",
      "1 for each storage of this node, by name, type and state"},
     "storages",
     {"name", "type", "state"},
     NULL},
    {{"essaim_storage_size_bytes", "gauge", "bytes",
      "by name: the size of a storage on this node, if known"},
     "storages",
     {"name"},
     "size"},
    {{"essaim_storage_free_bytes", "gauge", "bytes",
      "by name: the free space of a storage on this node, if known"},
     "storages",
     {"name"},
     "free"},
    {{"essaim_drbd_healthy", "gauge", "",
      "by name, peer and verdict: 1 while a DRBD resource of this node needs no attention"},
     "drbd",
     {"name", "peer", "verdict"},
     "well"},
    {{"essaim_drbd_out_of_sync_bytes", "gauge", "bytes",
      "by name and peer: how much the two sides of a DRBD resource differ"},
     "drbd",
     {"name", "peer"},
     "out_of_sync"},
    {{"essaim_operation_age_seconds", "gauge", "seconds",
      "the age of each open operation, by operation, noun, verb, subject and state"},
     "operations",
     {"operation", "noun", "verb", "subject", "state"},
     "age"},
    {{"essaim_operation_progress_ratio", "gauge", "ratio",
      "by operation: the completed fraction of its bytes, or else of its steps; exported by the "
      "master and the executing node"},
     "operations",
     {"operation"},
     "progress"},
};

/* ---- reading the views ---- */

static bool has_text(const json_t *row, const char *key, const char *wanted)
{
	const char *text = json_string_value(json_object_get(row, key));
	return text != NULL && strcmp(text, wanted) == 0;
}

static json_t *member_rows(const struct gossip *g)
{
	json_t *rows = json_array();
	struct member_view m;
	struct now now;
	body_clock_read(&now);
	for (uint32_t i = 0; gossip_member_at(g, &now, i, &m); i++) {
		if (m.state != GONE_LEFT && m.state != GONE_REMOVED)
			json_array_append_new(
			    rows, json_pack("{s:s, s:b}", "node", m.name, "reachable",
			                    m.state == REACHABLE || m.state == SUSPECT));
	}
	return rows;
}

/* A last known state must not pass for the present one. */
static json_t *vm_rows(struct body *body)
{
	json_t *answer =
	    control_view(body, verb_vm_list, json_pack("{s:s}", "node", body_name(body)));
	json_t *rows = json_incref(json_object_get(answer, "vms"));
	bool current =
	    has_text(json_array_get(json_object_get(answer, "nodes"), 0), "libvirt", "seen");
	for (size_t i = 0; !current && i < json_array_size(rows); i++)
		json_object_set_new(json_array_get(rows, i), "state", json_string("unknown"));
	json_decref(answer);
	return rows;
}

static void add_usage_views(const json_t *usage, json_t *views)
{
	json_t *machines = json_object_get(views, "vms"), *rows = json_array(),
	       *addresses = json_array();
	usage_add_to_machines(usage, machines);
	for (size_t i = 0; i < json_array_size(machines); i++) {
		const json_t *machine = json_array_get(machines, i),
			     *list = json_object_get(machine, "addresses");
		json_t *name = json_object_get(machine, "name"),
		       *row = json_pack("{s:O}", "name", name);
		json_object_update(row, json_object_get(machine, "usage"));
		json_array_append_new(rows, row);
		for (size_t k = 0; k < json_array_size(list); k++)
			json_array_append_new(addresses,
			                      json_pack("{s:O, s:O}", "name", name, "address",
			                                json_array_get(list, k)));
	}
	json_object_set_new(views, "usage", rows);
	json_object_set_new(views, "addresses", addresses);
}

static json_t *storage_rows(const struct body *body)
{
	json_t *declared = storages_declared(body->gossip, body_name(body)), *rows = json_array();
	for (size_t i = 0; i < json_array_size(declared); i++) {
		json_t *row = json_array_get(declared, i);
		if (json_object_update(row, json_array_get(json_object_get(row, "seen"), 0)) < 0)
			continue;
		bool old = json_is_true(json_object_get(row, "old"));
		if (old)
			json_object_set_new(row, "state", json_string("unknown"));
		if (old || json_integer_value(json_object_get(row, "size")) == 0) {
			json_object_del(row, "size");
			json_object_del(row, "free");
		}
		json_array_append(rows, row);
	}
	json_decref(declared);
	return rows;
}

static json_t *drbd_rows(struct body *body)
{
	json_t *answer = control_view(body, verb_drbd_list, json_object()), *rows = json_array();
	const json_t *pairs = json_object_get(answer, "resources");
	for (size_t i = 0; i < json_array_size(pairs); i++) {
		json_t *pair = json_array_get(pairs, i), *sides = json_object_get(pair, "sides");
		for (size_t side = 0; side < 2; side++) {
			json_t *peer = json_object_get(json_array_get(sides, 1 - side), "node");
			if (!has_text(json_array_get(sides, side), "node", body_name(body)))
				continue;
			if (peer != NULL)
				json_object_set(pair, "peer", peer);
			json_array_append(rows, pair);
		}
	}
	json_decref(answer);
	return rows;
}

static json_t *operation_rows(struct body *body)
{
	json_t *rows = control_view(body, verb_op_list, json_object());
	for (size_t i = 0; i < json_array_size(rows); i++) {
		json_t *row = json_array_get(rows, i);
		json_object_set_new(
		    row, "age",
		    json_real(json_number_value(json_object_get(row, "age_ms")) / 1000));
	}
	return rows;
}

static json_t *check_rows(const struct body *body)
{
	json_t *rows = json_array();
	for (uint32_t i = 0; i < body->config.checks.count; i++) {
		const char *name = body->config.checks.list[i].name;
		json_array_append_new(rows,
		                      json_pack("{s:s, s:b}", "name", name, "passing",
		                                health_check_state(body, name) == CHECK_PASSING));
	}
	return rows;
}

static json_t *handler_rows(const struct body *body)
{
	json_t *rows = json_array(), *failures = cluster_events_failures(body->events);
	for (void *at = json_object_iter(failures); at != NULL;
	     at = json_object_iter_next(failures, at))
		json_array_append_new(rows, json_pack("{s:s}", "name", json_object_iter_key(at)));
	json_decref(failures);
	return rows;
}

json_t *metric_views_read(struct body *body, const json_t *usage)
{
	json_t *views = json_pack("{s:o*, s:o*, s:o*, s:o*, s:o*, s:o*, s:o*, s:o*}", "checks",
	                          check_rows(body), "handlers", handler_rows(body), "members",
	                          member_rows(body->gossip), "findings", checkup_findings(body),
	                          "vms", vm_rows(body), "storages", storage_rows(body), "drbd",
	                          drbd_rows(body), "operations", operation_rows(body));
	json_t *status = control_view(body, verb_backup_status, json_object());
	json_object_set(views, "backups", json_object_get(status, "machines"));
	json_decref(status);
	add_usage_views(usage, views);
	return views;
}

/* ---- writing ---- */

static void print_label_value(const json_t *value, FILE *out)
{
	if (json_is_integer(value))
		fprintf(out, "%lld", json_integer_value(value));
	for (const char *at = json_string_value(value); at != NULL && *at != '\0'; at++) {
		if (strchr("\\\"\n", *at) != NULL)
			fputc('\\', out);
		fputc(*at == '\n' ? 'n' : *at, out);
	}
}

/* Rows with equal labels are added up, since a series may appear only once. */
static void add_row(const struct view_metric *m, const json_t *row, json_t *series)
{
	const json_t *value = m->value != NULL ? json_object_get(row, m->value) : json_true();
	char *labels = NULL;
	size_t size;
	FILE *text = value != NULL ? open_memstream(&labels, &size) : NULL;
	if (text == NULL)
		return;
	for (size_t i = 0; m->labels[i] != NULL; i++) {
		fprintf(text, "%s%s=\"", i > 0 ? "," : "", m->labels[i]);
		print_label_value(json_object_get(row, m->labels[i]), text);
		fputc('"', text);
	}
	if (fclose(text) == 0) {
		double before = json_number_value(json_object_get(series, labels));
		json_object_set_new(
		    series, labels,
		    json_real(before + (json_is_true(value) ? 1 : json_number_value(value))));
	}
	free(labels);
}

const struct metric_info *view_metric_at(uint32_t position)
{
	return position < sizeof metrics / sizeof metrics[0] ? &metrics[position].info : NULL;
}

void view_metric_write(uint32_t position, const json_t *views, struct evbuffer *out)
{
	const struct view_metric *m = &metrics[position];
	const json_t *rows = json_object_get(views, m->view);
	json_t *series = json_object();
	for (size_t i = 0; i < json_array_size(rows); i++)
		add_row(m, json_array_get(rows, i), series);
	for (void *at = json_object_iter(series); at != NULL;
	     at = json_object_iter_next(series, at))
		evbuffer_add_printf(out, "%s%s{%s} %.15g\n", m->info.name,
		                    strcmp(m->info.type, "counter") == 0 ? "_total" : "",
		                    json_object_iter_key(at),
		                    json_number_value(json_object_iter_value(at)));
	json_decref(series);
}
