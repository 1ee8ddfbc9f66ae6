/*
 * guest_faults.h: what befalls guests in a run with FAULT_HA. Hosts die one after another and stay
 * dead until the run is healed, and users give commands, often just as a host dies.
 */
#ifndef ESSAIM_GUEST_FAULTS_H
#define ESSAIM_GUEST_FAULTS_H

struct fault;
struct world;

/* The guests and the DRBD pair of such a run. */
void guest_faults_prepare(struct world *w);
/* FAULT_DEATH */
void guest_faults_death(struct world *w, struct fault *f, bool begins);
/* FAULT_TAKEOVER */
void guest_faults_replication(struct world *w, struct fault *f, bool begins);
/* FAULT_COMMAND */
void guest_faults_command(struct world *w, const struct fault *f);

#endif
