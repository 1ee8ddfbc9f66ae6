/*
 * hosts_dead.c: "dead" and "fence" of hosts_vms.c.
 *
 *     dead:   n1 dies with its machine and comes back, while others declare it dead and start the machine elsewhere; n1 asks
 *             to be taken back, and for the start after its boot; and somebody there goes past us to libvirt
 *     fence:  nobody hears n1, and its machine runs on, until n2's fence switches that host off: n2 has it declared dead by
 *             that. It boots again by itself. The rest is the same
 *
 * Each wants their thing again and again, until it is decided.
 *
 * What must hold: while the committed ledger says that n1 was fenced, its machine does not run there.
 */
#include <string.h>

#include "simulator/world/dice.h"
#include "actions/vm/ha/host_rows.h"
#include "simulator/operations/hosts_inside.h"
#include "actions/vm/vm_rows.h"
#include "actions/vm/ha/vm_since_boot.h"

#define AT 1 /* the host that dies */
#define GIVES_UP (60 * SECOND)
#define HOOK_WAITS (5 * SECOND)
#define BOOTS (2 * SECOND)

static bool is_dead(const struct hosts *w)
{
	return !strcmp(w->plan->verb, "dead");
}

static bool is_fence(const struct hosts *w)
{
	return !strcmp(w->plan->verb, "fence");
}

bool hosts_die(const struct hosts *w)
{
	return is_dead(w) || is_fence(w);
}

void host_vm_crashed(struct host *h)
{
	if (is_dead(h->world) || h->vm.hooked) /* whose hook is not answered is not started */
		h->vm.state = VM_OFF, h->vm.hooked = false;
}

/* ---- the fence ---- */

const char *hosts_fence(void *context, node_id host, struct member_view *out)
{
	*out = (struct member_view){.id = host, .name = "n1"};
	return is_fence(((struct host *)context)->world) ? "off" : NULL;
}

void hosts_fenced(struct hosts *w)
{
	struct host *h = &w->hosts[AT];
	h->vm.state = VM_OFF;
	h->vm.hooked = false;
	if (h->up)
		host_crash(h, BOOTS);
}

void hosts_fence_check(struct hosts *w)
{
	struct host_row row;
	uint8_t name[HOST_NAME_SIZE];
	_Alignas(16) uint8_t memory[256];
	struct arena arena = {memory, sizeof(memory), 0};
	host_name(host_id(AT), name);
	const struct kept_row *kept = hosts_find(&w->committed, REGISTRY_HOST, (struct bytes){name, sizeof(name)});
	if (kept && host_row_decode(kept->value->bytes, &arena, &row) && row.fenced && w->hosts[AT].vm.state == VM_RUNNING)
		hosts_wrong(w, "the ledger says that n1 was fenced, and 'web' runs there");
}

/* ---- who wants what ---- */

/* The people, and n1 once it is back. */
duration hosts_dead_ask(struct hosts *w, uint32_t index, struct engine_request *out)
{
	static const char *const verbs[] = {"declare-dead", "start", "back", "start", "start", "permit"};
	uint32_t which = index % 6;
	if (which == 0 && index + 2 >= w->plan->operations)
		which = 1; /* nobody would take it back */
	out->dry_run = which == 5;
	say(out->noun, sizeof(out->noun), which == 0 || which == 2 ? "node" : "vm");
	say(out->verb, sizeof(out->verb), "%s", verbs[which]);
	out->from = host_id(which == 2 || which == 3 || which == 5 ? AT : 2);
	if (which == 0)
		arguments_add(&out->arguments, is_fence(w) ? "fence" : "confirm", is_fence(w) ? "yes" : "n1");
	if (which != 2)
		arguments_add(&out->arguments, "name", which == 0 ? "n1" : "web");
	if (which == 3)
		vm_boot_asks("1", out->who);
	if (which == 1 || which == 4)
		arguments_add(&out->arguments, "on", prng_below(&w->dice, 2) ? "n2" : "n0");
	return (duration)prng_below(&w->dice, which == 0 ? 1500 : 5000) * MILLISECOND;
}

/*
 * Somebody starts it past us. Until its hook is answered libvirt holds it as started, so nobody can take it out. As
 * node/upkeep/vm_permit.c does it asks the master only if this node's own ledger places the machine here.
 */
static bool virsh_start(struct host *h)
{
	static struct vm_kept kept;
	if (h->vm.hooked)
		return true;
	if (!h->up || !h->vm.defined || vm_state_alive(h->vm.state) || !vm_find(&h->world->views[h->index], "web", &kept, NULL) ||
	    kept.row.node != host_id(h->index))
		return false;
	h->vm.hooked = true;
	h->vm.until = h->world->now + HOOK_WAITS;
	h->vm.state = VM_PAUSED;
	return true;
}

void hosts_vms_permitted(struct hosts *w, bool yes)
{
	struct host *h = &w->hosts[AT];
	if (!h->vm.hooked)
		return; /* the host died meanwhile */
	h->vm.hooked = false;
	h->vm.state = VM_OFF;
	if (yes && w->now <= h->vm.until) {
		w->result->permitted++;
		hosts_vms_started(h);
		h->vm.state = VM_RUNNING;
	}
}

/* n1 asks only while it is up, and to be taken back once its own ledger says that it is dead. */
bool hosts_vms_may_ask(struct hosts *w, struct engine_request *request)
{
	struct host *h = &w->hosts[AT];
	struct host_row row;
	uint64_t version;
	char seen[24];
	if (is_fence(w) && arguments_get(&request->arguments, "on") != NULL)
		return w->clients[0].answered || w->now > GIVES_UP;
	if (!hosts_die(w) || request->from != host_id(AT))
		return true;
	host_find(&w->views[AT], host_id(AT), &row, &version);
	if (request->dry_run)
		return virsh_start(h) || w->now > GIVES_UP;
	if (!h->up || (strcmp(request->verb, "back") == 0 && !row.dead && w->now < GIVES_UP))
		return false;
	if (strcmp(request->verb, "back") == 0) {
		say(seen, sizeof(seen), "%llu", (unsigned long long)version);
		request->arguments.size = 0;
		arguments_add(&request->arguments, "seen", seen);
	}
	return true;
}

/* n1 goes on asking to be taken back while it is dead by its own ledger. */
bool hosts_vms_asks_again(struct hosts *w, const struct engine_request *request)
{
	struct host_row row;
	if (!hosts_die(w) || strcmp(request->verb, "back") != 0)
		return false;
	host_find(&w->views[AT], host_id(AT), &row, NULL);
	return row.dead;
}
