/*
 * migrate.c: reports and settles the state in which a live migration has left a guest.
 */
#include "node/hand/virt/migration/migrate.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "actions/vm/migration/migration_recovery.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

#define POLL_MICROSECONDS 100000
#define POLLS 50

struct guest {
	virConnectPtr libvirt;
	struct vm_uuid uuid;
	virDomainPtr domain; /* NULL: libvirt does not have it */
	int state, reason;
	char **words;
};

/* Every failure is worth another attempt, whatever libvirt calls it. */
static int outcome(int result)
{
	return result < 0 ? virt_fail(VIRT_FAILED, "%s", virGetLastErrorMessage()) : VIRT_DONE;
}

/*
 * "In shutdown" does not tell whether the guest has run, and lasts only until QEMU has exited.
 * A QEMU that hangs in that state counts as running.
 */
static int read_state(struct guest *r)
{
	r->state = VIR_DOMAIN_SHUTOFF;
	r->reason = VIR_DOMAIN_SHUTOFF_UNKNOWN;
	for (int i = 0; r->domain != NULL; i++) {
		int code = outcome(virDomainGetState(r->domain, &r->state, &r->reason, 0));
		if (code != VIRT_DONE || r->state != VIR_DOMAIN_SHUTDOWN || i == POLLS)
			return code;
		usleep(POLL_MICROSECONDS);
	}
	return VIRT_DONE;
}

/* ---- the source ---- */

static enum source_state source_state(const struct guest *r)
{
	if (r->state == VIR_DOMAIN_SHUTOFF)
		return r->reason == VIR_DOMAIN_SHUTOFF_MIGRATED ? SOURCE_MIGRATED : SOURCE_ABSENT;
	return r->state == VIR_DOMAIN_PAUSED && r->reason == VIR_DOMAIN_PAUSED_MIGRATION
	           ? SOURCE_FROZEN
	           : SOURCE_RUNNING;
}

static bool may_be_migrating(virDomainPtr domain)
{
	virTypedParameterPtr values = NULL;
	int type = 0, count = 0, operation = VIR_DOMAIN_JOB_OPERATION_MIGRATION_OUT;
	if (virDomainGetJobStats(domain, &type, &values, &count, 0) < 0)
		return virDomainIsActive(domain) != 0;
	virTypedParamsGetInt(values, count, VIR_DOMAIN_JOB_OPERATION, &operation);
	virTypedParamsFree(values, count);
	return type != VIR_DOMAIN_JOB_NONE && operation == VIR_DOMAIN_JOB_OPERATION_MIGRATION_OUT;
}

/* libvirtd goes on with a migration whose caller was killed. */
static int end_migration(struct guest *r)
{
	for (int i = 0; r->domain != NULL && may_be_migrating(r->domain); i++) {
		if (i == POLLS)
			return virt_fail(VIRT_FAILED, "libvirt is still ending the migration");
		virDomainAbortJob(r->domain);
		usleep(POLL_MICROSECONDS);
	}
	return read_state(r);
}

int migrate_sent(struct guest *r)
{
	int code = end_migration(r);
	migrate_remove_sockets(r->domain);
	enum handover record = handover_read(&r->uuid, r->words[0]);
	if (record == HANDOVER_UNREADABLE)
		return virt_fail(VIRT_FAILED, "the record of the hand-over cannot be read");
	if (code != VIRT_DONE)
		return code;
	/* The record is written when QEMU has ended, which libvirt may not have noticed yet. */
	enum source_state state = source_state(r);
	puts(source_state_name(record != HANDOVER_NONE && state != SOURCE_RUNNING ? SOURCE_MIGRATED
	                                                                          : state));
	if (record == HANDOVER_SUSPENDED)
		puts("paused");
	return VIRT_DONE;
}

int migrate_thaw(struct guest *r)
{
	return source_state(r) == SOURCE_FROZEN ? outcome(virDomainResume(r->domain)) : VIRT_DONE;
}

int migrate_yield(struct guest *r)
{
	if (source_state(r) == SOURCE_RUNNING)
		return virt_fail(VIRT_REFUSED, "it was resumed outside of essaim, and stays on the "
		                               "source\ton the target: virsh destroy NAME");
	return source_state(r) == SOURCE_FROZEN ? outcome(virDomainDestroy(r->domain)) : VIRT_DONE;
}

int migrate_vacate(struct guest *r)
{
	uint64_t digest;
	handover_forget(&r->uuid);
	if (r->domain != NULL && node_id_parse(r->words[0], &digest) &&
	    migrate_was_edited(r->domain, digest))
		return virt_fail(VIRT_REFUSED,
		                 "it was edited on the source during the hand-over, and the target "
		                 "lacks that change; to see it, on the source: virsh dumpxml %s",
		                 SHELL_WORD(virDomainGetName(r->domain)));
	return virt_undefine(r->libvirt, &r->uuid);
}

/* ---- the target ---- */

static enum target_state target_state(const struct guest *r)
{
	if (r->state != VIR_DOMAIN_PAUSED)
		return r->state == VIR_DOMAIN_SHUTOFF ? TARGET_ABSENT : TARGET_RUNNING;
	switch (r->reason) {
	case VIR_DOMAIN_PAUSED_USER: /* libvirt sets this at the end of a successful migration */
		return TARGET_COMPLETE;
	case VIR_DOMAIN_PAUSED_UNKNOWN:
	case VIR_DOMAIN_PAUSED_MIGRATION:
	case VIR_DOMAIN_PAUSED_STARTING_UP:
		return TARGET_INCOMPLETE;
	default:
		return TARGET_RUNNING;
	}
}

int migrate_received(struct guest *r)
{
	puts(target_state_name(target_state(r)));
	return VIRT_DONE;
}

int migrate_proceed(struct guest *r)
{
	bool waits = r->state == VIR_DOMAIN_PAUSED && target_state(r) != TARGET_RUNNING;
	int code = waits ? outcome(virDomainResume(r->domain)) : VIRT_DONE;
	if (code == VIRT_DONE)
		code = read_state(r);
	return code == VIRT_DONE ? migrate_received(r) : code;
}

int migrate_discard(struct guest *r)
{
	if (target_state(r) == TARGET_RUNNING && strcmp(r->words[0], "any") != 0)
		return virt_fail(VIRT_REFUSED, "it was started on the target outside of essaim, "
		                               "and may run twice\tessaim vm list");
	migrate_remove_sockets(r->domain);
	int code =
	    target_state(r) == TARGET_ABSENT ? VIRT_DONE : outcome(virDomainDestroy(r->domain));
	return code == VIRT_DONE ? virt_undefine(r->libvirt, &r->uuid) : code;
}

int migrate_settle(migrate_word *word, virConnectPtr libvirt, const struct vm_uuid *uuid,
                   virDomainPtr domain, char **words)
{
	struct guest r = {.libvirt = libvirt, .uuid = *uuid, .domain = domain, .words = words};
	int code = read_state(&r);
	return code == VIRT_DONE ? word(&r) : code;
}
