/*
 * attachment_plan.h: decides whether a guest may have a folder or device of its host.
 *
 * The host refuses what it needs itself (node/hand/devices/host_devices.h), and names every path
 * that the attachment would expose. The ledger and the reports say what lies at those paths.
 */
#ifndef ESSAIM_ATTACHMENT_PLAN_H
#define ESSAIM_ATTACHMENT_PLAN_H

#include "actions/storage/storage_rows.h"
#include "actions/vm/attachments/attachment.h"

#define HOST_DEVICES_KEY "host_devices"
#define HOST_DEVICES_ARGUMENT                                                                      \
	{HOST_DEVICES_KEY, ARGUMENT_FLAG, false, "also attach its folders and devices of the host"}

struct attachment_taker {
	const char *name;
	node_id node;
	bool container, fails_over;
	const struct attachments *granted; /* those that it may keep unasked; or NULL */
	struct step_why remarks;           /* for the plan and the outcome */
	bool remarks_are_cut;
};

/* Resolves its source and fills its identity. 0, also while an answer is outstanding, or -errno. */
int attachment_admit(const struct plan_context *context, struct attachment_taker *taker,
                     struct attachment *a, struct step_why *why);

/*
 * For a definition that comes from another guest, host or product. With HOST_DEVICES_KEY, its
 * attachments are admitted anew. Otherwise they are left out, and the remarks have the commands.
 * The new *xml is valid until the next call. 0 or -errno.
 */
int attachments_carry(const struct plan_context *context, struct attachment_taker *taker,
                      struct bytes *xml, struct step_why *why);

/* Appends the remarks to a plan's text, and keeps them for attachments_report. */
void attachments_note(const struct attachment_taker *taker, struct operation_plan *plan);
void attachments_report(const char *memo, struct step_why *outcome);

/* Adds a reason for each attachment that has come to hold the cluster's data. It asks no host. */
void attachments_object(const struct engine_view *view, const struct vm_row *row, node_id node,
                        struct step_why *why);

/* -EBUSY if a container's folder would contain that of a new repository, or lie in it. */
int attachments_refuse_repository(const struct engine_view *view, const char *folder,
                                  struct step_why *why);

#endif
