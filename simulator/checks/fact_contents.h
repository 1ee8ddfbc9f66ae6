/*
 * fact_contents.h: a fact is everywhere what its owner made it; whoever relays it alters and invents nothing.
 *
 * An owner numbers what it says: one (owner, incarnation, version) has one key and one value. Two processes of
 * one owner may both use a number (a clone, a disk that went back): what they say under it is not compared.
 */
#ifndef ESSAIM_CHECK_FACTS_H
#define ESSAIM_CHECK_FACTS_H

#include "simulator/checks/violation.h"

struct fact_made {
	uint64_t name;    /* hash of owner, incarnation, version; 0: free */
	uint64_t content; /* of key and value; 0: said twice */
};

struct facts_check {
	struct fact_made *table; /* open addressing, a power of two */
	uint64_t capacity, count;
};

/* Its owner says so, before anybody else can know. */
void facts_made(struct facts_check *f, uint64_t name, uint64_t content);
void facts_held(const struct facts_check *f, struct violations *v, instant at, uint32_t node, uint64_t name,
                uint64_t content);
void facts_check_finish(struct facts_check *f);

#endif
