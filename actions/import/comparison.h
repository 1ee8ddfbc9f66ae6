/*
 * comparison.h: how the files of an imported container differ from their source.
 *
 * The ledger keeps only a text of a finished operation. The comparison is a part of that text, in a
 * fixed form that both people and comparison_read understand:
 *
 *     [compared=812 differences=3 device_left_out=2(/a/null,/a/zero) replaced=1(/b) list=PATH]
 *
 * Each count is always there. The first paths share the room that is left.
 */
#ifndef ESSAIM_IMPORT_COMPARISON_H
#define ESSAIM_IMPORT_COMPARISON_H

#include <jansson.h>
#include <stdint.h>

#define COMPARISON_SIZE 540 /* The rest of OPERATION_TEXT_MAX is for the advice. */
#define COMPARISON_PATHS 5
#define COMPARISON_PATH_SIZE 120
#define COMPARISON_BYTE_SIZE sizeof "%FF"

struct comparison_row {
	const char *kind;
	uint64_t count;
	char first[COMPARISON_PATHS][COMPARISON_PATH_SIZE]; /* A longer path ends with "...". */
	unsigned shown;
};

/* Percent-encodes separators, and bytes that are not printable ASCII. Returns `out`. */
const char *comparison_escape(char byte, char out[COMPARISON_BYTE_SIZE]);
void comparison_count(struct comparison_row *row, const char *path);
/* `list` is the guest's file that has all differences, or NULL. */
void comparison_write(uint64_t compared, struct comparison_row *rows, size_t count,
                      const char *list, char out[COMPARISON_SIZE]);
/* Where it begins in `text`, or NULL. */
const char *comparison_find(const char *text);
/* A new object of the schema Comparison, or NULL if `text` has none. */
json_t *comparison_read(const char *text);

#endif
