#include "actions/storage/storage_rows.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "actions/view_names.h"

#define ARENA_SIZE 4096 /* a row's parts while it is read */

static bool decode(struct bytes value, struct storage_row *out)
{
	_Alignas(16) uint8_t memory[ARENA_SIZE];
	struct arena arena = {memory, sizeof memory, 0};
	return storage_row_decode(value, &arena, out);
}

bool storage_find(const struct engine_view *view, const char *name, struct storage_row *out, uint64_t *version)
{
	struct registry_row row;
	struct bytes key = {(const uint8_t *)name, strlen(name)};
	if (key.size > NAME_MAX_SIZE || !view->row(view->context, REGISTRY_STORAGE, key, &row))
		return false;
	if (version != NULL)
		*version = row.version;
	return decode(row.bytes, out);
}

bool storage_next(const struct engine_view *view, uint32_t *cursor, struct storage_row *out)
{
	struct registry_row row;
	while (view->next_row(view->context, REGISTRY_STORAGE, cursor, &row)) {
		if (decode(row.bytes, out))
			return true;
	}
	return false;
}

/* ---- nodes ---- */

static int add_node(const struct engine_view *view, const char *name, struct storage_row *out,
                    struct step_why *why)
{
	struct engine_member member;
	if (!view_member_by_name(view, name, &member))
		return refuse_unknown_node(view, name, why);
	for (uint32_t i = 0; i < out->node_count; i++) {
		if (out->nodes[i] == member.id)
			return 0;
	}
	if (out->node_count == STORAGE_NODES_MAX) {
		verdict_why(why, STEP_FAILED, "at most %d nodes can be named; use 'all' for every node", STORAGE_NODES_MAX);
		return -E2BIG;
	}
	out->nodes[out->node_count++] = member.id;
	return 0;
}

int storage_take_nodes(const struct engine_view *view, const char *list, struct storage_row *out,
                       struct step_why *why)
{
	char name[OPERATION_SUBJECT_MAX + 1];
	int r = 0;
	out->node_count = 0;
	if (strcmp(list, "all") == 0)
		return 0;
	while (r == 0) {
		size_t size = strcspn(list, ",");
		snprintf(name, sizeof name, "%.*s", (int)(size < sizeof name ? size : sizeof name), list);
		r = add_node(view, name, out, why);
		if (list[size] == '\0')
			break;
		list += size + 1;
	}
	return r;
}

/* ---- from words ---- */

static const struct place {
	const char *option, *what;
	bool (*has)(enum storage_type type);
	size_t at, size;
} places[] = {
#define PLACE(field) offsetof(struct storage_row, field), sizeof(((struct storage_row *)0)->field)
	{"path", "a folder, such as --path /srv/vm", storage_has_path, PLACE(path)},
	{"source", "an NFS export, such as --source SERVER:/EXPORT", storage_has_source, PLACE(source)},
	{"resource", "a DRBD resource, such as --resource r0", storage_has_source, PLACE(source)},
	{"on", "the LVM storage that will hold the copies, such as --on fast", storage_has_source, PLACE(source)},
	{"vg", "a volume group, such as --vg vg0", storage_has_group, PLACE(group)},
	{"pool", "a pool, such as --pool thin (zfs: --pool tank/vm; rbd: --pool vms)", storage_has_pool, PLACE(pool)},
#undef PLACE
};

static bool belongs(const struct place *place, const struct storage_row *row)
{
	return place->has(row->type) &&
	       (place->has != storage_has_source || strcmp(place->option, storage_driver(row)->source_option) == 0);
}

static int take_place(const struct place *place, const struct arguments *arguments, struct storage_row *out,
                      struct step_why *why)
{
	const char *value = arguments_get(arguments, place->option);
	const char *type = storage_type_name(out->type);
	if (value == NULL && !belongs(place, out))
		return 0;
	if (value == NULL)
		verdict_why(why, STEP_FAILED, "a storage of type '%s' needs %s", type, place->what);
	else if (!belongs(place, out))
		verdict_why(why, STEP_FAILED, "a storage of type '%s' does not take --%s", type, place->option);
	else if (value[0] == '\0' || strlen(value) >= place->size)
		verdict_why(why, STEP_FAILED, "--%s is empty or longer than %zu characters", place->option,
		            place->size - 1);
	else {
		memcpy((char *)out + place->at, value, strlen(value) + 1);
		return 0;
	}
	return -EINVAL;
}

static int take_type(const char *text, struct storage_row *out, struct step_why *why)
{
	if (storage_type_parse(text, &out->type))
		return 0;
	verdict_why(why, STEP_FAILED, "'%.40s' is not a storage type: use dir, nfs, zfs, rbd, drbd, lvm, lvm-thin or drbd-lvm", text);
	return -EINVAL;
}

static int take_shared(const struct arguments *arguments, struct storage_row *out, struct step_why *why)
{
	out->shared = !storage_has(out, CAPABILITY_LOCAL) || arguments_get(arguments, "shared") != NULL;
	return out->shared && storage_lacks(out, CAPABILITY_SHARED, "it cannot be shared: using a pool from two nodes at "
	                                    "once corrupts it", why) ? -EINVAL : 0;
}

static int refuse_other_options(const struct arguments *arguments, const struct storage_row *row, struct step_why *why)
{
	static const char *const options[][3] = {{"network", "port", "drbd"}, {"monitors", "user", "rbd"}};
	const char *own = storage_driver(row)->options;
	for (size_t i = 0; i < sizeof options / sizeof options[0]; i++) {
		const char *const *pair = options[i];
		if ((arguments_get(arguments, pair[0]) == NULL && arguments_get(arguments, pair[1]) == NULL) ||
		    (own != NULL && strstr(own, pair[0]) != NULL))
			continue;
		verdict_why(why, STEP_FAILED, "--%s and --%s are for storages of type %s", pair[0], pair[1], pair[2]);
		return -EINVAL;
	}
	return 0;
}

int storage_row_from(const struct engine_view *view, const struct arguments *arguments, struct storage_row *out,
                     struct step_why *why)
{
	const char *name = arguments_get(arguments, "name"), *nodes = arguments_get(arguments, "nodes");
	int r = take_type(arguments_get(arguments, "type"), out, why);
	if (r == 0 && !storage_name_legal(name)) {
		verdict_why(why, STEP_FAILED, "'%.80s' is not a valid storage name: use at most %d letters, digits and ._+-",
		            name, NAME_MAX_SIZE);
		r = -EINVAL;
	}
	if (r == 0)
		memcpy(out->name, name, strlen(name) + 1);
	for (size_t i = 0; r == 0 && i < sizeof places / sizeof places[0]; i++)
		r = take_place(&places[i], arguments, out, why);
	if (r == 0)
		r = take_shared(arguments, out, why);
	if (r == 0 && nodes != NULL)
		r = storage_take_nodes(view, nodes, out, why);
	if (r == 0)
		r = refuse_other_options(arguments, out, why);
	if (r == 0 && storage_driver(out)->configure != NULL)
		r = storage_driver(out)->configure(view, arguments, out, why);
	if (r == 0 && !storage_row_legal(out)) {
		verdict_why(why, STEP_FAILED, "the storage's location is not valid: a path must be absolute, "
		            "without '..' or a trailing '/'; an NFS source must be SERVER:/EXPORT; groups, pools "
		            "and resources must be plain names");
		r = -EINVAL;
	}
	for (const char *at = out->path; r == 0 && view_level(view) < 5 && *at != 0; at++) {
		if ((unsigned char)*at >= 0x80) {
			verdict_why(why, STEP_FAILED, "a path with non-ASCII characters needs every member upgraded first: essaim node list --wide");
			r = -ENOTSUP;
		}
	}
	return r;
}

/* ---- places ---- */

static bool nodes_meet(const struct storage_row *a, const struct storage_row *b)
{
	if (a->node_count == 0 || b->node_count == 0)
		return true;
	for (uint32_t i = 0; i < a->node_count; i++) {
		if (storage_on(b, a->nodes[i]))
			return true;
	}
	return false;
}

bool storage_same_place(const struct storage_row *a, const struct storage_row *b)
{
	if (storage_has(a, CAPABILITY_REPLICATED_VOLUMES)) /* several may keep their copies on one storage */
		return false;
	if (storage_has(a, CAPABILITY_NETWORK) || storage_has(b, CAPABILITY_NETWORK)) /* A source names only the pool. */
		return storage_driver(a) == storage_driver(b) && strcmp(a->pool, b->pool) == 0;
	return nodes_meet(a, b) && strcmp(a->path, b->path) == 0 && strcmp(a->group, b->group) == 0 &&
	       strcmp(a->pool, b->pool) == 0;
}

/* ---- changes ---- */

bool storage_change(struct verb_changes *changes, const char *name, const struct storage_row *row,
                    uint64_t expected)
{
	uint8_t value[STORAGE_ROW_MAX];
	struct bytes key = changes_keep(changes, (struct bytes){(const uint8_t *)name, strlen(name)});
	struct bytes bytes = {NULL, 0};
	if (row != NULL)
		bytes = changes_keep(changes, (struct bytes){value, storage_row_encode(row, value, sizeof value)});
	if (key.data == NULL || (row != NULL && bytes.size == 0) || changes->count == VERB_CHANGES_MAX)
		return false;
	changes->list[changes->count++] = (struct registry_change){
		.row = {.kind = REGISTRY_STORAGE, .name = key, .bytes = bytes},
		.deleted = row == NULL, .expected = expected};
	return true;
}
