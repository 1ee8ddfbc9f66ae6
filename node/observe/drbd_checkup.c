#include "node/observe/drbd_checkup.h"

#include "node/observe/observe_storage.h"
#include "node/runner/engine_body.h"
#include "node/upkeep/drbd_upkeep.h"

const struct patient_drbd *drbd_checkup(struct body *body, const struct now *now)
{
	static struct patient_drbd patient;
	struct status_view status;
	gossip_status(body->gossip, now, &status);
	patient = (struct patient_drbd){
	    .view = engine_body_view(body->engine, now),
	    .self = status.self,
	    .has_master = status.master_known,
	    .head = storage_watch_drbd(body->storage),
	    .configuration_error = storage_watch_drbd_error(body->storage),
	    .failure = drbd_upkeep_failure,
	};
	return &patient;
}
