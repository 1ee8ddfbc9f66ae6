#include "node/observe/split_events.h"

#include "actions/doctor/doctor.h"
#include "node/body_clock.h"
#include "node/requests/watch.h"
#include "proto/text/text.h"

#define EVERY_MS 2000

static bool contains(const struct split_events *events, uint64_t mark)
{
	for (uint32_t i = 0; i < events->count; i++) {
		if (events->reported[i] == mark)
			return true;
	}
	return false;
}

static void take_findings(const struct split_events *before, const struct fact_view *fact,
                          instant wall, struct split_events *after)
{
	static alignas(16) uint8_t memory[ARENA_PACKET_SIZE];
	static struct findings_fact findings;
	struct arena arena = {memory, sizeof memory, 0};
	if (!findings_fact_decode(fact->value, &arena, &findings))
		return;
	for (uint32_t i = 0; i < findings.count && after->count < DRBD_RESOURCES_MAX; i++) {
		const struct finding *finding = &findings.list[i];
		if (finding->code != DOCTOR_DRBD_SPLIT_BRAIN)
			continue;
		node_id self = node_key_id(&before->body->keys.public_key);
		uint64_t mark = text_hash(finding->detail, fact->owner ^ finding->about);
		if (fact->owner == self || finding->about == self || contains(after, mark))
			continue;
		after->reported[after->count++] = mark;
		if (!contains(before, mark))
			watch_remote_finding(before->body->watch, wall, fact->owner, finding);
	}
}

uint32_t split_events_look(void *context)
{
	struct split_events *events = context, after = {.body = events->body};
	struct fact_view fact;
	struct now now;
	body_clock_read(&now);
	for (uint32_t i = 0; gossip_fact_at(events->body->gossip, &now, i, &fact); i++) {
		if (fact.value.size > 0 && bytes_are(fact.key, FACT_KEY_FINDINGS))
			take_findings(events, &fact, now.wall, &after);
	}
	*events = after;
	return EVERY_MS;
}
