#include "actions/vm/definition/xml_walk.h"

#include <expat.h>
#include <string.h>

#include "actions/vm/definition/xml_offsets.h"

struct walk {
	XML_Parser parser;
	xml_seen *seen;
	void *context;
	char path[XML_PATH_MAX + 1];
	char text[XML_VALUE_MAX + 1]; /* of the element that is open, so far */
	size_t text_size, inside;
	const char *wanted; /* the element whose text is looked for; NULL: none */
	size_t tag, from, size; /* where its start tag and its text begin */
	bool open;
	const char *wrong; /* what expat does not mind */
};

static void stop(struct walk *w, const char *why)
{
	w->wrong = why;
	XML_StopParser(w->parser, XML_FALSE);
}

static bool is_blank(char c)
{
	return c == ' ' || c == '\t' || c == '\n' || c == '\r';
}

static void tell_text(struct walk *w)
{
	char *from = w->text;
	while (w->text_size > 0 && is_blank(w->text[w->text_size - 1]))
		w->text_size--;
	w->text[w->text_size] = '\0';
	while (is_blank(*from))
		from++;
	if (*from != '\0')
		w->seen(w->context, w->path, NULL, from);
	w->text_size = 0;
}

static void on_start(void *context, const char *name, const char **attributes)
{
	struct walk *w = context;
	size_t used = strlen(w->path), size = strlen(name);
	char value[XML_VALUE_MAX + 1];
	tell_text(w);
	if (used + size + 2 > sizeof w->path) {
		stop(w, "its XML elements are nested too deeply");
		return;
	}
	if (used == 0)
		w->inside = (size_t)BYTE_INDEX(w->parser) + (size_t)BYTE_COUNT(w->parser);
	else
		w->path[used++] = '/';
	memcpy(w->path + used, name, size + 1);
	if (w->wanted != NULL && w->from == 0 && strcmp(w->path, w->wanted) == 0) {
		w->from = (size_t)BYTE_INDEX(w->parser) + (size_t)BYTE_COUNT(w->parser);
		w->tag = (size_t)BYTE_INDEX(w->parser);
		w->open = true;
	}
	w->seen(w->context, w->path, NULL, NULL);
	for (; attributes[0] != NULL; attributes += 2) {
		size = strlen(attributes[1]) < XML_VALUE_MAX ? strlen(attributes[1]) : XML_VALUE_MAX;
		memcpy(value, attributes[1], size);
		value[size] = '\0';
		w->seen(w->context, w->path, attributes[0], value);
	}
}

static void on_end(void *context, const char *name)
{
	struct walk *w = context;
	if (w->wrong != NULL) /* expat still ends an element that it was stopped in */
		return;
	size_t rest = strlen(w->path) - strlen(name);
	tell_text(w);
	if (w->open && strcmp(w->path, w->wanted) == 0) {
		w->size = (size_t)BYTE_INDEX(w->parser) - w->from;
		w->open = false;
	}
	w->path[rest == 0 ? 0 : rest - 1] = '\0';
}

static void on_text(void *context, const char *text, int size)
{
	struct walk *w = context;
	for (int i = 0; i < size && w->text_size < XML_VALUE_MAX; i++)
		w->text[w->text_size++] = text[i];
}

static void on_doctype(void *context, const char *name, const char *system, const char *public, int has_subset)
{
	stop(context, "it has a DOCTYPE, which is not supported");
}

static const char *go(struct walk *w, struct bytes in)
{
	w->parser = XML_ParserCreate(NULL);
	if (w->parser == NULL)
		return "there is not enough memory to parse it";
	XML_SetUserData(w->parser, w);
	XML_SetElementHandler(w->parser, on_start, on_end);
	XML_SetCharacterDataHandler(w->parser, on_text);
	XML_SetStartDoctypeDeclHandler(w->parser, on_doctype);
	if (XML_Parse(w->parser, (const char *)in.data, (int)in.size, XML_TRUE) != XML_STATUS_OK && w->wrong == NULL)
		w->wrong = XML_ErrorString(XML_GetErrorCode(w->parser));
	XML_ParserFree(w->parser);
	return w->wrong;
}

const char *xml_walk(struct bytes in, xml_seen *seen, void *context, size_t *out_inside)
{
	struct walk w = {.seen = seen, .context = context};
	const char *wrong = go(&w, in);
	if (out_inside != NULL)
		*out_inside = w.inside;
	return wrong;
}

uint64_t xml_number(const char *text)
{
	uint64_t value = 0;
	for (; *text >= '0' && *text <= '9'; text++)
		value = value > UINT64_MAX / 16 ? UINT64_MAX / 16 : value * 10 + (uint64_t)(*text - '0');
	return value;
}

static void pass(void *context, const char *path, const char *attribute, const char *value)
{
	/* only its place is asked for */
}

static bool replace(char *xml, size_t *size, size_t room, size_t from, size_t old, const char *text)
{
	size_t length = strlen(text);
	if (old == 0 || from + old > *size || *size - old + length > room)
		return false;
	memmove(xml + from + length, xml + from + old, *size - from - old);
	memcpy(xml + from, text, length);
	*size = *size - old + length;
	return true;
}

bool xml_put_text(char *xml, size_t *size, size_t room, const char *path, const char *text)
{
	struct walk w = {.seen = pass, .wanted = path};
	return go(&w, (struct bytes){(const uint8_t *)xml, *size}) == NULL && replace(xml, size, room, w.from, w.size, text);
}

bool xml_put_tag(char *xml, size_t *size, size_t room, const char *path, const char *tag)
{
	struct walk w = {.seen = pass, .wanted = path};
	return go(&w, (struct bytes){(const uint8_t *)xml, *size}) == NULL && replace(xml, size, room, w.tag, w.from - w.tag, tag);
}
