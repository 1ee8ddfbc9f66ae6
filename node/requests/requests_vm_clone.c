/*
 * requests_vm_clone.c: has a machine's host make the definition of its clone. Nothing is changed.
 */
#include <stdlib.h>
#include <string.h>

#include "actions/storage/disk_plan.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/history/snapshot.h"
#include "actions/vm/replicas/vm_survivor.h"
#include "actions/vm/vm_rows.h"
#include "node/body_clock.h"
#include "node/commands/json.h"
#include "node/control/control_verbs.h"
#include "node/requests/requests_vms.h"
#include "node/runner/engine_body.h"

#define REFUSE(c, ...)                                                                             \
	client_refuse(c, 1, "essaim help vm clone", "'vm clone' was refused", __VA_ARGS__)

static bool has_seed(const struct vm_row *row)
{
	static const char mark[] = "<serial>" VM_SEED_SERIAL "</serial>";
	return memmem(row->definition.data, row->definition.size, mark, sizeof mark - 1) != NULL;
}

struct first_disk {
	const struct engine_view *view;
	node_id node;
	bool found;
	struct storage_row storage; /* without a name if the disk is on none */
};

static void note_first_disk(void *context, const struct written_need *written)
{
	struct first_disk *first = context;
	const struct vm_need *need = &written->need;
	if (first->found || !vm_need_is_disk(need) || (need->flags & NEED_REMOVABLE))
		return;
	first->found = true;
	if (!disk_storage_of(first->view, first->node, need->source, &first->storage))
		first->storage.name[0] = '\0';
}

/* From a row of `vm show`: "STORAGE" or "STORAGE/NAME". */
static const char *reported_storage(const json_t *machine)
{
	const json_t *disks = json_member(machine, "disks");
	for (size_t i = 0; i < json_array_size(disks); i++) {
		if (!json_truth(json_array_get(disks, i), "removable"))
			return json_text(json_array_get(disks, i), "storage");
	}
	return "";
}

/* The ledger is current just after a migration, but only the report resolves links and pools. */
static const char *first_storage(const struct engine_view *view, const struct vm_row *row,
                                 const json_t *machine)
{
	static struct first_disk first;
	first = (struct first_disk){.view = view, .node = row->node};
	vm_needs_walk(row->definition, note_first_disk, &first);
	return first.storage.name[0] != '\0' ? first.storage.name : reported_storage(machine);
}

/* `snapshot` is the tag of the record that has `row`, or NULL. */
static void ask_host(struct client *c, const json_t *args, const json_t *machine,
                     const struct engine_view *view, const struct vm_row *row, const char *snapshot)
{
	const char *first = first_storage(view, row, machine);
	bool seed = !vm_is_container(&row->uuid) && (json_truth(args, "seed") || has_seed(row));
	const char *storage =
	    json_member(args, "storage") != NULL ? json_text(args, "storage") : first;
	json_t *devices = json_array();
	json_t *changes = json_pack("{s:s, s:o}", "clone", json_text(args, "new"), "add", devices);
	c->kept = json_pack("{s:s, s:s, s:s*}", "node", json_text(machine, "node"), "kind",
	                    json_text(machine, "kind"), "snapshot", snapshot);
	if (seed && storage[0] == '\0') {
		REFUSE(c, "its cloud-init disk needs a storage, and the source is on none: add "
		          "--storage");
	} else if (!seed || vm_take_seed(c, storage, json_text(args, "new"), devices, c->kept)) {
		char *word = json_dumps(changes, JSON_COMPACT);
		vm_ask_definition(c, json_text(machine, "node"),
		                  (const char *const[]){snapshot != NULL ? "draft" : "edit",
		                                        json_text(machine, "uuid"),
		                                        word != NULL ? word : "", snapshot},
		                  snapshot != NULL ? 4 : 3);
		free(word);
	}
	json_decref(changes);
}

static void ask_snapshot_host(struct client *c, const json_t *args, json_t *machine,
                              const struct engine_view *view, const struct vm_row *row)
{
	static struct disk_list record; /* Both are too large for the stack. */
	static struct guest_state state;
	struct engine_member host;
	struct step_why why;
	struct now now;
	body_clock_read(&now);
	if (snapshot_open(&(struct plan_context){.view = view, .now_wall = now.wall}, row,
	                  json_text(args, "snapshot"), &record, &state, &host, &why) != 0) {
		REFUSE(c, "%s", why.text);
		return;
	}
	json_object_set_new(machine, "node", json_string(host.name));
	ask_host(c, args, machine, view, &state.guest.row, record.tag);
}

/* Answers {"node", "kind", "definition"}, and with a cloud-init disk also "seed" and "seed_path".
 */
void verb_vm_draft(struct client *client, const json_t *args)
{
	static struct vm_kept kept; /* too large for the stack */
	struct now now;
	struct step_why why;
	body_clock_read(&now);
	json_t *machine = vm_take_name(client, json_text(args, "new"), "essaim help vm clone")
	                      ? vm_take_machine(client, args)
	                      : NULL;
	if (machine == NULL)
		return;
	const struct engine_view *view = engine_body_view(client->body->engine, &now);
	if (view_level(view) < VM_EDIT_LEVEL)
		client_refuse(client, ERROR_UPGRADE_REQUIRED, "essaim node list",
		              "'vm clone' was refused",
		              "it needs every member to run this version of essaim");
	else if (!vm_find(view, json_text(machine, "name"), &kept, NULL))
		REFUSE(client, "essaim does not manage it: essaim help vm adopt");
	else if (json_member(args, "snapshot") != NULL)
		ask_snapshot_host(client, args, machine, view, &kept.row);
	else if (vm_refuse_stranded(view, &kept.row, &why) < 0)
		REFUSE(client, "%s", why.text);
	else
		ask_host(client, args, machine, view, &kept.row, NULL);
	json_decref(machine);
}
