#include "actions/storage/lvm_rows.h"

#include <string.h>
#include <yajl/yajl_parse.h>

/* The way to a row: {"report": [{"vg": [{ */
static const char way[] = "{[{[{";
#define IN_ROW (sizeof way - 1)

/* ---- texts ---- */

static void copy(char *out, size_t room, const unsigned char *text, size_t size)
{
	size = size < room ? size : room - 1;
	memcpy(out, text, size);
	out[size] = '\0';
}

/* NULL: no room. */
static const char *keep(struct lvm_rows *r, const unsigned char *text, size_t size)
{
	char *to = r->row.text + r->used;
	size = size < LVM_FIELD_SIZE ? size : LVM_FIELD_SIZE - 1;
	if (size + 1 > sizeof r->row.text - r->used)
		return NULL;
	copy(to, size + 1, text, size);
	r->used += size + 1;
	return to;
}

static int on_key(void *context, const unsigned char *text, size_t size)
{
	struct lvm_rows *r = context;
	if (r->depth == r->along)
		copy(r->key, sizeof r->key, text, size);
	return 1;
}

static int on_text(void *context, const unsigned char *text, size_t size)
{
	struct lvm_rows *r = context;
	if (r->along != IN_ROW || r->depth != IN_ROW || r->row.count == LVM_FIELDS_MAX)
		return 1;
	const char *key = keep(r, (const unsigned char *)r->key, strlen(r->key));
	const char *value = key == NULL ? NULL : keep(r, text, size);
	if (value != NULL) {
		r->row.fields[r->row.count].key = key;
		r->row.fields[r->row.count++].value = value;
	}
	return 1;
}

static int on_null(void *context)
{
	return on_text(context, (const unsigned char *)"", 0);
}

static int on_boolean(void *context, int value)
{
	return on_null(context);
}

static int on_number(void *context, const char *text, size_t size)
{
	return on_null(context);
}

/* ---- brackets ---- */

static bool is_table(const char *key)
{
	return strcmp(key, "vg") == 0 || strcmp(key, "pv") == 0 || strcmp(key, "lv") == 0;
}

/* Does the bracket that opens now lead on to a row? */
static bool leads_on(struct lvm_rows *r, char bracket)
{
	if (r->depth != r->along || r->along == IN_ROW || way[r->along] != bracket)
		return false;
	switch (r->along) {
	case 1:
		return strcmp(r->key, "report") == 0;
	case 3:
		return is_table(r->key);
	default:
		return true;
	}
}

static int on_open(struct lvm_rows *r, char bracket)
{
	if (leads_on(r, bracket)) {
		r->along++;
		r->found |= r->along == 2;
		r->row.report += r->along == 3;
		if (r->along == 4)
			memcpy(r->row.table, r->key, 3);
		r->row.count = 0;
		r->used = 0;
	}
	r->depth++;
	return 1;
}

static int on_close(void *context)
{
	struct lvm_rows *r = context;
	if (r->depth == r->along) {
		if (r->along == IN_ROW)
			r->tell(r->context, &r->row);
		r->along--;
	}
	r->depth--;
	return 1;
}

static int on_map(void *context)
{
	return on_open(context, '{');
}

static int on_list(void *context)
{
	return on_open(context, '[');
}

/* ---- the report ---- */

static const yajl_callbacks callbacks = {on_null, on_boolean, NULL,     NULL,    on_number, on_text,
                                         on_map,  on_key,     on_close, on_list, on_close};

void lvm_rows_begin(struct lvm_rows *r, lvm_row_told *tell, void *context)
{
	memset(r, 0, sizeof *r);
	r->tell = tell;
	r->context = context;
	r->parser = yajl_alloc(&callbacks, NULL, r);
	r->good = r->parser != NULL;
	if (r->good)
		yajl_config(r->parser, yajl_dont_validate_strings, 1); /* names are cut down to ASCII later */
}

bool lvm_rows_more(struct lvm_rows *r, struct bytes json)
{
	r->good = r->good && yajl_parse(r->parser, json.data, json.size) == yajl_status_ok;
	return r->good;
}

const char *lvm_rows_end(struct lvm_rows *r)
{
	if (r->parser == NULL)
		return "there is no memory for it";
	r->good = r->good && yajl_complete_parse(r->parser) == yajl_status_ok;
	yajl_free(r->parser);
	if (!r->good)
		return "it is no JSON";
	return r->found ? NULL : "it has no 'report'";
}

const char *lvm_row_value(const struct lvm_row *row, const char *key)
{
	for (uint32_t i = 0; i < row->count; i++) {
		if (strcmp(row->fields[i].key, key) == 0)
			return row->fields[i].value;
	}
	return NULL;
}
