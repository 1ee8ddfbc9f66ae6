/*
 * lvm_rows.h: the rows of a report of LVM, one after the other, and the report itself piece by piece. Pure.
 *
 *     {"report": [{"vg": [{"vg_name": "vg0", ...}], "pv": [...], "lv": [...], ...}, ...]}
 *
 * A tree of the whole would cost tens of milliseconds a megabyte in the daemon's loop; yajl passes the rows by
 * one after the other.
 *
 * Invariants
 *   1. Any bytes are taken: they are refused, or each row is told within the limits below. What was told
 *      before a refusal does not count.
 *   2. Texts are cut to fit, fields that are too many left out; a value that is no text is "".
 */
#ifndef ESSAIM_LVM_ROWS_H
#define ESSAIM_LVM_ROWS_H

#include "proto/words.h"

#define LVM_FIELDS_MAX 128 /* a row with all columns has some hundred */
#define LVM_FIELD_SIZE 512
#define LVM_ROW_SIZE 8192

struct lvm_row {
	uint32_t report; /* the how manieth of the list, from 1 */
	char table[8];   /* "vg", "pv" or "lv"; others are passed over */
	uint32_t count;
	struct {
		const char *key, *value;
	} fields[LVM_FIELDS_MAX];
	char text[LVM_ROW_SIZE];
};

typedef void lvm_row_told(void *context, const struct lvm_row *row);

/* One reading; its fields are its own. */
struct lvm_rows {
	lvm_row_told *tell;
	void *context;
	struct yajl_handle_t *parser; /* NULL: no memory */
	bool good;
	size_t depth; /* open brackets */
	size_t along; /* of those, how many from the first on are the way to a row */
	bool found;   /* a list of reports */
	char key[64]; /* the last one at `along` */
	struct lvm_row row;
	size_t used; /* of row.text */
};

void lvm_rows_begin(struct lvm_rows *rows, lvm_row_told *tell, void *context);
/* The next piece, cut anywhere. False: it is refused already, and more of it is not needed. */
bool lvm_rows_more(struct lvm_rows *rows, struct bytes json);
/* Always, once. NULL, or what is wrong with it. */
const char *lvm_rows_end(struct lvm_rows *rows);

/* NULL: the row has no such field. */
const char *lvm_row_value(const struct lvm_row *row, const char *key);

#endif
