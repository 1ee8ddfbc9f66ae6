/*
 * stop_internal.h: what the files of stop_check.h share.
 */
#ifndef ESSAIM_STOP_INTERNAL_H
#define ESSAIM_STOP_INTERNAL_H

#include "actions/vm/maintenance/stop_check.h"

/* The command "essaim WORDS SUBJECT". The subject is quoted, and may be NULL. */
struct stop_advice {
	const char *words, *subject;
};
#define ADVICE(words, subject) ((struct stop_advice){words, subject})

void stop_object(const struct stop_check *c, enum stop_kind kind, struct stop_advice advice,
                 const char *format, ...) __attribute__((format(printf, 4, 5)));
/* NULL: that member has not answered. */
const struct stop_answer *stop_answer_of(const struct stop_check *c, node_id node);
/* False unless the fact has arrived whole, and is from the member's present daemon. */
bool stop_fact(const struct stop_check *c, node_id node, const char *key, struct fact_view *out);
/* False if the node is known to report neither guests nor storage. */
bool stop_expects_reports(const struct stop_check *c);

void stop_check_guests(const struct stop_check *c);
void stop_check_copies(const struct stop_check *c);

#endif
