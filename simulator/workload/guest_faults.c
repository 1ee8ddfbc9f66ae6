#include "simulator/workload/guest_faults.h"

#include <string.h>

#include "simulator/checks/availability.h"
#include "simulator/world/world.h"

void guest_faults_prepare(struct world *w)
{
	struct guests *all = &w->operations.guests;
	uint64_t seed = w->settings.seed;
	all->unattended = true;
	all->describes = true;
	for (uint32_t i = 1; i <= 2 && i < w->count; i++)
		guest_add(w, w->count - i);
	bool fast = faults_on(&w->faults, FAULT_TAKEOVER);
	if ((seed % 3 != 0 && !fast) || all->more != 2 || !guest_add(w, 1))
		return;
	w->mirrors.list[w->mirrors.count++] = (struct mirror){.name = "mirror",
	                                                      .hosts = {1, 0},
	                                                      .guests = 1U << all->more,
	                                                      .direct = fast && seed % 7 < 3};
	if (fast) {
		w->mirrors.fast = 1U << all->more;
		w->mirrors.more_disks[all->more] = (uint32_t)(seed % MIRROR_DISKS_MAX);
	}
}

void guest_faults_replication(struct world *w, struct fault *f, bool begins)
{
	w->mirrors.list[0].link_cut = begins;
}

static struct machine *host_of(struct world *w, uint32_t guest)
{
	for (struct machine *m = w->machines; m < w->machines + w->count; m++) {
		if (m->guest.runs >> guest & 1)
			return m;
	}
	return NULL;
}

static uint32_t stopped_guest_or(struct world *w, uint32_t other)
{
	for (uint32_t guest = 0; guest < guest_count(w); guest++) {
		if (host_of(w, guest) == NULL)
			return guest;
	}
	return other;
}

/* It strikes the host of a guest, so that the second death often follows a fail-over. */
void guest_faults_death(struct world *w, struct fault *f, bool begins)
{
	struct machine *m = &w->machines[f->node];
	if (!begins) {
		m->guest.dead = false;
		machine_recover(w, m);
		return;
	}
	for (uint32_t i = guest_count(w); i-- > 0;) {
		struct machine *host = host_of(w, (uint32_t)((f->group + i) % guest_count(w)));
		m = host != NULL ? host : m;
	}
	f->node = m->index;
	if (!machine_runs(m))
		return;
	availability_host_dies(w, m);
	machine_crash(w, m);
	m->guest.dead = true;
}

/* What happens on the host, without essaim's knowledge. */
static void act_in_libvirt(struct world *w, const char *what, uint32_t guest)
{
	struct machine *host = host_of(w, guest);
	if (host == NULL)
		return;
	if (strcmp(what, "crash") == 0)
		host->guest.failed |= 1U << guest;
	else
		availability_stop_given(w, guest);
	host->guest.runs &= ~(1U << guest);
	guest_look_soon(w, host);
}

void guest_faults_command(struct world *w, const struct fault *f)
{
	/* A value of "" stands for a node. */
	static const struct guest_order orders[] = {
	    {.verb = "start"},
	    {.verb = "start"},
	    {.verb = "start"},
	    {"start", "on", "", NULL},
	    {"start", "on", "", "shutdown"},
	    {.verb = "stop"},
	    {.verb = "shutdown"},
	    {.verb = "reboot"},
	    {.verb = "reset"},
	    {.verb = "pause"},
	    {.verb = "resume"},
	    {.verb = "resume"},
	    {"set", "tags", "prod", NULL},
	    {"set", "ha", "restart", NULL},
	    {"migrate", "to", "", NULL},
	    {"migrate", "to", "", NULL},
	    {"migrate", "to", "", "shutdown"},
	    {"set", "ha", "no", NULL},
	    {"set", "autostart", "yes", NULL},
	    {"set", "order", "1", NULL},
	    {.verb = "confirm"},
	    {.verb = "undefine"},
	    {.verb = "rename", .option = "new"},
	    {.verb = "poweroff"},
	    {.verb = "crash"},
	};
	struct guest_order order =
	    orders[(uint64_t)f->strength % (sizeof orders / sizeof orders[0])];
	struct machine *at = &w->machines[f->node];
	struct status_view status;
	if (guest_count(w) == 0)
		return;
	uint32_t guest = (uint32_t)(f->group % guest_count(w));
	if (w->mirrors.fast >> guest & 1 && strcmp(order.verb, "set") == 0 && f->group >> 40 & 1)
		order = (struct guest_order){"set", "failover",
		                             f->group >> 41 & 1 ? "fast" : "normal", NULL};
	if (strcmp(order.verb, "rename") == 0 || strcmp(order.verb, "undefine") == 0)
		guest = stopped_guest_or(w, guest); /* Both are refused for one that runs. */
	w->operations.guests.watches[guest].commanded_at = w->now;
	if (strcmp(order.verb, "poweroff") == 0 || strcmp(order.verb, "crash") == 0) {
		act_in_libvirt(w, order.verb, guest);
		return;
	}
	if (!operators_status(w, at, &status))
		return;
	uint32_t target = (uint32_t)(f->group >> 32) % w->count;
	if (order.value != NULL && order.value[0] == '\0')
		order.value =
		    w->machines[operators_role(w, target) == ROLE_WITNESS ? 0 : target].called;
	if (strcmp(order.verb, "rename") == 0)
		order.value = guest_name_as(guest, !guest_is_renamed(at, guest));
	if (strcmp(order.verb, "stop") == 0 || strcmp(order.verb, "shutdown") == 0)
		availability_stop_given(w, guest);
	if (strcmp(order.verb, "start") == 0)
		mirrors_start_by_hand(w, at, guest);
	guest_order(w, at, guest, &order);
}
