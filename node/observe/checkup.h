/*
 * checkup.h: the doctor at work: every few seconds this node's own view goes through actions/doctor;
 * what is found is a fact, so that every node knows it, and an event when it comes and goes.
 *
 *     views, facts --> struct patient --doctor_examine--> diagnosis --changed--> fact "findings", events
 *     verb `doctor examine`: our diagnosis and the others' facts, one row for each thing that is wrong
 *
 * Invariant: a healthy machine publishes nothing and prints nothing.
 */
#ifndef ESSAIM_CHECKUP_H
#define ESSAIM_CHECKUP_H

#include <jansson.h>

#include "node/body.h"
#include "actions/doctor/doctor.h"

struct checkup;
struct client;
struct host_keys;

struct checkup *checkup_create(struct body *body);
void checkup_destroy(struct checkup *checkup);

/* In a large cluster warnings wait for it: this node tells of its usage, and one signature is for all of that. */
void checkup_turn(struct checkup *checkup, const struct now *now, uint32_t members);

/* What this node found last. Never NULL. */
const struct diagnosis *checkup_diagnosis(const struct checkup *checkup);

/* Of all members that it ever examined. Never NULL. */
const struct host_keys *checkup_host_keys(const struct checkup *checkup);

/* All that is known in the cluster: [{code, severity, area, about, where:[..], what, why, command, since}]. */
json_t *checkup_findings(const struct body *body);

/* The voters that count as reachable, but that some member finds not to vote or store: [{name, code, why}]. */
/* The same pass appends the cut links between other members to the array `out_cut_links`, unless NULL. */
json_t *checkup_impaired_voters(const struct body *body, json_t *out_cut_links);

/* {area?, node?, ignore?: [CODE..]} -> {findings, asked, silent: [names]} */
void verb_doctor(struct client *client, const json_t *args);

#endif
