#include "simulator/operations/failed_disks.h"

#include <stdio.h>

#include "actions/drbd/drbd_tasks.h"

#define LATEST_S 40   /* of a repair or a restart; a later time stands for never */
#define STOP_AT_S 100 /* An administrator follows the doctor. */
#define LASTS_S 200

enum { PRIMARY, SECONDARY };

struct schedule {
	int repaired_at[2]; /* seconds */
	int restarted_at;   /* the Secondary's daemon, which has been away until then */
	enum drbd_task omitted;
	bool generation_lost;
};

struct kernel {
	bool
	    generation_lost; /* The Primary began one that reached no disk, and accepts no other. */
	bool demoted;
	bool attached[2];
	bool connected, suspended;
	bool request;     /* It was sent to the Secondary only, and has not ended. */
	bool negotiating; /* The Secondary's attachment waits for that request. */
	bool deadlocked;
	bool stale[2]; /* The other disk has had writes without this one. */
};

static struct drbd_local local_of(const struct kernel *k, int side)
{
	bool peer_has_disk = k->attached[1 - side];
	return (struct drbd_local){
	    .up = true,
	    .disk = k->attached[side] ? DRBD_DISK_UP_TO_DATE : DRBD_DISK_UNUSABLE,
	    .diskless = !k->attached[side] && !(side == SECONDARY && k->negotiating),
	    .negotiating = side == SECONDARY && k->negotiating,
	    .primary = side == PRIMARY && !k->demoted,
	    .suspended = side == PRIMARY && k->suspended,
	    .connected = k->connected,
	    .peer_primary = k->connected && side == SECONDARY && !k->demoted,
	    .peer_diskless = k->connected && !peer_has_disk,
	    .peer_up_to_date = k->connected && peer_has_disk,
	    .in_sync = k->connected && k->attached[side] && peer_has_disk,
	};
}

/* The Primary's attachment ends the freeze, but restarts only requests to its own disk. */
static void attach(struct kernel *k, int side)
{
	if (k->generation_lost) {
		k->attached[side] = side == SECONDARY;
		return;
	}
	k->negotiating = side == SECONDARY && k->connected && k->request && !k->suspended;
	k->attached[side] = !k->negotiating;
	k->suspended = k->suspended && side == SECONDARY;
}

/* The Primary's command waits for its receiver, which waits for the request. */
static void disconnect(struct kernel *k, int side)
{
	k->deadlocked = k->deadlocked || (side == PRIMARY && k->negotiating);
	k->connected = k->negotiating = false;
}

static void connect_again(struct kernel *k)
{
	if (k->generation_lost) {
		k->connected = !k->attached[SECONDARY];
		return;
	}
	if (!k->connected && (k->attached[PRIMARY] || k->attached[SECONDARY]))
		k->request = k->suspended = false;
	k->connected = true;
}

static void reconcile(struct kernel *k, const struct schedule *schedule, int side, int second,
                      struct drbd_progress *progress)
{
	const struct drbd_row row = {.kind = DRBD_PER_DISK, .phase = DRBD_READY};
	bool stops = side == PRIMARY && schedule->generation_lost && second >= STOP_AT_S;
	const struct drbd_situation situation = {.row = &row,
	                                         .side = side,
	                                         .now = (second + 1) * SECOND,
	                                         .local = local_of(k, side),
	                                         .has_master = stops,
	                                         .stopping = stops && k->request,
	                                         .machine_runs =
	                                             side == PRIMARY && (!stops || k->request)};
	enum drbd_task task = drbd_next_task(&situation, progress);
	int repaired_at = schedule->repaired_at[side];
	bool works = repaired_at <= LATEST_S && repaired_at <= second;
	if (task == schedule->omitted || (task == DRBD_TASK_ATTACH_DISK && !works)) {
		drbd_task_failed(progress, task, situation.now);
		return;
	}
	if (task == DRBD_TASK_ATTACH_DISK)
		attach(k, side);
	else if (task == DRBD_TASK_THAW || task == DRBD_TASK_THAW_PEER)
		disconnect(k, side);
	else if (task == DRBD_TASK_CANCEL_ATTACHMENT)
		k->negotiating = false;
	else if (task == DRBD_TASK_FAIL_IO)
		k->request = k->suspended = false;
	else if (task == DRBD_TASK_DEMOTE) /* It also takes the resource down and up. */
		*k = (struct kernel){.attached = {works, k->attached[SECONDARY]}, .demoted = true};
	drbd_task_done(progress, task, situation.now);
}

static bool heals(const struct schedule *schedule)
{
	struct kernel k = {.connected = true,
	                   .suspended = true,
	                   .request = true,
	                   .generation_lost = schedule->generation_lost};
	struct drbd_progress progress[2] = {{.brought_up = true}, {.brought_up = true}};
	for (int second = 0; second < LASTS_S && !k.deadlocked; second++) {
		reconcile(&k, schedule, PRIMARY, second, &progress[PRIMARY]);
		if (second >= schedule->restarted_at)
			reconcile(&k, schedule, SECONDARY, second, &progress[SECONDARY]);
		connect_again(&k);
	}
	for (int side = PRIMARY; side <= SECONDARY; side++) {
		if (schedule->repaired_at[side] <= LATEST_S && (k.request || !k.attached[side]))
			return false;
	}
	return true;
}

/*
 * Only the disk of `side` has failed. The other one fails while that is being attached, so no
 * resync begins, and DRBD believes the metadata of the returning disk.
 */
static bool reads_old_data(int side, bool marks_inconsistent)
{
	struct kernel k = {.connected = true};
	k.attached[1 - side] = k.stale[side] = true;
	struct drbd_local before = local_of(&k, side);
	k.attached[side] = !(marks_inconsistent && drbd_returns_as_target(&before, false, false));
	k.attached[1 - side] = false;
	struct drbd_local primary = local_of(&k, PRIMARY);
	return k.stale[side] && drbd_reaches_data(&primary);
}

int failed_disks_explore(void)
{
	static const struct {
		const char *name;
		enum drbd_task omitted;
		bool trusts_metadata;
	} variants[] = {{"none", DRBD_TASK_NONE, false},
	                {"thaw", DRBD_TASK_THAW, false},
	                {"thaw-peer", DRBD_TASK_THAW_PEER, false},
	                {"fail-io", DRBD_TASK_FAIL_IO, false},
	                {"mark-inconsistent", DRBD_TASK_NONE, true}};
	const int times = LATEST_S + 2;
	const int schedules = 2 * times * times * (LATEST_S / 10 + 1);
	bool wrong = false;
	for (size_t v = 0; v < sizeof variants / sizeof variants[0]; v++) {
		bool marks = !variants[v].trusts_metadata;
		bool violated = reads_old_data(PRIMARY, marks) || reads_old_data(SECONDARY, marks);
		for (int i = 0; i < schedules; i++)
			violated |= !heals(&(struct schedule){
			    .generation_lost = i % 2 == 1,
			    .repaired_at = {i / 2 % times, i / 2 / times % times},
			    .restarted_at = i / 2 / times / times * 10,
			    .omitted = variants[v].omitted});
		printf("{\"weakened\": \"%s\", \"schedules\": %d, \"violations\": %d}\n",
		       variants[v].name, schedules, violated);
		wrong |= violated == (v == 0);
	}
	return wrong;
}
