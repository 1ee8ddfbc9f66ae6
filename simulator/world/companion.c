#include "simulator/world/companion.h"

#include "gossip/membership/exit_notice.h"
#include "simulator/world/world.h"

#define DIES_TOO_PPM 200000
#define OUTDATED_PPM 100000 /* The daemon died before it had stored this notice. */

static bool happens(const struct world *w, struct machine *m, uint32_t ppm)
{
	return w->settings.faults && dice_chance(&m->dice, ppm);
}

void companion_send_notices(struct world *w, struct machine *m)
{
	struct exit_notice notice;
	if (!w->settings.companions || happens(w, m, DIES_TOO_PPM))
		return;
	while (exit_notice_next(m->core, &notice)) {
		struct effect send = {.kind = EFFECT_PACKET,
		                      .packet = {.to = notice.to,
		                                 .path = notice.path,
		                                 .to_node = notice.peer,
		                                 .message = MESSAGE_GOSSIP,
		                                 .bytes = {notice.packet, notice.size}}};
		if (notice.size > 0 && !happens(w, m, OUTDATED_PPM))
			network_packet(w, m, &send);
	}
}
