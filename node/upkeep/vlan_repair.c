#include "node/upkeep/vlan_repair.h"

#include <stdlib.h>
#include <string.h>

#include "actions/programs.h"
#include "node/journal.h"
#include "node/net/host_links.h"
#include "node/rounds.h"
#include "node/runner/hand_client.h"

#define BETWEEN_SWEEPS_MS 5000
#define BETWEEN_BRIDGES_MS 100
#define SWEEPS_TO_REPORT 3

static struct sweep {
	uint32_t last_index;
	bool repairable;
	char cut[LINK_NAME_SIZE];
} current, previous;

static unsigned failed_sweeps;
static char repairing[LINK_NAME_SIZE];

static void on_done(void *context, const struct hand_result *result)
{
	const char *why =
	    result->error.size > 0 ? (const char *)result->error.data : result->sentence;
	if (result->outcome == HAND_EXITED && result->code == 0)
		journal_say(LEVEL_info, "reconnected %s to its uplink", repairing);
	else if (failed_sweeps < SWEEPS_TO_REPORT)
		journal_say(LEVEL_warning, "cannot reconnect %s: %.*s", repairing,
		            (int)strcspn(why, "\t\n"), why);
	repairing[0] = '\0';
}

static void examine(struct body *body, struct host_links *links, const struct vlan *vlan)
{
	struct step_why ignored;
	if (host_links_read(vlan->id, links) < 0 || vlan_is_connected(links, vlan))
		return;
	vlan_link_name(vlan, VLAN_BRIDGE, current.cut);
	if (!vlan_can_be_built(links, vlan, &ignored))
		return;
	current.repairable = true;
	if (!previous.repairable)
		return;
	const char *const words[] = {"vlan", vlan_link_name(vlan, VLAN_BRIDGE, repairing)};
	struct hand_request order = {.program = PROGRAM_VIRT, .count = 2, .arguments = words};
	if (hand_run(body->hand, &order, on_done, NULL) == 0)
		repairing[0] = '\0';
}

static uint32_t look(void *body)
{
	struct host_links links = {0};
	struct vlan vlan;
	if (repairing[0] != '\0')
		return BETWEEN_BRIDGES_MS;
	bool known = host_links_read(0, &links) == 0;
	bool more = known && vlan_next_in_use(&links, &current.last_index, &vlan);
	if (more) {
		examine(body, &links, &vlan);
	} else if (known) {
		failed_sweeps = current.cut[0] != '\0' ? failed_sweeps + 1 : 0;
		previous = current;
		current = (struct sweep){0};
	}
	free(links.list);
	return more ? BETWEEN_BRIDGES_MS : BETWEEN_SWEEPS_MS;
}

bool vlan_repair_start(struct body *body)
{
	return rounds_join(body->rounds, BETWEEN_SWEEPS_MS, look, body);
}

const char *vlan_repair_failure(void)
{
	return failed_sweeps >= SWEEPS_TO_REPORT ? previous.cut : NULL;
}
